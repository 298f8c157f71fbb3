// This file chooses between the IDs of a topic that was deleted and created again. A broker that was
// down at the time still has replicas with the older ID, which the newer ID "supersedes".

package reconcile

import (
	"cmp"
	"slices"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// Recreation describes a topic whose name is on the disks with two IDs.
type Recreation struct {
	Topic      string  `json:"topic"`
	TopicID    string  `json:"topicId"`    // the ID that is kept
	OldID      string  `json:"oldTopicId"` // the ID that is given up
	OldBrokers []int32 `json:"oldNodeIds"` // the brokers that have replicas with OldID

	oldID clusterid.ID
}

// findRecreations returns the IDs to give up, sorted by topic name. It returns an error if the disks do
// not show which ID is the newest.
func (c *cluster) findRecreations() ([]Recreation, error) {
	conflicts := c.findNameConflicts()
	if len(conflicts) == 0 {
		return nil, nil
	}
	ages, err := c.readTopicAges(conflicts)
	if err != nil {
		return nil, err
	}

	var recreations []Recreation
	for _, name := range sliceutil.SortedKeys(conflicts) {
		ids := conflicts[name]
		slices.SortFunc(ids, func(a, b clusterid.ID) int { return cmp.Compare(a.String(), b.String()) })
		newest := slices.MaxFunc(ids, ages.compare)
		for _, id := range ids {
			if id == newest {
				continue
			}

			// Clients may be writing to the replica of a running broker.
			brokers := c.brokersOfTopic(id)
			isInUse := slices.ContainsFunc(brokers, func(id int32) bool { return c.broker(id).isRunning })
			if isInUse || ages.compare(newest, id) <= 0 {
				return nil, c.twoIDsError(name, id, newest)
			}
			recreations = append(recreations,
				Recreation{Topic: name, TopicID: newest.String(), OldID: id.String(), OldBrokers: brokers, oldID: id})
		}
	}
	return recreations, nil
}

// findNameConflicts returns the IDs of each topic name that has replicas with several IDs, unless the
// metadata already shows which of them were deleted.
func (c *cluster) findNameConflicts() map[string][]clusterid.ID {
	if c.in.MetadataIsComplete {
		return nil
	}
	topics := &c.in.Metadata.Topics
	idsByName := map[string][]clusterid.ID{}
	for id, indexed := range c.index.topics {
		if topics.ByID(id) == nil && !c.deletedTopics[id] {
			idsByName[indexed.name] = append(idsByName[indexed.name], id)
		}
	}
	for name, ids := range idsByName {
		if known := topics.ByName(name); known != nil && c.index.topics[known.ID] != nil {
			idsByName[name] = append(ids, known.ID)
		} else if len(ids) == 1 {
			delete(idsByName, name)
		}
	}
	return idsByName
}

// topicAges is the evidence of the order in which topics were created. Topic IDs are random.
type topicAges struct {
	*cluster
	// hasLaterEpoch has each pair of brokers in which the first has seen a later leader epoch than the
	// second, in any partition.
	hasLaterEpoch map[[2]int32]bool
	// firstTimes has the timestamp of a topic's oldest record, if it is known.
	firstTimes map[clusterid.ID]int64
}

func (c *cluster) readTopicAges(conflicts map[string][]clusterid.ID) (*topicAges, error) {
	ages := &topicAges{cluster: c, hasLaterEpoch: map[[2]int32]bool{}, firstTimes: map[clusterid.ID]int64{}}
	for id := range c.index.topics {
		for _, number := range c.index.numbersOf(id) {
			ages.compareEpochs(c.index.replicasOf(metadata.TopicIDPartition{TopicID: id, Partition: number}))
		}
	}

	for _, dir := range c.index.directories {
		loaded, err := dir.Load()
		if err != nil {
			return nil, err
		}
		for replica := range loaded.Contents.Value.Replicas.All() {
			if first := replica.OldestTime; first > 0 && conflicts[replica.Topic] != nil {
				ages.firstTimes[replica.TopicID] = min(first, cmp.Or(ages.firstTimes[replica.TopicID], first))
			}
		}
	}
	return ages, nil
}

// compareEpochs adds the replicas of one partition to t.hasLaterEpoch.
func (t *topicAges) compareEpochs(replicas []foundReplica) {
	for _, a := range replicas {
		for _, b := range replicas {
			if b.hasRecords && a.latestEpoch > b.latestEpoch {
				t.hasLaterEpoch[[2]int32{a.brokerID, b.brokerID}] = true
			}
		}
	}
}

// compare returns +1 if topic a appears to be newer than b, -1 if it appears to be older, and 0 if that
// is unknown. Producers choose the timestamps, so those only break a tie.
func (t *topicAges) compare(a, b clusterid.ID) int {
	order := cmp.Compare(t.countSignsOfNewer(a, b), t.countSignsOfNewer(b, a))
	if order != 0 || t.firstTimes[a] == 0 || t.firstTimes[b] == 0 {
		return order
	}
	return cmp.Compare(t.firstTimes[a], t.firstTimes[b])
}

// countSignsOfNewer returns how many observations suggest that topic a was created after topic b.
func (t *topicAges) countSignsOfNewer(a, b clusterid.ID) int {
	holders := t.brokersOfTopic(a)
	otherHolders := t.brokersOfTopic(b)
	count := 0

	// A broker that has missed the deletion has also missed the later elections.
	ranLonger := func(id int32) bool {
		return slices.ContainsFunc(otherHolders, func(other int32) bool { return t.hasLaterEpoch[[2]int32{id, other}] })
	}
	if slices.ContainsFunc(holders, ranLonger) {
		count++
	}

	// A broker that was running while b existed had removed any earlier topic of that name. The disk of
	// a dead broker may be an old image, however.
	wasRunning := func(id int32) bool { return !t.isFenced(id) && !t.broker(id).isDead }
	if t.in.Metadata.Topics.ByID(b) != nil && slices.ContainsFunc(holders, wasRunning) {
		count++
	}
	return count
}

// IsSuperseded reports whether a topic ID is given up in favor of a newer one.
func (r *Result) IsSuperseded(id clusterid.ID) bool {
	return r.cluster.superseded[id]
}

// addSupersededLosses lists the partitions whose older replicas are given up.
func (r *Result) addSupersededLosses(losses lossList) {
	names := map[string]bool{}
	for _, recreation := range r.Recreations {
		for _, number := range r.cluster.index.numbersOf(recreation.oldID) {
			names[metadata.PartitionName(recreation.Topic, number)] = true
		}
	}
	for _, name := range sliceutil.SortedKeys(names) {
		losses.add(likely(SetAside), name)
	}
}
