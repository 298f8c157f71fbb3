package disks

import (
	"path/filepath"
	"strings"

	"github.com/kraftctl/kraftctl/cluster/collect/facts"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// FindUntrimmedIndexes reports the replicas in a log directory whose newest records
// retention will delete after the broker's next start. It returns a finding and the
// names of the affected partitions, or nil for both if there are none. settings is nil if
// the broker's configuration file is not available.
//
// The time index of an active segment is preallocated and ends in zeros. Kafka trims it
// when it closes the log, which it never does for a stray replica. After a clean shutdown,
// Kafka trusts the index and reads the zeros as the timestamp of the newest record
// (LogSegment.largestTimestamp; seen on 3.7.2, 3.9.2, 4.3.1 and 4.4.0).
func FindUntrimmedIndexes(
	dir *facts.Directory, broker int32, settings *config.Node, metadata *image.Image,
) (*finding.Finding, []string) {
	if !dir.Contents.Value.Summary().HasUntrimmedSegment {
		return nil, nil
	}
	configs := brokerConfigs{broker: broker, file: settings, metadata: metadata}

	var partitions, indexFiles []string
	for replica := range dir.Contents.Value.Replicas.All() {
		if replica.UntrimmedSegment == "" {
			continue
		}

		// Retention does not apply to a replica that the broker marks as stray.
		danger := CompareReplica(&replica, broker, metadata).Danger
		isServed := danger == NoDanger || danger == LaterLeaderEpoch
		if !isServed || !configs.deletesByAge(replica.Topic) {
			continue
		}

		segmentPath := filepath.Join(dir.Path, replica.Name, replica.UntrimmedSegment)
		partitions = append(partitions, replica.Name)
		indexFiles = append(indexFiles, segmentPath+".index", segmentPath+".timeindex")
	}
	if len(partitions) == 0 {
		return nil, nil
	}

	f := UntrimmedIndex.At(finding.Place{File: dir.Path},
		"retention will delete the newest records of %s because of an untrimmed time index",
		text.Count(len(partitions), "partition"))
	f = f.WithEvidence("partitions: " + text.JoinFirstTen(partitions))
	f.Fix = finding.Forbidf(finding.Start(broker), "Do not start broker %d yet.", broker).
		Thenf("Delete the index files so that Kafka rebuilds them.").
		Run(finding.NewCommand("rm", "-f").With(indexFiles...)).
		Risky(risky.RebuildIndexes, risky.Observed{risky.BrokerStoppedCleanly: dir.CleanShutdown})
	return &f, partitions
}

// configKeys are the keys under which one topic config can be set, in order of precedence.
type configKeys struct {
	topic  string // overrides the default for one topic
	broker string // sets the default, dynamically or in the configuration file

	// fileOnly are alternatives to broker that count only in the configuration file.
	fileOnly []string
}

// The configs that decide whether Kafka deletes old segments.
var (
	retentionTime = configKeys{
		topic:    "retention.ms",
		broker:   "log.retention.ms",
		fileOnly: []string{"log.retention.minutes", "log.retention.hours"},
	}
	cleanupPolicy = configKeys{topic: "cleanup.policy", broker: "log.cleanup.policy"}
)

// brokerConfigs resolves topic configs as one broker sees them.
type brokerConfigs struct {
	broker   int32
	file     *config.Node // the broker's configuration file, or nil
	metadata *image.Image // holds the dynamic configs
}

// deletesByAge reports whether time-based retention applies to a topic. That is Kafka's
// default, so it applies if neither config is set.
func (c brokerConfigs) deletesByAge(topic string) bool {
	isUnlimited := strings.HasPrefix(c.lookup(topic, retentionTime), "-") // usually -1
	isOnlyCompacted := c.lookup(topic, cleanupPolicy) == "compact"
	return !isUnlimited && !isOnlyCompacted
}

// lookup returns the effective value of a topic config, or "" if it is not set anywhere.
func (c brokerConfigs) lookup(topic string, keys configKeys) string {
	topicResource := image.Resource{Type: image.TopicConfig, Name: topic}
	if value, ok := c.metadata.Configs[topicResource][keys.topic]; ok {
		return value
	}

	if value, ok := facts.DynamicConfigs(c.metadata, c.broker).Get(keys.broker); ok {
		return value
	}

	if c.file == nil {
		return ""
	}
	for _, key := range append([]string{keys.broker}, keys.fileOnly...) {
		if value, ok := c.file.Text(key); ok {
			return value
		}
	}
	return ""
}
