package recovery

import (
	"fmt"
	"maps"
	"path"
	"slices"

	"github.com/kraftctl/kraftctl/forecast/disks"
	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/rescue/reconcile"
)

// Rebuild describes a recovery for which no metadata log survived.
//
// Such a recovery generates the log of an empty cluster and plans from it as from any other
// log. That log lacks every topic, so all topics on the brokers' disks are adopted, which
// means that they are added to the metadata.
type Rebuild struct {
	// FeatureSource is the path of the bootstrap.checkpoint file that FeatureLevels were read
	// from. It is empty if they are the defaults of --release-version.
	FeatureSource string           `json:"featureSource,omitempty"`
	FeatureLevels map[string]int16 `json:"featureLevels"`

	// LostBrokers are dead, and none of their topic data was passed.
	LostBrokers []int32 `json:"deadNodeIds,omitempty"`

	unusableLogs []RankedCopy // the remains of the voters' logs, for Plan.Copies
	warnings     []string     // added to Plan.Warnings
}

// NoMetadataError returns the error for a recovery without any usable metadata log.
func NoMetadataError() error {
	return usageError("pass the metadata log directory of any controller or broker, or a backup archive; if none "+
		"survives, add --without-metadata to rebuild the metadata from the brokers' topic data",
		"none of the given paths contains a usable metadata log or snapshot")
}

// NewPlanWithoutMetadata plans a recovery from opts.Inventories alone. logs are the remains
// of the metadata logs in the given directories, and none of them may be usable.
// releaseVersion is the value of --release-version, or empty.
func NewPlanWithoutMetadata(logs []*copies.Copy, opts Options, releaseVersion string) (*Plan, error) {
	remains, err := ignoreLogsWithoutMetadata(logs, &opts)
	if err != nil {
		return nil, err
	}
	if err := checkNoMetadataSurvives(remains, opts.Inventories); err != nil {
		return nil, err
	}
	clusterID, err := clusterOfInventories(opts.Inventories)
	if err != nil {
		return nil, err
	}
	quorum, err := configuredQuorum(&opts)
	if err != nil {
		return nil, err
	}

	rebuild, err := chooseFeatures(remains, releaseVersion)
	if err != nil {
		return nil, err
	}
	if err := rebuild.checkMetadataVersion(quorum.isDynamic, &opts); err != nil {
		return nil, err
	}
	rebuild.warnings = append(rebuild.warnings, quorum.warnings...)
	rebuild.noteUnusableLogs(remains, quorum.voters)

	empty, err := emptyClusterLog(quorum, rebuild.FeatureLevels, remains, &opts)
	if err != nil {
		return nil, err
	}
	empty.ClusterID = clusterID
	if id := directoriesOf(opts.Inventories)[0].Meta.Value.DirectoryID; id != nil {
		// This tells the planner that the cluster's Kafka version supports directory IDs.
		empty.DirectoryID = id.String()
	}

	opts.Configs = withAssumedBrokers(opts.Configs, opts.Dead, quorum.voters)
	opts.Node = quorum.first
	opts.Standalone = quorum.isDynamic
	opts.rebuild = rebuild
	rebuild.LostBrokers = findLostBrokers(&opts, quorum.first)

	// The first controller keeps its meta.properties if only the log in that directory is lost.
	sources := []*copies.Copy{empty}
	if own := findMetadataDirectory(remains, opts.Configs[quorum.first]); own != nil {
		sources = append(sources, own)
	}
	return NewPlan(sources, opts)
}

// ignoreLogsWithoutMetadata returns a copy of logs in which the logs that have no metadata of
// the lost cluster are unusable.
func ignoreLogsWithoutMetadata(logs []*copies.Copy, opts *Options) ([]*copies.Copy, error) {
	if len(opts.AbandonedEpochs) > 0 {
		return ignoreUninitializedLogs(ignoreGeneratedLogs(logs))
	}
	return ignoreUninitializedLogs(logs)
}

// withAssumedBrokers returns a copy of configs that also has a broker for each dead node
// that is neither configured nor a voter. Without a metadata log, the roles of such a node
// are unknown, so it is assumed to have been a broker.
func withAssumedBrokers(configs map[int32]config.Node, dead, voters []int32) map[int32]config.Node {
	extended := make(map[int32]config.Node, len(configs))
	maps.Copy(extended, configs)
	for _, id := range dead {
		_, isConfigured := configs[id]
		if !isConfigured && !slices.Contains(voters, id) {
			extended[id] = config.Node{NodeID: id, Roles: config.Roles{Broker: true}}
		}
	}
	return extended
}

// findLostBrokers returns the sorted IDs of the dead brokers whose topic data was not
// passed. A node without a configuration is assumed to have the roles of firstVoter,
// because the voters usually have the same roles.
func findLostBrokers(opts *Options, firstVoter int32) []int32 {
	var lost []int32
	for _, id := range sortedDistinct(opts.Dead) {
		node, isConfigured := opts.Configs[id]
		if !isConfigured {
			node = opts.Configs[firstVoter]
		}
		if node.IsBroker() && !hasInventory(opts.Inventories, id) {
			lost = append(lost, id)
		}
	}
	return lost
}

// ignoreGeneratedLogs returns a copy of logs in which every log that an abandoned rebuild
// installed is unusable. The records of an abandoned recovery are hidden, so such a log
// ends with a generated record, which has the timestamp generatedTime.
func ignoreGeneratedLogs(logs []*copies.Copy) []*copies.Copy {
	logs = slices.Clone(logs)
	for i, log := range logs {
		if isUsableLog(log) && log.LastTime == generatedTime {
			logs[i] = asUnusable(log)
		}
	}
	return logs
}

// noteUnusableLogs records the metadata logs that still have files. The recovery moves a
// controller's log aside, so --continue must not mistake it for newer metadata.
func (r *Rebuild) noteUnusableLogs(logs []*copies.Copy, voters []int32) {
	for _, log := range logs {
		switch {
		case len(log.Log.Segments) == 0:
			// There are no files to move aside.
		case slices.Contains(voters, log.NodeID):
			r.unusableLogs = append(r.unusableLogs, RankedCopy{
				Name:         log.Name,
				NodeID:       &log.NodeID,
				Voter:        true,
				Dead:         true,
				StartOffset:  noUsablePart,
				EndOffset:    noUsablePart,
				LastEpoch:    noUsablePart,
				LastTime:     noUsablePart,
				CurrentEpoch: log.CurrentEpoch(),
				Troubles:     append([]string{}, log.Notes...),
			})
		default:
			r.warnings = append(r.warnings, fmt.Sprintf("The metadata log of broker %d is unusable. Before you "+
				"recover that broker, move %s out of the log directory.",
				log.NodeID, text.ShellQuote(path.Join(log.Name, metalog.PartitionDir))))
		}
	}
}

// checkNoMetadataSurvives refuses to discard metadata that still exists.
func checkNoMetadataSurvives(logs []*copies.Copy, inventories []reconcile.Inventory) error {
	for _, log := range logs {
		if isUsableLog(log) {
			return conflictError("remove --without-metadata to recover from that log; topics that it lacks are still "+
				"added from the brokers' disks",
				"cannot use --without-metadata because %s contains a usable metadata log", log.Name)
		}
	}
	for _, inventory := range inventories {
		if inventory.Running {
			return conflictError("pass the broker's metadata.log.dir and remove --without-metadata; if that "+
				"directory is lost, stop the broker and run the command again",
				"cannot use --without-metadata because broker %d is running, so it still has the cluster's metadata",
				inventory.BrokerID)
		}
	}
	return nil
}

// clusterOfInventories returns the cluster ID that all directories have in meta.properties.
func clusterOfInventories(inventories []reconcile.Inventory) (string, error) {
	dirs := directoriesOf(inventories)
	if len(dirs) == 0 {
		return "", usageError(howToPassDisks,
			"--without-metadata requires the log directories of the surviving brokers")
	}
	if err := checkInventories(inventories, ""); err != nil {
		return "", err
	}

	first := dirs[0]
	for _, dir := range dirs {
		if dir.Meta.Value.ClusterID != first.Meta.Value.ClusterID {
			return "", usageError("pass only log directories of the cluster that you are recovering",
				"log directory %q belongs to cluster %s, but %q belongs to cluster %s",
				dir.Path, dir.Meta.Value.ClusterID, first.Path, first.Meta.Value.ClusterID)
		}
	}
	return first.Meta.Value.ClusterID, nil
}

// hasInventory reports whether any log directory of a broker was passed.
func hasInventory(inventories []reconcile.Inventory, brokerID int32) bool {
	return slices.ContainsFunc(inventories, func(i reconcile.Inventory) bool { return i.BrokerID == brokerID })
}

// findMetadataDirectory returns the entry of logs that is a node's metadata.log.dir, or nil. The
// node's other directories have other directory IDs, which the recovered log must not take.
func findMetadataDirectory(logs []*copies.Copy, node config.Node) *copies.Copy {
	for _, log := range logs {
		dir := log.Log.LogDir()
		isMetadataDir := dir.Nested || len(node.Directories()) == 1 || path.Clean(node.MetadataLogDir) == dir.Path
		if log.NodeID == node.NodeID && isMetadataDir {
			return log
		}
	}
	return nil
}

// amend corrects a plan that was made from the generated log, which is no evidence of what
// the cluster contained.
func (r *Rebuild) amend(plan *Plan) {
	plan.Rebuild = r
	plan.Copies = append([]RankedCopy{}, r.unusableLogs...)
	plan.Chosen = Chosen{Why: "no metadata log survived"}

	// Any record from offset 0 on may be lost, with no known upper bound.
	plan.Loss = Loss{Kept: plan.Loss.Kept, From: 0, Until: -1, Words: lostWithMetadata}

	removeUnregisteredBrokerWarnings(plan)
	plan.Warnings = slices.Concat(rebuildWarnings, r.warnings, plan.Warnings)

	plan.TopicData.MetadataLoss = reconcile.Certain
	if len(r.LostBrokers) > 0 {
		addLossOnLostBrokers(plan)
	}
}

// removeUnregisteredBrokerWarnings removes the warnings about brokers that the generated
// log does not register. That is harmless, because all of their replicas are adopted.
func removeUnregisteredBrokerWarnings(plan *Plan) {
	for _, broker := range plan.Brokers {
		// An otherwise empty comparison produces only the warning about the registration.
		unregistered := &disks.Comparison{NodeID: broker.NodeID, Directory: broker.Directory}
		plan.Warnings = slices.DeleteFunc(plan.Warnings, func(warning string) bool {
			return slices.Contains(unregistered.Warnings(), warning)
		})
	}
}

// addLossOnLostBrokers reports a possible loss for every adopted partition that has no
// other loss. Without metadata, it is unknown which replicas the lost brokers had, and
// whether the surviving replicas were in sync.
func addLossOnLostBrokers(plan *Plan) {
	data := &plan.TopicData
	listed := map[string]bool{}
	for _, loss := range data.Losses {
		for _, name := range loss.Partitions {
			listed[name] = true
		}
	}

	loss := reconcile.Loss{Cause: reconcile.NewerOnLostDisks, Level: reconcile.Possible}
	for _, topic := range data.Adoptions {
		for number := range topic.Count {
			if name := fmt.Sprintf("%s-%d", topic.Topic, number); !listed[name] {
				loss.Add(name)
			}
		}
	}
	if loss.Count > 0 {
		data.Losses = append(data.Losses, loss)
	}
	data.RecordLoss = reconcile.LevelOf(data.Losses)
}
