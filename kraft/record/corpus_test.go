package record_test

import (
	"bytes"
	"slices"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/record"
	"github.com/kraftctl/kraftctl/testkit/corpus"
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
	total := 0
	for path, file := range files {
		if !corpus.IsRecords(path) {
			continue
		}

		got, count := reencodeFile(t, path, file.Data)
		if !bytes.Equal(got, file.Data) {
			t.Errorf("%s: the re-encoded file (%d bytes) differs from the original (%d bytes)",
				path, len(got), len(file.Data))
		}
		total += count
	}

	// Guard against a change to the corpus that leaves little to compare.
	const minRecords = 10_000
	if total < minRecords {
		t.Errorf("the corpus has %d records, want at least %d", total, minRecords)
	}
	t.Logf("re-encoded %d records", total)
}

// reencodeFile decodes all batches of a log segment or snapshot. It returns their new encoding
// and the number of records.
func reencodeFile(t *testing.T, path string, file []byte) (encoded []byte, count int) {
	t.Helper()
	var dec metadata.Decoder
	var it record.Iterator
	for pos := 0; pos < len(file); {
		batch, data, err := record.Parse(file[pos:])
		if err != nil {
			t.Fatalf("%s: Parse at byte %d: %v", path, pos, err)
		}
		if err := record.CheckCRC(data); err != nil {
			t.Errorf("%s: CheckCRC at byte %d: %v", path, pos, err)
		}

		var records []record.Record
		it.Start(&batch, data)
		for it.Next() {
			rec := *it.Record()
			rec.Headers = slices.Clone(rec.Headers) // the iterator reuses the slice
			rec.Value = reencodeValue(t, &dec, &batch, rec)
			records = append(records, rec)
		}
		if err := it.Err(); err != nil {
			t.Errorf("%s: reading the batch at byte %d: %v", path, pos, err)
		}

		encoded = record.AppendBatch(encoded, batch, records)
		count += len(records)
		pos += len(data)
	}
	return encoded, count
}

// reencodeValue decodes the value of rec and returns its new encoding.
func reencodeValue(t *testing.T, dec *metadata.Decoder, b *record.Batch, rec record.Record) []byte {
	t.Helper()
	if b.Control() {
		controlType := rec.ControlType()
		if controlType == record.None {
			t.Fatalf("invalid control record key %x", rec.Key)
		}

		body, err := dec.DecodeControl(controlType, rec.Value)
		if err != nil {
			t.Fatalf("offset %d: %v", b.Offset(&rec), err)
		}
		if _, unknown := body.(*metadata.UnknownControl); unknown {
			t.Errorf("unknown control type %d", controlType)
		}
		return body.Append(nil, metadata.ControlVersion)
	}

	decoded, version, err := dec.Decode(rec.Value)
	if err != nil {
		t.Fatalf("offset %d: %v", b.Offset(&rec), err)
	}
	if u, unknown := decoded.(*metadata.Unknown); unknown {
		t.Errorf("offset %d: unknown record %v", b.Offset(&rec), u)
	}
	return metadata.AppendFramed(nil, decoded, version)
}
