package inspect

import (
	"encoding/json"
	"errors"
	"io/fs"
	"slices"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/inspect/compare"
	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/internal/source"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/rescue/archive"
)

// newInspectCompare returns the "inspect compare" command.
func newInspectCompare(app *cli.App) *cobra.Command {
	var opts compare.Options
	cmd := &cobra.Command{
		Use:   "compare DIR DIR...",
		Short: "Compare the metadata logs of several nodes and find where they diverge",
		Long: `Compare the metadata logs of several nodes. Use this command after an outage to decide which nodes
are safe to start. The report shows:
  - where each log ends, and where the logs diverge
  - which controllers could be elected leader
  - whether any committed metadata records are missing

Pass one log directory per node, or an archive that contains the directories of several nodes. If a
directory has no meta.properties file, put its node ID in front, as in 3=DIR. If any voters are
permanently lost, list them in --dead.

A record batch counts as committed only if a majority of the voters has it. For an accurate result,
stop the nodes first or copy all directories at the same time.

Exit codes:
  0  the logs have not diverged, and no committed records are missing; some logs may lag behind
  1  the logs have diverged, or committed records may be missing`,
		Example: `  kraftctl inspect compare controller1 controller2 controller3
  kraftctl inspect compare 1=a/__cluster_metadata-0 2=b/__cluster_metadata-0
  kraftctl inspect compare backup1.tar.gz backup2.tar.gz --dead 3
  kraftctl inspect compare log-dirs/ --output json | jq -r '.assessment.explanation[]'`,
		Args: cobra.MinimumNArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			return runCompare(app, args, opts)
		},
	}
	app.RegisterOutput(cmd)
	cmd.Flags().Int32SliceVar(&opts.Dead, "dead", nil, "node `IDs` of permanently lost voters, such as 2,3")
	cmd.Flags().Lookup("dead").DefValue = "" // otherwise the help shows "(default [])"
	cmd.Flags().BoolVar(&opts.ShowSecrets, "show-secrets", false, "print secrets instead of masking them")
	return cmd
}

// runCompare compares the metadata logs in args, each of the form [ID=]DIR, and prints the
// report. The exit code is 1 unless the logs agree.
func runCompare(app *cli.App, args []string, opts compare.Options) error {
	paths, nodes := SplitNodeIDs(args)
	targets, logs, err := cli.Logs(cli.OpenTargets(app, paths))
	if err != nil {
		return err
	}
	if len(logs) < 2 {
		return cli.UsageError(errors.New("cannot compare a single metadata log"),
			"pass the directories of at least two nodes")
	}

	logCopies, err := ReadCopies(targets, logs, nodes)
	if err != nil {
		return err
	}

	// A host that has just been read is not out of date like a backup, even if its node is
	// running.
	for i, group := range groupByTarget(targets, logCopies) {
		target := targets.List[i]
		isCurrent := !target.Earlier && cli.IsHost(target.Src.DisplayPath)
		if !isCurrent {
			continue
		}
		for _, c := range group {
			c.Backup = false
		}
	}

	report, err := compare.Copies(logCopies, opts)
	if err != nil {
		return err
	}
	err = app.Print(report, cli.Text(report.Text()))
	return cli.Verdict(err, report.Agree())
}

// nodeDirPattern matches ID=DIR. The ID has at most nine digits, so it fits in an int32.
var nodeDirPattern = text.LazyRegexp(`^(\d{1,9})=(.+)$`)

// SplitNodeIDs splits arguments of the form [ID=]DIR into parallel lists of paths and node IDs.
// The ID is -1 for an argument without one.
func SplitNodeIDs(args []string) (paths []string, nodes []int32) {
	for _, arg := range args {
		path := arg
		node := int32(noNodeID)
		if match := nodeDirPattern().FindStringSubmatch(arg); match != nil {
			digits := match[1]
			id, _ := strconv.ParseInt(digits, 10, 32) // the pattern guarantees success
			node = int32(id)
			path = match[2]
		}
		paths = append(paths, path)
		nodes = append(nodes, node)
	}
	return paths, nodes
}

// ReadCopies reads logs, which must be the result of targets.Logs, as copies of one metadata log.
// nodes has the node ID for each target, or -1 to use the ID in meta.properties.
func ReadCopies(targets *cli.Targets, logs []*metalog.Log, nodes []int32) ([]*copies.Copy, error) {
	logCopies, err := copies.Read(logs)
	if err != nil {
		return nil, err
	}

	for i, group := range groupByTarget(targets, logCopies) {
		target := targets.List[i]
		for _, c := range group {
			if nodes[i] >= 0 {
				c.NodeID = nodes[i]
			}
			c.Backup = target.Earlier || isBackup(target.Src)

			// The collected log of a stopped node is final. A running voter may have
			// acknowledged more records since, so its log proves no more than a backup.
			if target.Collection != nil && target.Collection.Node.Running {
				c.InUse = "by a running node"
				c.Backup = c.Backup || slices.Contains(c.Voters, c.NodeID)
			}
		}
	}
	return logCopies, nil
}

// groupByTarget returns the copies that belong to each element of targets.List. logCopies must
// be in the order of targets.Logs.
func groupByTarget(targets *cli.Targets, logCopies []*copies.Copy) [][]*copies.Copy {
	groups := make([][]*copies.Copy, len(targets.List))
	start := 0
	for i, target := range targets.List {
		end := start + len(target.Logs)
		groups[i] = logCopies[start:end]
		start = end
	}
	return groups
}

// isBackup reports whether src is an archive that kraftctl backup has written.
func isBackup(src *source.Source) bool {
	data, err := fs.ReadFile(src.FS, archive.ManifestName)
	if err != nil {
		return false
	}
	var manifest archive.Manifest
	if err := json.Unmarshal(data, &manifest); err != nil {
		return false
	}
	return manifest.Kind == archive.Backup
}
