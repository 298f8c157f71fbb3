// Package format decides what formatting a node's log directories means, and does it.
//
// A Request becomes a Plan without anything being written; a Plan can be printed, and applied. What is refused, and what is
// written and printed, is what kafka-storage of the release asked for does (kafka.tools.StorageTool, and from 3.9
// org.apache.kafka.metadata.storage.Formatter); why something is refused is said in our own words.
package format

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
)

// Plan is all that formatting a node will do.
type Plan struct {
	Request
	ClusterID       string // that of the request, as the release writes it
	MetadataVersion release.MetadataVersion
	Levels          map[string]int16 // the level of every other feature the release knows, zero included; nil before 3.9
	Records         []metadata.Record
	Voters          []Voter            // the initial voters of a dynamic quorum; nil when the node is formatted without any
	Skipped         metaprops.Ensemble // those passed over because they cannot be read
	Formatted       []string
	Directories     []stage.Work // the work, the metadata directory first; empty when every directory is formatted
	Again           []string     // the same directories under other names, which Kafka's tool formats again
	Warnings        []string     // what a person should know although it stops nothing

	properties map[string]metaprops.Properties // the planned meta.properties, by directory
}

// PropertiesOf returns the meta.properties that the plan writes to a directory, under any
// of the directory's names.
func (p *Plan) PropertiesOf(dir string) (metaprops.Properties, bool) {
	for planned, properties := range p.properties {
		if metaprops.JavaPath(planned) == metaprops.JavaPath(dir) || fsx.Same(p.Node.Disk, planned, dir) {
			return properties, true
		}
	}
	return metaprops.Properties{}, false
}

// Lines returns what there is to say when the plan is carried out.
func (p *Plan) Lines() []string {
	if len(p.Directories) == 0 {
		return []string{"All of the log directories are already formatted."}
	}
	return text.Each(p.Directories, func(d stage.Work) string {
		return fmt.Sprintf("Formatting %s %s with metadata.version %s.", p.Kind(d.Dir), d.Dir, p.MetadataVersion.Name)
	})
}

// Apply carries the plan out, all or nothing for each directory; see [stage.Make]. Running again finishes the work.
func (p *Plan) Apply(ctx context.Context, fsys fsx.FS) error {
	if err := p.removeBlank(fsys); err != nil {
		return err
	}
	return stage.Make(ctx, fsys, p.Directories...)
}

type planner struct {
	Plan
	features map[string]int16      // the levels asked for with --feature
	empty    []string              // the directories to format
	taken    map[clusterid.ID]bool // the directory IDs in use on this node
}

func (p *planner) in(r release.Range) bool { return r.Contains(p.Release) }

// NewPlan decides what the request means. An error of the kind [fault.Usage] or [fault.Conflict] says that it cannot be carried
// out. Nothing is written.
func NewPlan(req Request) (*Plan, error) { return newPlanner(req).plan() }

// newPlanner begins with a copy of the node, in which the metadata directory is spelled as log.dirs does when both are one.
func newPlanner(req Request) *planner {
	req.Node = new(*req.Node)
	for _, dir := range req.Node.LogDirs {
		if !req.Exact && metaprops.JavaPath(dir) == metaprops.JavaPath(req.Node.MetadataLogDir) {
			req.Node.MetadataLogDir = dir
		}
	}
	return &planner{Plan: Plan{Request: req}, taken: map[clusterid.ID]bool{}}
}

func (p *planner) plan() (*Plan, error) {
	for _, step := range []func() error{
		p.requireRoles, p.readClusterID, p.readFeatures, p.chooseVersion, p.requireOneDirectory, p.chooseQuorum, p.chooseLevels,
		p.collectRecords, p.readScram, p.findDirectories, p.layOut,
	} {
		if err := step(); err != nil {
			return &p.Plan, err
		}
	}
	p.warn()
	return &p.Plan, nil
}

var firstSnapshot = metalog.PartitionDir + "/" + metalog.SnapshotName(0, 0)

// Permissions Kafka creates files with, before the umask.
const (
	modeFile   fs.FileMode = 0o666
	modeFrozen fs.FileMode = 0o400 // that of a quorum snapshot (FileRawSnapshotWriter.freeze)
)

func (p *planner) layOut() error {
	// The metadata directory comes first. Should the work stop half-way, a node whose other directories are formatted has its metadata
	// directory too, so that a missing one always means a disk that was replaced.
	if at := slices.Index(p.empty, p.Node.MetadataLogDir); at > 0 {
		p.empty = slices.Concat(p.empty[at:at+1], p.empty[:at], p.empty[at+1:])
	}
	for _, dir := range p.empty {
		if slices.ContainsFunc(p.Directories, func(w stage.Work) bool { return p.same(w.Dir, dir) }) {
			p.Again = append(p.Again, dir)
			continue
		}
		if err := p.requireNoHost(dir); err != nil {
			return err
		}
		work, err := p.work(dir)
		if err != nil {
			return err
		}
		p.Directories = append(p.Directories, work)
	}
	return nil
}

func (p *planner) work(dir string) (stage.Work, error) {
	work := stage.Work{Dir: dir, Temp: ".tmp"}
	before, err := p.identify(dir)
	if err != nil {
		return work, err
	}
	if !before.held {
		work.Files = p.checkpoints(dir)
	}
	switch {
	case before.id != nil:
		p.warning("log directory %s has lost its meta.properties; recreating the file with directory ID %s "+
			"from the metadata log", dir, before.id)
	case before.held:
		p.warning("log directory %s has lost its meta.properties; recreating the file because the metadata log "+
			"shows that the data belongs to node %d", dir, p.Node.NodeID)
	}
	properties := metaprops.Properties{Version: 1, ClusterID: p.ClusterID, NodeID: p.Node.NodeID}
	if p.in(release.DirectoryIDs) {
		properties.DirectoryID, err = p.directoryID(dir, before.id)
	}
	if p.properties == nil {
		p.properties = map[string]metaprops.Properties{}
	}
	p.properties[dir] = properties
	work.Files = append(work.Files, file(metaprops.Name, modeFile, properties.Marshal(p.Release, p.Now)))
	return work, err
}

// Kind returns Kafka's word for a directory, such as "metadata directory".
func (p *Plan) Kind(dir string) string {
	switch {
	case dir != p.Node.MetadataLogDir:
		return "data directory"
	case p.Voters == nil:
		return "metadata directory"
	case p.voter() >= 0:
		return "dynamic metadata voter directory"
	}
	return "dynamic metadata directory"
}

// voter returns the index of the node among the initial voters, or -1.
func (p *Plan) voter() int {
	return slices.IndexFunc(p.Voters, func(v Voter) bool { return v.ID == p.Node.NodeID })
}

// file returns a file that takes the place of what an interrupted run left.
func file(name string, mode fs.FileMode, data []byte) stage.File {
	f := stage.Bytes(name, mode, data)
	f.Replace = true
	return f
}

// directoryID returns the ID that the cluster knows a directory by, if any; else that of an initial voter for its metadata directory; else a
// random one that no other directory of the node has.
func (p *planner) directoryID(dir string, known *clusterid.ID) (*clusterid.ID, error) {
	if known != nil {
		if p.taken[*known] {
			return nil, conflict("mount the disks of this node, or move the copied partitions out of the directory",
				"log directory %s has no meta.properties, and its partitions belong to another log directory (ID %s)", dir, known)
		}
		p.taken[*known] = true
		return known, nil
	}
	if i := p.voter(); i >= 0 && dir == p.Node.MetadataLogDir {
		return &p.Voters[i].Directory, nil
	}
	for {
		id, err := clusterid.NewDirectory(p.Rand)
		if err != nil || !p.taken[id] {
			p.taken[id] = true
			return &id, err
		}
	}
}

// warn collects what people trip over although Kafka lets it pass.
func (p *planner) warn() {
	p.warnClusterID()
	p.warnScram()
	p.warnLossElsewhere()
	for _, skipped := range p.Skipped {
		p.warning("skipping unreadable log directory %s: %v", skipped.Path, skipped.Err)
	}
	for _, dir := range sortedDirectories(p.Node) {
		p.warnTemporary(dir)
		if _, err := p.Node.Disk.Stat(fsx.Join(dir, "lost+found")); err == nil {
			p.warning("log directory %s contains lost+found, so a broker will fail to start "+
				"(%q is not in the form of topic-partition). Use a subdirectory of the mount point", dir, "lost+found")
		}
	}
	for _, dir := range p.Formatted {
		p.warnForeign(dir)
	}
}

func (p *planner) warning(format string, args ...any) {
	p.Warnings = append(p.Warnings, fmt.Sprintf(format, args...))
}

// warnClusterID warns of an ID that only some releases, or some commands, will take.
func (p *planner) warnClusterID() {
	id := p.Request.ClusterID
	switch {
	case !clusterid.Canonical(id):
		p.warning("cluster ID %q is not a canonical base64 UUID; Kafka %s accepts it, but older versions and "+
			"many tools reject it. "+
			"Generate a valid ID with 'kraftctl random-uuid'", id, p.Release)
	case strings.HasPrefix(id, "-"):
		p.warning("cluster ID %q begins with a dash; Kafka's tools mistake it for an option unless you pass "+
			"it as --cluster-id=%s", id, id)
	}
}

// warnScram warns of users that are never created, or cannot log in: those of SCRAM are in the metadata log, which only controllers begin, and which
// none of several controllers can read before one leads (seen on 4.3.1; 3.9.2, 4.1.2 and 4.4.0).
func (p *planner) warnScram() {
	node := p.Node
	mechanism, _ := node.Text("sasl.mechanism.controller.protocol")
	switch {
	case len(p.Scram) == 0:
	case !node.IsController():
		p.warning("the SCRAM users will not be created because this node is not a controller. Pass --add-scram " +
			"when you format the initial controllers, " +
			"or create the users in the running cluster with kafka-configs.sh")
	case len(node.Voters)+len(node.BootstrapServers) > 1 && strings.HasPrefix(mechanism, "SCRAM-") && strings.HasPrefix(node.ProtocolMap[node.ControllerListenerName()], "SASL_"):
		p.warning("no leader can be elected because the controllers authenticate to each other with %s; set "+
			"sasl.mechanism.controller.protocol to a mechanism other than SCRAM", mechanism)
	}
}

// warnLossElsewhere warns when a neighbouring release would start on these files and silently leave the bootstrap records
// out, or when files are meant to be portable and their metadata.version is not.
func (p *planner) warnLossElsewhere() {
	r, version := p.Release, p.MetadataVersion
	switch {
	case p.Portable:
		if older := r - 1; older >= release.Oldest() && !version.KnownTo(older) {
			p.warning("metadata.version %[1]s is not supported by Kafka %[2]s, even with --portable. If Kafka %[2]s "+
				"must read this directory, format it with --release-version %[2]s", version.Name, older)
		}
	case p.bootstrapInSnapshot() && p.Node.IsController() && slices.Contains(p.empty, p.Node.MetadataLogDir):
		lost := "feature levels"
		if len(p.Scram) > 0 {
			lost = "feature levels and SCRAM users"
		}
		p.warning(
			"use --portable if Kafka 4.3 or earlier may start on this directory; otherwise, no action is needed. "+
				"Kafka %s stores the bootstrap records only in %s. Kafka 4.3 would silently ignore the initial %s, "+
				"and brokers on Kafka 4.2 or earlier would fail to start",
			r, firstSnapshot, lost)
	}
}

func (p *planner) warnTemporary(dir string) {
	for _, temporary := range []string{"/tmp", "/var/tmp", "/dev/shm", filepath.Clean(os.TempDir())} {
		if fsx.Within(dir, temporary) {
			p.warning(
				"log directory %s is under %s, which may be cleared on reboot; set log.dirs to persistent storage",
				dir, temporary)
			return
		}
	}
}

// warnForeign warns of a formatted directory that belongs to another node or cluster, which releases before 3.7 pass over.
func (p *planner) warnForeign(dir string) {
	if !p.in(release.FormatsByName) {
		return
	}
	found := metaprops.Load(p.Node.Disk, []string{dir})[0]
	if found.State == metaprops.Unreadable {
		p.warning("log directory %s is treated as formatted, but its meta.properties cannot be read: %v", dir, found.Err)
	} else if differs := found.Properties.Differs(p.ClusterID, p.Node.NodeID); found.State == metaprops.Formatted && differs != "" {
		p.warning("log directory %s %s; the node will fail to start", dir, differs)
	}
}
