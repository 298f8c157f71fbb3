package source

import (
	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// Needs is what a command declares about its arguments. A [Resolver] provides them in that form.
// The zero value is the most cautious: there is no default target, and saved consent is ignored.
type Needs struct {
	Default Default
	Volumes Volumes

	// OnlyReads lets the command use the consent that is saved with a cluster. It must be false if
	// the command changes a cluster, or passes its flags on to a command that does.
	OnlyReads bool

	// OnlyDisks means that Kafka's own notations, HOST:PORT and the --bootstrap flags, do not apply.
	OnlyDisks bool

	// OneBareAddress accepts HOST:PORT only as the first argument. The later ones can be names or
	// times that look like an address, as in User:1000.
	OneBareAddress bool

	// SkipsDataDirs omits a node's other log directories if the one with its metadata log is passed
	// too. That is implied for a command that reads only one log.
	SkipsDataDirs bool

	// Names specifies what the arguments other than the one source are. The command receives the
	// source first, wherever the user has put it.
	Names NameKind

	// ObjectTypes has the words that can precede the source, and whether names can follow each one.
	ObjectTypes map[string]bool

	Config ConfigRole

	// UnsavedFlags never take their values from a saved cluster, because they refer to another one.
	UnsavedFlags []string
}

// NameKind specifies which names a command takes, and thus how they differ from a source.
type NameKind int

// The kinds of names.
const (
	NoNames       NameKind = iota // every argument is a source
	TopicNames                    // names, IDs or globs of topics, which never contain a slash or a colon
	ResourceNames                 // rarely have a slash, so such a name requires an explicit source
	AnyNames                      // can resemble a path or an address, as /brokers and User:1000 do
	CommandWords                  // a command and its arguments, which can also be relative paths in the metadata
)

// Default specifies where to look for a target if the command line has none. Each value includes
// the places of the values before it.
type Default int

// The places in which a default target is found.
const (
	// NoDefault is required for a command that changes a cluster, or that a probe or a script relies
	// on to examine one particular node. A forgotten variable would redirect such a command.
	NoDefault Default = iota
	// FromClientFile uses the address in the file of --command-config.
	FromClientFile
	// FromEnvironment also uses KRAFTCTL_ADDRESS and KRAFTCTL_COMMAND_CONFIG.
	FromEnvironment
	// FromLocalNode also uses the only Kafka process on this machine.
	FromLocalNode
)

// Volumes specifies which volumes k8s://NAMESPACE/NAME stands for; see [Opener.ExpandWorkloads].
type Volumes int

// The meanings of k8s://NAMESPACE/NAME.
const (
	// KeepWorkloads leaves the address as it is, for a connection or for [Open].
	KeepWorkloads Volumes = iota
	// SinglePodVolumes selects the volumes if NAME is a pod, and otherwise the running cluster.
	SinglePodVolumes
	// AllVolumes selects the volumes of all pods of the workload.
	AllVolumes
)

// ConfigRole specifies what a configuration file, as in --config, means to a command.
type ConfigRole int

// The meanings of a configuration file.
const (
	ConfigIsSettings  ConfigRole = iota // a file that only supplements the target, if the flag exists
	ConfigIsTarget                      // a node to examine, so that no default is needed
	ConfigIsBroker                      // the brokers' settings, from a file or from a running broker
	ConfigLocatesLogs                   // only an argument that stands for its log directories, or their copies
)

// The needs that the commands for browsing metadata logs share.
var (
	// NeedsLogs is for a command that reads one metadata log of each cluster among its arguments.
	NeedsLogs = Needs{
		Default: FromLocalNode, Volumes: SinglePodVolumes, OnlyReads: true, OneBareAddress: true,
		Config: ConfigLocatesLogs,
	}

	// NeedsAllCopies is for a command that reads each node's own copy of the metadata log.
	NeedsAllCopies = Needs{
		Default: FromLocalNode, Volumes: AllVolumes, OnlyReads: true, OneBareAddress: true,
		Config: ConfigLocatesLogs,
	}

	// NeedsLogAndNames is for a command that looks up names or paths in one metadata log.
	NeedsLogAndNames = Needs{
		Default: FromLocalNode, Volumes: SinglePodVolumes, OnlyReads: true, OneBareAddress: true, Names: AnyNames,
		Config: ConfigLocatesLogs,
	}
)

// WithNames returns a copy of n for a command that takes names of the given kind.
func (n Needs) WithNames(kind NameKind) Needs {
	n.Names = kind
	return n
}

// FirstSource returns the index of the first argument that is a source.
func (n Needs) FirstSource() int {
	if n.ObjectTypes != nil {
		return 1
	}
	return 0
}

// CountSources returns the number of args that are addresses or existing paths.
func (n Needs) CountSources(args []string) int {
	if n.startsWithObjectType(args) {
		args = args[1:]
	}
	return len(sliceutil.Filter(args, MayBeSource))
}

func (n Needs) startsWithObjectType(args []string) bool {
	if len(args) == 0 {
		return false
	}
	_, found := n.ObjectTypes[args[0]]
	return found
}

// lacksSource reports whether args are at most an object type and names.
func (n Needs) lacksSource(args []string) bool {
	switch {
	case len(args) == 0:
		return true
	case n.mayBeMistypedPath(args[0]):
		return false
	case n.ObjectTypes == nil:
		return n.Names != NoNames && !MayBeSource(args[0]) && !n.isSource(args[0])
	case len(args) == 1:
		return n.startsWithObjectType(args) && !HasMetadataLog(args[0])
	default:
		return n.ObjectTypes[args[0]] && !MayBeSource(args[1]) && !n.isSource(args[1])
	}
}
