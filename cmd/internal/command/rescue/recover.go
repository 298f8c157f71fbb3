package rescue

import (
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/rescue/recovery"
	"github.com/kraftctl/kraftctl/source"
)

// recoverOptions holds the flags of the recover command. The command first prints a plan.
// With --apply, it creates the seed, which is a log directory with the recovered metadata
// log. With --continue, it performs the plan's steps on one node.
type recoverOptions struct {
	outputPaths
	recovery.Options

	// These flag values are parsed into Options by prepare.
	dead      []string
	endpoints []string
	configs   []string

	brokers []string // the values of --broker-dir
	rebuild rebuildFlags
	apply   string // the hash of the plan to apply; empty to only print the plan

	// These flags are for --continue.
	continueFrom string // the seed directory or its plan file
	wait         time.Duration
	dryRun       bool
	allow        []string // override tokens for the checks that precede a start
}

// NewRecover returns the recover command.
func NewRecover(app *cli.App) *cobra.Command {
	o := &recoverOptions{}
	cmd := &cobra.Command{
		Use:   "recover LOG... [CONFIG...] --dead IDS [--apply HASH] | --continue SEED -c CONFIG",
		Short: "Recover a controller quorum that has permanently lost its majority",
		Long: `Rebuild a controller quorum after a majority of its voters is permanently lost. The command compares
the surviving metadata logs with the brokers' disks, reports which metadata changes and topic records
are lost, and prints a recovery plan. If a majority of the voters survives, the command refuses to
recover, because a second quorum would cause a split brain.

Arguments:
  LOG     one node's metadata log: a log directory, an archive of one, or a 'kraftctl backup' file.
          If LOG has no meta.properties, put the node ID in front, as in 3=PATH.
          LOG can also be a 'kraftctl collect' file or ssh://HOST/PATH (see 'kraftctl help ssh').
  CONFIG  a node's server.properties, from which the plan takes paths and addresses.
          Without a LOG, the plan also reads the log directories that CONFIG names.
  SEED    a new log directory that contains the recovered metadata log. Step 2 below creates it.

A recovery has three steps:
  1. Create the plan. Pass every metadata log that you have and the disks of all surviving brokers,
     and list the lost nodes in --dead. This step does not write anything.
  2. Review the plan, starting with its Summary line. Then run the --apply command that it prints.
     This step creates SEED at the --out path. Your original metadata logs are not modified.
  3. On each node in turn, run 'kraftctl recover --continue SEED -c server.properties' and follow
     its instructions. Each change is atomic, and the node's old metadata log is kept. At the end,
     the command checks whether topic records were lost.

List lost brokers in --dead, not only lost controllers. Otherwise, a broker that rejoins with an
empty disk can become a partition's leader, which deletes that partition's data.

Pass each log directory of a surviving broker with --broker-dir. If you pass a broker's log directory
as LOG, its partitions are read too, so you need not pass it twice. The plan uses the brokers' disks
in two ways:
  - Outdated replicas on stopped brokers are removed from the ISR, so that they do not become leader.
  - Topics and partitions that are on disk but missing from the metadata are added to the metadata,
    with their topic IDs.

Normally, leave broker-only nodes running, so that their partitions stay available. However, in the
following cases, stop all brokers before you create the plan:
  - A broker lost power.
  - Your most recent metadata log comes from a backup, or you know that it is outdated.
  - A first plan reports "RECENT METADATA CHANGES ARE LOST".

If a node lost only some of its disks, follow docs/runbooks/recovery-cases.md in the kraftctl
repository.

The plan rates two kinds of loss: metadata changes and topic records. Each rating is none, possible
or certain.

If the plan has one of the following risks, --apply runs only if you accept that risk with its flag.
The --apply command that the plan prints includes --accept-data-loss if you need it. It includes
--allow-unseen-brokers only if you passed that flag when you created the plan.
  --accept-data-loss      the loss of topic records is rated certain. Some possible losses also need
                          this flag, such as when an out-of-sync replica will become leader.
  --allow-unseen-brokers  you did not pass the disks of a surviving broker

To recover a dynamic quorum, you must pass --force-standalone. One controller (see --as-node) then
becomes the only voter, and the other controllers can rejoin later. A static quorum keeps its list
of voters, and regains its majority when you replace the lost controllers.

If all metadata logs and backups are lost, pass --without-metadata. Also pass the log directories of
all surviving brokers, and the controllers' configuration files. All topics on those disks are
recovered, but users, ACLs, quotas and topic settings are lost.

The command has two other uses:
  - To change the controller addresses of a dynamic quorum, stop all controllers and follow the same
    three steps. Pass --set-endpoint instead of --dead and --force-standalone.
  - To clone a cluster, for example for staging, pass --cluster-id and --set-endpoint.

Exit codes for steps 1 and 2:
  0  the plan does not lose any metadata changes or topic records, or the plan was applied
  1  the plan may lose metadata changes or topic records
  2  an argument or a metadata log is invalid
  3  the recovery was refused, and nothing was written
  4  writing failed or was interrupted; run the command again to finish

Exit codes for step 3 (--continue):
  0  the command succeeded; follow the printed instructions
  1  this node must wait, topic records were lost, or the check for lost records could not run; the
     output shows which
  3  the command refused to change this node, for example because its disks contradict the plan
  4  the command failed; run it again`,
		Example: `  # Controllers 2 and 3 of a dynamic quorum are lost. Plan, apply, then continue on each node.
  kraftctl recover controller1/ broker4/ --dead 2,3 --force-standalone
  kraftctl recover controller1/ broker4/ --dead 2,3 --force-standalone --out seed --apply HASH
  kraftctl recover --continue seed -c /etc/kafka/server.properties --wait 5m

  # All controllers are lost. Rebuild controller 1 from a broker's metadata log.
  kraftctl recover broker4/ --dead 1,2,3 --as-node 1 --set-endpoint 1=CONTROLLER://new:9093 --force-standalone

  # Only topic data is left. Rebuild the metadata from the brokers' disks.
  kraftctl recover --without-metadata --broker-dir broker4/ --broker-dir broker5/ -c controller1.properties --dead 1,2,3

  # Change the address of controller 2.
  kraftctl recover controller1/ controller2/ controller3/ --set-endpoint 2=CONTROLLER://10.0.0.2:9093

  # Clone the cluster for staging.
  kraftctl recover controller1/ --cluster-id "$(kraftctl random-uuid)" ` +
			`--set-endpoint 1=CONTROLLER://staging:9093 --out staging`,
		Args: func(cmd *cobra.Command, args []string) error {
			if o.continueFrom != "" {
				return cobra.MaximumNArgs(1)(cmd, args)
			}
			if len(o.brokers) > 0 {
				return nil // --broker-dir can supply all metadata logs
			}
			return cobra.MinimumNArgs(1)(cmd, args)
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			if o.continueFrom != "" {
				o.configs = append(o.configs, args...)
				return o.runContinue(app)
			}

			// The plan repeats the command line, and adds its own values for these flags.
			o.Arguments = cli.Arguments(cmd, args,
				"apply", "out", "output", "report", "accept-data-loss", "allow-unseen-brokers")
			o.Arguments = append(o.Arguments, app.Opener.InheritedHostFlags()...)
			paths, _ := source.SplitNodeIDs(args)
			o.ReadsOverSSH = slices.ContainsFunc(slices.Concat(paths, o.brokers, o.configs), source.IsSSH)
			return runRecover(app, args, o)
		},
	}
	o.register(app, cmd)
	return cmd
}

// register defines the flags on cmd.
func (o *recoverOptions) register(app *cli.App, cmd *cobra.Command) {
	f := cmd.Flags()
	f.StringSliceVar(&o.dead, "dead", nil,
		"`IDs` of permanently lost controllers and brokers, such as 2,3; if a broker lost only one data disk, "+
			"pass that disk's directory ID")
	f.BoolVar(&o.Consent.DataLoss, "accept-data-loss", false, "apply a plan that loses topic records, or is likely to")
	f.BoolVar(&o.Consent.UnseenBrokers, "allow-unseen-brokers", false,
		"apply a plan that was created without the disks of some surviving brokers")
	f.BoolVar(&o.Standalone, "force-standalone", false,
		"make one controller the only voter (required to recover a dynamic quorum)")
	cli.RegisterClusterID(cmd, &o.ClusterID)
	f.StringArrayVar(&o.endpoints, "set-endpoint", nil,
		"set a voter's new address, as `ID=LISTENER://host:port` (repeatable)")
	f.StringVar(&o.From, "copy", "",
		"which copy of the metadata `log` to recover from, as a path or node ID (default: the most up-to-date copy)")
	cli.RegisterNodeID(f, &o.Node, "as-node",
		"node `ID` of the controller to recover first (default: the surviving voter with the most up-to-date "+
			"metadata log)")
	f.StringArrayVarP(&o.configs, "config", "c", nil,
		"configuration `file` of a node; can also be passed as an argument (repeatable)")
	f.StringArrayVar(&o.brokers, "broker-dir", nil,
		"surviving log `directory` of a broker, or its configuration file; the plan takes its replicas into "+
			"account (repeatable)")
	f.StringSliceVar(&o.TieredTopics, "tiered-topic", nil,
		"enable tiered storage for this `topic`, if the plan cannot tell that it was tiered (repeatable)")
	f.Int32SliceVar(&o.AbandonedEpochs, "abandon-epoch", nil,
		"create a new plan that replaces an unfinished recovery; pass the `epoch` from the Result line of the old "+
			"plan (repeatable)")
	f.Lookup("abandon-epoch").DefValue = "" // otherwise the help shows "(default [])"

	f.StringVar(&o.out, "out", recovery.DefaultOut, "`directory` to create for the recovered metadata log")
	f.StringVar(&o.apply, "apply", "", "apply the reviewed plan; pass the `HASH` that was printed with the plan")
	f.StringVar(&o.report, "report", "",
		"save the plan as `PREFIX`.report.txt and PREFIX.report.json (default: the --out path)")

	f.StringVar(&o.continueFrom, "continue", "",
		"run this node's next recovery step; pass the `SEED` directory that --apply created, or SEED.report.json")
	f.DurationVar(&o.wait, "wait", 0, "maximum time that --continue waits for elections and replication")
	f.BoolVar(&o.dryRun, "dry-run", false, "show the next step of --continue without changing anything")
	f.StringSliceVar(&o.allow, "allow", nil,
		"with --continue, start the node despite the finding that this `token` identifies (repeatable)")

	o.rebuild.register(cmd)
	app.RegisterRemote(f)
	app.RegisterHosts(f)
	app.RegisterOutput(cmd)

	cmd.MarkFlagsMutuallyExclusive("continue", "apply")
	cmd.MarkFlagsMutuallyExclusive("continue", "dead")
	cmd.MarkFlagsMutuallyExclusive("apply", "dry-run")
	cmd.MarkFlagsMutuallyExclusive("allow", "dead")
}

// runRecover creates a recovery plan. It prints the plan, or applies it if --apply is set.
func runRecover(app *cli.App, args []string, o *recoverOptions) error {
	paths, configs := source.SplitConfigs(args)
	o.configs = append(o.configs, configs...)
	if err := o.prepare(app); err != nil {
		return err
	}
	if hasOnlyConfigs := len(configs) == len(args); hasOnlyConfigs {
		paths = o.selectLocalNodes(configs)
	}

	pods, logArgs, err := o.openPods(app, paths)
	if err != nil {
		return err
	}

	// A clone is a new cluster elsewhere, so its log is written to --out.
	isClone := o.ClusterID != ""
	writesToPods := len(pods) > 0 && !isClone
	if writesToPods {
		if err := o.planForPods(app, pods); err != nil {
			return err
		}
	}

	plan, closePlan, err := o.openPlan(app, logArgs)
	if err != nil {
		// Planning may have failed because pods that lost their data are not in --dead.
		return pods.explainUndeclaredLosses(err, o.Dead)
	}
	defer closePlan()

	switch {
	case o.apply == "":
		return printPlan(app, plan)
	case writesToPods:
		return o.applyToPods(app, pods, plan)
	default:
		return o.createSeed(app, plan)
	}
}

// planForPods sets o.Pods, so that the plan's steps use kubectl commands. If a plan cannot be
// applied to these pods, it returns an error for --apply, and otherwise prints a warning.
func (o *recoverOptions) planForPods(app *cli.App, pods podNodes) error {
	if err := pods.checkCanApply(); err != nil {
		if o.apply != "" {
			return err
		}
		app.Warn(err, "The recovery plan is only a preview. You cannot run it with --apply.")
		return nil
	}
	o.Pods = pods
	return nil
}

// printPlan prints a plan for review. The exit code is 1 if the plan may lose data.
func printPlan(app *cli.App, plan *recovery.Plan) error {
	const next = "Nothing was written. To recover the cluster, follow the steps above.\n"
	err := app.Print(plan.Report(), cli.Text(recovery.Text(plan)+next))
	return cli.Verdict(err, !plan.LosesData())
}
