// This file has the checks that decide the verdict. They report no findings. They read the same node
// states, partitions and settings as the checks that explain a fault, and need no disk or server log.

package health

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/check"
	"github.com/kraftctl/kraftctl/check/impact"
	"github.com/kraftctl/kraftctl/check/nodestate"
	"github.com/kraftctl/kraftctl/check/start"
	"github.com/kraftctl/kraftctl/check/verdict"
	"github.com/kraftctl/kraftctl/collect/facts"
	"github.com/kraftctl/kraftctl/inspect/distribution"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/quorum"
	"github.com/kraftctl/kraftctl/kraft/remote"
	"github.com/kraftctl/kraftctl/validate"
)

// RunningConditions are required for calling a running cluster healthy.
var RunningConditions = []verdict.Type{
	verdict.QuorumAdvances, verdict.MetadataCurrent, verdict.BrokersServe, verdict.PartitionsOnline,
	verdict.PartitionsWritable, verdict.SettingsAllowClients, verdict.NodesUp, verdict.ReplicasInSync,
	verdict.DisksUsable,
}

// StoredConditions are those that a metadata log on a disk can show, as of its last record.
var StoredConditions = []verdict.Type{
	verdict.MetadataCurrent, verdict.PartitionsOnline, verdict.PartitionsWritable, verdict.NodesUp,
	verdict.ReplicasInSync,
}

// conditionFacts are the facts that the checks of the conditions share.
const conditionFacts = nodestate.Kinds&^facts.KindQuorum | facts.KindConfig | facts.KindRemoteConfigs |
	facts.KindRunningConfig | facts.KindBrokerProbes | facts.KindAdvertised | facts.KindServedCertificates

var conditionChecks = check.List{
	conditionCheck("whether the quorum commits records", examineQuorum),
	conditionCheck("whether the metadata is current", examineMetadata),
	conditionCheck("whether the brokers serve clients", examineBrokers),
	conditionCheck("whether the nodes are up", examineNodes),
	conditionCheck("whether the partitions are available", examinePartitions),
	conditionCheck("whether the settings allow clients to work", examineSettings),
	conditionCheck("whether the disks are usable", examineDisks),
	conditionCheck("whether a transaction hangs", examineTransactions),
}

func conditionCheck(subject string, examine func(*check.Pass)) *check.Check {
	return &check.Check{Subject: subject, Needs: facts.KindQuorum, Optional: conditionFacts, Cluster: examine}
}

// ConditionKeys returns the settings of a running broker that [Conditions] reads.
func ConditionKeys() []string {
	return []string{offsetsTopic.factorKey, impact.MinISR}
}

// Conditions runs only the checks that decide the verdict, and returns their evidence.
func Conditions(clusters []*facts.Cluster) []verdict.Condition {
	var conditions []verdict.Condition
	for _, cluster := range clusters {
		report := check.Run(amongOthers(cluster, clusters), check.Suite{Health: conditionChecks})
		conditions = append(conditions, report.Conditions...)

		// Finding a hanging transaction takes two offsets of every partition, so only doctor does that.
		if live := cluster.LiveMetadata; live.Known() && live.Value.Topics.ByName(transactionsTopic.name) != nil {
			caveats := []string{"only doctor checks for hanging transactions"}
			conditions = append(conditions, verdict.Condition{Type: verdict.PartitionsOnline, Caveats: caveats})
		}
	}
	return conditions
}

// examineQuorum concludes [verdict.QuorumAdvances].
func examineQuorum(p *check.Pass) {
	c := verdict.Condition{Type: verdict.QuorumAdvances}
	refute := func(problem string, evidence ...string) {
		if len(c.Problems) == 0 || c.Problems[0] == problem {
			c.Evidence = append(c.Evidence, evidence...)
		}
		c.Problems = append(c.Problems, problem)
	}

	leader := p.Cluster.LeaderQuery()
	if leader != nil {
		for _, conflict := range quorum.Conflicts(leader.Status.Value, leader.Probes, finding.Place{}) {
			refute(conflict.Message, conflict.Evidence...)
		}
	}
	if len(p.Cluster.Quorums) == 0 && needsQuery(p.Cluster) {
		reason := facts.Reason{Message: "no controller was queried"}
		c.Gaps = append(c.Gaps, verdict.GapFor("the controller quorum", reason))
	}

	for _, query := range p.Cluster.Quorums {
		reason := query.Status.Reason
		switch {
		case query.Progress.IsRefuted():
			refute(query.Progress.Reason)
		case query.Status.Known() && query.Progress.Works():
			c.IsProved = true
		case query.Status.Known():
			reason = facts.Reason{Message: cmp.Or(query.Progress.Reason, "the quorum was not watched")}
			c.Gaps = append(c.Gaps, verdict.GapFor("whether the quorum commits records", reason))
		case reason.Cause == facts.NoLeader && !query.MayBeCutOff && !mayHaveLeader(p.Cluster):
			if len(reason.Details) == 0 {
				reason.Details = []string{reason.Message}
			}
			refute("no active controller responded", reason.Details...)
		case leader != nil && (leader.IsViaLocalBroker || query.IsViaLocalBroker):
			// A local broker is only a substitute for the controllers in the configuration files.
		case query.Address == "":
			c.Gaps = append(c.Gaps, verdict.GapFor("the controllers in "+text.And(query.ConfigFiles), reason))
		case p.Cluster.BrokerView != nil:
			c.Gaps = append(c.Gaps, verdict.GapFor("the controller quorum", reason))
		default:
			c.Gaps = append(c.Gaps, verdict.GapFor(query.Address, reason))
		}
	}
	p.Conclude(c)
}

// mayHaveLeader reports whether an active controller has answered that may be that of cluster. An
// address without a leader cannot be attributed, and so forms a cluster without a name.
func mayHaveLeader(cluster *facts.Cluster) bool {
	hasLeader := func(c *facts.Cluster) bool { return c.LeaderQuery() != nil }
	return hasLeader(cluster) || cluster.Name == "" && slices.ContainsFunc(cluster.Premises.OtherClusters, hasLeader)
}

// assessedMetadata returns the metadata on which the conditions rest, or nil. A log on a disk says
// nothing about the present, so it counts only if no running cluster was queried.
func assessedMetadata(p *check.Pass) *image.Image {
	isQueried := needsQuery(p.Cluster) || slices.ContainsFunc(p.Cluster.Premises.OtherClusters, needsQuery)
	if p.Cluster.StoredMetadata.Known() && isQueried {
		return nil
	}
	return latestMetadata(p)
}

// examineMetadata concludes [verdict.MetadataCurrent].
func examineMetadata(p *check.Pass) {
	const what = "the brokers and partitions"
	c := verdict.Condition{Type: verdict.MetadataCurrent}
	doubt := func(what string, reason facts.Reason) { c.Gaps = append(c.Gaps, verdict.GapFor(what, reason)) }

	metadata := assessedMetadata(p)
	switch leader := p.Cluster.LeaderQuery(); {
	case metadata == nil && leader != nil && leader.MetadataFailure != nil:
		doubt(what, *leader.MetadataFailure)
	case metadata == nil:
	case metadata.Provenance.Offset < 0 && p.Cluster.BrokerView == nil:
		doubt(what, facts.Reason{Message: "the active controller has not committed any records yet"})
	default:
		c.IsProved = true
		// Of all extensions, only these can hide a change to a broker or partition.
		if skipped := metadata.Extensions.Only(metalog.UnknownVersion); len(skipped) > 0 {
			doubt("some metadata changes", facts.Reason{Message: distribution.SkipNote(skipped)})
		}
	}
	for _, gap := range p.Cluster.BrokerView.Doubts() {
		doubt(gap.What, gap.Reason)
	}
	p.Conclude(c)
}

// examineBrokers concludes [verdict.BrokersServe].
func examineBrokers(p *check.Pass) {
	metadata := assessedMetadata(p)
	if metadata == nil || p.Cluster.StoredMetadata.Known() {
		return
	}
	table := nodeStates(p)
	brokers := sliceutil.Filter(table.Nodes, nodestate.Node.IsBroker)

	c := provedByBrokers(p, verdict.BrokersServe)
	switch {
	case len(brokers) == 0:
		c.Caveats = []string{"no broker is registered"}
	case len(unfencedBrokers(p)) == 0:
		c.Problems = []string{"no broker is available"}
	}

	requireCertificates(p, metadata, &c)
	requireCommonListeners(p, metadata, &c)
	for _, listener := range table.SilentListeners {
		c.Caveats = append(c.Caveats, "no broker is reachable from here on listener "+listener.Name)
	}

	// Clients keep working with a broker that has stale metadata until a leader changes. Fencing the
	// broker is such a change: it keeps accepting writes that no follower fetches (seen on 4.3.1).
	for _, node := range brokers {
		broker := metadata.Brokers[node.ID]
		hasLostLeadership := broker.Fenced && !broker.InControlledShutdown
		isUnaware := node.State == nodestate.CutOff && p.Cluster.Contact(node.ID).Progress != facts.Applying
		switch {
		case isUnaware && hasLostLeadership && metadata.Topics.HasReplicaOn(node.ID):
			c.Problems = append(c.Problems, fmt.Sprintf("broker %d serves stale metadata to its clients", node.ID))
		case node.State == nodestate.CutOff, node.State == nodestate.Stalled:
			c.Caveats = append(c.Caveats, "some clients may get stale metadata")
		case p.Cluster.Contact(node.ID).Progress == facts.Busy:
			c.Caveats = append(c.Caveats, "brokers are still creating or deleting replicas")
		}
	}
	p.Conclude(c)
}

// requireCommonListeners adds to c the listeners that a broker with replicas lacks. Their clients get no
// address for that broker. Only the listener that the user has passed is known to have clients.
//
// A client also uses one security protocol for all brokers. Different protocols prove no outage, because a
// proxy can terminate TLS, so they leave a gap unless the user has chosen the listener that matters.
func requireCommonListeners(p *check.Pass, metadata *image.Image, c *verdict.Condition) {
	brokers := unfencedBrokers(p)
	hasClients := map[string]bool{} // by listener name
	isListenerChosen := false
	for _, node := range brokers {
		contact := p.Cluster.Contact(node.ID)
		isListenerChosen = isListenerChosen || contact.IsForClients
		for _, endpoint := range metadata.Brokers[node.ID].Endpoints {
			isPassed := contact.IsForClients && contact.Address == endpoint.Address()
			hasClients[endpoint.Name] = hasClients[endpoint.Name] || isPassed
		}
	}

	for _, name := range sliceutil.SortedKeys(hasClients) {
		if protocols := listenerProtocols(metadata, brokers, name); len(protocols) > 1 {
			mismatch := fmt.Sprintf("the brokers use different security protocols on listener %s (%s)",
				name, strings.Join(protocols, ", "))
			if isListenerChosen {
				c.Caveats = append(c.Caveats, mismatch)
			} else {
				c.Gaps = append(c.Gaps, verdict.GapFor("whether clients can use listener "+name, facts.Reason{
					Message: mismatch,
					Hint: "compare listener.security.protocol.map between the brokers, or pass the address " +
						"that your clients use",
				}))
			}
		}

		hasName := func(endpoint image.Endpoint) bool { return endpoint.Name == name }
		lacking, found := sliceutil.Find(brokers, func(n nodestate.Node) bool {
			return !slices.ContainsFunc(metadata.Brokers[n.ID].Endpoints, hasName) && metadata.Topics.HasReplicaOn(n.ID)
		})
		if !found || name == facts.UnnamedListener {
			continue
		}
		clause := fmt.Sprintf("the clients of listener %s cannot reach broker %d, which lacks it", name, lacking.ID)
		if hasClients[name] {
			c.Problems = append(c.Problems, clause)
		} else {
			c.Caveats = append(c.Caveats, clause)
		}
	}
}

// listenerProtocols returns the sorted names of the known security protocols that brokers have registered for
// a listener.
func listenerProtocols(metadata *image.Image, brokers []nodestate.Node, listener string) []string {
	protocols := map[string]bool{}
	for _, node := range brokers {
		for _, endpoint := range metadata.Brokers[node.ID].Endpoints {
			if name := image.ProtocolName(endpoint.Protocol); endpoint.Name == listener && name != "" {
				protocols[name] = true
			}
		}
	}
	return sliceutil.SortedKeys(protocols)
}

// requireCertificates adds to c the certificates of the unfenced brokers that clients would reject. A
// client can turn off the verification of the host name, so a wrong name is only a caveat.
func requireCertificates(p *check.Pass, metadata *image.Image, c *verdict.Condition) {
	var findings []finding.Finding
	for _, listener := range p.Cluster.TLSListeners {
		broker := metadata.Brokers[listener.NodeID]
		if broker == nil || broker.Fenced || !listener.Certificate.Known() {
			continue
		}
		endpoint, isAdvertised := sliceutil.Find(broker.Endpoints, func(e image.Endpoint) bool {
			return strings.EqualFold(e.Name, listener.Name)
		})
		contact := p.Cluster.Contact(broker.ID)
		isAccepted := contact.HasAnswered() && contact.Address == endpoint.Address()

		served := listener.Certificate.Value
		switch validity := start.ValidityAt(p.Cluster.Time, served.NotBefore, served.NotAfter, 0); {
		case !isAdvertised:
		case validity == start.CertificateExpired || validity == start.CertificateNotYetValid:
			findings = append(findings, servedCertificateFinding(listener, validity, finding.Place{}))
		case served.Parsed != nil && !isAccepted && !remote.MatchesHost(served.Parsed, endpoint.Host):
			c.Caveats = append(c.Caveats,
				"clients that verify host names will reject a certificate of listener "+endpoint.Name)
		}
	}
	if problem := summarizeFindings(findings, finding.Error); problem != "" {
		c.Problems = append(c.Problems, problem)
	}
}

// unfencedBrokers returns the brokers to which clients may be sent. There must be [assessedMetadata].
func unfencedBrokers(p *check.Pass) []nodestate.Node {
	metadata := assessedMetadata(p)
	return sliceutil.Filter(nodeStates(p).Nodes, func(n nodestate.Node) bool {
		return n.IsBroker() && !metadata.Brokers[n.ID].Fenced
	})
}

// provedByBrokers returns the basis of a condition that rests on the brokers' own answers. It has a
// gap or a caveat for each broker that has not answered.
func provedByBrokers(p *check.Pass, conditionType verdict.Type) verdict.Condition {
	c := verdict.Condition{Type: conditionType, IsProved: true}
	switch noContact := nodeStates(p).NoContact; {
	case noContact.PreventsVerdict():
		c.Gaps = []verdict.Gap{{Skipped: noContact.Skipped()}}
	case noContact != nil:
		c.Caveats = []string{"no broker could be checked at its advertised address"}
	default:
		requireAnswers(p, &c, unfencedBrokers(p))
	}
	return c
}

// requireAnswers adds a gap to c for each of the unfenced brokers that should have answered, and has not.
func requireAnswers(p *check.Pass, c *verdict.Condition, brokers []nodestate.Node) {
	faults := addressFaults(p)
	var uncontacted []int32
	for _, node := range brokers {
		contact := p.Cluster.Contact(node.ID)
		gap := verdict.Gap{}
		gap.What = fmt.Sprintf("whether clients can use broker %d", node.ID)
		gap.Fix = finding.Fixf("If broker %d is running, check its advertised.listeners and any firewall.", node.ID)

		switch {
		case node.State == nodestate.Down, node.State == nodestate.ShuttingDown:
			continue // see examinePartitions
		case node.IsSilent:
			gap.Because = fmt.Sprintf("broker %d %s", node.ID, isSilent)
			gap.Fix = finding.Fixf("Check whether the process of broker %d is paused or overloaded.", node.ID)
		case node.State == nodestate.Unreachable:
			gap.Because = fmt.Sprintf("broker %d is %s at %s (%s)",
				node.ID, node.State.Phrase(), node.Address, node.Evidence[0])
			if failure := contact.Failure; failure != nil && failure.Rejection != nil {
				gap.Fix = finding.Fixf("Compare the certificate and the login settings of broker %d with those "+
					"of the other brokers.", node.ID)
			}
		case faults[node.ID] == wrongAddress: // a local broker was contacted where it listens
			gap.Because = fmt.Sprintf("broker %d does not answer at its advertised address", node.ID)
		case contact.HasAnswered():
			continue
		case contact.Failure == nil:
			uncontacted = append(uncontacted, node.ID)
			continue
		default:
			gap = verdict.GapFor(gap.What, *contact.Failure)
			gap.Because = fmt.Sprintf("broker %d has not answered: %s", node.ID, gap.Because)
		}
		c.Gaps = append(c.Gaps, gap)
	}

	// The numbers of connections and of port-forwards are limited.
	if len(uncontacted) > 0 {
		c.Caveats = append(c.Caveats, "kraftctl did not contact "+text.Count(len(uncontacted), "broker"))
	}
}

// examineNodes concludes [verdict.NodesUp].
func examineNodes(p *check.Pass) {
	hasMetadata := assessedMetadata(p) != nil
	if !hasMetadata && p.Cluster.LeaderQuery() == nil {
		return
	}
	table := nodeStates(p)
	c := verdict.Condition{Type: verdict.NodesUp, IsProved: hasMetadata}
	c.Problems = nodeProblems(table.Nodes)
	p.Conclude(c)
}

// nodeProblems returns one clause for each fault that a needed node has.
func nodeProblems(nodes []nodestate.Node) []string {
	var problems []string
	for _, state := range nodestate.Faults {
		affected := sliceutil.Filter(nodes, func(n nodestate.Node) bool { return n.HasProblem() && n.State == state })
		ids := sliceutil.Map(affected, func(n nodestate.Node) int32 { return n.ID })

		const maxListed = 8
		switch {
		case len(ids) == 1:
			problems = append(problems, fmt.Sprintf("node %d is %s", ids[0], state.Phrase()))
		case len(ids) > maxListed:
			problems = append(problems, fmt.Sprintf("%d nodes are %s", len(ids), state.Phrase()))
		case len(ids) > 1:
			problems = append(problems, text.Nodes("node", ids)+" are "+state.Phrase())
		}
	}
	return problems
}

// examinePartitions concludes [verdict.PartitionsOnline], [verdict.PartitionsWritable] and
// [verdict.ReplicasInSync].
func examinePartitions(p *check.Pass) {
	metadata := assessedMetadata(p)
	if metadata == nil {
		return
	}
	describe := func(count int, state string) []string {
		if count == 0 {
			return nil
		}
		return []string{text.CountWithVerb("partition", count) + " " + state}
	}

	var counts image.PartitionCounts
	for _, partition := range metadata.Topics.Unsettled() {
		counts.Add(&partition)
	}
	offline := slices.Concat(describe(counts.Offline, "offline"),
		describe(countWithDownLeader(metadata, nodeStates(p)), "led by a broker that is down"))
	p.Conclude(verdict.Condition{Type: verdict.PartitionsOnline, IsProved: true, Problems: offline})

	refusing := sliceutil.Filter(partitionsAtRisk(p), func(partition impact.Partition) bool {
		return partition.Effect == impact.RefusesWrites
	})
	belowMinISR := describe(len(refusing), "below "+impact.MinISR)
	writable := verdict.Condition{Type: verdict.PartitionsWritable, IsProved: true, Problems: belowMinISR}
	requireMinISR(p, metadata, &writable)
	requireOnlineReplicas(p, metadata, &writable)
	p.Conclude(writable)

	inSync := verdict.Condition{Type: verdict.ReplicasInSync, IsProved: true}
	inSync.Problems = describe(counts.UnderReplicated, "under-replicated")
	if view := p.Cluster.BrokerView; view != nil && view.ReassignmentsFailure != nil && counts.UnderReplicated > 0 {
		inSync.Gaps = []verdict.Gap{
			verdict.GapFor("whether the under-replicated partitions are being reassigned", *view.ReassignmentsFailure),
		}
	}
	p.Conclude(inSync)
}

// requireMinISR adds to c the partitions of a running cluster that have lost in-sync replicas, and whose
// min.insync.replicas could not be read. The usual value is 2, so a single replica leaves a gap.
func requireMinISR(p *check.Pass, metadata *image.Image, c *verdict.Condition) {
	hasValue := func(resource image.Resource) bool { return metadata.Configs[resource][impact.MinISR] != "" }

	// A topic's settings from a broker include the inherited values. The metadata log lacks those in files.
	var isKnown bool
	if view := p.Cluster.BrokerView; view != nil {
		isKnown = view.TopicConfigsFailure == nil
	} else {
		isKnown = hasValue(image.Resource{Type: image.BrokerConfig}) || hasRunningConfig(p)
	}
	if isKnown || p.Cluster.StoredMetadata.Known() {
		return
	}

	for topic, partition := range metadata.Topics.Unsettled() {
		if !partition.UnderReplicated() || hasValue(image.Resource{Type: image.TopicConfig, Name: topic.Name}) {
			continue
		}
		c.Caveats = []string{impact.MinISR + " could not be read"}
		if len(partition.ISR) == 1 {
			c.Gaps = []verdict.Gap{verdict.GapFor("whether all partitions accept writes", facts.Reason{
				Message: "a partition has only 1 in-sync replica, and " + c.Caveats[0],
				Hint:    "query a broker as a user with the DescribeConfigs permission on the cluster and the topics",
			})}
			return
		}
	}
}

// requireOnlineReplicas adds to c the partitions that have a replica in a failed log directory of a running
// broker. That replica blocks clients until the controller removes it from the ISR. Even then, the leader waits
// for it for a while, and the time of the failure is unknown here; see
// findings/kafka-failed-follower-disk-stalls-writes.sh.
func requireOnlineReplicas(p *check.Pass, state *image.Image, c *verdict.Condition) {
	for _, probe := range sliceutil.Filter(p.Cluster.BrokerProbes, (*facts.BrokerProbe).HasOfflineLogDir) {
		if !probe.OnlineReplicas.Known() {
			what := fmt.Sprintf("which replicas of broker %d are offline", probe.NodeID)
			c.Gaps = append(c.Gaps, verdict.GapFor(what, probe.OnlineReplicas.Reason))
			continue
		}

		blocked := 0
		mayStall := false
		for topic, partition := range state.Topics.All() {
			name := metadata.TopicPartition{Topic: topic.Name, Partition: partition.ID}
			switch {
			case partition.Offline(), probe.OnlineReplicas.Value[name]:
			case slices.Contains(partition.ISR, probe.NodeID):
				blocked++
			case slices.Contains(partition.Replicas, probe.NodeID):
				mayStall = true
			}
		}
		if mayStall {
			c.Caveats = append(c.Caveats, "writes can stall for replica.lag.time.max.ms after a disk fails")
		}
		if blocked > 0 {
			c.Problems = append(c.Problems, fmt.Sprintf("%s blocked by an offline replica of broker %d in the ISR",
				text.CountWithVerb("partition", blocked), probe.NodeID))
		}
	}
}

// hasRunningConfig reports whether any broker has reported its settings.
func hasRunningConfig(p *check.Pass) bool {
	return slices.ContainsFunc(unfencedBrokers(p), func(n nodestate.Node) bool {
		return p.Cluster.RunningConfigOf(n.ID).Known()
	})
}

// countWithDownLeader counts the partitions whose leader has stopped, and was not fenced yet.
func countWithDownLeader(metadata *image.Image, table nodestate.Table) int {
	isDown := map[int32]bool{}
	for _, node := range table.Nodes {
		if node.State == nodestate.Down && node.IsBroker() && !metadata.Brokers[node.ID].Fenced {
			isDown[node.ID] = true
		}
	}
	if len(isDown) == 0 {
		return 0
	}

	count := 0
	for _, partition := range metadata.Topics.All() {
		if isDown[partition.Leader] {
			count++
		}
	}
	return count
}

// examineSettings concludes [verdict.SettingsAllowClients].
func examineSettings(p *check.Pass) {
	metadata := assessedMetadata(p)
	if metadata == nil || p.Cluster.StoredMetadata.Known() {
		return
	}
	c := provedByBrokers(p, verdict.SettingsAllowClients)

	if cause := whyGroupsCannotWork(p, metadata); cause != "" {
		c.Problems = append(c.Problems, "consumer groups cannot work, because "+cause)
	}
	requireSettings(p, &c)
	p.Conclude(c)
}

// summarizeFindings returns one clause for the findings that have a severity, or "" if there are none.
func summarizeFindings(findings []finding.Finding, severity finding.Severity) string {
	findings = sliceutil.Filter(findings, func(f finding.Finding) bool { return f.Severity == severity })
	if len(findings) == 0 {
		return ""
	}
	summary := slices.Min(sliceutil.Map(findings, func(f finding.Finding) string { return f.Message }))
	if others := len(findings) - 1; others > 0 {
		summary += " (and " + text.Count(others, "similar problem") + ")"
	}
	return summary
}

// whyGroupsCannotWork returns the setting that keeps Kafka from creating the offsets topic, as a
// clause. It is empty if there is none.
func whyGroupsCannotWork(p *check.Pass, metadata *image.Image) string {
	// A file may have been edited since its broker started, so it only stands in for the running value.
	factors := reportedSettings(p, offsetsTopic.factorKey)
	if len(factors) == 0 {
		factors = settingsInFiles(p, offsetsTopic.factorKey)
	}
	if factor, isTooHigh := findExcessiveFactor(p, offsetsTopic, factors); isTooHigh {
		return offsetsTopic.describeFactor(factor, metadata)
	}
	return ""
}

// requireSettings adds the settings that could not be read to c. Reading them takes a permission
// that many users lack, so only a failed request is a gap.
func requireSettings(p *check.Pass, c *verdict.Condition) {
	var unchecked []string
	add := func(what string, reason facts.Reason) {
		if reason.IsFailure() || reason.Cause == facts.NotCollected {
			c.Gaps = append(c.Gaps, verdict.GapFor(what, reason))
		} else if !slices.Contains(unchecked, what) {
			unchecked = append(unchecked, what)
		}
	}

	// A broker that has not answered at all is a matter for provedByBrokers.
	for _, node := range nodeStates(p).Nodes {
		contact := p.Cluster.Contact(node.ID)
		_, wasAsked := p.Cluster.RemoteConfigs[node.ID]
		if node.IsBroker() && (contact.HasAnswered() || wasAsked) && !contact.WasFenced {
			if config := p.Cluster.RunningConfigOf(node.ID); !config.Known() {
				add("the broker settings", config.Reason)
			}
		}
	}
	if view := p.Cluster.BrokerView; view != nil {
		if view.TopicConfigsFailure != nil {
			add("some topic settings", *view.TopicConfigsFailure)
		}
	}
	c.Unchecked = unchecked
}

// examineDisks concludes [verdict.DisksUsable].
func examineDisks(p *check.Pass) {
	if assessedMetadata(p) == nil || p.Cluster.StoredMetadata.Known() {
		return
	}

	c := provedByBrokers(p, verdict.DisksUsable)
	var offline, full []int32
	isFull := func(dir remote.LogDir) bool { return dir.TotalBytes > 0 && usedPercent(dir) >= fullDiskErrorPercent }
	for _, broker := range unfencedBrokers(p) {
		probe := cmp.Or(findProbe(p.Cluster.BrokerProbes, broker.ID), &facts.BrokerProbe{})
		dirs := probe.LogDirs

		switch {
		case dirs.Reason.IsFailure():
			c.Gaps = append(c.Gaps, verdict.GapFor(fmt.Sprintf("the disks of broker %d", broker.ID), dirs.Reason))
		case probe.HasOfflineLogDir():
			offline = append(offline, broker.ID)
		case slices.ContainsFunc(dirs.Value, isFull):
			full = append(full, broker.ID)
		case !dirs.Known() && p.Cluster.Contact(broker.ID).HasAnswered():
			c.Unchecked = []string{"the disks"}
		}
	}
	if len(offline) > 0 {
		c.Problems = append(c.Problems, "a log directory is offline on "+text.Nodes("broker", offline))
	}
	if len(full) > 0 {
		c.Problems = append(c.Problems,
			fmt.Sprintf("a disk is at least %d%% full on %s", fullDiskErrorPercent, text.Nodes("broker", full)))
	}
	p.Conclude(c)
}

// IsOtherFault reports whether f refutes [verdict.NoOtherFault]. An error in a setting does not:
// [verdict.SettingsAllowClients] covers those that stop clients.
func IsOtherFault(f finding.Finding) bool {
	if f.Severity != finding.Error {
		return false
	}
	_, isAboutSetting := validate.Lookup(f.Rule)
	return !isAboutSetting
}

// OtherFaults returns [verdict.NoOtherFault] for a report of [Checks].
func OtherFaults(report finding.Report) verdict.Condition {
	c := verdict.Condition{Type: verdict.NoOtherFault, IsProved: true}
	if f, isFound := sliceutil.Find(report.Findings, IsOtherFault); isFound {
		c.Problems = []string{f.Message}
	}
	for _, skipped := range report.NotChecked {
		if skipped.IsFailure {
			c.Gaps = append(c.Gaps, verdict.Gap{Skipped: skipped})
		}
	}
	return c
}

// examineTransactions concludes that the brokers were available for [verdict.NoHangingTransaction].
// Their answers are in the findings; see [hangingTransactions].
func examineTransactions(p *check.Pass) {
	if assessedMetadata(p) != nil && !p.Cluster.StoredMetadata.Known() {
		p.Conclude(provedByBrokers(p, verdict.NoHangingTransaction))
	}
}

// hangingTransactions returns the evidence against [verdict.NoHangingTransaction] in a report of [Checks].
func hangingTransactions(report finding.Report) verdict.Condition {
	c := verdict.Condition{Type: verdict.NoHangingTransaction}
	isHanging := func(f finding.Finding) bool { return check.HasRule(f, HangingTransaction) }
	if problem := summarizeFindings(sliceutil.Filter(report.Findings, isHanging), finding.Error); problem != "" {
		c.Problems = []string{problem}
	}
	for _, skipped := range report.NotChecked {
		switch {
		case !skipped.MayHide(HangingTransaction):
		case skipped.IsFailure:
			c.Gaps = append(c.Gaps, verdict.Gap{Skipped: skipped})
		default:
			c.Unchecked = []string{"some transactions"}
		}
	}
	return c
}
