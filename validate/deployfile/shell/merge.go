package shell

// This file merges the states of two paths through a script, after a condition whose
// result is unknown. Whatever differs between the paths becomes unknown.

import (
	"maps"
	"strings"
)

// merge returns what is known after either of two paths was taken. It modifies a.
func (c Container) merge(a, b state) state {
	// A path that has ended does not reach the statements that follow.
	if a.ended {
		return b
	}
	if b.ended {
		return a
	}

	for name := range keysOfBoth(a.variables, b.variables) {
		inA, foundInA := a.variables[name]
		inB, foundInB := b.variables[name]
		if inA != inB || foundInA != foundInB {
			a.variables[name] = variable{value: Computed, set: true, export: mergeExport(inA.export, inB.export)}
		}
	}
	for name := range keysOfBoth(a.files, b.files) {
		a.files[name] = mergeText(c.readFile(a, name), c.readFile(b, name))
	}
	if a.stdout != b.stdout {
		a.stdout = mergeText(a.stdout, b.stdout)
	}
	a.exportAll = mergeExport(a.exportAll, b.exportAll)
	if a.dir != b.dir {
		a.dir = Computed
	}

	// The parameters are compared in the form in which arrays are stored.
	if strings.Join(a.params, elementEnd) != strings.Join(b.params, elementEnd) {
		a.params = []string{Computed}
	}

	// A function that only one path defines is assumed to exist.
	maps.Copy(a.functions, b.functions)
	a.hasMoreEnv = a.hasMoreEnv || b.hasMoreEnv
	return a
}

// mergeExport returns whether a variable is exported after either of two paths was taken.
func mergeExport(a, b export) export {
	if a != b {
		return maybeExported
	}
	return a
}

// lineSet returns the distinct lines of text, including their line breaks.
func lineSet(text string) map[string]bool {
	lines := map[string]bool{}
	for line := range strings.Lines(text) {
		lines[line] = true
	}
	return lines
}

// keysOfBoth returns a map whose keys are the union of the keys of a and b.
func keysOfBoth[V any](a, b map[string]V) map[string]V {
	both := maps.Clone(a)
	maps.Copy(both, b)
	return both
}

// mergeText keeps the lines that both texts have. Of each other KEY=VALUE line it keeps the
// key, so that a conditional "echo key=value >> file" or "sed -i" affects only that key.
// For example, "a=1\n" and "a=1\nb=2\n" result in "a=1\nb=" + Computed + "\n".
func mergeText(a, b string) string {
	if a == b {
		return a
	}
	prefix := commonLeadingLines(a, b)
	tailA := a[len(prefix):]
	tailB := b[len(prefix):]
	inA := lineSet(tailA)
	inB := lineSet(tailB)

	var merged strings.Builder
	merged.WriteString(prefix)
	for line := range strings.Lines(tailA) {
		if inB[line] && strings.HasSuffix(line, "\n") {
			merged.WriteString(line)
		}
	}

	// The unknown lines come last, so that they override the shared lines with the same key.
	for line := range strings.Lines(tailA + "\n" + tailB) {
		isShared := inA[line] && inB[line]
		isBlankOrComment := line == "\n" || strings.HasPrefix(line, "#")
		if isShared || isBlankOrComment {
			continue
		}
		if key, _, isAssignment := strings.Cut(line, "="); isAssignment {
			merged.WriteString(key + "=")
		}
		merged.WriteString(Computed + "\n")
	}
	return merged.String()
}

// commonLeadingLines returns the complete lines with which both a and b begin.
func commonLeadingLines(a, b string) string {
	length := 0
	for line := range strings.Lines(a) {
		if !strings.HasSuffix(line, "\n") || !strings.HasPrefix(b[length:], line) {
			break
		}
		length += len(line)
	}
	return a[:length]
}
