package restore

import (
	"errors"
	"io"
	"io/fs"
	"time"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
	"github.com/kraftctl/kraftctl/rescue/archive"
	"github.com/kraftctl/kraftctl/rescue/backup"
	"github.com/kraftctl/kraftctl/rescue/recovery"
)

// SameNode is the value of [Options.Node] that selects the node that was backed up.
const SameNode int32 = -1

// reportVersion is the version of the JSON encoding of a Plan.
const reportVersion = 1

// Options configures a restore.
type Options struct {
	File string // the name of the backup in messages
	Dir  string // the log directory to create
	Node int32  // the ID of the restored node, or SameNode

	// DirectoryID is [KeepDirectoryID], [NewDirectoryID] or a directory ID. The default
	// is NewDirectoryID if the backup has a directory ID and is restored as another node,
	// and KeepDirectoryID otherwise.
	DirectoryID string
	// ClusterID is used only if the backup has no cluster ID.
	ClusterID string

	Release release.Release // the Kafka version for which meta.properties is written
	Report  string          // the path prefix of the report files; the default is Dir
	Tool    string          // the name and version of this program, for the report
	Now     time.Time       // the time in the report and in meta.properties
	Rand    io.Reader       // the source of randomness for a new directory ID
}

// Plan holds every decision of a restore. Its JSON encoding is the report of the restore.
type Plan struct {
	Version   int    `json:"version"`   // the version of the JSON format
	Tool      string `json:"tool"`      // the value of Options.Tool
	Time      string `json:"time"`      // Options.Now, as RFC 3339 in UTC
	Restored  bool   `json:"restored"`  // true in the report that Plan.Work returns
	Directory string `json:"directory"` // the log directory to create
	Backup    Backup `json:"backup"`

	// ClusterID, NodeID and DirectoryID are the IDs in the new meta.properties.
	// DirectoryID is empty if the file has none, or if a new ID is yet to be generated.
	ClusterID   string `json:"clusterId"`
	NodeID      int32  `json:"nodeId"`
	DirectoryID string `json:"directoryId,omitempty"`
	// DirectoryChoice is the origin of DirectoryID: "kept", "new", "given" or "none".
	DirectoryChoice string `json:"directoryChoice"`

	Role Role `json:"role"`
	// Advance describes how the restored log advances producer IDs and epochs. It is zero
	// for a node that cannot be elected leader.
	Advance recovery.Advance `json:"advance,omitzero"`
	// QuorumState is the origin of the quorum-state file: "kept", "next epoch",
	// "new epoch", or "none" if the backup has no such file.
	QuorumState string `json:"quorumStateOrigin"`

	Files    []File   `json:"files"` // the files of the directory; meta.properties is last
	Warnings []string `json:"warnings"`
	Steps    []Step   `json:"steps"` // what the operator must do after the restore

	opts         Options
	continuation continuation
	plannedFiles []plannedFile // the content of Files, except for meta.properties
}

// Backup identifies the archive that is restored.
type Backup struct {
	File    string          `json:"file"`    // the value of Options.File
	Digest  string          `json:"digest"`  // the digest in the manifest
	Created string          `json:"created"` // the creation time, RFC 3339 in UTC
	Details *backup.Details `json:"details"` // the summary in the manifest
}

// NewPlan plans the restore of a backup, which must stay open until the files of the
// plan are written. It writes nothing and does not generate a directory ID yet. An error is
// a [*fault.Error], or comes from reading the archive.
func NewPlan(a *archive.Archive, opts Options) (*Plan, error) {
	details, err := readDetails(a, opts.File)
	if err != nil {
		return nil, err
	}
	plan, err := planIdentity(&a.Manifest, details, opts)
	if err != nil {
		return nil, err
	}

	// Only a node that may be elected leader starts a new epoch. Other nodes replicate the
	// new records from the leader. If they started in the new epoch, they could not follow
	// a quorum that was never lost.
	if plan.isVoter() || plan.Role == Unknown {
		plan.continuation, err = planContinuation(a, details, opts.File)
		if err != nil {
			return nil, err
		}
		plan.Advance = plan.continuation.advance
	}

	quorumStateOrigin, newQuorumState, err := plan.chooseQuorumState(a)
	if err != nil {
		return nil, err
	}
	plan.QuorumState = quorumStateOrigin

	plan.plannedFiles, err = planFiles(a, opts.File, newQuorumState, plan.continuation.files)
	if err != nil {
		return nil, err
	}
	plan.Files = describeFiles(plan.plannedFiles, 0) // Work generates meta.properties

	plan.Warnings = plan.buildWarnings()
	plan.Steps = plan.buildSteps()
	return plan, nil
}

// planIdentity returns a plan that has the IDs and the role of the restored node, but no
// files, warnings or steps yet.
func planIdentity(manifest *archive.Manifest, details *backup.Details, opts Options) (*Plan, error) {
	clusterID, err := chooseClusterID(details, opts)
	if err != nil {
		return nil, err
	}
	nodeID := opts.Node
	if nodeID == SameNode {
		nodeID = details.NodeID
	}
	directoryID, directoryChoice, err := chooseDirectoryID(details, nodeID, opts)
	if err != nil {
		return nil, err
	}

	return &Plan{
		Version:   reportVersion,
		Tool:      opts.Tool,
		Time:      opts.Now.UTC().Format(time.RFC3339),
		Directory: opts.Dir,
		Backup: Backup{
			File:    opts.File,
			Digest:  manifest.Digest,
			Created: manifest.Created,
			Details: details,
		},
		ClusterID:       clusterID,
		NodeID:          nodeID,
		DirectoryID:     directoryID,
		DirectoryChoice: directoryChoice,
		Role:            determineRole(details, nodeID, directoryID),
		opts:            opts,
	}, nil
}

// readDetails returns the details of a backup, after checking that the backup can be
// restored. archiveName is used in error messages.
func readDetails(a *archive.Archive, archiveName string) (*backup.Details, error) {
	if a.Manifest.Kind == archive.Bundle {
		return nil, usageError(
			"pass an archive created by 'kraftctl backup'; incident bundles can only be read with 'kraftctl inspect'",
			"cannot restore incident bundle %s: its SCRAM credentials and secret configuration values were replaced "+
				"with %s", archiveName, release.Redacted)
	}
	details, err := backup.ParseDetails(&a.Manifest)
	if err != nil {
		return nil, usageError("pass an archive created by 'kraftctl backup'", "%s: %v", archiveName, err)
	}

	if err := checkMetaProperties(a, details, archiveName); err != nil {
		return nil, err
	}
	return details, nil
}

// checkMetaProperties checks that the archive has the meta.properties of a KRaft node, with
// the same node ID and cluster ID as details.
func checkMetaProperties(a *archive.Archive, details *backup.Details, archiveName string) error {
	data, err := fs.ReadFile(a.FS, metaprops.Name)
	if errors.Is(err, fs.ErrNotExist) {
		return usageError("back up the node's entire log directory, not only "+metalog.PartitionDir,
			"%s does not contain %s", archiveName, metaprops.Name)
	}
	if err != nil {
		return err
	}
	properties, err := metaprops.Parse(data)
	if err != nil {
		return usageError("create a new backup of the node's log directory",
			"%s contains an invalid meta.properties file: %v", archiveName, err)
	}

	if properties.Version != kraftPropertiesVersion {
		return usageError(
			"restore a controller's backup instead; for a broker, run 'kraftctl format' and let it fetch "+
				"the metadata from the controllers",
			"cannot restore %s because it is from a broker that was created in ZooKeeper mode (meta.properties "+
				"version %d)", archiveName, properties.Version)
	}
	if details.NodeID != properties.NodeID || details.ClusterID != properties.ClusterID {
		return usageError("use another copy of the backup",
			"the manifest of %s lists node %d of cluster %s, but its meta.properties has node %d of cluster %s",
			archiveName, details.NodeID, details.ClusterID, properties.NodeID, properties.ClusterID)
	}
	return nil
}

// isSameNode reports whether the restored node has the ID of the node that was backed up.
func (p *Plan) isSameNode() bool {
	return p.NodeID == p.Backup.Details.NodeID
}

// usageError returns the error for a backup or an option that prevents the restore.
func usageError(hint, format string, args ...any) error {
	return fault.New(fault.Usage, hint, format, args...)
}
