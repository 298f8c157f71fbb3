package dump

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/lab"
)

var (
	oldTopic   = &metadata.TopicRecord{Name: "old", TopicId: metadata.UUID{1}}
	youngTopic = &metadata.TopicRecord{Name: "young", TopicId: metadata.UUID{2}}
)

// nodeWithTwoTopics returns a log that creates one topic before its snapshot, and one after it.
func nodeWithTwoTopics() *lab.Node {
	const epoch, snapshotEnd = 1, 1
	return lab.NewNode(1).Append(epoch, oldTopic).
		SnapshotOf([]metadata.Record{oldTopic}, snapshotEnd, epoch).Append(epoch, youngTopic)
}

func TestFallbackRunsOnceForMissingName(t *testing.T) {
	var names TopicNames
	var runs int
	names.Preload([]*metalog.Log{nodeWithTwoTopics().Log(t)}, nil, func() { runs++ })

	for _, topic := range []*metadata.TopicRecord{oldTopic, youngTopic} {
		if got := names.nameOrID(topic.TopicId); got != topic.Name || runs != 0 {
			t.Errorf("got %q after %d runs of the fallback, want %q after 0", got, runs, topic.Name)
		}
	}
	for _, id := range []metadata.UUID{{3}, {4}} {
		if got := names.nameOrID(id); got != id.String() || runs != 1 {
			t.Errorf("got %q after %d runs of the fallback, want %q after 1", got, runs, id)
		}
	}
}

// A dump with --watch cannot postpone the fallback if it lacks the name of a topic that still exists.
func TestPreloadRunsFallbackUnlessComplete(t *testing.T) {
	for name, node := range map[string]*lab.Node{
		"no snapshot":   lab.NewNode(1).Append(1, oldTopic),
		"corrupt batch": nodeWithTwoTopics().FlipBit(3).Append(1, &metadata.NoOpRecord{}),
	} {
		var runs int
		new(TopicNames).Preload([]*metalog.Log{node.Log(t)}, nil, func() { runs++ })
		if runs != 1 {
			t.Errorf("%s: the fallback ran %d times, want 1", name, runs)
		}
	}
}

func TestFollowDropsFallbackAfterBacklog(t *testing.T) {
	log := nodeWithTwoTopics().Log(t)
	opts := Options{Compact: true, TopicNames: new(TopicNames)}
	opts.TopicNames.Preload([]*metalog.Log{log}, nil, func() { t.Error("the fallback ran after the backlog") })

	ctx, cancel := context.WithCancel(t.Context())
	cancel() // Follow returns when it first has to wait
	sink := Sink{Out: new(strings.Builder), Flush: func() error { return nil }}
	if err := Follow(ctx, log, opts, time.Hour, sink); err != nil {
		t.Fatal(err)
	}
	opts.TopicNames.nameOrID(metadata.UUID{3})
}
