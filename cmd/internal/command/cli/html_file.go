package cli

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/stage"
)

// htmlPrefix is how every page that kraftctl writes begins.
const htmlPrefix = "<!DOCTYPE html>"

// HTMLFile holds the flags --html and --overwrite.
type HTMLFile struct {
	path      string
	overwrite bool

	replacesPage bool // the file exists
}

// Register adds the flags to cmd. what names the content of the page, as in "the timeline".
func (f *HTMLFile) Register(cmd *cobra.Command, what string) {
	cmd.Flags().StringVar(&f.path, "html", "",
		"write "+what+" as an HTML page to this new `FILE` (- for standard output)")
	cmd.Flags().BoolVar(&f.overwrite, "overwrite", false, "replace the page in --html if it already exists")
}

// IsRequested reports whether --html was passed.
func (f *HTMLFile) IsRequested() bool { return f.path != "" }

// IsStdout reports whether the page takes the place of the command's usual output.
func (f *HTMLFile) IsStdout() bool { return f.path == "-" }

// Check must be called before [HTMLFile.Write], and before the work begins, so that the user does
// not wait only to learn that the file cannot be created.
func (f *HTMLFile) Check() error {
	switch {
	case f.overwrite && !f.IsRequested():
		return UsageError(errors.New("--overwrite requires --html"), "")
	case !f.IsRequested() || f.IsStdout():
		return nil
	}

	err := stage.CheckFile(fsx.OS{}, f.path)
	if !errors.Is(err, stage.ErrExists) {
		return err
	}
	if !f.overwrite {
		return &ExitError{
			Code: ExitConflict,
			Err:  fmt.Errorf("path %s %w", f.path, stage.ErrExists),
			Hint: "pass another name to --html, or pass --overwrite to replace an earlier page",
		}
	}

	f.replacesPage = true
	return f.checkIsPage()
}

// checkIsPage returns an error unless the file is a page. It reads only the start, because a page can be large.
func (f *HTMLFile) checkIsPage() error {
	// In "--overwrite --html server.properties", the user has forgotten the name of the page.
	notPage := &ExitError{
		Code: ExitConflict,
		Err:  fmt.Errorf("%s is not a regular file with an HTML page, and will not be overwritten", f.path),
		Hint: "pass another name to --html",
	}
	if info, err := (fsx.OS{}).Lstat(f.path); err != nil || info.Mode()&fs.ModeType != 0 {
		return notPage
	}
	file, err := fsx.OS{}.Open(f.path)
	if err != nil {
		return stage.WrapError("read", err)
	}
	defer file.Close()

	start, err := io.ReadAll(io.LimitReader(file, int64(len(htmlPrefix))))
	if err != nil {
		return stage.WrapError("read", err)
	}
	if string(start) != htmlPrefix {
		return notPage
	}
	return nil
}

// Write creates or replaces the file atomically with the page that write produces. mode applies
// only to a new file. A replaced file keeps its permissions, so a command must not accept
// --overwrite for a page with secrets.
func (f *HTMLFile) Write(app *App, mode fs.FileMode, write func(io.Writer) error) error {
	switch {
	case f.IsStdout():
		return write(app.Out)
	case !f.replacesPage:
		return NewFile(f.path, mode, write)
	}

	var page bytes.Buffer
	if err := write(&page); err != nil {
		return err
	}

	// Replacing takes only a moment, and a signal would leave the temporary file behind.
	_, stop := Interruptible()
	defer stop()
	return stage.ReplaceIf(fsx.OS{}, f.path, page.Bytes(), f.checkIsPage)
}
