package lint

// This file implements "kraftctl validate --fix".

import (
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/cmd/internal/output"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/validate"
)

// fixFiles prints the automatic fixes as a diff, and applies them if --write is set. It
// returns a report of the findings that remain in the files.
func fixFiles(
	app *cli.App, o *validateOptions, files fileSystem, sources []validate.Source, report *validate.Report,
) (*validate.Report, error) {
	fixes := validate.Fixes(sources, report.Findings)

	// The diff has to be computed before writeFixes replaces the text of the sources.
	var diff strings.Builder
	fixable := 0
	for _, fix := range fixes {
		diff.WriteString(fix.Diff())
		fixable += len(fix.Findings)
	}

	remaining := report
	summary := describeFixable(fixable, len(report.Findings), len(fixes))
	if o.write {
		if err := writeFixes(files, fixes); err != nil {
			return nil, err
		}
		remaining = recheck(sources, o.Options, report)
		summary = fmt.Sprintf("Fixed %s in %s (%d remaining).\n",
			text.Count(fixable, "finding"), text.Count(len(fixes), "file"), len(remaining.Findings))
	}

	coloredDiff := output.Diff(diff.String(), output.Colored(app.Out, app.LookupEnv))
	message := coloredDiff + summary + describeUnfixable(sources) + output.Incomplete(remaining)
	_, err := io.WriteString(app.Out, message)
	return remaining, err
}

// recheck runs the linter on the fixed sources. The linter cannot tell which other files
// were skipped, so that part of the report is carried over from the previous one.
func recheck(sources []validate.Source, options validate.Options, previous *validate.Report) *validate.Report {
	report := validate.Check(sources, options)
	report.NotChecked = previous.NotChecked
	report.FailOnUnchecked = previous.FailOnUnchecked
	return report
}

// describeUnfixable returns a line about the sources that --fix cannot change, or "" if
// there are none.
func describeUnfixable(sources []validate.Source) string {
	skipped := len(sliceutil.Filter(sources, isFromManifest))
	if skipped == 0 {
		return ""
	}
	return fmt.Sprintf("Skipped %s from Compose files or manifests, because --fix changes only "+
		".properties files.\n", text.Count(skipped, "node"))
}

// describeFixable returns the summary of a run without --write, given the numbers of
// fixable findings, of all findings, and of files that would change.
func describeFixable(fixable, total, files int) string {
	switch {
	case total == 0:
		return "Found no problems to fix.\n"
	case fixable == 0:
		return fmt.Sprintf("Nothing can be fixed automatically. Run the command without --fix to see %s.\n",
			text.Count(total, "finding"))
	}
	return fmt.Sprintf("Can fix %d of %s in %s. Pass --write to apply the changes.\n",
		fixable, text.Count(total, "finding"), text.Count(files, "file"))
}

// writeFixes writes the fixed files. It also updates the text of the sources that the fixes
// point to, so that the sources can be checked again.
func writeFixes(files fileSystem, fixes []validate.Fix) error {
	for written, fix := range fixes {
		if fix.Path == validate.Stdin {
			return cli.UsageError(errors.New("cannot apply fixes to standard input"),
				"omit --write, or pass the path of the file")
		}
		if err := writeFix(files, fix); err != nil {
			next := "resolve the error and run the command again"
			if errors.Is(err, fsx.ErrOutside) {
				next = "if you trust the symbolic link, pass its target instead"
			}
			hint := text.Count(written, "file") + " already fixed; " + next
			return fault.New(fault.Failure, hint, "cannot fix %s: %w", fix.Path, err)
		}
		source := fix.Source
		source.Text = fix.After
	}
	return nil
}

// writeFix replaces one file. If the path is a symbolic link, it replaces the link's target.
func writeFix(files fileSystem, fix validate.Fix) error {
	path, err := files.Resolve(fix.Path)
	if err != nil {
		return err
	}
	return stage.Replace(fsx.OS{}, path, fix.Text, fix.After)
}
