package output

import (
	"bytes"
	"fmt"
	"io"

	"github.com/kraftctl/kraftctl/internal/encode"
	"github.com/kraftctl/kraftctl/validate"
)

// documentVersion is the version of the format of [document].
const documentVersion = 1

// document is the output of "kraftctl validate --output json". Scripts depend on it, so
// fields may be added but never changed.
type document struct {
	Version int     `json:"version"`
	Summary summary `json:"summary"`
	*validate.Report
}

// summary counts the findings of a report by severity.
type summary struct {
	Errors   int `json:"errorCount"`
	Warnings int `json:"warningCount"`
	Infos    int `json:"infoCount"`
}

func newSummary(report *validate.Report) summary {
	errors, warnings, infos := report.Count()
	return summary{Errors: errors, Warnings: warnings, Infos: infos}
}

// JSON writes the report as one indented JSON document.
func JSON(out io.Writer, report *validate.Report, _ Options) error {
	doc := document{Version: documentVersion, Summary: newSummary(report), Report: report}
	return encode.JSON(out, "  ").Encode(doc)
}

// JSONLines writes each part of the report as a JSON object on its own line, ending with
// the summary. The "type" field of each object identifies the kind of part.
func JSONLines(out io.Writer, report *validate.Report, _ Options) error {
	w := jsonLineWriter{out: out}
	for _, file := range report.Files {
		w.write("file", file)
	}
	for _, f := range report.Findings {
		w.write("finding", f)
	}
	for _, f := range report.Suppressed {
		w.write("suppressed", f)
	}
	for _, skipped := range report.NotChecked {
		w.write("notChecked", skipped)
	}
	for _, note := range report.Notes {
		w.write("note", map[string]string{"text": note})
	}
	w.write("summary", newSummary(report))
	return w.err
}

// jsonLineWriter writes JSON objects, one per line. After an error it writes nothing more.
type jsonLineWriter struct {
	out io.Writer
	err error
}

// write writes part, which must encode to a non-empty object, with kind inserted as its
// first field.
func (w *jsonLineWriter) write(kind string, part any) {
	if w.err != nil {
		return
	}
	var line bytes.Buffer
	w.err = encode.JSON(&line, "").Encode(part)
	if w.err != nil {
		return
	}

	// Replace the opening brace with one that is followed by the type field.
	fields := line.Bytes()[len("{"):]
	_, w.err = fmt.Fprintf(w.out, `{"type":%q,%s`, kind, fields)
}
