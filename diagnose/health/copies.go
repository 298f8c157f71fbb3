// This file tells from which time the copies of the nodes' directories are.

package health

import (
	"fmt"
	"time"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check/infer"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// maxCopySpread is how far apart the copies of one cluster can be without a remark.
const maxCopySpread = 5 * time.Minute

// copyTimes are the times of the directories that were passed without their configuration files. A running
// node appends to its metadata log twice per second, so that log ends when it was copied.
type copyTimes struct {
	newest image.Timestamp // 0 if there are no such directories
	old    []oldCopy
}

// An oldCopy is from a node that still belonged to the cluster when the newest copy was taken.
type oldCopy struct {
	title string
	end   image.Timestamp
}

func findCopyTimes(cluster *facts.Cluster) copyTimes {
	newest := cluster.NodeWithNewestLog()
	if newest == nil || !newest.MayHaveOtherDirectories || newest.IsRemote {
		return copyTimes{}
	}

	state := newest.MetadataLog.Value.State
	times := copyTimes{newest: image.Timestamp(state.Provenance.Timestamp)}
	for _, n := range cluster.Nodes {
		if !n.MayHaveOtherDirectories || !n.HasMetadataRecords() {
			continue
		}
		if broker := state.Brokers[n.Settings().NodeID]; broker != nil && broker.Fenced {
			continue // its log ends early because it was stopped
		}
		end := image.Timestamp(n.MetadataLog.Value.State.Provenance.Timestamp)
		if infer.TimeBetween(end, times.newest) > maxCopySpread {
			times.old = append(times.old, oldCopy{title: n.Settings().Title(), end: end})
		}
	}
	return times
}

// FirstLines returns what the copies of log directories show, unless the report can simply vouch for them or
// has a problem to begin with. It always names a copy that is much older than the others.
func (d *Diagnosis) FirstLines() []string {
	if d.Scope != OfFiles || d.copies.newest <= 0 {
		return nil
	}

	var lines []string
	if d.Problems() == 0 && (d.Verdict != "" || len(d.copies.old) > 0) {
		lines = append(lines, fmt.Sprintf("The newest metadata log records no problem up to %s.", d.copies.newest))
	}
	for _, old := range d.copies.old {
		lines = append(lines, fmt.Sprintf("The copy of %s is %s older than the newest: its metadata log ends at %s.",
			old.title, infer.TimeBetween(old.end, d.copies.newest).Truncate(time.Second), old.end))
	}
	return lines
}
