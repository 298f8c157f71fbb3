package disks

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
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

	// Endangered are the replicas that the broker will not serve as they are.
	Endangered []Endangered `json:"endangered"`
	// Unreadable are the replicas that were not compared because their topic ID is unknown.
	Unreadable []string `json:"unreadable"`
	// Expiring is the finding of [FindUntrimmedIndexes], or nil.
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

// Endangered describes a replica that does not match the cluster metadata.
type Endangered struct {
	Partition string `json:"topicPartition"`
	Danger    Danger `json:"danger"`

	TopicID         string  `json:"topicId"`         // from partition.metadata
	ExpectedTopicID string  `json:"expectedTopicId"` // empty if the metadata has no such topic
	Replicas        []int32 `json:"replicas"`        // the partition's replicas in the metadata

	// The epochs on disk and in the metadata are -1 unless Danger is [LaterLeaderEpoch].
	LeaderEpoch      int32 `json:"leaderEpoch"`
	KnownLeaderEpoch int32 `json:"knownLeaderEpoch"`
}

// CheckComparable returns an error unless a directory belongs to a node and its replicas
// are known. The other functions in this package require that.
func CheckComparable(dir *collect.Directory) error {
	hint := "pass a broker's log directory, as listed in its log.dirs"
	meta := dir.Meta.Value

	var problem string
	switch {
	case !dir.Meta.Known():
		problem = dir.Meta.Reason.Message
		hint = dir.Meta.Reason.Hint
	case dir.Absent:
		problem = "the directory does not exist"
	case meta.State == collect.Unformatted:
		problem = "the directory has no meta.properties"
	case meta.State != collect.Formatted:
		problem = "cannot read meta.properties (" + meta.Error + ")"
	case meta.NodeID == nil:
		problem = "meta.properties has no node ID"
	case !dir.Contents.Known():
		problem = dir.Contents.Reason.Message
		hint = dir.Contents.Reason.Hint
	default:
		for _, file := range dir.Contents.Value.BadFiles {
			if file.Path == dir.Path {
				problem = file.Error
				hint = "check dmesg for disk errors"
			}
		}
	}

	if problem == "" {
		return nil
	}
	return fault.New(fault.Usage, hint, "cannot use %q as a broker's log directory: %s", dir.Path, problem)
}

// Compare compares the replicas in a log directory with the metadata. siblings are the
// broker's log directories as far as they are known, and may include dir itself. The error
// is that of [CheckComparable].
func Compare(dir *collect.Directory, metadata *image.Image, siblings ...*collect.Directory) (Comparison, error) {
	if err := CheckComparable(dir); err != nil {
		return Comparison{}, err
	}

	broker := *dir.Meta.Value.NodeID
	replicas := dir.Contents.Value.Replicas
	result := Comparison{
		Directory:  dir.Path,
		NodeID:     broker,
		Registered: metadata.Brokers[broker] != nil,
		Partitions: len(replicas),
		Endangered: []Endangered{},
		Unreadable: []string{},
	}
	if id := dir.Meta.Value.DirectoryID; id != nil {
		result.DirectoryID = id.String()
	}

	for _, replica := range replicas {
		if replica.TopicID == clusterid.Zero {
			result.Unreadable = append(result.Unreadable, replica.Name)
		} else if mismatch := CompareReplica(replica, broker, metadata); mismatch.Danger != NoDanger {
			result.Endangered = append(result.Endangered, mismatch)
		}
	}

	for _, replica := range replicas {
		hasDuplicate := func(other *collect.Directory) bool {
			return other.Path != dir.Path && hasReplica(other, replica.Name)
		}
		if slices.ContainsFunc(siblings, hasDuplicate) {
			result.Endangered = append(result.Endangered, newEndangered(replica, InTwoDirectories))
		}
	}

	result.Expiring, _ = FindUntrimmedIndexes(dir, broker, nil, metadata)
	return result, nil
}

// CompareReplica compares one of a broker's replicas with the metadata. The Danger of the
// result is [NoDanger] if they match.
func CompareReplica(replica *collect.Replica, broker int32, metadata *image.Image) Endangered {
	result := newEndangered(replica, UnknownTopic)

	topic := cmp.Or(metadata.Topics.ByID(replica.TopicID), metadata.Topics.ByName(replica.Topic))
	if topic == nil {
		return result
	}
	result.ExpectedTopicID = topic.ID.String()
	if topic.ID != replica.TopicID {
		result.Danger = OtherTopicID
		return result
	}

	partition, exists := topic.Partition(replica.Partition)
	if !exists {
		return result
	}
	result.Replicas = append(result.Replicas, partition.Replicas...)

	switch {
	case !slices.Contains(partition.Replicas, broker):
		result.Danger = NotReplica
	case replica.LatestEpoch > partition.LeaderEpoch:
		result.Danger = LaterLeaderEpoch
		result.LeaderEpoch = replica.LatestEpoch
		result.KnownLeaderEpoch = partition.LeaderEpoch
	default:
		result.Danger = NoDanger
	}
	return result
}

func newEndangered(replica *collect.Replica, danger Danger) Endangered {
	return Endangered{
		Partition:        replica.Name,
		Danger:           danger,
		TopicID:          replica.TopicID.String(),
		Replicas:         []int32{},
		LeaderEpoch:      -1,
		KnownLeaderEpoch: -1,
	}
}

// hasReplica reports whether a directory is known to have a replica of TOPIC-PARTITION.
func hasReplica(dir *collect.Directory, name string) bool {
	if !dir.Contents.Known() {
		return false
	}
	_, found := slices.BinarySearchFunc(dir.Contents.Value.Replicas, name, func(r *collect.Replica, name string) int {
		return strings.Compare(r.Name, name)
	})
	return found
}

// Warnings describes what will happen to the directory when the broker starts.
func (c *Comparison) Warnings() []string {
	var warnings []string
	warnf := func(format string, args ...any) { warnings = append(warnings, fmt.Sprintf(format, args...)) }

	if !c.Registered {
		warnf("Broker %d (%s) is not registered in the metadata. It will register at startup "+
			"and mark every replica that is not assigned to it as stray.", c.NodeID, c.Directory)
	}
	if len(c.Unreadable) > 0 {
		warnf("Cannot read the topic ID of %s in %s. Not checked: %s.",
			text.Count(len(c.Unreadable), "partition directory"), c.Directory, text.JoinFirstTen(c.Unreadable))
	}
	if f := c.Expiring; f != nil {
		warnf("Broker %d (%s): %s. %s", c.NodeID, c.Directory, f.MessageWithEvidence(), f.Fix)
	}

	partitions := map[Danger][]string{}
	for _, replica := range c.Endangered {
		partitions[replica.Danger] = append(partitions[replica.Danger], replica.Partition)
	}
	for _, description := range dangerDescriptions {
		if names := partitions[description.danger]; len(names) > 0 {
			warnf("Broker %d (%s) has %s %s. Affected: %s. %s", c.NodeID, c.Directory,
				text.Count(len(names), "partition"), description.problem, text.JoinFirstTen(names), description.advice)
		}
	}
	return warnings
}

const strayAdvice = "At its next start, the broker will rename each directory to *-stray (Kafka 3.7 and later) " +
	"or delete it within a minute (earlier versions). Back up the directories first, or keep the broker stopped."

// dangerDescriptions has the text for each danger, in the order of the warnings.
var dangerDescriptions = []struct {
	danger  Danger
	problem string // completes "Broker 1 has 2 partitions ..."
	advice  string
}{
	{
		danger:  UnknownTopic,
		problem: "whose topic is not in the metadata",
		advice:  strayAdvice,
	},
	{
		danger:  NotReplica,
		problem: "that the metadata does not assign to this broker",
		advice:  strayAdvice,
	},
	{
		danger:  OtherTopicID,
		problem: "whose topic ID differs from the metadata",
		advice: "The topic was deleted and recreated, so an empty replica will replace each one. " + strayAdvice +
			" Some Kafka versions may take the whole log directory offline instead (not observed with 3.6.2, " +
			"3.9.2 or 4.3.1).",
	},
	{
		danger:  InTwoDirectories,
		problem: "duplicated in another log directory",
		advice: "The broker will fail to start. Compare the two partition directories and move the one with " +
			"fewer records out of its log directory.",
	},
	{
		danger:  LaterLeaderEpoch,
		problem: "with a newer leader epoch than the metadata",
		advice: "The newer epoch proves that committed metadata records are missing. Followers cannot replicate " +
			"the topic records from that epoch. For the fix, run 'kraftctl explain leader-epoch-ahead'.",
	},
}
