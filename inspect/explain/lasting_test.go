package explain_test

import (
	"strings"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/inspect/explain"
)

func TestReadLastingFaults(t *testing.T) {
	const (
		routine     = "INFO Rolled new log segment at offset #"
		uncleanable = "WARN Unexpected exception thrown when cleaning log Log(dir=/d/a-0). " +
			"Marking its partition (a-0) as uncleanable"
		outOfMemory = "ERROR Processor got uncaught exception.\njava.lang.OutOfMemoryError: Java heap space"
	)
	deletion := func(timestamp string) string {
		return "INFO Deleting segment LogSegment(baseOffset=0, size=6803, lastModifiedTime=1798404777645, " +
			"largestRecordTimestamp=" + timestamp + ") due to log retention time 604800000ms breach based on the " +
			"largest record timestamp in the segment"
	}
	once := func(message string) *logBuilder { return new(logBuilder).repeat(message, 1, 0) }

	tests := []struct {
		name      string
		log       *logBuilder
		idle      time.Duration
		wantCause string // a part of the explanation; empty if nothing must be reported
	}{
		{name: "timestamps in seconds", log: once(deletion("1798404777")), wantCause: "producer's timestamps"},
		{name: "an older version", log: once(deletion("Some(1798404777)")), wantCause: "producer's timestamps"},
		{name: "routine retention", log: once(deletion("1798404777000"))},
		{name: "a new replica of a segment that has just expired", log: once(deletion("1797799900000"))},
		{name: "a deletion long ago", log: once(deletion("1798404777")), idle: 2 * time.Hour},
		{name: "the cleaner failed long ago", log: once(uncleanable), idle: 48 * time.Hour, wantCause: "log cleaner"},
		{name: "the cleaner has restarted", log: once(uncleanable).repeat("INFO Starting the log cleaner", 1, 0)},
		{name: "out of memory", log: once(outOfMemory).repeat(routine, 1, time.Hour), wantCause: "heap"},
		{name: "the node was stopped", log: once(outOfMemory).repeat("INFO Terminating process due to signal", 1, 0)},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			var got string
			for _, fault := range explain.ReadLastingFaults(explain.Parse(test.log.String()), test.idle) {
				got += fault.Known.Cause
			}
			if !strings.Contains(got, test.wantCause) || (got == "") != (test.wantCause == "") {
				t.Errorf("ReadLastingFaults() has the causes %q, want %q", got, test.wantCause)
			}
		})
	}
}

func TestFailedCoordinatorIsALastingFault(t *testing.T) {
	for _, message := range []string{
		"[GroupCoordinator id=2] Failed to load metadata from __consumer_offsets-0 with epoch 8 due to an error.",
		"[GroupMetadataManager brokerId=1] Error loading offsets from __consumer_offsets-0",
	} {
		log := "[2026-12-31 08:00:00,000] ERROR " + message + "\n"
		if got := explain.ReadLastingFaults(explain.Parse(log), 48*time.Hour); len(got) != 1 {
			t.Errorf("ReadLastingFaults(%q) = %v, want one fault", log, got)
		}
	}
}
