package manifest

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// container describes a container independently of the file format that defines it. The
// reader of each format fills it in, and readContainer completes the embedded Node.
type container struct {
	Node
	place      finding.Place // the definition of the container
	imagePlace finding.Place // the reference to the image

	env settings
	// serviceLinks are the variables that Kubernetes adds for Services. The value of each
	// is the name of the Service.
	serviceLinks settings
	// whyEnvIncomplete explains which part of the environment is not in the files. It is
	// empty if env is complete.
	whyEnvIncomplete string

	entrypoint []string // replaces the image's ENTRYPOINT unless nil
	command    []string // replaces the image's CMD unless nil
	user       string   // replaces the image's user unless empty
	hostname   string   // empty if not known before the container runs
	mounts     []mount
	memory     *node // the memory limit, or nil
	isRunning  bool  // the container already exists, as reported by docker inspect

	// missingScript is the mount of the start script if its source file does not exist.
	missingScript *mount
	// hasCustomScript is true if the command does more than run the image's start script.
	hasCustomScript bool
	// startsDirectly is true if the container runs kafka-server-start and no unknown
	// program before it.
	startsDirectly bool

	probe  []string // the words of the commands in health checks and probes
	health healthCheck

	// whyUnresolvable returns why the container cannot resolve a voter's host, or "" if it
	// may. It is nil outside of Compose.
	whyUnresolvable func(config.Voter) string
	// hasExtraHosts is true if the container's /etc/hosts has additional entries.
	hasExtraHosts bool
	// composeFile returns the file that Compose mounts at a path, or nil. It is nil outside
	// of Compose.
	composeFile func(path string) *node

	pod  *pod  // nil outside of Kubernetes
	spec *node // the container's entry in the pod specification

	// The remaining fields are set by readContainer.
	image            image
	family           *family // nil if the container is not configured like a known image
	hasKnownImage    bool    // the image belongs to family; otherwise the family is a guess
	isReleaseCertain bool    // the tag is a supported version, "latest" or absent
	isTooOld         bool    // the tag is a version before the oldest supported Kafka release
}

// readContainer adds the Kafka node of a container to r, or the reason why the node cannot
// be checked. It adds nothing if the container does not run Kafka.
func (t *tree) readContainer(r *Result, c container) {
	if r.Err != nil {
		return
	}

	c.identifyImage()
	cmd := c.interpret(r, c.startsKafka)
	if len(cmd.starts) > 0 && len(r.Nodes) >= maxNodes {
		r.Err = errTooLarge
		return
	}

	// A configuration file takes precedence over variables. The command may name the file,
	// an init container may prepare it, or a ConfigMap may provide it.
	if t.addServer(r, c, cmd) {
		return
	}
	if c.family == nil {
		c.reportUnclearServerStart(r, cmd)
		return
	}
	if c.hasKnownImage && c.pod != nil {
		if t.addPrepared(r, c, cmd) {
			return
		}
		if c.addFromConfigMap() {
			return
		}
	}

	// Kafka's images are also used to run tools.
	if c.hasKnownImage && c.missingScript == nil && !c.mayStartKafka(cmd) {
		c.reportUnknownStartScript(r, cmd)
		return
	}
	if len(c.env) > maxVariables || len(r.Nodes) >= maxNodes {
		r.Err = errTooLarge
		return
	}
	t.addFromVariables(r, &c, cmd)
}

// identifyImage derives the family and the Kafka release from the container's image.
func (c *container) identifyImage() {
	c.image = parseImage(c.Image)
	c.family, c.hasKnownImage = familyOf(c.image, c.env)
	if !c.hasKnownImage {
		return
	}
	c.Release, c.isTooOld = c.family.releaseOf(c.image.tag)
	c.Patch = release.PatchOf(c.image.tag)
	c.isReleaseCertain = c.Release != nil || c.image.tag == "latest" || c.image.tag == ""
}

// reportUnclearServerStart leaves out a container that appears to run kafka-server-start
// in a way that could not be followed.
func (c *container) reportUnclearServerStart(r *Result, cmd *command) {
	if len(cmd.starts) > 1 {
		r.leaveOut(c.Name, "the arguments of kafka-server-start depend on a condition in the container; %s",
			checkGeneratedFile)
		return
	}
	if cmd.err == nil {
		return
	}
	if slices.ContainsFunc(c.words(), mentionsServerStart) || cmd.mentions(mentionsServerStart) {
		r.leaveOut(c.Name, "%s; %s", cmd.err, checkGeneratedFile)
	}
}

// reportUnknownStartScript leaves out a container that has the variables of a KRaft node
// but runs a script whose content is not available.
func (c *container) reportUnknownStartScript(r *Result, cmd *command) {
	if !isKRaft(c.env) {
		return
	}
	if c.isRunning {
		r.leaveOut(c.Name, "the container uses an unknown start script")
	} else if script := cmd.unknownStartScript(); script != "" {
		r.leaveOut(c.Name, "the start script %s is not in the given files; %s", script, checkGeneratedFile)
	}
}

// addFromVariables adds the node of a container whose image derives the properties from
// variables, or the reason why the node cannot be checked.
func (t *tree) addFromVariables(r *Result, c *container, cmd *command) {
	change := c.applyCommand(cmd)
	c.applyLocalDefaults()
	configMount := c.configMount()

	props := c.family.translate(c.env, c.imagePlace)
	if !c.hasKnownImage && props.get("log.dirs").place == c.imagePlace {
		// An unknown image need not share the family's default directory.
		props.remove("log.dirs")
	}
	isUnmodified := c.whyEnvIncomplete == "" && change == "" && configMount == nil
	usesDefaultFile := c.hasKnownImage && isUnmodified && c.family.defaultFile != ""
	if len(props) == 0 && usesDefaultFile {
		props = shippedProperties(c.family.defaultFile, c.imagePlace)
	}

	// A container without properties normally has its own server.properties, which is
	// checked as a separate file.
	if len(props) == 0 {
		if c.hasKnownImage && c.whyEnvIncomplete != "" {
			r.leaveOut(c.Name, "%s", c.whyEnvIncomplete)
		} else if c.hasKnownImage && change != "" && configMount == nil {
			r.leaveOut(c.Name, "%s", c.whyConfigUnknown(props, change))
		}
		return
	}

	if !c.isReleaseCertain && usesZooKeeperOnly(props) {
		c.Release = new(release.V3_9) // the last release that supports ZooKeeper
	}
	mountsHostFile := configMount != nil && configMount.isRelativeBind()
	if mountsHostFile && !c.isTooOld && change == "" {
		r.addMounted(c.Name, configMount.source)
		return
	}
	if reason := c.whyConfigUnknown(props, change); reason != "" {
		r.leaveOut(c.Name, "%s", reason)
		return
	}
	t.addWithProperties(r, c, props)
}

// addWithProperties checks a container whose variables translate to props, and adds its node.
func (t *tree) addWithProperties(r *Result, c *container, props settings) {
	if c.image.is("confluentinc/cp-server") {
		c.Extensions = []string{"confluent."}
	}
	c.Resolved = t.resolved
	c.Prefix = c.family.prefix
	c.readClusterID()

	if c.hasKnownImage {
		c.checkKnownImage(props)
	} else {
		c.assumeFamily()
		if c.Image != "" {
			r.addNote("unknown image %s; assuming that it uses the same environment variables as %s",
				c.Image, c.family.names[0])
		}
		c.checkExplicitHeap()
	}

	title := c.Name
	if c.Image != "" {
		title += " (" + c.Image + ")"
	}
	c.writeProperties(title, c.place, props, r)
	t.finish(r, c)
}

// finish checks the storage of a container whose configuration is known, and adds its node.
func (t *tree) finish(r *Result, c *container) {
	c.checkDeployment()
	switch {
	case c.pod != nil:
		c.pod.checkOwner(c)
		if c.hasKnownImage {
			c.pod.checkRollingUpdate(c)
		}
	case c.hasKnownImage:
		t.checkBindMountOwners(c)
	}

	for _, variable := range c.env {
		if release.LooksSecret(variable.name) {
			c.secrets = append(c.secrets, variable.value)
		}
	}
	r.Nodes = append(r.Nodes, c.Node)
}

// whyConfigUnknown returns why props may differ from the configuration that the node runs
// with, or "" if they are reliable. The change describes how the container's command
// modifies the configuration, and is empty if it does not.
func (c *container) whyConfigUnknown(props settings, change string) string {
	configMount := c.configMount()
	roles := props.get("process.roles")
	unsetKey, hasUnsetKey := sliceutil.Find(c.family.generatedKeys, func(key string) bool { return !props.has(key) })

	switch {
	case c.isTooOld && props.has("process.roles"):
		return fmt.Sprintf("%s is older than Kafka %s, the first version with production-ready KRaft",
			c.Image, release.Oldest())
	case c.isTooOld:
		return fmt.Sprintf("%s is older than Kafka %s and uses ZooKeeper", c.Image, release.Oldest())
	case change != "":
		return "the container's command modifies the configuration (" + change + "); " + checkGeneratedFile
	case c.whyEnvIncomplete != "":
		return c.whyEnvIncomplete
	case configMount != nil:
		return "a server.properties may be mounted at " + configMount.target
	case hasUnsetKey && c.effectiveRelease() < release.V3_5:
		return "images older than Kafka 3.5 generate " + unsetKey
	case roles.unknown != "":
		return "process.roles is unknown because " + roles.unknown
	}
	return ""
}

// readClusterID records the cluster ID with which the image formats the storage.
func (c *container) readClusterID() {
	f := c.family
	for _, name := range f.clusterIDVariables {
		variable := c.env.get(name)
		if variable.value == "" {
			continue
		}
		if variable.unknown == "" {
			c.ClusterID = variable.value
			c.ClusterIDPlace = variable.place
		}
		return
	}

	if c.hasKnownImage {
		c.ClusterID = f.defaultClusterID
		c.ClusterIDPlace = c.imagePlace

		// Without a default ID, only an image that requires no variables generates an ID.
		generatesID := f.defaultClusterID == "" && len(f.requirements) == 0
		c.GeneratesClusterID = generatesID && !slices.ContainsFunc(f.clusterIDVariables, c.env.isSet)
	}
}

// words returns the entry point followed by the command.
func (c *container) words() []string {
	return slices.Concat(c.entrypoint, c.command)
}

// setMount adds a mount, or replaces the mount with the same target.
func (c *container) setMount(m mount) {
	m.target = strings.TrimSpace(m.target)
	if m.target != "/" {
		m.target = strings.TrimSuffix(m.target, "/")
	}

	i := slices.IndexFunc(c.mounts, func(other mount) bool { return other.target == m.target })
	if i >= 0 {
		c.mounts[i] = m
	} else {
		c.mounts = append(c.mounts, m)
	}
}
