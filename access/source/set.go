package source

import (
	"io/fs"

	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/access/source/kube"
	"github.com/kraftctl/kraftctl/access/source/podstatus"
	"github.com/kraftctl/kraftctl/internal/archive"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/validate/find"
)

// A Set is everything that the arguments of a command refer to; see [Open]. Its files and
// port-forwards stay open until the scope of the [Opener] ends.
type Set struct {
	// Nodes lists the nodes with a configuration file first, sorted by the file's name. The
	// others follow in the order of the arguments. A node that was passed in several forms,
	// such as a configuration file and an archive, is listed once for each form.
	Nodes []*Node

	// CopiedConfigs are the configurations that came with copies of their nodes' disks, and
	// none of whose own log directories exists on this machine. They are not nodes of their own.
	CopiedConfigs []*ConfigFile

	// ConfigOfClusterLogs is the element of CopiedConfigs with which the logs of Clusters would be
	// loaded, or nil. It requires [Args.CopiesClusterLogs], and must be the only configuration.
	ConfigOfClusterLogs *ConfigFile

	// Clusters are the running clusters. [Open] does not connect to them.
	Clusters []*Cluster

	// Pods are the states of the pods that the k8s:// arguments refer to. The volumes of a pod
	// are a [Node] whose name is the pod's address.
	Pods []*kube.Description

	// ServerLogs are the application logs that were passed as arguments.
	ServerLogs []*ServerLog

	// Lint holds the configurations in directories, Compose files and Kubernetes manifests. Its
	// Partial field is false only if they can be expected to describe a whole cluster.
	Lint find.Found

	// InstallationPaths may belong to a Kafka installation, and so reveal its version.
	InstallationPaths []string

	// Unusable lists the inputs that exist, but cannot be examined.
	Unusable []Unusable

	// UnqueriedPods are the pods of the workloads to which kraftctl cannot connect.
	UnqueriedPods []podstatus.Status

	// Baseline holds earlier metadata logs to compare with, unless BaselineErr prevented opening them.
	Baseline    []*metalog.Log
	BaselineErr error
}

// SetOf returns the set that has one node for each of the files, and nothing else.
func SetOf(files ...*ConfigFile) *Set {
	set := &Set{}
	for _, file := range files {
		set.Nodes = append(set.Nodes, &Node{Name: file.Name, Config: file})
	}
	return set
}

// Configs returns the configuration files of the nodes that have one.
func (s *Set) Configs() []*ConfigFile {
	var files []*ConfigFile
	for _, node := range s.Nodes {
		if node.Config != nil {
			files = append(files, node.Config)
		}
	}
	return files
}

// AllConfigs returns [Set.Configs], followed by [Set.CopiedConfigs].
func (s *Set) AllConfigs() []*ConfigFile {
	return append(s.Configs(), s.CopiedConfigs...)
}

// ConfigNames returns the names of [Set.AllConfigs].
func (s *Set) ConfigNames() []string {
	return sliceutil.Map(s.AllConfigs(), func(file *ConfigFile) string { return file.Name })
}

// A Node is a Kafka node whose files can be read. It has one of three forms:
//
//   - a configuration file on this machine: Config is set
//   - a backup of the node's disks, a host or a pod: Backup is set
//   - bare log directories, on this machine or in any other archive: only Dirs is set
type Node struct {
	// Name is the argument, or the path of the first directory if the node is only a part of
	// an argument.
	Name string

	// Config is the node's configuration file. Dirs is then empty, because the directories
	// depend on the overrides with which the file is parsed.
	Config *ConfigFile

	// CopiedConfig is the element of [Set.CopiedConfigs] that has the node ID of Dirs, or nil.
	CopiedConfig *ConfigFile

	// Backup is the verified archive. Package collect decodes the facts in it. Dirs then
	// has only the copy of the directory with the metadata log, if that is formatted.
	Backup *archive.Archive

	// Dirs are log directories with the same cluster ID and node ID. At most one of them has a
	// metadata log. The node may have further directories that were not passed.
	Dirs []Dir

	// Candidates are the properties files in an argument without log directories. Only
	// [Opener.OpenMigration] sets them. It also leaves the Dirs of an argument ungrouped.
	Candidates []*ConfigFile
}

// A Dir is a log directory of a node, or a copy of one.
type Dir struct {
	Path    string       // the name in messages
	IsLocal bool         // Path is also a path on this machine, which shows the same content as Files
	Files   fs.FS        // the content of the directory
	Log     *metalog.Log // never nil, but empty if the directory has no metadata log
}

// A Cluster is a running cluster.
type Cluster struct {
	Address  string         // kafka://HOST:PORT or k8s://NAMESPACE/NAME
	Options  kafka.Options  // for [Kafka.Connect]
	Workload *kube.Workload // nil for a kafka:// address

	// Brokers has, by node ID, the listener of each broker to which a port-forward is open. It is
	// set only for a k8s:// address.
	Brokers map[int32]string
}

// Unusable is an argument, or a part of one, that cannot be examined.
type Unusable struct {
	Name    string // the argument, or a phrase such as "the configuration of k8s://prod/kafka"
	Problem Problem
	Err     error // may have a hint; see package fault
}

// Problem classifies why an input is [Unusable].
type Problem int

// The reasons why an input is unusable.
const (
	Unreadable     Problem = iota // a file on this machine cannot be read, or has the wrong content
	Unavailable                   // a directory, another machine or Kubernetes did not provide the data
	CannotConnect                 // the address or the client settings do not permit a connection
	PartOfWorkload                // Kubernetes did not provide a part of a workload, which the user has not named
)
