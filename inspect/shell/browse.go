package shell

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/kraftctl/kraftctl/inspect/tree"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// This file implements the commands that browse the tree. Their messages, including the
// inconsistent capitalization, are those of kafka-metadata-shell. The commands do not
// check for write errors, which [Session.Run] reports when it flushes the output.

// forEachMatch calls visit for each node that one of the glob patterns matches. For a pattern
// without a match, it prints notFoundFormat, which has one %s for the pattern. Matches and
// messages appear in the order of the patterns.
func (s *Session) forEachMatch(patterns []string, notFoundFormat string, visit func(pattern string, m match)) {
	root := match{path: "/", name: "/", node: s.Root}
	for _, pattern := range patterns {
		found := s.matchGlob(s.absolute(pattern), root, func(m match) { visit(pattern, m) })
		if found {
			continue
		}

		fmt.Fprintf(s.out, notFoundFormat+"\n", s.escape(pattern))
		if s.NotFound != nil {
			for _, line := range s.NotFound(s.current, s.absolute(pattern)) {
				fmt.Fprintf(s.out, "  %s\n", s.escape(line))
			}
		}
	}
}

// orWorkingDir returns the non-empty patterns, or the working directory if there are none.
func orWorkingDir(patterns []string) []string {
	patterns = sliceutil.Filter(patterns, func(pattern string) bool { return pattern != "" })
	if len(patterns) == 0 {
		return []string{"."}
	}
	return patterns
}

// cd changes the working directory. Without an argument, it changes to the root.
func (s *Session) cd(args []string) error {
	patterns := args
	if len(patterns) == 0 {
		patterns = []string{"/"}
	}
	s.forEachMatch(patterns, "cd: %s: no such directory.", func(pattern string, m match) {
		if m.node.IsDir() {
			s.Dir = m.path
		} else {
			fmt.Fprintf(s.out, "cd: %s: not a directory.\n", pattern)
		}
	})
	return nil
}

func (s *Session) pwd([]string) error {
	fmt.Fprintln(s.out, s.escape(s.Dir))
	return nil
}

// cat prints the fields of each matching file.
func (s *Session) cat(patterns []string) error {
	s.forEachMatch(patterns, "cat: %s: No such file or directory.", func(pattern string, m match) {
		if m.node.IsDir() {
			fmt.Fprintf(s.out, "cat: %s: Is a directory\n", pattern)
		} else {
			s.printTree(m.node, "")
		}
	})
	return nil
}

// tree prints each matching node with everything below it.
func (s *Session) tree(patterns []string) error {
	s.forEachMatch(patterns, "tree: %s: No such file or directory.", func(_ string, m match) {
		s.printTree(m.node, "")
	})
	return nil
}

// printTree prints the fields of a file, or everything below a directory, in the format of
// Kafka's ShellNodePrinter.
func (s *Session) printTree(node *tree.Node, indent string) {
	for _, field := range node.Fields() {
		_, _ = s.out.WriteString(indent + s.escape(field.Line(s.ShowSecrets)) + "\n")
	}
	for _, name := range s.childNames(node) {
		_, _ = s.out.WriteString(indent + s.escape(name) + ":\n")
		s.printTree(node.Child(name), indent+"  ")
	}
}

// find prints the paths at and below each matching node. It stops at the first error.
func (s *Session) find(patterns []string) error {
	var firstErr error
	s.forEachMatch(orWorkingDir(patterns), "find: %s: no such file or directory.", func(pattern string, m match) {
		if firstErr == nil {
			firstErr = s.printPaths(pattern, m.node)
		}
	})
	return firstErr
}

// printPaths prints the path of node and the paths of all its descendants.
func (s *Session) printPaths(path string, node *tree.Node) error {
	// Kafka's tree lists the quota of a default entity, but has no node for that name. Kafka's
	// shell fails there, and so does find.
	if node == nil {
		return fmt.Errorf("%s: Kafka's shell lists this name, but has nothing there, and ends; "+
			"the command tree shows the others", path)
	}

	_, _ = s.out.WriteString(s.escape(path) + "\n")
	for _, name := range s.childNames(node) {
		if err := s.printPaths(tree.Join(path, name), node.Child(name)); err != nil {
			return err
		}
	}
	return nil
}

// ls prints the matching files first, and then the content of each matching directory, as
// Kafka's LsCommandHandler does.
func (s *Session) ls(patterns []string) error {
	var fileNames []string
	var dirs []match
	s.forEachMatch(orWorkingDir(patterns), "ls: %s: no such file or directory.", func(_ string, m match) {
		if m.node.IsDir() {
			dirs = append(dirs, m)
		} else {
			fileNames = append(fileNames, m.name)
		}
	})

	neverDir := func(string) bool { return false }
	s.printColumns(fileNames, neverDir)

	// The content of a single directory needs no heading.
	hasFiles := len(fileNames) > 0
	needsHeadings := hasFiles || len(dirs) > 1
	for i, dir := range dirs {
		names := s.childNames(dir.node)
		if len(names) == 0 {
			continue // an empty directory does not get a heading either
		}
		if hasFiles || i > 0 {
			fmt.Fprintln(s.out)
		}
		if needsHeadings {
			fmt.Fprintf(s.out, "%s:\n", s.escape(dir.name))
		}
		s.printColumns(names, func(name string) bool { return dir.node.Child(name).IsDir() })
	}
	return nil
}

// ANSI escape sequences.
const (
	directoryColor = "\x1b[1;34m"
	resetColor     = "\x1b[0m"
)

// printColumns prints names from top to bottom in as many columns as fit. If the session is
// colored, it highlights the names for which isDir is true.
func (s *Session) printColumns(names []string, isDir func(name string) bool) {
	if len(names) == 0 {
		return
	}

	const gap = 2 // spaces between columns
	columnWidth := 0
	for _, name := range names {
		columnWidth = max(columnWidth, utf8.RuneCountInString(s.escape(name))+gap)
	}
	columnCount := max(1, s.Width/columnWidth)
	rowCount := (len(names) + columnCount - 1) / columnCount // rounded up

	for row := range rowCount {
		for i := row; i < len(names); i += rowCount {
			cell := s.escape(names[i])

			// The padding is measured first, because color codes take no space on the screen.
			padding := columnWidth - utf8.RuneCountInString(cell)
			if s.Colored && isDir(names[i]) {
				cell = directoryColor + cell + resetColor
			}
			if isLastInRow := i+rowCount >= len(names); !isLastInRow {
				cell += strings.Repeat(" ", padding)
			}
			_, _ = s.out.WriteString(cell)
		}
		fmt.Fprintln(s.out)
	}
}
