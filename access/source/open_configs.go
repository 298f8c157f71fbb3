package source

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
)

// This file reads the configuration files of the nodes on this machine, for [Open] and for the
// default target.

// standardConfigFiles are where Kafka's packages and images keep the configuration.
var standardConfigFiles = []string{
	"/etc/kafka/server.properties",
	"/etc/kafka/kraft/server.properties",
	"/etc/kafka/kafka.properties",
	"/opt/kafka/config/server.properties",
	"/opt/kafka/config/kraft/server.properties",
}

// addConfiguredNodes reads b.configs or, if there are no arguments, the files that it finds on
// this machine. An unreadable file is an error only if the user passed it. A discovered file is
// listed as unusable.
func (b *setBuilder) addConfiguredNodes() error {
	shouldDiscover := len(b.args.Names) == 0 && len(b.args.Configs) == 0
	if b.args.OnlyNodes && !shouldDiscover {
		files, err := b.opener.ReadNodeConfigs(withoutRepeatedPaths(b.configs))
		b.set.Nodes = slices.Concat(SetOf(files...).Nodes, b.set.Nodes)
		b.set.InstallationPaths = b.configs
		return err
	}

	processes := findProcesses(ProcDir)
	names := withoutRepeatedPaths(b.configs)
	if shouldDiscover {
		names = discoverConfigs(processes)
		if len(names) == 0 {
			return fault.New(fault.Usage,
				"pass the node's configuration file with -c server.properties, or pass kafka://HOST:PORT",
				"cannot find a Kafka node on this machine")
		}
	}
	names = slices.Compact(slices.Sorted(slices.Values(names)))
	if shouldDiscover {
		b.note("%s", describeDiscovery(names, len(processes)))
	}

	var nodes []*Node
	for _, name := range names {
		file, err := b.opener.readConfigInUse(name, processes, shouldDiscover)
		switch {
		case err == nil:
			nodes = append(nodes, &Node{Name: name, Config: file})
		case shouldDiscover:
			b.addUnusable(name, Unreadable, err)
		default:
			return err
		}
	}
	b.set.Nodes = slices.Concat(nodes, b.set.Nodes)

	b.set.InstallationPaths = slices.Concat(names, b.lintPaths)
	for _, process := range processes {
		if process.ClientsJar != "" && slices.Contains(names, process.ConfigFile) {
			b.set.InstallationPaths = append(b.set.InstallationPaths, process.ClientsJar)
		}
	}
	return nil
}

// findLocalNode returns the configuration file of the only Kafka process in procDir, which is
// normally [ProcDir], or "" if there is no such process. From then on, r reads that file
// with the permissions, environment and overrides of the process.
func (r *configReader) findLocalNode(procDir string) (string, error) {
	processes := findProcesses(procDir)
	if len(processes) == 0 {
		return "", nil
	}
	names := withoutRepeatedPaths(discoverConfigs(processes))
	if len(names) > 1 {
		slices.Sort(names)
		return "", fault.New(fault.Usage, "pass "+text.Or(names),
			"cannot choose among the %d Kafka nodes that are running on this machine", len(names))
	}

	const hint = "pass the node's log directory, or kafka://HOST:PORT"
	const isDiscovered = true
	file, err := r.readConfigInUse(names[0], processes, isDiscovered)
	if err != nil {
		return "", fault.New(fault.Usage, hint, "cannot use the Kafka process on this machine: %s", err.Error())
	}

	// The name becomes an argument, so a process must not be able to pass off anything else as one.
	if file.Process == nil || IsCluster(file.Name) || IsHost(file.Name) || !isTextFile(file.Name) {
		return "", fault.New(fault.Usage, hint,
			"cannot use the Kafka process on this machine: %s is not a configuration file", file.Name)
	}
	file.options.Overrides = file.Process.Overrides
	r.localNode = file
	return file.Name, nil
}

// withoutRepeatedPaths keeps only the first spelling of each path. A file that is passed twice
// would otherwise look like two nodes with the same ID.
func withoutRepeatedPaths(names []string) []string {
	var unique []string
	seen := map[string]bool{}
	for _, name := range names {
		absolute, err := filepath.Abs(name)
		if err != nil || !seen[absolute] {
			unique = append(unique, name)
		}
		seen[absolute] = true
	}
	return unique
}

// discoverConfigs returns the files of the running Kafka processes, or else the first standard
// file that exists.
func discoverConfigs(processes []*Process) []string {
	if len(processes) > 0 {
		return sliceutil.Map(processes, func(process *Process) string { return process.ConfigFile })
	}
	if name, found := sliceutil.Find(standardConfigFiles, isRegularFile); found {
		return []string{name}
	}
	return nil
}

// describeDiscovery returns the note about the files that [discoverConfigs] has chosen.
func describeDiscovery(names []string, processCount int) string {
	origin := "from the Kafka process on this machine"
	switch {
	case processCount == 0:
		origin = "from a standard location, because no Kafka process was found on this machine"
	case processCount > 1:
		origin = "from the Kafka processes on this machine"
	}
	return "using " + text.And(names) + " " + origin
}

// readConfigInUse reads a configuration file, and sets [ConfigFile.Process].
//
// It tries the processes that use the file, the most trusted first, and reads the file with
// the permissions of each process's user. Without a process that can read the file, it uses
// the permissions of the file's owner.
func (r *configReader) readConfigInUse(name string, processes []*Process, isDiscovered bool) (*ConfigFile, error) {
	// Reading a pipe or a device could block.
	if info, err := os.Stat(name); err == nil && !info.Mode().IsRegular() {
		return nil, unreadableConfig(notRegularError(name))
	}

	var readErr error
	for _, process := range processes {
		if !process.uses(name) {
			continue
		}

		// Even if root runs the node, another user may control the content of the file,
		// so the permissions of the file's owner apply.
		if process.User.UID == rootUID {
			file, err := r.ReadConfig(name)
			if err != nil {
				return nil, err
			}
			file.Process = process
			return file, nil
		}

		disk, err := fsx.As(process.User.WithReason("runs the Kafka process"))
		if err != nil {
			return nil, err
		}
		file, err := readConfigAs(disk, process, name)
		if err == nil {
			file.version = r.version
			return file, nil
		}
		readErr = err
	}

	// A process that cannot read the file is not a real node. If the user has not named the
	// file, such a process must not be able to make kraftctl read it.
	if readErr != nil && isDiscovered {
		return nil, readErr
	}
	return r.ReadConfig(name)
}

func notRegularError(path string) error {
	return &fs.PathError{Op: "open", Path: path, Err: fsx.ErrNotRegular}
}
