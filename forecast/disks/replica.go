package disks

import (
	"io"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// Expiring finds replicas in a log directory whose newest records retention deletes after the broker's next start; nil for none.
//
// While a segment is active, its time index has its full size and ends in zeros. Kafka trims it when it closes the log, which it never does for a
// stray replica, and which has not happened in a copy of a running broker. After a clean shutdown it trusts the index, and takes the last entry for
// the time of the newest record: 1970 (LogSegment.largestTimestamp; seen on 3.7.2, 3.9.2, 4.3.1 and 4.4.0).
func Expiring(dir Dir, replicas []metalog.Partition, state *image.Image) *finding.Finding {
	if _, err := fs.Stat(dir.FS, ".kafka_cleanshutdown"); err != nil {
		return nil // the broker writes the indexes of the last segments again
	}
	var names, files []string
	for _, p := range replicas {
		own := state.Configs[image.Resource{Type: image.TopicConfig, Name: p.Topic}]
		if own["retention.ms"] == "-1" || own["cleanup.policy"] == "compact" {
			continue
		}
		if stem := untrimmed(dir.FS, p.Name); stem != "" {
			stem = path.Join(dir.Name, stem)
			names, files = append(names, p.Name), append(files, stem+".index", stem+".timeindex")
		}
	}
	if len(names) == 0 {
		return nil
	}
	f := UntrimmedIndex.At(finding.Place{File: dir.Name}, "retention will delete the newest records of %s because of "+
		"an invalid time index", text.Count(len(names), "partition"))
	f = f.WithEvidence("partitions: " + text.Some(names))
	f.Fix = "Before you start the broker, delete the index files so that Kafka rebuilds them: rm -f " + strings.Join(text.Each(files, text.ShellQuote), " ")
	return &f
}

// untrimmed returns the path of a replica's last segment, without its extension, if it has records and its time index ends in zeros; else "".
func untrimmed(fsys fs.FS, partition string) string {
	entry := int64(metalog.TimeIndex.EntrySize())
	log, err := metalog.OpenLog(fsys, partition, partition)
	if err != nil || len(log.Segments) == 0 {
		return ""
	}
	segment := path.Join(partition, log.Segments[len(log.Segments)-1].Base)
	stem := strings.TrimSuffix(segment, ".log")
	index, err := fs.Stat(fsys, stem+".timeindex")
	if err != nil || index.Size() < 2*entry { // a single entry may be that of a record with the time 0
		return ""
	}
	if records, err := fs.Stat(fsys, segment); err != nil || records.Size() == 0 {
		return ""
	}
	f, err := fsys.Open(stem + ".timeindex")
	if err != nil {
		return ""
	}
	defer f.Close()
	last := make([]byte, entry)
	if at, ok := f.(io.ReaderAt); ok {
		if n, _ := at.ReadAt(last, index.Size()-entry); n == len(last) && slices.Max(last) == 0 {
			return stem
		}
	}
	return ""
}

// LastEpoch returns the latest leader epoch that a replica in a log directory knows of; -1 for none.
func LastEpoch(fsys fs.FS, partition string) int32 {
	data, _ := fs.ReadFile(fsys, path.Join(partition, "leader-epoch-checkpoint")) // nothing is no such file either
	if epochs, err := metalog.ParseEpochs(data); err == nil && len(epochs) > 0 {
		return epochs[len(epochs)-1].Epoch
	}
	return -1
}

// UntrimmedIndex is the rule for a time index that makes retention delete recent records.
var UntrimmedIndex = finding.Register(finding.Rule{
	Slug: "time-index-untrimmed", Severity: finding.Error,
	What: "The time index (.timeindex file) of a partition's last segment ends in zeros, and the broker will not " +
		"rebuild it because its last shutdown was clean. This happens when a partition directory is copied from a " +
		"running broker, or is renamed back after Kafka marked it as stray.",
	Why: "The broker reads the zeros as a timestamp in 1970, so the segment appears to have expired. Once no " +
		"older segment is left, retention deletes the segment on all replicas. This can happen 30 seconds after " +
		"startup.",
	Fix: "Before you start the broker, delete the .index and .timeindex files of the last segment. Kafka " +
		"rebuilds them.",
})

// EpochAhead is the rule for replicas with records of a later leader epoch than the metadata has (KAFKA-18723; seen on 3.9.2, 4.3.1 and
// 4.4.0. On 3.7.2 the follower copied them, and stayed out of sync all the same).
var EpochAhead = finding.Register(finding.Rule{
	Slug: "leader-epoch-ahead", Severity: finding.Warning,
	What: "A partition's log on a broker contains records with a higher leader epoch than the cluster metadata " +
		"has for that partition. This happens when cluster metadata was lost, or when a topic was recreated to " +
		"reuse an old partition directory.",
	Why: "Followers do not replicate these records. A follower that lacks them never joins the ISR, and its " +
		"broker logs \"Skipping batch\" continuously.",
	Fix: "Trigger leader changes until the partition's leader epoch reaches the epoch of the records. " +
		"Restarting the only in-sync replica increases the epoch by 2. Check the epoch with 'kraftctl " +
		"inspect partitions'.",
})
