package timeline

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/inspect/selector"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/sampling"
	"github.com/kraftctl/kraftctl/testkit/topiclog"
)

func TestTopicFilterChangesNoOutput(t *testing.T) {
	var outputs strings.Builder
	for seed := range uint64(100) {
		if !sampling.Includes(int(seed), 7) {
			continue
		}
		log := topiclog.New(t, seed)
		for _, pattern := range topiclog.Patterns {
			opts := Options{Range: topiclog.Range(seed), Fold: time.Duration(seed%3) * time.Second}
			opts.Topic = selector.NewTopic(pattern)
			got := writeAllFormats(t, log, opts)
			opts.replaysEverything = true
			want := writeAllFormats(t, log, opts)
			if got != want {
				t.Fatalf("seed %d, topic %q: got\n%s\nwant\n%s", seed, pattern, got, want)
			}
			outputs.WriteString(got)
		}
	}

	kinds := []Kind{TopicCreated, TopicDeleted, PartitionsAdded, ISRShrunk, ConfigChanged, ACLAdded, Damage}
	for _, kind := range kinds {
		if !strings.Contains(outputs.String(), `"`+string(kind)+`"`) {
			t.Errorf("the random logs have no event of kind %s", kind)
		}
	}
}

// writeAllFormats returns the text and JSON forms of a timeline, and what it found besides events.
func writeAllFormats(t *testing.T, log *metalog.Log, opts Options) string {
	t.Helper()
	timeline, err := Read([]*metalog.Log{log}, opts)
	if err != nil {
		t.Fatal(err)
	}

	var out strings.Builder
	if _, err := WriteText(&out, timeline, TextOptions{}); err != nil {
		t.Fatal(err)
	}
	if err := WriteJSONLines(&out, timeline); err != nil {
		t.Fatal(err)
	}
	fmt.Fprintf(&out, "damaged: %t\nextensions: %+v\n", timeline.Damaged, timeline.Extensions)
	fmt.Fprintf(&out, "terms: %+v\n", timeline.terms)
	return out.String()
}
