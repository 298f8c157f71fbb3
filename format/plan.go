package format

import (
	"context"
	"fmt"
	"io/fs"
	"slices"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
)

// Plan describes everything that formatting a node will do.
type Plan struct {
	Request

	// ClusterID is Request.ClusterID in the form that the Kafka version writes.
	ClusterID string

	// MetadataVersion is the initial metadata.version.
	MetadataVersion release.MetadataVersion

	// Levels holds the level of every other feature of the Kafka version, including those
	// at level 0. It is nil before Kafka 3.9.
	Levels map[string]int16

	Records     []metadata.Record  // the bootstrap records
	Voters      []Voter            // the initial voters of a dynamic quorum, or nil
	Skipped     metaprops.Ensemble // directories that are skipped because they are unreadable
	Formatted   []string           // directories that are already formatted
	Directories []stage.Work       // directories to format, starting with the metadata directory
	Aliases     []string           // other paths to Directories, which Kafka's tool formats again
	Warnings    []string           // problems that do not prevent formatting

	properties map[string]metaprops.Properties // the planned meta.properties, by directory
}

// NewPlan validates req and plans the formatting without writing anything.
//
// An invalid request results in a [fault.Usage] error, and a request that contradicts the
// data on disk in a [fault.Conflict] error. The plan is never nil: after an error, it holds
// the decisions made so far and must not be applied.
func NewPlan(req Request) (*Plan, error) {
	plan := newEmptyPlan(req)
	err := plan.build()
	return plan, err
}

// newEmptyPlan returns a plan that holds only req, with its own copy of req.Node.
func newEmptyPlan(req Request) *Plan {
	node := *req.Node
	if !req.Exact {
		// If the metadata log directory is also listed in log.dirs, use the same spelling
		// for both, so that the paths can be compared as strings.
		for _, dir := range node.LogDirs {
			if metaprops.JavaPath(dir) == metaprops.JavaPath(node.MetadataLogDir) {
				node.MetadataLogDir = dir
			}
		}
	}

	plan := &Plan{Request: req, properties: map[string]metaprops.Properties{}}
	plan.Node = &node
	return plan
}

// build completes the plan from its request.
func (p *Plan) build() error {
	if err := p.chooseBootstrapMetadata(); err != nil {
		return err
	}
	if err := p.checkPaths(); err != nil {
		return err
	}

	// The scan is recorded even after an error; see NewPlan.
	scan, err := p.scanDirectories()
	p.Formatted = scan.formatted
	p.Skipped = scan.unreadable
	if err != nil {
		return err
	}
	if err := p.addDirectories(scan.unformatted, scan.usedIDs); err != nil {
		return err
	}

	p.addWarnings(scan.unformatted)
	return nil
}

// chooseBootstrapMetadata sets the fields that do not depend on the disk.
func (p *Plan) chooseBootstrapMetadata() error {
	err := p.checkRoles()
	if err != nil {
		return err
	}
	p.ClusterID, err = p.normalizedClusterID()
	if err != nil {
		return err
	}

	requestedLevels, err := p.parseFeatures()
	if err != nil {
		return err
	}
	p.MetadataVersion, err = p.chooseMetadataVersion(requestedLevels)
	if err != nil {
		return err
	}
	if err := p.checkMultipleLogDirs(p.MetadataVersion); err != nil {
		return err
	}

	p.Voters, err = p.initialVoters()
	if err != nil {
		return err
	}
	p.Levels, err = p.chooseFeatureLevels(requestedLevels, p.MetadataVersion)
	if err != nil {
		return err
	}

	p.Records = featureRecords(p.MetadataVersion, p.Levels)
	users, err := p.scramRecords(p.MetadataVersion)
	if err != nil {
		return err
	}
	p.Records = append(p.Records, users...)
	return nil
}

// addDirectories plans the files of each directory in dirs. The directory IDs that it
// assigns are added to usedIDs.
func (p *Plan) addDirectories(dirs []string, usedIDs map[clusterid.ID]bool) error {
	// The metadata directory is formatted first. Even after an interruption, a missing
	// metadata directory next to formatted ones then always means a replaced disk.
	for _, dir := range moveToFront(dirs, p.Node.MetadataLogDir) {
		isAlias := slices.ContainsFunc(p.Directories, func(work stage.Work) bool {
			return p.isSameDir(work.Dir, dir)
		})
		if isAlias {
			p.Aliases = append(p.Aliases, dir)
			continue
		}

		if err := p.checkOutsideOtherNodes(dir); err != nil {
			return err
		}
		if err := p.addDirectory(dir, usedIDs); err != nil {
			return err
		}
	}
	return nil
}

// moveToFront returns dirs with first at the front, if dirs contains it. It does not modify
// dirs.
func moveToFront(dirs []string, first string) []string {
	i := slices.Index(dirs, first)
	if i < 0 {
		return dirs
	}
	return slices.Concat([]string{first}, dirs[:i], dirs[i+1:])
}

// addDirectory plans the files of one unformatted directory.
func (p *Plan) addDirectory(dir string, usedIDs map[clusterid.ID]bool) error {
	previous, err := p.recoverIdentity(dir)
	if err != nil {
		return err
	}

	// A directory that already holds this node's data needs only its meta.properties.
	var files []stage.File
	if previous.hasData {
		p.warnLostProperties(dir, previous.id)
	} else {
		files = p.checkpointFiles(dir)
	}

	const kraftPropertiesVersion = 1 // Version 0 is for ZooKeeper mode.
	properties := metaprops.Properties{Version: kraftPropertiesVersion, ClusterID: p.ClusterID, NodeID: p.Node.NodeID}
	if p.hasBehavior(release.DirectoryIDs) {
		properties.DirectoryID, err = p.chooseDirectoryID(dir, previous.id, usedIDs)
		if err != nil {
			return err
		}
	}
	p.properties[dir] = properties

	// meta.properties marks the directory as formatted, so it must be the last file.
	files = append(files, replacingFile(metaprops.Name, regularFileMode, properties.Marshal(p.Release, p.Now)))
	p.Directories = append(p.Directories, stage.Work{Dir: dir, TempSuffix: ".tmp", Files: files})
	return nil
}

// chooseDirectoryID returns the directory.id for dir. In order of preference, this is the
// previous ID, the ID from the list of initial voters, or an unused random ID.
func (p *Plan) chooseDirectoryID(
	dir string, previous *clusterid.ID, usedIDs map[clusterid.ID]bool,
) (*clusterid.ID, error) {
	if previous != nil {
		if usedIDs[*previous] {
			return nil, conflictErrorf(
				"mount the disks of this node, or move the copied partitions out of the directory",
				"log directory %s has no meta.properties, and the metadata assigns its partitions to "+
					"another log directory (ID %s)",
				dir, previous)
		}
		usedIDs[*previous] = true
		return previous, nil
	}

	voter, isVoter := findVoter(p.Voters, p.Node.NodeID)
	if isVoter && dir == p.Node.MetadataLogDir {
		return &voter.Directory, nil
	}

	for {
		id, err := clusterid.NewDirectory(p.Rand)
		if err != nil {
			return nil, err
		}
		if !usedIDs[id] {
			usedIDs[id] = true
			return &id, nil
		}
	}
}

// replacingFile returns a file that overwrites any leftover of an interrupted run.
func replacingFile(name string, mode fs.FileMode, data []byte) stage.File {
	file := stage.Bytes(name, mode, data)
	file.Replace = true
	return file
}

// PropertiesOf returns the meta.properties that the plan writes to dir, which may be any
// alias of the directory. It returns false if the plan does not format dir.
func (p *Plan) PropertiesOf(dir string) (metaprops.Properties, bool) {
	for planned, properties := range p.properties {
		if p.isSameDir(planned, dir) {
			return properties, true
		}
	}
	return metaprops.Properties{}, false
}

// Kind returns Kafka's description of the role of dir, such as "metadata directory".
func (p *Plan) Kind(dir string) string {
	_, isVoter := findVoter(p.Voters, p.Node.NodeID)
	switch {
	case dir != p.Node.MetadataLogDir:
		return "data directory"
	case p.Voters == nil:
		return "metadata directory"
	case isVoter:
		return "dynamic metadata voter directory"
	default:
		return "dynamic metadata directory"
	}
}

// Lines returns the messages to print when the plan is applied.
func (p *Plan) Lines() []string {
	if len(p.Directories) == 0 {
		return []string{"All of the log directories are already formatted."}
	}
	return sliceutil.Map(p.Directories, func(work stage.Work) string {
		return fmt.Sprintf("Formatting %s %s with metadata.version %s.",
			p.Kind(work.Dir), work.Dir, p.MetadataVersion.Name)
	})
}

// Apply writes the planned files. Each directory is formatted atomically (see
// [stage.Make]), so an interrupted run can be completed by formatting again.
func (p *Plan) Apply(ctx context.Context, fsys fsx.FS) error {
	if err := removeBlankProperties(fsys, p.Directories); err != nil {
		return err
	}
	return stage.Make(ctx, fsys, p.Directories...)
}
