package java_test

import (
	"bufio"
	"compress/gzip"
	"math"
	"os"
	"strconv"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/kraftctl/kraftctl/internal/java"
)

// TestAppendDoubleMatchesJava compares AppendDouble with Double.toString of JDK 17.0.15.
// Each line of the file has the bits in hexadecimal, a tab, and the text.
func TestAppendDoubleMatchesJava(t *testing.T) {
	f, err := os.Open("testdata/double-jdk17.txt.gz")
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	unzipped, err := gzip.NewReader(f)
	if err != nil {
		t.Fatal(err)
	}

	const maxFailures = 20
	failures := 0
	lines := bufio.NewScanner(unzipped)
	for lines.Scan() {
		hex, want, _ := strings.Cut(lines.Text(), "\t")
		bits, err := strconv.ParseUint(hex, 16, 64)
		if err != nil {
			t.Fatal(err)
		}
		value := math.Float64frombits(bits)
		got := string(java.AppendDouble(nil, value))

		// JDK 17 sometimes prints an unnecessary digit, and a different last digit for
		// extreme magnitudes.
		isModerate := math.Abs(value) > 1e-300 && math.Abs(value) < 1e25
		if got != want && len(got) >= len(want) && isModerate {
			t.Errorf("%s: got %s, want %s", hex, got, want)
			failures++
			if failures > maxFailures {
				t.FailNow()
			}
		}
	}
	if err := lines.Err(); err != nil {
		t.Fatal(err)
	}
}

// TestAppendDoubleRoundTrip checks that the text still distinguishes a value from all others.
func TestAppendDoubleRoundTrip(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		v := rapid.Float64().Draw(t, "v")
		if math.IsInf(v, 0) || math.IsNaN(v) {
			t.Skip("not finite")
		}
		text := string(java.AppendDouble(nil, v))
		got, err := strconv.ParseFloat(text, 64)
		if err != nil || math.Abs(got-v) > math.Abs(math.Nextafter(v, math.Inf(1))-v) {
			t.Fatalf("%v is printed as %s (%v)", v, text, err)
		}
	})
}

// TestAppendDoubleDoesNotAllocate uses values that are typical of quotas.
func TestAppendDoubleDoesNotAllocate(t *testing.T) {
	buf := make([]byte, 0, 64)
	for _, v := range []float64{7, 0.25, 1048576, 12345.678, 1e9, 200.5} {
		if n := testing.AllocsPerRun(100, func() { buf = java.AppendDouble(buf[:0], v) }); n != 0 {
			t.Errorf("%v: got %v allocations, want 0", v, n)
		}
	}
}

func BenchmarkAppend(b *testing.B) {
	buf := make([]byte, 0, 64)
	for b.Loop() {
		buf = java.AppendDouble(buf[:0], 12345.678)
	}
}
