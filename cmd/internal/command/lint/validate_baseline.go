package lint

// This file implements --baseline and --write-baseline of "kraftctl validate". A baseline
// is a file that lists accepted findings.

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/validate"
	"github.com/kraftctl/kraftctl/validate/find"
)

// applyBaseline suppresses the findings of report that the baseline file accepts.
func applyBaseline(app *cli.App, o *validateOptions, report *validate.Report) error {
	const hint = "create a baseline with --write-baseline"
	name := o.baseline
	files, err := o.filesUnder(nil, name)
	if err != nil {
		return err
	}

	// The baseline can be a pipe, which only app can read.
	if _, err := files.Stat(name); errors.Is(err, fsx.ErrOutside) {
		return cli.UsageError(fault.FlagFileError("read", "--baseline", name, err), "")
	}
	data, err := app.Opener.ReadFile(name)
	if err != nil {
		return cli.UsageError(fault.FlagFileError("read", "--baseline", name, err), hint)
	}
	baseline, err := validate.ParseBaseline(data)
	if err != nil {
		err = fmt.Errorf("file %s is not a valid baseline (a list of accepted findings): %w", name, err)
		return cli.UsageError(err, hint)
	}

	obsolete := baseline.Apply(report, namesInBaseline(name))
	if len(obsolete) > 0 {
		report.Notes = append(report.Notes, fmt.Sprintf(
			"baseline %s lists %s that this run did not report; pass --write-baseline to update the file",
			name, text.Count(len(obsolete), "finding")))
	}
	return nil
}

// namesInBaseline returns a function that makes a path relative to the directory of the baseline
// file, so that the result does not depend on the working directory or the spelling of the path.
// For a baseline that comes from a pipe, the paths are relative to the working directory.
func namesInBaseline(baseline string) func(file string) string {
	base := realDirectory(filepath.Dir(baseline))
	if info, err := (fsx.OS{}).Stat(baseline); err == nil && !info.Mode().IsRegular() {
		base = realDirectory(".")
	}

	return func(file string) string {
		path := filepath.Join(realDirectory(filepath.Dir(file)), filepath.Base(file))
		relative, err := filepath.Rel(base, path)
		if err != nil || file == find.Stdin {
			return file
		}
		return filepath.ToSlash(relative)
	}
}

// realDirectory returns the absolute path of dir without symbolic links, as far as that is possible.
func realDirectory(dir string) string {
	if absolute, err := filepath.Abs(dir); err == nil {
		dir = absolute
	}
	if resolved, err := (fsx.OS{}).Resolve(dir); err == nil {
		return resolved
	}
	return dir
}

// writeBaseline records the findings of report in the baseline file, and prints their number.
func writeBaseline(app *cli.App, o *validateOptions, report *validate.Report) error {
	name := o.baseline
	files, err := o.filesUnder([]string{filepath.Dir(name)}, name)
	if err != nil {
		return err
	}

	err = saveBaseline(files, name, report.Baseline(namesInBaseline(name)))
	if errors.Is(err, errNotBaseline) {
		return fault.New(fault.Conflict,
			"set --baseline to a new file name, or to a file that --write-baseline created",
			"file %s already exists and is not a baseline (a list of accepted findings); nothing was written", name)
	}
	if err != nil {
		return fault.FlagFileError("write", "--baseline", name, err)
	}

	_, err = fmt.Fprintf(app.Out, "Recorded %s as accepted in the baseline file %s.\n",
		text.Count(len(report.Findings), "finding"), text.Escape(name))
	return err
}

// errNotBaseline reports that saveBaseline would overwrite a file of another kind.
var errNotBaseline = errors.New("not a baseline")

// saveBaseline writes content to the named file. It replaces an existing file only if that
// file is a baseline, so that a mistyped name cannot destroy other data.
func saveBaseline(files fileSystem, name string, content []byte) error {
	path, existing, err := readResolved(files, name)
	_, dirErr := files.Stat(filepath.Dir(name))
	if errors.Is(err, fs.ErrNotExist) || errors.Is(dirErr, fs.ErrNotExist) {
		return cli.NewFile(name, stage.Shared, cli.Text(string(content)))
	}
	if err != nil {
		return err
	}

	if _, err := validate.ParseBaseline(existing); err != nil {
		return errNotBaseline
	}

	// A signal would leave the temporary file behind.
	_, stop := cli.Interruptible()
	defer stop()
	return stage.Replace(fsx.OS{}, path, existing, content)
}

// readResolved follows any symbolic links in name, and returns the file's path and content.
func readResolved(files fileSystem, name string) (path string, content []byte, err error) {
	path, err = files.Resolve(name)
	if err != nil {
		return "", nil, err
	}
	content, err = files.ReadFile(path)
	return path, content, err
}
