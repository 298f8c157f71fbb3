package manifest

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// container is a Node on its way, whatever kind of file it stands in.
type container struct {
	Node
	place, imagePlace finding.Place // where it is defined, and where its image is
	env               settings
	injected          settings // variables that Kubernetes adds for each Service, with the name of the Service
	// entrypoint and command are the words that replace the image's own; nil when nothing does.
	entrypoint, command []string
	user                string // who runs it instead of the image's user; empty when nobody does
	hostname            string // what the container calls itself; empty when that is not known before it runs
	mounts              []mount
	running             bool                      // it is there already
	lost                *mount                    // the mount of the script that is to be run, when there is no such file
	scripted            bool                      // the command does more than start the image's script
	missing             string                    // says what more the environment has that is not in the files; empty when nothing
	probe               []string                  // the words of the commands that have to succeed before it counts as ready or healthy
	memory              *node                     // the limit of its memory; nil when there is none
	find                func(config.Voter) string // returns why it does not find the host of a voter; nil where that is not known
	// pod is the one that Kubernetes runs it in, and spec its part of the specification; nil for Docker.
	pod  *pod
	spec *node

	image   image
	family  *family
	known   bool // the image is one of the family, which is only guessed otherwise
	certain bool // its tag says which release it is: a number, or latest
}

// add checks whether a container is a Kafka node, and puts it, or why it cannot be checked, in the result.
func (t *tree) add(r *Result, c container) {
	c.image = parseImage(c.Image)
	if c.family, c.known = familyOf(c.image, c.env); c.family == nil || r.Err != nil {
		return
	}
	tooOld := false
	if c.known {
		c.Release, tooOld = c.family.releaseOf(c.image.tag)
		c.certain = c.Release != nil || c.image.tag == "latest" || c.image.tag == ""
	}
	switch {
	case c.known && c.pod != nil && c.mounted():
	case c.known && c.lost == nil && !c.starts(): // a tool run from the image of Kafka
		if c.running && isKRaft(c.env) {
			r.leaveOut(c.Name, "the container uses an unknown start script")
		}
	case len(c.env) > maxVariables || len(r.Nodes) == maxNodes:
		r.Err = errTooLarge
	default:
		t.translate(r, &c, tooOld)
	}
}

// translate makes a node of a container whose properties come from its variables.
func (t *tree) translate(r *Result, c *container, tooOld bool) {
	f, changes := c.family, c.run()
	props := f.translate(c.env, c.imagePlace)
	if !c.known && props.get("log.dirs").place == c.imagePlace { // not from a variable
		props.remove("log.dirs")
	}
	if len(props) == 0 && f.shipped != "" && c.known && c.missing == "" && !changes && c.configMount() == nil {
		props = shipped(f.shipped, c.imagePlace)
	}
	if len(props) == 0 {
		if c.missing != "" && c.known {
			r.leaveOut(c.Name, "%s", c.missing)
		}
		return // it has a server.properties of its own, which is checked as the file it is
	}
	if !c.certain && props.has("zookeeper.connect") && !props.has("process.roles") {
		c.Release = new(release.V3_9) // the last that has ZooKeeper
	}
	if why := c.undecided(props, tooOld, changes); why != "" {
		r.leaveOut(c.Name, "%s", why)
		return
	}
	if !c.known && c.Image != "" {
		r.note("unknown image %s; assuming that it uses the same environment variables as %s", c.Image, f.names[0])
	}
	if c.image.is("confluentinc/cp-server") {
		c.Extensions = []string{"confluent."}
	}
	c.Resolved, c.Prefix = t.resolved, f.prefix
	c.clusterID()
	if c.known {
		c.check(props)
	}
	title := c.Name
	if c.Image != "" {
		title += " (" + c.Image + ")"
	}
	c.write(title, c.place, props, r)
	c.deploy()
	if c.known {
		t.owned(c)
	}
	for _, v := range c.env {
		if release.LooksSecret(v.name) {
			c.secrets = append(c.secrets, v.value)
		}
	}
	r.Nodes = append(r.Nodes, c.Node)
}

// undecided returns why a node is not checked: its image is too old, or the files do not say what its configuration is. It is empty when they do.
func (c *container) undecided(props settings, tooOld, changes bool) string {
	mount, roles := c.configMount(), props.get("process.roles")
	missing := slices.IndexFunc(c.family.filledIn, func(key string) bool { return !props.has(key) })
	switch {
	case tooOld && props.has("process.roles"):
		return fmt.Sprintf("%s is older than Kafka %s, the first version with production-ready "+
			"KRaft", c.Image, release.Oldest())
	case tooOld:
		return fmt.Sprintf("%s is older than Kafka %s and uses ZooKeeper", c.Image, release.Oldest())
	case changes:
		return "the container's command modifies the configuration"
	case c.missing != "":
		return c.missing
	case mount != nil && strings.HasPrefix(mount.source, "."):
		return "server.properties is mounted from " + mount.source + ", which is checked separately"
	case mount != nil:
		return "a server.properties may be mounted at " + mount.target
	case missing >= 0 && c.rules() < release.V3_5:
		return "images older than Kafka 3.5 generate " + c.family.filledIn[missing]
	case roles.unknown != "":
		return "process.roles is unknown because " + roles.unknown
	}
	return ""
}

// clusterID is what the image formats the storage with.
func (c *container) clusterID() {
	f := c.family
	for _, name := range f.cluster {
		if v := c.env.get(name); v.value != "" {
			if v.unknown == "" {
				c.ClusterID, c.ClusterIDPlace = v.value, v.place
			}
			return
		}
	}
	if c.known {
		c.ClusterID, c.ClusterIDPlace = f.defaultCluster, c.imagePlace
		c.OwnCluster = f.defaultCluster == "" && len(f.requires) == 0 && !slices.ContainsFunc(f.cluster, c.env.isSet)
	}
}

// rules returns the release whose keys apply.
func (n *Node) rules() release.Release { return *cmp.Or(n.Release, new(release.Newest())) }

func (c *container) words() []string {
	return slices.Concat(c.entrypoint, c.command)
}

func (c *container) mount(m mount) {
	if m.target = strings.TrimSpace(m.target); len(m.target) > 1 {
		m.target = strings.TrimSuffix(m.target, "/")
	}
	if i := slices.IndexFunc(c.mounts, func(other mount) bool { return other.target == m.target }); i >= 0 {
		c.mounts[i] = m
		return
	}
	c.mounts = append(c.mounts, m)
}

func (c *container) starts() bool {
	command := strings.Join(c.words(), " ")
	return command == "" || strings.Contains(command, "kafka-server-start") || c.family.startedBy(command)
}

// run applies what the command of a container does to its variables before it starts Kafka. The usual one gives each pod its
// ID: export KAFKA_NODE_ID=${HOSTNAME##*-}. It reports whether the command changes the settings in a way that cannot be followed.
func (c *container) run() (changes bool) {
	words := c.words()
	i := slices.IndexFunc(words, func(word string) bool { return shellOption().MatchString(word) })
	if i < 0 || i+1 == len(words) {
		return rewrites(strings.Join(words, " "))
	}
	host := setting{name: "HOSTNAME", value: c.hostname}
	if c.hostname == "" {
		host.unknown = "the value is the name of the running container"
	}
	s := shell{c, settings{host}}
	for _, statement := range statements(words[i+1]) {
		switch {
		case c.family.startedBy(statement) && !rewrites(statement):
			return false
		case s.assign(statement), harmless().MatchString(statement):
		case rewrites(statement):
			return true
		default:
			c.scripted = true
		}
	}
	return false
}

var (
	shellOption = text.LazyRegexp(`^-\w*c$`)                          // makes a shell run the next word: bash -ec SCRIPT
	harmless    = text.LazyRegexp(`^(set|echo|sleep|true|:)\b[^>]*$`) // commands that leave the container as it is
)

func (f *family) startedBy(statement string) bool {
	return slices.ContainsFunc(f.scripts, func(script string) bool { return strings.Contains(statement, script) })
}

// rewriting are texts in commands that may change what the variables say.
var rewriting = []string{"KAFKA_", "CLUSTER_ID", "--override", ".properties", "/etc/confluent/docker/configure"}

func rewrites(command string) bool {
	return slices.ContainsFunc(rewriting, func(text string) bool { return strings.Contains(command, text) })
}

// statement is what a script has up to a line end, ; or && outside of quotes; or a comment, which follows a blank; or &&.
var statement = text.LazyRegexp(`(?:\\(?s:.)|"(?:\\(?s:.)|[^"\\])*"|'[^']*'|[^\s;&"'\\]#+|[^\\"';&\n#]|&[^&\n])+|#.*|&&`)

func statements(script string) []string {
	var all []string
	for _, s := range statement().FindAllString(strings.ReplaceAll(script, "\\\n", " "), -1) {
		if s = strings.TrimSpace(s); s != "" && s != "&&" && s[0] != '#' {
			all = append(all, s)
		}
	}
	return all
}

// shell follows the assignments of a script.
type shell struct {
	*container
	own settings // the variables of the script
}

const quoted = `"(?:[^"\\]|\\.)*"|'[^']*'`

var (
	// assignment is NAME=VALUE, whose value is made of parts in quotes, computed values, and plain characters.
	shellAssignment = text.LazyRegexp(`^([A-Za-z_]\w*)=((?:\$\(\([^()]*\)\)|\$\([^()]*\)|` + quoted + `|[^\s"'` + "`" + `])*)(?:\s+|$)`)
	quotedPart      = text.LazyRegexp(quoted)
	// expansion is $((sum)), $(command), ${NAME}, ${NAME##*-}, ${NAME:-default} or $NAME.
	expansion = text.LazyRegexp(`\$\(\(([^()]*)\)\)|\$\(([^()]*)\)|\$\{(\w+)(##\*-|:-[^}]*)?\}|\$(\w+)`)
)

// assign carries out a statement that only sets variables, and reports whether it is one.
func (s *shell) assign(statement string) bool {
	rest, exported := strings.CutPrefix(statement, "export ")
	for rest = strings.TrimSpace(rest); rest != ""; {
		m := shellAssignment().FindStringSubmatch(rest)
		if m == nil {
			return false
		}
		rest = rest[len(m[0]):]
		v := setting{name: m[1], place: s.place}
		v.value, v.unknown = s.expand(m[2])
		if exported || s.env.has(v.name) {
			s.env.set(v)
		}
		s.own.set(v)
	}
	return true
}

// expand returns the value of a word: what stands in single quotes is taken as it is.
func (s *shell) expand(word string) (value, unknown string) {
	var h holes
	word = quotedPart().ReplaceAllStringFunc(word, func(part string) string {
		if part[0] == '\'' {
			return h.add(setting{value: strings.Trim(part, "'")})
		}
		return strings.Trim(part, `"`)
	})
	word = expansion().ReplaceAllStringFunc(word, func(match string) string {
		m := expansion().FindStringSubmatch(match)
		v := s.lookup(m[3] + m[5])
		switch {
		case m[1] != "":
			v = s.sum(m[1])
		case strings.HasPrefix(m[2], "hostname"):
			v = s.lookup("HOSTNAME")
		case m[2] != "":
			v.unknown = "the value is computed by a command in the container"
		case strings.HasPrefix(m[4], ":-") && v.value == "" && v.unknown == "":
			return m[4][len(":-"):]
		case m[4] == "##*-":
			v.value = v.value[strings.LastIndexByte(v.value, '-')+1:]
		}
		return h.add(v)
	})
	return h.fill(strings.ReplaceAll(word, `\`, ""))
}

func (s *shell) lookup(name string) setting { return cmp.Or(s.own.get(name), s.env.get(name)) }

// sums are terms with signs, of which each is a number or a name.
var (
	sums  = text.LazyRegexp(`^\s*(?:[+-]?\s*\w+\s*)+$`)
	terms = text.LazyRegexp(`([+-]?)\s*(\w+)`)
)

// sum returns the value of $((text)), of which only + and - are followed.
func (s *shell) sum(text string) setting {
	text, unknown := s.expand(text)
	if !sums().MatchString(text) {
		return setting{unknown: cmp.Or(unknown, "the value is computed by arithmetic in the container's command")}
	}
	total := 0
	for _, term := range terms().FindAllStringSubmatch(text, -1) {
		v := s.lookup(term[2])
		number, err := strconv.Atoi(cmp.Or(v.value, term[2]))
		if err != nil {
			return setting{unknown: cmp.Or(unknown, v.unknown, "the value is computed by arithmetic in "+
				"the container's command")}
		}
		if term[1] == "-" {
			number = -number
		}
		total += number
	}
	return setting{value: strconv.Itoa(total), unknown: unknown}
}
