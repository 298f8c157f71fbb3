package output

import (
	"fmt"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
)

// Indentation within a fix.
const (
	fixIndent    = "       " // aligns with the text after "  fix: "
	nestedIndent = "  "
)

// writeFix writes a fix below its finding:
//
//	fix: Do not start node 1 yet.
//	     If the disk is not mounted:
//	       1. Mount the disk.
//	       2. Check the node:
//	            kraftctl doctor
//	see: kraftctl help replace-disk
func (t *textReport) writeFix(fix finding.Fix) {
	if body := formatSteps(fix, fixIndent, t.width); body != "" {
		t.printf("  %s %s", t.dim("fix:"), strings.TrimPrefix(body, fixIndent))
	}
	if fix.HelpTopic != "" {
		t.printf("  %s %s\n", t.dim("see:"), fix.HelpCommand())
	}
}

// Fix formats a fix on its own, as complete lines without a label.
func (r Renderer) Fix(fix finding.Fix) string {
	body := formatSteps(fix, "", r.Width)
	if fix.HelpTopic != "" {
		body += fmt.Sprintf("See '%s'.\n", fix.HelpCommand())
	}
	return body
}

// withoutLongCommands replaces each command of more than limit characters with a reference to --verbose.
func withoutLongCommands(fix finding.Fix, limit int) finding.Fix {
	return fix.MapSteps(func(step finding.Step) finding.Step {
		if len(step.Command.String()) > limit {
			step.Text += " The command is long, so only --verbose prints it."
			step.Command = finding.Command{}
		}
		return step
	})
}

// formatSteps returns the prohibitions and options of a fix as lines that begin with indent. Each
// command has its own line, which is never wrapped, so that it can be copied.
func formatSteps(fix finding.Fix, indent string, width int) string {
	var b strings.Builder
	for _, prohibition := range fix.Forbids {
		writeAligned(&b, indent, prohibition.Text, width)
	}

	for i, option := range fix.Options {
		heading := fix.Heading(i)
		if len(option.Steps) == 1 {
			step := option.Steps[0]
			step.Text = strings.TrimSpace(heading + " " + step.Text)
			writeStep(&b, indent, step, width)
			continue
		}

		stepIndent := indent
		if heading != "" && len(option.Steps) > 0 {
			writeAligned(&b, indent, heading, width)
			stepIndent += nestedIndent
		}
		for j, step := range option.Steps {
			writeStep(&b, fmt.Sprintf("%s%d. ", stepIndent, j+1), step, width)
		}
	}
	return b.String()
}

func writeStep(b *strings.Builder, prefix string, step finding.Step, width int) {
	writeAligned(b, prefix, step.Instruction(), width)
	if !step.Command.IsZero() {
		b.WriteString(strings.Repeat(" ", len(prefix)) + nestedIndent + plain(step.Command.String()) + "\n")
	}
}

// writeAligned writes a sentence after prefix. Continuation lines align with its first word.
func writeAligned(b *strings.Builder, prefix, sentence string, width int) {
	b.WriteString(prefix)
	if width == 0 {
		b.WriteString(plain(sentence))
	} else {
		writeWords(b, wordOrQuotation().FindAllString(plain(sentence), -1), len(prefix), len(prefix), width)
	}
	b.WriteByte('\n')
}

// fixLines formats a fix for a message field that may have several lines.
func fixLines(fix finding.Fix) string { return strings.TrimSuffix(Renderer{}.Fix(fix), "\n") }
