package health

import (
	"time"

	"github.com/kraftctl/kraftctl/check"
	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/internal/finding"
)

// RecentChanges lists what was changed in one cluster.
type RecentChanges struct {
	// Source is the address or the directory from which the metadata was read.
	Source string `json:"source"`
	// Since is the time before which changes are not listed. It is empty if the list goes
	// back to the creation of the cluster.
	Since string `json:"sinceTime,omitempty"`
	// Changes are sorted newest first.
	Changes []finding.Change `json:"recentChanges"`
}

// listChanges returns the cluster's recent changes for the report, or nil if its history
// is unknown.
func listChanges(p *check.Pass) *RecentChanges {
	metadata, place := lastKnownMetadata(p)
	if !p.Cluster.Recent.Known() || metadata == nil {
		return nil
	}

	list := &RecentChanges{Source: place.File, Changes: []finding.Change{}}
	if since := p.Cluster.Recent.Value.Since; !since.IsZero() {
		list.Since = since.String()
	}
	for _, change := range recentChanges(p) {
		// The changes were selected by their age relative to the end of the log. In a running
		// cluster, that end is long ago if metadata.max.idle.interval.ms disables the no-op
		// records, so the age is checked again by the cluster's clock.
		age := clusterTime(p).Sub(time.UnixMilli(int64(change.Time)))
		if p.Cluster.LiveMetadata.Known() && age > timeline.RecentPeriod {
			continue
		}
		list.Changes = append(list.Changes, change.summary)
	}
	return list
}
