package render

import (
	"bytes"
	"fmt"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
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
	// ReadConfig returns the content of a file and the authority of whoever can write it.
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

// absolutePath returns name as an absolute path, or unchanged if the working directory
// is unknown.
func absolutePath(name string) string {
	if absolute, err := filepath.Abs(name); err == nil {
		return absolute
	}
	return name
}

// Prepare reads the files of a project. For a chart, values are the paths of the user's
// values files, and symbolic links must stay within the chart or one of roots.
// The error is a *Problem if the project cannot be rendered safely.
func Prepare(disk Disk, project Project, values, roots []string) (*Job, error) {
	c := &collector{disk: disk}
	if project.Tool == Kustomize {
		if problem := c.addOverlay(project.File); problem != nil {
			return nil, problem
		}
		return c.newJob(project), nil
	}

	allowedRoots := append(slices.Clone(roots), project.Dir())
	if err := c.addChart(project.Dir(), allowedRoots); err != nil {
		return nil, &Problem{Reason: err.Error()}
	}
	job := c.newJob(project)
	for _, name := range values {
		data, writer, err := disk.ReadConfig(name)
		if err != nil {
			return nil, &Problem{Reason: err.Error()}
		}
		job.Values = append(job.Values, File{Name: name, Data: data})
		if writer.Restricted() {
			job.Restricted = true
		}
	}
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

// newJob returns a job with the files that were added so far.
func (c *collector) newJob(project Project) *Job {
	return &Job{Project: project, Files: c.files, Restricted: len(c.writers) > 0}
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
			return fmt.Errorf("the chart has more than %d files", maxFiles)
		}
		if err := c.addChartEntry(dir, entry.Name(), roots); err != nil {
			return err
		}
	}
	return nil
}

// addChartEntry reads one file or subdirectory of dir. It skips hidden directories and
// node_modules.
func (c *collector) addChartEntry(dir, base string, roots []string) error {
	name := path.Join(dir, base)
	info, err := c.disk.Stat(name)
	if err != nil {
		return err
	}
	if !info.IsDir() {
		_, err := c.add(name, roots)
		return err
	}

	if strings.HasPrefix(base, ".") || base == "node_modules" {
		return nil
	}
	if err := c.checkWithin(name, roots); err != nil {
		return err
	}
	return c.addChart(name, roots)
}

// add reads a file, which must be within one of roots.
func (c *collector) add(name string, roots []string) ([]byte, error) {
	if err := c.checkWithin(name, roots); err != nil {
		return nil, err
	}
	data, fileWriter, err := c.disk.ReadConfig(name)
	if err != nil {
		return nil, err
	}
	c.size += len(data)
	if c.size > maxBytes {
		return nil, fmt.Errorf("the total size of the files exceeds %d MiB", maxBytes>>20)
	}

	file := File{Name: name, Data: data}
	if err := c.checkWriters(file, fileWriter); err != nil {
		return nil, err
	}
	c.files = append(c.files, file)
	return data, nil
}

// checkWriters keeps root from reading a file on behalf of a user who can write to the
// project but cannot read that file. The known writers must be able to read the new file.
// If fileWriter is a new writer, it is recorded and must be able to read the earlier files.
func (c *collector) checkWriters(file File, fileWriter fsx.Authority) error {
	for _, writer := range c.writers {
		isSoleWriter := writer == fileWriter && !fileWriter.Shared()
		if isSoleWriter {
			continue
		}
		data, err := writer.ReadFile(file.Name)
		if err != nil {
			return err
		}
		if !bytes.Equal(data, file.Data) {
			return fmt.Errorf("%s changed while it was being read", file.Name)
		}
	}

	if !fileWriter.Restricted() || slices.Contains(c.writers, fileWriter) {
		return nil
	}
	c.writers = append(c.writers, fileWriter)
	return c.checkReadableBy(fileWriter)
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
			continue // a root that cannot be resolved permits nothing
		}
		if relative, err := filepath.Rel(realRoot, target); err == nil && filepath.IsLocal(relative) {
			return nil
		}
	}
	return fmt.Errorf("%s resolves to a file outside %s", name, roots[0])
}

// templatePosition captures the template that an error message of Helm names, as in
// "kafka/templates/pod.yaml:12".
var templatePosition = text.LazyRegexp(`/(templates/[\w./-]+)(:\d+)?`)

// Failure describes a failed run of the tool. Error messages of Helm and Kustomize can quote
// values and entire Secrets, so only the name of a known file is taken from stderr.
func (j *Job) Failure(stderr []byte) *Problem {
	switch {
	case j.hasDependencies && bytes.Contains(stderr, []byte("missing in charts/ directory")):
		return &Problem{
			Reason: "the chart's dependencies are missing, and kraftctl does not download them",
			Next:   "first run: helm dependency update " + Argument(j.Dir()),
		}
	case j.Tool == Helm && bytes.Contains(stderr, []byte("unknown flag: --skip-schema-validation")):
		return &Problem{Reason: "this version of helm is too old", Next: "install Helm 3.16 or later"}
	}

	reason := string(j.Tool) + " failed"
	if match := templatePosition().FindSubmatch(stderr); match != nil {
		template := path.Join(j.Dir(), string(match[1]))
		if file, ok := j.findFile(template); ok {
			reason += " in " + file.Name
		}
	}
	return &Problem{Reason: reason + "; the error message is hidden because it may contain secrets"}
}

// findFile returns the source file with the given name.
func (j *Job) findFile(name string) (File, bool) {
	return sliceutil.Find(j.Files, func(file File) bool { return file.Name == name })
}
