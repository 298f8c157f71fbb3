package shell

// This file tracks the standard streams and the files of the container. Nothing is read from
// or written to the real file system.

import (
	"strings"

	"mvdan.cc/sh/v3/expand"
	"mvdan.cc/sh/v3/syntax"
)

// print appends text to the standard output.
func (in *interpreter) print(text string) {
	if in.spend(len(text) + len(in.stdout)/copiedBytesPerWork) {
		in.stdout += text
	}
}

// read returns the content of a file, or Computed.
func (in *interpreter) read(name string) string {
	content := in.container.readFile(in.state, name)
	in.spend(len(content) + workPerStep)
	return content
}

// writeFile replaces the content of a file.
func (in *interpreter) writeFile(name, text string) {
	if in.ignoresWrite(name) {
		return
	}
	in.effects = append(in.effects, []string{WritesFile, name, text})
	in.setContent(name, text)
}

// appendFile adds text to the end of a file.
func (in *interpreter) appendFile(name, text string) {
	if in.ignoresWrite(name) {
		return
	}
	in.effects = append(in.effects, []string{WritesFile, name, text})
	in.setContent(name, in.read(name)+text)
}

// ignoresWrite reports whether a write has no lasting effect, because it goes to a device
// or the current path through the script has ended.
func (in *interpreter) ignoresWrite(name string) bool {
	return strings.HasPrefix(name, "/dev/") || in.ended
}

// setContent stores the content of a file. A name with an unknown part may refer to any
// of the files written so far, so those become unknown.
func (in *interpreter) setContent(name, content string) {
	if !IsKnown(name) {
		in.forgetFiles()
	}
	in.files[in.absolute(name)] = content
}

// forgetFiles marks all files that were written so far as unknown.
func (in *interpreter) forgetFiles() {
	if !in.spend(len(in.files)) {
		return
	}
	for file := range in.files {
		in.files[file] = Computed
	}
}

// redirect interprets run with its standard input and output redirected.
func (in *interpreter) redirect(redirects []*syntax.Redirect, run func() status) status {
	outerStdin := in.stdin
	defer func() { in.stdin = outerStdin }()

	var target string // the file that receives the output, if any
	var appends bool
	for _, r := range redirects {
		// Only the file descriptors of standard input and output are tracked.
		if r.N != nil && r.N.Value != "0" && r.N.Value != "1" {
			continue
		}
		switch r.Op {
		case syntax.Hdoc, syntax.DashHdoc: // << and <<-
			in.stdin = in.hereDocument(r)
		case syntax.WordHdoc: // <<<
			in.stdin = in.literal(r.Word) + "\n"
		case syntax.RdrIn: // <
			in.stdin = in.read(in.literal(r.Word))
		case syntax.DplOut: // >&
			if r.Word.Lit() != "1" {
				target = "/dev/stderr"
			}
		case syntax.DplIn: // <&
			in.stdin = Computed
		default: // >, >> and their variants
			target = in.literal(r.Word)
			appends = r.Op == syntax.AppOut || r.Op == syntax.AppAll
		}
	}
	if target == "" {
		return run()
	}

	var result status
	output := in.capture(func() { result = run() })
	if appends {
		in.appendFile(target, output)
	} else {
		in.writeFile(target, output)
	}
	return result
}

// hereDocument returns the text of a here-document. A quoted delimiter disables expansion.
func (in *interpreter) hereDocument(r *syntax.Redirect) string {
	if r.Hdoc == nil {
		return ""
	}
	delimiter := r.Word.Lit() // empty if the word has quotes
	text := r.Hdoc.Lit()
	isQuoted := delimiter == "" || strings.Contains(delimiter, `\`)
	if !isQuoted {
		text = in.expandWord(r.Hdoc, expand.Document)
	}
	in.spend(len(text))
	if r.Op != syntax.DashHdoc {
		return text
	}

	// The operator <<- removes leading tabs.
	var stripped strings.Builder
	for line := range strings.Lines(text) {
		stripped.WriteString(strings.TrimLeft(line, "\t"))
	}
	return stripped.String()
}

// capture returns what run prints, instead of adding it to the current output.
func (in *interpreter) capture(run func()) string {
	outerStdout := in.stdout
	exitsBefore := len(in.exits)
	in.stdout = ""
	run()
	output := in.stdout

	// The captured output must not remain in the paths that exited during run either.
	in.stdout = outerStdout
	for i := exitsBefore; i < len(in.exits); i++ {
		in.exits[i].stdout = outerStdout
	}
	return output
}
