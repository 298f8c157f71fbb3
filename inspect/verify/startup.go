package verify

import (
	"fmt"

	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// An Effect rates how a problem affects a node's startup.
type Effect uint8

// The effects, from least to most severe.
const (
	Harmless Effect = iota // the node starts with all the records that it needs
	Loses                  // the node starts, but records are missing or applied twice
	Stops                  // the node fails to start
)

// A StartUp predicts how a Kafka 4.3 controller starts on a damaged metadata log.
type StartUp struct {
	Log     string `json:"directory"` // the log directory as shown to the user
	Starts  bool   `json:"starts"`
	Failure string `json:"why,omitempty"` // why the node fails to start, or "" if it starts

	// ResumeOffset is the offset at which the node continues, and LostRecords is the number of
	// records that the log had from that offset on. Both are set only if the node starts.
	ResumeOffset *int64 `json:"endOffset,omitempty"`
	LostRecords  int64  `json:"lostRecordCount"`

	End   int64        `json:"-"` // the log end offset after recovery
	State *image.Image `json:"-"` // the metadata that the node loads before it runs or fails

	lastOffset      int64        // the last offset of the log before recovery
	snapshot        metalog.Name // the snapshot that is loaded; its Kind is Other if there is none
	truncateAt      int64        // the offset at which recovery truncates the log, or notTruncated
	discardsLog     bool         // the snapshot is ahead of the recovered log, which restarts after it
	missingSegments bool         // the log may have had records after lastOffset
}

// notTruncated is the truncateAt of a log that recovery does not truncate.
const notTruncated = -1

// truncatesLog reports whether recovery truncates the log.
func (s *StartUp) truncatesLog() bool { return s.truncateAt != notTruncated }

// removesRecords reports whether the log ends earlier after recovery than it did before.
func (s *StartUp) removesRecords() bool { return s.End <= s.lastOffset }

// String returns the prediction as a phrase that follows the word "Kafka".
func (s *StartUp) String() string {
	switch {
	case s.Failure != "":
		return "will fail to start: " + s.Failure
	case s.removesRecords():
		return fmt.Sprintf("will start and resume at offset %d; %s unless another node has those records",
			s.End, s.describeLoss())
	case s.missingSegments:
		return fmt.Sprintf("will start and resume at offset %d without the records of the missing segments", s.End)
	default:
		return fmt.Sprintf("will start and resume at offset %d", s.End)
	}
}

// describeLoss names the offsets that recovery removes.
func (s *StartUp) describeLoss() string {
	return formatOffsets(s.End, s.lastOffset) + " will be lost"
}

// Forecast predicts how a controller starts on log, given the verified files of that log.
// It also sets the Kafka and Effect fields of the files' problems. If the log cannot be
// read, Forecast returns the error together with a prediction that the node fails.
func Forecast(log *metalog.Log, files []*File) (*StartUp, error) {
	s := &StartUp{Log: log.LogDir().Path, lastOffset: unknown, truncateAt: notTruncated}
	if n := len(log.Snapshots); n > 0 {
		s.snapshot = log.Snapshots[n-1]
	}

	// Like Kafka, recover the log first and then load what remains.
	s.simulateRecovery(files, log.Snapshots)
	readErr := s.simulateLoad(log)

	// The problems are explained even after a read error, from what was simulated until then.
	// A missing segment may show that the log extended beyond the remaining segments.
	for _, f := range files {
		for _, p := range f.Problems {
			if p.Kind == MissingSegment {
				s.missingSegments = true
				s.lastOffset = max(s.lastOffset, int64(p.LastOffset))
			}
			s.explain(f, p)
		}
	}

	if readErr != nil {
		s.Failure = readErr.Error()
	}
	s.Starts = s.Failure == ""
	if s.Starts {
		s.ResumeOffset = &s.End
		s.LostRecords = max(0, s.lastOffset+1-s.End)
	}
	return s, readErr
}
