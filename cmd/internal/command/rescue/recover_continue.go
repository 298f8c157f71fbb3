package rescue

import (
	"bytes"
	"context"
	"errors"
	"fmt"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/rescue/planfile"
	"github.com/kraftctl/kraftctl/rescue/resume"
	"github.com/kraftctl/kraftctl/source/kafkaversion"
)

// runContinue performs a node's next steps, and prints what the operator has to do then.
func (o *recoverOptions) runContinue(app *cli.App) error {
	request, err := o.newContinueRequest(app)
	if err != nil {
		return err
	}

	// As in the ensure command, the cluster metadata stays in use until the decision is made.
	restoreGC := app.CollectLessOften()
	defer restoreGC()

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

// newContinueRequest reads the plan and the configuration file that were passed to --continue.
func (o *recoverOptions) newContinueRequest(app *cli.App) (resume.Request, error) {
	if len(o.configs) != 1 {
		return resume.Request{}, cli.UsageError(errors.New("--continue requires exactly one configuration file"),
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

	plan, seedDir, err := planfile.ReadTrusted(o.continueFrom, verdict.Node.MetadataLogDir)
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
