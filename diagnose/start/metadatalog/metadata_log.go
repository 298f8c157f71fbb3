package metadatalog

import (
	"fmt"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/advice"
	"github.com/kraftctl/kraftctl/diagnose/check/loadrules"
	"github.com/kraftctl/kraftctl/inspect/load/survey"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

var metadataLogShortened = finding.Register(finding.Rule{
	Slug:     "metadata-log-shortened",
	Severity: finding.Warning,
	What: "A controller's metadata log ends before the last epoch in its leader-epoch-checkpoint file begins. " +
		"Segments may have been deleted or truncated, or the controller stopped while it was truncating its log.",
	Why: "The controller copies the missing records from the leader. If it is the only voter, " +
		"those records are lost, and brokers will set aside the replicas of the topics that they defined.",
	Fix: "If another controller has a complete log, start that controller first.\nOtherwise, restore the " +
		"records from a broker or a backup before you start this controller; see 'kraftctl recover --help'.",
})

// IsSupportedCheck finds a metadata log that the node's Kafka version cannot load.
//
// The rules of these checks are in package loadrules.
var IsSupportedCheck = &check.Check{
	Subject:      "the metadata log",
	Needs:        facts.KindMetadataLog | facts.KindVersion,
	Provisional:  []*finding.Rule{loadrules.VotersChanged},
	IncludeReady: true, // its log is read only if the user has passed its directory
	EachNode:     checkMetadataLogIsSupported,
}

// IsIntactCheck reports foreign files, corruption and missing records in a
// node's metadata log.
var IsIntactCheck = &check.Check{
	Subject: "the metadata log",
	Needs:   facts.KindMetadataLog,
	// The checks for hazards compare the disks with this log.
	FindsHazards: true,
	Rules:        []*finding.Rule{metadataLogShortened},
	IncludeReady: true,
	EachNode:     checkMetadataLogIsIntact,
}

// checkMetadataLogIsSupported predicts an exit if the Kafka version cannot load an intact
// metadata log, and reports the metadata that the version would ignore.
func checkMetadataLogIsSupported(p *check.Pass, n *check.Node) {
	if p.Cluster.Premises.NoVersionLoads && p.Assumption == p.Cluster.Version.Reason.Message {
		p.Assumption = ""
	}

	surveyed := &n.Log.Survey
	exits := false
	for obstacle, f := range loadrules.Findings(surveyed) {
		if obstacle.IsCorruption() || !surveyed.IsFatal(obstacle) {
			continue
		}

		if check.HasRule(f, loadrules.VotersChanged) && n.Facts.HasChangedVoters() {
			f = advice.WithVoterAdvice(p, f, n)
		}

		// A version that was pinned in a manifest is easily forgotten during an upgrade.
		if p.Cluster.Version.Certainty == facts.Assumed {
			f.Fix = finding.Fixf("If the assumed Kafka version is wrong, set --kafka-version " +
				"and ignore the following advice.").Then(f.Fix)
		}
		p.Exit(n, f, obstacle.KafkaMessage())
		if !listsAllObstacles(p) {
			return
		}
		exits = true
	}

	// If all obstacles are listed, a finding says the same.
	obstacle, isFromFuture := sliceutil.Find(surveyed.Obstacles, survey.Obstacle.IsFromFuture)
	if isFromFuture && !listsAllObstacles(p) {
		f := loadrules.Describe(surveyed, obstacle)
		p.SkipWithFix(check.NewerMetadataSubject, f.Message, f.Fix)
	}
	for obstacle, f := range loadrules.Findings(surveyed) {
		switch {
		case obstacle.IsCorruption() || surveyed.IsFatal(obstacle):
		case obstacle.Effect == survey.Hides && !exits:
			f.Severity = finding.Error // the node would run without a part of its metadata
			p.Report(f)
		case listsAllObstacles(p):
			p.Report(f)
		}
	}
}

// listsAllObstacles reports whether to continue after the obstacle at which Kafka exits, and to
// include the notes. An operator who plans to change the version needs the complete list.
func listsAllObstacles(p *check.Pass) bool {
	return p.Cluster.Premises.VersionMayChange
}

func checkMetadataLogIsIntact(p *check.Pass, n *check.Node) {
	for _, path := range n.Log.ForeignFiles {
		f, kafkaMessage := loadrules.DescribeForeignFile(path)
		p.Exit(n, f, kafkaMessage)
	}
	isFatal := false
	for obstacle, f := range loadrules.Findings(&n.Log.Survey) {
		if obstacle.DamagesRecords() {
			f = advice.UnlessLogIsLost(n, withLogRepair(p, n, f))
		}
		switch {
		case !obstacle.IsCorruption():
		case !n.Log.Survey.IsFatal(obstacle):
			p.Report(f)
		default:
			p.Exit(n, f, obstacle.KafkaMessage())
			n.MarkFaulty(facts.KindMetadataLog)
			if !listsAllObstacles(p) {
				return
			}
			isFatal = true
		}
	}
	if isFatal || n.Log.NeedsOtherCopy() || n.LostLog != nil {
		return // the damage explains a log that ends early, and its finding has the repair
	}

	// An epoch that starts after the end of the log suggests lost records. It is no proof,
	// because Kafka updates leader-epoch-checkpoint in the background after a truncation. A loss that
	// metalog.Log.Reach proves was reported above, but a log without producer snapshots has only this sign.
	if n.IsController() && n.Log.LastEpochStart > n.Log.EndOffset {
		f := metadataLogShortened.At(finding.Place{File: n.MetadataLogDir},
			"the metadata log of %s ends at offset %d, and may have lost later records",
			n.Title(), n.Log.EndOffset)
		f = f.WithEvidence(fmt.Sprintf("leader-epoch-checkpoint lists an epoch that begins at offset %d",
			n.Log.LastEpochStart))
		f.Fix = shortenedLogFix(p, n)
		p.Report(f)
	}
}

// shortenedLogFix returns the steps for a controller whose metadata log may have lost its last records.
func shortenedLogFix(p *check.Pass, n *check.Node) finding.Fix {
	if catchesUpAfterElection(p, n) {
		return p.Cluster.LogComparison.Value.Advice
	}
	if n.IsOnlyVoter() {
		return finding.Forbidf(finding.Start(n.NodeID),
			"Do not start %s yet if a broker or a backup may have the later records.", n.Title()).
			Casef("If such a copy exists").Thenf("If you have a backup, add it to the next command.").
			Then(recoverOnlyVoterFix(p, n)).
			Casef("Otherwise").Thenf("Start %s, which can continue only without the later records.", n.Title()).
			Does(finding.Start(n.NodeID))
	}

	fix := finding.Casef("If another controller has a complete log").
		Thenf("Start that controller first.").Does(finding.StartOthers(n.NodeID)).
		Casef("Otherwise")
	if comparison := p.Cluster.LogComparison.Value; comparison != nil && !comparison.DependsOnUnread {
		return fix.Thenf("Before you start %s, recover the quorum as described in 'kraftctl recover --help'.",
			n.Title())
	}
	return fix.Thenf("Before you start %s, run 'kraftctl doctor' with the log directories of all nodes.", n.Title())
}
