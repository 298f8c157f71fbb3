package dump

import (
	"fmt"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/selector"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/lab"
	"github.com/kraftctl/kraftctl/testkit/sampling"
	"github.com/kraftctl/kraftctl/testkit/topiclog"
)

func TestTopicFilterChangesNoOutput(t *testing.T) {
	formats := []Options{
		{Workers: 2},
		{JSON: true},
		{Compact: true},
		{Reverse: true},
		{NoData: true, Limit: 20},
	}
	patterns := append([]string{topiclog.ID(1).String(), topiclog.ID(5).String()}, topiclog.Patterns...)

	var outputs strings.Builder
	for seed := range uint64(100) {
		if !sampling.Includes(int(seed), 7) {
			continue
		}
		log := topiclog.New(t, seed)
		opts := formats[int(seed)%len(formats)]
		if within := topiclog.Range(seed); within != metalog.Whole() {
			opts.Filter.Range = &within
		}

		for _, pattern := range patterns {
			opts.Filter.Topic = selector.NewTopic(pattern)
			got := dumpWithNotes(t, log, opts)
			opts.Filter.Topic = selector.NewTopic(pattern)
			opts.Filter.decodesAll = true
			want := dumpWithNotes(t, log, opts)
			if got != want {
				t.Fatalf("seed %d, topic %q: got\n%s\nwant\n%s", seed, pattern, got, want)
			}
			outputs.WriteString(got)
		}
	}

	for _, want := range []string{
		"PARTITION_CHANGE_RECORD", "REMOVE_TOPIC_RECORD", "CONFIG_RECORD", "ACCESS_CONTROL_ENTRY_RECORD",
		"CRC mismatch", "cannot decode the batch",
	} {
		if !strings.Contains(outputs.String(), want) {
			t.Errorf("no dump of a random log contains %q", want)
		}
	}
}

func TestTopicIsNotLearnedFromCorruptBatch(t *testing.T) {
	const epoch = 1
	const byteInTopicID = 3 // counted from the end of the batch
	node := lab.NewNode(1).
		Append(epoch, &metadata.TopicRecord{Name: "valid", TopicId: topiclog.ID(1)}).
		Append(epoch, &metadata.TopicRecord{Name: "corrupt", TopicId: topiclog.ID(2)}).FlipBit(byteInTopicID)

	for name, want := range map[string]bool{"valid": true, "corrupt": false} {
		topic := selector.NewTopic(name)
		dumpWithNotes(t, node.Log(t), Options{Filter: Filter{Selection: selector.Selection{Topic: topic}}})
		if got := topic.HasID(); got != want {
			t.Errorf("topic %s: HasID() = %t, want %t", name, got, want)
		}
	}
}

// dumpWithNotes returns the dump of log, including the damage and the omitted fields.
func dumpWithNotes(t *testing.T, log *metalog.Log, opts Options) string {
	t.Helper()
	opts.TopicNames = new(TopicNames)
	opts.Omitted = new(metalog.Extensions)

	open := func(names []metalog.Name) (files []*metalog.File) {
		for _, name := range names {
			f, err := log.Open(name)
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { _ = f.Close() })
			files = append(files, f)
		}
		return files
	}
	if err := LearnTopics(LazyFiles(log, TopicSourceFiles(log, &opts.Filter)), &opts); err != nil {
		t.Fatal(err)
	}

	files := func(yield func(*metalog.File, error) bool) {
		for _, f := range open(Files(log, &opts.Filter)) {
			if !yield(f, nil) {
				return
			}
		}
	}
	var out strings.Builder
	if err := Run(files, opts, &out, func(d *metalog.Damage) { fmt.Fprintln(&out, d) }); err != nil {
		t.Fatal(err)
	}
	fmt.Fprintf(&out, "omitted: %+v\n", *opts.Omitted)
	return out.String()
}
