package metadata_test

import (
	"path"
	"strconv"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/record"
	"github.com/kraftctl/kraftctl/testkit/corpus"
)

// TestGoldenJSON compares the JSON of every record of the corpus with what kafka-dump-log
// printed for it.
func TestGoldenJSON(t *testing.T) {
	files := corpus.Load(t, "../../testdata/corpus")
	compared := 0
	for name, file := range files {
		if !isDumpFile(name) {
			continue
		}

		// Skip dumps without records, and dumps of files that are not in the corpus.
		wantByOffset, logPath := parseDump(file.Data)
		logFile, isInCorpus := files[logPath]
		if !isInCorpus || len(wantByOffset) == 0 {
			continue
		}

		gotByOffset := dumpLog(t, logFile.Data)
		for offset, want := range wantByOffset {
			if got := gotByOffset[offset]; got != want {
				t.Fatalf("%s, offset %d:\n got %s\nwant %s", name, offset, got, want)
			}
		}
		compared += len(wantByOffset)
	}

	// Guard against a change to the corpus or the parser that skips most records.
	const minCompared = 20_000
	if compared < minCompared {
		t.Errorf("compared %d records, want at least %d", compared, minCompared)
	}
	t.Logf("compared %d records", compared)
}

// isDumpFile reports whether a corpus file is output of kafka-dump-log with JSON payloads.
// The corpus keeps the output of Kafka's tools in directories named "oracle".
func isDumpFile(name string) bool {
	dir, base := path.Split(name)
	if path.Base(dir) != "oracle" {
		return false
	}
	return strings.HasSuffix(base, ".dump.txt") && !strings.Contains(base, ".printdata.")
}

// parseDump returns the JSON payloads in the output of kafka-dump-log by offset, and the
// path of the dumped file.
func parseDump(dump []byte) (byOffset map[int64]string, logPath string) {
	byOffset = map[int64]string{}
	for rawLine := range strings.Lines(string(dump)) {
		line := strings.TrimRight(rawLine, "\r\n")
		if dumped, ok := strings.CutPrefix(line, "Dumping "); ok {
			logPath = dumped
		}
		if offset, payload, ok := parseRecordLine(line); ok {
			byOffset[offset] = payload
		}
	}
	return byOffset, logPath
}

// parseRecordLine returns the offset and the JSON payload from a line such as
//
//	| offset: 7 CreateTime: ... headerKeys: [] payload: {"type":...}
//
// It returns false for other lines, and for records that Kafka failed to decode.
func parseRecordLine(line string) (offset int64, payload string, ok bool) {
	fields, ok := strings.CutPrefix(line, "| offset: ")
	if !ok {
		return 0, "", false
	}
	offsetText, _, _ := strings.Cut(fields, " ")
	offset, err := strconv.ParseInt(offsetText, 10, 64)
	if err != nil {
		return 0, "", false
	}

	// A control record has the name of its type in place of "payload:".
	_, content, ok := strings.Cut(fields, "headerKeys: [] ")
	if !ok {
		return 0, "", false
	}
	kafkaFailed := strings.HasPrefix(strings.TrimPrefix(content, "payload: "), "Error")
	start := strings.IndexByte(content, '{')
	if kafkaFailed || start < 0 {
		return 0, "", false
	}
	return offset, content[start:], true
}

// dumpLog returns the JSON of every record of a log segment by offset.
func dumpLog(t *testing.T, log []byte) map[int64]string {
	t.Helper()
	byOffset := map[int64]string{}
	var dec metadata.Decoder
	var it record.Iterator
	for unread := log; len(unread) > 0; {
		batch, data, err := record.Parse(unread)
		if err != nil {
			t.Fatalf("parsing the batch at byte %d: %v", len(log)-len(unread), err)
		}
		unread = unread[len(data):]

		it.Start(&batch, data)
		for it.Next() {
			offset := batch.Offset(it.Record())
			payload, err := dumpRecord(&dec, &batch, it.Record())
			if err != nil {
				t.Fatalf("decoding the record at offset %d: %v", offset, err)
			}
			byOffset[offset] = string(payload)
		}
		if err := it.Err(); err != nil {
			t.Fatalf("reading the batch at offset %d: %v", batch.BaseOffset, err)
		}
	}
	return byOffset
}

// dumpRecord returns the JSON of a metadata record or control record.
func dumpRecord(dec *metadata.Decoder, batch *record.Batch, rec *record.Record) ([]byte, error) {
	if batch.Control() {
		body, err := dec.DecodeControl(rec.ControlType(), rec.Value)
		if err != nil {
			return nil, err
		}
		return body.AppendJSON(nil, metadata.ControlVersion), nil
	}

	decoded, version, err := dec.Decode(rec.Value)
	if err != nil {
		return nil, err
	}
	return metadata.AppendDump(nil, decoded, version), nil
}
