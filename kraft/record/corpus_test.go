package record_test

import (
	"bytes"
	"slices"
	"testing"

	"github.com/kraftctl/kraftctl/internal/testkit/corpus"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/record"
)

const corpusDir = "../../testdata/corpus"

// validScenarios lists the corpus scenarios without deliberate damage.
var validScenarios = []string{
	"combined-1node",
	"dynamic-initial-controllers",
	"dynamic-standalone",
	"jbod",
	"quorum-3c2b",
	"snapshots",
	"upgrade",
	"zk-migration",
}

// TestCorpusRoundTrip verifies that decoding and re-encoding reproduces every file that
// real clusters wrote.
func TestCorpusRoundTrip(t *testing.T) {
	files := corpus.Load(t, corpusDir, validScenarios...)
	var dec metadata.Decoder
	var it record.Iterator
	count := 0
	for path, f := range files {
		if !corpus.IsRecords(path) {
			continue
		}

		var again []byte
		for rest := f.Data; len(rest) > 0; {
			b, data, err := record.Parse(rest)
			if err != nil {
				t.Fatalf("%s at %d: %v", path, len(f.Data)-len(rest), err)
			}
			if err := record.CheckCRC(data); err != nil {
				t.Errorf("%s at %d: %v", path, len(f.Data)-len(rest), err)
			}

			var records []record.Record
			it.Start(&b, data)
			for it.Next() {
				rec := *it.Record()
				rec.Headers = slices.Clone(rec.Headers)
				rec.Value = reencode(t, &dec, &b, rec)
				records = append(records, rec)
				count++
			}
			if err := it.Err(); err != nil {
				t.Errorf("%s at %d: %v", path, len(f.Data)-len(rest), err)
			}
			again = record.AppendBatch(again, b, records)
			rest = rest[len(data):]
		}
		if !bytes.Equal(again, f.Data) {
			t.Errorf("%s: the re-encoded file (%d bytes) differs from the original (%d bytes)",
				path, len(again), len(f.Data))
		}
	}
	if count < 10_000 {
		t.Errorf("the corpus has %d records, want at least 10000", count)
	}

	t.Logf("%d records", count)
}

// reencode decodes the value of rec and returns its new encoding.
func reencode(t *testing.T, dec *metadata.Decoder, b *record.Batch, rec record.Record) []byte {
	t.Helper()
	if b.Control() {
		controlType := rec.ControlType()
		if controlType == record.None {
			t.Fatalf("invalid control record key %x", rec.Key)
		}

		body, err := dec.DecodeControl(controlType, rec.Value)
		if err != nil {
			t.Fatal(err)
		}
		if _, unknown := body.(*metadata.UnknownControl); unknown {
			t.Errorf("unknown control type %d", controlType)
		}
		return body.Append(nil, metadata.ControlVersion)
	}

	m, version, err := dec.Decode(rec.Value)
	if err != nil {
		t.Fatalf("offset %d: %v", b.Offset(&rec), err)
	}
	if u, unknown := m.(*metadata.Unknown); unknown {
		t.Errorf("offset %d: unknown record %v", b.Offset(&rec), u)
	}
	return metadata.AppendFramed(nil, m, version)
}
