package load

import (
	"fmt"

	"github.com/kraftctl/kraftctl/inspect/verify"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// A startup is the simulated start of a controller on a log that may be damaged.
type startup struct {
	*recovery
	*replay
}

// simulate predicts how a controller of rel starts on log, given the verified files of that
// log. It also sets the consequences of the problems in verified. If the log cannot be read,
// simulate returns the error together with what it has simulated until then.
func simulate(log *metalog.Log, rel release.Release, verified *verify.Report) (*startup, error) {
	// Like Kafka, recover the log first and then load what remains.
	recovered := simulateRecovery(verified.Files, log.Snapshots)

	// A discarded log no longer begins at offset 0, so every release needs the snapshot.
	visible := log
	if !recovered.discardsLog {
		visible = visibleLog(log, rel)
	}
	s := &startup{recovery: recovered, replay: newReplay(log, visible)}
	readErr := s.runAfter(recovered)

	for _, f := range s.damaged {
		for _, p := range f.Faults {
			s.explain(f.File, p)
		}
	}
	return s, readErr
}

// describeStart describes a successful start in a phrase that follows the word "Kafka".
func (s *startup) describeStart() string {
	switch {
	case s.removesRecords():
		return fmt.Sprintf(
			"will start and resume at offset %d; %s will be lost unless another node has those records",
			s.end, s.deletedOffsets())
	case s.missingSegments:
		return fmt.Sprintf("will start and resume at offset %d without the records of the missing segments", s.end)
	default:
		return fmt.Sprintf("will start and resume at offset %d", s.end)
	}
}

// deletedOffsets names the offsets that recovery removes.
func (s *startup) deletedOffsets() string {
	return verify.FormatOffsets(s.end, s.lastOffset)
}
