package render

import (
	"bytes"
	"fmt"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/text"
)

// Limits on the input of one project.
const (
	maxFiles = 10_000
	maxBytes = 64 << 20
)

// A Disk is a file system with owners and symbolic links, such as fsx.OS.
type Disk interface {
	fsx.FS
	ReadConfig(name string) ([]byte, fsx.Authority, error)
	EvalSymlinks(name string) (string, error)
}

// A File is a source file and its content.
type File struct {
	Name string
	Data []byte
}

// A Job is a project with all the files that are needed to render it.
type Job struct {
	Project
	Files  []File
	Values []File // the user's values files; a later file overrides an earlier one
	// Restricted is true if kraftctl runs as root and another user can write to one of the
	// files. The tool must then run without root's permissions.
	Restricted bool
}

// CopyPath returns the relative path that a source file has in the copy of a project.
func CopyPath(name string) string {
	absolute := absolutePath(name)
	return filepath.Join(".", absolute[len(filepath.VolumeName(absolute)):])
}

func absolutePath(name string) string {
	if absolute, err := filepath.Abs(name); err == nil {
		return absolute
	}
	return name
}

// Prepare reads the files of a project. Symbolic links in a chart must stay within roots.
// The error is a *Problem if the project cannot be rendered safely.
func Prepare(disk Disk, project Project, values, roots []string) (*Job, error) {
	c := &collector{disk: disk}
	job := &Job{Project: project}

	if project.Tool == Kustomize {
		if problem := c.addOverlay(project.File); problem != nil {
			return nil, problem
		}
	} else {
		if err := c.addChart(project.Dir(), append(slices.Clone(roots), project.Dir())); err != nil {
			return nil, &Problem{Reason: err.Error()}
		}
		for _, name := range values {
			data, authority, err := disk.ReadConfig(name)
			if err != nil {
				return nil, &Problem{Reason: err.Error()}
			}
			job.Values = append(job.Values, File{Name: name, Data: data})
			job.Restricted = job.Restricted || authority.Restricted()
		}
	}

	job.Files = c.files
	job.Restricted = job.Restricted || len(c.writers) > 0
	return job, nil
}

// A collector reads the files of one project.
type collector struct {
	disk    Disk
	files   []File
	writers []fsx.Authority // the users other than root who can write to the files
	entries int             // the directory entries visited so far
	size    int             // the bytes read so far
}

// addOverlay reads a kustomization file and all files that it refers to.
func (c *collector) addOverlay(file string) *Problem {
	// Kustomize's own rule is that a file must be in or below its kustomization's directory.
	read := func(dir, name string) ([]byte, error) { return c.add(name, []string{dir}) }
	include := func(dir, name string) error {
		_, err := read(dir, name)
		return err
	}
	o := &overlay{fsys: c.disk, read: read, include: include, seen: map[string]bool{}}
	o.load(file)
	return o.problem
}

// addChart reads the files in dir recursively.
func (c *collector) addChart(dir string, roots []string) error {
	entries, err := c.disk.ReadDir(dir)
	if err != nil {
		return err
	}
	for _, entry := range entries {
		c.entries++
		if c.entries > maxFiles {
			return fmt.Errorf("it has more than %d files", maxFiles)
		}
		name := path.Join(dir, entry.Name())
		info, err := c.disk.Stat(name)
		switch {
		case err != nil:
			return err
		case info.IsDir() && (strings.HasPrefix(entry.Name(), ".") || entry.Name() == "node_modules"):
			// Hidden directories and node_modules are not copied.
		case info.IsDir():
			if err = c.checkWithin(name, roots); err == nil {
				err = c.addChart(name, roots)
			}
		default:
			_, err = c.add(name, roots)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// add reads a file, which must be within one of roots.
func (c *collector) add(name string, roots []string) ([]byte, error) {
	if err := c.checkWithin(name, roots); err != nil {
		return nil, err
	}
	data, own, err := c.disk.ReadConfig(name)
	if err != nil {
		return nil, err
	}
	c.size += len(data)
	if c.size > maxBytes {
		return nil, fmt.Errorf("its files are larger than %d MiB", maxBytes>>20)
	}

	// Root must not read a file for a user who can write the project but cannot read that file.
	for _, writer := range c.writers {
		if writer == own && !own.Shared() {
			continue
		}
		permitted, err := writer.ReadFile(name)
		if err != nil {
			return nil, err
		}
		if !bytes.Equal(permitted, data) {
			return nil, fmt.Errorf("%s changed while it was being read", name)
		}
	}
	if own.Restricted() && !slices.Contains(c.writers, own) {
		c.writers = append(c.writers, own)
		if err := c.checkReadableBy(own); err != nil {
			return nil, err
		}
	}

	c.files = append(c.files, File{Name: name, Data: data})
	return data, nil
}

// checkReadableBy returns an error unless a writer can read all files that were added so far.
func (c *collector) checkReadableBy(writer fsx.Authority) error {
	for _, file := range c.files {
		if _, err := writer.ReadFile(file.Name); err != nil {
			return err
		}
	}
	return nil
}

// checkWithin returns an error unless name is within one of roots after resolving links.
func (c *collector) checkWithin(name string, roots []string) error {
	target, err := c.disk.EvalSymlinks(absolutePath(name))
	if err != nil {
		return err
	}
	for _, root := range roots {
		realRoot, err := c.disk.EvalSymlinks(absolutePath(root))
		if err != nil {
			continue
		}
		if relative, err := filepath.Rel(realRoot, target); err == nil && filepath.IsLocal(relative) {
			return nil
		}
	}
	return fmt.Errorf("%s leads to a file outside %s", name, roots[0])
}

// templatePosition captures the template that an error message of Helm names.
var templatePosition = text.LazyRegexp(`/(templates/[\w./-]+)(:\d+)?`)

// Failure describes a failed run of the tool. Error messages of Helm and Kustomize can quote
// values and entire Secrets, so only the name of a known file is taken from stderr.
func (j *Job) Failure(stderr []byte) *Problem {
	switch {
	case j.hasDependencies && bytes.Contains(stderr, []byte("missing in charts/ directory")):
		return &Problem{
			Reason: "its dependencies are missing, and kraftctl does not download them",
			Next:   "first run: helm dependency update " + Argument(j.Dir()),
		}
	case j.Tool == Helm && bytes.Contains(stderr, []byte("unknown flag: --skip-schema-validation")):
		return &Problem{Reason: "this version of helm is too old", Next: "install Helm 3.16 or later"}
	}

	reason := string(j.Tool) + " failed"
	if match := templatePosition().FindSubmatch(stderr); match != nil {
		if file, ok := j.file(path.Join(j.Dir(), string(match[1]))); ok {
			reason += " in " + file.Name
		}
	}
	return &Problem{Reason: reason + "; its message is hidden because it may contain secrets"}
}

func (j *Job) file(name string) (File, bool) {
	i := slices.IndexFunc(j.Files, func(file File) bool { return file.Name == name })
	if i < 0 {
		return File{}, false
	}
	return j.Files[i], true
}
