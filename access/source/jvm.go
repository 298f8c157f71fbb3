package source

import (
	"io/fs"
	"os"
	"strings"

	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/access/kafka/kerberos"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/kraft/config"
)

// This file finds the system properties of a Kafka JVM, which name the JAAS file and
// krb5.conf. In each function, authority holds the permissions of the user who owns the
// configuration file. They keep that user from reading other files through kraftctl.

// jvmFinder returns a function for [config.Options.FindJVM]. The function prefers the
// files of the running node, because start scripts and systemd units set a KAFKA_OPTS that
// kraftctl does not inherit.
func (r *configReader) jvmFinder(authority fsx.Authority) func(*config.Node) config.JVM {
	return func(node *config.Node) config.JVM {
		fromEnvironment := r.jvmFromEnvironment(authority)
		if process := findProcessOf(node.File, node.MetadataLogDir); process != nil {
			jvm := jvmOfProcess(process, authority)
			if namesLoginFile(jvm) || !namesLoginFile(fromEnvironment) {
				return jvm
			}
		}
		return fromEnvironment
	}
}

func namesLoginFile(jvm config.JVM) bool {
	return jvm.Properties[kafka.JAASFileProperty] != "" || jvm.Properties[kerberos.FileProperty] != "" ||
		jvm.Getenv("KRB5_CONFIG") != ""
}

// jvmFromEnvironment returns the JVM that Kafka's scripts would start with KAFKA_OPTS.
func (r *configReader) jvmFromEnvironment(authority fsx.Authority) config.JVM {
	options, _ := r.env.LookupEnv("KAFKA_OPTS")
	properties := parseSystemProperties(strings.Fields(options))
	if authority.Restricted() {
		// Another user's JAAS file could refer to secrets among root's system properties.
		properties = map[string]string{
			kafka.JAASFileProperty: properties[kafka.JAASFileProperty],
			kerberos.FileProperty:  properties[kerberos.FileProperty],
		}
	}
	return config.JVM{
		Properties: properties,
		Env:        r.env.LookupEnv, // only for the paths in KRB5_CONFIG and KRB5CCNAME
		UID:        os.Getuid(),
		ReadFile:   authority.ReadFile,
		ReadDir:    directoryReader(authority.Disk),
	}
}

// jvmOfProcess returns the JVM of a running node. Files that its system properties name are
// read with the permissions of the node's user or, if that is root, with authority.
func jvmOfProcess(process *Process, authority fsx.Authority) config.JVM {
	// A user who can write the configuration chooses the servers that receive the credentials,
	// so that user's permissions apply even if root runs the node.
	if process.User.UID == rootUID {
		return process.JVM(authority.ReadFile, directoryReader(authority.Disk))
	}

	openDisk := func() (fsx.OS, error) { return fsx.As(process.User.WithReason("runs the Kafka process")) }
	readFile := func(name string) ([]byte, error) {
		disk, err := openDisk()
		if err != nil {
			return nil, err
		}
		return disk.ReadFile(name)
	}
	return process.JVM(readFile, directoryReader(openDisk))
}

// directoryReader returns a function that lists directories on the file system from openDisk.
func directoryReader(openDisk func() (fsx.OS, error)) func(string) ([]fs.DirEntry, error) {
	return func(name string) ([]fs.DirEntry, error) {
		disk, err := openDisk()
		if err != nil {
			return nil, err
		}
		return disk.ReadDir(name)
	}
}

// parseSystemProperties returns the -Dname=value options among the options of a JVM.
func parseSystemProperties(options []string) map[string]string {
	properties := map[string]string{}
	for _, option := range options {
		if definition, ok := strings.CutPrefix(option, "-D"); ok {
			name, value, _ := strings.Cut(definition, "=")
			properties[name] = value
		}
	}
	return properties
}
