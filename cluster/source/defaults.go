package source

import (
	"cmp"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/text"
)

// This file finds something to read for a command whose arguments name nothing.

// The environment variables that select a default cluster.
const (
	addressVariable    = "KRAFTCTL_ADDRESS"
	clientFileVariable = "KRAFTCTL_COMMAND_CONFIG"
)

const clientFileFlag = "command-config"

// addDefaultTarget adds the first target that it finds in the file of --command-config, in the
// environment, or among the processes of this machine. If there is none, it returns args.
func (r *Resolver) addDefaultTarget(args []string) ([]string, error) {
	var finders []func() (string, error)
	if r.Needs.Default >= FromClientFile {
		finders = append(finders, r.findInClientFile)
	}
	if r.Needs.Default >= FromEnvironment {
		finders = append(finders, r.findInEnvironment)
	}
	if r.Needs.Default >= FromLocalNode && r.ProcDir != "" {
		finders = append(finders, r.findInProcesses)
	}

	for _, find := range finders {
		target, err := find()
		if err != nil {
			return nil, err
		}
		if target != "" {
			return r.insert(args, target), nil
		}
	}
	return args, nil
}

// findInClientFile returns the address in the file of --command-config, or "".
func (r *Resolver) findInClientFile() (string, error) {
	file := r.Opener.Kafka.ClientFile
	address, err := r.Opener.Kafka.addressInClientFile(file)
	if address != "" {
		r.Opener.env.Console.Note("using " + address + " from " + file)
	}
	return address, err
}

// findInEnvironment returns the default address, or "". With the address, it implies the default
// client file. That file is never used for another address, which must not receive its credentials.
func (r *Resolver) findInEnvironment() (string, error) {
	address, _ := r.Opener.env.LookupEnv(addressVariable)
	file, _ := r.Opener.env.LookupEnv(clientFileVariable)
	if r.isSet(clientFileFlag) {
		file = ""
	}

	if address == "" {
		inFile, err := r.Opener.Kafka.addressInClientFile(file)
		if inFile == "" {
			return "", err
		}
		r.Opener.env.Console.Note("using " + inFile + " and " + file + " from " + clientFileVariable)
		r.imply(clientFileFlag, file)
		return inFile, nil
	}

	address = ClusterAddress(address)
	if err := RejectPasswords(address); err != nil {
		r.Opener.env.Console.Note("using the address from " + addressVariable)
		return "", err
	}

	// A saved cluster has its own client file.
	note := "using " + address + " from " + addressVariable
	if file != "" && !isSaved(address) {
		r.imply(clientFileFlag, file)
		note += " and " + file + " from " + clientFileVariable
	}
	r.Opener.env.Console.Note(note)

	expanded, err := r.expandSaved([]string{address})
	if err != nil {
		return "", err
	}
	return expanded[0], nil
}

// findInProcesses returns the configuration file of the Kafka process on this machine, or "".
func (r *Resolver) findInProcesses() (string, error) {
	file, err := r.Opener.findLocalNode(r.ProcDir)
	if file != "" {
		r.Opener.env.Console.Note(describeDiscovery([]string{file}, 1))
	}
	return file, err
}

// addressInClientFile returns the address in bootstrap.servers or bootstrap.controllers of a client
// properties file. It returns "" if there is none, or if file is "".
func (k *Kafka) addressInClientFile(file string) (string, error) {
	if file == "" {
		return "", nil
	}
	settings, err := k.ClientSettings(file)
	if err != nil {
		return "", err
	}

	list := cmp.Or(settings.Properties["bootstrap.servers"], settings.Properties["bootstrap.controllers"])
	servers := strings.Fields(strings.ReplaceAll(list, ",", " "))
	if len(servers) == 0 {
		return "", nil
	}
	for i, server := range servers {
		// Kafka's client ignores a prefix such as SASL_SSL://.
		if _, rest, hasProtocol := strings.Cut(server, "://"); hasProtocol {
			servers[i] = rest
		}
	}

	address := strings.Join(servers, ",")
	if !hostPortList().MatchString(address) {
		return "", fault.New(fault.Usage, "correct the file, or pass kafka://HOST:PORT",
			"%s: the bootstrap servers must be a list of HOST:PORT", file)
	}
	return ClusterAddress(address), nil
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
