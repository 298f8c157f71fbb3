package rescue

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/cmd/internal/output"
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/rescue/backup"
	"github.com/kraftctl/kraftctl/rescue/planfile"
	"github.com/kraftctl/kraftctl/rescue/recovery"
	"github.com/kraftctl/kraftctl/source/kube"
)

// NewAgent returns the hidden command that kraftctl runs inside pods; see package kube.
func NewAgent(app *cli.App) *cobra.Command {
	idle := &cobra.Command{
		Use:   "idle DURATION",
		Short: "Keep a container running for a limited time",
		Args:  cobra.ExactArgs(1),
		RunE:  func(_ *cobra.Command, args []string) error { return idleFor(args[0]) },
	}

	backUpNode := &cobra.Command{
		Use:   "backup",
		Short: "Run 'kraftctl backup' with options that are read from standard input",
		Args:  cobra.NoArgs,
		RunE:  func(*cobra.Command, []string) error { return backUpForAgent(app) },
	}

	var requireStopped bool
	receive := &cobra.Command{
		Use:   "receive LOG_DIR",
		Short: "Read recovery files from standard input and store them next to a log directory",
		Args:  cobra.ExactArgs(1),
		RunE:  func(_ *cobra.Command, args []string) error { return receivePlan(app, args[0], requireStopped) },
	}
	receive.Flags().BoolVar(&requireStopped, "require-stopped", true, "fail if Kafka is using the log directory")

	cmd := &cobra.Command{
		Use:    kube.AgentCommand,
		Short:  "Internal commands that kraftctl runs inside a pod to access its volumes",
		Hidden: true,
		Args:   cobra.ArbitraryArgs,
		RunE:   cli.RunGroup,
	}
	cmd.AddCommand(idle, backUpNode, receive, newAgentInstall(app))
	return cmd
}

// newAgentInstall returns the command that recovers a node whose pod does not run ensure.
func newAgentInstall(app *cli.App) *cobra.Command {
	var nodeID int32
	var delivery string
	cmd := &cobra.Command{
		Use:   "install LOG_DIR [DIR_TO_MOVE_ASIDE...]",
		Short: "Read recovery files from standard input and carry out their plan on a stopped node",
		Args:  cobra.MinimumNArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			logDir := args[0]
			const requireStopped = true
			if err := receivePlan(app, logDir, requireStopped); err != nil {
				return err
			}

			stopLimit := app.LimitMemory()
			defer stopLimit()
			plan, seedDir, err := planfile.Read(fsx.Join(fsx.Parent(logDir), delivery) + stage.JSONReportSuffix)
			if err != nil {
				return err
			}

			ctx, stop := cli.Interruptible()
			defer stop()
			node := recovery.OfflineNode{ID: nodeID, MetadataLogDir: logDir, MoveAside: args[1:], Rand: app.Rand}
			return plan.InstallOffline(ctx, fsx.OS{}, node, seedDir)
		},
	}
	cli.RegisterNodeID(cmd.Flags(), &nodeID, "node-id", "`ID` of the node")
	cmd.Flags().StringVar(&delivery, "delivery", "", "`name` of the directory with the recovered metadata log")
	return cmd
}

// idleFor blocks until duration has elapsed or the process is interrupted.
func idleFor(duration string) error {
	lifetime, err := time.ParseDuration(duration)
	if err != nil {
		return cli.UsageError(fmt.Errorf("invalid duration %q", duration), "pass a duration such as 10m")
	}

	ctx, stop := cli.Interruptible()
	defer stop()
	ctx, cancel := context.WithTimeout(ctx, lifetime)
	defer cancel()

	<-ctx.Done()
	return nil
}

// backUpForAgent reads a kube.CollectRequest from standard input and writes the node's
// backup to standard output. A damaged log is not an error, because the manifest reports it.
func backUpForAgent(app *cli.App) error {
	if output.IsTerminal(app.Out) {
		return cli.UsageError(errors.New("refusing to write the archive to a terminal"), "")
	}

	var received kube.CollectRequest
	if err := json.NewDecoder(io.LimitReader(app.In, fsx.MaxRead)).Decode(&received); err != nil {
		return cli.UsageError(fmt.Errorf("invalid request on standard input: %w", err), "")
	}
	request, err := newAgentRequest(&received)
	if err != nil {
		return err
	}
	request.Time = app.Now()
	src, err := backup.ReadNode(request)
	if err != nil {
		return err
	}

	options := backup.Options{Whole: true, Pause: pauseBeforeRetry}
	_, err = backup.Stream(app.RawOut(), src, options, toolName(), app.Now())
	return err
}

// newAgentRequest decides which directories to back up: those in the node's configuration if
// it is plausible, and otherwise those that a search of the volumes finds.
func newAgentRequest(received *kube.CollectRequest) (backup.Request, error) {
	// An agent that is older than its caller may not know the caller's version.
	version, err := release.Parse(received.KafkaVersion)
	if err != nil {
		version = release.Newest()
	}

	disk := fsx.Mounted{Mounts: received.Mounts}
	assumption := fmt.Sprintf("the node runs Kafka %s; pass --kafka-version if it does not", version)
	request := backup.Request{Disk: disk, Version: collect.Assume(version, assumption)}

	search := backup.FindLogDirectories(disk, received.SearchRoots)
	found := search.Directories

	// The configuration was derived from the pod's specification, but an unfamiliar image
	// may use other directories. It is therefore ignored if the volumes contain log
	// directories and it lists none of them.
	if received.Config != "" {
		options := config.Options{File: received.ConfigName, Release: version, Disk: disk}
		parsed := collect.ParseConfig([]byte(received.Config), options)
		if len(found) == 0 || listsAnyDirectory(parsed.Node, found, disk) {
			request.Config = parsed
			return request, nil
		}
	}

	switch {
	case len(found) > 0:
		request.Directories = found
		return request, nil
	case search.MayHaveOtherData:
		return request, fault.New(fault.Usage, "", "no formatted log directory was found in %s",
			strings.Join(received.SearchRoots, ", "))
	default:
		return request, kube.ErrEmptyVolume
	}
}

// listsAnyDirectory reports whether any of dirs is one of the log directories of node.
func listsAnyDirectory(node *config.Node, dirs []string, disk fsx.FS) bool {
	for _, dir := range dirs {
		isSame := func(configured string) bool { return fsx.Same(disk, dir, configured) }
		if slices.ContainsFunc(node.Directories(), isSame) {
			return true
		}
	}
	return false
}

// receivePlan stores the recovery files from standard input next to logDir. If
// requireStopped is true, it fails if Kafka is running on logDir, and holds Kafka's lock on
// that directory while it writes.
func receivePlan(app *cli.App, logDir string, requireStopped bool) error {
	if requireStopped {
		lock, holder, err := lockNode(logDir)
		if err != nil {
			return err
		}
		defer lock.Close()
		if holder != "" { // another process has the lock
			return fault.New(fault.Conflict, "", "Kafka is running on log directory %s; nothing was written", logDir)
		}
	}

	ctx, stop := cli.Interruptible()
	defer stop()
	return recovery.Receive(ctx, fsx.OS{}, fsx.Parent(logDir), app.In)
}
