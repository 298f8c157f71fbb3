package source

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
