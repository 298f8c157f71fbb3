package find

// This file decides whether a script without any other sign of a node edits a node's file. The answer
// fails the run, so it needs more proof than an assumption does.

import (
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/validate/filekind"
)

const shellWordPattern = `(?:"(?:\\.|[^"\\])*"|'[^']*'|\\.|[^\s"'\\|;&<>])+`

var (
	shellWord = text.LazyRegexp(shellWordPattern)
	// filterCommand captures the arguments of a command that transforms text, its redirected input
	// and its redirected output.
	filterCommand = text.LazyRegexp(`\b(?:sed|perl|awk|envsubst)((?:\s+` + shellWordPattern + `)*)` +
		`(?:\s*<\s*(` + shellWordPattern + `))?(?:\s*>\s*(` + shellWordPattern + `))?`)
	inPlaceOption = text.LazyRegexp(`^(-[0-9Enprsuwz]*i|--in-place)`)
	// endsWithFileName matches a path, but not an expression such as s|a|b|.
	endsWithFileName = text.LazyRegexp(`(^|/)[\w.*${}-]+$`)
	// movedFile captures the first argument of a command that moves or copies a file.
	movedFile = text.LazyRegexp(`\b(?:mv|cp)\s+(?:-\w+\s+)*(` + shellWordPattern + `)\s`)
)

// certainlyEdits reports whether a command of file changes source, or writes a changed copy of it.
func (f *finder) certainlyEdits(file *inputFile, source *Source) bool {
	if filekind.UsesOnlyZooKeeper(source.Text) {
		return false
	}

	for line, names := range editingLines(file.script, path.Base(source.Path)) {
		isSource := func(word string) bool {
			// A name such as $ENV.properties fits the file of any program.
			isVague := strings.Trim(variableUse().ReplaceAllString(path.Base(word), ""), "*") == ".properties"
			if isVague && len(keysIn(line)) == 0 {
				return false
			}
			return mentionsFile(path.Base(word), names) && !f.isOtherDirectory(path.Dir(word), file, source)
		}
		if slices.ContainsFunc(editedFiles(line, file.script), isSource) {
			return true
		}
	}
	return false
}

// isOtherDirectory reports whether dir, as a script spells it, is a directory of the repository
// that does not contain source.
func (f *finder) isOtherDirectory(dir string, script *inputFile, source *Source) bool {
	if dir == "." || path.IsAbs(dir) {
		return false // the script may have changed its directory, or may run on another machine
	}

	resolved := filepath.Join(filepath.Dir(script.name), dir)
	isInResolved := func(name string) bool { return filepath.Dir(name) == resolved }
	return !isInResolved(source.Path) && slices.ContainsFunc(f.candidates, func(name string) bool {
		return isInResolved(name) && path.Ext(name) == ".properties"
	})
}

// editedFiles returns the words of a line that may be files that it changes, or of which it writes a
// changed copy. The words have no quotes.
func editedFiles(line, script string) []string {
	var files []string
	for _, match := range appendTarget().FindAllStringSubmatch(line, -1) {
		files = append(files, shellWord().FindString(match[1]))
	}

	for _, match := range filterCommand().FindAllStringSubmatch(line, -1) {
		arguments := shellWord().FindAllString(match[1], -1)
		input, output := match[2], match[3]
		if slices.ContainsFunc(arguments, inPlaceOption().MatchString) || isConfigCopy(output, script) {
			files = append(append(files, arguments...), input, output)
		}
	}

	for i, file := range files {
		files[i] = strings.NewReplacer(`"`, "", "'", "").Replace(file)
	}

	// The arguments include the expressions, which may mention a file too.
	return slices.DeleteFunc(files, func(file string) bool { return !endsWithFileName().MatchString(file) })
}

// isConfigCopy reports whether the output of a command is a configuration, and not an extracted value.
func isConfigCopy(output, script string) bool {
	isMoved := func(match []string) bool { return match[1] == output }
	return strings.Contains(output, ".properties") ||
		slices.ContainsFunc(movedFile().FindAllStringSubmatch(script, -1), isMoved)
}
