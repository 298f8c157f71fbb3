package partitions

import (
	"fmt"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/replicadiff"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
)

// checkStalledReplicas is the part of checkLastReplicas for a cluster whose quorum is down while other
// brokers still run. An election needs a quorum leader, so the broker must wait for one.
func checkStalledReplicas(p *check.Pass, n *check.Node) {
	partitions := map[string]bool{}
	brokers := map[int32]bool{}
	var example string
	for _, stalled := range n.Facts.StalledReplicas {
		end, isServed := servedEnd(n, stalled)
		if !isServed {
			continue
		}

		// Every candidate had all committed records, whereas it may well lack uncommitted ones.
		if end >= stalled.HighWatermark {
			continue
		}
		if example == "" {
			example = fmt.Sprintf("%s: broker %d has high watermark %d, but the log of %s ends at offset %d",
				stalled.Partition, stalled.Broker, stalled.HighWatermark, n.Title(), end)
		}
		partitions[stalled.Partition] = true
		brokers[stalled.Broker] = true
	}
	if len(partitions) == 0 {
		return
	}

	names := sliceutil.SortedKeys(partitions)
	f := replicadiff.LastReplica.At(finding.Place{File: n.File},
		"%s is missing committed topic records of %s and must wait for a quorum leader",
		n.Title(), text.Count(len(names), "partition")).
		WithEvidence("partitions: "+text.JoinFirstTen(names), example)

	steps := finding.Advice("Start the other controllers, then run this command again.").
		Does(finding.StartOthers(n.NodeID))
	f.Fix = keepRecordsFix(n, steps)
	if n.IsController() {
		f.Fix = f.Fix.Casef("If the quorum cannot get a leader without %s", n.Title()).
			Thenf("Back up the partition directories of %s, then override the refusal of 'kraftctl ensure'.",
				text.Nodes("broker", sliceutil.SortedKeys(brokers))).
			See("override-refusal")
	}
	p.Hazard(check.Hazard{Finding: f, Remedy: check.WaitOrOverride, Affected: names})
}

// servedEnd returns the offset at which the node's log of a stalled partition will continue. isServed is
// false if the node will not serve the partition, and therefore cannot truncate other replicas.
func servedEnd(n *check.Node, stalled facts.StalledReplica) (end int64, isServed bool) {
	own, isPresent := n.FindReplica(stalled.Partition)
	if !isPresent {
		return 0, len(n.Offline) == 0 // a broker with a failed disk does not recreate missing replicas
	}
	if n.IsOffline(own.Dir.Path) {
		return 0, false
	}
	if own.TopicID != stalled.TopicID && own.TopicID != clusterid.Zero {
		return 0, true // the directory is that of an earlier topic with the same name
	}
	return own.EndOffset, true
}
