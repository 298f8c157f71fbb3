package replicadiff

import (
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// Comparison describes how the replicas in one log directory differ from the cluster
// metadata.
type Comparison struct {
	Directory   string `json:"directory"`
	NodeID      int32  `json:"nodeId"`
	DirectoryID string `json:"directoryId"`    // from meta.properties; empty before Kafka 3.7
	Registered  bool   `json:"registered"`     // the metadata has a registration of the broker
	Partitions  int    `json:"partitionCount"` // the number of partition directories

	// Endangered are the replicas that do not match the metadata.
	Endangered []Endangered `json:"endangered"`
	// Unreadable are the replicas that were not compared because their topic ID is unknown.
	Unreadable []string `json:"unreadable"`
	// Stray are the names of the directories that are already marked as stray.
	Stray []string `json:"stray,omitempty"`
	// Expiring reports the replicas whose newest records retention will delete, or is nil.
	// See [FindUntrimmedIndexes].
	Expiring *finding.Finding `json:"expiring,omitempty"`
}

// Danger describes how a replica differs from the cluster metadata.
type Danger string

// The ways in which a replica can differ from the metadata.
const (
	// NoDanger means that the replica matches the metadata.
	NoDanger Danger = ""

	// UnknownTopic means that the metadata has no such topic or partition. Kafka 3.7 and
	// later rename the directory to *-stray (LogManager.isStrayKraftReplica; seen on 3.9.2
	// and 4.3.1). Earlier versions delete it (BrokerMetadataPublisher.findStrayPartitions;
	// seen on 3.6.2).
	UnknownTopic Danger = "unknown-topic"

	// NotReplica means that the partition is not assigned to the broker. Kafka reacts as
	// it does to [UnknownTopic].
	NotReplica Danger = "not-replica"

	// OtherTopicID means that the topic has another ID in the metadata. Kafka reacts as it
	// does to [UnknownTopic], and then creates an empty replica. The log directory stays
	// online (seen on 3.6.2, 3.9.2 and 4.3.1).
	OtherTopicID Danger = "other-topic-id"

	// InTwoDirectories means that another log directory of the broker also has the
	// partition. The broker will fail to start.
	InTwoDirectories Danger = "in-two-directories"

	// LaterLeaderEpoch means that the replica has a later leader epoch than the metadata,
	// which proves that committed metadata records are missing.
	LaterLeaderEpoch Danger = "later-leader-epoch"
)

// MarksAsStray reports whether a starting broker sets such a replica aside.
func (d Danger) MarksAsStray() bool {
	return d == UnknownTopic || d == NotReplica || d == OtherTopicID
}

// Endangered describes a replica that does not match the cluster metadata.
type Endangered struct {
	Partition string `json:"topicPartition"`
	Danger    Danger `json:"danger"`

	TopicID         string  `json:"topicId"`         // from partition.metadata
	ExpectedTopicID string  `json:"expectedTopicId"` // empty if the metadata has no such topic
	Replicas        []int32 `json:"replicas"`        // the partition's replicas in the metadata

	// LeaderEpoch is the epoch on disk, and KnownLeaderEpoch is the epoch in the metadata.
	// Both are -1 unless Danger is [LaterLeaderEpoch].
	LeaderEpoch      int32 `json:"leaderEpoch"`
	KnownLeaderEpoch int32 `json:"knownLeaderEpoch"`
}

// noEpoch is the value of a leader epoch that is unknown or does not apply.
const noEpoch = -1

// CheckComparable returns an error unless dir is formatted for a node and its replicas
// could be listed. The other functions in this package require such a directory.
func CheckComparable(dir *facts.Directory) error {
	const wrongPathHint = "pass a broker's log directory, as listed in its log.dirs"
	reject := func(problem, hint string) error {
		return fault.New(fault.Usage, hint, "cannot use %q as a broker's log directory: %s", dir.Path, problem)
	}

	meta := dir.Meta.Value
	switch {
	case !dir.Meta.Known():
		return reject(dir.Meta.Reason.Message, dir.Meta.Reason.Hint)
	case dir.Absent:
		return reject("the directory does not exist", wrongPathHint)
	case meta.State == facts.Unformatted:
		return reject("the directory has no meta.properties", wrongPathHint)
	case meta.State != facts.Formatted:
		return reject("cannot read meta.properties ("+meta.Error+")", wrongPathHint)
	case meta.NodeID == nil:
		return reject("meta.properties has no node ID", wrongPathHint)
	case !dir.Contents.Known():
		return reject(dir.Contents.Reason.Message, dir.Contents.Reason.Hint)
	}

	// An unreadable file is tolerated, unless it is the log directory itself. If the
	// directory has several errors, report the last.
	for _, file := range slices.Backward(dir.Contents.Value.BadFiles) {
		if file.Path == dir.Path {
			return reject(file.Error, "check dmesg for disk errors")
		}
	}
	return nil
}

// Compare compares the replicas in a log directory with the metadata. index covers the
// broker's known log directories, including dir. Compare fails only if
// [CheckComparable] rejects dir.
func Compare(dir *facts.Directory, metadata *image.Image, index *facts.ReplicaIndex) (Comparison, error) {
	result, err := Describe(dir, metadata)
	if err != nil {
		return Comparison{}, err
	}

	for replica := range dir.Contents.Value.Replicas.All() {
		if replica.TopicID == clusterid.Zero {
			result.Unreadable = append(result.Unreadable, strings.Clone(replica.Name))
			continue
		}
		if mismatch := CompareReplica(&replica, result.NodeID, metadata); mismatch.Danger != NoDanger {
			result.Endangered = append(result.Endangered, mismatch)
		}
	}

	result.Endangered = append(result.Endangered, findDuplicates(dir, index)...)
	return result, nil
}

// Describe is like [Compare], but leaves Endangered and Unreadable empty. It is for a caller that
// already knows that there are none.
func Describe(dir *facts.Directory, metadata *image.Image) (Comparison, error) {
	if err := CheckComparable(dir); err != nil {
		return Comparison{}, err
	}

	broker := *dir.Meta.Value.NodeID
	result := Comparison{
		Directory:  dir.Path,
		NodeID:     broker,
		Registered: metadata.Brokers[broker] != nil,
		Partitions: dir.Contents.Value.Replicas.Len(),
		Endangered: []Endangered{},
		Unreadable: []string{},
	}
	if id := dir.Meta.Value.DirectoryID; id != nil {
		result.DirectoryID = id.String()
	}
	for _, replica := range dir.Contents.Value.Inactive {
		if replica.Suffix == "stray" {
			result.Stray = append(result.Stray, replica.Directory)
		}
	}

	var brokerConfig *config.Node // unknown here, so only dynamic configs and defaults apply
	result.Expiring, _ = FindUntrimmedIndexes(dir, broker, brokerConfig, metadata)
	return result, nil
}

// findDuplicates returns the replicas in dir that another directory in index also has.
func findDuplicates(dir *facts.Directory, index *facts.ReplicaIndex) []Endangered {
	var duplicates []Endangered
	for _, name := range index.Duplicates() {
		if replica, exists := dir.Contents.Value.Replicas.Find(name); exists {
			duplicates = append(duplicates, newEndangered(&replica, InTwoDirectories))
		}
	}
	return duplicates
}

// CompareReplica compares one of a broker's replicas with the metadata. If they match, the result
// is the zero value, whose Danger is [NoDanger].
func CompareReplica(replica *facts.Replica, broker int32, metadata *image.Image) Endangered {
	// A topic that was deleted and recreated has the same name but a new ID.
	topic := metadata.Topics.ByID(replica.TopicID)
	if topic == nil {
		topic = metadata.Topics.ByName(replica.Topic)
	}
	if topic == nil {
		return newEndangered(replica, UnknownTopic)
	}

	var result Endangered
	partition, exists := topic.Partition(replica.Partition)
	switch {
	case topic.ID != replica.TopicID:
		result = newEndangered(replica, OtherTopicID)
	case !exists:
		result = newEndangered(replica, UnknownTopic)
	case !slices.Contains(partition.Replicas, broker):
		result = newEndangered(replica, NotReplica)
		result.Replicas = append(result.Replicas, partition.Replicas...)
	case replica.LatestEpoch > partition.LeaderEpoch:
		result = newEndangered(replica, LaterLeaderEpoch)
		result.Replicas = append(result.Replicas, partition.Replicas...)
		result.LeaderEpoch = replica.LatestEpoch
		result.KnownLeaderEpoch = partition.LeaderEpoch
	default:
		return Endangered{}
	}
	result.ExpectedTopicID = topic.ID.String()
	return result
}

// newEndangered describes a replica without the details that come from the metadata. Its
// Replicas are empty rather than nil, so that they appear as [] in JSON.
func newEndangered(replica *facts.Replica, danger Danger) Endangered {
	return Endangered{
		Partition:        strings.Clone(replica.Name),
		Danger:           danger,
		TopicID:          replica.TopicID.String(),
		Replicas:         []int32{},
		LeaderEpoch:      noEpoch,
		KnownLeaderEpoch: noEpoch,
	}
}
