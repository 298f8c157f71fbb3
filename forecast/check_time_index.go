package forecast

import (
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/forecast/disks"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
)

func init() {
	register(check{
		subject:      "the replicas",
		stage:        stageReplicas,
		needs:        collect.KindReplicas,
		metadata:     anyMetadata,
		brokersOnly:  true,
		findsHazards: true,
		eachNode:     checkTimeIndexes,
	})
}

// checkTimeIndexes finds replicas whose newest records retention will delete.
//
// The time index of an active segment is preallocated and ends in zeros. Kafka trims it
// when it closes the log, which it never does for a stray replica. After a clean shutdown,
// Kafka trusts the index and reads the zeros as the timestamp of the newest record
// (LogSegment.largestTimestamp; seen on 3.7.2, 3.9.2, 4.3.1 and 4.4.0).
func checkTimeIndexes(p *pass, n *node) {
	for _, dir := range n.loadedDirectories() {
		var partitions, files []string
		for _, r := range dir.Contents.Value.Replicas {
			if r.UntrimmedSegment == "" || p.assignedPartition(n, r) == nil || !deletesByAge(n, p.metadata, r.Topic) {
				continue
			}
			stem := filepath.Join(dir.Path, r.Name, r.UntrimmedSegment)
			partitions = append(partitions, r.Name)
			files = append(files, stem+".index", stem+".timeindex")
		}
		if len(partitions) == 0 {
			continue
		}

		f := disks.UntrimmedIndex.At(finding.Place{File: dir.Path},
			"retention will delete the newest records of %s because of an untrimmed time index",
			text.Count(len(partitions), "partition"))
		f = f.WithEvidence("partitions: " + text.Some(partitions))
		f.Fix = "Before you start the broker, delete the index files so that Kafka rebuilds them: rm -f " +
			strings.Join(text.Each(files, text.ShellQuote), " ")
		p.hazard(Hazard{Finding: f, Affected: partitions})
	}
}

// assignedPartition returns the partition of a replica, or nil if the metadata does not
// assign the replica to the broker.
func (p *pass) assignedPartition(n *node, r *collect.Replica) *image.Partition {
	partition, exists := p.metadata.Topics.ByID(r.TopicID).Partition(r.Partition)
	if !exists || !slices.Contains(partition.Replicas, n.NodeID) {
		return nil
	}
	return &partition
}

// deletesByAge reports whether time-based retention applies to a topic on a broker.
func deletesByAge(n *node, metadata *image.Image, topic string) bool {
	// setting returns the topic's value, or else the broker's dynamic or static default.
	setting := func(topicKey string, brokerKeys ...string) string {
		if value, ok := metadata.Configs[image.Resource{Type: image.TopicConfig, Name: topic}][topicKey]; ok {
			return value
		}
		for _, broker := range []string{strconv.Itoa(int(n.NodeID)), ""} {
			if value, ok := metadata.Configs[image.Resource{Type: image.BrokerConfig, Name: broker}][brokerKeys[0]]; ok {
				return value
			}
		}
		for _, key := range brokerKeys {
			if value, ok := n.Text(key); ok {
				return value
			}
		}
		return ""
	}

	retention := setting("retention.ms", "log.retention.ms", "log.retention.minutes", "log.retention.hours")
	policy := setting("cleanup.policy", "log.cleanup.policy")
	return !strings.HasPrefix(retention, "-") && policy != "compact"
}
