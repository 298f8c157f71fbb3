package recovery

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"pgregory.net/rapid"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/forecast/disks"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/record"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/rescue/reconcile"
)

// newest appends records as the newest release writes them.
func (n *node) newest(epoch int32, records ...metadata.Record) *node {
	versions := map[int16]int16{0: 3, 3: 2, 5: 2, 17: 2}
	var out []record.Record
	for _, r := range records {
		out = append(out, record.Record{Value: metadata.AppendFramed(nil, r, versions[r.APIKey()])})
	}
	return n.batch(epoch, 0, out...)
}

// labTopicID is the ID of the topic t.
var labTopicID = metadata.UUID{0: 1, 15: 77}

// diskOf is the ID of a log directory of a broker.
func diskOf(broker int32, disk int) metadata.UUID {
	return metadata.UUID{0: 9, 14: byte(disk) + 1, 15: byte(broker)}
}

// aCluster is the log of a random cluster of combined nodes 1 to brokers, each with two log directories.
func aCluster(t *rapid.T, brokers int32, dynamic, elr bool) *node {
	n := newNode(1)
	voters := []int32{1, 2, 3}
	n.elect(1, 1, voters...)
	if dynamic {
		n.votes(1, voters...)
	}
	n.add(1, &metadata.FeatureLevelRecord{Name: image.MetadataVersionFeature, FeatureLevel: release.Newest().LatestMetadataVersion().Level})
	if elr {
		n.add(1, &metadata.FeatureLevelRecord{Name: "eligible.leader.replicas.version", FeatureLevel: 1})
	}
	var all []int32
	for id := int32(1); id <= brokers; id++ {
		all = append(all, id)
		r := metadata.NewRegisterBrokerRecord()
		r.BrokerId, r.BrokerEpoch, r.IncarnationId, r.LogDirs = id, n.next, metadata.UUID{15: byte(id)}, []metadata.UUID{diskOf(id, 0), diskOf(id, 1)}
		r.Fenced = rapid.IntRange(0, 5).Draw(t, "fenced") == 0
		n.newest(1, r)
	}
	topic := labTopicID
	n.add(1, &metadata.TopicRecord{Name: "t", TopicId: topic})
	for i := range rapid.IntRange(1, 12).Draw(t, "partitions") {
		n.newest(1, aPartition(t, topic, int32(i), all, elr))
	}
	if rapid.IntRange(0, 4).Draw(t, "transaction") == 0 {
		n.add(1, &metadata.BeginTransactionRecord{})
		n.add(1, &metadata.TopicRecord{Name: "half", TopicId: metadata.UUID{0: 1, 15: 78}})
	}
	return n.heard(1, 1, -1, map[bool][]int32{false: voters}[dynamic]...)
}

func aPartition(t *rapid.T, topic metadata.UUID, id int32, brokers []int32, elr bool) *metadata.PartitionRecord {
	r := metadata.NewPartitionRecord()
	r.TopicId, r.PartitionId, r.LeaderEpoch, r.PartitionEpoch = topic, id, 3, 5
	r.Replicas = rapid.Permutation(brokers).Draw(t, "replicas")[:rapid.IntRange(1, len(brokers)).Draw(t, "factor")]
	split := rapid.IntRange(0, len(r.Replicas)).Draw(t, "in sync")
	if !elr {
		split = max(split, 1)
	}
	r.Isr = append([]int32{}, r.Replicas[:split]...)
	if elr && split < len(r.Replicas) {
		r.EligibleLeaderReplicas = append([]int32{}, r.Replicas[split:split+rapid.IntRange(0, len(r.Replicas)-split).Draw(t, "eligible")]...)
	}
	if len(r.Isr) > 0 {
		r.Leader = rapid.SampledFrom(r.Isr).Draw(t, "leader")
	} else if len(r.EligibleLeaderReplicas) > 0 {
		r.LastKnownElr = r.EligibleLeaderReplicas[:1]
	}
	for _, b := range r.Replicas {
		r.Directories = append(r.Directories, diskOf(b, rapid.IntRange(0, 1).Draw(t, "disk")))
	}
	return r
}

// replicasOf is a log directory of a broker. The replicas on later brokers go further, but those of broker 4 end in an earlier epoch.
func replicasOf(broker int32, partitions int) fstest.MapFS {
	files := newNode(broker).files
	epoch := int32(3)
	if broker == 4 {
		epoch = 2
	}
	for part := range partitions {
		log := &node{next: 7}
		log.noop(epoch, int(broker))
		files[fmt.Sprintf("t-%d/partition.metadata", part)] = topicIDFile(labTopicID)
		files[fmt.Sprintf("t-%d/%020d.log", part, 0)] = &fstest.MapFile{Data: (&node{}).noop(1, 7).log}
		files[fmt.Sprintf("t-%d/%020d.log", part, 7)] = &fstest.MapFile{Data: append(log.log, "torn"...)}
	}
	return files
}

func topicIDFile(id clusterid.ID) *fstest.MapFile {
	return &fstest.MapFile{Data: []byte("version: 0\ntopic_id: " + id.String())}
}

// TestFurthestSurvivorLeads has replicas that were not in sync: the one that goes furthest leads, or none.
func TestFurthestSurvivorLeads(t *testing.T) {
	n := newNode(1).elect(1, 1, 1, 2, 3).votes(1, 1, 2, 3)
	for id := int32(1); id <= 6; id++ {
		r := metadata.NewRegisterBrokerRecord()
		r.BrokerId, r.Fenced = id, false
		n.newest(1, r)
	}
	topic := labTopicID
	n.add(1, &metadata.TopicRecord{Name: "t", TopicId: topic})
	part := metadata.NewPartitionRecord()
	part.TopicId, part.PartitionId, part.Replicas, part.Isr, part.Leader = topic, 0, []int32{2, 4, 5, 1}, []int32{2}, 2
	part.LeaderEpoch = 3
	n.add(1, part).heard(1, 1, -1)

	dirs := []*collect.Directory{collected(t, "1", replicasOf(1, 1)), collected(t, "4", replicasOf(4, 1))}
	opts := Options{Dead: []int32{2, 3}, Standalone: true, Node: -1, Inventories: inventoriesOf(dirs...)}
	p := planned(t, opts, n)
	err := p.Agree(p.Hash, Consent{DataLoss: true, UnseenBrokers: true})
	if err == nil || !strings.Contains(Text(p), "t-0 (survives on brokers 4, 5 and 1)") {
		t.Errorf("replica 5 may go further, but got error %v and the plan:\n%s", err, Text(p))
	}

	opts.Inventories = inventoriesOf(append(dirs, collected(t, "5", replicasOf(5, 1)))...)
	p = planned(t, opts, n)
	got := p.Replicas.Stale[0]
	if got.Leader != 5 || got.Ends[0] != (disks.ReplicaEnd{Broker: 5, LeaderEpoch: 3, EndOffset: 12}) || got.Ends[2].Broker != 4 {
		t.Errorf("got %+v, want broker 5 first and broker 4 last", got)
	}
	if !p.LosesData() || !p.RequiredConsent().DataLoss || !strings.Contains(Text(p), "t-0 (new leader: broker 5)") {
		t.Errorf("the plan does not report the loss:\n%s", Text(p))
	}
}

// equalReplicas returns the inventories of the surviving brokers of topic t. Every replica that
// is not lost is a clone of one in template, so none is ahead of another.
func equalReplicas(template *collect.Directory, state *image.Image, opts *Options, running bool) []reconcile.Inventory {
	var inventories []reconcile.Inventory
	for _, id := range sortedKeys(state.Brokers) {
		for _, directoryID := range state.Brokers[id].Directories {
			if slices.Contains(opts.Dead, id) || slices.Contains(opts.DeadDirectories, directoryID) {
				continue
			}

			contents := &collect.Contents{}
			for _, replica := range template.Contents.Value.Replicas {
				partition, exists := state.Topics.ByName("t").Partition(replica.Partition)
				if exists && slices.Contains(partition.Directories, directoryID) {
					contents.Replicas = append(contents.Replicas, replica)
				}
			}

			dir := *template
			dir.Path = directoryID.String()
			dir.Meta.Value.NodeID = &id
			dir.Meta.Value.DirectoryID = &directoryID
			dir.Contents = collect.Observe(contents)
			inventories = reconcile.AddDirectory(inventories, &dir, running)
		}
	}
	return inventories
}

// TestNoLostReplicaLeads draws clusters and disasters. In the metadata of the seed no replica that is lost may become a leader while one
// survives: Kafka would truncate the survivor to the empty one.
func TestNoLostReplicaLeads(t *testing.T) {
	template := collected(t, "template", replicasOf(1, 12))
	seen := map[string]int{}
	rapid.Check(t, func(rt *rapid.T) {
		brokers := int32(rapid.IntRange(3, 5).Draw(rt, "brokers"))
		n := aCluster(rt, brokers, rapid.Bool().Draw(rt, "dynamic"), rapid.Bool().Draw(rt, "elr"))
		opts := Options{Dead: []int32{2, 3}, Standalone: true, Node: -1}
		if brokers > 4 && rapid.Bool().Draw(rt, "a broker dies") {
			opts.Dead = append(opts.Dead, 5)
		}
		if rapid.Bool().Draw(rt, "a disk dies") {
			opts.DeadDirectories = []clusterid.ID{diskOf(1, 0)}
		}
		before := load(t, n.open(t))
		if rapid.Bool().Draw(rt, "disks are examined") {
			opts.Inventories = equalReplicas(template, before, &opts, rapid.Bool().Draw(rt, "running"))
		}
		plan, err := NewPlan(copiesOf(t, n), opts)
		if err != nil {
			rt.Fatal(err)
		}
		after := load(t, madeLog(t, plan))
		for _, id := range opts.Dead {
			if !after.Brokers[id].Fenced {
				rt.Fatalf("dead broker %d is not fenced", id)
			}
		}
		old := before.Topics.ByName("t")
		for part := range after.Topics.ByName("t").Partitions() {
			was, _ := old.Partition(part.ID)
			seen[checkReplicas(rt, opts, plan.RequiredConsent(), &was, &part)]++
		}
	})
	for _, one := range []string{"untouched", "in sync", "eligible", "stale", "stale leads", "lost"} {
		if seen[one] == 0 {
			t.Errorf("never seen: %s of %v", one, seen)
		}
	}
}

// checkReplicas fails unless the partition of the seed is what the surviving replicas allow, and names the case.
func checkReplicas(t *rapid.T, opts Options, required Consent, was, is *image.Partition) string {
	gone := func(id int32) bool {
		i := slices.Index(was.Replicas, id)
		return slices.Contains(opts.Dead, id) || slices.Contains(opts.DeadDirectories, was.Directories[i])
	}
	alive := func(list []int32) []int32 { return slices.DeleteFunc(slices.Clone(list), gone) }
	state := fmt.Sprintf("%+v became %+v", *was, *is)
	mayLead := slices.Concat(is.ISR, is.ELR, is.LastKnownELR)
	if is.Leader >= 0 && (!slices.Contains(is.ISR, is.Leader) || gone(is.Leader)) {
		t.Fatalf("the leader is lost, or not in sync: %s", state)
	}
	if len(alive(was.Replicas)) == 0 {
		if len(mayLead) == 0 && len(was.InSync()) > 0 {
			t.Fatalf("nobody can ever lead: %s", state)
		}
		return "lost"
	}
	if len(alive(mayLead)) != len(mayLead) {
		t.Fatalf("a lost replica may lead: %s", state)
	}
	trusted := alive(was.InSync())
	for _, id := range is.InSync() {
		if !slices.Contains(trusted, id) && (len(trusted) > 0 || !required.DataLoss) {
			t.Fatalf("replica %d was not in sync: %s", id, state)
		}
	}
	switch {
	case len(trusted) > 0 && len(is.InSync()) != len(trusted):
		t.Fatalf("a surviving replica is no longer in sync: %s", state)
	case len(was.InSync()) == len(trusted):
		return "untouched"
	case len(alive(was.ISR)) > 0:
		return "in sync"
	case len(trusted) > 0:
		return "eligible"
	case len(is.InSync()) > 0:
		return "stale leads"
	}
	return "stale"
}

// TestDirectoryOfDeadNode has combined nodes that lost the disk with their metadata log, and no other. What that holds stays in sync.
func TestDirectoryOfDeadNode(t *testing.T) {
	n := newNode(1).elect(1, 1, 1, 2, 3).votes(1, 1, 2, 3)
	for id := int32(1); id <= 3; id++ {
		r := metadata.NewRegisterBrokerRecord()
		r.BrokerId, r.Fenced, r.LogDirs = id, false, []metadata.UUID{diskOf(id, 0), diskOf(id, 1)}
		n.newest(1, r)
	}
	topic := labTopicID
	n.add(1, &metadata.TopicRecord{Name: "t", TopicId: topic})
	for disk := range 2 {
		part := metadata.NewPartitionRecord()
		part.TopicId, part.PartitionId, part.Replicas, part.Isr, part.Leader = topic, int32(disk), []int32{2, 1, 3}, []int32{2, 3}, 2
		part.Directories = []metadata.UUID{diskOf(2, disk), diskOf(1, disk), diskOf(3, disk)}
		n.newest(1, part)
	}
	properties := fmt.Sprintf("version=1\nnode.id=2\ncluster.id=%s\ndirectory.id=%s\n", copiesOf(t, n)[0].ClusterID, diskOf(2, 1))
	left := collected(t, "left", fstest.MapFS{
		"meta.properties":              {Data: []byte(properties)},
		"t-1/partition.metadata":       topicIDFile(topic),
		"t-1/00000000000000000000.log": {Data: (&node{}).noop(0, 7).log},
	})
	p := planned(t, Options{Dead: []int32{2, 3}, Standalone: true, Node: -1, Inventories: inventoriesOf(left)}, n)
	is, _ := load(t, madeLog(t, p)).Topics.ByName("t").Partition(1)
	if len(p.Replicas.Stale) != 1 || p.Replicas.Stale[0].Partition != "t-0" || !slices.Equal(is.ISR, []int32{2}) || p.Nodes[1].Dead || !p.Nodes[2].Dead {
		t.Errorf("%+v, %+v, %+v", p.Replicas, is, p.Nodes)
	}
}

// TestStoppedSurvivorLeads has a node that was stopped when the others were gone already: it left the in-sync replicas for the dead. When
// they confirmed that it may go, they lived, and had records without it.
func TestStoppedSurvivorLeads(t *testing.T) {
	for _, confirmed := range []bool{false, true} {
		n := newNode(1).elect(1, 1, 1, 2, 3).votes(1, 1, 2, 3)
		for id := int32(1); id <= 3; id++ {
			r := metadata.NewRegisterBrokerRecord()
			r.BrokerId, r.BrokerEpoch, r.Fenced = id, 5, false
			n.newest(1, r)
		}
		topic := labTopicID
		n.add(1, &metadata.TopicRecord{Name: "t", TopicId: topic})
		part := metadata.NewPartitionRecord()
		part.TopicId, part.PartitionId, part.Replicas, part.Isr, part.Leader = topic, 0, []int32{1, 2, 3}, []int32{1, 2, 3}, 1
		n.add(1, part)
		stop := metadata.NewBrokerRegistrationChangeRecord()
		stop.BrokerId, stop.BrokerEpoch, stop.InControlledShutdown = 1, 5, 1
		leave := metadata.NewPartitionChangeRecord()
		leave.TopicId, leave.PartitionId, leave.Isr, leave.Leader = topic, 0, []int32{2, 3}, 2
		n.newest(1, stop).add(1, leave)
		if confirmed {
			fence := metadata.NewBrokerRegistrationChangeRecord()
			fence.BrokerId, fence.BrokerEpoch, fence.Fenced = 1, 5, 1
			n.newest(1, fence)
		}
		p := planned(t, Options{Dead: []int32{2, 3}, Standalone: true, Node: -1}, n.heard(1, 1, -1))
		is, _ := load(t, madeLog(t, p)).Topics.ByName("t").Partition(0)
		if p.RequiredConsent().DataLoss != confirmed {
			t.Errorf("confirmed is %v, but the plan requires %+v", confirmed, p.RequiredConsent())
		}
		if confirmed && (len(p.Replicas.Stale) != 1 || is.Recovery != image.Recovering) {
			t.Errorf("the election of an out-of-sync replica is not marked as unclean: %+v, %+v", p.Replicas, is)
		}
		if !confirmed && (len(p.Replicas.Stopped) != 1 || is.Leader >= 0 || !slices.Equal(is.ISR, []int32{1})) {
			t.Errorf("the replica that was stopped will not lead: %+v, %+v", p.Replicas, is)
		}
	}
}
