// This file has the wording and the changes that several subjects apply to a finding.

package advice

import (
	"fmt"
	"slices"
	"time"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/clusterrules"
	"github.com/kraftctl/kraftctl/diagnose/check/infer"
	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
)

// UnlessLogIsLost returns f, or the finding about the lost log of the only voter, whose recovery also repairs f.
func UnlessLogIsLost(n *check.Node, f finding.Finding) finding.Finding {
	if n.LostLog != nil {
		return *n.LostLog
	}
	return f
}

// DescribeDeadline returns the evidence for assuming that the cluster exists. deadline is the value
// of --first-deployment-until, and has passed.
func DescribeDeadline(deadline time.Time) string {
	if deadline.Equal(quorum.PastDeadline()) {
		return "the cluster is assumed to exist, because the command does not declare a first deployment"
	}
	return fmt.Sprintf("the cluster should already exist, because --first-deployment-until (%s) has passed",
		deadline.UTC().Format(time.RFC3339))
}

// AsWarning returns f with the severity of a warning.
func AsWarning(f finding.Finding) finding.Finding {
	f.Severity = finding.Warning
	return f
}

// WithoutProhibitions returns fix with only its steps.
func WithoutProhibitions(fix finding.Fix) finding.Fix {
	fix.Forbids = nil
	return finding.Fix{}.Then(fix)
}

// WithDivergenceFix returns f with the steps of an earlier finding that already ends a split brain,
// if f prohibits one of them. f is then a symptom of the split, and those steps resolve it too.
func WithDivergenceFix(p *check.Pass, f finding.Finding) finding.Finding {
	isProhibited := func(step finding.Step) bool { return f.Prohibits(step.Action) }
	for _, earlier := range p.Predictions() {
		endsSplit := slices.Contains(earlier.Procedures, risky.DiscardDivergedLog.Name)
		if endsSplit && slices.ContainsFunc(earlier.Steps(), isProhibited) {
			f.Fix = check.WithProhibitions(earlier.Fix, f.Forbids)
			break
		}
	}
	return f
}

// ExplainZooKeeperDisk returns a refusal with the missing migration as its cause, if the node has
// a disk from ZooKeeper mode and no known metadata shows a migration. It returns any other
// refusal unchanged. Such a disk is no fault in itself, because a migrated broker keeps version 0
// of meta.properties (seen on 3.9.2).
func ExplainZooKeeperDisk(p *check.Pass, n *check.Node, f finding.Finding) finding.Finding {
	dirs := sliceutil.Filter(n.Facts.Directories, func(dir *facts.Directory) bool {
		return dir.Meta.Value.IsFromZooKeeper
	})
	if len(dirs) == 0 || infer.ShowsMigration(p, n) {
		return f
	}

	paths := sliceutil.Map(dirs, func(dir *facts.Directory) string { return dir.Path })
	f.Evidence = slices.Concat(
		[]string{"meta.properties has version=0 in " + text.JoinFirstTen(paths), f.Message}, f.Evidence)
	f.Message = n.Title() + " has a disk from ZooKeeper mode, but no migration to KRaft was found"
	f.Why = "Only a migration copies the topics from ZooKeeper to KRaft. Without it, the broker marks its " +
		"replicas as stray (Kafka 3.6 and earlier deletes them)."
	f.Fix = finding.Casef("If the cluster has never been migrated").
		Thenf("Restore the Kafka version and the configuration with which the broker ran in ZooKeeper mode.").
		Thenf("Migrate the cluster with Kafka 3.9. This command prints the next step.").
		Run(finding.NewCommand("kraftctl", "migration", n.ConfigArgument())).
		Casef("Otherwise").Then(f.Fix)
	return f
}

// OfflineFinding reports that the file or directory at path takes a log directory offline.
func OfflineFinding(path, message string, fix finding.Fix) finding.Finding {
	f := clusterrules.LogDirectoryOffline.At(finding.Place{File: path}, "%s", message)
	f.Fix = fix
	return f
}

// IncludingTopics returns a clause such as ", including topic orders", or "" if there are no topics.
func IncludingTopics(topics []string) string {
	if len(topics) == 0 {
		return ""
	}
	return ", including " + copies.FormatTopics(topics)
}
