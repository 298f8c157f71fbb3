package source

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/kraftctl/kraftctl/access/source/kafkaversion"
	"github.com/kraftctl/kraftctl/access/source/nodeconfig"
	"github.com/kraftctl/kraftctl/format"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/inputfs"
	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
	"github.com/kraftctl/kraftctl/validate"
	"github.com/kraftctl/kraftctl/validate/filekind"
	"github.com/kraftctl/kraftctl/validate/find"
	"github.com/kraftctl/kraftctl/validate/model"
)

// configReader reads the properties files of nodes and clients.
type configReader struct {
	env Env

	streams     *fsx.StreamCache // shared by all scopes
	warnedFiles *sync.Map        // the names of the files whose encoding has been reported
	version     *detectedVersion // shared by all scopes, and by the files that were read

	localNode          *ConfigFile // the file that findLocalNode has found, or nil
	hasReadEnvironment bool        // a configuration was read from an env:// address
}

// detectedVersion is the Kafka version that a command has detected. Detection needs the paths of the
// configuration files, so a file may be read before the version is known.
type detectedVersion struct {
	result atomic.Pointer[kafkaversion.Result]
}

// patchOf returns the detected patch release if it belongs to version, and otherwise the zero Patch.
func (d *detectedVersion) patchOf(version release.Release) release.Patch {
	if d == nil {
		return release.Patch{}
	}
	detected := d.result.Load()
	if detected == nil || detected.Release != version {
		return release.Patch{}
	}
	return detected.Patch
}

// UseVersion makes every configuration file that the command reads, or has read, follow the rules
// of the detected patch release whenever it is parsed for the detected version.
func (r *configReader) UseVersion(detected kafkaversion.Result) { r.version.result.Store(&detected) }

// PatchOf returns the patch release that was passed to UseVersion, if it belongs to version.
func (r *configReader) PatchOf(version release.Release) release.Patch {
	return r.version.patchOf(version)
}

// ConfigFile is the content of a configuration file, together with the permissions
// and the environment with which its references, such as ${file:PATH:KEY}, are resolved.
type ConfigFile struct {
	Name string // the path, an env:// address, or "-" for standard input
	Text []byte
	Disk fsx.OS // the file system with the permissions of the node's user

	// ImageClusterID is the cluster ID with which the image of an env:// address starts Kafka. It is
	// empty for a file, or if the image has no ID.
	ImageClusterID string

	// Process is the running Kafka process that uses the file, or nil. Only [Open] and
	// [configReader.findLocalNode] look for it.
	Process *Process

	options   config.Options   // for parsing Text; see Options
	authority fsx.Authority    // the permissions with which references in Text are resolved
	version   *detectedVersion // nil if the file was not read through an [Opener]
}

// NewConfigFile returns a configuration that the caller has already read. Its files are read
// through options.Disk.
func NewConfigFile(text []byte, options config.Options) *ConfigFile {
	return &ConfigFile{Name: options.File, Text: text, options: options}
}

// ReadConfig reads a configuration file that the user has named; see [Opener.ReadFile]. The
// owner of the file is assumed to be the user who runs the node. A binary file or one in UTF-16 is
// an error, because Kafka finds no settings in it.
func (r *configReader) ReadConfig(name string) (*ConfigFile, error) {
	file, err := r.readProperties(name)
	if err != nil {
		return nil, err
	}

	err = find.RequireProperties(file.Text)
	if errors.Is(err, find.ErrUTF16) {
		err = fmt.Errorf("%s is encoded as UTF-16, which Kafka cannot read", name)
		return nil, fault.AsUsage(&nodeconfig.Error{Err: err}, java.NULBytes.Hint())
	}
	if err != nil {
		return nil, unreadableConfig(fmt.Errorf("%s: %w", name, err))
	}

	// The linter or a refusal names the other faults of the encoding.
	if key := java.KeyHiddenByBOM(file.Text); key != "" && r.isFirstWarningAbout(name) {
		err := fmt.Errorf("%s starts with a byte order mark", name)
		r.env.Console.WarnAbout(fault.AsUsage(err, java.BOM.Hint()), "Kafka ignores "+key+" on line 1.")
	}
	return file, nil
}

// readProperties reads the properties file of a node or a client.
func (r *configReader) readProperties(name string) (*ConfigFile, error) {
	// The user has not named this file, so the permissions of its process continue to apply.
	if r.localNode != nil && r.localNode.Name == name {
		return r.localNode, nil
	}

	text, authority, err := r.readConfigText(name)
	if err != nil {
		return nil, err
	}
	disk, err := authority.Disk()
	if err != nil {
		return nil, unreadableConfig(err)
	}

	options := r.ReferenceOptions(authority)
	options.FindJVM = r.jvmFinder(authority)
	options.FromVariables = IsEnvironment(name)
	file := &ConfigFile{Name: name, Text: text, Disk: disk, options: options, authority: authority, version: r.version}
	if launcher, err := launcherAt(name); err == nil {
		file.ImageClusterID, _ = r.clusterIDOf(launcher)
		file.options.HasImageLogDirs = launcher.AddsLogDirs(r.env.Environ())
	}
	return file, nil
}

// readConfigText returns the content of a configuration, and the permissions with which its
// references may be resolved.
func (r *configReader) readConfigText(name string) ([]byte, fsx.Authority, error) {
	if IsEnvironment(name) {
		return r.readEnvironment(name)
	}
	text, authority, err := r.readWithAuthority(name)
	if err != nil {
		return nil, authority, unreadableConfig(err)
	}
	return text, authority, checkSettingCount(name, text)
}

// maxSettings bounds the time for checking a configuration, in which each unknown key is compared with
// all known keys. It leaves room for a start script that appends the same lines at every restart.
const maxSettings = 50_000

// checkSettingCount refuses a configuration that has more than maxSettings settings.
func checkSettingCount(name string, text []byte) error {
	if len(text) <= maxSettings {
		return nil
	}
	if entries, _ := java.ScanProperties(text); len(entries) <= maxSettings { // a later check reports an error
		return nil
	}
	return fault.New(fault.Usage, "pass a Kafka configuration file, and remove any repeated lines",
		"%s exceeds the limit of %d settings", name, maxSettings)
}

// isFirstWarningAbout reports whether the encoding of a file has not been reported yet, and marks it as
// reported. A command may read a file several times.
func (r *configReader) isFirstWarningAbout(name string) bool {
	_, hasWarned := r.warnedFiles.LoadOrStore(name, true)
	return !hasWarned
}

// ReadNodeConfigs calls [Opener.ReadConfig] for each name. It returns a usage error for a file
// that does not configure a Kafka node, such as meta.properties.
func (r *configReader) ReadNodeConfigs(names []string) ([]*ConfigFile, error) {
	var files []*ConfigFile
	for _, name := range names {
		file, err := r.readNodeConfig(name)
		if err != nil {
			return nil, err
		}
		files = append(files, file)
	}
	return files, nil
}

func (r *configReader) readNodeConfig(name string) (*ConfigFile, error) {
	file, err := r.ReadConfig(name)
	if err != nil {
		return nil, err
	}
	if filepath.Base(name) == metaprops.Name || !filekind.IsNodeConfig(file.Text) {
		const hint = "pass the node's server.properties or its log directory"
		err := fault.New(fault.Usage, hint, "file %s is not a Kafka server configuration file", name)
		return nil, ExplainConfigError(err, name, "a configuration file", hint)
	}
	return file, nil
}

// readConfigAs reads the configuration file of a running node, with the permissions of the
// node's user and the environment of the node's process.
func readConfigAs(disk fsx.OS, process *Process, name string) (*ConfigFile, error) {
	content, err := disk.ReadFile(name)
	if err != nil {
		return nil, unreadableConfig(err)
	}
	if err := checkSettingCount(name, content); err != nil {
		return nil, err
	}

	options := config.Options{
		User:    disk.User(),
		Env:     process.lookupEnv,
		FindJVM: func(*config.Node) config.JVM { return process.JVM(disk.ReadFile, disk.ReadDir) },
	}
	return &ConfigFile{Name: name, Text: content, Disk: disk, Process: process, options: options}, nil
}

// ReadFile reads a file that the user has named. The file may be a pipe, and "-" means
// standard input. Later calls return the same content for those.
func (r *configReader) ReadFile(name string) ([]byte, error) {
	text, _, err := r.readWithAuthority(name)
	return text, err
}

// readWithAuthority is like [Opener.ReadFile], but also returns the permissions with which
// references in the file may be resolved.
func (r *configReader) readWithAuthority(name string) ([]byte, fsx.Authority, error) {
	if name == inputfs.Stdin {
		return r.streams.ReadInput(r.env.Stdin, "standard input")
	}
	return r.streams.ReadConfig(name)
}

// ReferenceOptions returns the options that resolve the references of a configuration with
// the permissions in authority. If those are restricted to another user's permissions, the
// references cannot read kraftctl's environment.
func (r *configReader) ReferenceOptions(authority fsx.Authority) config.Options {
	options := config.Options{ReadFile: authority.ReadFile, User: authority.User(), Shared: authority.Shared()}
	if !authority.Restricted() {
		options.Env = r.env.LookupEnv
	}
	return options
}

// Options returns the options for parsing the file as the given Kafka version does.
func (c *ConfigFile) Options(version release.Release, overrides ...config.Property) config.Options {
	options := c.options
	options.File = c.Name
	if options.Disk == nil {
		options.Disk = c.Disk
	}
	if c.version != nil || options.Release != version {
		options.Patch = c.version.patchOf(version)
	}
	options.Release = version
	options.Overrides = slices.Concat(options.Overrides, overrides)
	return options
}

// IsFromVariables reports whether the configuration was generated from the environment.
func (c *ConfigFile) IsFromVariables() bool { return c.options.FromVariables }

// Check parses the file and returns the problems that the given Kafka version finds in it.
func (c *ConfigFile) Check(version release.Release, overrides ...config.Property) *config.Verdict {
	return config.Check(c.Text, c.Options(version, overrides...))
}

// Lint returns a warning for each finding of [validate.CheckBeforeFormatting].
func (c *ConfigFile) Lint(version release.Release, overrides []config.Property, extra ...*model.Rule) []string {
	// The linter judges the settings that the author intended, but formatting uses the directories that
	// Kafka sees. The line is turned into a comment, and the byte order mark has its own warning.
	text := c.Text
	if slices.Contains(nodeconfig.LocationKeys, java.KeyHiddenByBOM(text)) {
		text = bytes.Replace(text, []byte(java.ByteOrderMark), []byte("#"), 1)
	}

	var warnings []string
	for _, f := range validate.CheckBeforeFormatting(text, c.Options(version, overrides...), extra...) {
		// The commands that format read only one file, so the line identifies the place. The user
		// cannot open the text that was generated from variables.
		place := f.File
		if f.Line > 0 && !c.options.FromVariables {
			place = fmt.Sprintf("configuration line %d", f.Line)
		}
		switch {
		case !model.IsDataDirKey(f.Key):
		case format.IsUnusedNode(c.Check(version, overrides...).Node):
			f.Fix = f.Fix.MapText(strings.NewReplacer(model.DataDirCaution, "Then run this command again.").Replace)
		default:
			f.Fix = f.Fix.Thenf("Otherwise, run this command again after the change.")
		}
		warnings = append(warnings, fmt.Sprintf("%s: %s [%s]. %s", place, f.Message, f.Rule, f.Fix))
	}
	return warnings
}

// unreadableConfig returns the error for a configuration that cannot be opened or read.
func unreadableConfig(err error) error {
	hint := "pass the path of the node's server.properties"
	if errors.Is(err, fs.ErrPermission) {
		hint = fsx.PermissionHintFor(err)
	}
	return fault.AsUsage(&nodeconfig.Error{Err: fmt.Errorf("cannot read the configuration file: %w", err)}, hint)
}
