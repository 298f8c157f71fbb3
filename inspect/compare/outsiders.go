// This file advises on nodes whose metadata logs do not fit that of a running quorum.

package compare

import (
	"fmt"
	"path/filepath"
	"slices"

	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// adviseOnOutsiders replaces the advice in v with advice for a cluster whose majority is
// running. outsiders must not be empty.
func (v *Verdict) adviseOnOutsiders(quorum *copies.RunningQuorum, outsiders []copies.Outsider, opts Options) {
	v.Start = []int32{}
	v.Hold = []int32{}
	v.Procedures = nil
	v.Words = []string{fmt.Sprintf("A majority of the voters (%s) is running, and node %d is the quorum leader.",
		text.Nodes("node", quorum.Members), quorum.LeaderID)}

	// As long as one node may have metadata that the quorum lacks, no log may be discarded.
	canDiscardAll := !slices.ContainsFunc(outsiders, func(o copies.Outsider) bool { return !o.CanDiscardLog() })
	for _, outsider := range outsiders {
		if outsider.NodeID >= 0 {
			v.Hold = append(v.Hold, outsider.NodeID)
		}
		if canDiscardAll {
			isLocal := slices.Contains(opts.Local, outsider.Copy)
			v.adviseDiscard(quorum, outsider, isLocal)
		} else {
			v.Words = append(v.Words, describeHold(quorum, outsider))
		}
	}
	slices.Sort(v.Hold)
	v.Hold = slices.Compact(v.Hold)

	if canDiscardAll {
		v.Trust = quorum.Leader.Name
		return
	}
	v.Trust = ""
	v.Complete = false
	v.Words = append(v.Words, describeNextStep(quorum))
}

// adviseDiscard explains how an outsider can rejoin the quorum without its metadata log.
func (v *Verdict) adviseDiscard(quorum *copies.RunningQuorum, outsider copies.Outsider, isLocal bool) {
	node := outsider.Title()
	reason := fmt.Sprintf("Only %s needs a repair, because %s. Keep the running voters running.",
		node, outsider.Inclusion.Describe(quorum.Leader.Title(), node))
	if agreement := copies.Agree(quorum.Leader, outsider.Copy); agreement.Diverged {
		reason += fmt.Sprintf(" The repair discards the records that only %s has, from offset %d onward. "+
			"To see whether they change configurations or ACLs, run '%s'.",
			node, agreement.Until, outsider.DumpCommand(agreement.Until))
	}

	rejoin := copies.Rejoin{
		NodeID:          outsider.NodeID,
		Node:            node,
		Leader:          quorum.Leader.Title(),
		MetadataVersion: metadataVersionOf(quorum.Leader),
		Snapshot:        outsider.Inclusion.Snapshot,
	}

	// Only a local directory that has Kafka's layout can be named in the command.
	if path := outsider.Log.Path(""); isLocal && filepath.Base(path) == metalog.PartitionDir {
		rejoin.LogDir = filepath.Dir(path)
	}
	v.Words = append(v.Words, reason)
	v.addAdvice(rejoin.Advice(outsider.CanDiscardLog()))
}

// metadataVersionOf returns the level of metadata.version at the end of a log, or 0 if the log
// cannot be replayed.
func metadataVersionOf(c *copies.Copy) int16 {
	state, err := loadState(c, image.End)
	if err != nil {
		return 0
	}
	return state.Features[image.MetadataVersionFeature]
}

// describeHold explains why an outsider must keep its metadata log for now.
func describeHold(quorum *copies.RunningQuorum, outsider copies.Outsider) string {
	node := outsider.Title()
	var reason string
	switch {
	case outsider.Inclusion == nil:
		reason = fmt.Sprintf("the log of the leader (node %d) was not read", quorum.LeaderID)
	case outsider.IsNeeded:
		return fmt.Sprintf("Do not restart %s yet. The quorum has no majority without that node.", node)
	case outsider.CanDiscardLog():
		return fmt.Sprintf("Do not start %s until you have decided which metadata log to keep.", node)
	default:
		reason = outsider.Inclusion.Describe(quorum.Leader.Title(), node)
	}
	return fmt.Sprintf("Do not start %s, and do not move its metadata log: %s. The running voters may have started "+
		"from empty or stale disks, and %[1]s would delete the metadata that they lack.", node, reason)
}

// describeNextStep explains how to continue if an outsider's log cannot be discarded.
func describeNextStep(quorum *copies.RunningQuorum) string {
	const recovery = "If the running cluster lacks metadata that you need, stop all nodes, back up each log " +
		"directory, and select the log to keep with 'kraftctl recover plan --copy'."
	if quorum.Leader == nil {
		return "Run this command again, and also pass the leader's log directory or kafka://HOST:PORT. " + recovery
	}
	return "Compare the logs with 'kraftctl inspect diff'. " + recovery
}
