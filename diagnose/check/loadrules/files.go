// This file describes the obstacles that concern whole files.

package loadrules

import (
	"fmt"
	"path/filepath"

	"github.com/kraftctl/kraftctl/inspect/load"
	"github.com/kraftctl/kraftctl/inspect/load/survey"
	"github.com/kraftctl/kraftctl/inspect/verify"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/validate/rules"
)

func describeRejectedConfig(r *survey.Result, o survey.Obstacle) finding.Finding {
	if o.Type == rules.ZooKeeperUnsupported.Slug {
		return rules.ZooKeeperUnsupported.Finding(placeOf(o), "%s", o.Headline)
	}

	// Package validate registers and documents the rules for configurations.
	rule := finding.Rule{Slug: o.Type}
	f := rule.At(placeOf(o), "%s", o.Headline)
	f.Why = fmt.Sprintf("Kafka %s will reject the configuration and exit during startup.", r.Release)
	f.Fix = finding.Advice("Fix the errors that this command reports.").
		Run(finding.NewCommand("kraftctl", "validate", o.File, "--kafka-version", r.Release.String()))
	return f
}

func describeMetaProperties(r *survey.Result, o survey.Obstacle) finding.Finding {
	var f finding.Finding
	switch o.Kind {
	case survey.PartitionOnly:
		f = NotFormatted.At(placeOf(o),
			"meta.properties and bootstrap.checkpoint were not checked, because you passed only %s",
			metalog.PartitionDir)
		f.Fix = finding.Advice("To check these files too, pass the node's whole log directory.")
	case survey.MetaMissing:
		f = NotFormatted.At(placeOf(o), "meta.properties is missing, so Kafka treats the directory as unformatted")
		f.Fix = finding.Casef("If the directory is a copy").Thenf("Copy meta.properties too.").
			Casef("Otherwise").Thenf("Run 'kraftctl preflight' with the node's configuration file to get the fix.")
	case survey.MetaUnparsable:
		f = MetaProperties.At(placeOf(o), "meta.properties is corrupt").WithEvidence(o.Cause)
	case survey.MetaLacksNodeID:
		f = MetaProperties.At(placeOf(o), "meta.properties has no node ID")
	default:
		f = MetaProperties.At(placeOf(o),
			"meta.properties has version 0 (ZooKeeper mode), but Kafka %s requires version 1 in KRaft mode", r.Release)
		f.Fix = finding.Advice("Use Kafka 3.4 or later.")
	}
	return f
}

// DescribeForeignFile returns the finding for a file in a partition's directory whose name
// Kafka cannot parse. The second result is the message that Kafka will log, if it is known.
func DescribeForeignFile(path string) (finding.Finding, string) {
	f := ForeignSegment.At(finding.Place{File: path},
		"Kafka will mistake file %s for one of its own files", filepath.Base(path))
	f.Why = "The node will exit because it cannot parse the file name as an offset."
	f.Fix = finding.Advice("Rename the file so that Kafka ignores it.").Run(finding.MoveAside(path)).
		Risky(risky.RenameForeignFile, risky.Observed{risky.FileNameIsForeign: true})
	return f, survey.ForeignFileMessage(path)
}

func describeCorruptBootstrap(r *survey.Result, o survey.Obstacle) finding.Finding {
	f := bootstrapDamaged.At(placeOf(o), "%s is corrupt; it has no metadata.version record",
		filepath.Base(o.File))
	if r.InitializesLog {
		f.Fix = formatAgainFix(r, finding.Advice("Format the node again."))
	} else {
		f.Fix = finding.Advice("Rename bootstrap.checkpoint, which the metadata log no longer needs.").
			Run(finding.MoveAside(o.File)).Risky(risky.RenameBootstrapCheckpoint, observed(r))
	}
	return f
}

func describeChangedVoters(r *survey.Result, o survey.Obstacle) finding.Finding {
	f := VotersChanged.At(placeOf(o), "quorum-state lists voters %s, but controller.quorum.voters has %s",
		text.IDList(r.RecordedVoters), text.IDList(r.ConfiguredVoters))
	f.Fix = finding.Forbidf(finding.Action{}, "Do not change controller.quorum.voters or quorum-state yet.").
		Thenf("The safe fix depends on the other controllers. To query them, run this on the node's host.").
		Run(finding.NewCommand("kraftctl", "doctor", configFile(r), "--kafka-version", r.Release.String()))
	return f.WithEvidence("Kafka 3.7 and earlier requires the two lists to match")
}

func describeDamage(r *survey.Result, o survey.Obstacle) finding.Finding {
	f := load.CorruptFile.At(placeOf(o), "%s", o.Cause)
	if o.Headline != "" {
		f.Message = o.Headline
		f = f.WithEvidence(o.Cause)
	}
	f.Fix = damageFix(r, o)

	// If the fix repairs a file that stops the node, the details change nothing.
	if isRepaired := r.IsFatal(o) && len(f.Procedures) > 0; isRepaired {
		return f
	}
	return f.WithEvidence(o.Details...)
}

func damageFix(r *survey.Result, o survey.Obstacle) finding.Fix {
	rename := finding.MoveAside(o.File)
	facts := risky.Observed{risky.MetadataFileIsCorrupt: !r.IsTopic}

	switch name := filepath.Base(o.File); {
	case o.Type == string(verify.MissingSegment) && o.Effect != survey.Note:
		return finding.Forbidf(finding.Start(nodeIDs(r)...), "Keep the node stopped.").
			Then(finding.Lines(load.CorruptFile.Fix)).
			Thenf("If no node has the missing records, look for the segment files or a backup.")
	case name == "leader-epoch-checkpoint":
		return finding.Advice("Rename the corrupt file so that Kafka rebuilds it from the metadata log.").Run(rename).
			Risky(risky.RenameMetadataEpochs, facts)
	case name == "partition.metadata" && (o.Type != string(verify.WrongTopicID) || r.Reads.Records > 0):
		// Without metadata records, another topic ID can mean that the segments belong to that topic.
		return finding.Advice("Rename the corrupt file so that Kafka recreates it.").Run(rename).
			Risky(risky.RenameMetadataTopicID, facts)
	case name == "quorum-state" && r.HasNoRivalVoter:
		return finding.Advice("Rename the corrupt file so that Kafka recreates it.").Run(rename).
			Risky(risky.RenameQuorumState, facts)
	case name == "quorum-state":
		return finding.Advice("Start any other controllers first and let them elect a leader, because quorum-state "+
			"holds this node's last vote.").Does(finding.Start()).
			Thenf("Rename the corrupt file.").Run(rename).Risky(risky.RenameQuorumState, facts)
	default:
		return finding.Lines(load.CorruptFile.Fix)
	}
}

func describeUnreplicatedRecords(r *survey.Result, o survey.Obstacle) finding.Finding {
	f := recordsNotInLog.At(placeOf(o),
		"Kafka %s loads the records in this bootstrap snapshot but never writes them to the metadata log", r.Release)
	if o.Effect == survey.Note {
		f.Fix = finding.Advice("If the cluster has other nodes, pass this node's configuration file to get the fix.")
	} else {
		f.Fix = reformatFix(r)
	}
	return f.WithEvidence("Kafka 4.3 and later cannot load the metadata log until a newer snapshot exists")
}
