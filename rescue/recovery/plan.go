// Package recovery prepares a new quorum from what is left of one that lost its majority: it ranks the copies of the metadata
// log, says what may be missing, makes the directory (the seed) with which a node can lead, and takes the steps until all nodes are back.
//
//	copies ──► NewPlan ──► Plan (what, why, what may be lost, steps, hash) ──► Plan.Work ──► internal/stage
//
//	machine ──► Plan.Look ──► Machine ─┐
//	leader  ──► Plan.See  ──► Cluster ─┴► Plan.Turn ──► Turn (what comes next) ──► Plan.Place, Plan.PutAside, or a person
//
// Progress is not stored. The next step is derived from the state of the disks and the cluster.
// docs/contributing/recovery-design.md explains the steps and their order.
//
// # Why the seed is safe for those that come back
//
// In Raft an offset and an epoch name one record only, because an epoch has one leader. What is appended here is therefore
// written in an epoch of its own, the next multiple of a million after the latest that any copy has heard of. A node that went further than the
// seed finds at its first fetch that its last epoch ends earlier at the leader, and removes what it has from there on
// (KIP-595). Records appended in the old epoch would be taken for its own.
//
// quorum-state is set to the same epoch, without a vote: in none of the epochs that the node has voted in can it vote again.
//
// Which copy it is made of, and what may be missing in that, is the answer of package copies.
package recovery

import (
	"fmt"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/forecast/disks"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/rescue/reconcile"
)

// Mode is the kind of recovery.
type Mode string

const (
	Static     Mode = "static"     // the voters are configured, and stay the same
	Standalone Mode = "standalone" // the voters are in the log, and the seed's node is the only one from now on
	Endpoints  Mode = "endpoints"  // the voters are in the log, stay the same, and get new addresses
)

// Plan holds every decision of a recovery. Its JSON form is the plan file, which
// [ParsePlan] reads and verifies.
//
// The hash covers a new field of Plan, or of any type in it, automatically. Tag the field
// omitzero, so that plans that were written before the field existed keep their hash.
type Plan struct {
	Version int `json:"version"`
	// Hash is the SHA-256 of the plan in hexadecimal. See computeHash for what it covers.
	Hash string `json:"hash"`
	// HashVersion selects the fields that Hash covers. It is absent from the oldest plans.
	HashVersion int `json:"hashVersion,omitzero"`

	Mode      Mode               `json:"quorumKind"`
	Out       string             `json:"out"` // the directory to be made, as given; empty when none was
	ClusterID string             `json:"clusterId"`
	CopyOf    string             `json:"copyOf,omitempty"` // the cluster that the seed is a copy of, when it begins a cluster of its own
	Quorum    Quorum             `json:"quorum"`
	Copies    []RankedCopy       `json:"copies"` // the copies by rank, best first
	Chosen    Chosen             `json:"chosen"`
	Loss      Loss               `json:"loss"`
	Seed      Seed               `json:"seed"`
	Advance   Advance            `json:"advance,omitzero"` // omitted when zero, so that plans without it keep their hash
	Replicas  Replicas           `json:"replicaLosses"`    // what becomes of the partitions' replicas
	TopicData TopicData          `json:"topicData,omitzero"`
	Rebuild   *Rebuild           `json:"withoutMetadata,omitzero"` // nil if a metadata log survived
	Files     []stage.File       `json:"files"`                    // the files of the seed
	Brokers   []disks.Comparison `json:"brokers"`
	Warnings  []string           `json:"warnings"`
	Nodes     []Node             `json:"nodes"`
	// InSync are the in-sync replicas before the recovery, of each topic by the number of the partition.
	InSync map[string]ISRList `json:"isrBefore"`
	Steps  []Step             `json:"steps"`

	// AbandonedEpochs are the seed epochs of the earlier recoveries that this plan replaces.
	AbandonedEpochs []int32 `json:"abandonedEpochs,omitempty"`
}

// Quorum is the quorum as the chosen copy has it.
type Quorum struct {
	KRaftVersion int16 `json:"kraftVersion"` // 0 for voters that are configured, 1 for voters in the log
	// MetadataVersion is the name of metadata.version, such as 3.9-IV0; empty when the log does not say.
	MetadataVersion string  `json:"metadataVersion,omitempty"`
	Voters          []int32 `json:"voterIds"`
	Dead            []int32 `json:"deadNodeIds"`
	Surviving       []int32 `json:"survivingNodeIds"`
	Majority        int     `json:"majority"`
}

// RankedCopy is one of the copies.
type RankedCopy struct {
	Name   string `json:"name"`
	NodeID *int32 `json:"nodeId,omitempty"`
	Voter  bool   `json:"voter"`
	Dead   bool   `json:"dead"`
	// StartOffset to EndOffset (exclusive) is what of it can be used, LastEpoch the epoch it ends in, LastTime the time of its
	// last batch in ms since 1970, -1 when there is none. All are -1 when nothing can.
	StartOffset  int64           `json:"firstOffset"`
	EndOffset    int64           `json:"endOffset"`
	LastEpoch    int32           `json:"lastEpoch"`
	LastTime     image.Timestamp `json:"lastTime,omitzero"`
	CurrentEpoch int32           `json:"currentLeaderEpoch"` // the latest epoch the node has heard of
	Cut          int64           `json:"cutBytes"`           // how many bytes of its segments cannot be used
	InUse        string          `json:"inUse"`              // says which process holds the directory; empty when none is known to
	Troubles     []string        `json:"notes"`
}

// Chosen is the copy that the seed is made of.
type Chosen struct {
	Name       string `json:"name"`
	Why        string `json:"why"`
	Overridden bool   `json:"overridden"` // it is not the best one, but that of Options.From
	// Undecided is set when more than one history may have been committed, and Options.From names none: nobody should carry out
	// such a plan.
	Undecided bool `json:"undecided"`
}

// Loss is what may be missing.
type Loss struct {
	Safe bool `json:"safe"` // every committed record is certainly in the seed
	// CertainEnd is the offset below which everything is certainly committed (and in the seed, unless Words say otherwise), and Kept the one
	// below which the seed has what the chosen copy has. Of what is between them it is not known whether it was committed; it is from now on.
	CertainEnd int64 `json:"certainEndOffset"`
	Kept       int64 `json:"keptEndOffset"`
	// From is the first offset at which a committed record may be missing, because the seed has another one there or none; -1 when
	// Safe. Until is the end of these offsets, exclusive; -1 when there may be any number.
	From  int64    `json:"doubtFirstOffset"`
	Until int64    `json:"doubtEndOffset"`
	Words []string `json:"explanation"`
}

// Seed is what is made.
type Seed struct {
	NodeID         int32  `json:"nodeId"`         // the node it is for
	DirectoryID    string `json:"directoryId"`    // that of its meta.properties; empty before 3.7
	NewDirectoryID bool   `json:"newDirectoryId"` // no meta.properties of the node is there, so that one is made
	// StartOffset to EndOffset (exclusive) is its log. Epoch is that of its last batches, which are not in the chosen copy, and of quorum-state.
	StartOffset int64   `json:"firstOffset"`
	EndOffset   int64   `json:"endOffset"`
	Epoch       int32   `json:"epoch"`
	CRC         uint32  `json:"crc"`    // the checksum of the batches that are appended
	Voters      []Voter `json:"voters"` // the voters from now on; without their addresses in mode static
}

// Voter is a voter of the new quorum.
type Voter struct {
	ID          int32      `json:"nodeId"`
	DirectoryID string     `json:"directoryId"`
	Endpoints   []Endpoint `json:"addresses"`
}

// refuse is why there is no plan, although the copies can be read.
func refuse(hint, format string, args ...any) *fault.Error {
	return fault.New(fault.Conflict, hint, format, args...)
}

// misused is refuse for arguments that are to blame.
func misused(hint, format string, args ...any) *fault.Error {
	return fault.New(fault.Usage, hint, format, args...)
}

// Options say what to recover.
type Options struct {
	Dead            []int32
	DeadDirectories []clusterid.ID
	Standalone      bool                  // makes the seed's node the only voter
	ClusterID       string                // the ID of a cluster of its own that the seed is to begin; "" for the cluster of the copies
	Endpoints       []Endpoint            // new addresses
	From            string                // the copy to take instead of the best: a name, or a node ID
	Node            int32                 // the node to make the seed for, -1 for the owner of the chosen copy
	Configs         map[int32]config.Node // the configurations of nodes, by ID, for the steps
	Inventories     []reconcile.Inventory // the disks of the surviving brokers, which may be spilled
	Out             string                // the directory to be made; DefaultOut when it is empty
	Command         string                // the command line that asks for this plan, for the steps; it may be empty

	// Pods is not nil if the plan will be delivered to Kubernetes pods instead of being
	// written to Out.
	Pods Pods

	// AbandonedEpochs are the seed epochs of earlier recoveries to replace. The logs that are
	// passed to NewPlan must end before those recoveries; see [FindEpochStart].
	AbandonedEpochs []int32
	rebuild         *Rebuild // set by NewPlanWithoutMetadata
}

// isClone reports whether the seed starts a separate cluster, for example for staging.
func (o *Options) isClone() bool {
	return o.ClusterID != ""
}

// LosesData reports whether anything that was committed, metadata or records of topics, may be missing afterwards.
func (p *Plan) LosesData() bool {
	return !p.Loss.Safe || len(p.TopicData.Losses) > 0
}

// withDetails adds lines that are printed below the message of err.
func withDetails(err *fault.Error, details ...string) error {
	err.Details = append(err.Details, details...)
	return err
}

// Consent holds the risks that the operator has accepted. It does not affect the plan.
type Consent struct {
	DataLoss      bool // --accept-data-loss
	UnseenBrokers bool // --allow-unseen-brokers
}

// Flags returns the command-line flags that express the consent.
func (c Consent) Flags() []string {
	var flags []string
	if c.DataLoss {
		flags = append(flags, "--accept-data-loss")
	}
	if c.UnseenBrokers {
		flags = append(flags, "--allow-unseen-brokers")
	}
	return flags
}

// RequiredConsent returns the risks that the operator must accept to apply the plan.
func (p *Plan) RequiredConsent() Consent {
	return Consent{
		DataLoss: p.TopicData.RequiresLossConsent(),
		// Changing addresses is not a disaster, so the replicas are as the metadata says.
		UnseenBrokers: len(p.TopicData.UnseenBrokers) > 0 && p.Mode != Endpoints,
	}
}

// Agree returns an error unless the plan has the given hash, can be applied, and has the
// consent that it requires.
func (p *Plan) Agree(hash string, given Consent) error {
	required := p.RequiredConsent()
	undecided := p.TopicData.undecided()
	switch running := p.Running(); {
	case len(running) > 0:
		return refuse("stop the controller, then run the same command without --apply to create a new plan",
			"cannot apply the recovery plan while a controller is running (%s); nothing was written", text.And(running))
	case p.Hash != hash:
		return refuse("run the same command without --apply to review the new plan",
			"the plan hash changed from %.16s... to %.16s... because the disks or the arguments changed; "+
				"nothing was written", hash, p.Hash)
	case p.Chosen.Undecided:
		return refuse("run the same command without --apply to review the diverged logs, then select one with --copy NODE",
			"the metadata logs have diverged, so you must select one with --copy; nothing was written")
	case undecided != nil:
		return refuse("pass the disks of the surviving brokers, and run the same command without --apply",
			"cannot choose a leader for %s without the disks of all surviving replicas; nothing was written",
			text.Count(undecided.Count, "partition"))
	case required.DataLoss && !given.DataLoss:
		return refuse("review the section \"Topic records\" of the plan; to proceed, add --accept-data-loss",
			"the recovery can lose topic records; nothing was written")
	case required.UnseenBrokers && !given.UnseenBrokers:
		return refuse("pass these disks and create a new plan, or add --allow-unseen-brokers to proceed without them",
			"the plan was created without the disks of %s; nothing was written", text.Nodes("broker", p.TopicData.UnseenBrokers))
	}
	return nil
}

// Work returns what makes the seed in the directory out, with reports beside it whose paths begin with prefix. The copies must stay
// open until it is done.
func (p *Plan) Work(out, prefix string) stage.Work {
	done := fmt.Sprintf("Created directory %q with the recovered metadata log for node %d, following the plan below. "+
		"The cluster is not recovered until you complete the remaining steps.\n\n", out, p.Seed.NodeID)
	return stage.Work{Dir: out, Alone: true, Files: p.Files, Reports: stage.Reports(prefix, done+Text(p), p.Report())}
}
