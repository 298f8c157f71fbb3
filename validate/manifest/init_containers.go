package manifest

// This file interprets the init containers of a pod to find the files that they prepare
// for Kafka's container.

import (
	"maps"
	"path"
	"slices"
	"strings"
)

// maxInitContainers is the most init containers that a pod may have for them to be
// interpreted.
const maxInitContainers = 20

// volumeFile identifies a file independently of where a container mounts its volume.
type volumeFile struct{ volume, path string }

// volumeFileAt returns the volume and the path within it of a file in the container. The
// volume is empty if the file is not on a volume of a pod.
func (c *container) volumeFileAt(name string) volumeFile {
	m := c.mountOf(name)
	return volumeFile{volume: m.name, path: m.pathInVolume(name)}
}

// runInitContainers sets cmd.prepared to the files that the init containers leave in volumes.
//
// If the pod has more than maxInitContainers, none is interpreted and nothing is reported:
// cmd.prepared is empty, as if they wrote no files. Interpreting only the first ones could
// yield files that a later one changes.
func (c *container) runInitContainers(r *Result, cmd *command) {
	cmd.prepared = map[volumeFile]string{}
	specs := c.pod.spec.list("initContainers")
	if len(specs) > maxInitContainers {
		return
	}
	for _, spec := range specs {
		if spec == c.spec {
			break // c is itself an init container, and the later ones have not run yet
		}
		if isKraftctl(spec) {
			continue // kraftctl does not change the configuration
		}
		initContainer := c.pod.newContainer(spec, c.Name)
		cmd.applyInitContainer(r, &initContainer)
	}
}

// applyInitContainer updates cmd.prepared with what one init container does to the volumes.
func (cmd *command) applyInitContainer(r *Result, initContainer *container) {
	// The files may contain placeholders, so all commands share one table of them.
	initCmd := &command{result: r, unknowns: cmd.unknowns, prepared: cmd.prepared}
	noTarget := func([]string) bool { return false } // follow the command to its end
	result := initContainer.run(r, initCmd, noTarget)

	// An unknown command may have changed any file in the volumes that the container mounts.
	usesImageCommand := len(initContainer.words()) == 0
	if initCmd.err != nil || usesImageCommand {
		maps.DeleteFunc(cmd.prepared, func(file volumeFile, _ string) bool {
			return slices.ContainsFunc(initContainer.mounts, func(m mount) bool { return m.name == file.volume })
		})
		return
	}

	for _, name := range slices.Sorted(maps.Keys(result.Files)) {
		cmd.prepared[initContainer.volumeFileAt(name)] = result.Files[name]
	}
	if len(result.Files) > 0 {
		cmd.sources = append(cmd.sources, initCmd.sources...)
		cmd.initEffects = append(cmd.initEffects, result.Effects...)
	}
}

// tryAddPrepared adds the node of a container whose image reads a server.properties that an
// init container has written, or the reason why the node cannot be checked. It adds nothing
// and returns false if there is no such file, or if the file is probably incomplete.
//
// c is a copy, so the caller's container does not get the text of a rejected file. cmd is
// shared, and keeps what readPreparedConfig records in it even if the result is false.
func (w *workspace) tryAddPrepared(r *Result, c container, cmd *command) bool {
	content, found := c.readPreparedConfig(r, cmd)
	if !found {
		return false
	}

	// encode adds the values that are unknown to cmd.unknowns, where writeServerConfig looks
	// them up.
	var overrides []string
	if c.family.appendsVariables {
		for _, property := range c.family.translate(c.env, c.imagePlace) {
			overrides = append(overrides, property.name+"="+cmd.encode(property))
		}
	}

	// If an init container loads an unknown script with "source", that script may have added
	// settings that are missing from content. readPreparedConfig has set cmd.initEffects.
	if slices.ContainsFunc(cmd.initEffects, sourcesScript) {
		return false
	}

	// writeServerConfig sets c.Text to content and overrides. The node ID can come from either,
	// so it is checked only afterwards.
	unknownProps, err := w.writeServerConfig(&c, cmd, content, overrides)
	if err != nil {
		r.leaveOutBecause(c.Name, needsGeneratedFile("%s", err))
		return true
	}
	if !hasNodeID(c.Text) {
		return false
	}

	w.recordConfigSources(r, &c, cmd, unknownProps)
	c.hasCustomScript = true
	c.checkKnownImage(nil)
	w.addNode(r, &c)
	return true
}

// readPreparedConfig returns the KRaft configuration that the init containers leave where
// the image's start script reads it.
//
// Reading the file can run [container.runInitContainers], which sets cmd.prepared and adds to
// cmd.sources and cmd.initEffects. Those changes remain even if found is false.
func (c *container) readPreparedConfig(r *Result, cmd *command) (content string, found bool) {
	// These cases are rejected before the file is read, so they leave r and cmd unchanged.
	configMount := c.configMount()
	_, isBitnamiChart := c.pod.bitnamiFirstNodeID() // tryAddFromConfigMap handles that chart
	hasOwnCommand := len(c.words()) > 0
	if configMount == nil || isBitnamiChart || hasOwnCommand {
		return "", false
	}

	name := configMount.target
	if path.Ext(name) != ".properties" {
		name = path.Join(name, "server.properties")
	}
	content, _ = c.readFile(r, cmd, name) // a missing file is empty, and has no roles

	// cmd.prepared is nil until a read needs the init containers, which is not the case if a
	// ConfigMap provides the file. It can therefore be tested only after readFile.
	ranInitContainers := cmd.prepared != nil
	if !ranInitContainers {
		return "", false
	}

	// Confluent's images generate their configuration from the variables alone. Rejecting them
	// earlier would skip the changes that readFile makes to cmd, which the caller goes on to use.
	if c.family.isConfluent {
		return "", false
	}
	return content, strings.Contains(content, "process.roles")
}
