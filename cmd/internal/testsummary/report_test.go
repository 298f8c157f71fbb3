package main

import (
	"io"
	"os"
	"strings"
	"testing"
)

func TestPrintReport(t *testing.T) {
	const events = `not JSON
{"Action":"build-output","ImportPath":"m/c","Output":"c.go:1:1: syntax error\n"}
{"Action":"output","Package":"m/empty","Output":"? m/empty [no test files]\n"}
{"Action":"skip","Package":"m/empty"}
{"Action":"start","Package":"m/a"}
{"Action":"output","Package":"m/a","Test":"TestScript","Output":"    cmd.go:1: helm is not installed\n"}
{"Action":"output","Package":"m/a","Test":"TestScript","Output":"    testscript.go:1: transcript\n"}
{"Action":"skip","Package":"m/a","Test":"TestScript"}
{"Action":"output","Package":"m/b","Test":"TestFails","Output":"=== RUN   TestFails\n"}
{"Action":"output","Package":"m/b","Test":"TestFails","Output":"    b_test.go:1: got 1, want 2\n"}
{"Action":"output","Package":"m/b","Test":"TestFails","Output":"--- FAIL: TestFails (0.00s)\n"}
{"Action":"fail","Package":"m/b","Test":"TestFails"}
{"Action":"output","Package":"m/a","Output":"PASS\n"}
{"Action":"output","Package":"m/a","Output":"ok m/a\n"}
{"Action":"pass","Package":"m/a"}
{"Action":"output","Package":"m/b","Test":"TestPasses","Output":"    b_test.go:2: details\n"}
{"Action":"pass","Package":"m/b","Test":"TestPasses"}
{"Action":"skip","Package":"m/b","Test":"TestSilent"}
{"Action":"output","Package":"m/b","Test":"TestHangs","Output":"panic: test timed out\n"}
{"Action":"output","Package":"m/b","Output":"FAIL m/b\n"}
{"Action":"fail","Package":"m/b"}
`
	const want = `not JSON
c.go:1:1: syntax error
ok m/a
--- FAIL: TestFails (0.00s)
    b_test.go:1: got 1, want 2
panic: test timed out
FAIL m/b

Skipped tests, by reason:
  helm is not installed
      a.TestScript
  no reason was given
      b.TestSilent

Tests, including subtests: 1 passed, 1 failed, 2 skipped.
Failed packages: m/b
`
	var got strings.Builder
	if err := printReport(strings.NewReader(events), &got); err != nil {
		t.Fatal(err)
	}
	if got.String() != want {
		t.Errorf("got:\n%s\nwant:\n%s", &got, want)
	}
}

func TestRunFailsWithItsCommand(t *testing.T) {
	// This test binary fails if the pattern is invalid.
	for pattern, wantErr := range map[string]bool{"^$": false, "(": true} {
		if err := run([]string{os.Args[0], "-test.list", pattern}, io.Discard); (err != nil) != wantErr {
			t.Errorf("run with -test.list %q = %v, want an error: %t", pattern, err, wantErr)
		}
	}
}
