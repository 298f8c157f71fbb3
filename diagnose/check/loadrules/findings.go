package loadrules

import (
	"cmp"
	"fmt"
	"iter"
	"path/filepath"
	"slices"

	"github.com/kraftctl/kraftctl/inspect/load/survey"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/kafkatool"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/coordinator"
)

// Findings yields each fault in r, as its obstacle and its finding, in the order in which Kafka
// encounters them. The obstacles that one procedure removes are one fault.
func Findings(r *survey.Result) iter.Seq2[survey.Obstacle, finding.Finding] {
	isShared := func(o survey.Obstacle) bool { return !versionFix(r, o).IsEmpty() }
	main := slices.IndexFunc(r.Obstacles, func(o survey.Obstacle) bool { return r.IsFatal(o) && isShared(o) })
	isMerged := func(i int) bool { return main >= 0 && i != main && isShared(r.Obstacles[i]) }

	// Whatever is newer than kraftctl also has one cause and one fix.
	if main < 0 {
		main = slices.IndexFunc(r.Obstacles, survey.Obstacle.IsFromFuture)
		isShared = survey.Obstacle.IsFromFuture
	}

	return func(yield func(survey.Obstacle, finding.Finding) bool) {
		for i, o := range r.Obstacles {
			if isMerged(i) {
				continue
			}
			f := Describe(r, o)
			for j, other := range r.Obstacles {
				if i == main && isMerged(j) {
					f = f.WithEvidence(summarize(r, other, o.File))
				}
			}
			if !yield(o, f) {
				return
			}
		}
	}
}

// summarize describes o as one line of evidence in a finding about file.
func summarize(r *survey.Result, o survey.Obstacle, file string) string {
	if o.IsFromFuture() {
		return "also: " + nameFuture(o)
	}
	if o.File == file {
		return "also: " + describeKind(r, o).MessageWithEvidence()
	}
	return "also, in " + filepath.Base(o.File) + ": " + describeKind(r, o).MessageWithEvidence()
}

// Describe returns the finding for one obstacle in r.
func Describe(r *survey.Result, o survey.Obstacle) finding.Finding {
	f := describeKind(r, o)
	f.Fix = versionFix(r, o).Or(f.Fix)
	if o.IsFromFuture() {
		f = describeFuture(r, o)
	}

	// A damaged file has its own description of the records that are lost.
	if records := affectedRecords(o); records != "" && o.Kind != survey.DamagedFile {
		f.Evidence = slices.Concat([]string{"affects " + records}, f.Evidence)
	}

	switch {
	case r.IsFatal(o) || o.Effect == survey.Harms:
		f.Severity = finding.Error
	case o.Effect == survey.Note && o.Kind != survey.ShareGroupRecords: // the node starts, but its clients fail
		f.Severity = finding.Info
	default:
		f.Severity = finding.Warning
	}
	return f
}

// DescribeAll returns the findings about a log that belongs to no particular node, such as that of
// a running cluster. The most severe findings come first.
func DescribeAll(r *survey.Result) []finding.Finding {
	var findings []finding.Finding
	for o, f := range Findings(r) {
		f.NodeID = r.NodeID
		if o.Effect == survey.Hides && r.Verdict == survey.LoadsIgnoring {
			f.Severity = finding.Error // the node would run without a part of its metadata
		}
		if message := o.KafkaMessage(); message != "" {
			f = f.WithEvidence("Kafka will log: " + message)
		}
		findings = append(findings, f)
	}
	slices.SortStableFunc(findings, func(a, b finding.Finding) int { return cmp.Compare(b.Severity, a.Severity) })
	return findings
}

// describeKind returns the finding for o, with the fix that applies regardless of other obstacles.
func describeKind(r *survey.Result, o survey.Obstacle) finding.Finding {
	switch o.Kind {
	case survey.ConfigRejected:
		return describeRejectedConfig(r, o)
	case survey.PartitionOnly, survey.MetaMissing, survey.MetaUnparsable, survey.MetaLacksNodeID, survey.MetaVersion:
		return describeMetaProperties(r, o)
	case survey.ForeignFile:
		f, _ := DescribeForeignFile(o.File)
		return f
	case survey.BootstrapCorrupt:
		return describeCorruptBootstrap(r, o)
	case survey.QuorumVersion:
		return quorumState.At(placeOf(o),
			"quorum-state has data_version %d, but Kafka %s supports at most data_version %d",
			*o.RecordVersion, r.Release, o.Highest).
			WithEvidence("Kafka 3.8 and later writes data_version 1 for a dynamic quorum")
	case survey.VotersDiffer:
		return describeChangedVoters(r, o)
	case survey.RecordType, survey.RecordVersion, survey.RecordLayout:
		return describeUnsupportedRecord(r, o)
	case survey.FeatureLevel, survey.BootstrapLevel:
		return describeLevel(r, o)
	case survey.DynamicQuorum:
		return dynamicQuorum.At(placeOf(o),
			"the quorum is dynamic (kraft.version 1), but Kafka %s supports only static quorums", r.Release)
	case survey.KRaftVersionRecord:
		return kraftVersionRecord.At(placeOf(o),
			"an upgrade to kraft.version %d on Kafka 3.9 or 4.0 had no effect; the quorum is still static", *o.Level)
	case survey.NoMetadataVersion:
		return describeMissingVersion(r, o)
	case survey.RecordsIgnored:
		return describeIgnoredRecords(r, o)
	case survey.RecordsNotInLog:
		return describeUnreplicatedRecords(r, o)
	case survey.MigrationUnfinished:
		return zkMigration.At(placeOf(o), "the ZooKeeper migration is not finished (state %s)", o.Cause).
			WithEvidence(fmt.Sprintf("Kafka %s will ignore the migration and continue in KRaft mode", r.Release))
	case survey.ZooKeeperBroker:
		return zkBroker.At(placeOf(o),
			"a broker registered in ZooKeeper mode during a migration; Kafka %s supports only KRaft mode", r.Release)
	case survey.ShareGroupRecords:
		return shareGroupRecords.At(placeOf(o), "a share group has been used, so Kafka 4.0 can stop consumer groups").
			WithEvidence("the cluster has the topic " + coordinator.ShareStateTopic)
	case survey.InconsistentRecord:
		return describeInconsistentRecord(r, o)
	case survey.TopicConfig:
		f := DescribeInvalidTopics(r.InvalidTopics, r.Release, kafkatool.AnyBroker)
		f.Place = placeOf(o)
		return f
	default:
		return describeDamage(r, o)
	}
}

func placeOf(o survey.Obstacle) finding.Place { return finding.Place{File: o.File, Offset: o.Offset} }

// affectedRecords returns a phrase such as "offset 2" or "3 records", or "" if o is
// not about particular records.
func affectedRecords(o survey.Obstacle) string {
	hasRange := o.Offset != nil && o.LastOffset != nil
	switch {
	case hasRange && *o.LastOffset > *o.Offset:
		return fmt.Sprintf("%s at offsets %d to %d", text.Count(o.Count, "record"), *o.Offset, *o.LastOffset)
	case o.Offset != nil:
		return fmt.Sprintf("offset %d", *o.Offset)
	case o.Count > 1:
		return text.Count(o.Count, "record")
	default:
		return ""
	}
}
