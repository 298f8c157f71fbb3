package load

import (
	"fmt"

	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// A Cause classifies a [Failure].
type Cause uint8

// The causes of a failure.
const (
	// Corrupt means that Kafka cannot open or read a file.
	Corrupt Cause = iota + 1
	// Inconsistent means that a valid record contradicts the records before it. A controller
	// exits, whereas a broker-only node logs a fault and skips the record.
	Inconsistent
	// Unsupported means that not even the newest release knows a record or feature level.
	Unsupported
)

// A Failure is a reason why a controller fails to load its metadata log.
type Failure struct {
	Cause   Cause
	Message string

	// Offset is the offset of the record at which loading fails, or nil if the node fails
	// before it reads a record.
	Offset *int64
	// File is the file with the record. It is set only for an inconsistent or unreadable record.
	File metalog.Name
}

// IsDamage reports whether f is not nil, and has another cause than a record or feature level that
// a fork or a newer Kafka version may support.
func (f *Failure) IsDamage() bool { return f != nil && f.Cause != Unsupported }

// String returns the offset, if any, and the message.
func (f *Failure) String() string {
	// An offset in a snapshot would be mistaken for an offset of the log.
	if f.Offset == nil || f.File.Kind == metalog.Snapshot {
		return f.Message
	}
	return fmt.Sprintf("offset %d: %s", *f.Offset, f.Message)
}
