package deployfile

// This file loads Compose files into one tree, in the order of Compose's own loader. For each
// file, it replaces the variables, imports the included files, resolves "extends", and merges the
// result into that of the earlier files.

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
)

var (
	errExtendsTooDeep = fmt.Errorf("extends is circular, or is nested more than %d levels deep", maxDepth)
	errIncludeTooDeep = fmt.Errorf("include is circular, or is nested more than %d levels deep", maxDepth)
)

// A scope gives the values of a Compose file their meaning. An included file has its own variables
// and directory, and an extended file has its own directory.
type scope struct {
	project *project
	dir     string            // the directory from which relative paths start
	dotenv  map[string]string // the variables of the .env files

	// extendedFiles caches the services of the files that were loaded with these variables.
	extendedFiles map[string]*serviceSet
}

// fileReference leads from a project to another file.
type fileReference struct {
	file    string // the clean path
	service string // the service that is extended; empty if the whole file is merged
}

// newProject returns a project without files, whose nodes and errors belong to r.
func (w *workspace) newProject(r *Result) *project {
	return &project{
		workspace:          w,
		result:             r,
		sections:           map[string]map[string]*node{},
		invalidEnvFiles:    map[string]error{},
		unreadableEnvFiles: map[string]error{},
	}
}

// loadProject merges files, of which the first determines the project's directory. The project's
// nodes and errors belong to r.
func (w *workspace) loadProject(r *Result, files []string) *project {
	p := w.newProject(r)
	p.files = sliceutil.Map(files, filepath.Clean)
	p.root = p.newScope(filepath.Dir(files[0]), nil)
	p.name = p.findName()
	p.model = p.root.loadFiles(p.files, 0)
	for _, file := range p.files[1:] {
		p.uses = append(p.uses, fileReference{file: file})
	}
	return p
}

// projectNameVariable sets the name of a project. Compose also defines it for interpolation.
const projectNameVariable = "COMPOSE_PROJECT_NAME"

// findName returns the project's name. It is empty if the project is named after its directory, which
// may have another name where it is deployed.
func (p *project) findName() string {
	if name := p.root.dotenv[projectNameVariable]; name != "" {
		return name
	}

	var template string
	for _, file := range p.files {
		for _, doc := range p.readDocument(file).roots() {
			template = cmp.Or(doc.text("name"), template)
		}
	}
	name, unset := p.root.interpolate(template)
	if unset != "" || name == "" {
		return template
	}
	p.root.dotenv[projectNameVariable] = normalizeProjectName(name)
	return normalizeProjectName(name)
}

// droppedFromProject matches what Compose removes from the name of a project.
var droppedFromProject = text.LazyRegexp(`^[^a-z0-9]+|[^a-z0-9_-]`)

func normalizeProjectName(name string) string {
	return droppedFromProject().ReplaceAllString(strings.ToLower(name), "")
}

// readDocument returns a parsed YAML file, or nil if the file cannot be read or is invalid.
func (p *project) readDocument(file string) *document {
	doc, isKnown := p.documents[file]
	if isKnown {
		return doc
	}
	if lines := p.readLines(file); lines != nil {
		parsed, err := parse(file, []byte(strings.Join(lines, "\n")))
		p.parseErrors[file] = err
		if err == nil && p.result.spend(parsed.cost, 0) {
			doc = parsed
		}
	}
	p.documents[file] = doc
	return doc
}

// loadFiles returns the merged content of files. The depth counts the includes that led to them.
func (s *scope) loadFiles(files []string, depth int) *node {
	var model *node
	for _, file := range files {
		for _, own := range s.bindFile(file) {
			doc := own
			for _, entry := range own.list("include") {
				doc = merge(withoutReplaced(s.include(entry, depth), own), doc)
			}
			model = merge(withoutReplaced(model, own), s.resolveExtends(doc, own))
		}
	}
	return model
}

// bindFile returns the YAML documents of a file with their variables replaced.
func (s *scope) bindFile(file string) []*node {
	p := s.project
	doc := p.readDocument(file)
	if doc == nil {
		return nil
	}

	// The parser has paid for one copy. A few files that include each other twice could make millions.
	cost := 0
	if doc.isBound {
		cost = doc.cost
	}
	if !p.result.spend(cost, 0) {
		return nil
	}
	doc.isBound = true

	if !slices.Contains(p.sources, doc) {
		p.sources = append(p.sources, doc)
	}
	isCompose := func(root *node) bool { return root.kind == yaml.MappingNode && root.get("apiVersion") == nil }
	return sliceutil.Map(sliceutil.Filter(doc.docs, isCompose), s.bind)
}

// bind returns a copy of n in which each value knows its scope, and has its variables replaced. A
// value with a variable that is not set stays as it is written.
func (s *scope) bind(n *node) *node {
	bound := *n
	bound.scope = s
	bound.template = n.value
	if value, unset := s.interpolate(n.value); unset == "" {
		bound.value = value
	}

	bound.items = sliceutil.Map(n.items, s.bind)
	bound.fields = sliceutil.Map(n.fields, func(f field) field { return field{f.key, s.bind(f.value)} })
	return &bound
}

// resolve returns the path under which a file that the scope names can be read.
func (s *scope) resolve(name string) string {
	if filepath.IsAbs(name) {
		return filepath.Clean(name)
	}
	return filepath.Join(s.dir, name)
}

// include returns the content of an entry of "include", which is a path or a mapping.
func (s *scope) include(entry *node, depth int) *node {
	p := s.project
	if depth >= maxDepth && p.result.Err == nil {
		p.result.Err = errIncludeTooDeep
	}
	names := entry.texts("path")
	if entry.value != "" {
		names = []string{entry.value}
	}
	if len(names) == 0 || p.result.Err != nil {
		return nil
	}

	files := sliceutil.Map(names, s.resolve)
	for i, file := range files {
		if p.readDocument(file) == nil {
			p.addUnreadInclude(names[i], file)
			return nil
		}
	}
	for _, file := range files {
		p.uses = append(p.uses, fileReference{file: file})
	}

	dir := filepath.Dir(files[0])
	if chosen := entry.text("project_directory"); chosen != "" {
		dir = s.resolve(chosen)
	}
	inner := p.newScope(dir, s.dotenv, sliceutil.Map(entry.texts("env_file"), s.resolve)...)
	return inner.loadFiles(files, depth+1).without("name", "include")
}

// serviceSet has the services of one file, which may extend each other.
type serviceSet struct {
	file        string           // empty unless the file is read for "extends"
	definitions map[string]*node // as they are before "extends" is resolved
	tagged      map[string]*node // the file's own definitions, whose tags apply to what they extend
	resolved    map[string]*node
}

// newServiceSet returns the services of doc. own is doc without the services that it includes.
func newServiceSet(doc, own *node) *serviceSet {
	return &serviceSet{
		definitions: doc.get("services").byKey(),
		tagged:      own.get("services").byKey(),
		resolved:    map[string]*node{},
	}
}

// resolveExtends returns doc with each service merged into the one that it extends. own is doc
// without the services that it includes.
func (s *scope) resolveExtends(doc, own *node) *node {
	if len(doc.pairs("services")) == 0 {
		return doc
	}
	set := newServiceSet(doc, own)
	services := *doc.get("services")
	services.fields = sliceutil.Map(services.fields, func(f field) field {
		return field{f.key, s.project.resolveService(set, f.key.value, 0)}
	})

	resolved := doc.without("services")
	resolved.fields = append(resolved.fields, field{doc.field("services").key, &services})
	return resolved
}

// resolveService returns a service of set together with what it extends, or nil if there is no such
// service. The result keeps its key "extends" only if the extended service cannot be read.
func (p *project) resolveService(set *serviceSet, name string, depth int) *node {
	if set.file != "" {
		p.uses = append(p.uses, fileReference{file: set.file, service: name})
	}
	if resolved := set.resolved[name]; resolved != nil {
		return resolved
	}

	definition := set.definitions[name]
	extends := definition.get("extends")
	if extends != nil && depth >= maxDepth && p.result.Err == nil {
		p.result.Err = errExtendsTooDeep
	}
	if extends == nil || p.result.Err != nil {
		return definition
	}

	baseSet := set
	if file := extends.get("file"); file != nil && file.value != "" {
		baseSet = file.scope.loadExtendedFile(file.scope.resolve(file.value))
	}
	baseName := cmp.Or(extends.text("service"), extends.value) // the short form is only the name
	if base := p.resolveService(baseSet, baseName, depth+1); base != nil && p.result.spend(base.cost(), 0) {
		definition = mergeAt("services.*", withoutReplaced(base, set.tagged[name]), definition.without("extends"))
	}
	set.resolved[name] = definition
	return definition
}

// loadExtendedFile returns the services of a file that "extends" names. Compose ignores the rest of
// the file, and its .env.
func (s *scope) loadExtendedFile(file string) *serviceSet {
	if set := s.extendedFiles[file]; set != nil {
		return set
	}

	inner := *s
	inner.dir = filepath.Dir(file)
	var model, last *node
	for _, last = range inner.bindFile(file) {
		model = merge(withoutReplaced(model, last), last)
	}

	set := newServiceSet(model, last)
	set.file = file
	s.extendedFiles[file] = set
	return set
}
