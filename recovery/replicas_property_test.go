package recovery

import (
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/recovery/reconcile"
	"github.com/kraftctl/kraftctl/testkit/seeded"
)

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

	n.add(1, &metadata.TopicRecord{Name: "t", TopicId: labTopicID})
	for i := range rapid.IntRange(1, maxDrawnPartitions).Draw(t, "partitions") {
		n.addLatestVersion(1, drawPartition(t, labTopicID, int32(i), all, elr))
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

// equalReplicas returns the inventories of the surviving brokers of topic t. Every replica that
// is not lost is a clone of one in template, so none is ahead of another.
func equalReplicas(template *facts.Directory, state *image.Image, opts *Options, running bool) []reconcile.Inventory {
	var inventories []reconcile.Inventory
	for _, id := range sliceutil.SortedKeys(state.Brokers) {
		for _, directoryID := range state.Brokers[id].Directories {
			if slices.Contains(opts.Dead, id) || slices.Contains(opts.DeadDirectories, directoryID) {
				continue
			}

			var replicas []facts.Replica
			for replica := range template.Contents.Value.Replicas.All() {
				partition, exists := state.Topics.ByName("t").Partition(replica.Partition)
				if exists && slices.Contains(partition.Directories, directoryID) {
					replicas = append(replicas, replica)
				}
			}
			contents := &facts.Contents{Replicas: facts.NewReplicaList(replicas...)}

			dir := *template
			dir.Path = directoryID.String()
			dir.Meta.Value.NodeID = &id
			dir.Meta.Value.DirectoryID = &directoryID
			dir.Contents = facts.Observe(contents)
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
	seen := map[partitionCase]int{}
	seeded.Check(t, 1, func(rt *rapid.T) {
		brokers := int32(rapid.IntRange(3, 5).Draw(rt, "brokers"))
		n := drawCluster(rt, brokers, rapid.Bool().Draw(rt, "dynamic"), rapid.Bool().Draw(rt, "elr"))
		opts := Options{Dead: []int32{2, 3}, Node: defaultSeedNode}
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

		checkSeedSnapshot(t, plan)
		after := loadImage(t, seedLog(t, plan))
		for _, id := range opts.Dead {
			if !after.Brokers[id].Fenced {
				rt.Fatalf("dead broker %d is not fenced", id)
			}
		}

		old := before.Topics.ByName("t")
		for part := range after.Topics.ByName("t").Partitions() {
			oldPart, _ := old.Partition(part.ID) // the plan adds no partitions here
			drawn := checkReplicas(rt, opts, plan.RequiredConsent(), &oldPart, &part)
			seen[drawn]++
		}
	})

	cases := []partitionCase{noInSyncLost, isrSurvives, onlyELRSurvives, staleLeads, staleUndecided, allReplicasLost}
	for _, want := range cases {
		if seen[want] == 0 {
			t.Errorf("the case %q was never drawn; drawn cases: %v", want, seen)
		}
	}
}

// partitionCase describes which replicas of a partition survive a drawn failure.
type partitionCase string

const (
	noInSyncLost    partitionCase = "no in-sync replica is lost"
	isrSurvives     partitionCase = "part of the ISR survives"
	onlyELRSurvives partitionCase = "only eligible leader replicas survive"
	staleLeads      partitionCase = "an out-of-sync replica becomes leader"
	staleUndecided  partitionCase = "no out-of-sync replica is chosen"
	allReplicasLost partitionCase = "all replicas are lost"
)

// checkReplicas checks the state of a partition in the seed against its state before the
// recovery, and returns the case that the partition represents.
func checkReplicas(t *rapid.T, opts Options, required Consent, before, after *image.Partition) partitionCase {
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
		return allReplicasLost
	}
	if len(survivors(mayLead)) != len(mayLead) {
		t.Fatalf("a lost replica may lead: %s", state)
	}

	inSyncSurvivors := survivors(before.InSync())
	mayElectUncleanly := len(inSyncSurvivors) == 0 && required.DataLoss
	for _, id := range after.InSync() {
		if !slices.Contains(inSyncSurvivors, id) && !mayElectUncleanly {
			t.Fatalf("replica %d was not in sync: %s", id, state)
		}
	}

	if len(inSyncSurvivors) > 0 && len(after.InSync()) != len(inSyncSurvivors) {
		t.Fatalf("a surviving replica is no longer in sync: %s", state)
	}

	switch {
	case len(before.InSync()) == len(inSyncSurvivors):
		return noInSyncLost
	case len(survivors(before.ISR)) > 0:
		return isrSurvives
	case len(inSyncSurvivors) > 0:
		return onlyELRSurvives
	case len(after.InSync()) > 0:
		return staleLeads
	default:
		return staleUndecided
	}
}
