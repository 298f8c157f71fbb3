package rescue

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/rescue/planfile"
	"github.com/kraftctl/kraftctl/rescue/resume"
	"github.com/kraftctl/kraftctl/source/kafkaversion"
)

// continueOptions holds the arguments and flags of the recover continue command.
type continueOptions struct {
	seed    string   // the seed directory or its plan file
	configs []string // from --config and the arguments; exactly one is required
	wait    time.Duration
	dryRun  bool
	allow   []string // override tokens for the checks that precede a start
}

// newRecoverContinue returns the recover continue command.
func newRecoverContinue(app *cli.App) *cobra.Command {
	o := &continueOptions{}
	cmd := &cobra.Command{
		Use:   "continue SEED -c CONFIG",
		Short: "Run this node's next recovery step, and print what to do next",
		Long: `Run the next step of a recovery on this node, and print what to do next, such as starting Kafka. Run
the command on each node in turn, and again after each action, until it reports that the recovery is
complete. At the end, it checks whether topic records were lost.

SEED is the directory that 'kraftctl recover apply' created. Only the node that receives the recovered
metadata log needs the directory. On the other nodes, you can pass the file SEED.report.json instead.

Each change is atomic, and the node's old metadata log is kept.

Exit codes:
  0  the command succeeded; follow the printed instructions
  1  this node must wait, topic records were lost, or the check for lost records could not run; the
     output shows which
  2  an argument, the plan or the configuration file is invalid
  3  the command refused to change this node, for example because its disks contradict the plan
  4  the command failed; run it again`,
		Example: `  kraftctl recover continue seed -c /etc/kafka/server.properties --wait 5m
  kraftctl recover continue seed.report.json -c /etc/kafka/server.properties --dry-run`,
		Args: cobra.RangeArgs(1, 2), // as in other commands, the configuration file can be an argument
		RunE: func(_ *cobra.Command, args []string) error {
			o.seed = args[0]
			o.configs = append(o.configs, args[1:]...)
			return o.run(app)
		},
	}

	f := cmd.Flags()
	f.StringArrayVarP(&o.configs, "config", "c", nil, "this node's configuration `file` (required)")
	f.DurationVar(&o.wait, "wait", 0, "maximum time to wait for elections and replication")
	f.BoolVar(&o.dryRun, "dry-run", false, "show the next step without changing anything")
	f.StringSliceVar(&o.allow, "allow", nil,
		"start the node despite the finding that this `token` identifies (repeatable)")
	app.RegisterRemote(f)
	app.RegisterOutput(cmd)
	return cmd
}

// run performs a node's next steps, and prints what the operator has to do then.
func (o *continueOptions) run(app *cli.App) error {
	// As in the ensure command, the plan and the cluster metadata stay in use until the end.
	restoreGC := app.CollectLessOften()
	defer restoreGC()

	request, err := o.newContinueRequest(app)
	if err != nil {
		return err
	}

	// The notes of ensure are captured, because they only add context to an error.
	var notes bytes.Buffer
	quiet := *app
	quiet.Err = &notes
	env := app.ResumeEnv()
	env.Ensure.Notes = quiet.Notes()

	turn, err := resume.Continue(context.Background(), env, request)
	if err != nil {
		_, _ = notes.WriteTo(app.Err) // there is no other stream to report to
		return err
	}
	err = app.Print(turn, cli.Text(turn.Text()))
	return cli.Verdict(err, turn.Continue)
}

// newContinueRequest reads the plan and the configuration file.
func (o *continueOptions) newContinueRequest(app *cli.App) (resume.Request, error) {
	if len(o.configs) != 1 {
		return resume.Request{}, cli.UsageError(errors.New("recover continue requires exactly one configuration file"),
			"pass this node's configuration file, for example -c server.properties")
	}
	name := o.configs[0]

	file, verdict, err := readNodeConfig(app, name)
	if err != nil {
		return resume.Request{}, cli.UsageError(err, "")
	}
	if refusal := verdict.Refusal; refusal != nil {
		err := fmt.Errorf("%s: Kafka will fail to start with this configuration: %s",
			cli.FormatPosition(name, refusal.Pos.Line), refusal.Message)
		return resume.Request{}, cli.UsageError(err, "")
	}

	plan, seedDir, err := planfile.ReadTrusted(o.seed, verdict.Node.MetadataLogDir)
	if err != nil {
		return resume.Request{}, err
	}

	// The plan supplies the version if it cannot be detected, so ensure never has to guess.
	version, err := app.ReleaseOr("", plan.FormatRelease(), name)
	if err != nil {
		return resume.Request{}, err
	}
	specified := kafkaversion.Result{Release: version, From: kafkaversion.Flag}

	return resume.Request{
		Plan:    plan,
		SeedDir: seedDir,
		Node:    verdict.Node,
		Config:  app.EnsureInput(file, nil, specified),
		Wait:    o.wait,
		DryRun:  o.dryRun,
		Allow:   app.AllowedTokens(o.allow),
	}, nil
}
