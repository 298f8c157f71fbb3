package manifest

// This file finds the server.properties that is mounted for an image's start script.

import (
	"bytes"
	"path"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/java"
)

// configFile is a server.properties that a container gets from outside its image.
type configFile struct {
	text    []byte
	lines   []finding.Place // the position of each line of text
	unknown settings        // the properties whose values are not in the files

	sources    []*node // the YAML values that the file comes from
	hostPath   string  // the path of a file that Compose mounts from the host
	configMap  string  // the name of the ConfigMap that holds the file
	isPrepared bool    // an init container has written the file
}

// properties returns the last value of each key in the file.
func (file *configFile) properties() settings {
	parsed, _ := java.ParseProperties(file.text) // the linter reports malformed escapes

	var props settings
	for _, entry := range parsed.EffectiveEntries() {
		property := setting{
			name:       entry.Key,
			value:      entry.Value,
			whyUnknown: file.unknown.get(entry.Key).whyUnknown,
		}
		if entry.KeyPos.Line <= len(file.lines) {
			property.place = file.lines[entry.KeyPos.Line-1]
		}
		props.set(property)
	}
	return props
}

// configMount returns the first mount that may provide a server.properties to Kafka, or nil.
func (c *container) configMount() *mount {
	if c.family.fileUse == ignoresFile && c.runsImageCommand() {
		return nil
	}
	for _, m := range c.mounts {
		dir := strings.TrimSuffix(m.target, "/server.properties")
		dir = strings.TrimSuffix(dir, "/kafka.properties")
		if !m.isEmpty && slices.Contains(c.family.configDirs, dir) {
			return &m
		}
	}
	return nil
}

// runsImageCommand reports whether the container runs the default command of its image.
func (c *container) runsImageCommand() bool {
	line := c.commandLine()
	return line == "" || strings.Contains(line, c.family.scripts[0])
}

// findConfigFile returns the file that is mounted for the container's image, or nil if the
// files do not contain one. An error means that too little is known about its content.
func (w *workspace) findConfigFile(c *container, cmd *command) (*configFile, error) {
	if c.family.fileUse == ignoresFile {
		return nil, nil
	}
	if c.pod == nil {
		return w.composeConfigFile(c, c.family.mountedFile), nil
	}
	if !c.hasKnownImage {
		return nil, nil // the ConfigMap is checked by itself
	}
	if file, err := w.preparedConfigFile(c, cmd); file != nil || err != nil {
		return file, err
	}
	return c.configMapConfigFile(), nil
}

// skipIgnoredConfigMaps keeps a file that the pod's image ignores from counting as a second node.
func (w *workspace) skipIgnoredConfigMaps(c *container) {
	if c.pod == nil || c.family.fileUse != ignoresFile {
		return
	}
	for _, name := range []string{"/etc/kafka/server.properties", confluentConfigFile} {
		if file := c.configMapFile(name); file != nil {
			w.used[file] = true
		}
	}
}

// composeConfigFile returns the properties file that Compose mounts at a path, or nil.
func (w *workspace) composeConfigFile(c *container, name string) *configFile {
	if c.composeFile == nil || !path.IsAbs(name) || c.PrecedesOldestRelease {
		return nil
	}
	source := c.composeFile(name)
	if source == nil {
		return nil
	}

	text := []byte(source.value)
	unknown, err := unknownSettings(text, nil)
	isTemplate := err != nil || unknown.has("process.roles") || bytes.Contains(text, []byte("{%"))
	if isTemplate {
		return nil
	}

	file := &configFile{text: text, lines: w.textLines(source), unknown: unknown}
	if source.isHostFile() {
		file.hostPath = source.File

		// Docker mounts the file as it is, so a placeholder is a mistake unless the whole file is
		// evidently a template.
		identityKeys := []string{"node.id", "broker.id", votersKey, bootstrapKey, "listeners", "advertised.listeners"}
		if !slices.ContainsFunc(identityKeys, unknown.has) {
			file.unknown = nil
		}
	}
	return file
}

// writeConfig sets the node's text, and notes the unknown values in r.
func (w *workspace) writeConfig(r *Result, c *container, config imageConfig) {
	c.UsesDefaultFile = config.isDefault
	file := config.file
	if file == nil {
		title := c.Name
		if c.Image != "" {
			title += " (" + c.Image + ")"
		}
		c.writeProperties(title, c.place, config.generated, r)
		return
	}

	c.Text = file.text
	c.Lines = file.lines
	c.HostFile = file.hostPath
	w.markUsed(file.sources)

	// A setting that takes effect in the file must also be corrected there.
	c.Variables = map[string]string{}
	for _, property := range file.properties() {
		if config.generated.has(property.name) {
			continue
		}
		c.Variables[property.name] = property.name
		if property.whyUnknown != "" {
			c.markUnknown(property, r)
		}
	}
	c.checkLiteralVariables()

	// KafkaDockerWrapper first writes a line break, which ends a continued last line.
	if len(config.generated) > 0 && bytes.HasSuffix(c.Text, []byte("\\\n")) {
		c.Text = append(c.Text, '\n')
	}
	c.appendProperties(config.generated, r)
}
