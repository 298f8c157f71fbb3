//go:build conformance && linux

package conformance

import (
	"slices"
	"testing"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// This file decides which verdict status and doctor must reach.

const (
	verdictHealthy   = "healthy"
	verdictDegraded  = "degraded"
	verdictUnhealthy = "unhealthy"
	verdictUnknown   = "unknown"
)

// A clusterMoment is what is known about a cluster in addition to its plan.
type clusterMoment struct {
	isSettled   bool // otherwise, a sudden fault has just struck, and the clients are not judged
	clientsFail bool
}

// expectedVerdicts returns the verdicts that are correct. There is only one, except where a comment
// explains why the evidence allows another.
func expectedVerdicts(p *faultPlan, moment clusterMoment) []string {
	verdicts := verdictsFromAllAnswers(p, moment)
	if p.withholdsAnswers() {
		return withLessEvidence(p, verdicts...)
	}
	return verdicts
}

// withLessEvidence adds the verdicts that are correct if some answers are missing. A faulty node may
// then be seen without the outage that it causes.
func withLessEvidence(p *faultPlan, verdicts ...string) []string {
	if p.degradesCluster() && !slices.Contains(verdicts, verdictDegraded) {
		verdicts = append(verdicts, verdictDegraded)
	}
	if !slices.Contains(verdicts, verdictUnknown) {
		verdicts = append(verdicts, verdictUnknown)
	}
	return verdicts
}

// withholdsAnswers reports whether the fault can keep Kafka from giving an answer that a condition needs.
func (p *faultPlan) withholdsAnswers() bool {
	if p.passesController {
		return false
	}

	// A broker forwards requests one at a time, and waits request.timeout.ms for a controller that hangs.
	blocksForwarding := p.event.target == activeController && p.event.ownJVM

	// The cluster has an authorizer without ACLs. Without the metadata log, only the brokers' lists of
	// their replicas then show that no topic is hidden.
	lacksList := p.event.effect == failsDisk || p.blocksClients()
	return blocksForwarding || lacksList && p.access != controllersAccept
}

// verdictsFromAllAnswers is like expectedVerdicts, if every server that can be reached answers.
func verdictsFromAllAnswers(p *faultPlan, moment clusterMoment) []string {
	effect := p.event.effect
	switch {
	case p.addressIsSilent():
		// Silence from one address proves nothing about the cluster.
		return []string{verdictUnknown}

	case !moment.isSettled && p.losesQuorum():
		// The leader may still be in office, but cannot show progress.
		return withLessEvidence(p, verdictUnhealthy)

	case !moment.isSettled:
		// The election may end while the command runs.
		return []string{verdictDegraded, verdictUnhealthy, verdictUnknown}

	case p.blocksClients() && moment.clientsFail:
		return expectedBehindBlockedPorts(p)
	}

	verdict := trueVerdict(p, moment.clientsFail)
	switch {
	case p.isTarget(p.passedID) && (effect == isolatesNode || effect == stallsBroker):
		// The node that was passed has stale metadata.
		return withLessEvidence(p, verdict)

	case effect == blocksVoterPort && verdict == verdictHealthy && p.access == controllersAccept:
		// The voter could not take part in an election, but a firewall in front of kraftctl looks the same.
		return []string{verdictHealthy, verdictDegraded}
	}
	return []string{verdict}
}

// trueVerdict returns the verdict of an observer who sees everything in a settled cluster. A fault that
// refutes none of the four conditions leaves the cluster healthy.
func trueVerdict(p *faultPlan, clientsFail bool) string {
	// Failing clients usually show that a partition is offline or below min.insync.replicas. A broker with
	// stale metadata can fail its clients without that, or keep serving a partition that is offline.
	losesPartition := clientsFail
	switch p.event.effect {
	case stallsBroker:
		losesPartition = false
	case isolatesNode:
		needsEveryBroker := p.replicas == 1 || p.setting == soleReplica || p.setting == everyReplicaISR
		losesPartition = needsEveryBroker && p.isBroker(p.targetIDs[0])
	}

	stopsGroups := clientsFail && p.setting == tooManyOffsetReplicas
	switch {
	case p.losesQuorum() || losesPartition || stopsGroups:
		return verdictUnhealthy
	case p.degradesCluster():
		return verdictDegraded
	}
	return verdictHealthy
}

// degradesCluster reports whether the fault leaves a node that is not current, or a replica that is not in sync.
func (p *faultPlan) degradesCluster() bool {
	return slices.Contains([]eventEffect{silencesNode, isolatesNode, stallsBroker, failsDisk}, p.event.effect)
}

// expectedBehindBlockedPorts returns the correct verdicts if the clients and kraftctl cannot reach
// brokers that the rest of the cluster reaches.
func expectedBehindBlockedPorts(p *faultPlan) []string {
	reachesNoBroker := p.event.effect == hidesAllBrokers || len(p.nodeIDs("broker")) == 1
	stopsGroups := p.setting == tooManyOffsetReplicas

	switch {
	case stopsGroups && reachesNoBroker && p.passesController:
		// The setting is in the brokers' files, which a dedicated controller does not know.
		return []string{verdictUnhealthy, verdictUnknown}
	case stopsGroups:
		return []string{verdictUnhealthy}
	case p.event.effect == refusesClientPort && !reachesNoBroker:
		// A refusal may count as proof that a partition leader does not serve. A timeout never does.
		return []string{verdictUnhealthy, verdictUnknown}
	}
	return []string{verdictUnknown}
}

func (p *faultPlan) losesQuorum() bool {
	silentVoters := 0
	if p.event.effect == silencesNode {
		silentVoters = len(sliceutil.Filter(p.targetIDs, p.isVoter))
	}
	return silentVoters > p.shape.voters/2 || p.event.effect == stallsQuorum
}

func (p *faultPlan) blocksClients() bool {
	return slices.Contains([]eventEffect{dropsClientPort, refusesClientPort, hidesAllBrokers}, p.event.effect)
}

// addressIsSilent reports whether nothing answers at the address that kraftctl gets.
func (p *faultPlan) addressIsSilent() bool {
	if !p.isTarget(p.passedID) {
		return false
	}
	switch p.event.effect {
	case silencesNode, retiresBroker:
		return true
	case blocksVoterPort:
		return p.passesController
	case dropsClientPort, refusesClientPort:
		return !p.passesController
	}
	return false
}

// expectedStatusCode returns the exit code of status for a verdict.
func expectedStatusCode(verdict string) int {
	switch verdict {
	case verdictHealthy:
		return 0
	case verdictUnknown:
		return 2
	}
	return 1
}

// expectedDoctorCode returns the exit code of doctor, for which any warning or error also counts.
func expectedDoctorCode(verdict string, hasProblems bool) int {
	if hasProblems {
		return 1
	}
	return expectedStatusCode(verdict)
}

func TestExpectedVerdicts(t *testing.T) {
	const (
		healthy, degraded  = verdictHealthy, verdictDegraded
		unhealthy, unknown = verdictUnhealthy, verdictUnknown
	)
	working := clusterMoment{isSettled: true}
	failing := clusterMoment{isSettled: true, clientsFail: true}
	early := clusterMoment{}

	// Unless a row changes it, kraftctl gets broker 4 of a cluster with controllers 1 to 3 and brokers 4 to 6.
	stopGroups := func(p *faultPlan) { p.setting = tooManyOffsetReplicas }
	useSoleReplica := func(p *faultPlan) { p.setting = soleReplica }
	useRemoteAddress := func(p *faultPlan) { p.route = remoteRoute }
	usePortForward := func(p *faultPlan) { p.route = forwardedRoute }
	useController := func(p *faultPlan) {
		p.passedID = 1
		p.passesController = true
	}
	tests := []struct {
		name    string
		effect  eventEffect
		targets []int
		change  func(*faultPlan)
		moment  clusterMoment
		want    []string
	}{
		{"no fault", hasNoEffect, []int{4}, nil, working, []string{healthy}},
		{"no group works", hasNoEffect, []int{4}, stopGroups, failing, []string{unhealthy}},
		{"retired broker", retiresBroker, []int{5}, nil, working, []string{healthy}},
		{"hung broker", silencesNode, []int{5}, nil, working, []string{degraded}},
		{"hung broker stops clients", silencesNode, []int{5}, nil, failing, []string{unhealthy}},
		{"hung broker is passed", silencesNode, []int{4}, nil, working, []string{unknown}},
		{"minority", silencesNode, []int{2}, nil, working, []string{degraded}},
		{"during an election", silencesNode, []int{2}, nil, early, []string{degraded, unhealthy, unknown}},
		{"majority", silencesNode, []int{1, 2}, nil, working, []string{unhealthy}},
		{"majority, early", silencesNode, []int{1, 2}, nil, early, []string{unhealthy, degraded, unknown}},
		{"stalled quorum", stallsQuorum, []int{1}, nil, working, []string{unhealthy}},
		{"stalled broker", stallsBroker, []int{5}, nil, working, []string{degraded}},
		{"stalled broker is passed", stallsBroker, []int{4}, nil, working, []string{degraded, unknown}},
		{"isolated broker misleads clients", isolatesNode, []int{5}, nil, failing, []string{degraded}},
		{"isolated sole replica", isolatesNode, []int{5}, useSoleReplica, working, []string{unhealthy}},
		{"blocked voter", blocksVoterPort, []int{2}, nil, working, []string{healthy, degraded}},
		{"blocked voter is passed", blocksVoterPort, []int{1}, useController, working, []string{unknown}},
		{"dropped packets", dropsClientPort, []int{5}, useController, failing, []string{unknown}},
		{"dropped packets, no group", dropsClientPort, []int{5}, stopGroups, failing, []string{unhealthy}},
		{"refused connections", refusesClientPort, []int{5}, nil, failing, []string{unhealthy, unknown}},
		{"hidden brokers", hidesAllBrokers, []int{4}, useRemoteAddress, failing, []string{unknown}},
		{"hidden brokers, port-forward", hidesAllBrokers, []int{4}, usePortForward, failing, []string{unknown}},
		{
			"offline disk behind a firewall", failsDisk,
			[]int{5},
			func(p *faultPlan) { p.access = controllersRefuse },
			working,
			[]string{degraded, unknown},
		},
		{"hidden brokers, controller", hidesAllBrokers, []int{4}, useController, failing, []string{unknown}},
	}
	for _, test := range tests {
		p := &faultPlan{
			shape:     clusterTopology{voters: 3, brokers: 3},
			replicas:  3,
			event:     clusterEvent{effect: test.effect},
			targetIDs: test.targets,
			access:    controllersAccept,
			route:     advertisedRoute,
			passedID:  4,
		}
		if test.change != nil {
			test.change(p)
		}
		if got := expectedVerdicts(p, test.moment); !slices.Equal(got, test.want) {
			t.Errorf("%s: got the verdicts %q, want %q", test.name, got, test.want)
		}
	}
}

func TestSettledHealthyClusterIsNeverUnknown(t *testing.T) {
	for number := 1; number <= 2000; number++ {
		p := planFault(number)
		got := expectedVerdicts(&p, clusterMoment{isSettled: true})
		if p.event.effect == hasNoEffect && !slices.Equal(got, []string{verdictHealthy}) {
			t.Errorf("%d (%v): got the verdicts %q, want only healthy", number, &p, got)
		}
	}
}
