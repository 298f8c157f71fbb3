// Package shell lets people walk through the state of a cluster as through directories, as Kafka's metadata shell does.
//
// A [Session] runs the commands ls, find, cat and tree over a tree of [image.Node], with the globs of Kafka's shell, and
// can go to other moments.
package shell

import (
	"bufio"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/kraftctl/kraftctl/inspect/history"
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
	// State is the state at a point of the log (see inspect state --at), "" for its end; nil leaves the commands out that need other moments.
	State func(point string) (*image.Image, error)
	// History shows what happened at or below a path, from the beginning of the log.
	History func(path string, found func(*history.Change) error) error

	out   *bufio.Writer // that of the command that runs; it keeps an error until the end
	img   *image.Image
	lines []string
}

func (s *Session) sorted(n *image.Node) []string {
	if s.Exact {
		return slices.Sorted(slices.Values(n.Names()))
	}
	return n.Sorted()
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

// each calls do with the nodes that each target leads to. missing says, with a %s, that one leads to none.
func (s *Session) each(targets []string, missing string, do func(target string, p place)) {
	for _, target := range targets {
		if !s.descend(s.absolute(target), place{path: "/", name: "/", node: s.Root}, func(p place) { do(target, p) }) {
			fmt.Fprintf(s.out, missing+"\n", s.shown(target))
		}
	}
}

func (s *Session) cat(targets []string) error {
	s.each(targets, "cat: %s: No such file or directory.", func(target string, p place) {
		if p.node.IsDir() {
			fmt.Fprintf(s.out, "cat: %s: Is a directory\n", target)
		} else {
			s.print(p.node, "")
		}
	})
	return nil
}

func (s *Session) tree(targets []string) error {
	s.each(targets, "tree: %s: No such file or directory.", func(_ string, p place) { s.print(p.node, "") })
	return nil
}

// print prints a leaf, or all below a directory, as ShellNodePrinter does.
func (s *Session) print(n *image.Node, indent string) {
	for _, f := range n.Fields() {
		_, _ = s.out.WriteString(indent + s.shown(f.Line(": ", s.Secrets)) + "\n")
	}
	for _, name := range s.sorted(n) {
		_, _ = s.out.WriteString(indent + s.shown(name) + ":\n")
		s.print(n.Child(name), indent+"  ")
	}
}

func (s *Session) find(targets []string) (err error) {
	s.each(effective(targets), "find: %s: no such file or directory.", func(target string, p place) {
		if err == nil {
			err = s.printPaths(target, p.node)
		}
	})
	return err
}

func (s *Session) printPaths(at string, n *image.Node) error {
	if n == nil { // a quota of Kafka's tree that is for a default entity
		return fmt.Errorf("%s: Kafka's shell lists this name, but has nothing there, and ends; the command tree shows the others", at)
	}
	_, _ = s.out.WriteString(s.shown(at) + "\n")
	for _, name := range s.sorted(n) {
		if err := s.printPaths(image.Join(at, name), n.Child(name)); err != nil {
			return err
		}
	}
	return nil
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
	pattern, _ := regexp.Compile(out.String()) // nil if it is too large
	return pattern
}

// absolute returns a path from the root on: without empty elements and ".", and with ".." going up.
func (s *Session) absolute(target string) string {
	if path.IsAbs(target) {
		return path.Clean(target)
	}
	return path.Join(s.Dir, target)
}

// place is a node that a glob led to.
type place struct {
	path, name string
	node       *image.Node
}

// descend calls back with every node that a glob leads to from a place, in Kafka's order; it returns false when there is none.
func (s *Session) descend(glob string, at place, found func(place)) (some bool) {
	first, rest, _ := strings.Cut(strings.TrimPrefix(glob, "/"), "/")
	if first == "" {
		found(at)
		return true
	}
	names := []string{first}
	if pattern := globPattern(first); pattern != nil {
		names = slices.DeleteFunc(s.sorted(at.node), func(name string) bool { return !pattern.MatchString(name) })
	}
	for _, name := range names {
		if child := at.node.Child(name); child != nil && s.descend(rest, place{image.Join(at.path, name), name, child}, found) {
			some = true
		}
	}
	return some
}

// The colour of directories on a terminal, and its end.
const (
	blue  = "\x1b[1;34m"
	plain = "\x1b[0m"
)

// ls lists leaves first, then directories, as LsCommandHandler does.
func (s *Session) ls(targets []string) error {
	var files []string
	var dirs []place
	s.each(effective(targets), "ls: %s: no such file or directory.", func(_ string, p place) {
		if p.node.IsDir() {
			dirs = append(dirs, p)
		} else {
			files = append(files, p.name)
		}
	})
	s.columns("", files, nil)
	for i, d := range dirs {
		title := ""
		if len(files) > 0 || i > 0 {
			title = "\n"
		}
		if len(files) > 0 || len(dirs) > 1 {
			title += s.shown(d.name) + ":"
		}
		s.columns(title, s.sorted(d.node), d.node)
	}
	return nil
}

// columns prints names, which are in a directory if in is not nil, in as many columns as fit.
func (s *Session) columns(title string, names []string, in *image.Node) {
	if len(names) == 0 {
		return
	}
	if title != "" {
		fmt.Fprintln(s.out, title)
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
			_, _ = s.out.WriteString(name)
		}
		fmt.Fprintln(s.out)
	}
}
