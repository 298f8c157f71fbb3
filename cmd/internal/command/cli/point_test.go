package cli

import (
	"testing"
	"time"
)

func TestParsePoint(t *testing.T) {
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
			want := Point{N: test.want.UnixMilli(), IsTime: true}
			got, err := ParsePoint(test.input, now)
			if err != nil || got != want {
				t.Errorf("ParsePoint(%q) = %+v, %v; want %+v", test.input, got, err, want)
			}
		})
	}
}

func TestParsePointRejectsInvalidInput(t *testing.T) {
	now := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	for _, input := range []string{"yesterday", "-", "-5", "-5x", "5y", "-2026-01-31", "31.1.2026", "12:00"} {
		if got, err := ParsePoint(input, now); err == nil {
			t.Errorf("ParsePoint(%q) = %+v, want an error", input, got)
		}
	}
}
