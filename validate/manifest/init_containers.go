package manifest

// This file interprets the init containers of a pod to find the files that they prepare
// for Kafka's container.

import (
	"maps"
	"path"
	"slices"
	"strings"
)

// maxInitContainers limits how many init containers of a pod are interpreted.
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
	initCmd := &command{unknowns: cmd.unknowns, prepared: cmd.prepared}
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
func (w *workspace) tryAddPrepared(r *Result, c container, cmd *command) bool {
	content, found := c.readPreparedConfig(r, cmd)
	if !found {
		return false
	}

	var overrides []string
	if c.family.appendsVariables {
		for _, property := range c.family.translate(c.env, c.imagePlace) {
			overrides = append(overrides, property.name+"="+cmd.encode(property))
		}
	}

	// An unknown script that an init container sources may add to the file.
	if slices.ContainsFunc(cmd.initEffects, sourcesScript) {
		return false
	}
	unknownProps, err := w.writeServerConfig(&c, cmd, content, overrides)
	if err != nil {
		r.leaveOut(c.Name, "%s; %s", err, checkGeneratedFile)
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
func (c *container) readPreparedConfig(r *Result, cmd *command) (content string, found bool) {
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

	// readFile interprets the init containers only if no ConfigMap provides the file.
	// Confluent's images generate their configuration from the variables alone.
	ranInitContainers := cmd.prepared != nil
	if !ranInitContainers || c.family.isConfluent {
		return "", false
	}
	return content, strings.Contains(content, "process.roles")
}
