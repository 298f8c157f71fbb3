package explain

// This file finds what a log shows about a node's storage, for callers that cannot read the disks.

import (
	"strings"

	"github.com/kraftctl/kraftctl/internal/text"
)

// StorageFault is an I/O error. Kafka does not use the failed directory again until it restarts.
type StorageFault struct {
	IsFull bool
	Paths  []string // the absolute paths in the message and its exceptions
}

var (
	fullDisk     = text.LazyRegexp(`No space left on device|Disk quota exceeded`)
	absolutePath = text.LazyRegexp(`[\s'"(=](/[A-Za-z][\w./-]*)`)
)

// StorageFault returns the I/O error that the entry reports, or nil.
func (b Blame) StorageFault() *StorageFault {
	e := b.entry
	isFull := e.matches(fullDisk())
	if e.level != levelError || !isFull && !e.matches(storageError()) {
		return nil
	}

	fault := &StorageFault{IsFull: isFull}
	message := e.line + " " + strings.Join(e.exceptions, " ")
	for _, groups := range absolutePath().FindAllStringSubmatch(message, -1) {
		fault.Paths = append(fault.Paths, strings.TrimRight(groups[1], "."))
	}
	return fault
}

// IsAboutPeer reports whether the entry is about a failed connection to another node.
func (b Blame) IsAboutPeer() bool { return b.entry.matches(peerUnavailable()) }

// ReadStrayReplica returns the first replica that a node has marked as stray since its last start.
func ReadStrayReplica(log string) (Blame, bool) {
	for _, run := range splitByNode(log) {
		if blame, found := blameLastingWarning(run.entries); found {
			return blame, true
		}
	}
	return Blame{}, false
}
