package metalog

// This file recognizes the logs of products that extend Apache Kafka's metadata records. Their
// valid records can look corrupt, so nothing may be concluded from such a log.

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/record"
)

// distributions lists the features that only another distribution finalizes.
var distributions = []DistributionError{
	{Name: "Confluent Server", Feature: "confluent.metadata.version"},
	{Name: "AutoMQ", Feature: "automq.version"},
}

// DistributionError reports metadata that another distribution than Apache Kafka has written.
type DistributionError struct {
	Name    string   // the name of the product
	Feature string   // the feature by which it was recognized, or ""
	Topics  []string // the diskless topics by which it was recognized, if Feature is empty
	Source  string   // the path or address of the metadata
}

// Error names the source, the distribution and the evidence.
func (e *DistributionError) Error() string {
	evidence := "feature " + e.Feature
	if e.Feature == "" {
		evidence = "diskless topics: " + text.JoinFirstTen(e.Topics)
	}
	return fmt.Sprintf("%s has metadata of %s (%s), which kraftctl does not support", e.Source, e.Name, evidence)
}

// As makes the error a usage error with a hint.
func (e *DistributionError) As(target any) bool {
	return fault.As(target, fault.Usage, e, "use the tools of "+e.Name+" to examine or repair the metadata")
}

// CheckFeatures returns a [*DistributionError] if the finalized feature levels of source are those
// of another distribution, and otherwise nil.
func CheckFeatures(source string, levels map[string]int16) error {
	for _, distribution := range distributions {
		if levels[distribution.Feature] > 0 {
			distribution.Source = source
			return &distribution
		}
	}
	return nil
}

// CheckDisklessTopics returns a [*DistributionError] if source has the given diskless topics,
// and nil if there are none. Only what depends on those topics needs this check.
func CheckDisklessTopics(source string, topics []string) error {
	if len(topics) == 0 {
		return nil
	}
	return &DistributionError{Name: "Inkless", Topics: topics, Source: source}
}

// isDistributionFeature reports whether only another distribution has a feature with this name.
func isDistributionFeature(name string) bool {
	return slices.ContainsFunc(distributions, func(d DistributionError) bool { return d.Feature == name })
}

// CheckDistribution is like [CheckFeatures] for the features in the log's files. It reads all
// snapshots and segments, and skips what it cannot read.
func (l *Log) CheckDistribution() error {
	if l.IsTopic {
		return nil
	}

	levels := map[string]int16{}
	hasRecords := false
	for _, name := range slices.Concat(l.Snapshots, l.Segments) {
		hasBatches := l.readDistributionFeatures(name, levels)
		hasRecords = hasRecords || (hasBatches && (name.Kind == Segment || name.Offset > 0))
	}

	// The bootstrap records apply only until the log has records of its own.
	if !hasRecords && l.Bootstrap.Kind == Bootstrap {
		l.readDistributionFeatures(l.Bootstrap, levels)
	}
	return CheckFeatures(l.LogDir().Path, levels)
}

// readDistributionFeatures adds to levels the features of other distributions in a file. It
// reports whether the file has an intact batch.
func (l *Log) readDistributionFeatures(name Name, levels map[string]int16) (hasBatches bool) {
	f, err := l.Open(name)
	if err != nil {
		return false
	}
	defer f.Close()

	for b, err := range f.Batches(0) {
		if err != nil {
			continue
		}
		hasBatches = true
		addDistributionFeatures(&b, levels)
	}
	return hasBatches
}

// addDistributionFeatures adds to levels the features in b, if b mentions another distribution.
func addDistributionFeatures(b *Batch, levels map[string]int16) {
	// Searching the bytes is much faster than decoding. Kafka does not compress metadata.
	isMentioned := func(d DistributionError) bool { return bytes.Contains(b.Data, []byte(d.Feature)) }
	if b.Control() || !slices.ContainsFunc(distributions, isMentioned) {
		return
	}

	var records record.Iterator
	for records.Start(&b.Batch, b.Data); records.Next(); {
		decoded, _, err := metadata.Decode(records.Record().Value)
		if feature, ok := decoded.(*metadata.FeatureLevelRecord); ok && err == nil {
			levels[strings.Clone(feature.Name)] = feature.FeatureLevel
		}
	}
}

// CheckDistributions returns the first error of [Log.CheckDistribution] for logs.
func CheckDistributions(logs []*Log) error {
	for _, log := range logs {
		if err := log.CheckDistribution(); err != nil {
			return err
		}
	}
	return nil
}
