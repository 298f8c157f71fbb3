package backup

import "github.com/kraftctl/kraftctl/internal/identity"

// A Decision is what happens to an older backup of a series.
type Decision int

// The decisions. A backup that the latest one does not supersede is neither counted nor deleted.
const (
	Keep             Decision = iota // it is among the newest backups
	KeepDamaged                      // it may be the only evidence of the damage
	KeepOtherCluster                 // it belongs to another series with the same file names
	KeepLonger                       // it may be the only copy of records that the cluster has lost
	Delete
)

// Retention decides which older backups of a series to delete.
type Retention struct {
	latest *Details
	limit  int
	kept   int
}

// NewRetention returns the retention of limit backups, which include the latest one. A limit of 0 keeps all.
func NewRetention(latest *Details, limit int) *Retention {
	return &Retention{latest: latest, limit: limit, kept: 1}
}

// KeepsAll reports whether no backup will be deleted. One without an intact metadata log supersedes nothing.
func (r *Retention) KeepsAll() bool { return r.limit == 0 || !r.latest.HasIntactLog() }

// Decide must be called for the older backups in order, the newest first.
func (r *Retention) Decide(old *Details) Decision {
	switch {
	case !old.HasIntactLog():
		return KeepDamaged
	case !identity.SameCluster(old.ClusterID, r.latest.ClusterID):
		return KeepOtherCluster
	case old.EndOffset > r.latest.EndOffset:
		return KeepLonger
	case r.KeepsAll() || r.kept < r.limit:
		r.kept++
		return Keep
	default:
		return Delete
	}
}
