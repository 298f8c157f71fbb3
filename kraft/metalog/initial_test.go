package metalog_test

import (
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// encodeInitialRecords returns a snapshot that formatting could have written, with a VotersRecord.
func encodeInitialRecords(records ...metadata.Record) []byte {
	var snapshot metalog.BatchBuilder
	snapshot.Control(1, &metadata.SnapshotHeaderRecord{}, metadata.NewVotersRecord())
	for _, r := range records {
		snapshot.Values(1, metadata.AppendFramed(nil, r, 0))
	}
	snapshot.Control(1, &metadata.SnapshotFooterRecord{})
	return snapshot.Data
}

func TestInitialRecords(t *testing.T) {
	const snapshotName = "00000000000000000000-0000000000.checkpoint"
	version := &metadata.FeatureLevelRecord{Name: "metadata.version", FeatureLevel: 21}
	begin := &metadata.BeginTransactionRecord{}
	end := &metadata.EndTransactionRecord{}
	abort := &metadata.AbortTransactionRecord{}

	// Each file is recognized by the name of a topic.
	proposal := encodeInitialRecords(version, topic("snapshot"))
	checkpoint := encodeInitialRecords(version, topic("checkpoint"))
	onlyVoters := encodeInitialRecords()
	initialized := encodeRecords(0, begin, version, end, topic("log"))
	torn := encodeRecords(0, version)
	torn = torn[:len(torn)-1]
	corrupt := encodeRecords(0, version)
	corrupt[len(corrupt)-1] ^= 1

	tests := map[string]struct {
		snapshot, checkpoint, segment []byte // nil if the file does not exist
		keeps                         bool
		want                          []string
	}{
		"never started":  {snapshot: proposal, want: []string{"snapshot"}},
		"no leader yet":  {snapshot: proposal, segment: []byte{}, want: []string{"snapshot"}},
		"torn write":     {snapshot: proposal, segment: torn, want: []string{"snapshot"}},
		"initialized":    {snapshot: proposal, segment: initialized, want: []string{"log"}},
		"loaded by 4.2":  {snapshot: proposal, segment: initialized, keeps: true, want: []string{"snapshot", "log"}},
		"snapshot first": {snapshot: proposal, checkpoint: checkpoint, want: []string{"snapshot"}},
		"unfinished transaction": {
			snapshot: proposal, segment: encodeRecords(0, begin, version), want: []string{"snapshot"},
		},
		"initialized by the second leader": {
			snapshot: proposal,
			segment:  encodeRecords(0, begin, version, abort, begin, version, end, topic("log")),
			want:     []string{"log"},
		},
		"started by 4.2 and upgraded later": {
			snapshot: proposal, segment: encodeRecords(0, topic("log"), version), want: []string{"snapshot", "log"},
		},
		"corrupt first batch": {
			snapshot: proposal, segment: append(corrupt, encodeRecords(1, topic("log"))...), want: []string{"log"},
		},
		"4.3 never started": {snapshot: onlyVoters, checkpoint: checkpoint, want: []string{"checkpoint"}},
		"4.3 without a leader": {
			snapshot: onlyVoters, checkpoint: checkpoint, segment: []byte{}, want: []string{"checkpoint"},
		},
		"4.3 initialized": {snapshot: onlyVoters, checkpoint: checkpoint, segment: initialized, want: []string{"log"}},
		"log older than metadata.version": {
			checkpoint: checkpoint, segment: encodeRecords(0, topic("log")), want: []string{"log"},
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			files := fstest.MapFS{"meta.properties": {}, "quorum-state": {}}
			contents := map[string][]byte{
				snapshotName: test.snapshot, metalog.BootstrapName: test.checkpoint, segmentName: test.segment,
			}
			for file, data := range contents {
				if data != nil {
					files[file] = &fstest.MapFile{Data: data}
				}
			}

			span := metalog.Since(0)
			span.KeepsInitialRecords = test.keeps
			var topics []string
			var hasVoters bool
			for step, err := range openLog(t, files, ".").Replay(span, metalog.AllNoOps()) {
				if err != nil {
					_ = asDamage(t, err) // fails the test for any other error
					continue
				}
				if r, ok := step.Record.Record.(*metadata.TopicRecord); ok {
					topics = append(topics, strings.Clone(r.Name))
				}
				if _, ok := step.Control.(*metadata.VotersRecord); ok {
					hasVoters = hasVoters || step.File.Name.Base == snapshotName
				}
			}

			if !slices.Equal(topics, test.want) {
				t.Errorf("records come from %q, want %q", topics, test.want)
			}
			if want := test.snapshot != nil; hasVoters != want {
				t.Errorf("has the voters of the snapshot = %t, want %t", hasVoters, want)
			}
		})
	}
}
