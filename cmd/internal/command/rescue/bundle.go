package rescue

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/inspect/compare"
	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/inspect/verify"
	"github.com/kraftctl/kraftctl/internal/encode"
	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/rescue/archive"
	"github.com/kraftctl/kraftctl/rescue/bundle"
)

type bundleFlags struct {
	result
	bundle.Options
	configs []string
	dryRun  bool
}

const bundleLong = `Pack the metadata and configurations of several nodes into one file without their secrets, to send it to somebody who investigates an incident. Every inspect
command reads it: FILE/node-1 is the copy of node 1. It also has the reports of verify, timeline and compare.

Secrets become (redacted): SCRAM keys, secret configurations and passwords. Offsets, epochs and timestamps stay. What cannot be checked for secrets is
overwritten, such as damaged batches and unknown records. Then every byte of the result is searched for every secret that was found.

Configurations that no Kafka release knows count as secret, because they may be the password of a plugin. --keep-unknown-configs keeps them. Keys, keystores and
JAAS files are never included.

Exit codes: 0 written, or planned; 2 wrong arguments; 3 the file or a report already exists; 4 reading or writing failed, or a secret was still found. Nothing is
written unless it is 0.`

// NewInspectBundle builds the command bundle.
func NewInspectBundle(app *cli.App) *cobra.Command {
	var flags bundleFlags
	cmd := &cobra.Command{
		Use:   "bundle DIR... [CONFIG...] --out FILE",
		Short: "Pack the metadata of several nodes, without the secrets in it, to hand it to somebody else",
		Long:  bundleLong,
		Example: `  kraftctl inspect bundle /var/lib/kafka /etc/kafka/server.properties --out incident.tar.zst
  kraftctl inspect bundle controller1 controller2 controller3 --out incident.tar.zst --dry-run
  kraftctl inspect state incident.tar.zst/node-2`,
		Args: cobra.MinimumNArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			return runBundle(app, args, &flags)
		},
	}
	f := cmd.Flags()
	f.StringVar(&flags.out, "out", "", "where the bundle goes: `FILE`, such as incident.tar.zst")
	f.StringArrayVarP(&flags.configs, "config", "c", nil, "a node's configuration `FILE` (repeatable); also taken as an argument")
	f.BoolVar(&flags.dryRun, "dry-run", false, "read everything, say what would be written and replaced, and write nothing")
	f.StringVar(&flags.report, "report", "", "where the report goes: `PREFIX`.report.txt and PREFIX.report.json (default: --out without .tar.zst)")
	f.BoolVar(&flags.KeepUnknownConfigs, "keep-unknown-configs", false, "keep the values of configurations that no Kafka release knows, such as those of plugins, unless they look like secrets")
	f.BoolVar(&flags.AcceptHits, "accept-hits", false, "write the bundle although secrets are still found; the report lists where")
	app.RegisterOutput(cmd)
	_ = cmd.MarkFlagRequired("out") // the flag is there
	return cmd
}

func runBundle(app *cli.App, args []string, flags *bundleFlags) (err error) {
	paths, more, err := cli.SplitConfigs(args)
	if err != nil {
		return err
	}
	for _, name := range append(flags.configs, more...) {
		data, err := app.ReadFile(name)
		if err != nil {
			return cli.UsageError(err, "")
		}
		flags.Configs = append(flags.Configs, bundle.Config{Source: name, Data: data})
	}
	if err := flags.checkArchive("bundle", paths...); err != nil {
		return err
	}
	_, logs, err := cli.Logs(cli.OpenMetadata(app, paths))
	flags.Logs, flags.Tool, flags.Created, flags.TempDir = logs, "kraftctl "+cli.VersionText(), app.Now(), filepath.Dir(flags.out)
	if err != nil {
		return err
	}
	b, err := bundle.New(flags.Options)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, b.Close()) }()
	if err := addReports(b); err != nil {
		return err
	}
	out := &bundleJSON{Archive: flags.out, DryRun: flags.dryRun, Bundled: b.Files.Entries(), Summary: &b.Summary}
	if !flags.dryRun {
		if err := flags.writeArchive(stage.Shared, out, b.Write, func(a *archive.Archive) error { out.Digest = a.Manifest.Digest; return nil }); err != nil {
			return err
		}
	}
	return app.Print(out, cli.Text(out.text()))
}

type bundleJSON struct {
	Archive string          `json:"archive"`
	DryRun  bool            `json:"dryRun"`
	Digest  string          `json:"digest,omitempty"`
	Bundled []archive.Entry `json:"bundled"`
	*bundle.Summary
}

func (b *bundleJSON) text() string {
	files, size, verb := b.Bundled, int64(0), "wrote"
	for _, f := range files {
		size += f.Size
	}
	if b.DryRun {
		verb = "would write"
	}
	text := fmt.Sprintf("%s %s: %d files, %d bytes before compression\n", verb, b.Archive, len(files), size)
	if b.Digest != "" {
		text += fmt.Sprintf("digest %s\n", b.Digest)
	}
	for _, f := range files {
		text += fmt.Sprintf("  %12d  %s\n", f.Size, f.Name)
	}
	return text + b.Text()
}

// maxBundledOffsets is of how many offsets, the last ones, the timeline in a bundle covers. The bundle has the log to make the
// whole of.
const maxBundledOffsets = 100_000

// addReports adds what the other inspect commands say of the bundle. They read the files that are in it, so that no secret gets into a
// report. One that cannot be made leaves its reason instead.
func addReports(b *bundle.Bundle) error {
	fsys := b.Files.FS()
	dirs, err := metalog.Find(fsys, ".", "")
	if err != nil {
		return err
	}
	var logs []*metalog.Log
	for _, dir := range dirs {
		if dir.HasMetadata() {
			logs = append(logs, dir.Log)
		}
	}
	add := func(name, json string, write func(text, asJSON io.Writer) error) {
		var text, asJSON bytes.Buffer
		if err := write(&text, &asJSON); err != nil {
			b.AddReport(name+".txt", fmt.Appendf(nil, "This report was not made: %v\n", err))
			return
		}
		b.AddReport(name+".txt", text.Bytes())
		b.AddReport(name+json, asJSON.Bytes())
	}
	add("verify", ".json", func(text, asJSON io.Writer) error {
		r := verify.NewReport()
		for _, log := range logs {
			r.Add(verify.Log(log))
		}
		return errors.Join(cli.Text(r.Text(false))(text), encode.Indented(asJSON, r))
	})
	logs = metalog.OnePerNode(logs)
	add("timeline", ".jsonl", func(text, asJSON io.Writer) error { return writeTimeline(logs, text, asJSON) })
	if len(logs) > 1 {
		add("compare", ".json", func(text, asJSON io.Writer) error {
			all, err := copies.Read(logs)
			if err != nil {
				return err
			}
			r, err := compare.Copies(all, compare.Options{})
			if err != nil {
				return err
			}
			return errors.Join(cli.Text(r.Text())(text), encode.Indented(asJSON, r))
		})
	}
	return nil
}

func writeTimeline(logs []*metalog.Log, text, asJSON io.Writer) error {
	opts := timeline.Everything()
	for _, log := range logs {
		end, err := log.End()
		if err != nil {
			return err
		}
		opts.From = max(opts.From, end.Offset-maxBundledOffsets)
	}
	line, err := timeline.Read(logs, opts)
	if err != nil {
		return err
	}
	if opts.From > 0 {
		line.Notes = append(line.Notes, fmt.Sprintf("events before offset %d are left out here; 'kraftctl inspect timeline' of the bundle shows them", opts.From))
	}
	return errors.Join(timeline.WriteText(text, line, false, nil), timeline.WriteJSONLines(asJSON, line))
}
