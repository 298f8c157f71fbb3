package manifest

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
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

	health        healthCheck
	hasExtraHosts bool // its /etc/hosts has additional entries

	// composeFile returns the file that Compose mounts at a path, or nil. It is nil outside of Compose.
	composeFile func(path string) *node

	// startsDirectly is true if the container runs kafka-server-start and no unknown program before it.
	startsDirectly bool

	image   image
	family  *family
	known   bool // the image is one of the family, which is only guessed otherwise
	certain bool // its tag says which release it is: a number, or latest
}

// readContainer puts a container of a supported form, or why it cannot be checked, in the result.
func (t *tree) readContainer(r *Result, c container) {
	c.image = parseImage(c.Image)
	c.family, c.known = familyOf(c.image, c.env)
	if r.Err != nil {
		return
	}
	tooOld := false
	if c.known {
		c.Release, tooOld = c.family.releaseOf(c.image.tag)
		c.Patch = release.PatchOf(c.image.tag)
		c.certain = c.Release != nil || c.image.tag == "latest" || c.image.tag == ""
	}

	cmd := c.interpret(r, c.startsKafka)
	switch {
	case len(cmd.starts) > 0 && len(r.Nodes) >= maxNodes:
		r.Err = errTooLarge
	case t.addServer(r, c, cmd, tooOld):
	case c.family == nil:
		if len(cmd.starts) > 1 {
			r.leaveOut(c.Name, "the arguments of kafka-server-start depend on a condition in the container; %s",
				checkGeneratedFile)
		} else if cmd.err != nil && (slices.ContainsFunc(c.words(), mentionsServerStart) ||
			cmd.mentions(mentionsServerStart)) {
			r.leaveOut(c.Name, "%s; %s", cmd.err, checkGeneratedFile)
		}
	case c.known && c.pod != nil && (t.addPrepared(r, c, cmd) || c.mounted()):
	case c.known && c.lost == nil && !c.mayStartKafka(cmd): // a tool run from the image of Kafka
		if c.running && isKRaft(c.env) {
			r.leaveOut(c.Name, "the container uses an unknown start script")
		} else if script := cmd.unknownStartScript(); script != "" && isKRaft(c.env) {
			r.leaveOut(c.Name, "the start script %s is not in the given files; %s", script, checkGeneratedFile)
		}
	case len(c.env) > maxVariables || len(r.Nodes) == maxNodes:
		r.Err = errTooLarge
	default:
		t.translate(r, &c, cmd, tooOld)
	}
}

// translate makes a node of a container whose properties come from its variables.
func (t *tree) translate(r *Result, c *container, cmd *command, tooOld bool) {
	f := c.family
	change := c.applyCommand(cmd)
	c.applyLocalDefaults()
	props := f.translate(c.env, c.imagePlace)
	if !c.known && props.get("log.dirs").place == c.imagePlace { // not from a variable
		props.remove("log.dirs")
	}
	if len(props) == 0 && f.shipped != "" && c.known && c.missing == "" && change == "" && c.configMount() == nil {
		props = shipped(f.shipped, c.imagePlace)
	}
	if len(props) == 0 {
		if c.missing != "" && c.known {
			r.leaveOut(c.Name, "%s", c.missing)
		} else if change != "" && c.known && c.configMount() == nil {
			r.leaveOut(c.Name, "%s", c.undecided(props, tooOld, change))
		}
		return // it has a server.properties of its own, which is checked as the file it is
	}
	if !c.certain && props.has("zookeeper.connect") && !props.has("process.roles") {
		c.Release = new(release.V3_9) // the last that has ZooKeeper
	}
	if mount := c.configMount(); mount != nil && strings.HasPrefix(mount.source, ".") && !tooOld && change == "" {
		r.addMounted(c.Name, mount.source)
		return
	}
	if why := c.undecided(props, tooOld, change); why != "" {
		r.leaveOut(c.Name, "%s", why)
		return
	}
	if !c.known {
		c.assumeFamily()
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
	} else {
		c.checkExplicitHeap()
	}
	title := c.Name
	if c.Image != "" {
		title += " (" + c.Image + ")"
	}
	c.write(title, c.place, props, r)
	t.finish(r, c)
}

// finish checks the storage of a container whose configuration is known, and adds its node.
func (t *tree) finish(r *Result, c *container) {
	c.deploy()
	switch {
	case c.pod != nil:
		c.pod.checkOwner(c)
		if c.known {
			c.pod.replaced(c)
		}
	case c.known:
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
func (c *container) undecided(props settings, tooOld bool, change string) string {
	mount, roles := c.configMount(), props.get("process.roles")
	missing := slices.IndexFunc(c.family.filledIn, func(key string) bool { return !props.has(key) })
	switch {
	case tooOld && props.has("process.roles"):
		return fmt.Sprintf("%s is older than Kafka %s, the first version with production-ready "+
			"KRaft", c.Image, release.Oldest())
	case tooOld:
		return fmt.Sprintf("%s is older than Kafka %s and uses ZooKeeper", c.Image, release.Oldest())
	case change != "":
		return "the container's command modifies the configuration (" + change + "); " + checkGeneratedFile
	case c.missing != "":
		return c.missing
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
