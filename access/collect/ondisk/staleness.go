package ondisk

import "time"

// MaxBackupAge is how long the backup of a stopped node counts as the node's present disks.
// It leaves time to copy the archives and to review a recovery plan. The disks do not show
// whether the node was started in the meantime, so the limit is deliberately short.
const MaxBackupAge = time.Hour

// Staleness is the reason why a backup may not show the present state of a node's disks.
type Staleness string

// The reasons why a backup is stale.
const (
	NotStale     Staleness = ""
	WasRunning   Staleness = "was-running"   // Kafka was running during the backup
	WasScheduled Staleness = "was-scheduled" // the backup is one of a series, after which the node resumes work
	TooOld       Staleness = "too-old"       // the backup is older than [MaxBackupAge]
	FromFuture   Staleness = "from-future"   // a clock is wrong, so the age of the backup is unknown
	RanLater     Staleness = "ran-later"     // other evidence indicates that the node ran after the backup
)

// Staleness returns what the backup itself shows about its validity at the time now. It never
// returns [RanLater]. It does not apply to a host or pod that the command has just read.
func (b *Backup) Staleness(now time.Time) Staleness {
	const maxClockSkew = 5 * time.Minute

	age := now.Sub(b.Time)
	switch {
	case b.Node.Running:
		return WasRunning
	case b.Scheduled:
		return WasScheduled
	case age > MaxBackupAge:
		return TooOld
	case age < -maxClockSkew:
		return FromFuture
	default:
		return NotStale
	}
}
