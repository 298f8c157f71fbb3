package restore

import (
	"io"
	"time"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/rescue/backup"
	"github.com/kraftctl/kraftctl/rescue/recovery"
	"github.com/kraftctl/kraftctl/source/archive"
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
	// DirectoryChoice is the origin of DirectoryID: "kept" from the backup, "new" if it is
	// generated, "given" in Options.DirectoryID, or "none" if there is no ID.
	DirectoryChoice string `json:"directoryChoice"`

	Role Role `json:"role"`
	// Advance describes how the restored log advances producer IDs and epochs. It is zero
	// for a node that cannot be elected leader.
	Advance recovery.Advance `json:"advance,omitzero"`
	// QuorumState is the origin of the quorum-state file:
	//   - "kept": the file of the backup, unchanged
	//   - "next epoch": one epoch after the backup, because the node's identity changes
	//   - "new epoch": the epoch of the records that the restore appends to the log
	//   - "none": the backup has no such file, and none is written
	QuorumState string `json:"quorumStateOrigin"`

	Files    []File   `json:"files"` // the files of the directory; meta.properties is last
	Warnings []string `json:"warnings"`
	Steps    []Step   `json:"steps"` // what the operator must do after the restore

	opts         Options
	continuation continuation  // the records that are appended to the log, if any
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
	mayBeElected := plan.isVoter() || plan.Role == Unknown
	if mayBeElected {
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
	const unknownPropertiesSize = 0 // until Work generates meta.properties
	plan.Files = describeFiles(plan.plannedFiles, unknownPropertiesSize)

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
	directory, err := chooseDirectoryID(details, nodeID, opts)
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
		DirectoryID:     directory.id,
		DirectoryChoice: directory.choice,
		Role:            determineRole(details, nodeID, directory.id),
		opts:            opts,
	}, nil
}

// isSameNode reports whether the restored node has the ID of the node that was backed up.
func (p *Plan) isSameNode() bool {
	return p.NodeID == p.Backup.Details.NodeID
}

// usageError returns the error for a backup or an option that prevents the restore.
func usageError(hint, format string, args ...any) error {
	return fault.New(fault.Usage, hint, format, args...)
}
