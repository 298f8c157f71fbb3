package source

import (
	"testing"
	"time"
)

func TestParsePointAcceptsAgesAndTimes(t *testing.T) {
	now := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	noon := time.Date(2026, 1, 31, 12, 0, 0, 0, time.UTC)
	tests := []struct {
		input string
		want  time.Time
	}{
		{input: "15m", want: now.Add(-15 * time.Minute)},
		{input: "-15m", want: now.Add(-15 * time.Minute)},
		{input: "-1h30m", want: now.Add(-90 * time.Minute)},
		{input: "-1d", want: now.AddDate(0, 0, -1)},
		{input: "-40d", want: now.AddDate(0, 0, -40)},
		{input: "2026-01-31T12:00:00Z", want: noon},
		{input: "2026-01-31T12:00:00+02:00", want: noon.Add(-2 * time.Hour)},
		{input: "2026-01-31T12:00:00.25Z", want: noon.Add(250 * time.Millisecond)},
		{input: "2026-01-31T12:00", want: noon},
		{input: "2026-01-31 12:00:05", want: noon.Add(5 * time.Second)},
		{input: "2026-01-31", want: noon.Add(-12 * time.Hour)},
	}
	for _, test := range tests {
		t.Run(test.input, func(t *testing.T) {
			want := Point{Value: test.want.UnixMilli(), IsTime: true}
			got, err := ParsePoint(test.input, now)
			if err != nil {
				t.Fatalf("ParsePoint(%q) failed: %v", test.input, err)
			}
			if got != want {
				t.Errorf("ParsePoint(%q) = %+v, want %+v", test.input, got, want)
			}
		})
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
		"12:00",       // a time without a date
	}
	for _, input := range inputs {
		if got, err := ParsePoint(input, now); err == nil {
			t.Errorf("ParsePoint(%q) = %+v, want an error", input, got)
		}
	}
}
