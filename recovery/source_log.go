package recovery

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// noUsablePart is the offset, epoch and time in the [RankedCopy] of an unusable log.
const noUsablePart = -1

// chooseSourceLog returns the metadata log that the recovery starts from: the one that
// selector (the value of --copy) names, or else the most recent one.
func chooseSourceLog(logs *copies.Assessment, selector string) (*copies.Copy, Chosen, error) {
	source := logs.Best()
	if !isUsableLog(source) {
		return nil, Chosen{}, NoMetadataError()
	}
	if selector != "" {
		var err error
		source, err = findSelectedLog(logs.Ranked, selector)
		if err != nil {
			return nil, Chosen{}, err
		}
	}

	chosen := Chosen{
		Name:       source.Name,
		Overridden: copies.CompareRecency(logs.Best(), source) != 0,
		Undecided:  logs.Conflict != nil && selector == "",
	}
	chosen.Why = explainChoice(logs, source, chosen)
	return source, chosen, nil
}

// findSelectedLog returns the log whose path or node ID is selector.
func findSelectedLog(logs []*copies.Copy, selector string) (*copies.Copy, error) {
	nodeID, err := strconv.ParseInt(selector, 10, 32)
	isNodeID := err == nil

	var found []*copies.Copy
	for _, log := range logs {
		matchesNodeID := isNodeID && int64(log.NodeID) == nodeID
		if log.Name == selector || matchesNodeID {
			found = append(found, log)
		}
	}

	switch {
	case len(found) == 0:
		return nil, usageError("pass a value from the NODE or PATH column of the recovery plan; to print the "+
			"plan, run the command without --copy",
			"invalid value %q for --copy: must be the node ID or path of one of the given metadata logs", selector)
	case len(found) > 1 && found[0].Name != selector:
		return nil, usageError("pass the path of one of these logs to --copy",
			"--copy %s is ambiguous: %d metadata logs belong to node %s", selector, len(found), selector)
	case !isUsableLog(found[0]):
		return nil, usageError("select the metadata log of another node with --copy",
			"--copy %s selects a path that has no usable metadata log or snapshot", selector)
	}
	return found[0], nil
}

// explainChoice returns the reason for using source as the basis of the recovered log.
func explainChoice(logs *copies.Assessment, source *copies.Copy, chosen Chosen) string {
	best := logs.Best()
	switch {
	case chosen.Undecided:
		return fmt.Sprintf("the most recent of %d diverged logs (epoch %d, offset %d), but not necessarily the "+
			"correct one; you must select a log with --copy NODE",
			len(logs.Conflict.Histories), source.LastEpoch, source.End-1)
	case chosen.Overridden:
		return fmt.Sprintf("selected with --copy, although the metadata log of %s is more recent (epoch %d, offset %d)",
			best.Title(), best.LastEpoch, best.End-1)
	case len(logs.Ranked) > 1 && copies.CompareRecency(best, logs.Ranked[1]) > 0:
		return fmt.Sprintf("the most recent of the given logs (epoch %d, offset %d)", source.LastEpoch, source.End-1)
	default:
		return fmt.Sprintf("no other given log is more recent (epoch %d, offset %d)", source.LastEpoch, source.End-1)
	}
}

// describeLogs returns the value of [Plan.Copies].
func describeLogs(logs *copies.Assessment) []RankedCopy {
	var described []RankedCopy
	for _, log := range logs.Ranked {
		ranked := RankedCopy{
			Name:         log.Name,
			Voter:        slices.Contains(logs.Voters, log.NodeID),
			Dead:         slices.Contains(logs.Dead, log.NodeID),
			StartOffset:  noUsablePart,
			EndOffset:    noUsablePart,
			LastEpoch:    noUsablePart,
			LastTime:     noUsablePart,
			CurrentEpoch: log.CurrentEpoch(),
			InUse:        log.InUse,
			Troubles:     append([]string{}, log.Notes...),
		}
		if log.NodeID >= 0 {
			ranked.NodeID = &log.NodeID
		}
		for _, finding := range log.Findings {
			ranked.Troubles = append(ranked.Troubles, "incomplete: "+finding.MessageWithEvidence())
		}

		if isUsableLog(log) {
			ranked.StartOffset = log.Start
			ranked.EndOffset = log.End
			ranked.LastEpoch = log.LastEpoch
			ranked.LastTime = image.Timestamp(log.LastTime)
			ranked.Cut = log.Prefix.Cut
		}
		described = append(described, ranked)
	}
	return described
}

// isUsableLog reports whether a node could start from the valid part of log.
func isUsableLog(log *copies.Copy) bool {
	return log.Prefix != nil
}

// asUnusable returns a copy of log for which isUsableLog is false.
func asUnusable(log *copies.Copy) *copies.Copy {
	unusable := *log
	unusable.Prefix = nil
	return &unusable
}

// NoMetadataError returns the error for a recovery without any usable metadata log.
func NoMetadataError() error {
	return usageError("check that the disks are mounted, and pass the metadata log directory of any controller or "+
		"broker, or a backup archive; if none survives, add --without-metadata to rebuild the metadata from the "+
		"brokers' topic data",
		"none of the given paths contains a usable metadata log or snapshot")
}
