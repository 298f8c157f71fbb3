package recovery

import (
	"fmt"
	"path"
	"slices"
	"time"

	"github.com/kraftctl/kraftctl/access/collect/ondisk"
	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/recovery/reconcile"
)

// A list of replicas that is out of date is worse than none: the plan would remove the broker from
// ISRs for being behind, and the broker would then delete its newer records. This file decides
// which backups may stand for a broker's disks. A broker whose backup is stale counts as unseen.

// BrokerBackup is a backup file that lists the replicas of a broker.
type BrokerBackup struct {
	BrokerID int32     `json:"nodeId"`
	File     string    `json:"archive"`
	Created  time.Time `json:"created"`

	// Staleness is [ondisk.NotStale] if the replicas are part of [Options.Inventories].
	Staleness ondisk.Staleness `json:"reason"`
}

// heartbeatGrace is how long a stopped broker can remain unfenced in the metadata log. It is well
// above the default of broker.session.timeout.ms, to allow for clock differences.
const heartbeatGrace = time.Minute

// dropSupersededBackups returns e.opts without the inventories that come from a backup after which
// the broker ran, according to the source log.
func dropSupersededBackups(e *evidence) Options {
	opts := e.opts
	if opts.rebuild != nil {
		return opts // the generated log has no history
	}

	logTime := time.UnixMilli(e.selected.LastTime)
	opts.Backups = slices.Clone(opts.Backups)
	for i, saved := range opts.Backups {
		own, _ := sliceutil.Find(e.logs.Ranked, func(log *copies.Copy) bool {
			return path.Clean(log.Name) == path.Clean(saved.File) && isUsableLog(log)
		})
		ranLater := mayHaveRunAfter(saved.Created, own, e.state.Brokers[saved.BrokerID], logTime)
		if saved.Staleness != ondisk.NotStale || !ranLater {
			continue
		}

		opts.Backups[i].Staleness = ondisk.RanLater
		opts.Inventories = sliceutil.Reject(opts.Inventories, func(inventory reconcile.Inventory) bool {
			return inventory.BrokerID == saved.BrokerID
		})
	}
	return opts
}

// mayHaveRunAfter reports whether a metadata log that ends at logTime indicates that a broker ran after
// its backup was created. own is the metadata log in the backup, and registration is the broker's
// latest one. Both may be nil.
//
// The result is always false for a backup that was created after the controllers had stopped, so a
// new backup resolves a false alarm.
func mayHaveRunAfter(created time.Time, own *copies.Copy, registration *image.Broker, logTime time.Time) bool {
	if registration == nil || !logTime.After(created) {
		return false
	}

	// A broker registers at every start. Its epoch is the offset of that record, which the broker
	// must have read before it serves any partition.
	if own != nil && registration.Epoch >= own.End {
		return true
	}

	if logTime.Sub(created) <= heartbeatGrace {
		return false // the controller may not have noticed the stop yet
	}
	if own == nil {
		return true // without the broker's own log, a start and a later stop cannot be ruled out
	}
	return !registration.Fenced // the controller fences a broker that sends no heartbeats
}

// staleBackupsOf returns the stale backups of the given brokers.
func staleBackupsOf(brokerIDs []int32, opts *Options) []BrokerBackup {
	return sliceutil.Filter(opts.Backups, func(saved BrokerBackup) bool {
		return saved.Staleness != ondisk.NotStale && slices.Contains(brokerIDs, saved.BrokerID)
	})
}

// brokersWithOnlyStaleBackups returns the surviving brokers that have a backup but no inventory.
func brokersWithOnlyStaleBackups(opts *Options) []int32 {
	var ids []int32
	for _, saved := range opts.Backups {
		if !hasInventory(opts.Inventories, saved.BrokerID) && !slices.Contains(opts.Dead, saved.BrokerID) {
			ids = append(ids, saved.BrokerID)
		}
	}
	return ids
}

// checkNoStaleBackups refuses to rebuild the metadata without the disks of a broker that is known to
// exist. The topics that only this broker has would be lost.
func checkNoStaleBackups(opts *Options) error {
	stale := staleBackupsOf(brokersWithOnlyStaleBackups(opts), opts)
	if len(stale) == 0 {
		return nil
	}
	return conflictError("stop the broker and back it up again; if the broker is permanently lost, add it to --dead",
		"cannot use the list of replicas in %s, because %s", stale[0].File, stale[0].ExplainStaleness())
}

// ExplainStaleness returns a clause that follows "because".
func (b BrokerBackup) ExplainStaleness() string {
	created := b.Created.UTC().Format(time.RFC3339)
	switch b.Staleness {
	case ondisk.WasRunning:
		return fmt.Sprintf("broker %d was running during the backup", b.BrokerID)
	case ondisk.WasScheduled:
		return fmt.Sprintf("it is a scheduled backup ({time} in --out), and broker %d may have run since", b.BrokerID)
	case ondisk.TooOld:
		return fmt.Sprintf("the backup of broker %d is more than %.0f minutes old (created %s)", b.BrokerID,
			ondisk.MaxBackupAge.Minutes(), created)
	case ondisk.FromFuture:
		return fmt.Sprintf("the backup of broker %d is dated in the future (%s), so one of the clocks is wrong",
			b.BrokerID, created)
	default:
		return fmt.Sprintf("other inputs indicate that broker %d ran after the backup (created %s)",
			b.BrokerID, created)
	}
}

// newBackupName returns a file name for a new backup of a broker that is not among the arguments.
// The backup command does not overwrite the stale one.
func newBackupName(brokerID int32, opts *Options) string {
	name := fmt.Sprintf("broker%d.tar.zst", brokerID)
	backups := sliceutil.Map(opts.Backups, func(saved BrokerBackup) string { return saved.File })
	passed := slices.Concat(backups, planCommand(opts).Args) // an archive without replicas is only an argument
	isTaken := func(file string) bool { return path.Base(file) == name }
	for number := 2; slices.ContainsFunc(passed, isTaken); number++ {
		name = fmt.Sprintf("broker%d-%d.tar.zst", brokerID, number)
	}
	return name
}
