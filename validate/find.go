package validate

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
	"github.com/kraftctl/kraftctl/validate/manifest"
	"github.com/kraftctl/kraftctl/validate/render"
)

// Found is what Find has found.
type Found struct {
	Sources []Source
	Metas   []Meta
	// Notes say which files were skipped, and why.
	Notes      []string
	NotChecked []finding.Skipped // nodes, settings and files that could not be checked; the Notes have them, too
	Partial    bool              // one file was named, and nothing says that it is a whole cluster
}

// Stdin is the path that stands for standard input.
const Stdin = "-"

// Find reads the configurations of nodes, and the meta.properties beside them, below some paths: files, directories
// (looked through for *.properties, *.yaml and *.yml), patterns as of path/filepath.Match, and - for in. A file that cannot be read becomes a
// Source with Err; an error is about a path that leads to nothing at all. env has the variables that Compose files may refer to; with nil
// nothing but what lies below the paths is read, so that a configuration cannot show what else is on this machine.
func Find(fsys fsx.FS, env func(string) (string, bool), in io.Reader, paths []string) (*Found, error) {
	return FindAndRender(fsys, env, in, paths, nil)
}

// FindAndRender is like Find, but also renders Helm charts and Kustomize overlays, unless
// renderer is nil.
func FindAndRender(
	fsys fsx.FS, env func(string) (string, bool), in io.Reader, paths []string, renderer *Renderer,
) (*Found, error) {
	f := &finder{fsys: fsys, env: env, files: map[string]*foundFile{}}
	for _, p := range paths {
		if err := f.path(p); err != nil {
			return nil, err
		}
	}
	f.readProjects(renderer)
	f.read(in)
	f.skipped(f.unreadable, "unreadable file", "", 10)
	f.skipped(f.brokenYAML, "invalid YAML file", "", 10)
	f.skipped(f.templates, "template",
		" (render templates first, as in 'helm template CHART | kraftctl validate -')", 3)
	f.skipped(f.others, "properties file", " (not a Kafka node configuration)", 3)
	f.NotChecked = slices.Concat(f.NotChecked, f.unreadable, f.brokenYAML)
	f.Partial = len(paths) == 1 && f.files[paths[0]] != nil && len(f.Sources) == 1 // a YAML file may be a whole cluster
	f.own()
	return &f.Found, nil
}

type finder struct {
	Found
	fsys  fsx.FS
	env   func(string) (string, bool)
	files map[string]*foundFile
	roots []string // the directories that were named, and those of files that were
	// restrictions are the authorities of the YAML files, and of the files that they include,
	// which a user other than root can write.
	restrictions []fsx.Authority
	envWithheld  bool // a variable was not looked up because of the restrictions
	// The files of directories that are not checked, by the reason.
	unreadable, brokenYAML, templates, others []finding.Skipped
}

type foundFile struct {
	sure bool // somebody named the file, so that it is a node's whatever it looks like
	text []byte
	err  error

	authority fsx.Authority
}

func (f *finder) add(name string, sure bool, err error) {
	f.files[name] = cmp.Or(f.files[name], &foundFile{sure: sure, err: err})
}

// skipped makes one note of the files of a kind that are not checked, and names the first ones: there may be hundreds.
func (f *finder) skipped(files []finding.Skipped, noun, advice string, most int) {
	names := text.Each(files, func(one finding.Skipped) string {
		if one.Because == "" {
			return one.File
		}
		return one.File + " (" + one.Because + ")"
	})
	if len(names) > most {
		names = append(names[:most], fmt.Sprintf("%d more", len(names)-most))
	}
	if len(names) > 0 {
		f.Notes = append(f.Notes, "skipped "+text.Count(len(files), noun)+advice+": "+text.And(names))
	}
}

func (f *finder) read(in io.Reader) {
	names := slices.Sorted(maps.Keys(f.files))
	each(len(names), func(i int) {
		if file := f.files[names[i]]; file.err == nil {
			file.text, file.authority, file.err = readFile(f.fsys, in, names[i])
		}
	})
	var manifests []manifest.File
	var valuesFiles []string
	for _, name := range names {
		switch file := f.files[name]; {
		case path.Base(name) == metaprops.Name && file.err == nil:
			f.Metas = append(f.Metas, Meta{Path: name, Text: file.text})
		case file.err != nil && (file.sure || errors.Is(file.err, fs.ErrPermission)):
			f.Sources = append(f.Sources, Source{Path: name, Err: plain(file.err)})
		case file.err != nil:
			f.unreadable = append(f.unreadable, finding.Skipped{File: name, What: name, Because: plain(file.err).Error()})
		case manifest.IsYAML(name) && render.IsKafkaValues(name, file.text):
			valuesFiles = append(valuesFiles, name)
		case manifest.IsYAML(name) || manifest.IsScript(name) || name == Stdin && manifest.LooksLikeYAML(file.text):
			manifests = append(manifests, manifest.File{Name: name, Data: file.text})
			if manifest.Mentions(file.text) {
				f.restrict(file.authority)
			}
		case !file.sure && !config.OfNode(file.text):
			f.others = append(f.others, finding.Skipped{File: name})
		case !file.sure && isTemplate(file.text):
			f.templates = append(f.templates, finding.Skipped{File: name})
		default:
			f.Sources = append(f.Sources, Source{Path: name, Text: file.text, Authority: file.authority})
		}
	}

	f.listValuesFiles(valuesFiles)

	around := manifest.Surroundings{ReadFile: f.beside, Owner: f.owner}
	if f.env != nil {
		around.Env = f.lookupEnv
	}
	f.manifests(manifest.Read(manifests, around))
	if f.envWithheld {
		f.Notes = append(f.Notes, "variables were not read from root's environment, because other users can write "+
			"to the YAML files")
	}
}

// restrict records the authority of a file that can refer to variables and other files.
// Compose files include and override each other, so a restriction applies to all of them.
func (f *finder) restrict(authority fsx.Authority) {
	if authority.Restricted() && !slices.Contains(f.restrictions, authority) {
		f.restrictions = append(f.restrictions, authority)
	}
}

// lookupEnv looks up a variable that a Compose file refers to.
func (f *finder) lookupEnv(name string) (string, bool) {
	if len(f.restrictions) > 0 {
		f.envWithheld = true
		return "", false
	}
	return f.env(name)
}

// beside reads a file that a Compose file names.
func (f *finder) beside(name string) ([]byte, error) {
	if f.env == nil && !f.within(name) {
		return nil, errors.New("the file is outside the given paths; pass --resolve to read it")
	}
	text, own, err := readFile(f.fsys, nil, name)
	if err != nil {
		return nil, err
	}

	// Every user who could have written the reference must own the file or be able to read it.
	for _, authority := range f.restrictions {
		if authority == own && !own.Shared() {
			continue
		}
		permitted, err := authority.ReadFile(name)
		if err != nil {
			return nil, err
		}
		if !bytes.Equal(permitted, text) {
			return nil, errors.New("the file changed while it was being read")
		}
	}
	f.restrict(own)
	return text, nil
}

// owner is whose a directory is that a Compose file mounts.
func (f *finder) owner(dir string) (uid int, known bool) {
	if !f.within(dir) {
		return 0, false
	}
	info, err := f.fsys.Stat(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return -1, true
	}
	if err != nil || info.Mode().Perm()&0o002 != 0 { // everybody may write there
		return 0, false
	}
	return fsx.OwnerOf(info)
}

// within reports whether a file is below one of the roots, links followed.
func (f *finder) within(name string) bool {
	real := func(p string) string {
		if links, ok := f.fsys.(interface{ EvalSymlinks(string) (string, error) }); ok {
			if followed, err := links.EvalSymlinks(p); err == nil {
				return followed
			}
		}
		return p
	}
	return slices.ContainsFunc(f.roots, func(root string) bool {
		relative, err := filepath.Rel(real(root), real(name))
		return err == nil && filepath.IsLocal(relative)
	})
}

// plain returns an error of the file system without the path, which the caller shows anyway.
func plain(err error) error {
	var at *fs.PathError
	switch {
	case errors.As(err, &at) && errors.Is(err, fs.ErrNotExist):
		return fmt.Errorf("the file is missing or is a broken symbolic link (%w)", at.Err)
	case errors.As(err, &at) && errors.Is(err, fs.ErrPermission):
		return fmt.Errorf("%w; run kraftctl as a user who can read the file", at.Err)
	case errors.As(err, &at):
		return at.Err
	}
	return err
}

// readFile reads one configuration. Where there is no standard input, in is nil.
func readFile(fsys fsx.FS, in io.Reader, name string) (text []byte, authority fsx.Authority, err error) {
	disk, hasOwners := fsys.(configReader)
	switch {
	case name == Stdin && in != nil:
		text, authority, err = fsx.ReadConfigInput(in, name)
	case hasOwners:
		text, authority, err = disk.ReadConfig(name)
	default:
		text, err = fsys.ReadFile(name)
	}
	if err == nil && isBinary(text) {
		return nil, authority, errors.New("not a text file")
	}
	return text, authority, err
}

// configReader is a file system whose files have owners, such as fsx.OS.
type configReader interface {
	ReadConfig(name string) ([]byte, fsx.Authority, error)
}

// isBinary reports whether a tenth of the bytes are control characters no text has. A few of them Kafka reads as part
// of a value, and so do we.
func isBinary(text []byte) bool {
	control := 0
	for _, b := range text {
		if b < '\t' || b > '\r' && b < ' ' && b != 0x1b {
			control++
		}
	}
	return control*10 > len(text)
}

// literalKeys are keys in which Kafka never takes a placeholder for what it says.
var literalKeys = []string{rolesKey, nodeIDKey, brokerIDKey, votersKey, bootstrapKey, listenersKey, advertisedKey}

// isTemplate reports whether something has to fill a file in before Kafka can read it.
func isTemplate(text []byte) bool {
	for line := range bytes.Lines(text) {
		if line = bytes.TrimSpace(line); bytes.HasPrefix(line, []byte("{%")) || bytes.HasPrefix(line, []byte("{{")) {
			return true
		}
	}
	props, _ := java.ParseProperties(text)
	if _, resolves := props.Get("config.providers"); resolves {
		return false
	}
	return slices.ContainsFunc(literalKeys, func(key string) bool {
		value, _ := props.Get(key)
		return manifest.Hole(value) != ""
	})
}

// AddManifests adds the nodes in manifests that do not come from files, such as the objects
// of a running Kubernetes cluster. They cannot refer to anything on this machine.
func (f *Found) AddManifests(files []manifest.File) {
	for _, result := range manifest.Read(files, manifest.Surroundings{}) {
		if result.Err != nil {
			f.Sources = append(f.Sources, Source{Path: result.File, Err: result.Err})
		}

		// Other workloads may belong to the same Kafka cluster.
		result.Scattered = true
		f.addNodes(result)
	}
}

// addNodes makes sources of the Kafka nodes of a Compose file or a manifest. The cluster IDs that containers format their storage with become
// meta.properties. What is not checked for one reason makes one note.
func (f *Found) addNodes(result manifest.Result) {
	taken, deployments := map[string]int{}, map[string]*Deployment{}
	leftOut := len(result.LeftOut) > 0 || slices.ContainsFunc(result.Nodes, func(n manifest.Node) bool { return n.Profile != "" })
	for _, n := range result.Nodes {
		name := result.File + "#" + strings.NewReplacer("/", ".", " ", ".").Replace(strings.TrimPrefix(n.Name, "service ")) // a slash would mean a directory
		if taken[name]++; taken[name] > 1 {
			name = fmt.Sprintf("%s~%d", name, taken[name])
		}
		if deployments[n.Profile] == nil { // which profiles are chosen together nobody knows
			deployments[n.Profile] = &Deployment{File: result.File, LeftOut: leftOut, Scattered: result.Scattered}
		}
		f.Sources = append(f.Sources, Source{Path: name, Text: n.Text, Container: n, Release: n.Release, Deployment: deployments[n.Profile]})
		if n.ClusterID != "" { // version 0 may lack the node ID
			text := "version=0\ncluster.id=" + n.ClusterID + "\n"
			f.Metas = append(f.Metas, Meta{Path: result.File, Owner: name, Text: []byte(text), Given: &n.ClusterIDPlace})
		}
	}
	skipped := slices.Concat(result.LeftOut, result.Unknown)
	f.NotChecked = append(f.NotChecked, skipped...)
	for _, same := range groupBy(skipped, func(s finding.Skipped) string { return s.Because }) {
		names, verb := text.Each(same, func(s finding.Skipped) string { return s.What }), "was"
		if len(names) > 1 {
			verb = "were"
		}
		f.Notes = append(f.Notes, fmt.Sprintf("%s: %s %s not checked: %s", result.File, text.And(names), verb, same[0].Because))
	}
	f.Notes = append(f.Notes, text.Each(result.Notes, func(note string) string { return result.File + ": " + note })...)
}

// manifests adds the nodes of YAML files, and notes on what was made of them.
func (f *finder) manifests(results []manifest.Result) {
	images, unread := map[string]string{}, map[string]bool{}
	for _, result := range results {
		switch sure := f.files[result.File].sure; {
		case result.Err != nil && sure:
			f.Sources = append(f.Sources, Source{Path: result.File, Err: result.Err})
		case result.Err != nil && manifest.Certain(result.Data):
			f.brokenYAML = append(f.brokenYAML, finding.Skipped{File: result.File, What: result.File, Because: result.Err.Error()})
		case result.Template:
			f.templates = append(f.templates, finding.Skipped{File: result.File})
		case sure && len(result.Nodes)+len(result.LeftOut)+len(result.Unread) == 0:
			f.Notes = append(f.Notes, "found no Kafka node in "+result.File)
		}
		f.addNodes(result)
		for _, kind := range result.Unread {
			unread[kind] = true
		}
		for _, n := range result.Nodes {
			if n.Release != nil && n.Image != "" {
				images[n.Image] = n.Release.String()
			}
		}
	}
	for _, image := range slices.Sorted(maps.Keys(images)) {
		source := "image " + image
		if strings.HasPrefix(image, "Kafka ") { // a Strimzi resource has a version in place of an image
			source = "a Strimzi resource that specifies " + image
		}
		f.Notes = append(f.Notes, "detected Kafka "+images[image]+" from "+source)
	}
	if len(unread) > 0 {
		f.Notes = append(f.Notes, "unsupported resources were not read: "+text.And(slices.Sorted(maps.Keys(unread))))
	}
}

// OneRelease returns the release that every source that could be read names by itself, as image tags do; nil when one names none or
// another.
func (f *Found) OneRelease() *release.Release {
	var one *release.Release
	for _, s := range f.Sources {
		if s.Err != nil {
			continue
		}
		if s.Release == nil || one != nil && *one != *s.Release {
			return nil
		}
		one = s.Release
	}
	return one
}
