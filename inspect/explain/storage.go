package explain

// This file finds what a log shows about a node's storage and its peers, for callers that cannot
// examine them.

import (
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/internal/text"
)

// StorageFault is an I/O error. Kafka does not use the failed directory again until it restarts.
type StorageFault struct {
	IsFull bool
	Paths  []string // the absolute paths in the message and its exceptions
}

var (
	fullDisk     = lazyAlternatives(`No space left on device|Disk quota exceeded`)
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
	for _, run := range Parse(log) {
		if blame, found := blameLastingWarning(run.entries); found {
			return blame, true
		}
	}
	return Blame{}, false
}

// peerID captures the ID of the other node in a message about a failed connection. The negative
// IDs of bootstrap servers do not match.
var peerID = text.LazyRegexp(`(?:Connection to node |Error connecting to node \S+ \(id: |` +
	`ReplicaFetcher replicaId=\d+, leaderId=)(\d+)`)

// PeerID returns the ID of the node to which a connection failed, or nil if the entry names none.
func (b Blame) PeerID() *int32 {
	groups := peerID().FindStringSubmatch(b.entry.line)
	if groups == nil || !b.IsAboutPeer() {
		return nil
	}
	id, err := strconv.ParseInt(groups[1], 10, 32)
	if err != nil {
		return nil
	}
	return new(int32(id))
}
