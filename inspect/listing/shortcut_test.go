package listing_test

import (
	"bytes"
	"testing"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/record"
	"github.com/kraftctl/kraftctl/testkit/corpus"
)

// Summarize does not decode the records that metadata.IsCertainlyValid accepts. The tests
// in this file verify that this shortcut never hides a corrupt or unknown record.

// A record value starts with the frame version, the API key and the record version.
const (
	apiKeyIndex  = 1
	headerLength = 3
)

// realRecordValues returns the values of the metadata records that real clusters wrote.
func realRecordValues(tb testing.TB) [][]byte {
	tb.Helper()
	files := corpus.Load(tb, corpusDir, "combined-1node", "quorum-3c2b", "upgrade", "jbod")

	var values [][]byte
	var records record.Iterator
	for _, path := range sliceutil.Filter(sliceutil.SortedKeys(files), corpus.IsRecords) {
		file, err := metalog.OpenFile(files, path, path)
		if err != nil {
			tb.Fatal(err)
		}
		for batch, err := range file.Batches(0) {
			if err != nil {
				tb.Fatal(err)
			}
			if batch.Control() {
				continue
			}
			records.Start(&batch.Batch, batch.Data)
			for records.Next() {
				values = append(values, bytes.Clone(records.Record().Value))
			}
		}
	}
	return values
}

// checkAcceptedIsDecodable fails the test if metadata.IsCertainlyValid accepts a value that
// does not decode to a known record.
func checkAcceptedIsDecodable(t *testing.T, value []byte) {
	if len(value) < headerLength || !metadata.IsCertainlyValid(value) {
		return
	}
	t.Helper()

	rec, _, err := metadata.Decode(value)
	if err != nil {
		t.Fatalf("IsCertainlyValid(% x) = true, but Decode failed: %v", value, err)
	}
	if unknown, ok := rec.(*metadata.Unknown); ok {
		t.Fatalf("IsCertainlyValid(% x) = true, but Decode returned %v, want a known record", value, unknown)
	}
}

func TestIsCertainlyValidRejectsCorruptedRecords(t *testing.T) {
	const maxValuesPerType = 200

	seen := map[string]bool{}
	countByAPIKey := map[byte]int{}
	for _, value := range realRecordValues(t) {
		apiKey := value[apiKeyIndex]
		countByAPIKey[apiKey]++
		if seen[string(value)] || countByAPIKey[apiKey] > maxValuesPerType {
			continue
		}
		seen[string(value)] = true

		// Corrupt each byte in several ways, and truncate the value at each position.
		for i := range value {
			for _, mask := range []byte{0x01, 0x02, 0x04, 0x80, 0xff} {
				corrupted := bytes.Clone(value)
				corrupted[i] ^= mask
				checkAcceptedIsDecodable(t, corrupted)
			}
			checkAcceptedIsDecodable(t, value[:i])
		}
	}
}

func TestIsCertainlyValidAcceptsFrequentRecordTypes(t *testing.T) {
	acceptedAPIKeys := map[int16]bool{}
	for _, value := range realRecordValues(t) {
		if metadata.IsCertainlyValid(value) {
			acceptedAPIKeys[int16(value[apiKeyIndex])] = true
		}
	}

	frequentTypes := []metadata.Record{
		&metadata.NoOpRecord{},
		&metadata.TopicRecord{},
		&metadata.ConfigRecord{},
		&metadata.RemoveTopicRecord{},
		&metadata.ProducerIdsRecord{},
		&metadata.PartitionRecord{},
		&metadata.PartitionChangeRecord{},
	}
	for _, rec := range frequentTypes {
		if !acceptedAPIKeys[rec.APIKey()] {
			t.Errorf("IsCertainlyValid did not accept any real %T, want at least one", rec)
		}
	}
}

func FuzzIsCertainlyValid(f *testing.F) {
	const seedInterval = 100 // every 100th real value goes into the seed corpus
	for i, value := range realRecordValues(f) {
		if i%seedInterval == 0 {
			f.Add(value)
		}
	}
	f.Fuzz(checkAcceptedIsDecodable)
}
