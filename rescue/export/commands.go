package export

import (
	"bufio"
	"cmp"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// WriteCommands writes a POSIX shell script that creates the objects of an image. Commands can be repeated without harm, and the
// script stops at the first that fails. What cannot be created is reported in comments and counted. The error is that of out.
func WriteCommands(out io.Writer, img *image.Image, o Options) (Result, error) {
	s := &script{out: bufio.NewWriterSize(out, 1<<16), options: o, brokers: img.Brokers, lost: map[*Reason]int{}}
	s.refusals = map[configKey]string{}
	s.head(img)
	for _, part := range parts {
		if slices.Contains(o.Kinds, part.kind) {
			s.title = part.title
			part.all(img, &o, func(one object) { one.create(s) })
			s.finish()
		}
	}
	result := Result{Commands: s.commands}
	for _, r := range reasons {
		if s.lost[r] > 0 {
			result.Losses = append(result.Losses, Loss{r, s.lost[r]})
		}
	}
	return result, s.out.Flush()
}

// script is a script being written. Its writer keeps the first error until it is flushed.
type script struct {
	out      *bufio.Writer
	options  Options
	brokers  map[int32]*image.Broker
	commands int
	lost     map[*Reason]int
	title    string // the heading of the part, until something of it is written
	// topics counts those of the part, grants are what its ACLs come to.
	topics int
	grants []*grant
	utf8   bool // the locale has been set

	refusals map[configKey]string // the cache of refusesKey
}

func (s *script) finish() {
	if s.topics > 0 {
		s.comment("cannot be recreated: the original IDs of the topics above, because " + lostTopicID.Why)
		s.lost[lostTopicID], s.topics = s.topics, 0
	}
	for dimension := range dimensions {
		s.grants = gather(s.grants, dimension)
	}
	for _, g := range s.grants {
		s.run("kafka-acls.sh", g.args()...)
	}
}

func (s *script) head(img *image.Image) {
	o := s.options
	p := img.Provenance
	s.text("#!/bin/sh\n")
	s.comment("Exported by " + o.Tool + " from " + o.Origin +
		" at offset " + strconv.FormatInt(p.Offset, 10) + ", " + image.Time(p.Timestamp))
	s.comment("Requires the Kafka " + o.Release.String() + " tools on the PATH. You can run this script again " +
		"after a failure.")
	features := "Feature levels of the source cluster (set them when formatting or with kafka-features.sh):"
	for _, name := range slices.Sorted(maps.Keys(img.Features)) {
		features += " " + name + "=" + strconv.Itoa(int(img.Features[name]))
	}
	s.comment(features)
	if o.Damaged > 0 {
		s.text(incomplete(o.Damaged))
	}
	s.text("set -e\n")
	if o.Bootstrap == "" {
		s.text(`: "${BOOTSTRAP_SERVER:?must be host:port of a broker}"` + "\n")
	}
}

func (s *script) text(text string) {
	_, _ = s.out.WriteString(text) // Flush returns the error
}

func (s *script) heading() {
	if s.title != "" {
		s.text("\n# " + s.title + "\n")
		s.title = ""
	}
}

// comment writes a line that the shell passes over, whatever the text holds.
func (s *script) comment(text string) {
	s.heading()
	s.text("# " + strings.Map(func(r rune) rune {
		if r < ' ' || r == 0x7f {
			return ' '
		}
		return r
	}, text) + "\n")
}

func (s *script) lose(r *Reason, what, why string) {
	s.comment("cannot be recreated: " + what + ", because " + cmp.Or(why, r.Why))
	s.lost[r]++
}

func (s *script) run(tool string, args ...string) { s.pipe("", tool, args...) }

// pipe is run with lines for the tool's standard input.
func (s *script) pipe(input, tool string, args ...string) {
	s.heading()
	if !s.utf8 && slices.ContainsFunc(args, notASCII) {
		s.utf8 = true
		s.comment("Java misreads non-ASCII names unless the locale uses UTF-8 (on macOS, use en_US.UTF-8).")
		s.text("export LC_ALL=C.UTF-8\n")
	}
	if input != "" {
		s.text(`printf '%s\n' ` + text.ShellQuote(input) + " | ")
	}
	_, _ = s.out.Write(s.appendCall(s.out.AvailableBuffer(), tool, args)) // Flush returns the error
	s.text("\n")
	s.commands++
}

func (s *script) call(tool string, args ...string) string {
	return string(s.appendCall(nil, tool, args))
}

// appendCall appends the command line of a tool, with the connection flags before args.
func (s *script) appendCall(line []byte, tool string, args []string) []byte {
	line = append(line, tool...)
	if s.options.Bootstrap == "" {
		line = append(line, ` --bootstrap-server "$BOOTSTRAP_SERVER"`...)
	} else {
		line = appendArguments(line, "--bootstrap-server", s.options.Bootstrap)
	}
	if s.options.CommandConfig != "" {
		line = appendArguments(line, "--command-config", s.options.CommandConfig)
	}
	return appendArguments(line, args...)
}

func appendArguments(line []byte, args ...string) []byte {
	for _, arg := range args {
		line = append(line, ' ')
		line = append(line, text.ShellQuote(arg)...)
	}
	return line
}

func named(what, name string) string { return what + " " + strconv.Quote(name) }

// sayable reports whether a name can be an argument at all.
func sayable(name string) bool { return name != "" && strings.IndexByte(name, 0) < 0 }

// notASCII reports whether a text reads differently in some locales.
func notASCII(s string) bool {
	return strings.ContainsFunc(s, func(r rune) bool { return r > unicode.MaxASCII })
}

func trimmed(s string) bool { return s != "" && (s[0] <= ' ' || s[len(s)-1] <= ' ') }

const (
	maxArgument = 100_000 // how long one argument may be; Linux stops at 128 KiB (MAX_ARG_STRLEN)
	// maxArguments is how long the arguments of one command get before another is begun; Windows and macOS have room for more than
	// ten times that.
	maxArguments = 20_000
)

const (
	operations = iota
	hosts
	resourceNames
	principals
	dimensions
)

// grant is what one command of kafka-acls.sh makes: an ACL for every combination of the members of its lists.
type grant struct {
	*image.ACL // the first of them, which has the permission and the types of all
	lists      [dimensions][]string
	length     int // about that of the command
}

// create adds an ACL to the grants. Few commands make them: ACLs that differ in one thing only are put together, first by operation, then by
// host, by resource, by principal.
func (a *acl) create(s *script) {
	if why := a.refused(s.options.Release); why != "" {
		s.lose(lostACL, a.String(), why)
		return
	}
	x := a.Spec
	lists := [dimensions][]string{operations: {x.Operation}, hosts: {x.Host}, resourceNames: {x.ResourceName}, principals: {x.Principal}}
	s.grants = append(s.grants, &grant{ACL: x, lists: lists})
}

func (a *acl) String() string {
	x := a.Spec
	return strings.Join([]string{
		"ACL", x.Permission, x.Operation, "on", x.PatternType, named(x.ResourceType, x.ResourceName), named("to", x.Principal), named("from", x.Host),
	}, " ")
}

// key returns all of a grant but one list.
func (g *grant) key(without int) string {
	key := g.Permission + " " + g.ResourceType + " " + g.PatternType
	for i, list := range g.lists {
		if i != without {
			key += "\x01" + strings.Join(list, "\x00")
		}
	}
	return key
}

// gather puts grants together that differ in one list only, in the order of the first of each.
func gather(grants []*grant, dimension int) []*grant {
	open := make(map[string]*grant, len(grants))
	list := make([]*grant, 0, len(grants))
	for _, g := range grants {
		key := g.key(dimension)
		first, ok := open[key]
		if !ok || first.length > maxArguments {
			open[key], list = g, append(list, g)
			continue
		}
		for _, one := range g.lists[dimension] {
			if !slices.Contains(first.lists[dimension], one) {
				first.lists[dimension] = append(first.lists[dimension], one)
				first.length += len(one) + len(" --delegation-token ''")
			}
		}
	}
	return list
}

func (g *grant) args() []string {
	side := "--" + strings.ToLower(g.Permission)
	args := []string{"--add"}
	for _, p := range g.lists[principals] {
		args = append(args, side+"-principal", p)
	}
	if !slices.Equal(g.lists[hosts], []string{"*"}) { // what the tool takes by itself
		for _, h := range g.lists[hosts] {
			args = append(args, side+"-host", h)
		}
	}
	for _, o := range g.lists[operations] {
		args = append(args, "--operation", operationName(o))
	}
	for _, r := range g.lists[resourceNames] {
		args = append(args, resourceFlags[g.ResourceType])
		if g.ResourceType != "CLUSTER" {
			args = append(args, r)
		}
	}
	if g.PatternType != "LITERAL" {
		args = append(args, "--resource-pattern-type", strings.ToLower(g.PatternType))
	}
	return args
}

// operationName returns an operation as the tool's help has it: DescribeConfigs.
func operationName(operation string) string {
	return strings.Join(text.Each(strings.Split(operation, "_"), func(word string) string { return word[:1] + strings.ToLower(word[1:]) }), "")
}

// refused returns why kafka-acls.sh of a release cannot make an ACL; empty when it can.
func (a *acl) refused(rel release.Release) string {
	x := a.Spec
	known, ok := release.ACLOperations[x.ResourceType]
	switch {
	case x.Permission != "ALLOW" && x.Permission != "DENY":
		return "the permission type is neither ALLOW nor DENY"
	case !ok:
		return "kafka-acls.sh does not support the resource type"
	case x.PatternType != "LITERAL" && x.PatternType != "PREFIXED":
		return "kafka-acls.sh cannot add ACLs with this pattern type"
	case x.ResourceType == "CLUSTER" && (x.ResourceName != clusterName || x.PatternType != "LITERAL"):
		return "kafka-acls.sh requires the literal name " + clusterName + " for the cluster resource"
	case x.Operation != "ALL" && !known.Knows(rel, x.Operation):
		return "kafka-acls.sh in Kafka " + rel.String() + " does not support this operation for resource type " + x.ResourceType
	case !strings.Contains(x.Principal, ":"):
		return "kafka-acls.sh requires a principal in the form type:name"
	}
	for _, text := range []string{x.ResourceName, x.Principal, x.Host} {
		if !sayable(text) || trimmed(text) && x.ResourceType != "TRANSACTIONAL_ID" {
			return "kafka-acls.sh does not support empty values or leading and trailing spaces"
		}
	}
	return ""
}
