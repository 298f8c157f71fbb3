package shell

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/inspect/history"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// Prompt is a shell with its commands: those of Kafka's shell, and at, diff and log.
type Prompt struct {
	Session
	// State is the state at a point of the log (see inspect state --at), "" for its end; nil leaves the commands out that need other moments.
	State func(point string) (*image.Image, error)
	// History shows what happened at or below a path, from the beginning of the log.
	History func(path string, found func(*history.Change) error) error

	img   *image.Image
	lines []string
}

type command struct {
	name, args, help string
	// least is how many arguments it needs, most how many it takes; -1 for any number.
	least, most int
	states      bool // it needs other states
	run         func(p *Prompt, out *bufio.Writer, args []string) error
}

var errExit = errors.New("exit")

var commands []command

func init() { // a table that refers to functions which refer to the table
	commands = []command{
		{name: "at", args: "[POINT]", help: "Go to another moment: an offset, a time, so long ago (-15m), or the end.", most: 1, states: true, run: (*Prompt).at},
		{name: "cat", args: "PATH...", help: "Show the contents of metadata files.", least: 1, most: -1, run: builtin("cat")},
		{name: "cd", args: "[PATH]", help: "Set the current working directory.", most: 1, run: (*Prompt).cd},
		{name: "diff", args: "POINT [POINT] [PATH]", help: "Show what differs from another moment, or between two.", least: 1, most: 3, states: true, run: (*Prompt).diff},
		{name: "exit", help: "Exit the metadata shell.", run: func(*Prompt, *bufio.Writer, []string) error { return errExit }},
		{name: "find", args: "[PATH...]", help: "Search for nodes in the directory hierarchy.", most: -1, run: builtin("find")},
		{name: "help", help: "Display this help message.", run: (*Prompt).help},
		{name: "history", args: "[COUNT]", help: "Print command history.", most: 1, run: (*Prompt).printHistory},
		{name: "log", args: "[PATH]", help: "Show what happened at or below a path, and when.", most: 1, states: true, run: (*Prompt).log},
		{name: "ls", args: "[PATH...]", help: "List metadata nodes.", most: -1, run: builtin("ls")},
		{name: "man", args: "COMMAND", help: "Show the help text for a specific command.", least: 1, most: 1, run: (*Prompt).man},
		{name: "pwd", help: "Print the current working directory.", run: (*Prompt).pwd},
		{name: "tree", args: "PATH...", help: "Show the contents of metadata nodes in a tree structure.", least: 1, most: -1, run: builtin("tree")},
	}
}

func builtin(name string) func(*Prompt, *bufio.Writer, []string) error {
	return func(p *Prompt, out *bufio.Writer, args []string) error { return p.Session.run(out, name, args) }
}

// Open goes to a point to begin with.
func (p *Prompt) Open(point string) error {
	img, err := p.State(point)
	if err == nil {
		p.Root, p.img = img.Root(), img
	}
	return err
}

// Line runs a line; done means that the shell is to end. What goes wrong is printed, except for errors of writing.
func (p *Prompt) Line(w io.Writer, line string) (done bool, err error) {
	words := Words(line)
	if len(words) == 0 {
		return false, nil
	}
	p.lines = append(p.lines, strings.TrimSpace(line))
	out := bufio.NewWriter(w)
	err = p.Do(out, words)
	if errors.Is(err, errExit) {
		return true, out.Flush()
	}
	if err != nil {
		fmt.Fprintln(out, err)
	}
	return false, out.Flush()
}

// Do runs a command, given as words. The error says what is wrong with it.
func (p *Prompt) Do(out *bufio.Writer, words []string) error {
	c := p.lookup(words[0])
	args := words[1:]
	switch {
	case c == nil:
		return fmt.Errorf("invalid choice: '%s' (choose from '%s')", words[0], strings.Join(p.names(""), "', '"))
	case len(args) < c.least:
		return fmt.Errorf("%s: too few arguments; usage: %s %s", c.name, c.name, c.args)
	case c.most >= 0 && len(args) > c.most:
		return fmt.Errorf("%s: too many arguments; usage: %s %s", c.name, c.name, c.args)
	}
	return c.run(p, out, args)
}

func (p *Prompt) available() []command {
	return slices.DeleteFunc(slices.Clone(commands), func(c command) bool { return c.states && p.State == nil })
}

func (p *Prompt) lookup(name string) *command {
	all := p.available()
	if i := slices.IndexFunc(all, func(c command) bool { return c.name == name }); i >= 0 {
		return &all[i]
	}
	return nil
}

func (p *Prompt) names(prefix string) []string {
	var names []string
	for _, c := range p.available() {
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
func (p *Prompt) Complete(line string) []string {
	words := append(Words(line), "")
	if len(words) > 1 && !strings.HasSuffix(line, " ") {
		words = words[:len(words)-1]
	}
	last := words[len(words)-1]
	if len(words) == 1 || words[0] == "man" {
		return p.names(last)
	}
	return p.completePath(last)
}

func (p *Prompt) completePath(prefix string) []string {
	slash := strings.LastIndexByte(prefix, '/')
	folder, last := prefix[:slash+1], prefix[slash+1:]
	absolute := folder
	if !strings.HasPrefix(prefix, "/") {
		absolute = p.Dir + "/" + folder
	}
	node := p.Root.Find(strings.Join(split(absolute), "/"))
	var found []string
	for _, name := range p.sorted(node) {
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

func (p *Prompt) cd(out *bufio.Writer, args []string) error {
	target := "/"
	if len(args) > 0 {
		target = args[0]
	}
	dir := p.Dir
	found, err := p.visit(target, func(at place) error {
		if !at.node.IsDir() {
			fmt.Fprintf(out, "cd: %s: not a directory.\n", target)
		} else {
			dir = "/" + strings.Join(at.path, "/")
		}
		return nil
	})
	if !found && err == nil {
		fmt.Fprintf(out, "cd: %s: no such directory.\n", target)
	}
	p.Dir = dir
	return err
}

func (p *Prompt) pwd(out *bufio.Writer, _ []string) error {
	_, err := fmt.Fprintln(out, p.shown(p.Dir))
	return err
}

func (p *Prompt) help(out *bufio.Writer, _ []string) error {
	fmt.Fprintln(out, "Walk through the state of the cluster. Globs such as * and {a,b} work in paths.")
	fmt.Fprintln(out)
	for _, c := range p.available() {
		fmt.Fprintf(out, "  %-30s %s\n", c.name+" "+c.args, c.help)
	}
	return nil
}

func (p *Prompt) man(out *bufio.Writer, args []string) error {
	c := p.lookup(args[0])
	if c == nil {
		return fmt.Errorf("man: unknown command %s. Type help to get a list of commands.", args[0]) //nolint:staticcheck // Kafka's text
	}
	_, err := fmt.Fprintf(out, "%s: %s\n\nusage: %s\n", c.name, c.help, strings.TrimSpace(c.name+" "+c.args))
	return err
}

func (p *Prompt) printHistory(out *bufio.Writer, args []string) error {
	first := 0
	if len(args) > 0 {
		n, err := strconv.Atoi(args[0])
		if err != nil || n < 0 {
			return fmt.Errorf("history: %q is not a count", args[0])
		}
		first = max(len(p.lines)-n, 0)
	}
	for i, line := range p.lines[first:] {
		fmt.Fprintf(out, "%5d  %s\n", first+i, line)
	}
	return nil
}

func (p *Prompt) at(out *bufio.Writer, args []string) error {
	if err := p.Open(strings.Join(args, "")); err != nil { // there is one at most
		return err
	}
	_, err := fmt.Fprintln(out, whereText(p.img))
	return err
}

func whereText(img *image.Image) string {
	return fmt.Sprintf("offset %d, epoch %d, %s", img.Provenance.Offset, img.Provenance.Epoch, image.Time(img.Provenance.Timestamp))
}

// diff compares the present moment with another one, or two others; a last argument that is a path narrows it down.
func (p *Prompt) diff(out *bufio.Writer, args []string) error {
	path := p.Dir
	if last := args[len(args)-1]; strings.HasPrefix(last, "/") {
		path, args = last, args[:len(args)-1]
	}
	if len(args) == 0 {
		return fmt.Errorf("diff: a point is missing; usage: %s", p.lookup("diff").args)
	}
	from, err := p.State(args[0])
	if err != nil {
		return err
	}
	to := p.img
	if len(args) > 1 {
		if to, err = p.State(args[1]); err != nil {
			return err
		}
	}
	_, err = p.changes(out).Difference(whereText(from), whereText(to), history.Between(from, to, path))
	return err
}

func (p *Prompt) changes(out *bufio.Writer) *history.Writer {
	return &history.Writer{Out: out, ShowSecrets: p.Secrets, Colored: p.Colored}
}

func (p *Prompt) log(out *bufio.Writer, args []string) error {
	path := p.Dir
	if len(args) > 0 {
		path = args[0]
		if !strings.HasPrefix(path, "/") {
			path = p.Dir + "/" + path
		}
	}
	path = "/" + strings.Join(split(path), "/")
	found := 0
	err := p.History(path, func(c *history.Change) error {
		found++
		return p.changes(out).Text(c)
	})
	if err == nil && found == 0 {
		fmt.Fprintf(out, "log: %s: nothing happened there\n", p.shown(path))
	}
	return err
}
