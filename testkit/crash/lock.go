package crash

import (
	"errors"
	"io"
	"io/fs"

	"github.com/kraftctl/kraftctl/internal/fsx"
)

// LockDir implements [fsx.FS].
func (d *Disk) LockDir(name string) (io.Closer, error) {
	if _, err := d.lookupDir("lock", name); err != nil {
		return nil, err
	}
	return d.lock(name)
}

// LockFile implements [fsx.FS]. It replaces any unlocked file at name with an empty one.
func (d *Disk) LockFile(name string, perm fs.FileMode) (fsx.Draft, error) {
	created := &draft{file: file{disk: d, name: name, node: &node{perm: perm}}}
	err := d.modify("lock", name, func(parent *node, base string) error {
		lock, err := d.lock(name)
		if err != nil {
			return err
		}
		created.lock = lock

		// Removal and creation are separate updates, so a crash can keep only one of them.
		if parent.entries[base] != nil {
			parent.update(entryUpdate{base: nil})
		}
		parent.update(entryUpdate{base: created.node})
		return nil
	})
	if err != nil {
		return nil, err
	}
	return created, nil
}

// LockNode implements [fsx.FS]. To other callers, the holder of the lock looks like a
// running Kafka node.
func (d *Disk) LockNode(name string) (io.Closer, error) {
	lockPath := fsx.Join(name, fsx.NodeLockName)
	if err := d.Fault.inject("lock", lockPath); err != nil {
		return nil, err
	}

	lock, err := d.lock(lockPath)
	if _, held := errors.AsType[*fsx.LockedError](err); held {
		return nil, &fsx.HeldError{Path: name}
	}
	return lock, err
}

// CheckNodeLock implements [fsx.FS].
func (d *Disk) CheckNodeLock(name string) error {
	lock, err := d.LockNode(name)
	if err != nil {
		return err
	}
	return lock.Close()
}

// lock acquires the lock on a path, or returns an [fsx.LockedError] if it is held.
func (d *Disk) lock(name string) (io.Closer, error) {
	key := cleanPath(name)
	if d.locked[key] {
		return nil, &fsx.LockedError{Path: name}
	}
	d.locked[key] = true
	return pathLock{disk: d, key: key}, nil
}

// pathLock is a lock that has been acquired.
type pathLock struct {
	disk *Disk
	key  string // in disk.locked
}

// Close releases the lock.
func (l pathLock) Close() error {
	delete(l.disk.locked, l.key)
	return nil
}
