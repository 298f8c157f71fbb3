package collect

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/source"
	"github.com/kraftctl/kraftctl/validate"
	"github.com/kraftctl/kraftctl/validate/explain"
	"github.com/kraftctl/kraftctl/validate/manifest"
)

// TargetsHint tells the user which arguments [FindTargets] accepts.
const TargetsHint = "pass a configuration file, a log directory, a server log, or kafka://HOST:PORT"

// standardConfigFiles are where Kafka's packages and images keep the configuration.
var standardConfigFiles = []string{
	"/etc/kafka/server.properties",
	"/etc/kafka/kraft/server.properties",
	"/etc/kafka/kafka.properties",
	"/opt/kafka/config/server.properties",
	"/opt/kafka/config/kraft/server.properties",
}

// TargetRequest holds the arguments of doctor.
type TargetRequest struct {
	Args     []source.Argument
	Configs  []string // known to be configuration files
	Archives []string // known to contain a metadata log

	// Manifests are the objects of the workloads that were read from Kubernetes.
	Manifests []manifest.File

	// HasOtherInputs is true if the caller examines further arguments itself. It is then not
	// an error if there are no targets, and none are discovered.
	HasOtherInputs bool

	Stdin     io.Reader
	LookupEnv func(key string) (string, bool)
}

// Targets are the things that a [Survey] examines.
type Targets struct {
	// Configs are the configuration files of nodes on this machine. Discovered is true if
	// the user did not name them.
	Configs    []string
	Discovered bool

	// Addresses are the addresses of running clusters, such as kafka://HOST:PORT.
	Addresses []string

	// Unusable is for the caller to record the discovered files that it cannot read.
	Unusable []UnusableInput

	processes   []*Process      // all Kafka processes on this machine
	lintPaths   []string        // directories and files that may contain further configurations
	lintSources *validate.Found // the configurations in lintPaths and in manifests
	directories []string        // log directories and archives
	logs        []*logFile      // server logs
}

// FindTargets sorts the arguments of doctor. If there are none, it looks for Kafka
// processes on this machine, and then for a configuration file in the standard locations.
func FindTargets(request TargetRequest) (*Targets, error) {
	t := &Targets{
		Configs:     slices.Clone(request.Configs),
		processes:   findProcesses(),
		directories: slices.Clone(request.Archives),
	}
	hasInputs := len(request.Args) > 0 || len(request.Configs) > 0 || request.HasOtherInputs
	if !hasInputs {
		if err := t.discover(); err != nil {
			return nil, err
		}
	}

	stdin, err := t.addArgs(request)
	if err != nil {
		return nil, err
	}
	slices.Sort(t.Configs)
	t.Configs = slices.Compact(t.Configs)

	t.lintSources, err = validate.Find(fsx.OS{}, request.LookupEnv, stdin, t.lintPaths)
	if err != nil {
		return nil, err
	}
	t.lintSources.AddManifests(request.Manifests)

	if t.isEmpty() && !request.HasOtherInputs {
		quoteName := func(arg source.Argument) string { return strconv.Quote(arg.Name) }
		quoted := strings.Join(text.FormatEach(request.Args, quoteName), ", ")
		return nil, fault.New(fault.Usage, TargetsHint, "no configuration files or log directories found in %s", quoted)
	}
	return t, nil
}

// isEmpty reports whether there is nothing to examine.
func (t *Targets) isEmpty() bool {
	count := len(t.Configs) + len(t.lintSources.Sources) + len(t.directories) + len(t.Addresses) + len(t.logs)
	return count == 0
}

// addArgs adds request.Args. That may consume standard input, so it returns a reader
// that yields the input again.
func (t *Targets) addArgs(request TargetRequest) (io.Reader, error) {
	stdin := request.Stdin
	for _, arg := range request.Args {
		var err error
		switch {
		case source.IsCluster(arg.Name):
			t.Addresses = append(t.Addresses, arg.Name)
		case arg.Name == validate.Stdin:
			stdin, err = t.addStdin(stdin)
		default:
			err = t.addPath(arg.Name, arg.Kind)
		}
		if err != nil {
			return nil, err
		}
	}
	return stdin, nil
}

// discover sets t.Configs to the files of the running Kafka processes, or else to the
// first standard file that exists.
func (t *Targets) discover() error {
	t.Discovered = true
	for _, process := range t.processes {
		t.Configs = append(t.Configs, process.ConfigFile)
	}
	if len(t.Configs) > 0 {
		return nil
	}

	index := slices.IndexFunc(standardConfigFiles, isRegularFile)
	if index < 0 {
		return fault.New(fault.Usage, "pass the node's configuration file: kraftctl doctor -c server.properties",
			"cannot find a Kafka node on this machine")
	}
	t.Configs = []string{standardConfigFiles[index]}
	return nil
}

// addStdin adds standard input as a server log or as a configuration. It returns a reader
// that yields the same input again.
func (t *Targets) addStdin(stdin io.Reader) (io.Reader, error) {
	data, err := io.ReadAll(io.LimitReader(stdin, fsx.MaxRead))
	if err != nil {
		return nil, fault.New(fault.Failure, "", "cannot read standard input: %w", err)
	}

	if _, isLog := explain.ReadLog(string(data)); isLog {
		t.logs = append(t.logs, &logFile{path: "standard input", isRead: true, tail: string(data)})
	} else {
		t.lintPaths = append(t.lintPaths, validate.Stdin)
	}
	return bytes.NewReader(data), nil
}

// addPath adds a file or directory of the given kind.
func (t *Targets) addPath(path string, kind source.PathKind) error {
	_, err := os.Stat(path)
	if errors.Is(err, fs.ErrNotExist) {
		return fault.New(fault.Usage, TargetsHint, "path %q does not exist", path)
	}
	if err != nil {
		return fault.New(fault.Usage, TargetsHint, "%w", err)
	}

	log := &logFile{disk: fsx.OS{}, path: path}
	switch {
	case kind == source.Directory:
		// A directory can contain both configuration files and log directories.
		if found, err := metalog.Find(fsx.Dir(fsx.OS{}, path), ".", path); err == nil && len(found) > 0 {
			t.directories = append(t.directories, path)
		}
		t.lintPaths = append(t.lintPaths, path)
	case kind == source.Stream:
		return fault.New(fault.Usage, "save the input to a regular file and pass that file",
			"%w", notRegularError(path))
	case kind == source.Config:
		t.Configs = append(t.Configs, path)
	case log.isServerLog():
		t.logs = append(t.logs, log)
	case kind == source.Text:
		t.lintPaths = append(t.lintPaths, path)
	default:
		t.directories = append(t.directories, path) // an archive
	}
	return nil
}

func notRegularError(path string) error {
	return &fs.PathError{Op: "open", Path: path, Err: fsx.ErrNotRegular}
}

// ProcessesOf returns the processes that use a configuration file, the most trusted first.
// It returns an error if the file is a pipe or a device, because reading it could block.
func (t *Targets) ProcessesOf(configFile string) ([]*Process, error) {
	if info, err := os.Stat(configFile); err == nil && !info.Mode().IsRegular() {
		return nil, notRegularError(configFile)
	}
	isUnrelated := func(process *Process) bool { return !process.uses(configFile) }
	return slices.DeleteFunc(slices.Clone(t.processes), isUnrelated), nil
}

// InstallationPaths returns the paths that may belong to a Kafka installation, and so
// reveal its version.
func (t *Targets) InstallationPaths() []string {
	paths := slices.Concat(t.Configs, t.lintPaths)
	for _, process := range t.processes {
		if process.ClientsJar != "" && slices.Contains(t.Configs, process.ConfigFile) {
			paths = append(paths, process.ClientsJar)
		}
	}
	return paths
}
