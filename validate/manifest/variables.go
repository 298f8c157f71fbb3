package manifest

// This file adds the nodes whose image derives server.properties from environment variables.

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// addFromVariables adds the node of a container whose image derives the properties from
// variables, or the reason why the node cannot be checked.
//
// In this file, commandChange describes how the container's command may modify the
// configuration in a way that cannot be followed. It is empty if there is no such change.
func (w *workspace) addFromVariables(r *Result, c *container, cmd *command) {
	commandChange := c.applyCommand(cmd)
	w.markSubstitutedVariables(c)
	c.applyLocalDefaults()

	props := c.deriveProperties(commandChange)
	if len(props) == 0 {
		if why := c.whyNoProperties(commandChange); why.reason != "" {
			r.leaveOutBecause(c.Name, why)
		}
		return
	}
	if !c.isReleaseCertain && usesZooKeeperOnly(props) {
		c.Release = new(release.V3_9) // the last release that supports ZooKeeper
	}

	// A file of the host can be checked in place of the variables, provided that the
	// release is supported and that the command leaves the file unchanged.
	configMount := c.configMount()
	mountsHostFile := configMount != nil && configMount.isRelativeBind()
	if mountsHostFile && !c.PrecedesOldestRelease && commandChange == "" {
		r.addMounted(c.Name, configMount.source, c.whyMountMayChange())
		return
	}

	if why := c.whyConfigUnknown(props, commandChange); why.reason != "" {
		r.leaveOutBecause(c.Name, why)
		return
	}
	w.addWithProperties(r, c, props)
}

// deriveProperties returns the properties that the image generates from the variables. If
// nothing configures the node, they are the properties of the image's default file.
func (c *container) deriveProperties(commandChange string) settings {
	props := c.family.translate(c.env, c.imagePlace)
	if c.family == debeziumFamily {
		c.setDebeziumQuorum(&props)
	}
	if !c.hasKnownImage {
		// An unknown image need not share the default directory of its presumed family.
		if isImageDefault := props.get("log.dirs").place == c.imagePlace; isImageDefault {
			props.remove("log.dirs")
		}
		return props
	}
	if len(props) > 0 || c.family.defaultFile == "" {
		return props
	}

	mayBeConfiguredElsewhere := c.whyEnvIncomplete != "" || commandChange != "" || c.configMount() != nil
	if mayBeConfiguredElsewhere {
		return nil
	}
	return shippedProperties(c.family.defaultFile, c.imagePlace)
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
	unsetKey,
		hasUnsetKey := sliceutil.Find(c.family.generatedKeys,
		func(key string) bool { return !props.has(key) })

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

// addWithProperties checks a container whose variables translate to props, and adds its node.
func (w *workspace) addWithProperties(r *Result, c *container, props settings) {
	if c.image.is("confluentinc/cp-server") {
		c.Extensions = []string{"confluent."}
	}
	c.Resolved = w.resolved
	c.Prefix = c.family.prefix
	c.Variables = c.family.variables
	c.readClusterID()
	c.assumeNoBitnamiScripts()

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
		c.GeneratesClusterID = c.family.generatesClusterID && !slices.ContainsFunc(idVariables, c.env.isSet)
	}
}
