package source

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/inputfs"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate/deployfile/workspace"
	"github.com/kraftctl/kraftctl/validate/find"
)

// ArgsHint tells the user which arguments [Open] accepts.
const ArgsHint = "pass a configuration file, a log directory or its archive, a server log, or kafka://HOST:PORT"

// Args are the arguments of a command.
type Args struct {
	Names   []string // paths, addresses, or "-" for standard input
	Configs []string // known to be configuration files, such as the values of --config

	// Overrides apply to every configuration, and can change its node ID and its log directories.
	Overrides []config.Property

	// CopiesClusterLogs is for a command that examines the log of a running cluster like a copied
	// disk; see [Set.ConfigOfClusterLogs].
	CopiesClusterLogs bool

	// OnlyNodes is for a command that has no use for server logs, Kubernetes manifests and the
	// states of pods. Every text file is then a configuration or a Compose file, every other path
	// must have a log directory, and the configurations may be pipes and keep their order.
	OnlyNodes bool

	// SkipFoundConfigs keeps the configurations inside directories from being matched with disks.
	SkipFoundConfigs bool

	// SkipVolumes makes k8s://NAMESPACE/NAME stand only for the running cluster, so that no helper
	// container is needed.
	SkipVolumes bool

	// Quiet omits most notes about the nodes and configurations that are found. It is for a command
	// that has opened the same arguments before.
	Quiet bool
}

// Open determines what each argument is, and opens it. If there are no arguments, it looks for
// Kafka processes on this machine, and then for a configuration file in the standard locations.
// It prints a note about what it has found there.
//
// It returns a usage error for a mistake in the arguments, such as a path that does not exist,
// and if they contain nothing to examine. A host that is down, or an archive that is corrupt,
// is listed in [Set.Unusable] instead, so that the other arguments can still be examined.
//
// Open fetches the hosts and pods, and opens the port-forwards.
func Open(ctx context.Context, args Args, opener *Opener) (*Set, error) {
	b := &setBuilder{args: args, opener: opener, configs: slices.Clone(args.Configs), stdin: opener.env.Stdin}

	// A k8s:// address expands to the volumes of its pods, which are then fetched along with
	// the ssh:// hosts.
	names, err := b.addWorkloads(ctx)
	if err != nil {
		return nil, err
	}
	if err := opener.FetchHosts(ctx, names); err != nil {
		return nil, err
	}
	for _, name := range names {
		if err := b.addArgument(name); err != nil {
			return nil, err
		}
	}

	if err := b.addLintSources(); err != nil {
		return nil, err
	}
	b.configs = append(b.configs, b.findConfigsOfLocalDisks()...)
	if err := b.addConfiguredNodes(); err != nil {
		return nil, err
	}
	b.matchCopies()
	if err := b.matchFoundConfigs(); err != nil {
		return nil, err
	}
	if len(b.set.CopiedConfigs) > 0 {
		b.set.Lint.Partial = true // an operator copies whichever nodes are available
	} else if b.errWithoutCopies != nil {
		return nil, b.errWithoutCopies
	}
	b.addClusters()

	if b.set.isEmpty() {
		quoted := strings.Join(sliceutil.Map(args.Names, strconv.Quote), ", ")
		return nil, fault.New(fault.Usage, ArgsHint, "no configuration files or log directories found in %s", quoted)
	}
	if len(names)+len(args.Configs) > 1 {
		b.addEmptyArguments()
	}
	return &b.set, nil
}

// addEmptyArguments lists the directories that have neither a log directory nor a configuration. Such
// an argument may be a wiped disk, so a report must not appear to cover it.
func (b *setBuilder) addEmptyArguments() {
	for _, dir := range b.dirsWithoutLogs {
		if b.isConfiguredDirectory(dir) {
			continue // the checks of its node cover it
		}
		switch found, err := find.Sources(fsx.OS{}, b.opener.env.LookupEnv, nil, []string{dir}); {
		case err != nil:
			b.addUnusable(dir, Unreadable, err)
		case len(found.Sources) == 0 && len(found.NotChecked) == 0:
			b.addUnusable(dir, Unavailable, errors.New("no configuration files or log directories found"))
		}
	}
}

// isConfiguredDirectory reports whether path is a log directory in the configuration of a node.
func (b *setBuilder) isConfiguredDirectory(path string) bool {
	dir := Dir{Path: path, IsLocal: true}
	return slices.ContainsFunc(b.set.Nodes, func(node *Node) bool {
		return node.Config != nil && dir.IsOneOf(b.settingsOf(node.Config))
	})
}

// isEmpty reports whether there is nothing to examine or to report.
func (s *Set) isEmpty() bool {
	count := len(s.Nodes) + len(s.Clusters) + len(s.Pods) + len(s.ServerLogs) + len(s.Lint.Sources) + len(s.Unusable)
	return count == 0
}

// setBuilder holds the state of one call to [Open].
type setBuilder struct {
	args   Args
	opener *Opener
	set    Set
	stdin  io.Reader // yields standard input, even after that has been classified

	// These arguments have been classified, but are opened together at the end.
	configs   []string         // the configuration files of nodes on this machine
	addresses []string         // running clusters
	lintPaths []string         // directories and files that may contain further configurations
	manifests []workspace.File // the objects of the workloads that were read from Kubernetes

	dirsWithoutLogs []string // the directories among lintPaths that contain no log directory

	// errWithoutCopies is the error for a directory that has only configurations, unless they describe copied disks.
	errWithoutCopies error
}

// settingsOf returns the node ID and the directories in file, which are the same for all Kafka versions.
func (b *setBuilder) settingsOf(file *ConfigFile) *config.Node {
	return file.Check(release.Newest(), b.args.Overrides...).Node
}

// note prints a note, unless [Args.Quiet] is set.
func (b *setBuilder) note(format string, args ...any) {
	if !b.args.Quiet {
		b.opener.env.Console.Note(fmt.Sprintf(format, args...))
	}
}

func (b *setBuilder) addUnusable(name string, problem Problem, err error) {
	b.set.Unusable = append(b.set.Unusable, Unusable{Name: name, Problem: problem, Err: err})
}

// addArgument adds any argument but the address of a workload.
func (b *setBuilder) addArgument(name string) error {
	switch {
	case IsCluster(name):
		b.addresses = append(b.addresses, name)
	case IsHost(name):
		b.addHost(name)
	case b.args.OnlyNodes:
		return b.addNodePath(name)
	case name == inputfs.Stdin:
		return b.addStdin()
	default:
		return b.addPath(name)
	}
	return nil
}

// addHost adds a host or the volumes of a pod, which must have been fetched.
func (b *setBuilder) addHost(address string) {
	target, err := b.opener.OpenTarget(address, pathHint)
	switch {
	case err == nil:
		b.addTarget(address, target)
	case IsPod(address) && b.opener.IsEmptyPod(address):
		// There is nothing to check, and the pod's finding mentions the empty volume.
		for _, pod := range b.set.Pods {
			if pod.Address == address {
				pod.HasEmptyVolume = true
			}
		}
	case slices.Contains(b.args.Names, address):
		b.addUnusable(address, Unavailable, err)
	default:
		b.addUnusable(address, PartOfWorkload, err)
	}
}

// addStdin adds standard input as a server log or as a configuration.
func (b *setBuilder) addStdin() error {
	// The linter needs the undecoded bytes, and refuses the input if it has the extra one.
	start, startErr := io.ReadAll(io.LimitReader(b.stdin, fsx.MaxRead+1))
	in := io.Reader(bytes.NewReader(start))
	if len(start) > fsx.MaxRead {
		in = io.MultiReader(in, b.stdin)
	}
	content, isCut, err := ReadEnd(in, fsx.MaxRead/2)
	if err = cmp.Or(startErr, err); err != nil {
		return fault.New(fault.Failure, "", "cannot read standard input: %w", err)
	}
	b.stdin = bytes.NewReader(start)

	switch log := NewServerLog("standard input", content); {
	case log.Parsed().IsLog():
		log.isCut = isCut
		b.set.ServerLogs = append(b.set.ServerLogs, log)
	case isCut:
		return fault.New(fault.Usage, "pass a server log or a configuration",
			"standard input is not a server log, and exceeds the size limit of %d MiB", fsx.MaxRead>>20)
	default:
		b.lintPaths = append(b.lintPaths, find.Stdin)
	}
	return nil
}

// addNodePath adds a path on this machine for [Args.OnlyNodes].
func (b *setBuilder) addNodePath(path string) error {
	kind, err := classifyPath(path)
	if err != nil {
		return fault.AsUsage(err, "")
	}
	if kind == Config || kind == Text {
		if isComposeFile(path) {
			b.lintPaths = append(b.lintPaths, path)
		} else {
			b.configs = append(b.configs, path)
		}
		return nil
	}
	target, err := b.openLogDirs(path)
	if err != nil && kind == Directory {
		// The files are used only if they match copied disks, because Kafka's own directory has several samples.
		if files, _ := b.readFoundConfigs(b.searchDirectories([]string{path}).Sources); len(files) > 0 {
			hint := "pass the configuration file of each node instead, such as " + files[0].Name
			b.errWithoutCopies = fault.New(fault.Usage, hint, "%v", err)
			return nil
		}
	}
	if err != nil {
		return err
	}
	b.addTarget(path, target)
	return nil
}

// addPath adds a file or directory on this machine.
func (b *setBuilder) addPath(path string) error {
	kind, err := classifyPath(path)
	if err != nil {
		b.addUnusable(path, Unreadable, err)
		return nil
	}

	switch kind {
	case Missing:
		return b.addPartOfPath(path)
	case Stream:
		return fault.New(fault.Usage, "save the input to a regular file and pass that file",
			"%w", notRegularError(path))
	case Directory:
		// A directory can contain both configuration files and log directories. addLintSources
		// reports a lack of permission, but does not read the log directories.
		switch target, err := b.opener.OpenTarget(path, pathHint); {
		case err != nil && !errors.Is(err, fs.ErrPermission):
			b.addUnusable(path, Unreadable, err)
		case err != nil || len(target.Logs) == 0 && target.BackupArchive == nil:
			b.dirsWithoutLogs = append(b.dirsWithoutLogs, path)
		default:
			b.addTarget(path, target)
		}
		b.lintPaths = append(b.lintPaths, path)
	case Config:
		b.configs = append(b.configs, path)
	case Text:
		if !b.addIfServerLog(path) {
			b.lintPaths = append(b.lintPaths, path)
		}
	case Binary:
		// The escape sequences of a colored log are not text.
		target, err := b.openLogDirs(path)
		if err == nil {
			b.addTarget(path, target)
		} else if !b.addIfServerLog(path) {
			b.addUnusable(path, Unreadable, err)
		}
	}
	return nil
}

// addPartOfPath adds an argument that does not exist as a file: DIR@POINT, or a path inside an
// archive. For any other such argument, it returns a usage error.
func (b *setBuilder) addPartOfPath(argument string) error {
	target, openErr := b.openLogDirs(argument)
	if openErr == nil {
		b.addTarget(argument, target)
		return nil
	}

	path, _ := SplitPoint(argument)
	_, err := os.Stat(path)
	switch {
	case err == nil:
		return openErr // the point is at fault
	case errors.Is(err, fs.ErrNotExist):
		return fault.New(fault.Usage, ArgsHint, "path %q does not exist", argument)
	default:
		return fault.New(fault.Usage, ArgsHint, "%w", err)
	}
}

// openLogDirs opens an argument that must be a backup, or contain a log directory.
func (b *setBuilder) openLogDirs(argument string) (Target, error) {
	target, err := b.opener.OpenTarget(argument, pathHint)
	switch {
	case err != nil:
		return Target{}, err
	case target.File != "":
		return Target{}, target.singleFileError()
	case len(target.Logs) == 0 && target.BackupArchive == nil:
		return Target{}, AllLogDirs.notFoundError(target.Src.DisplayPath)
	default:
		return target, nil
	}
}

// addIfServerLog adds a file if it is a server log, and reports whether it is one.
func (b *setBuilder) addIfServerLog(path string) bool {
	log := &ServerLog{disk: fsx.OS{}, Path: path}
	if !log.isServerLog() {
		return false
	}
	b.set.ServerLogs = append(b.set.ServerLogs, log)
	return true
}

// addLintSources reads the configurations in b.lintPaths and b.manifests.
func (b *setBuilder) addLintSources() error {
	found, err := find.Sources(fsx.OS{}, b.opener.env.LookupEnv, b.stdin, b.lintPaths)
	if err != nil {
		return fault.AsUsage(err, "")
	}
	found.AddManifests(b.manifests)

	// Only the directories and manifests in lintPaths can be expected to describe a whole
	// cluster. The workloads read from Kubernetes may be only some of those that form it.
	hasLintPaths := len(b.lintPaths) > 0
	hasOnlyPartialSources := found.Partial && len(b.configs) == 0
	found.Partial = !hasLintPaths || hasOnlyPartialSources

	// Whatever could not be read may be a node's disk or configuration, and so may hide any fault.
	for _, failed := range sliceutil.Filter(found.Sources, isFailedRead) {
		cause := failed.Err
		if errors.Is(cause, fs.ErrPermission) {
			cause = cmp.Or(errors.Unwrap(cause), cause) // without the linter's advice, because a report has its own
		}
		b.addUnusable(failed.Path, Unreadable, cause)
		found.Partial = true
	}
	found.Sources = slices.DeleteFunc(found.Sources, isFailedRead)

	b.set.Lint = *found
	return nil
}

// isFailedRead reports whether a file or a directory exists, but could not be read. It is false for
// lost+found, which most file systems have at their root, and which only root may read.
func isFailedRead(found find.Source) bool {
	hasFailed := errors.Is(found.Err, fs.ErrPermission) || fsx.IsIOError(found.Err)
	return hasFailed && filepath.Base(found.Path) != "lost+found"
}

// addClusters adds b.addresses. It opens the port-forwards to the controllers and brokers of a
// workload in advance, so that the start of kubectl does not count toward the timeout.
func (b *setBuilder) addClusters() {
	for _, address := range b.addresses {
		cluster, err := b.opener.OpenCluster(address)
		if err != nil {
			name := address
			if IsKubernetes(address) {
				name = "the controllers and partitions of " + address // its pods are still examined
				if workload, err := b.opener.Kubernetes.FindWorkload(address); err == nil {
					b.set.UnqueriedPods = append(b.set.UnqueriedPods, workload.PodStates(b.opener.env.Now())...)
				}
			}
			b.addUnusable(name, CannotConnect, err)
			continue
		}

		if cluster.Workload != nil {
			cluster.Brokers = b.opener.Kubernetes.ForwardToBrokers(cluster.Workload)
		}
		b.set.Clusters = append(b.set.Clusters, cluster)
	}
}
