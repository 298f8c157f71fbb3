package manifest

import (
	"bytes"
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// setting is a variable of a container's environment, or a line of server.properties on its way.
type setting struct {
	name, value string
	place       finding.Place
	// unknown says why the value cannot be known from the file; empty when it can. Then value is the end of a name that may stand in for it
	// where a host is wanted.
	unknown string
}

type settings []setting

// maxVariables is far above any container's environment. One more means that there are too many.
const maxVariables = 1000

func (s *settings) set(add setting) {
	if i := s.index(add.name); i >= 0 {
		(*s)[i] = add
	} else if len(*s) <= maxVariables {
		*s = append(*s, add)
	}
}

func (s *settings) setDefault(add setting) {
	if !s.has(add.name) {
		*s = append(*s, add)
	}
}

func (s *settings) remove(name string) {
	*s = slices.DeleteFunc(*s, func(v setting) bool { return v.name == name })
}

func (s settings) index(name string) int {
	return slices.IndexFunc(s, func(v setting) bool { return v.name == name })
}

func (s settings) has(name string) bool { return s.index(name) >= 0 }

// get returns the setting of a name; the zero one when there is none.
func (s settings) get(name string) setting {
	if i := s.index(name); i >= 0 {
		return s[i]
	}
	return setting{}
}

func (s settings) value(name string) string { return s.get(name).value }
func (s settings) isSet(name string) bool   { return s.value(name) != "" || s.get(name).unknown != "" }

// write begins a node's text with a title, and adds the properties.
func (n *Node) write(title string, at finding.Place, props settings, r *Result) {
	for i, p := range props {
		if p.unknown == "" {
			continue
		}
		props[i].value = unknownValue
		n.markUnknown(p, r)
	}
	n.Text = []byte("# " + strings.NewReplacer("\n", " ", "\r", " ").Replace(title) + "\n")
	n.Lines = append(n.Lines, at)
	for _, p := range props {
		n.append(p)
	}
}

// markUnknown records that the value of a property is not in the files.
func (n *Node) markUnknown(p setting, r *Result) {
	n.Unknown = append(n.Unknown, p.name)

	// Few rules read passwords or the keys of plugins, so these are not worth a note.
	if def, known := release.LookupConfigKey(n.rules(), p.name); known && def.Type != release.TypePassword {
		r.Unknown = append(r.Unknown, finding.Skipped{File: r.File, What: p.name + " of " + n.Name, Because: p.unknown})
	}
}

// append adds a property behind a text, where it wins. An embedded line end makes two lines of a value, as it does in the container.
func (n *Node) append(p setting) {
	if !bytes.HasSuffix(n.Text, []byte("\n")) {
		n.Text = append(n.Text, '\n')
	}
	n.Lines = n.Lines[:min(len(n.Lines), bytes.Count(n.Text, []byte("\n")))] // an empty one may stand behind the last
	line := p.name + "=" + strings.TrimSuffix(p.value, "\n") + "\n"
	n.Text = append(n.Text, line...)
	for range java.Lines([]byte(line)) {
		n.Lines = append(n.Lines, p.place)
	}
}

// mask hides secrets in all excerpts of a node: several variables may stand on one line of the file.
func (n *Node) mask() {
	secrets := n.secrets
	lines := java.Lines(n.Text)
	fragments := config.SecretFragments(n.Text)
	for i, l := range lines {
		if fragments[i+1] && i < len(n.Lines) {
			n.Lines[i].Excerpt = ""
		}
		value := string(l.Value())
		if l.Comment || value == "" || i >= len(n.Lines) {
			continue
		}
		if excerpt := &n.Lines[i].Excerpt; release.Sensitive(l.Key) {
			if !strings.Contains(*excerpt, value) { // written with escapes, or on other lines
				*excerpt = ""
			}
			*excerpt = strings.ReplaceAll(*excerpt, value, release.Redacted)
		}
		if release.LooksSecret(l.Key) {
			secrets = append(secrets, value)
		}
	}

	// Several overrides can share a line, which must then be hidden for all of them.
	type fileLine struct {
		file string
		line int
	}
	hiddenLines := map[fileLine]bool{}
	for _, p := range n.Lines {
		if p.Excerpt == "" {
			hiddenLines[fileLine{p.File, p.Line}] = true
		}
	}
	hide := func(p *finding.Place) {
		if hiddenLines[fileLine{p.File, p.Line}] {
			p.Excerpt = ""
		}
		for _, secret := range secrets {
			if len(secret) >= 4 { // a shorter one is masked on its own line only
				p.Excerpt = strings.ReplaceAll(p.Excerpt, secret, release.Redacted)
			}
		}
	}
	hide(&n.ClusterIDPlace)
	for i := range n.Lines {
		hide(&n.Lines[i])
	}
	for i := range n.Faults {
		hide(&n.Faults[i].Place)
	}
}

// goneImage is the name that Bitnami has given up on Docker Hub.
var goneImage = text.LazyRegexp(`^((index\.|registry-1\.)?docker\.io/)?bitnami/kafka$`)

// check finds what is wrong with a container of a known image although its properties may be right.
func (c *container) check(props settings) {
	if goneImage().MatchString(c.image.name) {
		c.fault(ImageGone, "image", c.imagePlace, "image "+c.Image+" is no longer available on Docker Hub",
			"Use "+strings.Replace(c.Image, "bitnami/", "bitnamilegacy/",
				1)+" as a temporary replacement (it receives no updates), or switch to another image.")
	}
	kafka4 := c.certain && c.rules() >= release.V4_0
	if kafka4 && props.has("zookeeper.connect") && !props.has("process.roles") {
		c.fault(ZooKeeperGone, "zookeeper.connect", props.get("zookeeper.connect").place,
			c.Image+" runs Kafka 4, which does not support zookeeper.connect",
			"Pin "+c.image.name+":"+c.family.lastZooKeeper+" to stay with ZooKeeper, or configure the node for KRaft.")
		c.Hopeless = true
		return
	}
	if c.lost != nil {
		c.fault(ContainerExits, "command", c.lost.place,
			"the container will exit because its start script "+c.lost.source+" does not exist",
			"Create the script or correct its path. Docker mounts an empty directory in place of a missing file.")
		c.Hopeless = true
		return
	}
	c.blocked()
	c.tooLarge()
	if !c.image.is("apache/kafka-native") {
		c.refusedByJava(kafka4)
	}
	for _, p := range props {
		_, read := release.LookupConfigKey(c.rules(), p.name)
		if read && strings.HasPrefix(p.value, "io.confluent.") && !c.image.is("confluentinc/cp-server") && !c.env.isSet("CLASSPATH") {
			c.fault(ContainerExits, p.name, p.place, "image "+c.image.name+" does not contain the class "+p.value,
				"Remove "+p.name+", or use the image confluentinc/cp-server, which contains the class.")
		}
	}
	if !c.scripted && len(c.family.requires) > 0 {
		c.refusedByScript()
		c.checkEmptyClusterID()
	}
	if _, err := clusterid.Parse(c.ClusterID); err != nil && c.ClusterID != "" && c.certain && release.FormatsByName.Contains(c.rules()) {
		c.fault(ClusterIDRefused, "cluster.id", c.ClusterIDPlace,
			fmt.Sprintf("Kafka %s requires cluster.id to be a UUID, but it is %q", c.rules(), c.ClusterID),
			"Generate a cluster ID with kraftctl random-uuid.")
	}
}

var (
	kafkaTool = text.LazyRegexp(`kafka-[a-z][a-z-]*(\.sh)?(\s|$)`)
	agentPort = text.LazyRegexp(`-javaagent:\S*=\S*\d|jmxremote\.port=\d`)
)

// blocked finds a health check that cannot succeed: what gives Kafka a port of its own for metrics holds for its tools in the container, too.
func (c *container) blocked() {
	command := strings.Join(c.probe, " ")
	tool := strings.TrimSpace(kafkaTool().FindString(command))
	for _, name := range []string{"JMX_PORT", "KAFKA_OPTS", "KAFKA_JMX_OPTS"} {
		v := c.env.get(name)
		if tool != "" && v.value != "" && !strings.Contains(command, name) && (name == "JMX_PORT" || agentPort().MatchString(v.value)) {
			c.fault(NeverReady, name, v.place,
				fmt.Sprintf("%s will never become healthy because %s makes %s bind a port that Kafka uses", c.Name,
					name, tool),
				fmt.Sprintf("Unset the variable in the health check: env -u %s %s", name, tool))
			return
		}
	}
}

// size is a number of bytes as Kubernetes, Compose or Java has it.
var (
	size     = text.LazyRegexp(`^(\d{1,15}(?:\.\d+)?)([kmgt]?)(i?)b?$`)
	heapSize = text.LazyRegexp(`(?s).*-Xmx(\d+[kKmMgG]?)`) // Java uses the last one
)

// bytesOf returns a size in bytes; 0 for anything else.
func bytesOf(text string) int {
	parts := size().FindStringSubmatch(strings.ToLower(text))
	if parts == nil {
		return 0
	}
	number, _ := strconv.ParseFloat(parts[1], 64) // the pattern matches only numbers
	exponent := 10 * (strings.Index("kmgt", parts[2]) + len(parts[2]))
	return int(min(math.Ldexp(number, exponent), math.MaxInt/2))
}

// checkExplicitHeap checks the heap of an unknown image. Kafka's own start script reads
// KAFKA_HEAP_OPTS in any image, but the image may have a different default.
func (c *container) checkExplicitHeap() {
	if c.env.isSet("KAFKA_HEAP_OPTS") {
		c.tooLarge()
	}
}

// tooLarge finds a heap that does not fit into the memory of the container. Without KAFKA_HEAP_OPTS, Kafka's start script takes 1 GiB.
func (c *container) tooLarge() {
	options := cmp.Or(c.env.get("KAFKA_HEAP_OPTS"), setting{value: "-Xmx1G"})
	heap, limit := heapSize().FindStringSubmatch(options.value), bytesOf(c.memory.text())
	if heap != nil && limit != 0 && limit <= bytesOf(heap[1]) {
		c.fault(HeapTooLarge, "KAFKA_HEAP_OPTS", c.memory.Place,
			fmt.Sprintf("the JVM heap can grow to %s, but the container's memory limit is %s", heap[1], c.memory.value),
			"Set the heap in KAFKA_HEAP_OPTS to half of the memory limit (-Xmx512m -Xms512m for 1Gi), or "+
				"raise the limit.")
	}
}

var (
	// forJava are the variables whose words Kafka's start script gives to Java.
	forJava = []string{"KAFKA_HEAP_OPTS", "KAFKA_JVM_PERFORMANCE_OPTS", "KAFKA_GC_LOG_OPTS", "KAFKA_JMX_OPTS", "KAFKA_LOG4J_OPTS", "KAFKA_OPTS"}
	// goneFromJava are options that Java 17 does not have, the oldest that runs Kafka 4.
	goneFromJava = text.LazyRegexp(`-XX:[+-]?(UseConcMarkSweepGC|UseParNewGC|\w*CMS\w*|PrintGC(Date|Time)Stamps|PrintGCApplicationStoppedTime|PrintGCCause|PrintHeapAtGC|` +
		`PrintTenuringDistribution|PrintAdaptiveSizePolicy|UseGCLogFileRotation|NumberOfGCLogFiles|GCLogFileSize|(Max)?PermSize|AggressiveOpts|UseCGroupMemoryLimitForHeap)\b`)
)

// javaOptions returns what the variables of a container give to Java. An unknown one is a reference.
func (c *container) javaOptions() string {
	return strings.Join(text.Each(forJava, func(name string) string {
		if c.env.get(name).unknown != "" {
			return "${" + name + "}"
		}
		return c.env.value(name)
	}), " ")
}

// refusedByJava finds words with which Java does not start Kafka.
func (c *container) refusedByJava(kafka4 bool) {
	for _, name := range forJava {
		v := c.env.get(name)
		switch gone := goneFromJava().FindString(v.value); {
		case strings.IndexAny(v.value, `"'`) == 0:
			c.fault(ContainerExits, name, v.place,
				"Java will not start because the value of "+name+" contains literal quotes",
				"Remove the quotes, or quote the whole entry: - \""+name+"=...\".")
			return
		case gone != "" && kafka4 && !strings.Contains(v.value, "-XX:+IgnoreUnrecognizedVMOptions"):
			c.fault(ContainerExits, name, v.place, "Kafka 4 requires Java 17 or later, which will not start with "+gone,
				"Remove "+gone+" from "+name+". To configure GC logging, use -Xlog:gc*.")
			return
		}
	}
}

// requirement is what a start script asks of a variable.
type requirement struct {
	variable  string
	forbidden bool                       // the variable must not be there, rather than that it must
	releases  func(release.Release) bool // those whose images ask for it; nil for all
	when      func(e settings) bool      // it is asked only then; nil for always
	fix       string                     // says what to do
}

func isKRaft(e settings) bool      { return e.isSet("KAFKA_PROCESS_ROLES") }
func isController(e settings) bool { return e.value("KAFKA_PROCESS_ROLES") == "controller" }
func isDynamic(e settings) bool {
	return strings.Contains(e.value("KAFKA_PROCESS_ROLES"), "controller") && e.isSet("KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS")
}
func serves(e settings) bool { return !isController(e) }

func advertisesSSL(e settings) bool {
	return strings.Contains(e.value("KAFKA_ADVERTISED_LISTENERS"), "SSL://")
}

func advertisesSASL(e settings) bool {
	return saslListener().MatchString(e.value("KAFKA_ADVERTISED_LISTENERS"))
}

func wantsClients(e settings) bool {
	auth := e.value("KAFKA_SSL_CLIENT_AUTH")
	return advertisesSSL(e) && (strings.Contains(auth, "required") || strings.Contains(auth, "requested"))
}

// refusedByScript finds the variables for which the start script of an image exits.
func (c *container) refusedByScript() {
	if v := c.env.get("KAFKA_CFG_PROCESS_ROLES"); v.name != "" && !isKRaft(c.env) && !c.env.isSet("KAFKA_ZOOKEEPER_CONNECT") {
		c.fault(ContainerExits, v.name, v.place,
			"image "+c.image.name+" does not support Bitnami's KAFKA_CFG_ variables",
			"Replace the prefix KAFKA_CFG_ with KAFKA_ in "+v.name+" and similar variables.")
		c.Hopeless = true
		return
	}
	const exits = "the container will exit because "
	for _, q := range c.family.requires {
		switch name := q.variable; {
		case q.when != nil && !q.when(c.env), q.releases != nil && !(c.certain && q.releases(c.rules())):
		case !q.forbidden && !c.env.isSet(name):
			c.fault(ContainerExits, name, c.place, exits+c.image.name+" requires "+name, q.fix)
		case q.forbidden && c.env.isSet(name):
			c.fault(ContainerExits, name, c.env.get(name).place, exits+c.image.name+" does not allow "+name, q.fix)
		case q.forbidden && c.injected.has(name) && !c.env.has(name):
			c.fault(ContainerExits, name, c.place,
				fmt.Sprintf(exits+"Kubernetes sets %s for Service %s, which %s does not allow", name,
					c.injected.value(name), c.image.name),
				"Set enableServiceLinks: false in the pod's spec, or rename the Service.")
		}
	}
}
