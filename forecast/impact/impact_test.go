package impact_test

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/forecast/impact"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// cluster has brokers 11 to 13, of which some are fenced, controllers 1 to 3, and a topic with one partition.
func cluster(p *metadata.PartitionRecord, configs map[string]string, fenced ...int32) *impact.Cluster {
	b := image.NewBuilder(image.Options{})
	topic := metadata.UUID{15: 9}
	records := []metadata.Record{&metadata.TopicRecord{Name: "orders", TopicId: topic}}
	for id := int32(11); id <= 13; id++ {
		r := metadata.NewRegisterBrokerRecord()
		r.BrokerId, r.Fenced = id, slices.Contains(fenced, id)
		records = append(records, r)
	}
	p.TopicId, p.Leader = topic, image.NoLeader
	if len(p.Isr) > 0 {
		p.Leader = p.Isr[0]
	}
	records = append(records, p)
	for key, value := range configs {
		records = append(records, &metadata.ConfigRecord{
			ResourceType: image.TopicConfig, ResourceName: "orders", Name: key, Value: metadata.NullString{String: value, Valid: true},
		})
	}
	for i, r := range records {
		b.Apply(&metalog.Record{Offset: int64(i), Record: r})
	}
	return &impact.Cluster{State: b.Image(), Voters: []int32{1, 2, 3}}
}

func partition(replicas, isr, elr []int32) *metadata.PartitionRecord {
	r := metadata.NewPartitionRecord()
	r.Replicas, r.Isr, r.EligibleLeaderReplicas = replicas, isr, elr
	return r
}

// What happened to real brokers in the same situations stands in TestImpact of the conformance tests.
func TestOf(t *testing.T) {
	two, three := map[string]string{impact.MinISR: "2"}, map[string]string{impact.MinISR: "3"}
	unclean := map[string]string{impact.Unclean: "true"}
	for name, c := range map[string]struct {
		replicas, isr, elr []int32
		configs            map[string]string
		fenced, down       []int32
		want               impact.Effect
		leader             int32
	}{
		"enough replicas":        {[]int32{13, 11, 12}, []int32{13, 11, 12}, nil, two, nil, []int32{13}, impact.None, 11},
		"minimum not met":        {[]int32{13, 11, 12}, []int32{13, 11, 12}, nil, three, nil, []int32{13}, impact.RefusesWrites, 11},
		"minimum above replicas": {[]int32{13, 11}, []int32{13, 11}, nil, three, nil, []int32{13}, impact.RefusesWrites, 11},
		"only replica":           {[]int32{13}, []int32{13}, nil, nil, nil, []int32{13}, impact.Offline, -1},
		"last copy":              {[]int32{12, 13}, []int32{12, 13}, nil, nil, nil, []int32{13}, impact.LastCopy, 12},
		"out of sync":            {[]int32{12, 13}, []int32{12}, nil, nil, nil, []int32{12}, impact.Offline, -1},
		"unclean":                {[]int32{12, 13}, []int32{12}, nil, unclean, nil, []int32{12}, impact.LosesRecords, 13},
		"unclean, nobody left":   {[]int32{12, 13}, []int32{12}, nil, unclean, []int32{13}, []int32{12}, impact.Offline, -1},
		"eligible leader":        {[]int32{12, 13}, []int32{12}, []int32{13}, nil, nil, []int32{12}, impact.None, 13},
		"not concerned":          {[]int32{11, 12}, []int32{11, 12}, nil, two, nil, []int32{13}, impact.None, 11},
	} {
		t.Run(name, func(t *testing.T) {
			r := cluster(partition(c.replicas, c.isr, c.elr), c.configs, c.fenced...).Of(c.down)
			var got impact.Partition
			if len(r.Partitions) > 0 {
				got = r.Partitions[0]
			}
			if got.Effect != c.want || got.Effect > impact.None && got.Leader != c.leader {
				t.Errorf("%v, leader %d; want %v, leader %d", got.Effect, got.Leader, c.want, c.leader)
			}
			if loss := c.want > impact.LastCopy; r.Loss() != loss {
				t.Errorf("Loss() = %v", r.Loss())
			}
		})
	}
}

// A file that does not set a key, such as that of a controller, does not put Kafka's default in the place of what a broker has.
func TestConfigure(t *testing.T) {
	c := cluster(partition([]int32{11, 12}, []int32{11}, nil), nil)
	c.Defaults = map[string]string{}
	for _, text := range []string{"process.roles=broker\nmin.insync.replicas=2", "process.roles=controller"} {
		c.Configure(config.Check([]byte(text), config.Options{Release: release.Newest()}).Node)
	}
	if now := c.Now(); len(now) != 1 || now[0].Effect != impact.RefusesWrites {
		t.Errorf("%+v", now)
	}
}

func TestQuorum(t *testing.T) {
	c := cluster(partition([]int32{11}, []int32{11}, nil), nil)
	if r := c.Of([]int32{3}); !r.Quorum.Majority || r.Loss() {
		t.Errorf("one of three down: %+v", r.Quorum)
	}
	if r := c.Of([]int32{2, 3}); r.Quorum.Majority || !r.Loss() {
		t.Errorf("two of three down: %+v", r.Quorum)
	}
}

// A broker that is down returns first, and the last one in sync waits for it.
func TestRolling(t *testing.T) {
	c := cluster(partition([]int32{11, 13}, []int32{11}, nil), nil, 13)
	var order []int32
	for _, s := range c.Rolling() {
		order = append(order, s.Node)
		if s.Report.Loss() {
			t.Errorf("node %d loses something: %+v", s.Node, s.Report.Partitions)
		}
	}
	if want := []int32{13, 1, 2, 3, 11, 12}; !slices.Equal(order, want) {
		t.Errorf("%v, want %v", order, want)
	}
	alone := cluster(partition([]int32{11}, []int32{11}, nil), nil).Rolling()
	if last := alone[len(alone)-1]; last.Node != 11 || !last.Report.Loss() {
		t.Errorf("the only replica goes last, and is offline meanwhile: %+v", last)
	}
}

// TestNext: nobody may stop while anything is missing; then brokers and followers go first, the least loss before a greater one.
func TestNext(t *testing.T) {
	whole := func() *impact.Cluster { return cluster(partition([]int32{11, 12}, []int32{11, 12}, nil), nil) }
	behind := cluster(partition([]int32{11, 12}, []int32{11}, nil), nil)
	silent := whole()
	silent.Silent = []int32{3}
	gone := cluster(partition([]int32{11, 12}, []int32{11, 12}, nil), nil, 13) // nothing is on broker 13
	removed := whole()
	removed.State.Controllers[4], removed.Silent = &image.Controller{ID: 4}, []int32{4}
	alone := cluster(partition([]int32{11}, []int32{11}, nil), nil)
	for name, c := range map[string]struct {
		cluster *impact.Cluster
		done    []int32
		next    []int32
		says    string
	}{
		"a controller first":   {whole(), nil, []int32{1}, "node 1 (controller) next"},
		"the next":             {whole(), []int32{1, 2}, []int32{3}, "node 3"},
		"a replica is missing": {behind, nil, nil, "broker 12 is not in the ISR of 1 partition"},
		"a voter is silent":    {silent, nil, nil, "node 3 is down"},
		"a former controller":  {removed, []int32{1, 2, 3, 11, 12, 13}, nil, "all nodes have restarted"},
		"a broker left behind": {gone, []int32{1, 2, 3, 11, 12}, nil, "all nodes have restarted"},
		"the only replica":     {alone, []int32{1, 2, 3}, []int32{12}, "node 12"},
		"the least loss":       {alone, []int32{1, 2, 3, 12, 13}, []int32{11}, "will affect availability: 1 partition will go offline"},
	} {
		restarted := map[int32]bool{}
		for _, id := range c.done {
			restarted[id] = true
		}
		if n := c.cluster.Next(restarted, false); !slices.Equal(n.Nodes, c.next) || !strings.Contains(n.Reason, c.says) || n.Done != (c.says == "all nodes have restarted") {
			t.Errorf("%s: %v, %s", name, n.Nodes, n.Reason)
		}
	}
}

// TestParallel: the brokers of a rack restart together, unless that stops a partition.
func TestParallel(t *testing.T) {
	for racks, want := range map[string]string{"abb": "[[1] [2] [3] [11] [12 13]]", "aab": "[[1] [2] [3] [13] [11] [12]]"} {
		c := cluster(partition([]int32{11, 12}, []int32{11, 12}, nil), nil)
		for i, rack := range racks {
			c.State.Brokers[int32(11+i)].Rack = metadata.Str(string(rack))
		}
		var got [][]int32
		for _, step := range c.Parallel() {
			got = append(got, step.Nodes)
		}
		if fmt.Sprint(got) != want {
			t.Errorf("racks %s: %v, want %s", racks, got, want)
		}
	}
}

func TestRestarted(t *testing.T) {
	then, now := cluster(partition([]int32{11}, []int32{11}, nil), nil).State, cluster(partition([]int32{11}, []int32{11}, nil), nil).State
	now.Brokers[12].Incarnation = metadata.UUID{1}
	now.Controllers[1] = &image.Controller{ID: 1}
	if got := impact.Restarted(then, now); got[11] || !got[12] || !got[1] {
		t.Errorf("%v", got)
	}
}

// large has partitions with two replicas that both are needed, on brokers in three racks: every broker's restart stops some.
func large(brokers, partitions int32) *impact.Cluster {
	b, topic := image.NewBuilder(image.Options{}), metadata.UUID{15: 9}
	b.Apply(&metalog.Record{Record: &metadata.TopicRecord{Name: "orders", TopicId: topic}})
	for id := range brokers {
		b.Apply(&metalog.Record{Record: &metadata.RegisterBrokerRecord{BrokerId: id, Rack: metadata.Str(fmt.Sprint(id % 3))}})
	}
	for id := range partitions {
		replicas := []int32{id % brokers, (id + 1) % brokers}
		p := partition(replicas, replicas, nil)
		p.TopicId, p.PartitionId, p.Leader = topic, id, replicas[0]
		b.Apply(&metalog.Record{Record: p})
	}
	return &impact.Cluster{State: b.Image(), Defaults: map[string]string{impact.MinISR: "2"}}
}

// Where every step loses something, the plan is that of asking for each next step, for a small part of the work.
func TestParallelPredictsOnce(t *testing.T) {
	c := large(60, 1000)
	var steps []*impact.Next
	planning := testing.AllocsPerRun(1, func() { steps = c.Parallel() })
	asking := testing.AllocsPerRun(1, func() {
		restarted := map[int32]bool{}
		for i, step := range steps {
			want := c.Next(restarted, true)
			if one := c.Next(restarted, false); len(one.Report.Partitions) < len(want.Report.Partitions) {
				want = one
			}
			if !reflect.DeepEqual(step, want) {
				t.Fatalf("step %d is %s, want %s", i, step.Reason, want.Reason)
			}
			restarted[step.Nodes[0]] = true
		}
	})
	if len(steps) != 60 || planning > asking/3 {
		t.Errorf("%d steps with %.0f allocations; asking for each takes %.0f", len(steps), planning, asking)
	}
}

func BenchmarkParallel(b *testing.B) {
	c := large(60, 100_000)
	for b.Loop() {
		c.Parallel()
	}
}
