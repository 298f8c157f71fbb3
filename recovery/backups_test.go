package recovery

import (
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/kraft/image"
)

func TestMayHaveRunAfter(t *testing.T) {
	created := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	own := &copies.Copy{Run: copies.Run{End: 100}}
	fenced := &image.Broker{Epoch: 99, Fenced: true}
	active := &image.Broker{Epoch: 99}
	restarted := &image.Broker{Epoch: 100, Fenced: true}

	tests := []struct {
		name         string
		own          *copies.Copy
		registration *image.Broker
		logContinued time.Duration
		want         bool
	}{
		{name: "stayed stopped", own: own, registration: fenced, logContinued: time.Hour},
		{name: "registered again", own: own, registration: restarted, logContinued: time.Second, want: true},
		{name: "stopped before it read its epoch", own: own, registration: restarted, logContinued: -time.Second},
		{name: "was never fenced", own: own, registration: active, logContinued: time.Hour, want: true},
		{name: "was not fenced yet", own: own, registration: active, logContinued: 9 * time.Second},
		{name: "has no log to compare", registration: fenced, logContinued: time.Hour, want: true},
		{name: "has no log, and the controllers were stopped", registration: active, logContinued: -time.Second},
		{name: "is not registered", own: own, logContinued: time.Hour},
	}
	for _, test := range tests {
		got := mayHaveRunAfter(created, test.own, test.registration, created.Add(test.logContinued))
		if got != test.want {
			t.Errorf("mayHaveRunAfter for a broker that %s = %t, want %t", test.name, got, test.want)
		}
	}
}
