package check

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
)

func init() {
	register(check{
		subject:      "the metadata log",
		stage:        stageMetadataLog,
		needs:        collect.KindMetadataLog,
		findsHazards: true,
		eachNode:     checkDiscardedLog,
	})
}

// checkDiscardedLog finds an only voter that will discard the valid records after its newest
// snapshot because of an older corrupt batch. Any other node fetches those records again.
func checkDiscardedLog(p *pass, n *node) {
	discarded := n.log.Discarded
	isSoleVoter := n.IsController() && slices.Equal(n.effectiveVoterIDs(), []int32{n.NodeID})
	if discarded == nil || !isSoleVoter {
		return
	}

	f := StaleLeader.At(finding.Place{File: discarded.CorruptSegment},
		"%s is the only voter and would delete %s because of a corrupt segment",
		n.Title(), text.Count(discarded.Records, "metadata record"))
	f = f.WithEvidence(fmt.Sprintf("the corrupt batch is older than the newest snapshot; "+
		"Kafka would keep the snapshot and delete offsets %d to %d",
		n.log.EndOffset, n.log.EndOffset+discarded.Records-1))
	f.Why = "The cluster would lose the topics, users and ACLs that were created after the snapshot, and brokers " +
		"would mark the replicas of those topics as stray."

	f.Fix = fmt.Sprintf("Do not start %s yet. ", n.Title())
	if len(discarded.RedundantSegments) > 0 {
		commands := text.FormatEach(discarded.RedundantSegments, text.MoveAsideCommand)
		f.Fix += "The snapshot replaces the segments up to the corrupt one, so rename those segments: " +
			strings.Join(commands, " && ")
	} else {
		recovery := quorumRecovery{
			sources:    []string{n.MetadataLogDir},
			lostVoters: []int32{n.NodeID},
			isDynamic:  n.hasDynamicQuorum(),
		}
		f.Fix += "The corrupt segment also has records that the snapshot lacks, so recover the quorum, with " +
			"one --broker-dir for each log directory of each broker. " + recovery.advice()
	}
	p.hazard(Hazard{Finding: f, Affected: []string{discarded.CorruptSegment}})
}
