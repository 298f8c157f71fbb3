package inspect

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/cmd/internal/output"
	"github.com/kraftctl/kraftctl/inspect/compare"
	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/inspect/history"
	"github.com/kraftctl/kraftctl/internal/encode"
	"github.com/kraftctl/kraftctl/internal/source"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/rescue/archive"
)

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

var ownedDir = text.LazyRegexp(`^(\d{1,9})=(.+)$`)

// Owners splits arguments of the form ID=DIR; the ID of others is -1.
func Owners(args []string) (paths []string, nodes []int32) {
	for _, arg := range args {
		node := int32(-1)
		if m := ownedDir().FindStringSubmatch(arg); m != nil {
			id, _ := strconv.ParseInt(m[1], 10, 32) // nine digits always fit
			arg, node = m[2], int32(id)
		}
		paths, nodes = append(paths, arg), append(nodes, node)
	}
	return paths, nodes
}

// ReadCopies reads the logs of all targets. nodes are the IDs that were given for them, -1 for what meta.properties says.
func ReadCopies(t *cli.Targets, logs []*metalog.Log, nodes []int32) ([]*copies.Copy, error) {
	all, err := copies.Read(logs)
	if err != nil {
		return nil, err
	}
	rest := all
	for i, one := range t.List {
		for _, c := range rest[:len(one.Logs)] {
			if nodes[i] >= 0 {
				c.NodeID = nodes[i]
			}
			c.Backup = one.Earlier || isBackup(one.Src)

			// The collected log of a stopped node is final. A running voter may have
			// acknowledged more records since, so its log proves no more than a backup.
			if one.Collection != nil && one.Collection.Node.Running {
				c.InUse = "by a running node"
				c.Backup = c.Backup || slices.Contains(c.Voters, c.NodeID)
			}
		}
		rest = rest[len(one.Logs):]
	}
	return all, nil
}

func isBackup(src *source.Source) bool {
	var m archive.Manifest
	data, err := fs.ReadFile(src.FS, archive.ManifestName)
	return err == nil && json.Unmarshal(data, &m) == nil && m.Kind == archive.Backup
}

func runCompare(app *cli.App, args []string, opts compare.Options) error {
	paths, nodes := Owners(args)
	t, logs, err := cli.Logs(cli.OpenTargets(app, paths))
	if err != nil {
		return err
	}
	if len(logs) < 2 {
		return cli.UsageError(errors.New("cannot compare a single metadata log"), "pass the directories of at least two nodes")
	}
	all, err := ReadCopies(t, logs, nodes)
	if err != nil {
		return err
	}

	// Unlike an archive of a running node, a host that has just been read is not out of date.
	rest := all
	for _, target := range t.List {
		for _, c := range rest[:len(target.Logs)] {
			c.Backup = c.Backup && (target.Earlier || !cli.IsHost(target.Src.Shown))
		}
		rest = rest[len(target.Logs):]
	}

	report, err := compare.Copies(all, opts)
	if err != nil {
		return err
	}
	err = app.Print(report, cli.Text(report.Text()))
	return cli.Verdict(err, report.Agree())
}

const outputUnified = "unified"

type diffFlags struct {
	stateFlags
	path, from, to string
	exitCode       bool
}

func newInspectDiff(app *cli.App) *cobra.Command {
	var flags diffFlags
	cmd := &cobra.Command{
		Use:   "diff DIR --from POINT [--to POINT] | diff A B",
		Short: "Show metadata differences between two points in time or two nodes",
		Long: `Show which cluster metadata was added (+), removed (-) or changed (~). You can compare two points in
one node's metadata log, or the metadata of two nodes:
  diff DIR --from POINT             from POINT to the end of the log in the log directory DIR
  diff DIR --from POINT --to POINT  between two points in that log
  diff A B                          between two log directories or snapshots

POINT is an offset (1200), a time (2026-01-31T12:00:00Z) or an age (15m means 15 minutes ago).

To use A or B as it was at an earlier point, append @POINT, as in controller1@1200.`,
		Example: `  kraftctl inspect diff /var/lib/kafka --from 1200 --to 1295
  kraftctl inspect diff /var/lib/kafka --from 1h --path /topics
  kraftctl inspect diff controller1/ controller2/ --output unified`,
		Args: cobra.RangeArgs(1, 3),
		RunE: func(_ *cobra.Command, args []string) error {
			switch {
			case len(args) == 2 && isPoint(app, args[1]):
				args = []string{args[0] + "@" + args[1], args[0]}
			case len(args) == 3:
				args = []string{args[0] + "@" + args[1], args[0] + "@" + args[2]}
			case len(args) == 1 && flags.from != "":
				args = []string{args[0] + "@" + flags.from, args[0]}
				if flags.to != "" {
					args[1] += "@" + flags.to
				}
			case len(args) == 1 || flags.from+flags.to != "":
				return cli.UsageError(errors.New("expected either one directory with --from, or two directories without --from and --to"),
					"usage: kraftctl inspect diff DIR --from POINT [--to POINT] | diff A B")
			}
			return runDiff(app, args[0], args[1], &flags)
		},
	}
	flags.registerRest(cmd)
	app.RegisterOutput(cmd, outputUnified)
	cmd.Flags().StringVar(&flags.from, "from", "",
		"compare from this `point`: an offset, an RFC 3339 time, or an age (15m is 15 minutes ago)")
	cmd.Flags().StringVar(&flags.to, "to", "", "compare up to this `point` (default: the end of the log)")
	cmd.Flags().StringVar(&flags.path, "path", "",
		"compare only the metadata under this `path`, such as /brokers or /topics/byName/orders")
	cmd.Flags().BoolVar(&flags.exitCode, "exit-code", false, "exit with code 1 if there are differences")
	return cmd
}

func isPoint(app *cli.App, arg string) bool {
	_, missing := os.Lstat(arg)
	_, err := cli.ParsePoint(arg, app.Now())
	return missing != nil && err == nil
}

type moment struct {
	path string
	img  *image.Image
}

func (m *moment) label() string {
	p := m.img.Provenance
	return fmt.Sprintf("%s (offset %d, %s)", m.path, p.Offset, image.Time(p.Timestamp))
}

func runDiff(app *cli.App, from, to string, flags *diffFlags) (err error) {
	var moments []moment
	logs := map[string]*Chronicle{}
	for _, arg := range []string{from, to} {
		path, point := cli.SplitPoint(arg)
		h := logs[path]
		if h == nil {
			h, err = flags.open(app, path)
			if err != nil {
				return err
			}
			logs[path] = h
		}
		img, err := h.At(point)
		if err != nil {
			return err
		}
		moments = append(moments, moment{path, img})
	}
	count, err := printDiff(app, &moments[0], &moments[1], flags)
	well := count == 0 || !flags.exitCode
	for _, h := range logs {
		well = well && h.Damages == 0
	}
	return cli.Verdict(err, well)
}

func printDiff(app *cli.App, a, b *moment, flags *diffFlags) (int, error) {
	changes := history.Between(a.img, b.img, flags.path)
	if app.Output == cli.OutputJSON || app.Output == cli.OutputYAML {
		count := 0
		items := encode.Items(func(add func(any)) {
			for c := range changes {
				count++
				add(image.Masked([]image.Change{c}, flags.secrets)[0])
			}
		})
		err := app.Print(encode.Sorted(map[string]any{"version": 1, "a": a.json(), "b": b.json(), "changes": items}), nil)
		return count, err
	}
	out := bufio.NewWriter(app.Out)
	w := history.Writer{Out: out, ShowSecrets: flags.secrets, Colored: output.Colored(app.Out, app.LookupEnv)}
	write := w.Difference
	if app.Output == outputUnified {
		write = w.Unified
	}
	count, err := write(a.label(), b.label(), changes)
	return count, errors.Join(err, out.Flush())
}

func (m *moment) json() map[string]any {
	object := provenanceJSON(m.img)
	object["path"] = m.path
	return object
}
