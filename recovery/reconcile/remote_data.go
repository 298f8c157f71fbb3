// This file protects the records that are in remote storage (KIP-405).
//
// If a broker loads a tiered partition without remote.storage.enable=true, the log start
// offset moves to the first local segment. Enabling the setting afterwards makes Kafka delete
// the remote segments below that offset (observed on 4.3.1 and 4.4.0). The setting must
// therefore be in the recovered metadata before any broker starts.

package reconcile

import (
	"cmp"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/coordinator"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// TieredTopic is a topic that has, or may have, records in remote storage.
type TieredTopic struct {
	Topic string        `json:"topic"`
	State TieringChange `json:"state"`

	// Assumption completes the sentence "This assumes that ...", or says why the state is
	// [TieringUnknown]. It is empty if remote data was observed.
	Assumption string `json:"assumption,omitempty"`

	// FormerPolicy is the topic's cleanup.policy in the metadata, if the recovery replaces it
	// with "delete". Kafka ignores the remote data of a compacted topic.
	FormerPolicy string `json:"formerCleanupPolicy,omitempty"`

	keepsPolicy bool // the topic already has a cleanup.policy that allows tiered storage
}

// TieringChange is what the recovery does about a topic's remote.storage.enable.
type TieringChange string

// The values of [TieredTopic.State].
const (
	TieringKept     TieringChange = "kept"     // the metadata already enables tiered storage
	TieringRestored TieringChange = "restored" // the recovery enables it
	TieringUnknown  TieringChange = "unknown"  // the disks do not show whether it was enabled
)

// newRemoteStorage indexes the evidence of remote data on the disks that are not dead.
func newRemoteStorage(in *Input, examined []examinedDirectory) *facts.RemoteStorage {
	dirs := make([]*facts.Directory, len(examined))
	for i := range examined {
		dirs[i] = examined[i].Directory
	}
	return facts.NewRemoteStorage(in.Metadata, dirs)
}

// findTieredTopics returns the value of [Result.TieredTopics], and sets c.mayBeTiered.
func (c *cluster) findTieredTopics(adopted []adoptedTopic) []TieredTopic {
	var tiered []TieredTopic
	c.mayBeTiered = map[clusterid.ID]bool{}
	add := func(name string, id clusterid.ID, partitionCount int) {
		if topic, isTiered := c.decideTiering(name, id, partitionCount); isTiered {
			tiered = append(tiered, topic)
			c.mayBeTiered[id] = true
		}
	}

	isAdopted := map[string]bool{}
	for _, topic := range adopted {
		isAdopted[topic.Topic] = true
		add(topic.Topic, topic.id, topic.Count)
	}
	for id := range c.in.Metadata.Topics.IDs() {
		if topic := c.in.Metadata.Topics.ByID(id); !isAdopted[topic.Name] {
			add(topic.Name, id, topic.Len())
		}
	}

	slices.SortFunc(tiered, func(a, b TieredTopic) int { return cmp.Compare(a.Topic, b.Topic) })
	return tiered
}

// decideTiering decides the setting of one topic. It returns false for an ordinary topic.
func (c *cluster) decideTiering(name string, id clusterid.ID, partitionCount int) (TieredTopic, bool) {
	// The settings in the metadata do not apply to a topic that has only the same name.
	isInMetadata := c.in.Metadata.Topics.ByID(id) != nil
	if isInMetadata && facts.HasRemoteStorageEnabled(c.in.Metadata, name) {
		return TieredTopic{Topic: name, State: TieringKept}, true
	}

	if c.in.MetadataIsComplete {
		return TieredTopic{}, false // it lacks the setting only if that was disabled on purpose
	}
	isDeclared := slices.Contains(c.in.TieredTopics, name)
	if !isDeclared && !c.remote.HasDiskEvidence() {
		return TieredTopic{}, false // nothing suggests that the cluster has tiered storage
	}
	if coordinator.IsInternalTopic(name) {
		return TieredTopic{}, false
	}

	hasData := c.topicHasRemoteData(id, partitionCount)
	if isDeclared && !hasData.Value {
		hasData = facts.Assume(true, "they are tiered, because you passed --tiered-topic")
	}
	if !hasData.Known() {
		return TieredTopic{Topic: name, State: TieringUnknown, Assumption: hasData.Reason.Message}, true
	}
	if !hasData.Value {
		return TieredTopic{}, false
	}

	topic := TieredTopic{Topic: name, State: TieringRestored, Assumption: hasData.Reason.Message}
	policy, hasPolicy := facts.TopicConfigs(c.in.Metadata, name)[facts.CleanupPolicyKey]
	switch {
	case !isInMetadata:
		topic.keepsPolicy = true // see adoptedConfigs
	case !strings.Contains(policy, "compact"):
		topic.keepsPolicy = hasPolicy // the brokers' default could be compaction
	case hasData.Certainty == facts.Observed, isDeclared:
		// Kafka refuses to tier a compacted topic, so the policy changed after the log ended.
		topic.FormerPolicy = policy
	default:
		// An assumption does not justify turning off compaction.
		topic.State = TieringUnknown
		topic.Assumption = "the topic is compacted in the source log, but log-start-offset-checkpoint lists it"
	}
	return topic, true
}

// topicHasRemoteData returns the strongest evidence for remote data in any partition of a
// topic. If there is none, the result is unknown if it is unknown for any partition.
func (c *cluster) topicHasRemoteData(id clusterid.ID, partitionCount int) facts.Fact[bool] {
	result := facts.Observe(false)
	for number := range int32(partitionCount) { //nolint:gosec // partition numbers are int32
		hasData := c.remote.HasData(id, number)
		switch {
		case hasData.Value && hasData.Certainty == facts.Observed:
			return hasData
		case hasData.Value, !hasData.Known() && !result.Value:
			result = hasData
		}
	}
	return result
}

// tieringRecords returns the records that enable tiered storage again.
func (r *Result) tieringRecords() []metadata.Record {
	var records []metadata.Record
	for _, topic := range r.TieredTopics {
		if topic.State != TieringRestored {
			continue
		}
		if !topic.keepsPolicy {
			records = append(records, topicConfigRecord(topic.Topic, facts.CleanupPolicyKey, "delete"))
		}
		records = append(records, topicConfigRecord(topic.Topic, facts.RemoteStorageKey, "true"))
	}
	return records
}

// IsTiered reports whether a topic has remote.storage.enable=true in the recovered metadata.
func (r *Result) IsTiered(name string) bool {
	byName := func(topic TieredTopic, name string) int { return cmp.Compare(topic.Topic, name) }
	index, exists := slices.BinarySearchFunc(r.TieredTopics, name, byName)
	return exists && r.TieredTopics[index].State != TieringUnknown
}

// checkDeclaredTopics returns an error if a topic that the operator has declared to be tiered
// will not be. A misspelled name would otherwise cost the real topic its remote data.
func (r *Result) checkDeclaredTopics() error {
	for _, name := range r.cluster.in.TieredTopics {
		switch {
		case r.IsTiered(name):
		case r.cluster.in.MetadataIsComplete:
			return fault.New(fault.Usage, "remove --tiered-topic",
				"invalid value %q for --tiered-topic: the source log is complete and has no such tiered topic", name)
		default:
			return fault.New(fault.Usage, "check the name, and pass the disks of all surviving brokers",
				"invalid value %q for --tiered-topic: must be a topic that is recovered and is not internal", name)
		}
	}
	return nil
}

// remoteLoss returns why a partition of a tiered topic loses its records in remote storage,
// or the empty Cause. next is the new state of the partition.
func (ev *partitionEvidence) remoteLoss(next *image.Partition) Cause {
	hasRemoteData := ev.remote.HasData(ev.id.TopicID, ev.id.Partition)
	if !hasRemoteData.Value {
		return ""
	}

	// A replica that was found empty may be that of a topic to which nothing was produced.
	isGone := len(ev.replicas) == 0 || hasRemoteData.Certainty == facts.Observed
	if isGone && !ev.hasData() && !ev.anyInState(next.Replicas, replicaUnexamined) {
		return RemoteDataDeleted
	}
	if ev.hasSeenAllBrokers && ev.remote.HasUnlistedData(ev.id.TopicID, ev.id.Partition) {
		return RemoteDataUnlisted
	}
	return ""
}

// endangersRemoteData reports whether a stopped broker would delete remote segments as the
// partition's leader. Kafka deletes those whose leader epochs are older than the first one in
// the leader's leader-epoch-checkpoint (observed on 4.4.0).
func (ev *partitionEvidence) endangersRemoteData(brokerID int32) bool {
	replica := ev.replicaOn(brokerID)
	if replica == nil || !replica.lacksEpochs {
		return false
	}
	if replica.isRunning {
		return false // Kafka reads the file only when it loads the log
	}
	return ev.mayBeTiered[ev.id.TopicID]
}

// removeWithoutEpochs removes the brokers that endanger remote data from the possible leaders
// of next, if an intact best replica remains. It reports whether it has removed any.
func (ev *partitionEvidence) removeWithoutEpochs(next *image.Partition) bool {
	if !ev.mayBeTiered[ev.id.TopicID] {
		return false
	}

	isIntact := func(id int32) bool { return !ev.endangersRemoteData(id) }
	inSync := next.InSync()
	intact := sliceutil.Filter(inSync, isIntact)
	if len(intact) == len(inSync) || !slices.ContainsFunc(intact, ev.isBest) {
		return false
	}

	next.ISR = sliceutil.Filter(next.ISR, isIntact)
	next.ELR = sliceutil.Filter(next.ELR, isIntact)
	next.LastKnownELR = sliceutil.Filter(next.LastKnownELR, isIntact)
	return true
}

// partitionsOnlyInRemoteStorage returns the names of the partitions that have remote
// segments, but do not exist after the recovery.
func (r *Result) partitionsOnlyInRemoteStorage() []string {
	in := r.cluster.in
	if in.MetadataIsComplete {
		return nil // their topics were deleted
	}

	var names []string
	for _, listed := range r.cluster.remote.ListedPartitions() {
		topicID, _, exists := r.initialState(listed.Topic, listed.Partition)
		isRecovered := exists && topicID == listed.TopicID
		if !isRecovered && !r.cluster.deletedTopics[listed.TopicID] && isValidTopicName(listed.Topic) {
			names = append(names, metadata.PartitionName(listed.Topic, listed.Partition))
		}
	}
	return names
}
