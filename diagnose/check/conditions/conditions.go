package conditions

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/advice"
	"github.com/kraftctl/kraftctl/diagnose/check/infer"
	"github.com/kraftctl/kraftctl/diagnose/check/nodestate"
	"github.com/kraftctl/kraftctl/diagnose/check/verdict"
	"github.com/kraftctl/kraftctl/diagnose/impact"
	"github.com/kraftctl/kraftctl/inspect/distribution"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// Running are required for calling a running cluster healthy.
var Running = []verdict.Type{verdict.Quorum, verdict.Nodes, verdict.Partitions, verdict.Groups}

// Stored are those that a metadata log on a disk can show, as of its last record.
var Stored = []verdict.Type{verdict.Nodes, verdict.Partitions}

// Checks lists the checks that conclude a condition.
var Checks = check.List{
	conditionCheck("whether the quorum commits records", examineQuorum),
	conditionCheck("whether the nodes are up", examineNodes),
	conditionCheck("whether the partitions are available", examinePartitions),
	conditionCheck("whether the offsets topic is available", examineGroups),
}

func conditionCheck(subject string, examine func(*check.Pass)) *check.Check {
	return &check.Check{Subject: subject, Needs: facts.KindQuorum, Cluster: examine}
}

// ConfigKeys returns the settings of a running broker that [Assess] reads.
func ConfigKeys() []string {
	return []string{infer.OffsetsTopic.FactorKey, facts.MinISR}
}

// Assess runs only the checks that decide the verdict, and returns their evidence.
func Assess(clusters []*facts.Cluster) []verdict.Condition {
	var conditions []verdict.Condition
	for _, cluster := range clusters {
		report := check.Run(AmongOthers(cluster, clusters), check.Suite{Health: Checks})
		conditions = append(conditions, report.Conditions...)
	}
	return conditions
}

// IsHealthy reports whether the running clusters meet all conditions.
func IsHealthy(p *check.Pass) bool {
	return check.Cached(p, func() verdict.Verdict {
		clusters := append([]*facts.Cluster{p.Cluster}, p.Cluster.Premises.OtherClusters...)
		return verdict.Decide(Running, Assess(clusters)).Verdict
	}) == verdict.Healthy
}

// examineQuorum concludes [verdict.Quorum].
func examineQuorum(p *check.Pass) {
	c := verdict.Condition{Type: verdict.Quorum}
	refute := func(problem string, evidence ...string) {
		if len(c.Problems) == 0 || c.Problems[0].Clause == problem {
			c.Evidence = append(c.Evidence, evidence...)
		}
		c.Refute(verdict.Outage, problem)
	}

	leader := p.Cluster.LeaderQuery()
	if leader != nil {
		for _, conflict := range quorum.Conflicts(leader.Status.Value, leader.Probes, finding.Place{}) {
			refute(conflict.Message, conflict.Evidence...)
		}
	}
	if len(p.Cluster.Quorums) == 0 && NeedsQuery(p.Cluster) {
		reason := facts.Reason{Message: "no controller was queried"}
		c.Doubt("the controller quorum", reason)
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
			c.Doubt("whether the quorum commits records", reason)
		case reason.Cause == facts.NoLeader && !query.MayBeCutOff && !mayHaveLeader(p.Cluster):
			if len(reason.Details) == 0 {
				reason.Details = []string{reason.Message}
			}
			refute("no active controller responded", reason.Details...)
		case leader != nil && (leader.IsViaLocalBroker || query.IsViaLocalBroker):
			// A local broker is only a substitute for the controllers in the configuration files.
		case query.Address == "":
			c.Doubt("the controllers in "+text.And(query.ConfigFiles), reason)
		case p.Cluster.BrokerView != nil:
			c.Doubt("the controller quorum", reason)
		default:
			c.Doubt(query.Address, reason)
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
	isQueried := NeedsQuery(p.Cluster) || slices.ContainsFunc(p.Cluster.Premises.OtherClusters, NeedsQuery)
	if p.Cluster.StoredMetadata.Known() && isQueried {
		return nil
	}
	return infer.LatestMetadata(p)
}

// provedByMetadata returns the basis of a condition that rests on [assessedMetadata]. It is proved
// only if that metadata is current and complete.
func provedByMetadata(p *check.Pass, conditionType verdict.Type) verdict.Condition {
	const what = "the brokers and partitions"
	c := verdict.Condition{Type: conditionType}

	metadata := assessedMetadata(p)
	switch leader := p.Cluster.LeaderQuery(); {
	case metadata == nil && leader != nil && leader.MetadataFailure != nil:
		c.Doubt(what, *leader.MetadataFailure)
	case metadata == nil:
	case metadata.Provenance.Offset < 0 && p.Cluster.BrokerView == nil:
		c.Doubt(what, facts.Reason{Message: "the active controller has not committed any records yet"})
	default:
		c.IsProved = true
		if reason, isPending := check.AwaitsMigration(metadata); isPending {
			c.Doubt(what, reason)
		}
		if hidden := metadata.HiddenChanges(); len(hidden) > 0 {
			c.Doubt(what, facts.UnreadRecordsReason(hidden))
		}
		if note := distribution.NewerNote(metadata.Extensions); note != "" {
			p.Skip(check.NewerMetadataSubject, note)
		}
	}
	for _, gap := range p.Cluster.BrokerView.Doubts() {
		c.Doubt(gap.What, gap.Reason)
	}
	return c
}

// examineNodes concludes [verdict.Nodes].
func examineNodes(p *check.Pass) {
	c := provedByMetadata(p, verdict.Nodes)
	hasMetadata := assessedMetadata(p) != nil
	if hasMetadata || p.Cluster.LeaderQuery() != nil {
		for _, problem := range nodeProblems(infer.NodeStates(p).Nodes) {
			c.Refute(verdict.Degradation, problem)
		}
	}

	if hasMetadata && !p.Cluster.StoredMetadata.Known() {
		if noContact := infer.NodeStates(p).NoContact; noContact != nil {
			c.Gaps = append(c.Gaps, verdict.Gap{Skipped: noContact.Skipped(), Reason: noContact.Failure})
		} else {
			requireAnswers(p, &c)
		}
	}
	p.Conclude(c)
}

// unfencedBrokers returns the brokers to which clients may be sent. There must be [assessedMetadata].
func unfencedBrokers(p *check.Pass) []nodestate.Node {
	metadata := assessedMetadata(p)
	return sliceutil.Filter(infer.NodeStates(p).Nodes, func(n nodestate.Node) bool {
		return n.IsBroker() && !metadata.Brokers[n.ID].Fenced
	})
}

// requireAnswers adds a gap to c for each of the unfenced brokers that should have answered, and has not.
// A failed handshake is a problem instead, because the broker itself has caused it.
func requireAnswers(p *check.Pass, c *verdict.Condition) {
	faults := infer.AddressFaults(p)
	for _, node := range unfencedBrokers(p) {
		contact := p.Cluster.Contact(node.ID)
		gap := verdict.Gap{}
		gap.What = fmt.Sprintf("whether clients can use broker %d", node.ID)
		gap.Fix = finding.Fixf("If broker %d is running, check its advertised.listeners and any firewall.", node.ID)

		switch {
		case node.State == nodestate.Down, node.State == nodestate.ShuttingDown:
			continue // see examinePartitions
		case node.FailedHandshake != nil:
			if len(c.Problems) == 0 {
				c.Evidence = []string{node.FailedHandshake.Message}
				if hint := node.FailedHandshake.Hint; hint != "" {
					c.Evidence = append(c.Evidence, "hint: "+hint)
				}
			}
			c.Refute(verdict.Degradation, advice.DescribeFailedHandshake(node))
			continue
		case node.IsSilent:
			gap.Because = fmt.Sprintf("broker %d %s", node.ID, advice.SilentClause)
			gap.Fix = finding.Fixf("Check whether the process of broker %d is paused or overloaded.", node.ID)
		case node.State == nodestate.Unreachable:
			gap.Because = fmt.Sprintf("broker %d is %s at %s (%s)",
				node.ID, node.State.Phrase(), node.Address, node.Evidence[0])
		case faults[node.ID] == infer.WrongAddress: // a local broker was contacted where it listens
			gap.Because = fmt.Sprintf("broker %d does not answer at its advertised address", node.ID)
		case contact.HasAnswered():
			continue
		case contact.Failure == nil:
			gap.Because = fmt.Sprintf("broker %d was not contacted", node.ID)
			gap.Fix = finding.Fix{}
		default:
			gap = verdict.GapFor(gap.What, *contact.Failure)
			gap.Because = fmt.Sprintf("broker %d has not answered: %s", node.ID, gap.Because)
		}
		c.Gaps = append(c.Gaps, gap)
	}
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

// examinePartitions concludes [verdict.Partitions].
func examinePartitions(p *check.Pass) {
	metadata := assessedMetadata(p)
	if metadata == nil {
		return
	}
	c := provedByMetadata(p, verdict.Partitions)
	refute := func(effect verdict.Effect, count int, state string) {
		if count > 0 {
			c.Refute(effect, text.CountWithVerb("partition", count)+" "+state)
		}
	}

	var counts image.PartitionCounts
	for _, partition := range metadata.Topics.Unsettled() {
		counts.Add(&partition)
	}
	refute(verdict.Outage, counts.Offline, "offline")
	refute(verdict.Outage, countWithDownLeader(metadata, infer.NodeStates(p)), "led by a broker that is down")
	refute(verdict.RejectsWrites, infer.PartitionsAtRisk(p).Count(impact.RefusesWrites), "below "+facts.MinISR)
	refute(verdict.Degradation, counts.UnderReplicated, "under-replicated")

	requireMinISR(p, metadata, &c)
	if view := p.Cluster.BrokerView; view != nil {
		if failure := view.TopicConfigsFailure; failure != nil && failure.IsFailure() {
			c.Doubt("some topic settings", *failure)
		}
		if view.ReassignmentsFailure != nil && counts.UnderReplicated > 0 {
			c.Doubt("whether the under-replicated partitions are being reassigned", *view.ReassignmentsFailure)
		}
	}
	p.Conclude(c)
}

// requireMinISR adds a gap to c if a partition of a running cluster is down to one in-sync replica, and its
// min.insync.replicas could not be read. The usual value is 2, so the partition may reject writes.
func requireMinISR(p *check.Pass, metadata *image.Image, c *verdict.Condition) {
	hasValue := func(resource image.Resource) bool { return metadata.Configs[resource][facts.MinISR] != "" }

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
		isLastReplica := partition.UnderReplicated() && len(partition.ISR) == 1
		if isLastReplica && !hasValue(image.Resource{Type: image.TopicConfig, Name: topic.Name}) {
			c.Doubt("whether all partitions accept writes", facts.Reason{
				Message: "a partition has only 1 in-sync replica, and " + facts.MinISR + " could not be read",
				Hint:    "query a broker as a user with the DescribeConfigs permission on the cluster and the topics",
			})
			return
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

// defaultOffsetsFactor is Kafka's default of offsets.topic.replication.factor. A cluster with fewer
// brokers cannot create the offsets topic unless its operator has lowered the setting.
const defaultOffsetsFactor = 3

// examineGroups concludes [verdict.Groups].
func examineGroups(p *check.Pass) {
	metadata := assessedMetadata(p)
	if metadata == nil || p.Cluster.StoredMetadata.Known() {
		return
	}
	c := provedByMetadata(p, verdict.Groups)
	if _, isPending := check.AwaitsMigration(metadata); isPending {
		p.Conclude(c) // the brokers cannot be counted
		return
	}

	// A file may have been edited since its broker started, so it only stands in for the running value.
	factors := infer.ReportedSettings(p, infer.OffsetsTopic.FactorKey)
	if len(factors) == 0 {
		factors = infer.SettingsInFiles(p, infer.OffsetsTopic.FactorKey)
	}
	factor, isTooHigh := infer.FindExcessiveFactor(p, infer.OffsetsTopic, factors)
	mayLackBrokers := len(factors) == 0 && len(metadata.Brokers) < defaultOffsetsFactor &&
		metadata.Topics.ByName(infer.OffsetsTopic.Name) == nil

	switch {
	case len(unfencedBrokers(p)) == 0:
		c.Refute(verdict.Outage, "no broker is available")
	case isTooHigh:
		cause := infer.OffsetsTopic.DescribeFactor(factor, metadata)
		c.Refute(verdict.Outage, "consumer groups cannot work, because "+cause)
	case infer.NodeStates(p).NoContact != nil:
		c.IsProved = c.IsProved && !mayLackBrokers // examineNodes has the reason
	case mayLackBrokers:
		c.Doubt("whether consumer groups can work", unknownFactorReason(len(metadata.Brokers)))
	}

	requireSettings(p, &c)
	p.Conclude(c)
}

// unknownFactorReason returns why it is unknown whether a small cluster can create the offsets topic.
func unknownFactorReason(brokers int) facts.Reason {
	return facts.Reason{
		Message: fmt.Sprintf("%s does not exist yet, and %s could not be read; its default is %d, but the cluster has "+
			"only %s", infer.OffsetsTopic.Name, infer.OffsetsTopic.FactorKey, defaultOffsetsFactor,
			text.Count(brokers, "broker")),
		Hint: "start any consumer group, which creates the topic, or query a broker as a user with the " +
			"DescribeConfigs permission on the cluster",
	}
}

// requireSettings adds a gap to c if a broker has not reported its settings. Reading them takes a
// permission that many users lack, so a denied request is no gap.
func requireSettings(p *check.Pass, c *verdict.Condition) {
	for _, node := range infer.NodeStates(p).Nodes {
		// A broker that has not answered at all is a matter for examineNodes.
		contact := p.Cluster.Contact(node.ID)
		_, wasAsked := p.Cluster.RemoteConfigs[node.ID]
		shouldReport := node.IsBroker() && (contact.HasAnswered() || wasAsked) && !contact.WasFenced

		config := p.Cluster.RunningConfigOf(node.ID)
		if shouldReport && !config.Known() && (config.Reason.IsFailure() || config.Reason.Cause == facts.NotCollected) {
			c.Doubt("the broker settings", config.Reason)
		}
	}
}

// AmongOthers returns a copy of cluster whose premises name the rest of clusters.
func AmongOthers(cluster *facts.Cluster, clusters []*facts.Cluster) *facts.Cluster {
	diagnosed := *cluster
	diagnosed.Premises.MayBeCopies = true
	diagnosed.Premises.OtherClusters = sliceutil.Reject(clusters, func(c *facts.Cluster) bool { return c == cluster })
	return &diagnosed
}

// NeedsQuery reports whether the user has asked about a running cluster, and not only about files
// or pods.
func NeedsQuery(cluster *facts.Cluster) bool {
	return len(sliceutil.Reject(cluster.Quorums, IsLimitedToPods)) > 0 ||
		slices.ContainsFunc(cluster.Nodes, (*facts.Node).RunsOnHost)
}

// IsLimitedToPods reports whether a query of a k8s:// address has failed because kraftctl lacks the
// credentials or the permission for Kafka. Many users have access only to Kubernetes.
func IsLimitedToPods(query *facts.QuorumQuery) bool {
	cause := query.Status.Reason.Cause
	return query.IsForwarded && (cause == facts.ClientSettings || cause == facts.LoginRefused)
}
