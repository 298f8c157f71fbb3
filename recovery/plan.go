package recovery

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/diagnose/check/replicadiff"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/recovery/reconcile"
)

// Mode is the kind of recovery.
type Mode string

const (
	// Static recovers a static quorum, whose configured voters stay the same.
	Static Mode = "static"
	// Standalone recovers a dynamic quorum by making the seed's node its only voter.
	Standalone Mode = "standalone"
	// Endpoints keeps the voters of a dynamic quorum and changes their addresses.
	Endpoints Mode = "endpoints"
)

// Plan holds every decision of a recovery. Its JSON form is the plan file, which
// [ParsePlan] reads and verifies.
//
// A "copy" is one node's replica of the metadata log. The "seed" is the new log directory
// that the recovery builds from the chosen copy, and installs on every stopped node.
//
// The hash covers a new field of Plan, or of any type in it, automatically. Tag the field
// omitzero, so that plans that were written before the field existed keep their hash.
type Plan struct {
	Version int `json:"version"`
	// Hash is the SHA-256 of the plan in hexadecimal. See computeHash for what it covers.
	Hash string `json:"hash"`

	Mode Mode `json:"quorumKind"`
	// Out is the directory to create for the seed, as given in Options.Out.
	Out       string `json:"out"`
	ClusterID string `json:"clusterId"`

	Quorum  Quorum       `json:"quorum"`
	Copies  []RankedCopy `json:"copies"` // best first
	Chosen  Chosen       `json:"chosen"`
	Loss    Loss         `json:"loss"`
	Seed    Seed         `json:"seed"`
	Advance Advance      `json:"advance,omitzero"`

	Replicas  Replicas                 `json:"replicaLosses"` // the effect of lost replicas
	TopicData TopicData                `json:"topicData,omitzero"`
	Retention Retention                `json:"retention,omitzero"`
	Rebuild   *Rebuild                 `json:"withoutMetadata,omitzero"` // nil if a metadata log survived
	Files     []stage.File             `json:"files"`                    // the files of the seed
	Brokers   []replicadiff.Comparison `json:"brokers"`                  // one per examined log directory
	Warnings  []string                 `json:"warnings"`
	Nodes     []Node                   `json:"nodes"`

	// InSync maps each topic name to the ISR of its partitions before the recovery.
	InSync map[string]ISRList `json:"isrBefore"`

	// ControllerAddresses are where the controllers last listened, as HOST:PORT, if the log shows that.
	ControllerAddresses []string `json:"controllerAddresses,omitzero"`

	NextSteps finding.Fix `json:"nextSteps"`

	// Arguments are the arguments with which "kraftctl recover" creates the plan again, without
	// --out.
	Arguments []string `json:"arguments,omitzero"`

	Clients        Clients        `json:"clients,omitzero"`
	HighWatermarks HighWatermarks `json:"highWatermarksByTopic,omitempty"`

	// AbandonedEpochs are the seed epochs of the earlier recoveries that this plan replaces.
	AbandonedEpochs []int32 `json:"abandonedEpochs,omitempty"`

	// Resets are the nodes that ran in a cluster which was bootstrapped after the disaster.
	Resets []Reset `json:"resetNodes,omitzero"`

	// Strays are the names of the only node's stray directories that the recovery renames back.
	Strays []string `json:"restoredStrays,omitzero"`

	// DroppedFields describes the unknown tagged fields that the seed's snapshot will lack.
	DroppedFields []string `json:"droppedFields,omitzero"`

	originalQuorum *OriginalQuorum
	runningLeader  *RunningLeader
	requiresSASL   bool
}

// Quorum describes the metadata quorum according to the chosen copy of the log.
type Quorum struct {
	KRaftVersion int16 `json:"kraftVersion"` // 0 for a static quorum, 1 for a dynamic one
	// MetadataVersion is a name such as "3.9-IV0", or the level if it is newer than kraftctl. It is
	// empty if the log does not set it.
	MetadataVersion string  `json:"metadataVersion,omitempty"`
	Voters          []int32 `json:"voterIds"`
	Dead            []int32 `json:"deadNodeIds"` // permanently lost nodes
	Surviving       []int32 `json:"survivingNodeIds"`
	Majority        int     `json:"majority"` // votes needed to elect a leader
}

// RankedCopy describes one of the copies of the metadata log that were compared.
type RankedCopy struct {
	Name   string `json:"name"`
	NodeID *int32 `json:"nodeId,omitempty"` // nil if unknown
	Voter  bool   `json:"voter"`            // the node is a voter
	Dead   bool   `json:"dead"`             // the node is permanently lost

	// StartOffset and EndOffset (exclusive) delimit the usable part of the log. LastEpoch
	// and LastTime are the epoch and the timestamp of its last batch. All four are -1 if
	// no part is usable, and LastTime is also -1 if there is no batch.
	StartOffset int64           `json:"firstOffset"`
	EndOffset   int64           `json:"endOffset"`
	LastEpoch   int32           `json:"lastEpoch"`
	LastTime    image.Timestamp `json:"lastTime,omitzero"`

	CurrentEpoch int32    `json:"currentLeaderEpoch"` // the highest epoch that the node has seen
	Cut          int64    `json:"cutBytes"`           // unusable bytes in the segments
	InUse        string   `json:"inUse"`              // the process that uses the directory, if known
	Troubles     []string `json:"notes"`              // problems found in the log
}

// belongsTo reports whether the copy is known to be the log of the given node.
func (c *RankedCopy) belongsTo(nodeID int32) bool {
	return c.NodeID != nil && *c.NodeID == nodeID
}

// Chosen identifies the copy of the metadata log on which the seed is based.
type Chosen struct {
	Name string `json:"name"`
	Why  string `json:"why"` // the reason for the choice, in words
	// Overridden reports whether Options.From selected a copy other than the best one.
	Overridden bool `json:"overridden"`
	// Undecided reports whether the logs have diverged, more than one branch may contain
	// committed records, and Options.From selects none. Such a plan cannot be applied.
	Undecided bool `json:"undecided"`
	// Shortened reports whether Options.EndOffset has discarded the last records of the copy.
	Shortened bool `json:"shortened,omitzero"`
}

// Loss describes the committed metadata records that may be missing from the seed.
type Loss struct {
	Safe bool `json:"safe"` // every committed record is certainly in the seed

	// CertainEnd is the offset below which all records are certainly committed. They are in
	// the seed unless Words states otherwise.
	CertainEnd int64 `json:"certainEndOffset"`
	// Kept is the end offset of the chosen copy, where the appended batches begin. Records
	// from CertainEnd to Kept may not have been committed, but the recovery commits them.
	Kept int64 `json:"keptEndOffset"`

	// From and Until (exclusive) delimit the offsets at which the seed may lack a committed
	// record. From is -1 if Safe is true, and Until is -1 if there is no known bound.
	From  int64 `json:"doubtFirstOffset"`
	Until int64 `json:"doubtEndOffset"`

	// DropsTail is true if the recovery gives up readable records that follow a corrupt batch, and that
	// no other log has.
	DropsTail bool `json:"dropsTail,omitempty"`

	Words []string `json:"explanation"` // sentences for the operator
}

// Seed describes the log directory that holds the recovered metadata log.
type Seed struct {
	NodeID      int32  `json:"nodeId"`      // the leader of the seed's epoch
	DirectoryID string `json:"directoryId"` // from meta.properties; empty before Kafka 3.7
	// NewDirectoryID reports whether meta.properties is generated because the node's own
	// file did not survive.
	NewDirectoryID bool `json:"newDirectoryId"`

	// StartOffset and EndOffset (exclusive) delimit the log. Epoch is the epoch of the
	// appended batches and of quorum-state.
	StartOffset int64   `json:"firstOffset"`
	EndOffset   int64   `json:"endOffset"`
	Epoch       int32   `json:"epoch"`
	CRC         uint32  `json:"crc"`    // the checksum of the batches that are appended
	Voters      []Voter `json:"voters"` // the new voter set; without endpoints in Static mode
}

// Voter is a voter of the new quorum.
type Voter struct {
	ID          int32      `json:"nodeId"`
	DirectoryID string     `json:"directoryId"`
	Endpoints   []Endpoint `json:"addresses"`
}

// Options configures a recovery.
type Options struct {
	Dead            []int32        // the IDs of permanently lost nodes (--dead)
	DeadDirectories []clusterid.ID // the IDs of permanently lost log directories (--dead)

	ClusterID string // the ID of the original cluster, which a backup can lack (--cluster-id)

	Endpoints []Endpoint // new addresses of voters (--set-endpoint)
	From      string     // the name or node ID of a copy to use instead of the best one (--copy)

	// EndOffset, if not nil, is the first offset of the chosen copy to discard (--end-offset).
	EndOffset *int64

	// Node is the node that receives the seed (--as-node). It must be -1 to let the planner
	// choose, because 0 is a valid node ID.
	Node int32

	Configs     map[int32]config.Node // the configurations of nodes, by ID, for the steps
	Inventories []reconcile.Inventory // the contents of the surviving brokers' disks
	Out         string                // the directory to create; DefaultOut if empty
	Arguments   []string              // the arguments of "kraftctl recover" without --out, for the steps; optional
	Consent     Consent               // the risks that the operator has accepted, for the steps

	// PartialConfigs are the IDs of the nodes whose entry in Configs has only the settings that a
	// backup keeps. Their security settings are unknown.
	PartialConfigs []int32

	// AbsentNodes are the IDs of the nodes whose configuration file is an argument, although none of its
	// log directories exists on this machine. They affect only the steps.
	AbsentNodes []int32

	// MetadataDisks holds the current meta.properties in the metadata.log.dir of the nodes that were passed.
	// The file can survive without the metadata log.
	MetadataDisks []facts.Meta

	// HasOnlyLocalDisks is true if no source is an archive, a host or a pod. Those do not supply the
	// contents of stray replicas.
	HasOnlyLocalDisks bool

	// FoundAt has the ssh:// arguments at which each node was found, by node ID.
	FoundAt map[int32][]string

	// Backups are the files that list the replicas of brokers, including the stale ones.
	Backups []BrokerBackup

	// TieredTopics are topics that were tiered, although the disks may not show it (--tiered-topic).
	TieredTopics []string

	// Now determines which records the recovered retention would delete.
	Now time.Time

	// Pods is not nil if the nodes run on Kubernetes.
	Pods Pods

	// AbandonedEpochs are the seed epochs of earlier recoveries to replace. The logs that are
	// passed to NewPlan must end before those recoveries; see [FindEpochStart].
	AbandonedEpochs []int32

	// These fields affect only the text and the steps of a plan, and are optional.
	HostDirs   map[int32]string            // by node ID, a log directory's path on an ssh:// host
	FindLeader func(*Plan) *RunningLeader  // returns nil if no leader answers
	IsOutTaken func(out, hash string) bool // reports whether out belongs to a plan with another hash

	rebuild *Rebuild // set by NewPlanWithoutMetadata
	strays  []string // set by NewPlanWithoutMetadata, for Plan.Strays
}

// LosesData reports whether committed metadata or topic records may be missing
// after the recovery.
func (p *Plan) LosesData() bool {
	return !p.Loss.Safe || len(p.TopicData.Losses) > 0 || len(p.DroppedFields) > 0
}

// SourceLog returns the chosen copy. Its LastEpoch is -1 if no metadata log survived.
func (p *Plan) SourceLog() RankedCopy {
	for _, log := range p.Copies {
		if log.Name == p.Chosen.Name {
			return log
		}
	}
	return RankedCopy{LastEpoch: noUsablePart}
}

// ControllerLogsInUse describes each metadata log that a running controller uses. The plan
// cannot be applied while there are any, because those logs can still grow.
func (p *Plan) ControllerLogsInUse() []string {
	var inUse []string
	for _, log := range p.Copies {
		isController := log.Voter || log.belongsTo(p.Seed.NodeID)
		if log.InUse != "" && isController {
			inUse = append(inUse, fmt.Sprintf("%s is in use %s", log.Name, log.InUse))
		}
	}
	return inUse
}

// Work returns the files that create the seed in the directory out, and reports whose
// paths begin with prefix. planText is the plan as the text report shows it. The copies of the
// log must stay open until the files are written.
func (p *Plan) Work(out, prefix, planText string) stage.Work {
	report := fmt.Sprintf("Directory %q has the recovered metadata log of this plan.\n\n%s\nPlan %s\n",
		out, planText, p.Hash)
	return stage.Work{
		Dir:          out,
		RequireEmpty: true,
		Files:        p.Files,
		Reports:      stage.Reports(prefix, report, p.Report()),
	}
}

// FormatRelease returns the Kafka version for which replacement nodes are formatted. It is the
// oldest one that supports the cluster's metadata.version, so that every node can read the
// result. A dynamic quorum needs at least 3.9, for --no-initial-controllers.
func (p *Plan) FormatRelease() release.Release {
	version := release.OldestSupporting(p.metadataVersion()).Known()
	if p.Mode != Static {
		return max(version, release.V3_9)
	}
	return version
}

// metadataVersion returns the level of the cluster's metadata.version, or 0 if it is unknown.
func (p *Plan) metadataVersion() int16 {
	if level, err := strconv.ParseInt(p.Quorum.MetadataVersion, 10, 16); err == nil {
		return int16(level)
	}
	level, _ := release.LevelOf(p.Quorum.MetadataVersion)
	return level
}

// QuorumAddresses returns the known addresses of the controllers before and after the recovery, as HOST:PORT.
func (p *Plan) QuorumAddresses() []string {
	addresses := slices.Concat(p.voterAddresses(), p.ControllerAddresses)
	return slices.Compact(slices.Sorted(slices.Values(addresses)))
}

// voterAddresses returns the first address of each new voter that has one, as HOST:PORT.
func (p *Plan) voterAddresses() []string {
	var addresses []string
	for _, voter := range p.Seed.Voters {
		if len(voter.Endpoints) > 0 {
			addresses = append(addresses, voter.Endpoints[0].Address())
		}
	}
	return addresses
}
