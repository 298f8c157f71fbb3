package cli

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// Value is the value of a flag that a function reads. Unlike those of pflag's Func, it prints as it was typed.
type Value struct {
	Words []string // all that it may be, where it is one of some words

	text string
	read func(text string) error
}

func (v *Value) String() string { return v.text }

// Type returns how help texts call it.
func (*Value) Type() string { return "string" }

// Set takes the text.
func (v *Value) Set(text string) error {
	v.text = text
	return v.read(text)
}

// RegisterFunc adds a flag that a function reads.
func RegisterFunc(cmd *cobra.Command, name, usage string, read func(text string) error) {
	cmd.Flags().Var(&Value{read: read}, name, usage)
}

// Optional returns the value of a flag without which a text is nil.
func Optional(into **string) *Value {
	return &Value{read: func(text string) error {
		*into = &text
		return nil
	}}
}

// RegisterChoice adds a flag that takes one of some words; the first is the default.
func RegisterChoice(cmd *cobra.Command, into *string, name, shorthand, usage string, words ...string) {
	*into = words[0]
	cmd.Flags().VarP(&Value{Words: words, text: words[0], read: func(word string) error {
		if !slices.Contains(words, word) {
			return fmt.Errorf("must be %s", text.Or(words))
		}
		*into = word
		return nil
	}}, name, shorthand, usage)
}

// RegisterClusterID adds the flag --cluster-id of commands that can give a copy an identity of its own. An empty one, as of a variable
// that is not set, is refused: the copy would keep the identity of the original.
func RegisterClusterID(cmd *cobra.Command, into *string) {
	const usage = "create an independent clone of the cluster with this new cluster `ID`"
	RegisterFunc(cmd, "cluster-id", usage, func(text string) error {
		if text == "" {
			return errors.New("must not be empty; generate a cluster ID with 'kraftctl random-uuid'")
		}
		if id, err := clusterid.Parse(text); err != nil || id.String() != text || id == clusterid.Zero || id == clusterid.One {
			return errors.New("not a valid cluster ID; generate one with 'kraftctl random-uuid'")
		}
		*into = text
		return nil
	})
}

// RegisterNodeID adds a flag for a node's ID. Without the flag the ID is -1, which the help does not show.
func RegisterNodeID(flags *pflag.FlagSet, id *int32, name, usage string) {
	flags.Int32Var(id, name, -1, usage)
	flags.Lookup(name).DefValue = "0"
}

// Retyped returns the command line that a person typed, without its secrets and without some flags.
func Retyped(cmd *cobra.Command, args []string, without ...string) string {
	words := append(strings.Fields(cmd.CommandPath()), args...)
	cmd.Flags().Visit(func(f *pflag.Flag) {
		values := []string{f.Value.String()}
		if many, ok := f.Value.(pflag.SliceValue); ok {
			values = many.GetSlice()
		}
		switch name := "--" + f.Name; {
		case slices.Contains(without, f.Name):
		case f.Value.Type() == "bool":
			words = append(words, strings.TrimSuffix(name+"="+values[0], "=true"))
		case f.Name == "add-scram":
			words = append(words, slices.Repeat([]string{name, "…"}, len(values))...)
		case f.Value.Type() == "stringArray":
			for _, value := range values {
				words = append(words, name, value)
			}
		default:
			words = append(words, name, strings.Join(values, ","))
		}
	})
	return strings.Join(text.Each(words, text.ShellQuote), " ")
}

// Point is a moment of a metadata log: an offset, or a time in ms since 1970.
type Point struct {
	N      int64
	IsTime bool
}

var errNoPoint = errors.New("must be an offset (1295), a time (2026-01-31T12:00:00Z) or an age (15m)")

var timeLayouts = []string{time.RFC3339, "2006-01-02T15:04:05", "2006-01-02 15:04:05", "2006-01-02T15:04", "2006-01-02 15:04", "2006-01-02"}

// ParsePoint reads a point. "15m" and "-15m" are both a quarter of an hour before now.
func ParsePoint(text string, now time.Time) (Point, error) {
	if offset, err := strconv.ParseInt(text, 10, 64); err == nil && offset >= 0 {
		return Point{N: offset}, nil
	}
	ago := strings.TrimPrefix(text, "-")
	if days, ok := strings.CutSuffix(ago, "d"); ok {
		if n, err := strconv.ParseUint(days, 10, 16); err == nil {
			return Point{now.AddDate(0, 0, -int(n)).UnixMilli(), true}, nil
		}
	}
	if d, err := time.ParseDuration(ago); err == nil && d > 0 {
		return Point{now.Add(-d).UnixMilli(), true}, nil
	}
	if at, err := ParseTime(text); err == nil {
		return Point{at.UnixMilli(), true}, nil
	}
	return Point{}, errNoPoint
}

// ParseTime reads a time; without a zone it is UTC.
func ParseTime(text string) (time.Time, error) {
	for _, layout := range timeLayouts {
		if at, err := time.Parse(layout, text); err == nil {
			return at, nil
		}
	}
	return time.Time{}, errors.New("must be a time, such as 2026-01-31T12:00:00Z")
}

// SplitPoint splits DIR@POINT; the point of a path that exists as it is, or has none, is "".
func SplitPoint(path string) (dir, point string) {
	at := strings.LastIndexByte(path, '@')
	if at <= 0 {
		return path, ""
	}
	if _, err := os.Lstat(path); err == nil {
		return path, ""
	}
	// In an address, "@" also follows the user, and may be part of a path that cannot be checked here.
	if _, err := ParsePoint(path[at+1:], time.Time{}); err != nil && IsHost(path) {
		return path, ""
	}
	return path[:at], path[at+1:]
}

// EndAt returns the offset up to which a log is to be read for a point; log is nil for a single file.
func EndAt(app *App, log *metalog.Log, at string) (int64, error) {
	point, err := ParsePoint(at, app.Now())
	switch {
	case err != nil:
		return 0, UsageError(fmt.Errorf("invalid log position %q: %w", at, err), "")
	case !point.IsTime:
		return point.N + 1, nil
	case log == nil:
		return 0, UsageError(errors.New("cannot select records by time when reading a single log file"),
			"pass the log directory that contains the file, or specify an offset instead of a time")
	}
	end, err := log.EndAt(point.N)
	if err != nil {
		return 0, UsageError(fmt.Errorf("%s: %w", log.LogDir().Path, err),
			"run 'kraftctl inspect ls' to see the time range of the log")
	}
	return end, nil
}

// RegisterRange adds the flags that select a part of a log.
func RegisterRange(app *App, cmd *cobra.Command, r *metalog.Range) {
	*r = metalog.Whole()
	add := func(name, usage string, set func(*metalog.Range, Point)) {
		RegisterFunc(cmd, name, usage, func(text string) error {
			p, err := ParsePoint(text, app.Now())
			if err == nil {
				set(r, p)
			}
			return err
		})
	}
	add("from", "start at this `position`: an offset, an RFC 3339 time, or an age (15m is 15 minutes ago)", begin)
	add("to", "stop after this `position`: an offset, an RFC 3339 time, or an age (15m is 15 minutes ago)", end)
	add("at", "show only what was written at this `position`: an offset, or a time (covers one second)",
		func(r *metalog.Range, p Point) {
			begin(r, p)
			if p.IsTime {
				p.N += 999
			}
			end(r, p)
		})
}

func begin(r *metalog.Range, p Point) {
	if p.IsTime {
		r.FromTime = p.N
	} else {
		r.From = p.N
	}
}

func end(r *metalog.Range, p Point) {
	if p.IsTime {
		r.ToTime = p.N
	} else {
		r.To = p.N
	}
}

// UpTo takes the points from arguments of the form DIR@POINT: the logs are read up to there.
func UpTo(app *App, r *metalog.Range, args []string) ([]string, error) {
	paths := make([]string, len(args))
	for i, arg := range args {
		path, point := SplitPoint(arg)
		paths[i] = path
		if point == "" {
			continue
		}
		p, err := ParsePoint(point, app.Now())
		if err != nil {
			return nil, UsageError(fmt.Errorf("%s: invalid log position %q: %w", arg, point, err), "")
		}
		end(r, p)
	}
	return paths, nil
}

// Nearest returns the name that a person who typed word most likely meant; "" when none is near.
func Nearest(word string, names []string) string {
	best, least := "", 3
	for _, name := range names {
		d := text.Distance(word, name)
		if strings.HasPrefix(name, word) && len(word) > 1 {
			d = 1
		}
		if d < least && d < len(name) {
			best, least = name, d
		}
	}
	return best
}

// UnknownCommand returns the error for a command that does not exist, with the one that was probably meant, wherever it is.
func UnknownCommand(cmd *cobra.Command, word string) error {
	paths := map[string]string{}
	var names []string
	var add func(parent *cobra.Command)
	add = func(parent *cobra.Command) {
		for _, sub := range parent.Commands() {
			for _, name := range append([]string{sub.Name()}, sub.Aliases...) {
				if sub.IsAvailableCommand() && paths[name] == "" {
					names = append(names, name)
					paths[name] = sub.CommandPath()
				}
			}
		}
		for _, sub := range parent.Commands() {
			add(sub)
		}
	}
	add(cmd)
	hint := SeeHelp(cmd)
	if word == "upgrade" {
		hint = "run 'kraftctl preflight DIR --kafka-version VERSION' to check upgrade compatibility; see " +
			"docs/guides/upgrade.md"
	} else if near := Nearest(word, names); near != "" {
		hint = fmt.Sprintf("did you mean '%s'?", paths[near])
	}
	return UsageError(fmt.Errorf("unknown command %q", word), hint)
}

// SeeHelp returns the hint for who does not know what a command takes.
func SeeHelp(cmd *cobra.Command) string {
	what := "available flags"
	if cmd.HasSubCommands() {
		what = "available commands"
	}
	return fmt.Sprintf("run '%s --help' for the %s", cmd.CommandPath(), what)
}

// ForCommands runs a command that only has others below it.
func ForCommands(cmd *cobra.Command, args []string) error {
	if len(args) == 0 || args[0] == "help" {
		return cmd.Help()
	}
	return UnknownCommand(cmd, args[0])
}

// grouped finds the flags in cobra's messages about flags of which one is needed, or that exclude each other.
var grouped = text.LazyRegexp(`\[([\w -]+)\] (is required|were all set)$`)

// InPlainWords puts an error that cobra itself raised into our words, and says what to do next.
func InPlainWords(cmd *cobra.Command, err error) error {
	if _, ours := errors.AsType[*ExitError](err); err == nil || ours {
		return err
	}
	if unknown, ok := errors.AsType[*pflag.NotExistError](err); ok {
		return unknownFlag(cmd, unknown)
	}
	if bare, ok := errors.AsType[*pflag.ValueRequiredError](err); ok {
		return UsageError(fmt.Errorf("--%s requires a value", bare.GetFlag().Name), SeeHelp(cmd))
	}
	if invalid, ok := errors.AsType[*pflag.InvalidValueError](err); ok {
		hint := ""
		if invalid.GetFlag().Name == "output" && cmd.Flags().Lookup("out") != nil {
			hint = "to write to a file, use --out " + text.ShellQuote(invalid.GetValue())
		}
		return UsageError(fmt.Errorf("invalid value %q for --%s: %s",
			invalid.GetValue(), invalid.GetFlag().Name, invalidWords(invalid)), hint)
	}
	var missing []string
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		if f.Annotations[cobra.BashCompOneRequiredFlag] != nil && !f.Changed {
			missing = append(missing, "--"+f.Name)
		}
	})
	if len(missing) > 0 {
		verb := map[bool]string{true: "is", false: "are"}[len(missing) == 1]
		return UsageError(fmt.Errorf("%s %s required", text.And(missing), verb), SeeHelp(cmd))
	}
	if found := grouped().FindStringSubmatch(err.Error()); found != nil {
		flags := strings.Fields(found[1])
		if found[2] == "is required" {
			return UsageError(fmt.Errorf("--%s is required", strings.Join(flags, " or --")), SeeHelp(cmd))
		}
		return UsageError(fmt.Errorf("--%s cannot be used together",
			strings.Join(flags, " and --")), "specify only one of these flags")
	}
	return UsageError(err, SeeHelp(cmd))
}

func unknownFlag(cmd *cobra.Command, e *pflag.NotExistError) error {
	name := "--" + e.GetSpecifiedName()
	if e.GetSpecifiedShortnames() != "" {
		name = name[1:]
	}
	var names []string
	cmd.Flags().VisitAll(func(f *pflag.Flag) { names = append(names, f.Name) })
	hint := SeeHelp(cmd)
	if near := Nearest(e.GetSpecifiedName(), names); near != "" {
		hint = "did you mean --" + near + "?"
	}
	return UsageError(fmt.Errorf("unknown flag %s", name), hint)
}

func invalidWords(e *pflag.InvalidValueError) string {
	number, ok := errors.AsType[*strconv.NumError](e)
	switch kind := e.GetFlag().Value.Type(); {
	case !ok:
		return errors.Unwrap(e).Error()
	case kind == "bool":
		return "must be true or false"
	case errors.Is(number, strconv.ErrRange):
		return "the number is out of range"
	case strings.HasPrefix(kind, "float"):
		return "must be a number"
	}
	return "must be an integer"
}
