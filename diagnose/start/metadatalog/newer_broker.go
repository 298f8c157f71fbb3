// This file covers the only controller that has got an old disk back while its brokers are running.

package metadatalog

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/advice"
	"github.com/kraftctl/kraftctl/diagnose/check/clusterrules"
	"github.com/kraftctl/kraftctl/diagnose/check/infer"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
)

// NewerBrokerCheck reports the only voter if it has a [facts.Node.NewerBroker].
var NewerBrokerCheck = &check.Check{
	Subject:       "the metadata log",
	Rules:         []*finding.Rule{clusterrules.StaleLeader},
	Needs:         facts.KindMetadataLog | facts.KindVoters,
	FindsHazards:  true,
	IgnoresLeader: true,
	EachNode:      checkNewerBroker,
}

func checkNewerBroker(p *check.Pass, n *check.Node) {
	newer := n.Facts.NewerBroker
	if newer == nil || !n.IsOnlyVoter() {
		return
	}
	if n.LostLog != nil || infer.LosesOnlyCopy(n) {
		return // the log is damaged, and the finding about that already blocks the node
	}

	f := clusterrules.StaleLeader.At(finding.Place{File: n.MetadataLogDir},
		"%s is the only voter, but its metadata log is older than that of broker %d", n.Title(), newer.ID)
	if len(newer.Topics) > 0 {
		f = f.WithEvidence(fmt.Sprintf("topics that %s lacks: %s", n.Title(), text.JoinFirstTen(newer.Topics)))
	}
	if len(newer.Partitions) > 0 {
		f = f.WithEvidence(fmt.Sprintf("partitions for which broker %d has a later leader epoch: %s",
			newer.ID, text.JoinFirstTen(newer.Partitions)))
	}
	f.Why = "The disk is an old copy. If the node starts, the running brokers will exit, and the cluster will " +
		"lose the newer topics and leader changes."
	f.Fix = newerBrokerFix(p, n)
	p.Hazard(check.Hazard{Finding: f, Affected: slices.Concat(newer.Topics, newer.Partitions)})
}

// newerBrokerFix begins with the controller's service, whose next attempt would pass once no broker answers.
func newerBrokerFix(p *check.Pass, n *check.Node) finding.Fix {
	stopService := finding.Fixf("Stop the service or the workload of %s, so that it no longer tries to start. "+
		"Once the brokers are down, 'kraftctl ensure' cannot detect this problem.", n.Title()).
		Does(finding.Stop(n.NodeID))

	self := []int32{n.NodeID}
	recovery := advice.NewQuorumRecovery(p.Cluster, self, self)
	plan := recovery.PlanStep("Replace SOURCES with the configuration files of all dedicated brokers, as "+
		"ssh://HOST/PATH for other machines. "+advice.FollowPlan, "SOURCES")
	if len(p.Cluster.AllPods()) > 0 || hasAllBrokers(p, n) {
		plan = recovery.PlanStep(advice.FollowPlan)
	}

	return n.ForbidStart().Then(stopForRecovery(p.Cluster, stopService)).
		Casef("If you have a newer copy of the disk").Thenf("Mount that copy instead, and start the service again.").
		Casef("Otherwise").Thenf("Kill all brokers, because a graceful shutdown would wait for the controller.").
		Does(finding.Stop()).Then(plan)
}

// hasAllBrokers reports whether each broker in the metadata log of n was passed.
func hasAllBrokers(p *check.Pass, n *check.Node) bool {
	for id := range n.Log.State.Brokers {
		if !p.IsPassed(id) {
			return false
		}
	}
	return true
}
