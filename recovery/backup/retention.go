package backup

import "github.com/kraftctl/kraftctl/internal/identity"

// A Decision is what happens to an older backup of a series.
type Decision int

// The decisions. A backup that the latest one does not supersede is neither counted nor deleted.
const (
	Keep             Decision = iota // it is among the newest backups
	KeepDamaged                      // it may be the only evidence of the damage
	KeepOtherCluster                 // it belongs to another series with the same file names
	KeepLonger                       // the latest backup is behind it, so the cluster may have lost records
	KeepBeforeReset                  // the next backup is behind it, although the log has since grown again
	KeepAfterReset                   // it is that next backup, without which a later run could not see the reset
	Delete
)

// Retain decides about each of the older backups of a series, which must be sorted with the newest first.
// limit is the number of backups to keep, including latest, or 0 to keep all. A backup without an intact
// metadata log supersedes nothing, and neither does a stale one.
func Retain(latest *Details, older []*Details, limit int) []Decision {
	decisions := make([]Decision, len(older))
	next := -1 // the index of the next backup whose end is known, or -1 for latest
	for i, old := range older {
		isSameCluster := identity.SameCluster(old.ClusterID, latest.ClusterID)
		switch {
		case !old.HasIntactLog():
			decisions[i] = KeepDamaged
		case !isSameCluster:
			decisions[i] = KeepOtherCluster
		case latest.HasIntactLog() && latest.isBehind(old):
			decisions[i] = KeepLonger
		case next >= 0 && older[next].isBehind(old):
			decisions[i] = KeepBeforeReset
		}

		isAheadOfNext := decisions[i] == KeepLonger || decisions[i] == KeepBeforeReset
		if isAheadOfNext && next >= 0 && decisions[next] == Keep {
			decisions[next] = KeepAfterReset
		}
		if isSameCluster && (old.HasIntactLog() || old.HasEmptyLog()) {
			next = i
		}
	}

	kept := 1
	for i, decision := range decisions {
		if decision != Keep {
			continue
		}
		kept++
		if limit <= 0 || kept <= limit {
			continue
		}
		if !latest.HasIntactLog() {
			continue // a backup without an intact log cannot replace an older one
		}
		if latest.Staleness != "" {
			continue // after enough runs, the series would have nothing but copies of this state
		}
		decisions[i] = Delete
	}
	return decisions
}

// isBehind reports whether the log of d cannot continue the log of an earlier backup. Within one history,
// neither the offset nor the leader epoch decreases. An idle cluster adds 2 records a second, so the
// offset alone would soon hide a new history.
func (d *Details) isBehind(earlier *Details) bool {
	return d.EndOffset < earlier.EndOffset || d.LastEpoch < earlier.LastEpoch
}
