package metalog

// This file recognizes the logs of products that extend Apache Kafka's metadata records. Their
// valid records can look corrupt, so nothing may be concluded from such a log.

import (
	"bytes"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/fault"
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
	Name    string // the name of the product
	Feature string // the feature by which it was recognized
	Source  string // the path or address of the metadata
}

// Error names the source, the distribution and the feature.
func (e *DistributionError) Error() string {
	return fmt.Sprintf("%s has metadata of %s (feature %s), which kraftctl does not support",
		e.Source, e.Name, e.Feature)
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

// IsDistributionFeature reports whether only another distribution has a feature with this name.
func IsDistributionFeature(name string) bool {
	return slices.ContainsFunc(distributions, func(d DistributionError) bool { return d.Feature == name })
}

// CheckDistribution is like [CheckFeatures] for the features in the log's files. It reads all
// snapshots and segments, and skips what it cannot read.
func (l *Log) CheckDistribution() error { return l.checkDistribution(math.MaxInt64) }

// PeekDistribution is like [Log.CheckDistribution], but reads only the beginning of each file.
// That is where Kafka writes the features of a snapshot and of a new log. A feature that was
// finalized later is missed, so the caller must also check the features that it reads afterwards,
// and must call CheckDistribution before it reports a fault in the log.
func (l *Log) PeekDistribution() error {
	const peekSize = 1 << 20
	return l.checkDistribution(peekSize)
}

// checkDistribution checks the features in the batches that begin in the first size bytes of a file.
func (l *Log) checkDistribution(size int64) error {
	if l.IsTopic {
		return nil
	}

	levels := map[string]int16{}
	hasRecords := false
	for _, name := range slices.Concat(l.Snapshots, l.Segments) {
		hasBatches := l.readDistributionFeatures(name, size, levels)
		hasRecords = hasRecords || (hasBatches && (name.Kind == Segment || name.Offset > 0))
	}

	// The bootstrap records apply only until the log has records of its own.
	if !hasRecords && l.Bootstrap.Kind == Bootstrap {
		l.readDistributionFeatures(l.Bootstrap, size, levels)
	}
	return CheckFeatures(l.LogDir().Path, levels)
}

// readDistributionFeatures adds to levels the features of other distributions in the first
// size bytes of a file. It reports whether that part has an intact batch.
func (l *Log) readDistributionFeatures(name Name, size int64, levels map[string]int16) (hasBatches bool) {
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
		if b.Position+int64(len(b.Data)) >= size {
			break
		}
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

// PeekDistributions returns the first error of [Log.PeekDistribution] for logs.
func PeekDistributions(logs []*Log) error {
	for _, log := range logs {
		if err := log.PeekDistribution(); err != nil {
			return err
		}
	}
	return nil
}
