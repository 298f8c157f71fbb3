// Package shell lets people walk through the state of a cluster as through directories, as Kafka's metadata shell does.
//
// A [Session] runs the commands ls, find, cat and tree over a tree of [image.Node], with the globs of Kafka's shell; a [Prompt] reads lines and
// can go to other moments.
package shell

import (
	"bufio"
	"cmp"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// Session is someone's place in a tree.
type Session struct {
	Root  *image.Node // the tree
	Dir   string      // the working directory, an absolute path
	Width int         // the number of columns ls may use; 0 prints one name a line
	// Exact prints as Kafka's shell does: names are sorted by letters, and control characters stay as they are.
	Exact bool
	// Colored paints directories.
	Colored bool
	// Secrets shows secret values, which are masked otherwise.
	Secrets bool
}

func (s *Session) sorted(n *image.Node) []string {
	if s.Exact {
		return slices.Sorted(slices.Values(n.Names()))
	}
	return n.Sorted()
}

// Run runs one of the commands cat, find, ls, tree and writes what it prints.
func (s *Session) Run(w io.Writer, command string, targets []string) error {
	out := bufio.NewWriter(w)
	return cmp.Or(s.run(out, command, targets), out.Flush())
}

func (s *Session) run(out *bufio.Writer, command string, targets []string) error {
	switch command {
	case "cat":
		return s.each(targets, "cat", "No such file or directory.", out, func(target string, p place) error {
			if p.node.IsDir() {
				fmt.Fprintf(out, "cat: %s: Is a directory\n", target)
				return nil
			}
			return s.print(out, p.node, 0)
		})
	case "tree":
		return s.each(targets, "tree", "No such file or directory.", out, func(_ string, p place) error {
			return s.print(out, p.node, 0)
		})
	case "find":
		return s.each(effective(targets), "find", "no such file or directory.", out, func(target string, p place) error {
			return s.find(out, target, p.node)
		})
	case "ls":
		return s.ls(out, effective(targets))
	}
	return fmt.Errorf("%s: no such command", command)
}

func (s *Session) shown(name string) string {
	if s.Exact {
		return name
	}
	return text.Escape(name)
}

// effective returns the paths to work on: the working directory when none is given.
func effective(paths []string) []string {
	given := slices.DeleteFunc(slices.Clone(paths), func(p string) bool { return p == "" })
	if len(given) == 0 {
		return []string{"."}
	}
	return given
}

func (s *Session) each(targets []string, command, missing string, out io.Writer, do func(string, place) error) error {
	for _, target := range targets {
		found, err := s.visit(target, func(p place) error { return do(target, p) })
		if err != nil {
			return err
		}
		if !found {
			fmt.Fprintf(out, "%s: %s: %s\n", command, s.shown(target), missing)
		}
	}
	return nil
}

func (s *Session) find(out *bufio.Writer, path string, n *image.Node) error {
	if _, err := out.WriteString(s.shown(path) + "\n"); err != nil {
		return err
	}
	for _, name := range s.sorted(n) {
		next, child := image.Join(path, name), n.Child(name)
		if child == nil { // a quota of Kafka's tree that is for a default entity
			return fmt.Errorf("%s: Kafka's shell lists this name, but has nothing there, and ends; the command tree shows the others", next)
		}
		if err := s.find(out, next, child); err != nil {
			return err
		}
	}
	return nil
}

const indent = "  "

// print prints a leaf, or all below a directory, as ShellNodePrinter does.
func (s *Session) print(out *bufio.Writer, n *image.Node, level int) error {
	if !n.IsDir() {
		return s.printLeaf(out, n, level)
	}
	for _, name := range s.sorted(n) {
		if _, err := out.WriteString(strings.Repeat(indent, level) + s.shown(name) + ":\n"); err != nil {
			return err
		}
		if child := n.Child(name); child != nil {
			if err := s.print(out, child, level+1); err != nil {
				return err
			}
		}
	}
	return nil
}

func (s *Session) printLeaf(out *bufio.Writer, n *image.Node, level int) error {
	var err error
	for _, f := range n.Fields() {
		line := f.Text(s.Secrets)
		if f.Name != "" {
			line = f.Name + ": " + line
		}
		_, err = out.WriteString(strings.Repeat(indent, level) + s.shown(line) + "\n")
	}
	return err
}

// globPattern returns the pattern of one element of a path; nil when it is to be taken literally, which is also so for one that
// is malformed (org.apache.kafka.shell.glob.GlobComponent).
func globPattern(glob string) *regexp.Regexp {
	var out strings.Builder
	out.WriteString(`\A`)
	literal, group := true, false
	runes := []rune(glob)
	for i := 0; i < len(runes); i++ {
		c := runes[i]
		switch {
		case c == '?':
			literal = false
			out.WriteString(".")
		case c == '*':
			literal = false
			out.WriteString(".*")
		case c == '\\' && i+1 < len(runes):
			i++
			out.WriteString(regexp.QuoteMeta(string(runes[i])))
		case c == '{':
			if group {
				return nil
			}
			literal, group = false, true
			out.WriteString("(?:(?:")
		case c == ',' && group:
			out.WriteString(")|(?:")
		case c == '}' && group:
			group = false
			out.WriteString("))")
		default:
			out.WriteString(regexp.QuoteMeta(string(c)))
		}
	}
	if literal || group {
		return nil
	}
	out.WriteString(`\z`)
	pattern, err := regexp.Compile(out.String())
	if err != nil {
		return nil
	}
	return pattern
}

// split takes a path apart: without empty elements and ".", and with ".." going up.
func split(path string) []string {
	var parts []string
	for part := range strings.SplitSeq(path, "/") {
		switch part {
		case "", ".":
		case "..":
			if len(parts) > 0 {
				parts = parts[:len(parts)-1]
			}
		default:
			parts = append(parts, part)
		}
	}
	return parts
}

// place is a node that a glob led to.
type place struct {
	path []string
	node *image.Node
}

func (p place) last() string {
	if len(p.path) == 0 {
		return "/"
	}
	return p.path[len(p.path)-1]
}

// visit calls back with every node that a glob leads to, in Kafka's order; it returns false when there is none.
func (s *Session) visit(glob string, found func(place) error) (bool, error) {
	if !strings.HasPrefix(glob, "/") {
		glob = s.Dir + "/" + glob
	}
	return s.descend(split(glob), place{node: s.Root}, found)
}

func (s *Session) descend(parts []string, at place, found func(place) error) (bool, error) {
	if len(parts) == 0 {
		return true, found(at)
	}
	if !at.node.IsDir() {
		return false, nil
	}
	names, pattern := parts[:1], globPattern(parts[0])
	if pattern != nil {
		names = slices.DeleteFunc(s.sorted(at.node), func(name string) bool { return !pattern.MatchString(name) })
	}
	some := false
	for _, name := range names {
		child := at.node.Child(name)
		if child == nil {
			continue
		}
		ok, err := s.descend(parts[1:], place{path: append(slices.Clip(at.path), name), node: child}, found)
		if err != nil {
			return some, err
		}
		some = some || ok
	}
	return some, nil
}

// The colour of directories on a terminal, and its end.
const (
	blue  = "\x1b[1;34m"
	plain = "\x1b[0m"
)

// ls lists leaves first, then directories, as LsCommandHandler does.
func (s *Session) ls(out *bufio.Writer, targets []string) error {
	var files []string
	var dirs []place
	err := s.each(targets, "ls", "no such file or directory.", out, func(_ string, p place) error {
		if p.node.IsDir() {
			dirs = append(dirs, p)
		} else {
			files = append(files, p.last())
		}
		return nil
	})
	if err != nil {
		return err
	}
	s.columns(out, "", files, nil)
	for i, d := range dirs {
		title := ""
		if len(files) > 0 || i > 0 {
			title = "\n"
		}
		if len(files) > 0 || len(dirs) > 1 {
			title += s.shown(d.last()) + ":"
		}
		s.columns(out, title, s.sorted(d.node), d.node)
	}
	return nil
}

// columns prints names, which are in a directory if in is not nil, in as many columns as fit.
func (s *Session) columns(out *bufio.Writer, title string, names []string, in *image.Node) {
	if len(names) == 0 {
		return
	}
	if title != "" {
		fmt.Fprintln(out, title)
	}
	width := 0
	for _, name := range names {
		width = max(width, utf8.RuneCountInString(s.shown(name))+2)
	}
	columns := max(1, s.Width/width)
	rows := (len(names) + columns - 1) / columns
	for row := range rows {
		for i := row; i < len(names); i += rows {
			name := s.shown(names[i])
			pad := width - utf8.RuneCountInString(name)
			if s.Colored && in.Child(names[i]).IsDir() {
				name = blue + name + plain
			}
			if i+rows < len(names) {
				name += strings.Repeat(" ", pad)
			}
			_, _ = out.WriteString(name) // Flush returns the error
		}
		fmt.Fprintln(out)
	}
}
