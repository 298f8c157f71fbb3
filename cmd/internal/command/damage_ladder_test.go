// This file checks that the verdict on a metadata log never improves as its damage gets worse.

package command_test

import (
	"encoding/binary"
	"maps"
	"path"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/record"
	"github.com/kraftctl/kraftctl/testkit/corpus"
)

// A ladderSegment is a segment of a copy of a log directory, and the batch at which its damage begins.
type ladderSegment struct {
	files      fstest.MapFS
	name       string
	data       []byte
	start, end int // the byte range of the batch
}

func (s ladderSegment) write(parts ...[]byte) {
	s.files[s.name] = &fstest.MapFile{Data: slices.Concat(parts...)}
}

func (s ladderSegment) zeroFrom(position int) {
	s.write(s.data[:position], make([]byte, len(s.data)-position))
}

func (s ladderSegment) flipBitBefore(end int) {
	s.write(s.data[:end-1], []byte{s.data[end-1] ^ 1}, s.data[end:])
}

func (s ladderSegment) deleteFiles(matches func(name string) bool) {
	maps.DeleteFunc(s.files, func(name string, _ *fstest.MapFile) bool { return matches(name) })
}

// forgetCleanStop deletes the indexes of s, which must be the last segment, and the producer snapshot that
// proves its records.
func (s ladderSegment) forgetCleanStop() {
	s.deleteFiles(func(name string) bool {
		parsed := metalog.ParseName(name)
		return name != s.name && parsed.Offset >= metalog.ParseName(s.name).Offset
	})
}

// A rung is one change to a log directory.
type rung struct {
	name  string
	apply func(ladderSegment)
}

// damageLadder lists the damage of a segment from mild to severe.
var damageLadder = []rung{
	{"flipped bit in the last batch", func(s ladderSegment) { s.flipBitBefore(len(s.data)) }},
	{"flipped bit", func(s ladderSegment) { s.flipBitBefore(s.end) }},
	{"zeroed from inside a batch", func(s ladderSegment) { s.zeroFrom(s.start + record.HeaderSize) }},
	{"zeroed from a batch", func(s ladderSegment) { s.zeroFrom(s.start) }},
	{"cut inside a batch", func(s ladderSegment) { s.write(s.data[:s.end-1]) }},
	{"cut between batches", func(s ladderSegment) { s.write(s.data[:s.start]) }},
	{"zeroed", func(s ladderSegment) { s.zeroFrom(0) }},
	{"emptied", func(s ladderSegment) { s.write() }},
	{"deleted", func(s ladderSegment) { delete(s.files, s.name) }},
	{"deleted with its indexes", func(s ladderSegment) {
		s.deleteFiles(func(name string) bool { return strings.HasPrefix(name, strings.TrimSuffix(s.name, "log")) })
	}},
	{"all segments deleted", func(s ladderSegment) {
		s.deleteFiles(func(name string) bool { return strings.HasSuffix(name, ".log") })
	}},
}

// misnamedSegment has valid batches that continue the previous segment, but Kafka fails to load them.
var misnamedSegment = []rung{
	{"renamed to the next offset", func(s ladderSegment) {
		delete(s.files, s.name)
		s.name = path.Join(path.Dir(s.name), metalog.SegmentName(metalog.ParseName(s.name).Offset+1))
		s.write(s.data)
	}},
}

// unfinishedWrites lists what a running or killed node leaves in its last segment.
var unfinishedWrites = []rung{
	{"intact", func(ladderSegment) {}},
	{"preallocated", func(s ladderSegment) { s.write(s.data, make([]byte, 4096)) }},
	{"killed inside a batch", func(s ladderSegment) {
		s.forgetCleanStop()
		s.write(s.data[:len(s.data)-1])
	}},
	{"zeros after a power failure", func(s ladderSegment) {
		s.forgetCleanStop()
		s.zeroFrom(s.start)
	}},
}

// TestDamageLadder damages the log of an only voter that was stopped cleanly, so that a producer snapshot
// proves all of its records. Every command that needs them must report every rung.
func TestDamageLadder(t *testing.T) {
	const dir = "node/" + metalog.PartitionDir
	withSnapshots := corpus.Load(t, repoPath("inspect/verify/testdata"), "startup-damage")
	withoutSnapshots := maps.Clone(withSnapshots)
	maps.DeleteFunc(withoutSnapshots, func(name string, _ *fstest.MapFile) bool {
		return metalog.ParseName(name).Kind == metalog.Snapshot
	})
	first := path.Join(dir, metalog.SegmentName(0))
	last := path.Join(dir, metalog.SegmentName(11277))

	tests := []struct {
		name       string
		files      fstest.MapFS
		segment    string
		rungs      []rung
		wantReport bool
	}{
		{name: "last segment", files: withSnapshots, segment: last, rungs: damageLadder, wantReport: true},
		{name: "no snapshot", files: withoutSnapshots, segment: last, rungs: damageLadder, wantReport: true},
		{name: "first segment", files: withoutSnapshots, segment: first, rungs: damageLadder, wantReport: true},
		{name: "misnamed", files: withoutSnapshots, segment: last, rungs: misnamedSegment, wantReport: true},
		{name: "unfinished write", files: withoutSnapshots, segment: last, rungs: unfinishedWrites},
	}
	for _, test := range tests {
		for _, rung := range test.rungs {
			t.Run(test.name+"/"+rung.name, func(t *testing.T) {
				t.Parallel()
				segment := newLadderSegment(maps.Clone(test.files), test.segment)
				rung.apply(segment)
				node := recordedNode{id: 1, role: "controller", dir: "node"}
				config := writeNodes(t, segment.files, "1@127.0.0.1:1", []recordedNode{node})[0]

				// Kafka truncates the log at corrupt bytes, but does meet the records after a gap.
				isCorrupt := strings.Contains(rung.name, "flipped") || strings.Contains(rung.name, "zeroed")
				checkLadderVerdicts(t, config, test.wantReport, isCorrupt)
			})
		}
	}
}

// newLadderSegment selects the last batch that begins in the first nine tenths of the named segment.
func newLadderSegment(files fstest.MapFS, name string) ladderSegment {
	const lengthField, lengthEnd = 8, 12
	s := ladderSegment{files: files, name: name, data: files[name].Data}
	for s.end < len(s.data)*9/10 {
		s.start = s.end
		s.end += lengthEnd + int(binary.BigEndian.Uint32(s.data[s.start+lengthField:]))
	}
	return s
}

// checkLadderVerdicts runs the commands that need the whole log of the node with the given configuration.
func checkLadderVerdicts(t *testing.T, config string, wantReport, isCorrupt bool) {
	t.Helper()
	vars := map[string]string{"CONFIG": config, "DIR": strings.TrimSuffix(config, ".properties")}
	for _, invocation := range []string{
		"kraftctl inspect verify $DIR",
		"kraftctl inspect dump $DIR --type topic",
		"kraftctl inspect topics $DIR",
		"kraftctl inspect timeline $DIR",
		"kraftctl export $DIR",
		"kraftctl preflight $CONFIG --kafka-version 4.3",
	} {
		code, output := runExpanded(t, invocation, vars)
		if (code != 0) != wantReport {
			t.Errorf("%s: exit code %d, want a report: %t\n%.2000s", invocation, code, wantReport, output)
		}
		for _, blame := range []string{"fatal fault", "snapshot-id", "entry that is"} {
			if isCorrupt && strings.Contains(output, blame) {
				t.Errorf("%s blames an intact record or snapshot with %q", invocation, blame)
			}
		}
	}
}
