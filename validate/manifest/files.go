package manifest

import (
	"cmp"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
)

// This file provides the files that a start script reads: those that init containers have
// written, and those that Compose mounts.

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

// readFile returns the content that a file has before the container's command runs. A
// mounted file is also added to cmd.sources.
func (c *container) readFile(r *Result, cmd *command, name string) (content string, found bool) {
	var file *node
	if c.pod != nil {
		file = c.configMapFile(name)
	} else if c.composeFile != nil {
		file = c.composeFile(name)
	}
	if file != nil {
		if !slices.Contains(cmd.sources, file) {
			cmd.sources = append(cmd.sources, file)
		}
		cmd.readsFiles = true
		return file.value, true
	}

	inVolume := c.volumeFileAt(name)
	if c.pod == nil || inVolume.volume == "" {
		return "", false
	}
	if cmd.prepared == nil {
		c.runInitContainers(r, cmd)
	}
	content, found = cmd.prepared[inVolume]
	return content, found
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
			continue // it does not change the configuration
		}

		// The files may contain placeholders, so all commands share one table of them.
		initContainer := c.pod.newContainer(spec, c.Name)
		initCmd := &command{unknowns: cmd.unknowns, prepared: cmd.prepared}
		result := initContainer.run(r, initCmd, func([]string) bool { return false })
		if initCmd.err != nil || len(initContainer.words()) == 0 {
			// The container may have changed any file in the volumes that it mounts.
			maps.DeleteFunc(cmd.prepared, func(file volumeFile, _ string) bool {
				return slices.ContainsFunc(initContainer.mounts, func(m mount) bool { return m.name == file.volume })
			})
			continue
		}

		for _, name := range slices.Sorted(maps.Keys(result.Files)) {
			cmd.prepared[initContainer.volumeFileAt(name)] = result.Files[name]
		}
		if len(result.Files) > 0 {
			cmd.sources = append(cmd.sources, initCmd.sources...)
			cmd.initEffects = append(cmd.initEffects, result.Effects...)
		}
	}
}

// filesOf returns a function that finds and caches the files that Compose mounts into s.
func (p *project) filesOf(s service) func(name string) *node {
	files := map[string]*node{}
	return func(name string) *node {
		if _, done := files[name]; !done {
			files[name] = p.mountedFile(s, name)
		}
		return files[name]
	}
}

// mountedFile returns the file that a config or a bind mount of s provides at a path, or
// nil.
func (p *project) mountedFile(s service, name string) *node {
	for _, use := range s.configs {
		source := cmp.Or(use.text("source"), use.value)
		if path.Join("/", cmp.Or(use.text("target"), source)) != name {
			continue
		}
		definition := p.configs.get(source)
		if content := definition.get("content"); content != nil {
			interpolated := *content
			interpolated.value = p.interpolateScript(content.value)
			return &interpolated
		}
		return p.hostFile(definition.text("file"))
	}

	if m := s.mountOf(name); m.isRelativeBind() {
		return p.hostFile(m.source + strings.TrimPrefix(name, m.target))
	}
	return nil
}

// hostFile reads a file relative to the Compose file. It skips properties files, which are
// checked separately and must not count as a second node.
func (p *project) hostFile(name string) *node {
	if name == "" || path.IsAbs(name) || path.Ext(name) == ".properties" {
		return nil
	}
	file, lines := p.readReferencedFile(p.result.File, name)
	if lines == nil {
		return nil
	}
	// The text starts after line 0, as a literal block starts after the line of its key.
	return &node{Place: finding.Place{File: file}, value: strings.Join(lines, "\n"), literal: true}
}

// addPrepared adds the node of a container whose image reads a server.properties that an init
// container has written, and reports whether there is such a file.
func (t *tree) addPrepared(r *Result, c container, cmd *command) bool {
	m := c.configMount()
	_, isBitnamiChart := c.pod.bitnamiFirstNodeID() // addFromConfigMap handles that chart
	hasCommand := len(c.words()) > 0
	if m == nil || isBitnamiChart || hasCommand {
		return false
	}
	name := m.target
	if path.Ext(name) != ".properties" {
		name = path.Join(name, "server.properties")
	}
	content, _ := c.readFile(r, cmd, name)
	ranInitContainers := cmd.prepared != nil
	if !ranInitContainers || !strings.Contains(content, "process.roles") || c.family.isConfluent {
		return false
	}

	var variables []string
	if c.family.appendsVariables {
		for _, v := range c.family.translate(c.env, c.imagePlace) {
			variables = append(variables, v.name+"="+cmd.encode(v))
		}
	}
	unknown, err := t.writeServerConfig(&c, cmd, content, variables)

	// The file is probably incomplete if it has no ID or if an unknown script was sourced.
	lacksNodeID := err == nil && !hasNodeID(c.Text)
	if lacksNodeID || slices.ContainsFunc(cmd.initEffects, isSource) {
		return false
	}
	if err != nil {
		r.leaveOut(c.Name, "%s; %s", err, checkGeneratedFile)
		return true
	}

	t.recordConfigSources(r, &c, cmd, unknown)
	c.hasCustomScript = true
	c.checkKnownImage(nil)
	t.finish(r, &c)
	return true
}
