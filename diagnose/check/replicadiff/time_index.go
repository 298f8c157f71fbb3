package replicadiff

import (
	"path/filepath"

	"github.com/kraftctl/kraftctl/access/collect/facts"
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
	defaults := facts.RetentionDefaults(metadata, broker, settings)

	var partitions, indexFiles []string
	for replica := range dir.Contents.Value.Replicas.All() {
		if replica.UntrimmedSegment == "" {
			continue
		}

		// Retention does not apply to a replica that the broker marks as stray.
		danger := CompareReplica(&replica, broker, metadata).Danger
		isServed := danger == NoDanger || danger == LaterLeaderEpoch
		retention := defaults.WithTopicConfigs(facts.TopicConfigs(metadata, replica.Topic))
		deletesByAge := retention.Deletes && retention.Milliseconds >= 0
		if !isServed || !deletesByAge {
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
