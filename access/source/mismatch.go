package source

import (
	"errors"
	"io"
	"io/fs"
	"path"
	"path/filepath"
	"slices"

	"github.com/kraftctl/kraftctl/inspect/explain"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/inputfs"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// This file tells the user what an argument is, if a command cannot use it.

// describeArgument returns a phrase such as "a server log", to follow "ARGUMENT is". It returns "" for a
// path that does not exist or cannot be read.
func describeArgument(argument string) string {
	switch {
	case IsCluster(argument):
		return "the address of a running cluster"
	case IsPod(argument):
		return "the address of a pod's volumes"
	case IsHost(argument):
		return "a path on another host"
	}

	switch ClassifyPath(argument) {
	case Missing:
		return ""
	case Directory:
		return "a directory"
	case Stream:
		return "a pipe or a device"
	}
	head, err := readHead(argument)
	if err != nil {
		return ""
	}
	return describeContent(filepath.Base(argument), head)
}

// The descriptions of files that are not recognized more precisely.
const (
	anyTextFile   = "a text file"
	anyBinaryFile = "a binary file"
)

// describeContent describes a regular file that has the given name and begins with head.
func describeContent(name string, head []byte) string {
	kind := classifyContent(name, head)
	switch {
	case kind == Config:
		return "a configuration file"
	case metalog.ParseName(name).Kind != metalog.Other:
		return "a single file of a log directory"
	case len(head) == 0:
		return "an empty file"
	case kind == Binary && inputfs.IsPacked(head):
		return "an archive"
	case kind == Binary:
		return anyBinaryFile
	}

	if explain.Parse(string(head)).IsLog() {
		return "a server log"
	}
	switch {
	case composeServices().Match(head):
		return "a Compose file"
	case kubernetesVersion().Match(head):
		return "a Kubernetes manifest"
	default:
		return anyTextFile
	}
}

// isComposeFile reports whether path is a regular file that defines Compose services.
func isComposeFile(path string) bool {
	if ClassifyPath(path) != Text {
		return false
	}
	head, err := readHead(path)
	return err == nil && composeServices().Match(head)
}

// These patterns match the top-level keys that identify a kind of YAML file.
var (
	composeServices   = text.LazyRegexp(`(?m)^services:`)
	kubernetesVersion = text.LazyRegexp(`(?m)^apiVersion:`)
)

// unusableArgumentError returns the usage error for an argument that does not provide what a command
// requires, which is a phrase such as "a running cluster".
func unusableArgumentError(argument, requires, hint string) error {
	description := describeArgument(argument)
	if description != "" {
		return mismatchError(argument, description, requires, hint)
	}
	if _, err := readHead(argument); errors.Is(err, fs.ErrPermission) {
		return fault.AsUsage(err, fsx.PermissionHintFor(err))
	}
	return fault.New(fault.Usage, hint, "%q is not %s", argument, requires)
}

func mismatchError(argument, description, requires, hint string) error {
	return fault.New(fault.Usage, hint, "%s is %s, but this command requires %s", argument, description, requires)
}

// ExplainConfigError returns err, which occurred while using argument as a node's configuration
// file, unless the argument is evidently something else. It then returns an [unusableArgumentError].
//
// Call it only after a failure. Java reads any file as properties, so a file that Kafka accepts
// must not be rejected for its appearance.
func ExplainConfigError(err error, argument, requires, hint string) error {
	if err == nil {
		return nil
	}
	description := describeArgument(argument)
	kind := ClassifyPath(argument)
	isUnrecognized := slices.Contains([]string{"", anyTextFile, anyBinaryFile}, description)
	if kind == Config || kind == Stream || isUnrecognized {
		return err
	}
	return mismatchError(argument, description, requires, hint)
}

// rejectText returns a usage error if t is a text file that does not have the name of one of
// Kafka's files. Reading its records would only report that it is damaged.
func (t Target) rejectText() error {
	if metalog.ParseName(t.File).Kind != metalog.Other {
		return nil
	}

	// A file that cannot be read is reported when its records are read.
	file, err := t.Src.FS.Open(t.File)
	if err != nil {
		return nil //nolint:nilerr // see above
	}
	defer file.Close()
	head, _ := io.ReadAll(io.LimitReader(text.DecodeStream(file), configSniffBytes))

	name := path.Base(t.File)
	if len(head) == 0 || classifyContent(name, head) == Binary {
		return nil
	}
	return mismatchError(t.Src.Path(t.File), describeContent(name, head), "a metadata log", pathHint)
}

// RequireRecords returns a usage error if t is one of Kafka's files that hold no records, such
// as meta.properties or an index.
func (t Target) RequireRecords() error {
	kind := metalog.ParseName(t.File).Kind
	if t.File == "" || kind == metalog.Other || kind.HasRecords() {
		return nil
	}
	return fault.New(fault.Usage, "pass the log directory that contains the file",
		"%s contains no records, but this command requires a metadata log", t.Src.Path(t.File))
}
