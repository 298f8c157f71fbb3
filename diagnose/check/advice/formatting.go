// This file has the steps that format a log directory.

package advice

import (
	"cmp"
	"path/filepath"
	"slices"
	"time"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/infer"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/metaprops"
)

// IfClusterIsNew begins the condition of each option that formats a disk without a running cluster.
const IfClusterIsNew = "If this cluster has never run"

// The values of --cluster-id in a fix that does not know the ID.
const (
	AutoClusterID        = "auto" // makes ensure find out the cluster ID itself
	ClusterIDPlaceholder = "CLUSTER_ID"
)

// OnlyIfClusterIsNew restricts a fix that lets controllers with empty logs elect a leader. After a
// clean shutdown, a dedicated controller that has lost its log looks exactly like a new one.
func OnlyIfClusterIsNew(fix finding.Fix) finding.Fix {
	return finding.Casef("If the cluster has run before").
		Thenf("Leave the controllers stopped and unchanged, and recover the lost metadata log from a broker " +
			"or a backup.").See(LostLogTopic).
		Casef("If the whole cluster is new").Then(fix)
}

// WithNewClusterOption adds the option that starts a cluster that has never run. The format command can
// only replace ensure, which would still block the formatted node's first start.
func WithNewClusterOption(p *check.Pass, fix finding.Fix) finding.Fix {
	deadline := p.Cluster.Time.Add(time.Hour).Truncate(time.Minute).UTC().Format(time.RFC3339)
	step := "Run 'kraftctl ensure' with a fixed deadline in the near future, such as --first-deployment-until " +
		deadline + "."

	// A cluster that is recreated every day would otherwise get a deadline that never passes. On a node
	// that has run, format applies the same refusals.
	hasRun := func(n *check.Node) bool { return infer.WasEverStarted(n.Facts) }
	if !slices.ContainsFunc(p.AllNodes, hasRun) {
		step += " For a disposable development cluster, run 'kraftctl format' with --ignore-formatted " +
			"instead of ensure."
	}
	return fix.Casef(IfClusterIsNew).Thenf("%s", step)
}

// KnownClusterID returns the cluster ID of n or else of another node, or the placeholder if none has one.
func KnownClusterID(p *check.Pass, n *check.Node) string {
	clusterID := cmp.Or(n.Facts.ImageClusterID, n.Facts.ClusterID())
	for _, other := range p.AllNodes {
		clusterID = cmp.Or(clusterID, other.Facts.ClusterID())
	}
	return cmp.Or(clusterID, ClusterIDPlaceholder)
}

// FormatNewClusterSteps returns the steps that format dir without a running cluster. They are safe
// only if the cluster has never run.
func FormatNewClusterSteps(p *check.Pass, n *check.Node, dir *facts.Directory, flags ...string) finding.Fix {
	var fix finding.Fix
	clusterID := KnownClusterID(p, n)
	if clusterID == ClusterIDPlaceholder {
		fix = fix.Thenf("Replace CLUSTER_ID with the same ID on every node. 'kraftctl random-uuid' generates one.")
	}

	version, explanation := VersionToFormatFor(p, n)
	command := FormatCommand(n, clusterID, version, flags...)
	return MarkFormatting(fix.Then(explanation).Thenf("Format the disk.").Run(command), n, dir)
}

// JoinClusterSteps returns the steps that format dir for a running cluster.
func JoinClusterSteps(p *check.Pass, n *check.Node, dir *facts.Directory, flags ...string) finding.Fix {
	version, explanation := VersionToFormatFor(p, n)
	command := EnsureCommand(n, AutoClusterID, version, flags...)
	return MarkFormatting(explanation.Thenf("Format the disk.").Run(command), n, dir)
}

// VersionToFormatFor returns the value of --kafka-version, and the step that explains it if it is a
// placeholder. Kafka does not start on a disk that was formatted for a newer version, so a guess
// must not be passed.
func VersionToFormatFor(p *check.Pass, n *check.Node) (version string, explanation finding.Fix) {
	if p.VersionFlag() == nil {
		return "VERSION", finding.Fixf("Replace VERSION with the Kafka version that the node will run.")
	}
	return n.Version.String(), finding.Fix{}
}

// MarkFormatting declares that the last step of fix formats dir.
func MarkFormatting(fix finding.Fix, n *check.Node, dir *facts.Directory) finding.Fix {
	return fix.Does(finding.Format(n.NodeID)).
		Risky(risky.FormatNewDisk, risky.Observed{risky.DirectoryHasNoData: !dir.HasData})
}

// FormatCommand returns a command that formats the node's empty directories even if no cluster is running.
func FormatCommand(n *check.Node, clusterID, version string, flags ...string) finding.Command {
	command := finding.NewCommand("kraftctl", "format", n.ConfigArgument(), "-t", clusterID, "--kafka-version", version)
	if n.Facts.ClusterID() != "" {
		command = command.With("--ignore-formatted")
	}
	return command.With(flags...)
}

// EnsureCommand returns a command that recreates a lost meta.properties, and that formats the node's
// empty directories if the cluster is running.
func EnsureCommand(n *check.Node, clusterID, version string, flags ...string) finding.Command {
	return finding.NewCommand("kraftctl", "ensure", n.ConfigArgument(), "-t", clusterID, "--kafka-version", version).
		With(flags...)
}

// FormatAgainFix returns the steps that format an unused controller again as the only voter. damaged lists
// the corrupt files that formatting has written.
func FormatAgainFix(p *check.Pass, n *check.Node, damaged ...string) finding.Fix {
	// format bootstraps a quorum only if none of the directories is formatted.
	renames := sliceutil.Map(damaged, finding.MoveAside)
	for _, dir := range n.Facts.Directories {
		if dir.Meta.Value.State == facts.Formatted {
			renames = append(renames, finding.MoveAsideAs(metaprops.FileIn(dir.Path), ".old"))
		}
	}
	var flags []string
	if infer.IsDynamicController(n) {
		flags = []string{"--standalone"}
	}

	var fix finding.Fix
	if len(renames) > 0 {
		fix = fix.Thenf("Stop %s if it is running.", n.Title()).Does(finding.Stop(n.NodeID)).
			Thenf("Rename the files that formatting has written on %s.", n.Title()).
			Run(finding.Sequence(renames...)).
			Risky(risky.FormatAgain, risky.Observed{risky.NodeIsUnused: infer.ClusterMayBeNew(p, n)}).
			Thenf("If the node was formatted with --add-scram, --feature or --release-version, add those flags " +
				"to the next command.")
	}

	// Without those files, the directory has no data.
	emptied := &facts.Directory{Path: n.MetadataLogDir}
	return OnlyIfClusterIsNew(fix.Then(FormatNewClusterSteps(p, n, emptied, flags...)))
}

// CorrectLogDirFix returns the fix for a configuration that has the parent of the node's log directory.
func CorrectLogDirFix(n *check.Node, dir *facts.Directory, name string) finding.Fix {
	key := "metadata.log.dir"
	if slices.Contains(n.LogDirs, dir.Path) {
		key = "log.dirs"
	}

	nested := filepath.Join(dir.Path, name)
	return finding.Fixf("Replace %s with %s in %s, because that subdirectory is a log directory of %s.",
		dir.Path, nested, key, n.Title()).
		Thenf("Do not move or delete %s.", nested)
}
