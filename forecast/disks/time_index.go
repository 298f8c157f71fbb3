package disks

import (
	"path/filepath"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// FindUntrimmedIndexes reports the replicas in a log directory whose newest records
// retention will delete after the broker's next start. The finding is nil if there are
// none. settings is nil if the broker's configuration file is not available.
//
// The time index of an active segment is preallocated and ends in zeros. Kafka trims it
// when it closes the log, which it never does for a stray replica. After a clean shutdown,
// Kafka trusts the index and reads the zeros as the timestamp of the newest record
// (LogSegment.largestTimestamp; seen on 3.7.2, 3.9.2, 4.3.1 and 4.4.0).
func FindUntrimmedIndexes(
	dir *collect.Directory, broker int32, settings *config.Node, metadata *image.Image,
) (_ *finding.Finding, partitions []string) {
	var files []string
	for _, replica := range dir.Contents.Value.Replicas {
		if replica.UntrimmedSegment == "" {
			continue
		}

		// Retention does not apply to a replica that the broker marks as stray.
		danger := CompareReplica(replica, broker, metadata).Danger
		isServed := danger == NoDanger || danger == LaterLeaderEpoch
		if !isServed || !deletesByAge(replica.Topic, broker, settings, metadata) {
			continue
		}

		stem := filepath.Join(dir.Path, replica.Name, replica.UntrimmedSegment)
		partitions = append(partitions, replica.Name)
		files = append(files, stem+".index", stem+".timeindex")
	}
	if len(partitions) == 0 {
		return nil, nil
	}

	f := UntrimmedIndex.At(finding.Place{File: dir.Path},
		"retention will delete the newest records of %s because of an untrimmed time index",
		text.Count(len(partitions), "partition"))
	f = f.WithEvidence("partitions: " + text.JoinFirstTen(partitions))
	f.Fix = "Before you start the broker, delete the index files so that Kafka rebuilds them: rm -f " +
		strings.Join(text.FormatEach(files, text.ShellQuote), " ")
	return &f, partitions
}

// deletesByAge reports whether time-based retention applies to a topic on a broker.
func deletesByAge(topic string, broker int32, settings *config.Node, metadata *image.Image) bool {
	// setting returns the topic's value, or else the broker's dynamic or static default.
	setting := func(topicKey string, brokerKeys ...string) string {
		if value, ok := metadata.Configs[image.Resource{Type: image.TopicConfig, Name: topic}][topicKey]; ok {
			return value
		}
		for _, name := range []string{strconv.Itoa(int(broker)), ""} {
			if value, ok := metadata.Configs[image.Resource{Type: image.BrokerConfig, Name: name}][brokerKeys[0]]; ok {
				return value
			}
		}
		if settings == nil {
			return ""
		}
		for _, key := range brokerKeys {
			if value, ok := settings.Text(key); ok {
				return value
			}
		}
		return ""
	}

	retention := setting("retention.ms", "log.retention.ms", "log.retention.minutes", "log.retention.hours")
	policy := setting("cleanup.policy", "log.cleanup.policy")
	return !strings.HasPrefix(retention, "-") && policy != "compact"
}
