// This file describes the obstacles that concern metadata records.

package loadrules

import (
	"fmt"

	"github.com/kraftctl/kraftctl/inspect/load/survey"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/kafkatool"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// waitForOwnSnapshot is the fix for records that only the previous release has loaded.
const waitForOwnSnapshot = "Run the node on its previous Kafka version until it writes a snapshot, " +
	"which will contain all metadata records."

func describeUnsupportedRecord(r *survey.Result, o survey.Obstacle) finding.Finding {
	var f finding.Finding
	ignored := "Kafka will log a fault and skip the whole batch"
	switch o.Kind {
	case survey.RecordType:
		f = recordType.At(placeOf(o), "Kafka %s does not support %s records", r.Release, o.Type)
	case survey.RecordLayout:
		f = recordLayout.At(placeOf(o), "Kafka 3.4 and earlier cannot read the current format of %s", o.Type)
	default:
		f = recordVersion.At(placeOf(o), "%s has version %d, but Kafka %s supports at most version %d",
			o.Type, *o.RecordVersion, r.Release, o.Highest)
		ignored = "Kafka will read the record but ignore " + o.Cause
	}

	if o.Effect == survey.Hides {
		f.Why = "The node will start but will ignore these records."
		f = f.WithEvidence(ignored)
	}
	return f
}

func describeLevel(r *survey.Result, o survey.Obstacle) finding.Finding {
	rule := FeatureLevel
	if o.Kind == survey.BootstrapLevel {
		rule = bootstrapLevel
	}
	level := survey.FormatLevel(o.Feature, *o.Level)
	f := rule.At(placeOf(o), "%s is set to %s, but Kafka %s supports %s",
		o.Feature, level, r.Release, survey.FormatLevelRange(image.Range{Min: o.Lowest, Max: o.Highest}))

	switch {
	case o.Kind == survey.BootstrapLevel && r.ConfigFile == "":
		f.Why = "A controller that bootstraps a cluster will exit. Broker-only nodes and controllers that " +
			"join an existing cluster do not use this file. Pass --config to check which applies."
	case o.Kind == survey.FeatureLevel && o.Role == survey.ControllerRole:
		f.Why = "A controller or combined node will exit. A broker-only node will never become ready."
	}
	return f
}

// describeFuture describes an obstacle for which [survey.Obstacle.IsFromFuture] is true.
func describeFuture(r *survey.Result, o survey.Obstacle) finding.Finding {
	f := describeKind(r, o)
	f.Message = fmt.Sprintf("%s is newer than Kafka %s, the latest version that kraftctl supports",
		nameFuture(o), release.Newest())
	f.Why = "The node's Kafka version is newer too, but kraftctl may miss a problem."
	f.Fix = finding.Advice("Upgrade kraftctl.")
	return f
}

// nameFuture names the record, file or feature level of such an obstacle.
func nameFuture(o survey.Obstacle) string {
	switch o.Kind {
	case survey.RecordType:
		return "record " + o.Type
	case survey.RecordVersion:
		return fmt.Sprintf("version %d of %s", *o.RecordVersion, o.Type)
	case survey.QuorumVersion:
		return fmt.Sprintf("version %d of quorum-state", *o.RecordVersion)
	default:
		return o.Feature + " " + survey.FormatLevel(o.Feature, *o.Level)
	}
}

func describeMissingVersion(r *survey.Result, o survey.Obstacle) finding.Finding {
	f := noVersionSet.At(placeOf(o), "Kafka %s will not find a metadata.version record", r.Release)
	if o.Effect == survey.Note {
		f.Message += " and will assume level 1 (3.0-IV1)"
	}
	if r.SkipsSnapshotRecords {
		f.Fix = finding.Advice(waitForOwnSnapshot).Does(finding.Start(nodeIDs(r)...))
		return f.WithEvidence(
			"the bootstrap snapshot sets metadata.version, but only Kafka 3.6 to 4.2 loads it from there")
	}

	const lowestLevelOfKafka4 = 7
	f.Fix = upgradeFix(lowestLevelOfKafka4).Thenf("Wait for a snapshot.")
	return f.WithEvidence("the metadata log was created before Kafka 3.3, at metadata.version 1 (3.0-IV1)")
}

func describeIgnoredRecords(r *survey.Result, o survey.Obstacle) finding.Finding {
	f := recordsIgnored.At(placeOf(o),
		"Kafka %s ignores the metadata records in this bootstrap snapshot, and no other file has them", r.Release)
	switch {
	case r.Reads.Bootstrap == metalog.BootstrapName:
		f = f.WithEvidence("Kafka will initialize the metadata log from " + metalog.BootstrapName + " instead")
	case r.Reads.Records == 0:
		level := survey.FormatLevel(release.MetadataVersionFeature, r.Release.LatestStableMetadataVersion().Level)
		f = f.WithEvidence("Kafka will initialize the metadata log with its default metadata.version " + level +
			" and no other features")
	case !r.HasKind(survey.NoMetadataVersion):
		// Otherwise, describeMissingVersion gives the advice.
		f.Fix = finding.Advice(waitForOwnSnapshot).Does(finding.Start(nodeIDs(r)...))
	}
	return f.WithEvidence("the node would start without this metadata:").WithEvidence(o.Details...)
}

func describeInconsistentRecord(r *survey.Result, o survey.Obstacle) finding.Finding {
	f := replayFailure.At(placeOf(o), "a metadata record contradicts the records before it").WithEvidence(o.Cause)
	switch {
	case o.Effect == survey.Hides:
		f.Why = "The broker will log a metadata loading fault, and its metadata may be incorrect."
	case r.ConfigFile != "":
		f.Why = "The node will exit while it replays the metadata log."
	}
	f.Fix = finding.Lines(replayFailure.Fix).See("lost-quorum")
	return f
}

// DescribeInvalidTopics returns a finding without a place. connection describes how
// the command in its fix connects to a broker.
func DescribeInvalidTopics(
	invalid *survey.InvalidTopics, version release.Release, connection kafkatool.Connection,
) finding.Finding {
	const key = survey.SegmentBytesKey
	topics := sliceutil.SortedKeys(invalid.Values)
	values := sliceutil.Map(topics, func(topic string) string {
		return fmt.Sprintf("topic %s has %s=%s", topic, key, invalid.Values[topic])
	})

	f := TopicConfig.At(finding.Place{}, "Kafka %s requires %s of at least %d, but the value is lower for %s",
		version, key, invalid.Minimum, text.Count(len(topics), "topic"))
	f.Fix = finding.Advice("If the brokers are already upgraded, they cannot start, so roll them back first.").
		Thenf("Raise %s.", key).Run(setSegmentBytesCommand(connection, topics, invalid.Minimum)).
		Thenf("Repeat this check before you upgrade.")
	return f.WithEvidence(text.JoinFirstTen(values))
}

// setSegmentBytesCommand returns a shell command that sets segment.bytes to value for the
// topics. There must be at least one topic.
func setSegmentBytesCommand(connection kafkatool.Connection, topics []string, value int64) finding.Command {
	change := kafkatool.AddConfig(kafkatool.Setting(survey.SegmentBytesKey, fmt.Sprint(value)))
	return kafkatool.ForEachTopic(topics, func(topic string) finding.Command {
		return connection.AlterConfigs(kafkatool.NamedEntity("topics", topic)).With(change...)
	})
}
