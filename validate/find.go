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
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
	"github.com/kraftctl/kraftctl/validate/manifest"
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
	f := &finder{fsys: fsys, env: env, seen: map[string]bool{}, skipped: skipped{}}
	for _, p := range paths {
		if err := f.path(p); err != nil {
			return nil, err
		}
	}
	found := &Found{Partial: len(paths) == 1 && f.named == 1}
	f.read(found, in)
	found.Notes = append(found.Notes, f.skipped.notes()...)
	found.NotChecked = slices.Concat(found.NotChecked, f.skipped[unreadable], f.skipped[brokenYAML])
	found.Partial = found.Partial && len(found.Sources) == 1 // a YAML file may be a whole cluster
	own(found)
	return found, nil
}

type finder struct {
	fsys    fsx.FS
	env     func(string) (string, bool)
	files   []foundFile
	seen    map[string]bool
	roots   []string // the directories that were named, and those of files that were
	named   int      // counts files that were named one by one
	skipped skipped
}

type foundFile struct {
	path string
	sure bool // somebody named the file, so that it is a node's whatever it looks like
	err  error
}

func (f *finder) add(file foundFile) {
	if !f.seen[file.path] {
		f.seen[file.path] = true
		f.files = append(f.files, file)
	}
}

func (f *finder) path(p string) error {
	if p == Stdin {
		f.named++
		f.add(foundFile{path: Stdin, sure: true})
		return nil
	}
	info, err := f.fsys.Stat(p)
	switch {
	case p == "":
		return errors.New("a path is empty")
	case err == nil && info.IsDir():
		f.roots = append(f.roots, p)
		f.walk(strings.TrimSuffix(p, "/"))
	case err == nil:
		f.roots = append(f.roots, path.Dir(p))
		f.named++
		f.add(foundFile{path: p, sure: path.Base(p) != metaprops.Name})
	case strings.ContainsAny(p, "*?["):
		return f.glob(p)
	default:
		f.named++
		f.add(foundFile{path: p, sure: true, err: err})
	}
	return nil
}

func (f *finder) glob(pattern string) error {
	dir := filepath.Dir(pattern)
	if strings.ContainsAny(dir, "*?[") {
		return fmt.Errorf("%s: only the last part of a path may be a pattern here; let the shell expand it, or name the directory", pattern)
	}
	entries, err := f.fsys.ReadDir(dir)
	if err != nil {
		return err
	}
	matched, named := false, f.named
	for _, entry := range entries {
		ok, err := filepath.Match(filepath.Base(pattern), entry.Name())
		if err != nil {
			return fmt.Errorf("%s: %w", pattern, err)
		}
		if ok {
			matched = true
			if err := f.path(filepath.Join(dir, entry.Name())); err != nil {
				return err
			}
		}
	}
	if f.named = named; !matched { // a pattern names no single file
		return fmt.Errorf("%s: no file matches", pattern)
	}
	return nil
}

// walk looks through a directory. Like grep -r it follows links to files, not to directories, which could lead in a circle;
// hidden directories hold no configurations, but copies (.git, and the ..data of a mounted ConfigMap).
func (f *finder) walk(dir string) {
	entries, err := f.fsys.ReadDir(dir)
	if err != nil {
		f.add(foundFile{path: dir, sure: true, err: err})
		return
	}
	for _, entry := range entries {
		name := path.Join(dir, entry.Name())
		switch {
		case entry.IsDir() && (strings.HasPrefix(entry.Name(), ".") || slices.Contains([]string{"node_modules", "vendor"}, entry.Name())):
		case entry.IsDir():
			f.walk(name)
		case strings.HasSuffix(entry.Name(), ".properties") || manifest.IsYAML(entry.Name()):
			f.add(foundFile{path: name})
		}
	}
}

func (f *finder) read(found *Found, in io.Reader) {
	slices.SortFunc(f.files, func(a, b foundFile) int { return cmp.Compare(a.path, b.path) })
	texts := make([][]byte, len(f.files))
	each(len(f.files), func(i int) {
		if file := &f.files[i]; file.err == nil {
			texts[i], file.err = readFile(f.fsys, in, file.path)
		}
	})
	var yaml []foundFile
	var manifests []manifest.File
	for i, file := range f.files {
		switch {
		case path.Base(file.path) == metaprops.Name && file.err == nil:
			found.Metas = append(found.Metas, Meta{Path: file.path, Text: texts[i]})
		case file.err != nil && (file.sure || errors.Is(file.err, fs.ErrPermission)):
			found.Sources = append(found.Sources, Source{Path: file.path, Err: plain(file.err)})
		case file.err != nil:
			f.skipped.add(unreadable, file.path, plain(file.err))
		case manifest.IsYAML(file.path) || file.path == Stdin && manifest.LooksLikeYAML(texts[i]):
			yaml, manifests = append(yaml, file), append(manifests, manifest.File{Name: file.path, Data: texts[i]})
		case !file.sure && !config.OfNode(texts[i]):
			f.skipped.add(otherPrograms, file.path, nil)
		case !file.sure && isTemplate(texts[i]):
			f.skipped.add(templates, file.path, nil)
		default:
			found.Sources = append(found.Sources, Source{Path: file.path, Text: texts[i]})
		}
	}
	f.manifests(found, yaml, manifests)
}

// beside reads a file that a Compose file names.
func (f *finder) beside(name string) ([]byte, error) {
	if f.env == nil && !slices.ContainsFunc(f.roots, func(root string) bool { return f.within(name, root) }) {
		return nil, errors.New("it is outside of the given paths: --resolve reads it")
	}
	return readFile(f.fsys, nil, name)
}

// owner is whose a directory is that a Compose file mounts.
func (f *finder) owner(dir string) (uid int, known bool) {
	if !slices.ContainsFunc(f.roots, func(root string) bool { return f.within(dir, root) }) {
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

// within reports whether a file is below a directory, links followed.
func (f *finder) within(name, dir string) bool {
	real := func(p string) string {
		if links, ok := f.fsys.(interface{ EvalSymlinks(string) (string, error) }); ok {
			if followed, err := links.EvalSymlinks(p); err == nil {
				return followed
			}
		}
		return p
	}
	relative, err := filepath.Rel(real(dir), real(name))
	return err == nil && filepath.IsLocal(relative)
}

// plain returns an error of the file system without the path, which the caller shows anyway.
func plain(err error) error {
	var at *fs.PathError
	switch {
	case errors.As(err, &at) && errors.Is(err, fs.ErrNotExist):
		return fmt.Errorf("there is no such file, or it is a link to one that is not there (%w)", at.Err)
	case errors.As(err, &at) && errors.Is(err, fs.ErrPermission):
		return fmt.Errorf("it may not be read: run as a user who may (%w)", at.Err)
	case errors.As(err, &at):
		return at.Err
	}
	return err
}

// readFile reads one configuration. Where there is no standard input, in is nil.
func readFile(fsys fsx.FS, in io.Reader, name string) (text []byte, err error) {
	if name == Stdin && in != nil {
		text, err = fsx.ReadAll(in, name)
	} else {
		text, err = fsys.ReadFile(name)
	}
	if err == nil && isBinary(text) {
		return nil, errors.New("it is not a text file")
	}
	return text, err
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

// own finds the owner of each meta.properties: the node whose file is X/server.properties, at any depth above, or X.properties.
func own(found *Found) {
	nodes := map[string]bool{}
	for _, s := range found.Sources {
		nodes[s.Path] = true
	}
	for i := range found.Metas {
		m := &found.Metas[i]
		for dir := path.Dir(m.Path); ; dir = path.Dir(dir) {
			for _, candidate := range []string{path.Join(dir, "server.properties"), dir + ".properties"} {
				if nodes[candidate] && m.Owner == "" {
					m.Owner = candidate
				}
			}
			if m.Owner != "" || dir == path.Dir(dir) {
				break
			}
		}
	}
}

// OnDisk reads the meta.properties in the log directories that the sources configure. A directory that several sources
// configure is on this machine for one of them at most: the one whose ID it has, or else nobody.
func OnDisk(fsys fsx.FS, found *Found, rel release.Release, reading func(path string) config.Options) []Meta {
	users := map[string][]*node{}
	for _, n := range readNodes(found.Sources, Options{Release: rel, Reading: reading}) {
		n.dataDirs(func(_, dir string) {
			if dir = n.onMachine(dir); dir != "" && !slices.Contains(users[dir], n) {
				users[dir] = append(users[dir], n)
			}
		})
	}
	var metas []Meta
	for _, dir := range slices.Sorted(maps.Keys(users)) {
		name := metaprops.FileIn(dir)
		text, err := readFile(fsys, nil, name)
		if err != nil || slices.ContainsFunc(found.Metas, func(m Meta) bool { return fsx.Same(fsys, m.Path, name) }) {
			continue // not formatted here, which is no mistake of the configuration; or found by another path
		}
		m, err := metaprops.Parse(text)
		own := func(n *node) bool {
			return len(users[dir]) == 1 || err == nil && !m.NoNodeID && n.hasID && m.NodeID == n.id
		}
		if i := slices.IndexFunc(users[dir], own); i >= 0 {
			metas = append(metas, Meta{Path: name, Text: text, Owner: users[dir][i].src.Path})
		}
	}
	return metas
}

// onMachine returns where a directory of the node is on this machine; empty for one of a container that is not mounted from here.
func (n *node) onMachine(dir string) string {
	source := n.src.Container.Storage[dir].Source
	switch {
	case n.src.Container.Lines == nil:
		return dir
	case strings.HasPrefix(source, "/"):
		return source
	case strings.HasPrefix(source, "."):
		return filepath.Join(filepath.Dir(n.src.Deployment.File), source)
	}
	return ""
}

// metaFile is a meta.properties of a node that Kafka can make sense of.
type metaFile struct {
	Meta
	metaprops.Properties
	owner *node
}

// place returns where a key stands; the first line when it is absent.
func (m *metaFile) place(key string) finding.Place {
	if m.Given != nil {
		return *m.Given
	}
	at := java.Position{Line: 1, Column: 1}
	props, _ := java.ParseProperties(m.Text) // it was read before
	if e, ok := props.Lookup(key); ok {
		at = e.Place()
	}
	return finding.Place{File: m.Path, Line: at.Line, Column: at.Column}
}
