package backup

import (
	"encoding/json"
	"fmt"

	"github.com/kraftctl/kraftctl/access/collect/ondisk"
	"github.com/kraftctl/kraftctl/internal/archive"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// unknownNodeID is the node ID of a backup whose node could not be identified.
const unknownNodeID int32 = -1

// Details summarizes a backup. It is stored in the manifest of the archive, so that the
// backup can be described without replaying its log.
type Details struct {
	// NodeID, ClusterID and DirectoryID come from meta.properties. DirectoryID is empty
	// if the file has no directory ID.
	NodeID      int32  `json:"nodeId"`
	ClusterID   string `json:"clusterId"`
	DirectoryID string `json:"directoryId,omitempty"`

	// MetadataVersion is the name of the metadata.version level, such as "4.3-IV0", or
	// its number if the level is unknown. It is empty if the log does not set the level.
	MetadataVersion string `json:"metadataVersion"`
	// KRaftVersion is 0 for a static quorum and 1 for a dynamic quorum (KIP-853).
	KRaftVersion int16 `json:"kraftVersion"`
	// Voters comes from the log for a dynamic quorum, and from quorum-state for a static
	// quorum. It is empty if neither lists the voters.
	Voters []Voter `json:"voters"`

	// Snapshot is the file name of the newest snapshot, or empty if there is none.
	Snapshot string `json:"snapshot,omitempty"`
	// FirstOffset and EndOffset (exclusive) delimit the log. If no records follow the
	// snapshot, EndOffset is the end offset of the snapshot.
	FirstOffset int64 `json:"firstOffset"`
	EndOffset   int64 `json:"endOffset"`
	// LastEpoch is the leader epoch of the last record.
	LastEpoch int32 `json:"lastEpoch"`
	// LastTime is the time of the last record, or empty if the backup has no segments.
	LastTime string `json:"lastTime,omitempty"`

	Whole    bool     `json:"whole"`         // older segments and snapshots are included
	Cut      *Cut     `json:"cut,omitempty"` // nil if the end of the log was not omitted
	Objects  Objects  `json:"objects"`
	Warnings []string `json:"warnings"` // for example, that a log directory could not be read

	// Problems describe how the log is damaged. Such a log is archived as it is, and the
	// fields above describe its valid part.
	Problems []string `json:"problems,omitempty"`
	// LacksLog is true if the archive has neither a segment nor a snapshot.
	LacksLog bool `json:"lacksMetadataLog,omitempty"`

	// Staleness says that the node is running, but has long stopped receiving metadata, or is empty.
	// The log is intact, so the manifest has this only as one of the Warnings.
	Staleness string `json:"-"`

	// LogError and Scheduled are the fields of [ondisk.BackupDetails].
	LogError  string `json:"error,omitempty"`
	Scheduled bool   `json:"scheduled,omitempty"`

	// Disks is nil if the backup has only a metadata log.
	Disks *Disks `json:"disks,omitempty"`
}

// Disks summarizes the facts about a node's disks.
type Disks struct {
	Running     bool            `json:"running"`
	Directories []DiskDirectory `json:"directories"` // the log directories whose replicas are listed
}

// DiskDirectory is a broker's log directory.
type DiskDirectory struct {
	Path     string `json:"path"`
	Replicas int    `json:"replicaCount"`
}

// newDetails returns the details of a backup that has no records yet. identity may be nil.
func newDetails(identity *nodeIdentity) Details {
	details := Details{NodeID: unknownNodeID, Voters: []Voter{}, Warnings: []string{}}
	if identity == nil || identity.err != nil {
		return details
	}

	details.NodeID = identity.properties.NodeID
	details.ClusterID = identity.properties.ClusterID
	details.DirectoryID = identity.properties.Directory()

	// The ID is empty if the files were fetched from a cluster that did not report one.
	if details.ClusterID == "" {
		details.warnf("the cluster ID is unknown; pass --cluster-id to 'kraftctl recover plan' to restore this backup")
	}
	return details
}

// addFacts completes the details from the facts about the node's disks.
func (d *Details) addFacts(facts *ondisk.Backup) {
	node := facts.Node
	settings := node.Settings()
	if d.NodeID == unknownNodeID {
		d.NodeID = node.StoredNodeID()
		d.ClusterID = node.ClusterID()
	}
	if d.NodeID == unknownNodeID {
		d.NodeID = settings.NodeID
	}

	inventory := InventoryOf(facts)
	d.Disks = &Disks{Running: node.Running, Directories: []DiskDirectory{}}
	for _, dir := range inventory.Directories {
		d.Disks.Directories = append(d.Disks.Directories,
			DiskDirectory{Path: dir.Path, Replicas: dir.Contents.Value.Replicas.Len()})
	}
	for _, unusable := range inventory.Unusable {
		d.warnf("the replicas of a directory are not listed: %v", unusable)
	}

	// A recovery needs only the replicas of a broker. The purpose of any other backup, and of
	// every scheduled one, is the metadata log.
	isUsefulWithoutLog := len(inventory.Directories) > 0 && !settings.IsController() && !d.Scheduled
	if d.LacksLog && !isUsefulWithoutLog && len(d.Problems) == 0 {
		d.Problems = []string{fmt.Sprintf("log directory %q has no metadata log; the log was lost, the node has "+
			"never started, or it stores its metadata in another directory", settings.MetadataLogDir)}
	}
}

func (d *Details) warnf(format string, args ...any) {
	d.Warnings = append(d.Warnings, fmt.Sprintf(format, args...))
}

// HasIntactLog reports whether the backup has a metadata log that is neither damaged nor empty.
func (d *Details) HasIntactLog() bool {
	return !d.LacksLog && len(d.Problems) == 0 && !d.HasEmptyLog()
}

// EmptyLogProblem describes a backup for which [Details.HasEmptyLog] is true.
const EmptyLogProblem = "the metadata log is empty; the node has never joined a quorum, or its disk was formatted again"

// HasEmptyLog reports whether the backup has the files of an undamaged metadata log, but no record.
func (d *Details) HasEmptyLog() bool {
	return !d.LacksLog && len(d.Problems) == 0 && d.EndOffset == 0
}

// isOfStoppedNode reports whether the backup was created from the disks of a stopped node.
func (d *Details) isOfStoppedNode() bool {
	return d.Disks != nil && !d.Disks.Running
}

// Voter is a voter of the metadata quorum. A voter of a static quorum has only an ID.
type Voter struct {
	ID          int32    `json:"nodeId"`
	DirectoryID string   `json:"directoryId,omitempty"`
	Endpoints   []string `json:"endpoints,omitempty"` // each in the form LISTENER://HOST:PORT
}

// Cut describes the bytes at the end of the log that a backup omits.
type Cut struct {
	Reason  string `json:"reason"`   // always Unfinished
	Bytes   int64  `json:"cutBytes"` // number of omitted bytes
	Message string `json:"message"`  // the reason, in words
}

// Unfinished is the [Cut.Reason] if the last batch was still being written.
const Unfinished = "unfinished"

// Objects counts the entities in the cluster metadata.
type Objects struct {
	Topics      int `json:"topicCount"`
	Partitions  int `json:"partitionCount"`
	Brokers     int `json:"brokerCount"`
	Controllers int `json:"controllerCount"`
	Configs     int `json:"configCount"` // configuration values of all resources
	Quotas      int `json:"quotaCount"`
	ACLs        int `json:"aclCount"`
	Users       int `json:"userCount"`  // SCRAM credentials
	Tokens      int `json:"tokenCount"` // delegation tokens
}

// ParseDetails decodes the details in the manifest of a backup. It fails for other kinds
// of archives.
func ParseDetails(manifest *archive.Manifest) (*Details, error) {
	if manifest.Kind != archive.Backup {
		return nil, fmt.Errorf("the archive is a %s, not a backup", manifest.Kind)
	}

	details := &Details{}
	if err := json.Unmarshal(manifest.Details, details); err != nil {
		return nil, fmt.Errorf("cannot read the backup details in the manifest: %w", err)
	}
	return details, nil
}

// countObjects counts the entities in state.
func countObjects(state *image.Image) Objects {
	configs := 0
	for _, values := range state.Configs {
		configs += len(values)
	}

	return Objects{
		Topics:      state.Topics.Len(),
		Partitions:  state.Topics.Partitions(),
		Brokers:     len(state.Brokers),
		Controllers: len(state.Controllers),
		Configs:     configs,
		Quotas:      len(state.Quotas),
		ACLs:        len(state.ACLs),
		Users:       len(state.Users),
		Tokens:      len(state.Tokens),
	}
}

// listVoters returns the voters in state, sorted by ID. The log of a static quorum has no
// voter set, so the IDs in staticVoters are used for it. The result is never nil.
func listVoters(state *image.Image, staticVoters []int32) []Voter {
	voters := []Voter{}
	if len(state.Voters) == 0 {
		for _, id := range staticVoters {
			voters = append(voters, Voter{ID: id})
		}
		return voters
	}

	for _, id := range sliceutil.SortedKeys(state.Voters) {
		voter := state.Voters[id]
		voters = append(voters, Voter{
			ID:          id,
			DirectoryID: voter.Directory.String(),
			Endpoints:   text.Strings(voter.Endpoints),
		})
	}
	return voters
}
