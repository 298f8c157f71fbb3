package validate

import (
	"bytes"
	"cmp"
	"errors"
	"io"
	"io/fs"
	"maps"
	"slices"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate/filekind"
	"github.com/kraftctl/kraftctl/validate/manifest"
)

// Found is the result of [Find].
type Found struct {
	Sources []Source
	Metas   []Meta
	// Notes report assumptions. [Found.Summary] adds what was not checked.
	Notes      []string
	NotChecked []finding.Skipped // nodes, settings and files that could not be checked
	Partial    bool              // one file was named, and nothing shows that it is a whole cluster
}

// Stdin is the path that stands for standard input.
const Stdin = "-"

// Find reads the configurations of nodes, and the meta.properties files next to them. Each
// path is a file, a directory, a pattern for [path/filepath.Match], or [Stdin] to read stdin.
//
// Every file that configures a node yields a Source or an entry in NotChecked. A named file
// that cannot be read becomes a Source with Err. Find itself fails only for an invalid path.
//
// env looks up the variables that Compose files refer to. If env is nil, only files below the
// paths are read, so that a configuration cannot reveal what else is on this machine.
func Find(fsys fsx.FS, env func(string) (string, bool), stdin io.Reader, paths []string) (*Found, error) {
	return FindAndRender(fsys, env, stdin, paths, nil)
}

// FindAndRender is like Find, but also renders Helm charts and Kustomize overlays, unless
// renderer is nil.
func FindAndRender(
	fsys fsx.FS, env func(string) (string, bool), stdin io.Reader, paths []string, renderer *Renderer,
) (*Found, error) {
	f := &finder{
		fsys:     fsys,
		env:      env,
		named:    map[string]*inputFile{},
		consumed: map[string]bool{},
		covered:  map[string]bool{},
	}

	for _, p := range paths {
		if err := f.addPath(p); err != nil {
			return nil, err
		}
	}

	slices.Sort(f.candidates)
	f.candidates = slices.Compact(f.candidates) // paths can overlap

	f.kustomizations = sliceutil.Filter(f.allNames(), manifest.IsKustomization)

	// The order matters: rendering consumes files that must not be loaded separately, and
	// only what no other step has covered is listed as unchecked.
	f.readProjects(renderer)
	files := f.load(stdin)
	f.addProperties(files)
	f.addManifestFiles(files)
	f.listUnchecked(files)

	// One YAML file with several nodes may be a whole cluster.
	isOneFile := len(paths) == 1 && f.named[paths[0]] != nil
	f.Partial = isOneFile && len(f.Sources) == 1
	f.assignMetaOwners()
	return &f.Found, nil
}

// finder holds the state of one call to [FindAndRender].
type finder struct {
	Found
	fsys fsx.FS
	env  func(string) (string, bool)

	roots      []string              // the named directories, and the directories of named files
	named      map[string]*inputFile // the files that the user named
	candidates []string              // the files in directories that are worth opening
	consumed   map[string]bool       // the inputs of charts and overlays, which are not read separately

	// restrictions are the authorities of the YAML files, and of the files that they include,
	// which a user other than root can write.
	restrictions []fsx.Authority
	envWithheld  bool // a variable was not looked up because of the restrictions

	kustomizations []string // the kustomization files, which often do not mention Kafka

	unchecked []finding.Skipped // whole files that are not checked
	covered   map[string]bool   // files that were checked or reported, possibly through another file
}

// allNames returns the names of the candidates, followed by those of the named files.
func (f *finder) allNames() []string {
	return slices.AppendSeq(slices.Clone(f.candidates), maps.Keys(f.named))
}

// load reads the named files and the relevant candidates, and returns them sorted by name.
func (f *finder) load(stdin io.Reader) []*inputFile {
	named := sliceutil.Filter(slices.Collect(maps.Values(f.named)), func(file *inputFile) bool {
		return !f.consumed[file.name]
	})

	runParallel(len(named), func(i int) { readNamed(f.fsys, stdin, named[i]) })

	isHandled := func(name string) bool { return f.named[name] != nil || f.consumed[name] }
	candidates := slices.DeleteFunc(f.candidates, isHandled)

	files := slices.Concat(named, scanAll(f.fsys, candidates))
	slices.SortFunc(files, func(a, b *inputFile) int { return cmp.Compare(a.name, b.name) })
	return files
}

// addProperties adds the properties files, and reports the files that could not be read.
func (f *finder) addProperties(files []*inputFile) {
	for _, file := range files {
		// A properties or YAML file without read permission may be the one that matters.
		isDeniedConfig := file.format != noReader && errors.Is(file.err, fs.ErrPermission)
		isFatal := file.named || isDeniedConfig
		switch {
		case file.err != nil && isFatal:
			f.Sources = append(f.Sources, Source{Path: file.name, Err: withoutPath(file.err)})
		case file.err != nil:
			f.unchecked = append(f.unchecked,
				uncheckedFile(file.name, filekind.Unreadable, withoutPath(file.err).Error()))
		case file.format == metaFormat:
			f.Metas = append(f.Metas, Meta{Path: file.name, Text: file.text})
			f.cover(file.name)
		case file.format != propertiesFormat:
			// Manifests and unsupported files are handled in later steps.
		case !file.named && isTemplate(file.text):
			f.unchecked = append(f.unchecked, uncheckedFile(file.name, filekind.Template, ""))
		default:
			source := Source{Path: file.name, Text: file.text, Authority: file.authority}
			if !file.named {
				source.Container.Assumptions = assumeComplete(file.text)
			}
			f.Sources = append(f.Sources, source)
		}
	}
}

// templateIndicatorKeys are the keys in which a placeholder cannot be meant literally, so
// that it shows the file to be a template.
var templateIndicatorKeys = []string{
	rolesKey, nodeIDKey, brokerIDKey, votersKey, bootstrapKey, listenersKey, advertisedKey,
}

// isTemplate reports whether a file has placeholders that must be filled in before Kafka reads it.
func isTemplate(text []byte) bool {
	for line := range bytes.Lines(text) {
		line = bytes.TrimSpace(line)
		if bytes.HasPrefix(line, []byte("{%")) || bytes.HasPrefix(line, []byte("{{")) {
			return true
		}
	}

	props, _ := java.ParseProperties(text) // the linter reports malformed escapes
	if _, hasProviders := props.Get("config.providers"); hasProviders {
		return false // Kafka itself may resolve the placeholders
	}
	return slices.ContainsFunc(templateIndicatorKeys, func(key string) bool {
		value, _ := props.Get(key)
		return manifest.TemplateMarker(value) != ""
	})
}

// CommonRelease returns the Kafka version that all readable sources specify, for example in
// image tags. It returns nil if a source specifies none or if they differ.
func (f *Found) CommonRelease() *release.Release {
	var common *release.Release
	for _, s := range f.Sources {
		if s.Err != nil {
			continue
		}
		if s.Release == nil {
			return nil
		}
		if common != nil && *common != *s.Release {
			return nil
		}
		common = s.Release
	}
	return common
}
