package shell

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/inspect/history"
	"github.com/kraftctl/kraftctl/kraft/image"
)

type command struct {
	name, args, help string
	// least is how many arguments it needs, most how many it takes; -1 for any number.
	least, most int
	states      bool // it needs other states
	run         func(s *Session, args []string) error
}

var errExit = errors.New("exit")

var commands []command

func init() { // a table that refers to functions which refer to the table
	commands = []command{
		{name: "at", args: "[POINT]", help: "Switch to an offset, a time, a duration ago (-15m), or the end.", most: 1, states: true, run: (*Session).at},
		{name: "cat", args: "PATH...", help: "Show the contents of metadata files.", least: 1, most: -1, run: (*Session).cat},
		{name: "cd", args: "[PATH]", help: "Set the current working directory.", most: 1, run: (*Session).cd},
		{name: "diff", args: "POINT [POINT] [PATH]", help: "Compare with another offset or time, or compare two points.", least: 1, most: 3, states: true, run: (*Session).diff},
		{name: "exit", help: "Exit the metadata shell.", run: func(*Session, []string) error { return errExit }},
		{name: "find", args: "[PATH...]", help: "Search for nodes in the directory hierarchy.", most: -1, run: (*Session).find},
		{name: "help", help: "Display this help message.", run: (*Session).help},
		{name: "history", args: "[COUNT]", help: "Print command history.", most: 1, run: (*Session).printHistory},
		{name: "log", args: "[PATH]", help: "Show the change history of a path.", most: 1, states: true, run: (*Session).log},
		{name: "ls", args: "[PATH...]", help: "List metadata nodes.", most: -1, run: (*Session).ls},
		{name: "man", args: "COMMAND", help: "Show the help text for a specific command.", least: 1, most: 1, run: (*Session).man},
		{name: "pwd", help: "Print the current working directory.", run: (*Session).pwd},
		{name: "tree", args: "PATH...", help: "Show the contents of metadata nodes in a tree structure.", least: 1, most: -1, run: (*Session).tree},
	}
}

// Open goes to a point to begin with.
func (s *Session) Open(point string) error {
	img, err := s.State(point)
	if err == nil {
		s.Root, s.img = img.Root(), img
	}
	return err
}

// Line runs a line; done means that the shell is to end. What goes wrong is printed, except for errors of writing.
func (s *Session) Line(w io.Writer, line string) (done bool, err error) {
	words := Words(line)
	if len(words) == 0 {
		return false, nil
	}
	s.lines = append(s.lines, strings.TrimSpace(line))
	switch err = s.Run(w, words...); {
	case errors.Is(err, errExit):
		return true, nil
	case err != nil:
		_, err = fmt.Fprintln(w, err)
	}
	return false, err
}

// Run runs a command, given as words: one of Kafka's shell, or at, diff or log. The error says what is wrong with it, or is one of writing.
func (s *Session) Run(w io.Writer, words ...string) error {
	c := s.lookup(words[0])
	args := words[1:]
	switch {
	case c == nil:
		return fmt.Errorf("invalid choice: '%s' (choose from '%s')", words[0], strings.Join(s.names(""), "', '"))
	case len(args) < c.least:
		return fmt.Errorf("%s: too few arguments; usage: %s %s", c.name, c.name, c.args)
	case c.most >= 0 && len(args) > c.most:
		return fmt.Errorf("%s: too many arguments; usage: %s %s", c.name, c.name, c.args)
	}
	s.out = bufio.NewWriter(w)
	return cmp.Or(c.run(s, args), s.out.Flush())
}

func (s *Session) available() []command {
	return slices.DeleteFunc(slices.Clone(commands), func(c command) bool { return c.states && s.State == nil })
}

func (s *Session) lookup(name string) *command {
	all := s.available()
	if i := slices.IndexFunc(all, func(c command) bool { return c.name == name }); i >= 0 {
		return &all[i]
	}
	return nil
}

func (s *Session) names(prefix string) []string {
	var names []string
	for _, c := range s.available() {
		if strings.HasPrefix(c.name, prefix) {
			names = append(names, c.name)
		}
	}
	return names
}

// Words takes a line apart at blanks; quotes and backslashes keep them together.
func Words(line string) []string {
	var words []string
	var word strings.Builder
	inside, quote := false, rune(0)
	escaped := false
	for _, c := range line {
		switch {
		case escaped:
			word.WriteRune(c)
			escaped = false
		case c == '\\' && quote != '\'':
			escaped, inside = true, true
		case quote != 0 && c == quote:
			quote = 0
		case quote != 0:
			word.WriteRune(c)
		case c == '\'' || c == '"':
			quote, inside = c, true
		case c == ' ' || c == '\t':
			if inside {
				words = append(words, word.String())
			}
			word.Reset()
			inside = false
		default:
			word.WriteRune(c)
			inside = true
		}
	}
	if inside {
		words = append(words, word.String())
	}
	return words
}

// Complete returns the words that the last word of a line can become: commands, then paths; a directory ends in a slash.
func (s *Session) Complete(line string) []string {
	words := append(Words(line), "")
	if len(words) > 1 && !strings.HasSuffix(line, " ") {
		words = words[:len(words)-1]
	}
	last := words[len(words)-1]
	if len(words) == 1 || words[0] == "man" {
		return s.names(last)
	}
	return s.completePath(last)
}

func (s *Session) completePath(prefix string) []string {
	slash := strings.LastIndexByte(prefix, '/')
	folder, last := prefix[:slash+1], prefix[slash+1:]
	node := s.Root.Find(s.absolute(folder))
	var found []string
	for _, name := range s.sorted(node) {
		if !strings.HasPrefix(name, last) {
			continue
		}
		candidate := folder + name
		if node.Child(name).IsDir() {
			candidate += "/"
		}
		found = append(found, candidate)
	}
	return found
}

func (s *Session) cd(args []string) error {
	if len(args) == 0 {
		args = []string{"/"}
	}
	s.each(args, "cd: %s: no such directory.", func(target string, at place) {
		if at.node.IsDir() {
			s.Dir = at.path
		} else {
			fmt.Fprintf(s.out, "cd: %s: not a directory.\n", target)
		}
	})
	return nil
}

func (s *Session) pwd([]string) error {
	_, err := fmt.Fprintln(s.out, s.shown(s.Dir))
	return err
}

func (s *Session) help([]string) error {
	fmt.Fprint(s.out, "Walk through the state of the cluster. Globs such as * and {a,b} work in paths.\n\n")
	for _, c := range s.available() {
		fmt.Fprintf(s.out, "  %-30s %s\n", c.name+" "+c.args, c.help)
	}
	return nil
}

func (s *Session) man(args []string) error {
	c := s.lookup(args[0])
	if c == nil {
		return fmt.Errorf("man: unknown command %s. Type help to get a list of commands.", args[0]) //nolint:staticcheck // Kafka's text
	}
	_, err := fmt.Fprintf(s.out, "%s: %s\n\nusage: %s\n", c.name, c.help, strings.TrimSpace(c.name+" "+c.args))
	return err
}

func (s *Session) printHistory(args []string) error {
	first := 0
	if len(args) > 0 {
		n, err := strconv.Atoi(args[0])
		if err != nil || n < 0 {
			return fmt.Errorf("history: %q is not a count", args[0])
		}
		first = max(len(s.lines)-n, 0)
	}
	for i, line := range s.lines[first:] {
		fmt.Fprintf(s.out, "%5d  %s\n", first+i, line)
	}
	return nil
}

func (s *Session) at(args []string) error {
	if err := s.Open(strings.Join(args, "")); err != nil { // there is one at most
		return err
	}
	_, err := fmt.Fprintln(s.out, whereText(s.img))
	return err
}

func whereText(img *image.Image) string {
	return fmt.Sprintf("offset %d, epoch %d, %s", img.Provenance.Offset, img.Provenance.Epoch, image.Time(img.Provenance.Timestamp))
}

// diff compares the present moment with another one, or two others; a last argument that is a path narrows it down.
func (s *Session) diff(args []string) error {
	path := s.Dir
	if last := args[len(args)-1]; strings.HasPrefix(last, "/") {
		path, args = last, args[:len(args)-1]
	}
	if len(args) == 0 {
		return fmt.Errorf("diff: missing offset or time; usage: diff %s", s.lookup("diff").args)
	}
	from, err := s.State(args[0])
	if err != nil {
		return err
	}
	to := s.img
	if len(args) > 1 {
		if to, err = s.State(args[1]); err != nil {
			return err
		}
	}
	_, err = s.changes().Difference(whereText(from), whereText(to), history.Between(from, to, path))
	return err
}

func (s *Session) changes() *history.Writer {
	return &history.Writer{Out: s.out, ShowSecrets: s.Secrets, Colored: s.Colored}
}

func (s *Session) log(args []string) error {
	path := s.absolute(strings.Join(args, "")) // there is one at most
	found := 0
	err := s.History(path, func(c *history.Change) error {
		found++
		return s.changes().Text(c)
	})
	if err == nil && found == 0 {
		fmt.Fprintf(s.out, "log: %s: no changes found\n", s.shown(path))
	}
	return err
}
