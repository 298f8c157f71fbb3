package source

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/lab"
)

// warningRecorder is a [Console] that keeps the warnings.
type warningRecorder struct {
	noConsole
	strings.Builder
}

func (r *warningRecorder) WarnAbout(err error, consequence string) { fmt.Fprintln(r, err, consequence) }

func TestLocatorWarnsAboutAnAmbiguousTime(t *testing.T) {
	// The log has one record per second. The clock is one hour fast at offsets 2 and 3.
	const second, hour = 1000, 3_600_000
	node := lab.NewNode(1)
	for _, delay := range []int64{0, 0, hour, hour, 0, 0} {
		node.DelayMillis = delay
		node.Append(1, &metadata.NoOpRecord{})
	}

	searched, err := DescribeSearch(Search{Within: metalog.Whole()}, Target{Logs: []*metalog.Log{node.Log(t)}})
	if err != nil {
		t.Fatal(err)
	}
	if got, want := int64(searched[0].Present.LastTime), int64(lab.BaseTimestamp+hour+3*second); got != want {
		t.Errorf("the scope ends at %d, want %d", got, want)
	}

	tests := []struct {
		at, wantEnd int64
		wantWarning string
	}{
		{at: 1 * second, wantEnd: 2},
		{at: hour + 2*second, wantEnd: 3, wantWarning: "Using offset 2, where the log passes"},
		{at: 6 * second, wantEnd: metalog.End, wantWarning: "Using offset 5, the last record"},
		{at: 4 * second, wantEnd: 5, wantWarning: "Using offset 4, the last record"},
	}
	for _, test := range tests {
		var warnings warningRecorder
		l := locatorIn("UTC")
		l.console = &warnings

		end, err := l.EndAt(node.Log(t), strconv.FormatInt(lab.BaseTimestamp+test.at, 10))
		if err != nil || end != test.wantEnd {
			t.Errorf("EndAt(+%d ms) = %d, %v; want %d", test.at, end, err, test.wantEnd)
		}
		got := warnings.String()
		if (got == "") != (test.wantWarning == "") || !strings.Contains(got, test.wantWarning) {
			t.Errorf("EndAt(+%d ms) warned %q, want %q", test.at, got, test.wantWarning)
		}
	}
}
