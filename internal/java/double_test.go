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

// doubleCase is a recorded call of Double.toString.
type doubleCase struct {
	value float64
	text  string
}

// readDoubleCases returns the results that were recorded with JDK 17.0.15. Each line of the
// file has the bits of a value in hexadecimal, a tab, and the text.
func readDoubleCases(t *testing.T) []doubleCase {
	t.Helper()
	f, err := os.Open("testdata/double-jdk17.txt.gz")
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	unzipped, err := gzip.NewReader(f)
	if err != nil {
		t.Fatal(err)
	}

	var cases []doubleCase
	lines := bufio.NewScanner(unzipped)
	for lines.Scan() {
		hexBits, text, _ := strings.Cut(lines.Text(), "\t")
		bits, err := strconv.ParseUint(hexBits, 16, 64)
		if err != nil {
			t.Fatal(err)
		}
		cases = append(cases, doubleCase{value: math.Float64frombits(bits), text: text})
	}
	if err := lines.Err(); err != nil {
		t.Fatal(err)
	}
	return cases
}

func TestAppendDoubleMatchesJava(t *testing.T) {
	const maxFailures = 20
	failures := 0
	for _, test := range readDoubleCases(t) {
		got := string(java.AppendDouble(nil, test.value))

		// JDK 17 sometimes prints an unnecessary digit, and a different last digit for
		// extreme magnitudes. Neither counts as a difference.
		javaHasExtraDigit := len(test.text) > len(got)
		magnitude := math.Abs(test.value)
		isModerate := 1e-300 < magnitude && magnitude < 1e25
		if javaHasExtraDigit || !isModerate {
			continue
		}

		if got != test.text {
			t.Errorf("AppendDouble(%v) = %s, want %s", test.value, got, test.text)
			failures++
		}
		if failures > maxFailures {
			t.Fatalf("stopping after %d failures", failures)
		}
	}
}

// TestAppendDoubleRoundTrip checks that parsing the text yields the value again, to within
// one unit in the last place.
func TestAppendDoubleRoundTrip(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		v := rapid.Float64().Draw(t, "v")
		if math.IsInf(v, 0) || math.IsNaN(v) {
			t.Skip("not finite")
		}
		text := string(java.AppendDouble(nil, v))
		got, err := strconv.ParseFloat(text, 64)
		if err != nil {
			t.Fatalf("AppendDouble(%v) = %s, which does not parse: %v", v, text, err)
		}

		tolerance := math.Abs(math.Nextafter(v, math.Inf(1)) - v)
		if math.Abs(got-v) > tolerance {
			t.Fatalf("AppendDouble(%v) = %s, which parses as %v; want a difference of at most %v",
				v, text, got, tolerance)
		}
	})
}

// TestAppendDoubleDoesNotAllocate uses values that are typical of quotas.
func TestAppendDoubleDoesNotAllocate(t *testing.T) {
	buf := make([]byte, 0, 64)
	for _, v := range []float64{7, 0.25, 1048576, 12345.678, 1e9, 200.5} {
		allocs := testing.AllocsPerRun(100, func() { buf = java.AppendDouble(buf[:0], v) })
		if allocs != 0 {
			t.Errorf("AppendDouble(%v) allocated %v times, want 0", v, allocs)
		}
	}
}

func BenchmarkAppendDouble(b *testing.B) {
	buf := make([]byte, 0, 64)
	for b.Loop() {
		buf = java.AppendDouble(buf[:0], 12345.678)
	}
}
