package config

import (
	"io/fs"
	"path/filepath"
)

// JVM holds the properties of a Java process that are needed to find and read its JAAS file
// and its Kerberos files.
type JVM struct {
	// Properties are the system properties. They can contain secrets.
	Properties map[string]string
	// Dir is the working directory, or "" to use the working directory of this process.
	Dir string
	// Env looks up an environment variable. It may be nil.
	Env func(name string) (string, bool)
	// UID is the ID of the process's user, which is part of the name of the default ticket cache.
	UID int
	// ReadFile and ReadDir have the permissions of the user who chose the system properties.
	ReadFile func(name string) ([]byte, error)
	ReadDir  func(name string) ([]fs.DirEntry, error)
}

// Getenv returns the value of an environment variable, or "".
func (jvm JVM) Getenv(name string) string {
	if jvm.Env != nil {
		if value, isSet := jvm.Env(name); isSet {
			return value
		}
	}
	return ""
}

// Path resolves name against the working directory.
func (jvm JVM) Path(name string) string {
	if filepath.IsAbs(name) {
		return name
	}
	return filepath.Join(jvm.Dir, name)
}

// JVM returns how the node is started. It reports false if there is no [Options.FindJVM].
func (n *Node) JVM() (JVM, bool) {
	if n.findJVM == nil {
		return JVM{}, false
	}
	return n.findJVM(n), true
}
