package metadata_test

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"encoding/hex"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/release"
)

var writeCases = flag.String("write-cases", "",
	"write new random record values in hex to this file, for testdata/oracle/RecordOracle.java")

// TestKafkaOracle compares with what Kafka's own classes print for random values of every
// type and version, and for damaged ones.
func TestKafkaOracle(t *testing.T) {
	if *writeCases != "" {
		if err := os.WriteFile(*writeCases, generateCases(), 0o644); err != nil {
			t.Fatal(err)
		}
	}

	dec := &metadata.Decoder{AnyVersion: true}
	bad := 0
	oracle := gunzip(t, "testdata/oracle/records-4.4.0.txt.gz")
	for line := range strings.SplitSeq(strings.TrimSuffix(oracle, "\n"), "\n") {
		value, want, _ := strings.Cut(line, "\t")
		if strings.HasPrefix(want, "Error: ") {
			want = "Error"
		}

		raw, err := hex.DecodeString(value)
		if err != nil {
			t.Fatal(err)
		}
		if got := dumpLikeOracle(dec, raw); got != want {
			t.Errorf("%s\n got %q\nwant %q", value, got, want)
			bad++
			if bad == 10 {
				t.FailNow()
			}
		}
	}
}

// dumpLikeOracle returns the text that RecordOracle.answer is expected to return for value.
func dumpLikeOracle(dec *metadata.Decoder, value []byte) string {
	rec, version, err := dec.Decode(value)
	if err != nil {
		return "Error"
	}
	// The oracle runs Kafka 4.4, which rejects record types that were removed.
	if known, ok := metadata.TypeOf(rec.APIKey()); !ok || known.Until < release.V4_4 {
		return "Error"
	}
	return string(metadata.AppendDump(nil, rec, version))
}

// generateCases returns random records of every type and version in hex, one per line. A
// third of them are damaged.
func generateCases() []byte {
	f := randomFiller{rand.New(rand.NewPCG(1, 2))}
	var out bytes.Buffer
	for _, typ := range metadata.Types() {
		for version := int16(0); version <= typ.Highest()+1; version++ {
			for i := range 40 {
				value := metadata.AppendFramed(nil, f.record(&typ), version)
				if i%3 == 2 {
					value = f.damage(value)
				}
				fmt.Fprintf(&out, "%x\n", value)
			}
		}
	}
	return out.Bytes()
}

// damage changes, removes or adds a few bytes.
func (f randomFiller) damage(value []byte) []byte {
	switch f.IntN(4) {
	case 0:
		return value[:f.IntN(len(value))]
	case 1:
		return append(value, f.bytes()...)
	}

	for range 1 + f.IntN(3) {
		value[f.IntN(len(value))] = byte(f.Uint32())
	}
	return value
}

func gunzip(t *testing.T, path string) string {
	t.Helper()
	f, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	z, err := gzip.NewReader(bufio.NewReader(f))
	if err != nil {
		t.Fatal(err)
	}

	var text bytes.Buffer
	if _, err := text.ReadFrom(z); err != nil {
		t.Fatal(err)
	}
	return text.String()
}
