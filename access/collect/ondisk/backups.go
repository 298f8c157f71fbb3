package ondisk

import (
	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/internal/archive"
	"github.com/kraftctl/kraftctl/internal/inputfs"
)

// Backups decodes the backups that a [source.Opener] opens. It decodes each one only
// once, so that a command sees a single state of each node.
type Backups struct {
	opener  *source.Opener
	decoded map[*archive.Archive]*Backup
	spool   *inputfs.Spool // nil unless SpillReplicas was called
}

// NewBackups returns a decoder that is valid until the scope of opener ends.
func NewBackups(opener *source.Opener) *Backups {
	return &Backups{opener: opener, decoded: map[*archive.Archive]*Backup{}}
}

// SpillReplicas keeps the replica lists of backups that are decoded from now on out of
// memory. The command must call [facts.Directory.Load] to read them.
func (b *Backups) SpillReplicas() {
	b.spool = inputfs.NewSpool("")
	b.opener.CloseWithScope(b.spool)
}

// Decode returns the facts in a verified archive; see [ReadBackup].
func (b *Backups) Decode(opened *archive.Archive) (*Backup, error) {
	if cached := b.decoded[opened]; cached != nil {
		return cached, nil
	}

	backup, err := ReadBackup(opened.Root, &opened.Manifest, opened.DisplayPath)
	if err != nil {
		return nil, err
	}
	if b.spool != nil {
		if err := backup.spill(b.spool); err != nil {
			return nil, err
		}
	}
	b.decoded[opened] = backup
	return backup, nil
}

// An OpenedBackup is a backup together with the files of its archive.
type OpenedBackup struct {
	*Backup
	Target *source.Target
}

// IsLive reports whether the command has read the node's disks itself, as opposed to a file that
// was saved earlier.
func (o *OpenedBackup) IsLive() bool {
	return o.Target.IsFetched()
}

// Open opens and decodes argument if it is a backup, or a path on another machine. For any
// other argument, it returns nil and no error.
func (b *Backups) Open(argument string) (*OpenedBackup, error) {
	target, err := b.opener.OpenBackup(argument)
	if target == nil {
		return nil, err
	}
	backup, err := b.Decode(target.BackupArchive)
	if err != nil {
		return nil, err
	}
	return &OpenedBackup{Backup: backup, Target: target}, nil
}

// OpenLive is like [Backups.Open], but also returns nil for a file that was saved earlier.
func (b *Backups) OpenLive(argument string) (*OpenedBackup, error) {
	if !source.IsHost(argument) {
		return nil, nil
	}
	return b.Open(argument)
}

// HostError is like [source.Opener.HostError], but also reports a host whose facts are invalid.
func (b *Backups) HostError(argument string) error {
	if !source.IsHost(argument) {
		return nil
	}
	address, _ := source.SplitPoint(argument)
	_, err := b.Open(address)
	return err
}

// IsEmptyPod reports whether a pod that has been fetched is known to have no Kafka data.
func (b *Backups) IsEmptyPod(address string) bool {
	opened, err := b.Open(address)
	if err != nil {
		return b.opener.IsEmptyPod(address)
	}
	return opened.Node.IsUnformatted()
}
