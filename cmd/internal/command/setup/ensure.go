package setup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/forecast"
	"github.com/kraftctl/kraftctl/forecast/disks"
	"github.com/kraftctl/kraftctl/forecast/preflight"
	"github.com/kraftctl/kraftctl/format"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/quorum"
	"github.com/kraftctl/kraftctl/kraft/remote"
)

// Start is a node that is about to start.
type Start struct {
	Node      *config.Node
	ClusterID string        // "" when it is not known yet
	Wait      time.Duration // how long to wait for what has to come before
	DryRun    bool
}

// NewEnsure builds the command ensure. It first calls takePart, which takes the steps of a recovery that is under way. Its error says
// what comes before this node; unled, that the node starts before a controller leads.
func NewEnsure(app *cli.App, takePart func(*Start) (unled bool, err error)) *cobra.Command {
	o := &ensureOptions{takePart: takePart}
	cmd := &cobra.Command{
		Use:   "ensure -c FILE -t CLUSTER_ID",
		Short: "Format a node's log directories if they are not yet formatted",
		Long: `Format a node's log directories if they are not formatted yet. Run this command before every start
of Kafka, for example in an init container.

Directories that are already formatted for this cluster and node are not changed. If a directory has
data but its meta.properties is missing or empty, the file is recreated with the original directory
ID.

Before it formats an empty disk, ensure queries the controllers:
  - If the cluster is running, ensure checks for conflicts (see below) and formats the disk.
  - If every controller is unreachable or has never had a leader, ensure assumes that the cluster is
    new and formats the disk.
  - If the query fails for another reason, such as a TLS error, ensure does not format the disk.

In production, always pass --first-deployment-until. An outage of all controllers looks like a new
cluster, and starting Kafka on a newly formatted disk during an outage can erase partitions. Set the
flag to a fixed time shortly after your first deployment, and leave it set. After that time, ensure
formats an empty disk only while the cluster is running, and otherwise exits with code 1. Nodes that
still have their data can start during an outage.

ensure reports a conflict and writes nothing in any of these cases:
  - A directory belongs to another cluster or node, or contains another node's partitions.
  - Your Kafka version does not support the metadata.version on disk.
  - A directory needs formatting, but the node is running.
  - The node would fail to start, would never find a quorum leader, or would erase partitions.
  - A disk is empty, but this broker is the last in-sync replica of a partition. Kafka would elect
    the empty replica as leader, and the other replicas would delete their records.

To set up a dynamic quorum, run ensure with the same --quorum auto and --first-voter flags on every
controller, in any order. The controller named by --first-voter bootstraps the cluster, and the
other controllers join it. That controller bootstraps a cluster only if all of these are true:
  - Its disks are empty.
  - No controller reports an existing cluster.
  - The --first-deployment-until time is still in the future.

If you are rebuilding a lost quorum with 'kraftctl recover', ensure also runs this node's recovery
steps. Put the recovery plan (*.report.json) in the parent directory of the metadata log directory.
The plan must be readable and unmodified, and its owner must be root, the current user or the owner
of the metadata log directory.

Exit codes:
  0  the directories are formatted, either by this run or by an earlier one
  1  other nodes must start first; run the command again later
  2  invalid arguments or security settings
  3  a conflict was found, and nothing was changed
  4  a local error occurred, or writing was interrupted; run the command again to finish`,
		Example: `  kraftctl ensure -c /etc/kafka/server.properties -t "$CLUSTER_ID"
  kraftctl ensure -c server.properties -t "$CLUSTER_ID" --output json | jq .changed
  kraftctl ensure -c server.properties -t "$CLUSTER_ID" --set node.id="${HOSTNAME##*-}"
  kraftctl ensure -c server.properties -t auto --quorum auto --first-voter 1 --first-deployment-until 2026-01-31T12:00:00Z`,
		RunE: func(cmd *cobra.Command, _ []string) error { return runEnsure(app, cmd, o) },
	}
	o.register(app, cmd)
	return cmd
}

func runEnsure(app *cli.App, cmd *cobra.Command, o *ensureOptions) error {
	req, err := o.request(app, cmd)
	if _, unusable := errors.AsType[*cli.ConfigError](err); unusable {
		// What the node's directories are is then unknown, and nothing is formatted.
		problem, _ := errors.AsType[*cli.ExitError](err)
		report := ensureJSON{Reason: err.Error(), ClusterID: req.ClusterID, Directories: []format.Directory{}}
		return o.conflict(app, report, &cli.ExitError{
			Err:     errors.New("cannot use the node's configuration (nothing was changed):"),
			Details: strings.Split(err.Error(), "\n"),
			Hint:    problem.Hint,
		})
	}
	if err != nil {
		return err
	}
	if err := o.recover(req); err != nil {
		return err
	}
	for range lockAttempts {
		err = o.ensure(app, req)
		// Another run may format the very same node, or have done so since this one looked at it.
		if _, running := errors.AsType[*fsx.LockedError](err); !running && !errors.Is(err, stage.ErrExists) {
			break
		}
		time.Sleep(lockPause)
	}
	return err
}

func (o *ensureOptions) recover(req format.Request) (err error) {
	start := &Start{Node: req.Node, ClusterID: req.ClusterID, Wait: o.wait, DryRun: o.dryRun}
	if start.ClusterID == auto {
		start.ClusterID = ""
	}
	o.unled, err = o.takePart(start)
	return err
}

// How often, and how long, ensure waits for another run to end: ten seconds.
const (
	lockAttempts = 100
	lockPause    = 100 * time.Millisecond
)

func (o *ensureOptions) ensure(app *cli.App, req format.Request) error {
	why, err := o.choose(app, &req)
	if err != nil {
		return err
	}
	req.Now = app.Now() // it may have waited
	a, err := format.Ensure(req)
	if err != nil {
		return err
	}
	warn(app, a.Warnings)
	var hint string
	if a.Plan != nil {
		e, err := o.erases(app, req.Node, a)
		if err != nil {
			return err
		}
		if e != nil {
			a.Refuse(e.String())
			hint = "to avoid losing topic records, " + e.Fix
		}
	}
	report := ensureJSON{
		Version: 1, KafkaVersion: req.Release.String(), ClusterID: req.ClusterID, NodeID: req.Node.NodeID, Directories: a.Directories,
	}
	if conflicts := a.Conflicts(); len(conflicts) > 0 {
		problem := &cli.ExitError{Err: errors.New("cannot use these log directories (nothing was changed):"), Hint: hint}
		for _, dir := range conflicts {
			problem.Details = append(problem.Details, fmt.Sprintf("directory %q: %s", dir.Path, dir.Reason))
			problem.Hint = cmp.Or(problem.Hint, dir.Hint)
		}
		return o.conflict(app, report, problem)
	}
	if a.Plan == nil {
		f, err := o.foresee(app, &req, a)
		if err != nil {
			return err
		}
		if f != nil {
			report.Reason = f.MessageWithEvidence()
			details := slices.Concat([]string{f.File + ": " + f.Message}, f.Evidence, []string{"why: " + f.Why})
			return o.conflict(app, report, &cli.ExitError{
				Err:     errors.New("do not start this node until the following problem is fixed:"),
				Details: details,
				Hint:    f.Fix,
			})
		}
		return app.Print(report, cli.Text("All of the log directories are already formatted.\n"))
	}
	if why != "" {
		fmt.Fprintf(app.Err, "kraftctl: note: %s\n", text.Escape(why))
	}
	return o.carryOut(app, a.Plan)
}

// ensureJSON is the JSON form of an outcome in which nothing was written, version 1; the fields are those of a plan.
type ensureJSON struct {
	Version  int  `json:"version"`
	Changed  bool `json:"changed"`
	Conflict bool `json:"conflict"`
	// Reason is why there is a conflict where no directory is to blame: the configuration cannot be read.
	Reason       string             `json:"reason,omitempty"`
	KafkaVersion string             `json:"kafkaVersion"`
	ClusterID    string             `json:"clusterId"`
	NodeID       int32              `json:"nodeId"`
	Directories  []format.Directory `json:"directories"`
}

// conflict prints that nothing was written, and returns the problem.
func (o *formatOptions) conflict(app *cli.App, report ensureJSON, problem *cli.ExitError) error {
	report.Version, report.Conflict, problem.Code = 1, true, cli.ExitConflict
	if err := app.Print(report, cli.Text("")); err != nil {
		return err
	}
	return problem
}

// foresee returns what is in the way when a node starts on directories that are formatted already; nil for nothing. It asks the other controllers
// only where the disk alone does not settle it.
func (o *ensureOptions) foresee(app *cli.App, req *format.Request, a *format.Assessment) (*finding.Finding, error) {
	node := req.Node
	r, err := forecast.Of(forecast.Facts{
		Release: req.Release, Nodes: []forecast.Start{{Verdict: &config.Verdict{Node: node}}},
		Partial: true, Quick: true, JavaLogin: true, NoStores: true, // this may run without the variables and volumes of the node
	})
	if err != nil {
		return nil, err
	}
	missing := func(f finding.Finding) bool { return f.Rule == disks.LastReplica.Slug }
	if r.Nodes[0].Empty || slices.ContainsFunc(r.Findings, missing) {
		e, err := o.erases(app, node, a)
		if err != nil {
			return nil, err
		}
		if e != nil {
			f := disks.LastReplica.At(finding.Place{File: node.LogDirs[0]}, "%v", e)
			f.Fix = e.Fix
			return &f, nil
		}
	}
	for _, f := range r.Findings {
		if f.Severity < finding.Error || missing(f) || f.Rule == preflight.VotersChanged.Slug && leads(app, node) {
			continue
		}
		return &f, nil
	}
	return nil, nil
}

// leads reports whether the other controllers have a leader: then they know better than the disk who votes.
func leads(app *cli.App, node *config.Node) bool {
	_, err := cli.StateOf(app, quorum.Controllers(node))
	return err == nil
}

// auto is the value of --quorum and --cluster-id that leaves the answer to ensure.
const auto = "auto"

type ensureOptions struct {
	formatOptions
	quorum     string
	firstVoter int32
	until      time.Time
	wait       time.Duration
	takePart   func(*Start) (unled bool, err error)
	// unled means that no controller leads, because this node has to start first.
	unled bool
}

func (o *ensureOptions) register(app *cli.App, cmd *cobra.Command) {
	o.formatOptions.register(app, cmd)
	app.RegisterRemote(cmd.Flags())
	f := cmd.Flags()
	f.Lookup("cluster-id").Usage = "cluster `ID`, the same on every node; \"auto\" reads the ID from disk or from the running cluster"
	cli.RegisterChoice(cmd, &o.quorum, "quorum", "",
		"how to set up a dynamic quorum; `mode` \"auto\" bootstraps or joins as needed, and \"manual\" follows "+
			"--standalone, --initial-controllers or --no-initial-controllers",
		"manual", auto)
	cli.RegisterNodeID(f, &o.firstVoter, "first-voter",
		"node `ID` of the only controller that may bootstrap the cluster (the same on every node)")
	cli.RegisterFunc(cmd, "first-deployment-until",
		"after this `time` (RFC 3339), format an empty disk only if the cluster is running (recommended)",
		func(text string) (err error) {
			o.until, err = cli.ParseTime(text)
			return err
		})
	f.DurationVar(&o.wait, "wait", 0, "maximum time to wait for other nodes that must start first")
	for _, flag := range []string{"standalone", "initial-controllers", "no-initial-controllers"} {
		cmd.MarkFlagsMutuallyExclusive("quorum", flag)
	}
}

// choose settles what is auto: whether the node founds a cluster or joins it, and the cluster's ID. It says why.
func (o *ensureOptions) choose(app *cli.App, req *format.Request) (why string, err error) {
	if o.quorum != auto && o.req.ClusterID != auto {
		return "", nil
	}
	node := req.Node
	dynamic := node.IsController() && len(node.Voters) == 0
	switch {
	case o.quorum == auto && o.firstVoter < 0:
		return "", cli.UsageError(errors.New("--quorum auto requires --first-voter"),
			"pass --first-voter with the node ID of the controller that bootstraps the cluster; use the "+
				"same ID on every node")
	case o.quorum == auto && len(node.Voters) > 0:
		return "", cli.UsageError(errors.New(
			"--quorum auto requires a dynamic quorum, but controller.quorum.voters configures a static quorum"), "remove --quorum auto")
	case o.quorum != auto && dynamic && !req.NoInitialControllers:
		return "", cli.UsageError(errors.New(
			"--cluster-id auto requires --quorum auto on the controllers of a dynamic quorum"),
			"add --quorum auto, or add --no-initial-controllers to join an existing cluster")
	case o.firstVoter == node.NodeID && !node.IsController():
		return "", cli.UsageError(fmt.Errorf(
			"invalid --first-voter: node %d does not have the controller role in process.roles",
			o.firstVoter), "set --first-voter to the node ID of a controller")
	case o.firstVoter >= 0 && len(node.Voters) > 1:
		return "", cli.UsageError(errors.New(
			"--cluster-id auto cannot bootstrap a static quorum that has more than one voter"), newClusterID)
	}
	newcomer := quorum.Newcomer{ID: node.NodeID, FirstVoter: o.firstVoter, Until: o.until}
	newcomer.ClusterID, newcomer.Blank = format.Holds(node)
	if o.req.ClusterID != auto {
		newcomer.ClusterID = o.req.ClusterID
	}
	decision, err := o.decide(app, node, newcomer)
	if err != nil {
		return "", err
	}
	if req.ClusterID = decision.ClusterID; req.ClusterID == "" {
		id, err := clusterid.New(app.Rand)
		if err != nil {
			return "", err
		}
		req.ClusterID = id.String()
	}
	req.Standalone, req.NoInitialControllers = dynamic && decision.Found, dynamic && !decision.Found
	action := "join the cluster"
	if decision.Found {
		action = "bootstrap a new cluster"
	}
	return fmt.Sprintf("node %d will %s: %s", node.NodeID, action, decision.Reason), nil
}

// decide asks the other controllers where their answer counts, and again while waiting may help.
func (o *ensureOptions) decide(app *cli.App, node *config.Node, newcomer quorum.Newcomer) (quorum.Decision, error) {
	if decision, err := newcomer.Decide(nil); err == nil && !decision.Found {
		return decision, nil
	}
	c, err := app.Connect(quorum.Controllers(node))
	if err != nil {
		return quorum.Decision{}, err
	}
	defer c.Close()
	for end := app.Now().Add(o.wait); ; time.Sleep(time.Second) {
		peers := quorum.Peers(context.Background(), c)
		newcomer.Now = app.Now()
		decision, err := newcomer.Decide(peers)
		if cli.ExitCode(err) != int(cli.ExitFindings) || !newcomer.Now.Before(end) {
			return decision, err
		}
	}
}

// noticed is how long the controllers may take to notice that a broker stopped, while others run: broker.session.timeout.ms is 9 s by default.
const noticed = 20 * time.Second

// erases asks the running cluster what a node would erase by starting on the directories that are to be formatted; nil for nothing. Where no
// controller answers, that is not known: there is no cluster yet, or it does not run.
func (o *ensureOptions) erases(app *cli.App, node *config.Node, a *format.Assessment) (*disks.Erasure, error) {
	failed := func(f format.Directory) bool { return f.State == format.StateFailed }
	if o.unled || !node.IsBroker() && !o.deployed(app) || slices.ContainsFunc(a.Directories, failed) { // with a failed disk, the broker creates no replicas that it had there
		return nil, nil
	}
	if quorum.IsOnlyController(node) {
		return nil, nil
	}
	controllers := quorum.Controllers(node)

	start := app.Now()
	emptyDisk := formatsEmptyDisk(node, a)
	for attempt := 0; ; attempt++ {
		if attempt > 0 {
			time.Sleep(time.Second)
		}

		state, err := cli.StateOf(app, controllers)
		if err == nil {
			e := disks.Erases(node.NodeID, disks.Open(node.Disk, node.LogDirs...), true, state)
			if e == nil || !e.Unsettled || app.Now().Sub(start) >= cmp.Or(o.wait, noticed) {
				return e, nil
			}
			continue
		}

		found := surveyControllers(app, controllers, err)
		refusal := found.refusal(emptyDisk, !o.until.IsZero(), o.deployed(app))
		if refusal == nil {
			if note := found.note(!o.until.IsZero()); note != "" {
				fmt.Fprintf(app.Err, "kraftctl: note: %s\n", text.Escape(note))
			}
			return lossFromLocalMetadata(node, emptyDisk)
		}

		// A new cluster may have elected its first leader between the two queries.
		justElected := attempt == 0 && remote.IsLeaderless(err) && found.hasMember()
		mayWait := refusal.Code == cli.ExitFindings && app.Now().Sub(start) < o.wait
		if !emptyDisk || !justElected && !mayWait {
			return nil, refusal
		}
	}
}

// formatsEmptyDisk reports whether a directory that is about to be formatted contains no
// partitions. A directory that only lost its meta.properties is not an empty disk.
func formatsEmptyDisk(node *config.Node, a *format.Assessment) bool {
	return slices.ContainsFunc(a.Directories, func(dir format.Directory) bool {
		if dir.State != format.StateUnformatted {
			return false
		}
		partitions, err := metalog.Partitions(fsx.Dir(node.Disk, dir.Path))
		return err != nil || len(partitions) == 0
	})
}

// lossFromLocalMetadata returns the partitions that node would erase, based only on its own
// copy of the metadata log. It returns nil if there is no usable copy. If an empty disk is
// about to be formatted, an I/O error is returned instead of being mistaken for a missing copy.
func lossFromLocalMetadata(node *config.Node, emptyDisk bool) (*disks.Erasure, error) {
	var state *image.Image
	log, err := metalog.OpenLog(fsx.Dir(node.Disk, node.MetadataLogDir), metalog.PartitionDir, metalog.PartitionDir)
	if err == nil {
		state, err = image.Load(log, image.End, nil)
	}
	if err == nil {
		return disks.Erases(node.NodeID, disks.Open(node.Disk, node.LogDirs...), true, state), nil
	}

	_, isSystemError := errors.AsType[syscall.Errno](err)
	if emptyDisk && isSystemError && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%s. Cannot read the metadata log in %s: %w", cannotCheck, node.MetadataLogDir, err)
	}
	return nil, nil
}

// deployed reports whether the first deployment is over: from then on there is a cluster, and silence means that it does not run.
func (o *ensureOptions) deployed(app *cli.App) bool {
	return !o.until.IsZero() && !app.Now().Before(o.until)
}
