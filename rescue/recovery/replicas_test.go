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
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/rescue/reconcile"
)

// labTopicID is the ID of the topic t.
var labTopicID = metadata.UUID{0: 1, 15: 77}

// diskOf returns the ID of a broker's log directory with the given index.
func diskOf(broker int32, disk int) metadata.UUID {
	return metadata.UUID{0: 9, 14: byte(disk) + 1, 15: byte(broker)}
}

// maxDrawnPartitions is the most partitions that drawCluster gives topic t.
const maxDrawnPartitions = 12

// drawCluster draws the log of a cluster of combined nodes with IDs 1 to brokers, each
// with two log directories. dynamic selects a dynamic quorum, and elr enables eligible
// leader replicas.
func drawCluster(t *rapid.T, brokers int32, dynamic, elr bool) *node {
	n := newNode(1)
	voters := []int32{1, 2, 3}
	n.elect(1, 1, voters...)
	if dynamic {
		n.addVoterSet(1, voters...)
	}

	n.add(1,
		&metadata.FeatureLevelRecord{
			Name:         image.MetadataVersionFeature,
			FeatureLevel: release.Newest().LatestMetadataVersion().Level,
		})
	if elr {
		n.add(1, &metadata.FeatureLevelRecord{Name: "eligible.leader.replicas.version", FeatureLevel: 1})
	}

	var all []int32
	for id := int32(1); id <= brokers; id++ {
		all = append(all, id)
		r := metadata.NewRegisterBrokerRecord()
		r.BrokerId = id
		r.BrokerEpoch = n.next
		r.IncarnationId = metadata.UUID{15: byte(id)}
		r.LogDirs = []metadata.UUID{diskOf(id, 0), diskOf(id, 1)}
		r.Fenced = rapid.IntRange(0, 5).Draw(t, "fenced") == 0
		n.addLatestVersion(1, r)
	}

	topic := labTopicID
	n.add(1, &metadata.TopicRecord{Name: "t", TopicId: topic})
	for i := range rapid.IntRange(1, maxDrawnPartitions).Draw(t, "partitions") {
		n.addLatestVersion(1, drawPartition(t, topic, int32(i), all, elr))
	}
	if rapid.IntRange(0, 4).Draw(t, "transaction") == 0 {
		n.add(1, &metadata.BeginTransactionRecord{})
		n.add(1, &metadata.TopicRecord{Name: "half", TopicId: metadata.UUID{0: 1, 15: 78}})
	}
	if dynamic {
		return n.setQuorumState(1, 1, noNode)
	}
	return n.setQuorumState(1, 1, noNode, voters...)
}

// drawPartition draws the replicas, ISR, ELR and leader of a partition.
func drawPartition(t *rapid.T, topic metadata.UUID, id int32, brokers []int32, elr bool) *metadata.PartitionRecord {
	r := metadata.NewPartitionRecord()
	r.TopicId = topic
	r.PartitionId = id
	r.LeaderEpoch = 3
	r.PartitionEpoch = 5
	shuffled := rapid.Permutation(brokers).Draw(t, "replicas")
	replicationFactor := rapid.IntRange(1, len(brokers)).Draw(t, "factor")
	r.Replicas = shuffled[:replicationFactor]

	isrSize := rapid.IntRange(0, len(r.Replicas)).Draw(t, "in sync")
	if !elr {
		isrSize = max(isrSize, 1) // without ELR, the ISR is never empty
	}

	r.Isr = append([]int32{}, r.Replicas[:isrSize]...)
	if elr && isrSize < len(r.Replicas) {
		eligible := rapid.IntRange(0, len(r.Replicas)-isrSize).Draw(t, "eligible")
		r.EligibleLeaderReplicas = append([]int32{}, r.Replicas[isrSize:isrSize+eligible]...)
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

// brokerFiles returns a log directory with replicas of topic t. A broker with a higher ID
// has longer replicas, but those of broker 4 end in an earlier leader epoch.
func brokerFiles(broker int32, partitions int) fstest.MapFS {
	files := newNode(broker).files
	epoch := int32(3)
	if broker == 4 {
		epoch = 2
	}

	// Each replica has two segments. The second one ends with an incomplete batch.
	const secondBase = 7
	firstSegment := (&node{}).addNoOps(1, secondBase).log
	for part := range partitions {
		log := &node{next: secondBase}
		log.addNoOps(epoch, int(broker))
		files[fmt.Sprintf("t-%d/partition.metadata", part)] = topicIDFile(labTopicID)
		files[fmt.Sprintf("t-%d/%020d.log", part, 0)] = &fstest.MapFile{Data: firstSegment}
		files[fmt.Sprintf("t-%d/%020d.log", part, secondBase)] = &fstest.MapFile{Data: append(log.log, "torn"...)}
	}
	return files
}

// topicIDFile returns a partition.metadata file.
func topicIDFile(id clusterid.ID) *fstest.MapFile {
	return &fstest.MapFile{Data: []byte("version: 0\ntopic_id: " + id.String())}
}

// TestFurthestSurvivorLeads checks that the most advanced replica is elected if no
// in-sync replica survives, and that the plan cannot be applied until all survivors have
// been examined.
func TestFurthestSurvivorLeads(t *testing.T) {
	n := newNode(1).elect(1, 1, 1, 2, 3).addVoterSet(1, 1, 2, 3)
	for id := int32(1); id <= 6; id++ {
		r := metadata.NewRegisterBrokerRecord()
		r.BrokerId = id
		r.Fenced = false
		n.addLatestVersion(1, r)
	}

	topic := labTopicID
	n.add(1, &metadata.TopicRecord{Name: "t", TopicId: topic})
	part := metadata.NewPartitionRecord()
	part.TopicId = topic
	part.PartitionId = 0
	part.Replicas = []int32{2, 4, 5, 1}
	part.Isr = []int32{2}
	part.Leader = 2
	part.LeaderEpoch = 3
	n.add(1, part).setQuorumState(1, 1, noNode)

	dirs := []*collect.Directory{
		collectDirectory(t, "1", brokerFiles(1, 1)),
		collectDirectory(t, "4", brokerFiles(4, 1)),
	}
	opts := Options{Dead: []int32{2, 3}, Standalone: true, Node: defaultSeedNode, Inventories: inventoriesOf(dirs...)}
	p := mustPlan(t, opts, n)
	err := p.CheckApplicable(p.Hash, Consent{DataLoss: true, UnseenBrokers: true})
	if err == nil {
		t.Error("CheckApplicable succeeded, want an error because broker 5 was not examined")
	}
	if want := "t-0 (survives on brokers 4, 5 and 1)"; !strings.Contains(Text(p), want) {
		t.Errorf("the plan lacks %q:\n%s", want, Text(p))
	}

	opts.Inventories = inventoriesOf(append(dirs, collectDirectory(t, "5", brokerFiles(5, 1)))...)
	p = mustPlan(t, opts, n)
	got := p.Replicas.Stale[0]
	if got.Leader != 5 {
		t.Errorf("leader = %d, want 5", got.Leader)
	}
	wantFirst := disks.ReplicaEnd{Broker: 5, LeaderEpoch: 3, EndOffset: 12} // 7 + 5 records; see brokerFiles
	if got.Ends[0] != wantFirst {
		t.Errorf("most advanced replica = %+v, want %+v", got.Ends[0], wantFirst)
	}
	if got.Ends[2].Broker != 4 {
		t.Errorf("broker of the least advanced replica = %d, want 4", got.Ends[2].Broker)
	}
	if !p.LosesData() {
		t.Error("LosesData() = false, want true")
	}
	if !p.RequiredConsent().DataLoss {
		t.Error("RequiredConsent().DataLoss = false, want true")
	}
	if want := "t-0 (new leader: broker 5)"; !strings.Contains(Text(p), want) {
		t.Errorf("the plan lacks %q:\n%s", want, Text(p))
	}
}

// equalReplicas returns the inventories of the surviving brokers of topic t. Every replica that
// is not lost is a clone of one in template, so none is ahead of another.
func equalReplicas(template *collect.Directory, state *image.Image, opts *Options, running bool) []reconcile.Inventory {
	var inventories []reconcile.Inventory
	for _, id := range sliceutil.SortedKeys(state.Brokers) {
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

// TestNoLostReplicaLeads checks, for random clusters and failures, that the seed (the
// recovered metadata log) never allows a lost replica to be elected while another survives.
// Kafka would truncate the survivor to match the empty replica.
func TestNoLostReplicaLeads(t *testing.T) {
	template := collectDirectory(t, "template", brokerFiles(1, maxDrawnPartitions))
	seen := map[string]int{}
	rapid.Check(t, func(rt *rapid.T) {
		brokers := int32(rapid.IntRange(3, 5).Draw(rt, "brokers"))
		n := drawCluster(rt, brokers, rapid.Bool().Draw(rt, "dynamic"), rapid.Bool().Draw(rt, "elr"))
		opts := Options{Dead: []int32{2, 3}, Standalone: true, Node: defaultSeedNode}
		if brokers > 4 && rapid.Bool().Draw(rt, "a broker dies") {
			opts.Dead = append(opts.Dead, 5)
		}
		if rapid.Bool().Draw(rt, "a disk dies") {
			opts.DeadDirectories = []clusterid.ID{diskOf(1, 0)}
		}

		before := loadImage(t, n.open(t))
		if rapid.Bool().Draw(rt, "disks are examined") {
			opts.Inventories = equalReplicas(template, before, &opts, rapid.Bool().Draw(rt, "running"))
		}
		plan, err := NewPlan(copiesOf(t, n), opts)
		if err != nil {
			rt.Fatal(err)
		}

		after := loadImage(t, seedLog(t, plan))
		for _, id := range opts.Dead {
			if !after.Brokers[id].Fenced {
				rt.Fatalf("dead broker %d is not fenced", id)
			}
		}

		old := before.Topics.ByName("t")
		for part := range after.Topics.ByName("t").Partitions() {
			oldPart, _ := old.Partition(part.ID) // the plan adds no partitions here
			kind := checkReplicas(rt, opts, plan.RequiredConsent(), &oldPart, &part)
			seen[kind]++
		}
	})

	kinds := []string{"untouched", "in sync", "eligible", "stale", "stale leads", "lost"}
	for _, kind := range kinds {
		if seen[kind] == 0 {
			t.Errorf("the case %q was never drawn; drawn cases: %v", kind, seen)
		}
	}
}

// checkReplicas checks the state of a partition in the seed against its state before the
// recovery, and returns the name of the case that it represents.
func checkReplicas(t *rapid.T, opts Options, required Consent, before, after *image.Partition) string {
	isLost := func(id int32) bool {
		i := slices.Index(before.Replicas, id)
		return slices.Contains(opts.Dead, id) || slices.Contains(opts.DeadDirectories, before.Directories[i])
	}

	survivors := func(list []int32) []int32 { return slices.DeleteFunc(slices.Clone(list), isLost) }
	state := fmt.Sprintf("%+v became %+v", *before, *after)
	mayLead := slices.Concat(after.ISR, after.ELR, after.LastKnownELR)
	hasLeader := after.Leader != image.NoLeader
	if hasLeader && !slices.Contains(after.ISR, after.Leader) {
		t.Fatalf("the leader is not in sync: %s", state)
	}
	if hasLeader && isLost(after.Leader) {
		t.Fatalf("the leader is lost: %s", state)
	}
	if len(survivors(before.Replicas)) == 0 {
		if len(mayLead) == 0 && len(before.InSync()) > 0 {
			t.Fatalf("no replica can ever be elected: %s", state)
		}
		return "lost"
	}
	if len(survivors(mayLead)) != len(mayLead) {
		t.Fatalf("a lost replica may lead: %s", state)
	}

	trusted := survivors(before.InSync())
	mayElectUncleanly := len(trusted) == 0 && required.DataLoss
	for _, id := range after.InSync() {
		if !slices.Contains(trusted, id) && !mayElectUncleanly {
			t.Fatalf("replica %d was not in sync: %s", id, state)
		}
	}

	switch {
	case len(trusted) > 0 && len(after.InSync()) != len(trusted):
		t.Fatalf("a surviving replica is no longer in sync: %s", state)
	case len(before.InSync()) == len(trusted):
		return "untouched"
	case len(survivors(before.ISR)) > 0:
		return "in sync"
	case len(trusted) > 0:
		return "eligible"
	case len(after.InSync()) > 0:
		return "stale leads"
	}
	return "stale"
}

// TestSurvivingDirectoryOfDeadNode uses a combined node that lost only the disk with its
// metadata log. The replicas on its other disk must stay in sync.
func TestSurvivingDirectoryOfDeadNode(t *testing.T) {
	n := newNode(1).elect(1, 1, 1, 2, 3).addVoterSet(1, 1, 2, 3)
	for id := int32(1); id <= 3; id++ {
		r := metadata.NewRegisterBrokerRecord()
		r.BrokerId = id
		r.Fenced = false
		r.LogDirs = []metadata.UUID{diskOf(id, 0), diskOf(id, 1)}
		n.addLatestVersion(1, r)
	}

	topic := labTopicID
	n.add(1, &metadata.TopicRecord{Name: "t", TopicId: topic})
	for disk := range 2 {
		part := metadata.NewPartitionRecord()
		part.TopicId = topic
		part.PartitionId = int32(disk)
		part.Replicas = []int32{2, 1, 3}
		part.Isr = []int32{2, 3}
		part.Leader = 2
		part.Directories = []metadata.UUID{diskOf(2, disk), diskOf(1, disk), diskOf(3, disk)}
		n.addLatestVersion(1, part)
	}

	properties := fmt.Sprintf("version=1\nnode.id=2\ncluster.id=%s\ndirectory.id=%s\n", copiesOf(t, n)[0].ClusterID,
		diskOf(2, 1))
	survivingDir := collectDirectory(t, "left", fstest.MapFS{
		"meta.properties":              {Data: []byte(properties)},
		"t-1/partition.metadata":       topicIDFile(topic),
		"t-1/00000000000000000000.log": {Data: (&node{}).addNoOps(0, 7).log},
	})

	opts := Options{
		Dead:        []int32{2, 3},
		Standalone:  true,
		Node:        defaultSeedNode,
		Inventories: inventoriesOf(survivingDir),
	}
	p := mustPlan(t, opts, n)
	after := recoveredPartition(t, p, 1)

	isOnlyT0Stale := len(p.Replicas.Stale) == 1 && p.Replicas.Stale[0].Partition == "t-0"
	if !isOnlyT0Stale {
		t.Errorf("stale partitions = %+v, want only t-0", p.Replicas.Stale)
	}
	if want := []int32{2}; !slices.Equal(after.ISR, want) {
		t.Errorf("ISR of t-1 = %v, want %v", after.ISR, want)
	}
	if node2 := p.Nodes[1]; node2.Dead {
		t.Errorf("node 2 = %+v, want it to survive", node2)
	}
	if node3 := p.Nodes[2]; !node3.Dead {
		t.Errorf("node 3 = %+v, want it to be dead", node3)
	}
}

// shutdownBrokerEpoch is the epoch of every broker in logWithControlledShutdown.
const shutdownBrokerEpoch = 5

// logWithControlledShutdown returns a log in which broker 1 has begun a controlled shutdown
// and has left the ISR of t-0 to brokers 2 and 3.
func logWithControlledShutdown() *node {
	n := newNode(1).elect(1, 1, 1, 2, 3).addVoterSet(1, 1, 2, 3)
	for id := int32(1); id <= 3; id++ {
		r := metadata.NewRegisterBrokerRecord()
		r.BrokerId = id
		r.BrokerEpoch = shutdownBrokerEpoch
		r.Fenced = false
		n.addLatestVersion(1, r)
	}

	n.add(1, &metadata.TopicRecord{Name: "t", TopicId: labTopicID})
	part := metadata.NewPartitionRecord()
	part.TopicId = labTopicID
	part.PartitionId = 0
	part.Replicas = []int32{1, 2, 3}
	part.Isr = []int32{1, 2, 3}
	part.Leader = 1
	n.add(1, part)

	stop := metadata.NewBrokerRegistrationChangeRecord()
	stop.BrokerId = 1
	stop.BrokerEpoch = shutdownBrokerEpoch
	stop.InControlledShutdown = 1
	leave := metadata.NewPartitionChangeRecord()
	leave.TopicId = labTopicID
	leave.PartitionId = 0
	leave.Isr = []int32{2, 3}
	leave.Leader = 2
	n.addLatestVersion(1, stop).add(1, leave)
	return n.setQuorumState(1, 1, noNode)
}

// TestStoppedSurvivorLeads uses a broker that left the ISR during a controlled shutdown,
// when the other replicas may already have been lost.
func TestStoppedSurvivorLeads(t *testing.T) {
	opts := Options{Dead: []int32{2, 3}, Standalone: true, Node: defaultSeedNode}
	plan := mustPlan(t, opts, logWithControlledShutdown())
	after := recoveredPartition(t, plan, 0)

	if plan.RequiredConsent().DataLoss {
		t.Error("RequiredConsent().DataLoss = true, want false")
	}
	if len(plan.Replicas.Stopped) != 1 {
		t.Errorf("number of partitions with a stopped replica = %d, want 1", len(plan.Replicas.Stopped))
	}
	if after.Leader >= 0 {
		t.Errorf("leader = %d, want none until broker 1 starts", after.Leader)
	}
	if want := []int32{1}; !slices.Equal(after.ISR, want) {
		t.Errorf("ISR = %v, want %v", after.ISR, want)
	}
}

// TestFencedSurvivorIsStale uses a broker that was fenced after its controlled shutdown. The
// other brokers were still running then, so they may have had more records.
func TestFencedSurvivorIsStale(t *testing.T) {
	fence := metadata.NewBrokerRegistrationChangeRecord()
	fence.BrokerId = 1
	fence.BrokerEpoch = shutdownBrokerEpoch
	fence.Fenced = 1

	opts := Options{Dead: []int32{2, 3}, Standalone: true, Node: defaultSeedNode}
	plan := mustPlan(t, opts, logWithControlledShutdown().addLatestVersion(1, fence))
	after := recoveredPartition(t, plan, 0)

	if !plan.RequiredConsent().DataLoss {
		t.Error("RequiredConsent().DataLoss = false, want true")
	}
	if len(plan.Replicas.Stale) != 1 {
		t.Errorf("number of stale partitions = %d, want 1", len(plan.Replicas.Stale))
	}
	if after.Recovery != image.Recovering {
		t.Errorf("leader recovery state = %v, want %v", after.Recovery, image.Recovering)
	}
}

// recoveredPartition returns a partition of topic t from the recovered metadata log.
func recoveredPartition(t *testing.T, plan *Plan, id int32) image.Partition {
	t.Helper()
	partition, ok := loadImage(t, seedLog(t, plan)).Topics.ByName("t").Partition(id)
	if !ok {
		t.Fatalf("the recovered metadata log has no partition t-%d", id)
	}
	return partition
}
