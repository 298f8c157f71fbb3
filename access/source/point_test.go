package source

import (
	"strings"
	"testing"
	"time"
	_ "time/tzdata" // the machine may have no time zone database

	"github.com/kraftctl/kraftctl/internal/text"
)

// locatorIn returns a quiet locator for a value of TZ.
func locatorIn(tz string) Locator {
	return Locator{
		console:   noConsole{},
		now:       time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC),
		lookupEnv: func(key string) (string, bool) { return tz, key == "TZ" },
	}
}

// completeInLog returns the ends of a period in UTC, or an error message. log is the times of the
// first and the last record, separated by a space.
func completeInLog(t *testing.T, l Locator, log, from, to string) string {
	t.Helper()
	parse := func(position string) Point {
		point, err := l.Parse(position)
		if err != nil {
			t.Fatal(err)
		}
		return point
	}

	first, last, _ := strings.Cut(log, " ")
	logs := window{first: parse(first).written.clock, last: parse(last).written.clock}
	start, end, err := l.completePeriod(parse(from), parse(to), logs)
	if err != nil {
		return err.Error()
	}
	return strings.TrimSpace(start.String() + " " + end.String())
}

func TestPointForms(t *testing.T) {
	const log = "2026-01-31T08:00Z 2026-01-31T18:00Z"
	inputsByResult := map[string][]string{
		"offset 1295":              {"1295"},
		"2026-03-01T11:45:00.000Z": {"15m", "-15m"},
		"2026-03-01T10:30:00.000Z": {"-1h30m"},
		"2026-01-20T12:00:00.000Z": {"40d", "-40d"},
		"2026-01-30T23:00:00.000Z": {"2026-01-31"},
		"2026-01-31T12:00:00.000Z": {
			"2026-01-31T12:00:00Z", "2026-01-31T14:00:00+02:00", "2026-01-31 14:00:00+02:00", "2026-01-31 12:00 UTC",
			"20260131T120000Z", "2026-01-31T13:00", "2026-01-31 13:00:00", "13:00", "12:00Z", "07:00-05",
			"Sat Jan 31 13:00:00 CET 2026", "Sat Jan 31 01:00:00 PM CET 2026", "Sat 31 Jan 2026 01:00:00 PM CET",
			"Sat 31 Jan 12:00:00 GMT 2026", "Sat Jan 31 17:45:00 +0545 2026", "Sat 2026-01-31 13:00:00 CET",
			"Jan 31 13:00:00",
		},
		"2026-01-31T12:00:00.261Z": {
			text.FormatTime(1769860800261), "1769860800261",
			"2026-01-31 13:00:00,261", "[2026-01-31 13:00:00,261]", "[2026-01-31 13:00:00,261", "13:00:00,261",
			"[2026-01-31 13:00:00,261] INFO [BrokerServer id=1] Starting broker",
			"[2026-01-31T13:00:00.261+0100]", "[2026-01-31 12:00:00,261Z]",
		},
	}
	for want, inputs := range inputsByResult {
		for _, input := range inputs {
			if got := completeInLog(t, locatorIn("Europe/Berlin"), log, "", input); got != want {
				t.Errorf("%q: got %s, want %s", input, got, want)
			}
		}
	}
}

func TestIncompleteTimes(t *testing.T) {
	// In Berlin, the clocks skip an hour at 01:00Z on March 29, and repeat one at 01:00Z on October 25.
	const (
		evening  = "2026-01-31T20:00Z 2026-01-31T21:00Z"
		midnight = "2026-01-30T22:00Z 2026-01-31T00:00Z"
		week     = "2026-01-24T12:00Z 2026-01-31T12:00Z"
		spring   = "2026-03-27T12:00Z 2026-03-29T12:00Z"
		autumn   = "2026-10-24T12:00Z 2026-10-25T12:00Z"
	)
	tests := []struct{ name, log, from, to, want string }{
		{name: "after a short log", log: evening, to: "23:00", want: "2026-01-31T22:00:00.000Z"},
		{name: "before a short log", log: evening, to: "20:00", want: "2026-01-31T19:00:00.000Z"},
		{name: "start long before the log", log: evening, from: "00:00", want: "2026-01-30T23:00:00.000Z"},
		{name: "before midnight", log: midnight, to: "23:30", want: "2026-01-30T22:30:00.000Z"},
		{name: "after midnight", log: midnight, to: "00:30", want: "2026-01-30T23:30:00.000Z"},
		{name: "last occurrence", log: week, to: "14:00", want: "2026-01-30T13:00:00.000Z"},
		{
			name: "period across midnight", log: week, from: "23:50", to: "00:10",
			want: "2026-01-30T22:50:00.000Z 2026-01-30T23:10:00.000Z",
		},
		{
			name: "period across the end of the log", log: week, from: "12:00", to: "14:00",
			want: "2026-01-31T11:00:00.000Z 2026-01-31T13:00:00.000Z",
		},
		{
			name: "only the start has a date", log: week, from: "2026-01-26 12:00", to: "14:00",
			want: "2026-01-26T11:00:00.000Z 2026-01-26T13:00:00.000Z",
		},
		{
			name: "only the end has a date", log: week, from: "12:00", to: "2026-01-26 14:00",
			want: "2026-01-26T11:00:00.000Z 2026-01-26T13:00:00.000Z",
		},
		{name: "summer time", log: spring, to: "03:30", want: "2026-03-29T01:30:00.000Z"},
		{name: "skipped time", log: spring, to: "2026-03-29 02:30", want: "does not exist"},
		{name: "skipped time of day", log: spring, to: "02:30", want: "2026-03-28T01:30:00.000Z"},
		{name: "repeated time", log: autumn, to: "2026-10-25 02:30", want: "occurred twice"},
		{name: "repeated time of day", log: autumn, from: "02:30", want: "occurred twice"},
		{name: "repeated time with a zone", log: autumn, to: "02:30+02:00", want: "2026-10-25T00:30:00.000Z"},
		{
			name: "repeated time that is in the log once", log: "2026-10-24T12:00Z 2026-10-25T01:00Z",
			to: "2026-10-25 02:30", want: "2026-10-25T00:30:00.000Z",
		},
	}
	for _, test := range tests {
		got := completeInLog(t, locatorIn("Europe/Berlin"), test.log, test.from, test.to)
		if !strings.Contains(got, test.want) {
			t.Errorf("%s: from %q to %q: got %s, want %s", test.name, test.from, test.to, got, test.want)
		}
	}
}

func TestOnlyLocalTimesNeedTheZoneInTZ(t *testing.T) {
	const log = "2026-01-31T08:00Z 2026-01-31T18:00Z"
	tests := []struct{ tz, input, want string }{
		{tz: "Europe/Atlantis", input: "13:00", want: "the time zone in TZ cannot be loaded"},
		{tz: "Europe/Atlantis", input: "13:00Z", want: "2026-01-31T13:00:00.000Z"},
		{tz: ":Asia/Kolkata", input: "17:30", want: "2026-01-31T12:00:00.000Z"},
		{tz: "", input: "13:00", want: "2026-01-31T13:00:00.000Z"},
	}
	for _, test := range tests {
		if got := completeInLog(t, locatorIn(test.tz), log, "", test.input); !strings.Contains(got, test.want) {
			t.Errorf("TZ=%s, %q: got %s, want %s", test.tz, test.input, got, test.want)
		}
	}
}

func TestParsePointRejectsInvalidInput(t *testing.T) {
	now := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	inputs := []string{
		"yesterday",
		"-",           // a sign without an age
		"-5",          // a negative offset
		"-5x",         // an unknown unit
		"5y",          // years are not supported
		"-2026-01-31", // a date with a sign
		"31.1.2026",   // a date in another format
		"25:00",
		"12:00 CST", // abbreviations of zones are ambiguous
		"[::1]",
	}
	for _, input := range inputs {
		if got, err := ParsePoint(input, now); err == nil {
			t.Errorf("ParsePoint(%q) = %+v, want an error", input, got)
		}
	}
}
