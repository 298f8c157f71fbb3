package recovery

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/diagnose/check/replicadiff"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// labTopicID is the ID of the topic t.
var labTopicID = metadata.UUID{0: 1, 15: 77}

// diskOf returns the ID of a broker's log directory with the given index.
func diskOf(broker int32, disk int) metadata.UUID {
	return metadata.UUID{0: 9, 14: byte(disk) + 1, 15: byte(broker)}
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
	part := metadata.NewPartitionRecord()
	part.TopicId = labTopicID
	part.PartitionId = 0
	part.Replicas = []int32{2, 4, 5, 1}
	part.Isr = []int32{2}
	part.Leader = 2
	part.LeaderEpoch = 3

	voter := newNode(1).elect(1, 1, 1, 2, 3).addVoterSet(1, 1, 2, 3)
	voter.registerBrokers(brokersUnfenced, 1, 2, 3, 4, 5, 6)
	voter.add(1, &metadata.TopicRecord{Name: "t", TopicId: labTopicID})
	voter.add(1, part).setQuorumState(1, 1, noNode)

	planWithDisksOf := func(t *testing.T, brokers ...int32) *Plan {
		t.Helper()
		var dirs []*facts.Directory
		for _, id := range brokers {
			dirs = append(dirs, collectDirectory(t, fmt.Sprint(id), brokerFiles(id, 1)))
		}
		opts := Options{Dead: []int32{2, 3}, Node: defaultSeedNode}
		opts.Inventories = inventoriesOf(dirs...)
		return mustPlan(t, opts, voter)
	}

	t.Run("broker 5 is not examined", func(t *testing.T) {
		p := planWithDisksOf(t, 1, 4)
		if err := p.CheckApplicable(p.Hash, Consent{DataLoss: true, UnseenBrokers: true}); err == nil {
			t.Error("CheckApplicable succeeded, want an error")
		}
		if want := "t-0 (survives on brokers 4, 5 and 1)"; !strings.Contains(PlanText(p), want) {
			t.Errorf("the plan lacks %q:\n%s", want, PlanText(p))
		}
	})

	t.Run("all survivors are examined", func(t *testing.T) {
		p := planWithDisksOf(t, 1, 4, 5)
		got := p.Replicas.Stale[0]
		if got.Leader != 5 {
			t.Errorf("leader = %d, want 5", got.Leader)
		}
		wantFirst := replicadiff.ReplicaEnd{Broker: 5, LeaderEpoch: 3, EndOffset: 12} // 7 + 5 records; see brokerFiles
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
		if want := "t-0 (new leader: broker 5)"; !strings.Contains(PlanText(p), want) {
			t.Errorf("the plan lacks %q:\n%s", want, PlanText(p))
		}
	})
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

	// Partition t-0 is on the first disk of each broker, and t-1 is on the second.
	n.add(1, &metadata.TopicRecord{Name: "t", TopicId: labTopicID})
	for disk := range 2 {
		part := metadata.NewPartitionRecord()
		part.TopicId = labTopicID
		part.PartitionId = int32(disk)
		part.Replicas = []int32{2, 1, 3}
		part.Isr = []int32{2, 3}
		part.Leader = 2
		part.Directories = []metadata.UUID{diskOf(2, disk), diskOf(1, disk), diskOf(3, disk)}
		n.addLatestVersion(1, part)
	}

	properties := fmt.Sprintf("version=1\nnode.id=2\ncluster.id=%s\ndirectory.id=%s\n", labCluster, diskOf(2, 1))
	survivingDir := collectDirectory(t, "left", fstest.MapFS{
		"meta.properties":              {Data: []byte(properties)},
		"t-1/partition.metadata":       topicIDFile(labTopicID),
		"t-1/00000000000000000000.log": {Data: (&node{}).addNoOps(0, 7).log},
	})

	opts := Options{
		Dead:        []int32{2, 3},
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
	opts := Options{Dead: []int32{2, 3}, Node: defaultSeedNode}
	plan := mustPlan(t, opts, logWithControlledShutdown())
	after := recoveredPartition(t, plan, 0)

	if plan.RequiredConsent().DataLoss {
		t.Error("RequiredConsent().DataLoss = true, want false")
	}
	if !plan.TopicData.HasLoss("out-of-sync") {
		t.Errorf("losses = %v, want the cause out-of-sync", plan.TopicData.Losses)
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

	opts := Options{Dead: []int32{2, 3}, Node: defaultSeedNode}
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

// TestDeadBrokersCanLeadFromNewDisks checks that a partition without any surviving replica does
// not refer to the lost disks, from which Kafka would not elect a leader.
func TestDeadBrokersCanLeadFromNewDisks(t *testing.T) {
	n := newNode(1).elect(1, 1, 1, 2, 3)
	n.add(1, &metadata.TopicRecord{Name: "t", TopicId: labTopicID})
	part := metadata.NewPartitionRecord()
	part.TopicId = labTopicID
	part.PartitionId = 0
	part.Replicas = []int32{2, 3}
	part.Isr = []int32{2, 3}
	part.Leader = 2
	part.Directories = []metadata.UUID{diskOf(2, 0), diskOf(3, 0)}
	n.addLatestVersion(1, part)

	after := recoveredPartition(t, mustPlan(t, withoutVoters2And3, n), 0)
	for _, dir := range after.Directories {
		if dir != clusterid.Zero {
			t.Errorf("directories of t-0 = %v, want none of the lost disks", after.Directories)
		}
	}
}
