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
		firstSegment int64   // the offset at which the log starts
		snapshots    []int64 // the end offsets
		end          int64   // the offset of the last record
		want         int64
	}{
		{
			name:         "a short log",
			firstSegment: 0,
			snapshots:    []int64{0, 7000},
			end:          9000,
			want:         0,
		},
		{
			name:         "a short log whose start was deleted",
			firstSegment: 5000,
			snapshots:    []int64{3000, 7000},
			end:          9000,
			want:         7000,
		},
		{
			name:         "a long log",
			firstSegment: 0,
			snapshots:    []int64{100_000, 850_000, 990_000},
			end:          1_000_000,
			want:         850_000,
		},
		{
			name:         "a long log without a recent snapshot",
			firstSegment: 0,
			snapshots:    []int64{100_000},
			end:          1_000_000,
			want:         1_000_000 - maxRecentRecords,
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			log := &metalog.Log{}
			log.Segments = []metalog.Name{{Offset: test.firstSegment}}
			for _, offset := range test.snapshots {
				log.Snapshots = append(log.Snapshots, metalog.Name{Offset: offset})
			}
			if got := recentStart(log, test.end); got != test.want {
				t.Errorf("recentStart(log, %d) = %d, want %d", test.end, got, test.want)
			}
		})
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

	if !edit.IsSecret {
		t.Error("IsSecret = false, want true")
	}
	if *edit.Before != "" {
		t.Errorf("Before = %q, want an empty string", *edit.Before)
	}
	if *edit.After != "" {
		t.Errorf("After = %q, want an empty string", *edit.After)
	}
}
