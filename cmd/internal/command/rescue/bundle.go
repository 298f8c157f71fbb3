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

const bundleLong = `Create an incident bundle: one archive with the metadata and configuration files of several nodes,
with secrets redacted. Use it to share data with someone who is investigating an incident.

Every inspect command can read a bundle. To select one node, append it to the bundle's path, as in
incident.tar.zst/node-1. The bundle also includes the output of verify, timeline and compare.

SCRAM keys, secret configuration values and passwords are replaced with "(redacted)". Offsets,
epochs and timestamps are preserved. Data that cannot be checked for secrets, such as corrupt
batches and unknown records, is overwritten. The whole bundle is then scanned for each secret found.

Configuration keys that no Kafka version defines are treated as secret, because they may hold a
plugin's password. Pass --keep-unknown-configs to keep their values. Private keys, keystores and
JAAS files are never included.

Exit codes (nothing is written unless the exit code is 0):
  0  the bundle was written, or the dry run succeeded
  2  invalid arguments
  3  the bundle or a report already exists
  4  reading or writing failed, or the scan found an unredacted secret`

// NewInspectBundle builds the command bundle.
func NewInspectBundle(app *cli.App) *cobra.Command {
	var flags bundleFlags
	cmd := &cobra.Command{
		Use:   "bundle DIR... [CONFIG...] --out FILE",
		Short: "Create a shareable archive of node metadata with secrets redacted",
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
	f.StringVar(&flags.out, "out", "", "write the bundle to `FILE`, such as incident.tar.zst")
	f.StringArrayVarP(&flags.configs, "config", "c", nil, "node configuration `FILE` (repeatable; can also be an argument)")
	f.BoolVar(&flags.dryRun, "dry-run", false, "show what would be included and redacted without writing anything")
	f.StringVar(&flags.report, "report", "",
		"write a summary to `PREFIX`.report.txt and PREFIX.report.json (default: the --out path without .tar.zst)")
	f.BoolVar(&flags.KeepUnknownConfigs, "keep-unknown-configs", false,
		"keep the values of unknown configuration keys unless they look like secrets")
	f.BoolVar(&flags.AcceptHits, "accept-hits", false, "write the bundle even if the final scan finds a secret in it")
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
			b.AddReport(name+".txt", fmt.Appendf(nil, "This report could not be generated: %v\n", err))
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
		line.Notes = append(line.Notes, fmt.Sprintf("events before offset %d are omitted; run 'kraftctl inspect timeline' on the bundle to see them", opts.From))
	}
	return errors.Join(timeline.WriteText(text, line, false, nil), timeline.WriteJSONLines(asJSON, line))
}
