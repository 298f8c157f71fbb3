package metadata_test

import (
	"bytes"
	"compress/gzip"
	"encoding/hex"
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/release"
)

var writeCases = flag.String("write-cases", "",
	"write new random record values in hex to this file, for testdata/oracle/RecordOracle.java")

// rejected stands for the output of any record that cannot be decoded. Error messages are
// not compared.
const rejected = "Error"

// TestKafkaOracle compares AppendDump with the recorded output of Kafka's own classes (the
// oracle) for random records of every type and version, some of them damaged. Each line of
// the file has a record value in hex, a tab, and Kafka's output.
func TestKafkaOracle(t *testing.T) {
	// With -write-cases, also produce the input for a new recording.
	if *writeCases != "" {
		if err := os.WriteFile(*writeCases, generateCases(), 0o644); err != nil {
			t.Fatal(err)
		}
	}

	dec := &metadata.Decoder{AnyVersion: true}
	const maxFailures = 10
	failures := 0
	oracle := readGzipFile(t, "testdata/oracle/records-4.4.0.txt.gz")
	for line := range strings.SplitSeq(strings.TrimSuffix(oracle, "\n"), "\n") {
		hexValue, want, _ := strings.Cut(line, "\t")
		if strings.HasPrefix(want, "Error: ") {
			want = rejected
		}

		value, err := hex.DecodeString(hexValue)
		if err != nil {
			t.Fatalf("line %q: %v", line, err)
		}
		if got := dumpLikeOracle(dec, value); got != want {
			t.Errorf("dump of record %x:\n got %q\nwant %q", value, got, want)
			failures++
		}
		if failures == maxFailures {
			t.Fatalf("stopping after %d failures", failures)
		}
	}
}

// dumpLikeOracle returns the JSON of an encoded record, or rejected if Kafka would not decode
// the record.
func dumpLikeOracle(dec *metadata.Decoder, value []byte) string {
	rec, version, err := dec.Decode(value)
	if err != nil {
		return rejected
	}
	// The oracle runs Kafka 4.4, which rejects record types that were removed.
	typ, isKnown := metadata.TypeOf(rec.APIKey())
	if !isKnown || typ.Until < release.V4_4 {
		return rejected
	}
	return string(metadata.AppendDump(nil, rec, version))
}

// generateCases returns random records of every type and version in hex, one per line. A
// third of them are damaged.
func generateCases() []byte {
	const (
		casesPerVersion = 40
		damageInterval  = 3
	)
	filler := newRandomFiller(1, 2) // arbitrary fixed seeds
	var out bytes.Buffer
	for _, typ := range metadata.Types() {
		firstUnknownVersion := typ.Highest() + 1
		for version := int16(0); version <= firstUnknownVersion; version++ {
			for i := range casesPerVersion {
				value := metadata.AppendFramed(nil, filler.record(&typ), version)
				if (i+1)%damageInterval == 0 {
					value = filler.damage(value)
				}
				fmt.Fprintf(&out, "%x\n", value)
			}
		}
	}
	return out.Bytes()
}

// damage truncates value, extends it, or overwrites a few of its bytes in place.
func (f randomFiller) damage(value []byte) []byte {
	const maxOverwrittenBytes = 3
	switch {
	case f.oneIn(4):
		return value[:f.IntN(len(value))]
	case f.oneIn(3):
		return append(value, f.bytes()...)
	}

	for range 1 + f.IntN(maxOverwrittenBytes) {
		value[f.IntN(len(value))] = byte(f.Uint32())
	}
	return value
}

// readGzipFile returns the decompressed content of a file.
func readGzipFile(t *testing.T, path string) string {
	t.Helper()
	f, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	unzipped, err := gzip.NewReader(f)
	if err != nil {
		t.Fatal(err)
	}

	var text bytes.Buffer
	if _, err := text.ReadFrom(unzipped); err != nil {
		t.Fatal(err)
	}
	return text.String()
}
