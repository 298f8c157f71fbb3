package reconcile

import (
	"slices"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/coordinator"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// maxUnflushedNames limits [Result.Unflushed]. After a crash of all brokers, that list would have every
// partition, and would be the largest part of a plan.
const maxUnflushedNames = 10_000

// Result is the outcome of [Reconcile].
type Result struct {
	// MetadataIsComplete is true if [Input.MetadataIsComplete] is, and no disk has a topic,
	// partition or leader epoch that is newer than the metadata.
	MetadataIsComplete bool

	// Adoptions are the topics and partitions that are on the disks but not in the
	// metadata, sorted by topic name.
	Adoptions []Adoption
	// Recreations are the topics that are on the disks with several IDs, sorted by name.
	Recreations []Recreation
	// TieredTopics are sorted by name.
	TieredTopics []TieredTopic
	// Losses are sorted, the most serious first. A partition can be in several of them.
	Losses []Loss

	// Refetches are the replicas that lack older segments which the next leader has.
	Refetches Refetches

	// MayLoseTransactions is true if records of __transaction_state may be lost.
	MayLoseTransactions bool

	// Ends are the positions that the partitions must have reached after the recovery. They cover
	// each partition whose best (most up-to-date) replica has data and is on a stopped broker,
	// provided that an equally good replica is in sync in the new state.
	Ends Ends

	// PartitionCount is the number of partitions that [Result.Partitions] yields.
	PartitionCount int

	// ShrunkCount is the number of partitions in which a replica is no longer eligible to
	// become leader.
	ShrunkCount int
	// OutdatedCount is the number of partitions whose leader epoch is later on a disk than
	// in the metadata. Any such partition proves that metadata records are missing.
	OutdatedCount int
	// UnflushedCount is the number of partitions that lose nothing, unless a power failure has erased their
	// last records without a trace. All of their possible leaders crashed or were killed. Unflushed names
	// the first 10,000 of those partitions.
	UnflushedCount int
	Unflushed      []string

	// UnseenBrokers survive and may hold replicas, but have no complete inventory.
	UnseenBrokers []int32
	// LeadingBrokers hold a replica that can become leader. The cluster needs no other
	// broker to bring all partitions online.
	LeadingBrokers []int32
	// AssignedBrokers are in the replica list of at least one partition.
	AssignedBrokers []int32

	// The states of the partitions are not stored, but computed from these fields on demand.
	cluster *cluster
	adopted []adoptedTopic // sorted by topic name
}

// Reconcile decides the state of every partition. The error is a *fault.Error if the disks
// contradict each other in a way that only the operator can resolve. Any other error comes
// from [facts.Directory.Load] or [Input.FindDeletedTopics].
func Reconcile(in *Input) (*Result, error) {
	c, err := newCluster(in)
	if err != nil {
		return nil, err
	}
	if err := c.checkTopicIDs(); err != nil {
		return nil, err
	}

	recreations, err := c.findRecreations()
	if err != nil {
		return nil, err
	}
	for _, recreation := range recreations {
		c.superseded[recreation.oldID] = true
	}
	adopted, err := c.findAdoptions()
	if err != nil {
		return nil, err
	}
	setAside, err := c.partitionsSetAside()
	if err != nil {
		return nil, err
	}

	result := &Result{
		MetadataIsComplete: c.in.MetadataIsComplete,
		Recreations:        recreations,
		TieredTopics:       c.findTieredTopics(adopted),
		cluster:            c,
		adopted:            adopted,
	}
	if err := result.checkDeclaredTopics(); err != nil {
		return nil, err
	}
	for _, topic := range adopted {
		result.Adoptions = append(result.Adoptions, topic.Adoption)
	}
	result.summarize(setAside)
	return result, nil
}

// summarize decides every partition, and stores the losses, ends, counts and broker lists in r.
// setAside names the partitions that have records in a stray or future directory.
func (r *Result) summarize(setAside []string) {
	losses := lossList{}
	refetches := refetchList{}
	assigned := map[int32]bool{}
	leading := map[int32]bool{}
	var transactions openTransactions
	ends := newEndsBuilder()

	for topic, ev := range r.allEvidence {
		decided := ev.decide()
		partition := newPartition(topic, ev, decided)

		r.PartitionCount++
		if decided.removedFromISR {
			r.ShrunkCount++
		}
		if ev.isMetadataOutdated && !ev.isAdopted() {
			r.OutdatedCount++
		}
		for _, id := range partition.Replicas {
			assigned[id] = true
		}
		candidates := partition.Candidates()
		for _, id := range candidates {
			leading[id] = true
		}
		ends.add(&partition, candidates, ev)
		transactions.add(&partition, ev)
		refetches.add(ev)

		for _, risk := range []Risk{partition.Missing, partition.Truncation} {
			if risk != noRisk {
				losses.add(risk, partition.Name())
			}
		}
		if ev.lacksOlderSegments() {
			losses.add(likely(OlderSegmentsDeleted), partition.Name())
		}
		if partition.Missing == noRisk && ev.dependsOnUnflushedRecords(candidates) {
			r.UnflushedCount++
			if len(r.Unflushed) < maxUnflushedNames {
				r.Unflushed = append(r.Unflushed, partition.Name())
			}
		}
		if r.IsTiered(topic) {
			if cause := ev.remoteLoss(&decided.partition); cause != "" {
				losses.add(likely(cause), partition.Name())
			}
		}
		if slices.ContainsFunc(partition.Replicas, ev.endangersRemoteData) {
			losses.add(possible(RemoteEpochsMissing), partition.Name())
		}
	}

	for _, name := range r.partitionsOnlyInRemoteStorage() {
		losses.add(possible(RemoteDataUnlisted), name)
	}
	for _, name := range setAside {
		losses.add(possible(SetAside), name)
	}
	transactions.addLosses(losses)
	r.addSupersededLosses(losses)
	if r.cluster.hasLostDisks && !r.MetadataIsComplete {
		losses.entry(possible(NewerOnLostDisks)).Topics = r.topicsOfUnknownSize()
	}

	r.Losses = losses.sorted()
	r.Refetches = refetches.sorted()
	r.MayLoseTransactions = transactions.mayBeForgotten()
	r.Ends = ends.ends
	r.LeadingBrokers = sliceutil.SortedKeys(leading)
	r.AssignedBrokers = sliceutil.SortedKeys(assigned)
	r.UnseenBrokers = r.cluster.unseenBrokers(assigned)
}

// topicsOfUnknownSize returns the sorted names of the topics that the metadata does not describe
// completely: the adopted ones, and those that Kafka creates when clients first need them.
func (r *Result) topicsOfUnknownSize() []string {
	names := map[string]bool{}
	for _, adoption := range r.Adoptions {
		names[adoption.Topic] = true
	}
	for _, name := range []string{coordinator.OffsetsTopic, coordinator.TransactionsTopic} {
		if r.cluster.in.Metadata.Topics.ByName(name) == nil {
			names[name] = true
		}
	}
	return sliceutil.SortedKeys(names)
}

// TopicRecords returns the records that create the adopted topics and enable tiered storage.
// They must precede the records of the partitions.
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
		for _, key := range sliceutil.SortedKeys(configs) {
			records = append(records, topicConfigRecord(topic.Topic, key, configs[key]))
		}
	}
	return append(records, r.tieringRecords()...)
}

// TopicIDs maps the name of each topic, including the adopted ones, to its ID.
func (r *Result) TopicIDs() map[string]string {
	topics := &r.cluster.in.Metadata.Topics

	ids := make(map[string]string, topics.Len())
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
	return b.isDead || b.willRestart
}
