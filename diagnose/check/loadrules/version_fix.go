// This file builds the procedure that prepares a directory for another Kafka version.

package loadrules

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/inspect/load"
	"github.com/kraftctl/kraftctl/inspect/load/survey"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/kafkatool"
	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// versionFix returns the procedure that lets the release read all records in r. It is the same
// for every obstacle that it removes, and empty if it does not remove o.
func versionFix(r *survey.Result, o survey.Obstacle) finding.Fix {
	if r.Reads.Records == 0 {
		if isUnsupportedRecord(o) && o.Kind != survey.DynamicQuorum || o.Kind == survey.RecordsIgnored {
			return reformatFix(r)
		}
		return finding.Fix{}
	}
	isAboutDynamicQuorum := o.Kind == survey.QuorumVersion && r.HasKind(survey.DynamicQuorum)
	if !isUnsupportedRecord(o) && !isAboutDynamicQuorum {
		return finding.Fix{}
	}

	// If metadata.version is too low, or a level cannot be downgraded, no other step would help.
	if version := metadataVersionOf(r); version.Level < version.Lowest {
		return upgradeFix(version.Lowest).Then(snapshotFix(r, "includes the upgrade")).Then(recheckFix(r))
	}
	if refused := refusedDowngrades(r); !refused.IsEmpty() {
		return refused.Then(alternativesFix(r))
	}
	if fix := obsoleteRecordsFix(r); !fix.IsEmpty() && o.Effect == survey.Stops {
		if r.HasKind(survey.ShareGroupRecords) {
			fix = finding.Advice("Stay on Kafka 4.1 or later, because Kafka 4.0 would stop consumer groups.").
				Casef("If you do not use consumer groups").Then(fix)
		}
		return fix.Then(recheckFix(r))
	}
	return finding.Fix{}
}

// isUnsupportedRecord reports whether o is about valid records that the release does not support.
func isUnsupportedRecord(o survey.Obstacle) bool {
	return o.Effect != survey.Note && slices.Contains([]survey.Kind{
		survey.RecordType, survey.RecordVersion, survey.RecordLayout,
		survey.FeatureLevel, survey.BootstrapLevel, survey.DynamicQuorum,
	}, o.Kind)
}

// metadataVersionOf returns the metadata.version that the release loads, or the zero Feature.
func metadataVersionOf(r *survey.Result) survey.Feature {
	version, _ := sliceutil.Find(r.Features, func(f survey.Feature) bool {
		return f.Name == release.MetadataVersionFeature
	})
	return version
}

// reformatFix is for a new node whose initial records the release cannot use.
func reformatFix(r *survey.Result) finding.Fix {
	format := finding.NewCommand("kraftctl", "format", "--release-version", r.Release.String(),
		"-c", configFile(r), "-t", cmp.Or(r.ClusterID, "CLUSTER_ID"))
	return formatAgainFix(r, finding.Fixf("Format the node again for Kafka %s. Keep your other flags (--standalone, "+
		"--initial-controllers, --no-initial-controllers, --add-scram).", r.Release).Run(format))
}

// formatAgainFix starts over with a node that has never been used. format is the last step.
func formatAgainFix(r *survey.Result, format finding.Fix) finding.Fix {
	return finding.Advice("The node has no data yet, so move the contents of its log directories elsewhere.").
		Then(format).Does(finding.Format(nodeIDs(r)...)).Risky(risky.FormatAgain, observed(r))
}

func upgradeFix(level int16) finding.Fix {
	return finding.Advice("Upgrade metadata.version while the cluster runs Kafka 3.3 to 3.9.").
		Run(kafkatool.AnyBroker.UpgradeFeature(release.MetadataVersionFeature, level))
}

// obsoleteRecordsFix keeps the release from reading records that it rejects, through a downgrade,
// a new snapshot, and the renaming of bootstrap.checkpoint.
func obsoleteRecordsFix(r *survey.Result) finding.Fix {
	var inBootstrapFile, inSnapshot bool
	var lastOffsets []int64
	for _, o := range sliceutil.Filter(r.Obstacles, isUnsupportedRecord) {
		switch {
		case o.Effect != survey.Stops:
		case o.InBootstrapFile:
			inBootstrapFile = true
		case o.LastOffset == nil:
			inSnapshot = true
		default:
			lastOffsets = append(lastOffsets, *o.LastOffset)
		}
	}

	fix := downgradeFix(r)
	switch {
	case !fix.IsEmpty():
		fix = fix.Then(snapshotFix(r, "includes the downgrade"))
	case len(lastOffsets) > 0:
		fix = snapshotFix(r, fmt.Sprintf("ends after offset %d", slices.Max(lastOffsets)))
	case inSnapshot:
		fix = snapshotFix(r, "is newer than the current one")
	}
	if !inBootstrapFile {
		return fix
	}

	return fix.Then(finding.Fixf("Rename bootstrap.checkpoint on every node while the node is stopped. "+
		"The metadata log no longer needs the file, but Kafka %s reads it at every start.", r.Release).
		Run(finding.MoveAsideAs(r.Directory+"/"+metalog.BootstrapName, ".old")).
		Risky(risky.RenameBootstrapCheckpoint, observed(r)))
}

// snapshotFix waits for a snapshot. condition completes the phrase "a snapshot that".
func snapshotFix(r *survey.Result, condition string) finding.Fix {
	fix := finding.Fixf("Before you switch to Kafka %s, wait until every node has written a snapshot that %s "+
		"(metadata.log.max.snapshot.interval.ms, 1 hour by default).", r.Release, condition)
	if load.ReplaysFromZero.Contains(r.Release) {
		fix = fix.Thenf("Wait until the older segments are deleted (metadata.max.retention.ms, 7 days by default), "+
			"because Kafka %s replays the log from offset 0 as long as that offset exists.", r.Release)
	}
	return fix
}

func recheckFix(r *survey.Result) finding.Fix {
	return finding.Advice("Check the log directory of every node again.").
		Run(finding.NewCommand("kraftctl", "preflight", r.Directory, "--kafka-version", r.Release.String()))
}

// observed returns the facts on which the fixes for the initial records rely.
func observed(r *survey.Result) risky.Observed {
	return risky.Observed{risky.BootstrapRecordsAreUnused: !r.InitializesLog, risky.NodeIsUnused: r.IsUnused}
}

func configFile(r *survey.Result) string { return cmp.Or(r.ConfigFile, "server.properties") }

// nodeIDs returns the node's ID, if it is known.
func nodeIDs(r *survey.Result) []int32 {
	if r.NodeID == nil {
		return nil
	}
	return []int32{*r.NodeID}
}
