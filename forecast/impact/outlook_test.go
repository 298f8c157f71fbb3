package impact

import (
	"reflect"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// TestOutlook: what it says of each node, after any restarts, is what a look at all partitions says.
func TestOutlook(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		b, offset := image.NewBuilder(image.Options{}), int64(0)
		apply := func(r metadata.Record) {
			b.Apply(&metalog.Record{Offset: offset, Record: r})
			offset++
		}
		brokers := rapid.IntRange(1, 5).Draw(t, "brokers")
		for id := range int32(brokers) {
			r := metadata.NewRegisterBrokerRecord()
			r.BrokerId, r.Fenced = id, rapid.IntRange(0, 3).Draw(t, "fenced") == 0
			apply(r)
		}
		topic := metadata.UUID{15: 1}
		apply(&metadata.TopicRecord{Name: "t", TopicId: topic})
		for _, key := range []string{MinISR, Unclean} {
			if value := rapid.SampledFrom([]string{"", "1", "2", "true"}).Draw(t, key); value != "" {
				apply(&metadata.ConfigRecord{ResourceType: image.TopicConfig, ResourceName: "t", Name: key, Value: metadata.NullString{String: value, Valid: true}})
			}
		}
		all := []int32{}
		for id := range int32(brokers) {
			all = append(all, id)
		}
		for p := range int32(rapid.IntRange(1, 6).Draw(t, "partitions")) {
			r := metadata.NewPartitionRecord()
			r.PartitionId, r.TopicId = p, topic
			r.Replicas = rapid.Permutation(all).Draw(t, "replicas")[:rapid.IntRange(1, brokers).Draw(t, "factor")]
			r.Isr = slices.Clone(r.Replicas)[:rapid.IntRange(0, len(r.Replicas)).Draw(t, "in sync")]
			if r.Leader = image.NoLeader; len(r.Isr) > 0 {
				r.Leader = r.Isr[0]
			}
			apply(r)
		}
		c := &Cluster{State: b.Image(), Voters: []int32{0, 7}, Silent: rapid.SliceOfNDistinct(rapid.SampledFrom(all), 0, 1, rapid.ID).Draw(t, "silent")}
		o := c.outlook()
		for _, node := range rapid.Permutation(all).Draw(t, "order") {
			for _, s := range c.Nodes() {
				got, want := o.without(s.Node, false).report(), c.Of([]int32{s.Node})
				if harmless := o.without(s.Node, true).report(); harmless.Loss() != want.Loss() || !want.Loss() && !reflect.DeepEqual(harmless, got) {
					t.Fatalf("node %d after %v is harmless:\n%+v, want\n%+v", s.Node, c.restarted, harmless, got)
				}
				got.Assumed, want.Assumed = nil, nil // Of also names settings of partitions that this node does not have
				if !reflect.DeepEqual(got, want) {
					t.Fatalf("node %d after %v:\n%+v, want\n%+v", s.Node, c.restarted, got, want)
				}
			}
			c.restarted = append(c.restarted, node)
			o.restart(node)
		}
	})
}
