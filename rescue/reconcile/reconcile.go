package reconcile

import (
	"cmp"
	"iter"
	"maps"
	"slices"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// Result is the outcome of [Reconcile].
type Result struct {
	// Adoptions are the topics and partitions that are on the disks but not in the
	// metadata, sorted by topic name.
	Adoptions []Adoption
	// Losses are ordered like [Causes]. Apart from [SetAside], each partition is listed
	// under one cause at most.
	Losses []Loss

	// ShrunkCount is the number of partitions in which a replica is no longer eligible.
	ShrunkCount int
	// OutdatedCount is the number of partitions in the metadata that have a later leader
	// epoch on disk. Like an adoption, it proves that metadata records are missing.
	OutdatedCount int

	// UnseenBrokers survive and may hold replicas, but have no complete inventory.
	UnseenBrokers []int32
	// LeadingBrokers hold a replica that can become leader. The cluster needs no other
	// broker to bring all partitions online.
	LeadingBrokers []int32
	// AssignedBrokers are assigned a replica of some partition.
	AssignedBrokers []int32

	cluster *cluster
	adopted []adoptedTopic
}

// Partition is the new state of a partition.
type Partition struct {
	Topic   string
	TopicID clusterid.ID

	// The leader epoch is at least every epoch on disk. The caller must increase it, and the
	// partition epoch, before it writes the state to the log.
	image.Partition

	// Loss is why the partition may lack records, or empty.
	Loss Cause
	// Changed is true if the state differs from the metadata in more than the leader epoch.
	Changed bool

	// Survivors are the brokers whose replica is not lost, and Ranking lists the replicas that
	// were found, best first. Both are set only for the causes [OutOfSync] and [Undecided].
	Survivors []int32
	Ranking   []ReplicaEnd
}

// ReplicaEnd is the end of one broker's replica.
type ReplicaEnd struct {
	BrokerID int32
	Position
}

// Name returns TOPIC-PARTITION.
func (p *Partition) Name() string {
	return partitionName(p.Topic, p.ID)
}

// Reconcile decides the state of every partition. The error is a *fault.Error if the disks
// contradict each other in a way that only the operator can resolve. Any other error comes
// from [collect.Directory.Load].
func Reconcile(in *Input) (*Result, error) {
	c, err := newCluster(in)
	if err != nil {
		return nil, err
	}
	if err := c.checkTopicIDs(); err != nil {
		return nil, err
	}

	adopted, err := c.findAdoptions()
	if err != nil {
		return nil, err
	}
	setAside, err := c.partitionsSetAside()
	if err != nil {
		return nil, err
	}

	result := &Result{cluster: c, adopted: adopted}
	for _, topic := range adopted {
		result.Adoptions = append(result.Adoptions, topic.Adoption)
	}
	result.summarize(setAside)
	return result, nil
}

// cases yields the evidence about each partition, with the name of its topic. Each case
// is valid until the next one is yielded.
func (r *Result) cases(yield func(topic string, pc *partitionCase) bool) {
	replaced := map[*image.Topic]bool{}
	for _, topic := range r.adopted {
		replaced[topic.replaces] = true
	}

	// The variables and the list of replicas are reused, instead of being allocated a million times.
	var old image.Partition
	var pc partitionCase

	for topic, partition := range r.cluster.in.Metadata.Topics.All() {
		if replaced[topic] {
			continue
		}
		old = partition
		pc = r.cluster.newCase(topic.ID, &old, pc.replicas)
		if !yield(topic.Name, &pc) {
			return
		}
	}
	for _, topic := range r.adopted {
		for number := range topic.newNumbers {
			old = r.cluster.initialPartition(&topic, number)
			pc = r.cluster.newCase(topic.id, &old, pc.replicas)
			if !yield(topic.Topic, &pc) {
				return
			}
		}
	}
}

// Partition returns the new state of one partition. The boolean is false if the partition
// is neither in the recovered metadata nor adopted from the disks.
func (r *Result) Partition(topicName string, number int32) (Partition, bool) {
	topicID, old, exists := r.initialState(topicName, number)
	if !exists {
		return Partition{}, false
	}
	pc := r.cluster.newCase(topicID, &old, nil)
	return newPartition(topicName, &pc, pc.decide()), true
}

// initialState returns the topic ID and the state of a partition before it is reconciled,
// and whether the partition exists.
func (r *Result) initialState(topicName string, number int32) (clusterid.ID, image.Partition, bool) {
	byName := func(adopted adoptedTopic, name string) int { return cmp.Compare(adopted.Topic, name) }
	if index, isAdopted := slices.BinarySearchFunc(r.adopted, topicName, byName); isAdopted {
		adopted := &r.adopted[index]
		isNewPartition := int(number) >= adopted.PreviousCount && int(number) < adopted.Count
		if isNewPartition {
			return adopted.id, r.cluster.initialPartition(adopted, number), true
		}
		if adopted.replaces != nil {
			// The topic of this name in the metadata will be removed with all its partitions.
			return clusterid.Zero, image.Partition{}, false
		}
	}

	topic := r.cluster.in.Metadata.Topics.ByName(topicName)
	partition, exists := topic.Partition(number)
	if !exists {
		return clusterid.Zero, image.Partition{}, false
	}
	return topic.ID, partition, true
}

// Partitions yields the new state of all partitions: first those in the metadata, by topic
// name, and then the adopted ones. The states are computed on each call, because there may be
// a million. Their slices must not be modified.
func (r *Result) Partitions() iter.Seq[Partition] {
	return func(yield func(Partition) bool) {
		for topic, pc := range r.cases {
			if !yield(newPartition(topic, pc, pc.decide())) {
				return
			}
		}
	}
}

// newPartition converts a decision to its exported form.
func newPartition(topic string, pc *partitionCase, decided decision) Partition {
	next := &decided.partition
	next.LeaderEpoch = max(next.LeaderEpoch, 0) // an adopted partition starts with noEpoch

	old := pc.old
	leadersChanged := decided.removedFromISR || next.Leader != old.Leader
	isMoved := !slices.Equal(next.Replicas, old.Replicas) || !slices.Equal(next.Directories, old.Directories)
	partition := Partition{
		Topic:     topic,
		TopicID:   pc.id.Topic,
		Partition: *next,
		Loss:      decided.loss,
		Changed:   pc.isAdopted() || leadersChanged || isMoved,
	}

	if decided.loss == OutOfSync || decided.loss == Undecided {
		partition.Survivors = pc.survivors(next.Replicas)
		for _, replica := range pc.replicas {
			partition.Ranking = append(partition.Ranking, ReplicaEnd{BrokerID: replica.brokerID, Position: replica.end})
		}
	}
	return partition
}

// summarize decides every partition, and stores the losses, counts and broker lists in r.
// setAside names the partitions to list under the cause [SetAside].
func (r *Result) summarize(setAside []string) {
	losses := map[Cause]*Loss{}
	assigned := map[int32]bool{}
	leading := map[int32]bool{}

	for topic, pc := range r.cases {
		decided := pc.decide()
		partition := newPartition(topic, pc, decided)

		if decided.removedFromISR {
			r.ShrunkCount++
		}
		if pc.isOutdated && !pc.isAdopted() {
			r.OutdatedCount++
		}
		for _, id := range partition.Replicas {
			assigned[id] = true
		}
		for _, id := range partition.Candidates() {
			leading[id] = true
		}

		if partition.Loss != "" {
			addLoss(losses, partition.Loss, partition.Name())
		}
	}

	for _, name := range setAside {
		addLoss(losses, SetAside, name)
	}

	for _, cause := range Causes {
		if loss := losses[cause]; loss != nil {
			r.Losses = append(r.Losses, *loss)
		}
	}
	r.LeadingBrokers = slices.Sorted(maps.Keys(leading))
	r.AssignedBrokers = slices.Sorted(maps.Keys(assigned))
	r.UnseenBrokers = r.cluster.unseenBrokers(assigned)
}

// addLoss counts a partition, given as TOPIC-PARTITION, under a cause.
func addLoss(losses map[Cause]*Loss, cause Cause, partition string) {
	if losses[cause] == nil {
		losses[cause] = &Loss{Cause: cause, Level: cause.Level()}
	}
	losses[cause].Add(partition)
}

// TopicRecords returns the records that create the adopted topics. They must precede the
// records of the partitions.
func (r *Result) TopicRecords() []metadata.Record {
	var records []metadata.Record
	for _, topic := range r.adopted {
		if topic.PreviousCount > 0 {
			continue // The topic exists and only gains partitions.
		}
		if topic.replaces != nil {
			records = append(records, &metadata.RemoveTopicRecord{TopicId: topic.replaces.ID})
		}
		records = append(records, &metadata.TopicRecord{Name: topic.Topic, TopicId: topic.id})

		configs := adoptedConfigs(&topic.Adoption)
		for _, key := range slices.Sorted(maps.Keys(configs)) {
			records = append(records, &metadata.ConfigRecord{
				ResourceType: image.TopicConfig,
				ResourceName: topic.Topic,
				Name:         key,
				Value:        metadata.Str(configs[key]),
			})
		}
	}
	return records
}

// TopicIDs maps the name of each topic, including the adopted ones, to its ID.
func (r *Result) TopicIDs() map[string]string {
	topics := &r.cluster.in.Metadata.Topics

	ids := map[string]string{}
	for id := range topics.IDs() {
		ids[topics.ByID(id).Name] = id.String()
	}
	for _, adoption := range r.Adoptions {
		ids[adoption.Topic] = adoption.TopicID
	}
	return ids
}

// MustFence reports whether the recovered log has to fence a broker. The new active controller
// otherwise assumes that the broker's old process is running until its session expires.
func (r *Result) MustFence(brokerID int32) bool {
	b := r.cluster.broker(brokerID)
	return b.isDead || b.restarts
}
