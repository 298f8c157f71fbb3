package stage

import (
	"bytes"
	"context"
	"io"
	"strings"

	"github.com/kraftctl/kraftctl/internal/encode"
	"github.com/kraftctl/kraftctl/internal/fsx"
)

// JSONReportSuffix is the suffix of a machine-readable report.
const JSONReportSuffix = ".report.json"

// textReportSuffix is the suffix of a human-readable report.
const textReportSuffix = ".report.txt"

// ReportPrefix returns the default prefix of the reports for the directory or archive at path.
func ReportPrefix(path string) string {
	return strings.TrimSuffix(strings.TrimRight(path, "/"), ".tar.zst")
}

// ReportPaths returns the paths of the files that [Reports] returns for prefix.
func ReportPaths(prefix string) []string {
	return []string{prefix + textReportSuffix, prefix + JSONReportSuffix}
}

// Reports returns the two forms of a report: PREFIX.report.txt holds text, and
// PREFIX.report.json holds value as indented JSON.
//
// If value is an [encode.Members] function, it is called twice: now, to compute the size
// and the checksum, and again when the report is written. It must produce the same members
// both times.
func Reports(prefix, text string, value any) []File {
	textReport := Bytes(prefix+textReportSuffix, Shared, []byte(text))

	// A recovery plan that others can write is not trusted, so the umask must not allow that.
	const ownerWrites = 0o644
	jsonReport := File{Path: prefix + JSONReportSuffix, Mode: ownerWrites, Open: jsonOpener(value)}

	// Encode the value once to get its size and checksum. An error can be ignored here,
	// because writing the report calls Open again and returns the same error.
	jsonReport.Size, jsonReport.SHA256, _ = Copy(io.Discard, jsonReport.Open) //nolint:errcheck // see above
	return []File{textReport, jsonReport}
}

// jsonOpener returns a function that opens the indented JSON form of a report. That form is
// never held in memory, because it takes about 56 MB for a million partitions.
func jsonOpener(value any) func() (io.ReadCloser, error) {
	if members, isStreamed := value.(encode.Members); isStreamed {
		return func() (io.ReadCloser, error) {
			reader, writer := io.Pipe()
			go func() { writer.CloseWithError(encode.Indented(writer, members)) }()
			return reader, nil
		}
	}

	var compact bytes.Buffer
	err := encode.JSON(&compact, "").Encode(value)
	return func() (io.ReadCloser, error) {
		if err != nil {
			return nil, err
		}
		return io.NopCloser(encode.IndentReader(compact.Bytes())), nil
	}
}

// writeReport creates a report atomically. An existing file is an error unless overwrite
// is set. placed reports whether the file has its final name, and can be true with an error.
func writeReport(ctx context.Context, fsys fsx.FS, report File, overwrite bool) (placed bool, err error) {
	part := report.Path + partSuffix
	if err := RemoveIfExists(fsys, part); err != nil {
		return false, err
	}
	defer func() {
		if !placed {
			_ = RemoveIfExists(fsys, part) // The next run replaces a leftover file.
		}
	}()

	if err := report.create(ctx, fsys, part, report.Path); err != nil {
		return false, err
	}

	renameFunc := fsys.RenameNew
	if overwrite {
		renameFunc = fsys.Rename
	}
	if err := rename(renameFunc, part, report.Path); err != nil {
		return false, err
	}
	return true, syncDirs(fsys, fsx.Parent(report.Path))
}
