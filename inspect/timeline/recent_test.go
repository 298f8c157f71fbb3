package timeline

import (
	"testing"

	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

func TestRecentStart(t *testing.T) {
	tests := []struct {
		name         string
		firstSegment int64
		snapshots    []int64
		end, want    int64
	}{
		{"a short log", 0, []int64{0, 7000}, 9000, 0},
		{"a short log whose start was deleted", 5000, []int64{3000, 7000}, 9000, 7000},
		{"a long log", 0, []int64{100_000, 850_000, 990_000}, 1_000_000, 850_000},
		{"a long log without a recent snapshot", 0, []int64{100_000}, 1_000_000, 800_000},
	}
	for _, test := range tests {
		log := &metalog.Log{}
		log.Segments = []metalog.Name{{Offset: test.firstSegment}}
		for _, offset := range test.snapshots {
			log.Snapshots = append(log.Snapshots, metalog.Name{Offset: offset})
		}
		if got := recentStart(log, test.end); got != test.want {
			t.Errorf("%s: starts at offset %d, want %d", test.name, got, test.want)
		}
	}
}

func TestEditHasNoSecret(t *testing.T) {
	const key = "listener.name.internal.ssl.key.password"
	state := image.New()
	state.Configs[image.Resource{Type: image.BrokerConfig, Name: "1"}] = map[string]string{key: "old password"}

	edit := editOf(&metadata.ConfigRecord{
		ResourceType: image.BrokerConfig,
		ResourceName: "1",
		Name:         key,
		Value:        metadata.NullString{String: "new password", Valid: true},
	}, state)
	if !edit.IsSecret || *edit.Before != "" || *edit.After != "" {
		t.Errorf("got %q to %q (secret: %v), want two empty secret values", *edit.Before, *edit.After, edit.IsSecret)
	}
}
