package manifest

import (
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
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
	// unexpanded are the references that Kubernetes leaves in env.
	unexpanded []unexpandedReference

	entrypoint []string // replaces the image's ENTRYPOINT unless nil
	command    []string // replaces the image's CMD unless nil
	user       string   // replaces the image's user unless empty
	hostname   string   // empty if not known before the container runs
	mounts     []mount
	memory     *node // the memory limit, or nil
	isRunning  bool  // the container already exists, as reported by docker inspect

	// missingScript is the mount of the start script if its source file does not exist.
	missingScript *mount
	// hasUnknownLayout is true if the directories may differ from those of the image and mounts.
	hasUnknownLayout bool
	// services are all services of the container's Compose project.
	services []service

	probe  []string // the words of the commands in health checks and probes
	health healthCheck

	// hasExtraGroups is true if the user has supplementary groups.
	hasExtraGroups bool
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
	isReleaseCertain bool    // the tag is a supported version, or the image is the latest one
	// hasCustomScript is true if the command does more than run the image's start script.
	hasCustomScript bool
	// startsDirectly is true if the container runs kafka-server-start and no unknown
	// program before it.
	startsDirectly bool
}

// readContainer adds the Kafka node of a container to r, or the reason why the node cannot
// be checked. It adds nothing if the container does not run Kafka.
func (w *workspace) readContainer(r *Result, c container) {
	if r.Err != nil {
		return
	}

	c.identifyImage()
	if c.PrecedesOldestRelease {
		c.addOutdated(r)
	}
	c.Templates = templatesOf(c.env)
	cmd := c.interpret(r, c.startsKafka)

	// The command may pass a file to kafka-server-start, which works with any image.
	if w.tryAddServer(r, c, cmd) || w.tryAddHostFileServer(r, c, cmd) {
		return
	}
	if c.family == nil {
		c.reportUnclearServerStart(r, cmd)
		return
	}

	// Kafka's images are also used to run tools, which are not nodes. A node whose start
	// script does not exist is kept, so that the missing script is reported.
	mayBeTool := c.hasKnownImage && c.missingScript == nil
	if mayBeTool && !c.mayStartKafka(cmd) {
		c.reportUnknownStartScript(r, cmd)
		return
	}

	if len(c.env) > maxVariables {
		r.Err = errTooLarge
		return
	}
	w.addFromImage(r, &c, cmd)
}

// identifyImage derives the family and the Kafka release from the container's image.
func (c *container) identifyImage() {
	c.image = parseImage(c.Image)
	c.VersionPlace = c.imagePlace
	c.family, c.hasKnownImage = familyOf(c.image, c.env)
	if !c.hasKnownImage {
		return
	}
	c.Release, c.PrecedesOldestRelease = c.family.releaseOf(c.image.tag)
	c.Patch = release.PatchOf(c.image.tag)

	// A digest pins whichever version was the latest at some time.
	isLatest := (c.image.tag == "latest" || c.image.tag == "") && !c.image.hasDigest
	c.isReleaseCertain = c.Release != nil || isLatest
}

// addOutdated records a node that is too old to be checked, because it may be the base of an upgrade.
func (c *container) addOutdated(r *Result) {
	mode := "process.roles=" + unknownValue
	if !isKRaft(c.env) {
		if !c.env.isSet(VariableName(c.family.prefix, "zookeeper.connect")) {
			return // the container runs a tool
		}
		mode = "zookeeper.connect=" + unknownValue
	}

	n := c.Node
	n.Text = []byte(mode + "\n")
	n.Lines = []finding.Place{{File: c.place.File, Line: c.place.Line}}
	n.HasPersistentMount = c.hasPersistentMount()
	r.Outdated = append(r.Outdated, n)
}

// reportUnclearServerStart leaves out a container that appears to run kafka-server-start
// in a way that could not be followed.
func (c *container) reportUnclearServerStart(r *Result, cmd *command) {
	if len(cmd.starts) > 1 {
		r.leaveOutBecause(c.Name,
			needsGeneratedFile("the arguments of kafka-server-start depend on a condition in the container"))
		return
	}
	if cmd.err == nil {
		return
	}
	if slices.ContainsFunc(c.words(), mentionsServerStart) || cmd.mentions(mentionsServerStart) {
		r.leaveOutBecause(c.Name, needsGeneratedFile("%s", cmd.err))
	}
}

// reportUnknownStartScript leaves out a container that has the variables of a KRaft node
// but runs a script whose content is not available.
func (c *container) reportUnknownStartScript(r *Result, cmd *command) {
	if !isKRaft(c.env) {
		return
	}
	if c.isRunning {
		script := strings.TrimSpace("start script " + cmd.unknownStartScript()) // the name may be empty
		r.leaveOutBecause(c.Name, needsGeneratedFile("kraftctl cannot read the container's %s", script))
	} else if script := cmd.unknownStartScript(); script != "" {
		r.leaveOutBecause(c.Name, needsGeneratedFile("the start script %s is not in the given files", script))
	}
}

// addNode checks how a container with a known configuration is deployed, and adds its node
// to r.
func (w *workspace) addNode(r *Result, c *container) {
	node := c.checkDeployment()
	w.checkWritable(c, node)
	if node.IsSet("process.roles") {
		c.checkGeneratedClusterID()
	}
	c.checkEnsureVersions(r, node)
	if c.pod != nil && c.hasKnownImage {
		c.pod.checkRollingUpdate(c)
	}

	for _, variable := range c.env {
		if release.LooksSecret(variable.name) {
			c.secrets = append(c.secrets, variable.value)
		}
	}
	r.addNode(c.Node)
}

// checkDeployment compares the container's properties with the way it is deployed. It
// records the JVM options and storage, and reports faults of health checks and
// volumes. It returns the parsed properties.
func (c *container) checkDeployment() *config.Node {
	verdict := config.Check(c.Text, config.Options{Release: c.effectiveRelease(), Unknown: c.Unknown})
	node := verdict.Node
	c.checkReferences(verdict.Problems)
	c.BlockedProbe = c.findBlockedProbe(node)
	c.JavaOptions = c.javaOptions()
	c.HasNoJAASFile = c.hasNoJAASFile()
	c.checkProbeBootstrapPort(node)
	c.checkHealth(node)
	c.checkStorage(node)
	return node
}

// words returns the entry point followed by the command.
func (c *container) words() []string {
	return slices.Concat(c.entrypoint, c.command)
}

// commandLine returns the entry point and the command as one string, without quoting.
func (c *container) commandLine() string {
	return strings.Join(c.words(), " ")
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
