package source

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/testkit/lab"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// warningRecorder is a [locatorConsole] that keeps the warnings.
type warningRecorder struct{ strings.Builder }

func (*warningRecorder) Note(string, ...string) {}

func (r *warningRecorder) WarnAbout(err error, consequence string) { fmt.Fprintln(r, err, consequence) }

func TestLocatorWarnsAboutAnAmbiguousTime(t *testing.T) {
	// The log has one record per second. The clock is one hour fast at offsets 2 and 3.
	const second, hour = 1000, 3_600_000
	node := lab.NewNode(1)
	for _, delay := range []int64{0, 0, hour, hour, 0, 0} {
		node.DelayMillis = delay
		node.Append(1, &metadata.NoOpRecord{})
	}

	tests := []struct {
		at, wantEnd int64
		wantWarning string
	}{
		{at: 1 * second, wantEnd: 2},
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
