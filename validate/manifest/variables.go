package manifest

// This file adds the nodes whose image derives server.properties from environment variables
// and a mounted file.

import (
	"fmt"
	"path"
	"slices"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// addFromImage adds the node of a container whose image derives the properties from
// variables and a mounted file, or the reason why the node cannot be checked.
//
// In this file, commandChange describes how the container's command may modify the
// configuration in a way that cannot be followed. It is empty if there is no such change.
func (w *workspace) addFromImage(r *Result, c *container, cmd *command) {
	commandChange := c.applyCommand(cmd)
	w.markSubstitutedVariables(c)
	c.applyLocalDefaults()

	file, err := w.findConfigFile(c, cmd)
	if err != nil {
		r.leaveOutBecause(c.Name, needsGeneratedFile("%s", err))
		return
	}
	config := c.deriveConfig(file, cmd, commandChange)
	if config.isEmpty() && c.ignoredConfigMount() == nil {
		if why := c.whyNoProperties(commandChange); why.reason != "" {
			r.leaveOutBecause(c.Name, why)
		}
		return
	}
	props := config.effective()
	if !c.isReleaseCertain && usesZooKeeperOnly(props) {
		c.Release = new(release.V3_9) // the last release that supports ZooKeeper
	}

	if config.file != nil && commandChange == "" && !c.PrecedesOldestRelease {
		w.addWithFile(r, c, config)
		return
	}

	// A file of the host that could not be combined with the variables can be checked by itself,
	// provided that the release is supported and that the command leaves the file unchanged.
	configMount := c.configMount()
	mountsHostFile := configMount != nil && configMount.isRelativeBind()
	if mountsHostFile && !c.PrecedesOldestRelease && commandChange == "" {
		doubt := c.whyMountMayChange()
		if doubt == "" && c.family.fileUse == extendsFile {
			doubt = "the image also generates settings from variables"
		}
		r.addMounted(c.Name, configMount.source, doubt)
		return
	}

	if why := c.whyConfigUnknown(props, commandChange); why.reason != "" {
		r.leaveOutBecause(c.Name, why)
		return
	}
	w.skipIgnoredConfigMaps(c)
	c.readClusterID()
	w.addWithConfig(r, c, config)
}

// deriveConfig returns the configuration that the image generates for the container.
func (c *container) deriveConfig(file *configFile, cmd *command, commandChange string) imageConfig {
	mayBeConfiguredElsewhere := c.whyEnvIncomplete != "" || commandChange != "" || c.configMount() != nil
	config := c.family.configure(imageInput{
		env:             c.env,
		file:            file,
		at:              c.imagePlace,
		isComplete:      c.hasKnownImage && !mayBeConfiguredElsewhere,
		runsOnlyWrapper: len(cmd.starts) == 1 && startsFromWrapper(cmd.starts[0]),
	})

	// An unknown image need not share the default directory of its presumed family.
	if !c.hasKnownImage && config.generated.get("log.dirs").place == c.imagePlace {
		config.generated.remove("log.dirs")
	}
	return config
}

// ignoredConfigMount returns the mount of a server.properties that the image does not read, or nil.
func (c *container) ignoredConfigMount() *mount {
	if c.family.fileUse != ignoresFile || len(c.words()) > 0 || c.hasUnknownLayout {
		return nil
	}
	for _, m := range c.mounts {
		if path.Base(m.target) == "server.properties" {
			return &m
		}
	}
	return nil
}

// addWithFile adds a node whose configuration begins with a mounted file, or the reason why the
// node cannot be checked.
func (w *workspace) addWithFile(r *Result, c *container, config imageConfig) {
	file := config.file
	props := config.effective()
	if roles := props.get("process.roles"); roles.whyUnknown != "" {
		r.leaveOut(c.Name, "process.roles is unknown because %s", roles.whyUnknown)
		return
	}
	if file.isPrepared && !hasNodeID(props) {
		r.leaveOut(c.Name, "a server.properties may be mounted at %s", c.configMount().target)
		return
	}
	if reason := whyIncomplete(props); reason != "" && file.configMap != "" {
		w.markUsed(file.sources)
		r.leaveOut(c.Name, "server.properties is mounted from ConfigMap %s, and %s", file.configMap, reason)
		return
	}

	hasAllVariables := c.whyEnvIncomplete == ""
	if !hasAllVariables && c.family.fileUse == extendsFile {
		c.Assumptions = append(c.Assumptions, Assumption{Text: "no variable outside the files changes the setting"})
	}

	// An init container that writes the configuration may also format the storage.
	c.hasCustomScript = c.hasCustomScript || file.isPrepared
	if hasAllVariables && !file.isPrepared && !c.isFromBitnamiChart() {
		c.readClusterID()
	}
	w.addWithConfig(r, c, config)
}

// whyNoProperties returns why a container without properties cannot be checked, or nothing if
// there is nothing to report. Such a container normally has its own server.properties,
// which is checked as a separate file.
func (c *container) whyNoProperties(commandChange string) obstacle {
	switch {
	case !c.hasKnownImage:
		return obstacle{}
	case c.whyEnvIncomplete != "":
		return obstacle{reason: c.whyEnvIncomplete}
	case commandChange != "" && c.configMount() == nil:
		return c.whyConfigUnknown(nil, commandChange)
	}
	return obstacle{}
}

// tooOldToCheck replaces the usual advice to pass the node's configuration file.
const tooOldToCheck = "kraftctl does not support older versions"

// describeOldImage returns the reason why an image with a KRaft configuration is too old.
func (c *container) describeOldImage() string {
	return fmt.Sprintf("%s is older than Kafka %s, the first version with production-ready KRaft",
		c.Image, release.Oldest())
}

// whyConfigUnknown returns why props may differ from the configuration that the node runs
// with, or nothing if they are reliable.
func (c *container) whyConfigUnknown(props settings, commandChange string) obstacle {
	configMount := c.configMount()
	roles := props.get("process.roles")
	unsetKey, hasUnsetKey := sliceutil.Find(c.family.generatedKeys, func(key string) bool { return !props.has(key) })

	switch {
	case c.PrecedesOldestRelease && props.has("process.roles"):
		return obstacle{reason: c.describeOldImage(), advice: tooOldToCheck}
	case c.PrecedesOldestRelease:
		reason := fmt.Sprintf("%s is older than Kafka %s and uses ZooKeeper", c.Image, release.Oldest())
		return obstacle{reason: reason, advice: tooOldToCheck}
	case commandChange != "":
		return needsGeneratedFile("the container's command modifies the configuration (%s)", commandChange)
	case c.whyEnvIncomplete != "":
		return obstacle{reason: c.whyEnvIncomplete}
	case configMount != nil:
		return obstacle{reason: "a server.properties may be mounted at " + configMount.target}
	case hasUnsetKey && c.effectiveRelease() < release.V3_5:
		return obstacle{reason: "images older than Kafka 3.5 generate " + unsetKey}
	case roles.whyUnknown != "":
		return obstacle{reason: "process.roles is unknown because " + roles.whyUnknown}
	}
	return obstacle{}
}

// addWithConfig checks a container whose configuration is known, and adds its node.
func (w *workspace) addWithConfig(r *Result, c *container, config imageConfig) {
	if c.image.is("confluentinc/cp-server") {
		c.Extensions = []string{"confluent."}
	}
	c.Resolved = w.resolved
	if len(config.generated) > 0 {
		c.Prefix = c.family.prefix
		c.Variables = variablesOf(config.generated)
		c.Misprefixed = c.findMisprefixed(config.effective())
	}
	c.assumeNoBitnamiScripts()

	if c.hasKnownImage {
		c.checkKnownImage(config)
	} else {
		c.assumeFamily()
		if c.Image != "" {
			r.addNote("unknown image %s; assuming that it uses the same environment variables as %s",
				c.Image, c.family.names[0])
		}
		c.checkExplicitHeap()
	}

	w.writeConfig(r, c, config)
	w.addNode(r, c)
}

// readClusterID records the cluster ID with which the image formats the storage.
func (c *container) readClusterID() {
	idVariables := c.family.clusterIDVariables
	for _, name := range idVariables {
		variable := c.env.get(name)
		if variable.value == "" {
			continue
		}

		// The first variable with a value decides. If a part of it is unknown, so is the ID.
		if variable.whyUnknown == "" {
			c.ClusterID = variable.value
			c.ClusterIDPlace = variable.place
		}
		return
	}

	if c.hasKnownImage {
		c.ClusterID = c.family.defaultClusterID
		c.ClusterIDPlace = c.imagePlace
		if c.family.generatesClusterID && !slices.ContainsFunc(idVariables, c.env.isSet) {
			// All versions read the last variable, whichever version a tag such as "3" stands for.
			c.MissingClusterIDVariable = idVariables[len(idVariables)-1]
		}
	}
}
