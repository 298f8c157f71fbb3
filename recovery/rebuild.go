package recovery

import (
	"fmt"
	"maps"
	"path"
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/internal/identity"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/recovery/reconcile"
)

// Rebuild describes a recovery for which no metadata log survived.
//
// Such a recovery generates the log of an empty cluster and plans from it as from any other
// log. That log lacks every topic, so all topics on the brokers' disks are adopted, which
// means that they are added to the metadata.
type Rebuild struct {
	// FeatureSource is the path of the bootstrap.checkpoint file that FeatureLevels were read
	// from. It is empty if they are the defaults of a Kafka version.
	FeatureSource string           `json:"featureSource,omitempty"`
	FeatureLevels map[string]int16 `json:"featureLevels"`

	// LostBrokers are the brokers in --dead for which no log directory was passed.
	LostBrokers []int32 `json:"deadNodeIds,omitempty"`

	unusableLogs []RankedCopy // the remains of the voters' logs, for Plan.Copies
	warnings     []string     // added to Plan.Warnings
}

// NewPlanWithoutMetadata plans a recovery from opts.Inventories alone. logs are the remains
// of the metadata logs in the given directories, and none of them may be usable, except for
// the log of a single node that has marked its older replicas as stray.
// releaseVersion is the value of --release-version, or empty.
func NewPlanWithoutMetadata(logs []*copies.Copy, opts Options, releaseVersion string) (*Plan, error) {
	remains, err := markEmptyLogsUnusable(logs, &opts)
	if err != nil {
		return nil, err
	}
	usable := sliceutil.Filter(remains, isUsableLog)
	opts, err = includeStrays(usable, opts)
	if err != nil {
		return nil, err
	}
	if len(opts.strays) > 0 && len(usable) > 0 {
		if _, err := clusterOfInventories(opts.Inventories, opts.ClusterID); err != nil {
			return nil, err
		}
		if opts.Node < 0 {
			opts.Node = opts.Inventories[0].BrokerID
		}
		return NewPlan(usable, opts)
	}

	if err := checkNoMetadataSurvives(remains, opts.Inventories); err != nil {
		return nil, err
	}
	if err := checkNoStaleBackups(&opts); err != nil {
		return nil, err
	}
	opts, err = resolveDeadDirectories(opts)
	if err != nil {
		return nil, err
	}

	// Without a metadata log, the disks and the configurations must describe the cluster.
	clusterID, err := clusterOfInventories(opts.Inventories, opts.ClusterID)
	if err != nil {
		return nil, err
	}
	quorum, err := configuredQuorum(&opts)
	if err != nil {
		return nil, err
	}
	rebuild, err := newRebuild(remains, quorum, &opts, releaseVersion)
	if err != nil {
		return nil, err
	}

	generated, err := emptyClusterLog(quorum, rebuild.FeatureLevels, remains, &opts)
	if err != nil {
		return nil, err
	}
	generated.ClusterID = clusterID
	if id := directoriesOf(opts.Inventories)[0].Meta.Value.DirectoryID; id != nil {
		// This tells the planner that the cluster's Kafka version supports directory IDs.
		generated.DirectoryID = id.String()
	}

	// The first controller keeps its meta.properties if only the log in that directory is lost.
	sources := []*copies.Copy{generated}
	if own := findMetadataDirectory(remains, opts.Configs[quorum.first]); own != nil {
		sources = append(sources, own)
	}
	return NewPlan(sources, optionsForRebuild(opts, quorum, rebuild))
}

// resolveDeadDirectories replaces the directory IDs in --dead with the IDs of their brokers, whose other
// disks are still used. Only the metadata records who owned a directory, so the IDs must account for
// every missing directory. Otherwise, one of those may only be unmounted.
func resolveDeadDirectories(opts Options) (Options, error) {
	if len(opts.DeadDirectories) == 0 {
		return opts, nil
	}
	lost := map[clusterid.ID]bool{}
	for _, id := range opts.DeadDirectories {
		lost[id] = true
	}
	isAnyPresent := slices.ContainsFunc(directoriesOf(opts.Inventories), func(dir *facts.Directory) bool {
		id := dir.Meta.Value.DirectoryID
		return id != nil && lost[*id]
	})

	missingCount := 0
	for _, inventory := range opts.Inventories {
		if count := inventory.ExpectedDirectoryCount - len(inventory.Directories); count > 0 {
			missingCount += count
			opts.Dead = union(opts.Dead, []int32{inventory.BrokerID})
		}
	}
	if isAnyPresent || missingCount != len(lost) {
		return Options{}, usageError(
			"mount and pass all surviving disks, and replace each directory ID in --dead with the ID of its broker",
			"cannot match the directory IDs in --dead with the missing log directories, because no metadata survives")
	}
	opts.DeadDirectories = nil
	return opts, nil
}

// newRebuild chooses the feature levels of the recovered cluster, and records what is lost.
func newRebuild(remains []*copies.Copy, quorum *lostQuorum, opts *Options, releaseVersion string) (*Rebuild, error) {
	rebuild, err := chooseFeatures(remains, releaseVersion)
	if err != nil {
		return nil, err
	}
	if err := rebuild.checkMetadataVersion(quorum.isDynamic, opts); err != nil {
		return nil, err
	}

	rebuild.warnings = append(rebuild.warnings, quorum.warnings...)
	rebuild.noteUnusableLogs(remains, quorum.voters)
	rebuild.LostBrokers = findLostBrokers(opts, quorum)
	return rebuild, nil
}

// optionsForRebuild returns the options with which [NewPlan] plans from the generated log.
func optionsForRebuild(opts Options, quorum *lostQuorum, rebuild *Rebuild) Options {
	opts.Configs = withAssumedBrokers(opts.Configs, opts.Dead, quorum.voters)
	opts.Node = quorum.first
	opts.rebuild = rebuild
	return opts
}

// amend corrects a plan that was made from the generated log. The planner treated that log
// as surviving metadata, so the plan understates what is lost.
func (r *Rebuild) amend(plan *Plan, configs map[int32]config.Node, partialConfigs []int32) {
	plan.Rebuild = r
	plan.Copies = append([]RankedCopy{}, r.unusableLogs...)
	plan.Chosen = Chosen{Why: "no metadata log survived"}

	// Any record from offset 0 on may be lost, with no known upper bound.
	plan.Loss = Loss{Kept: plan.Loss.Kept, From: 0, Until: -1, Words: lostWithMetadata}

	protections := lostProtectionWarnings(configs, partialConfigs, plan.TopicData.StoppedBrokers)
	plan.Warnings = slices.Concat(rebuildWarnings, protections, r.warnings, plan.Warnings)

	plan.TopicData.MetadataLoss = reconcile.Certain
}

// markEmptyLogsUnusable returns a copy of logs in which the logs that contain no metadata
// of the lost cluster are marked as unusable. These are the logs with only control records,
// and those that an abandoned rebuild generated.
func markEmptyLogsUnusable(logs []*copies.Copy, opts *Options) ([]*copies.Copy, error) {
	marked := slices.Clone(logs)
	if len(opts.AbandonedEpochs) > 0 {
		// The caller has cut off the records that the abandoned recovery appended. If that
		// recovery was a rebuild, the last remaining record is a generated one.
		for i, log := range logs {
			if isUsableLog(log) && log.LastTime == generatedTime {
				marked[i] = asUnusable(log)
			}
		}
	}
	return markUninitializedLogsUnusable(marked)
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
// passed.
func findLostBrokers(opts *Options, quorum *lostQuorum) []int32 {
	configs := withAssumedBrokers(opts.Configs, opts.Dead, quorum.voters)

	var lost []int32
	for _, id := range sortedDistinct(opts.Dead) {
		node, hasRoles := configs[id]
		if !hasRoles {
			// withAssumedBrokers omits only the unconfigured voters. Voters usually have the
			// same roles, so use those of the first one.
			node = configs[quorum.first]
		}
		if node.IsBroker() && !hasInventory(opts.Inventories, id) {
			lost = append(lost, id)
		}
	}
	return lost
}

// noteUnusableLogs records the unusable metadata logs that still have segments, which
// recover apply could mistake for newer metadata. A voter's log is listed in the plan, because
// the recovery moves it aside. A broker's log gets a warning, because the operator must
// move it.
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
				"recover that broker, run in its metadata log directory: %s",
				log.NodeID, copies.MoveAsideCommand("", r.FeatureLevels[release.MetadataVersionFeature])))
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

// clusterOfInventories returns the cluster ID that all directories have in meta.properties, and gives it
// to the directories that have lost that file. requested is the value of --cluster-id, or empty.
func clusterOfInventories(inventories []reconcile.Inventory, requested string) (string, error) {
	dirs := directoriesOf(inventories)
	if len(dirs) == 0 {
		return "", usageError("Pass each broker's log directories as paths, or as ssh://HOST/PATH, or as a new "+
			"backup of the stopped broker.",
			"--without-metadata requires the log directories of the surviving brokers")
	}

	clusterID := requested
	first, isFound := sliceutil.Find(dirs, func(dir *facts.Directory) bool { return !dir.WillBeFormatted })
	switch {
	case !isFound && requested == "":
		return "", usageError("pass the original ID with --cluster-id; to find it, search an old server.log for "+
			"\"clusterId\", or look up CLUSTER_ID in the node's environment. If the cluster has no other node, you "+
			"can also pass a new ID from 'kraftctl random-uuid'",
			"missing --cluster-id, which is required because no log directory has a meta.properties file")
	case !isFound:
		first = dirs[0]
	case requested != "" && first.Meta.Value.ClusterID == "":
		return "", usageError("pass only log directories that include a valid meta.properties",
			"cannot read the cluster ID of log directory %q", first.Path)
	case identity.ClustersDiffer(requested, first.Meta.Value.ClusterID):
		return "", usageError("correct or remove --cluster-id", "log directory %q belongs to cluster %s, but "+
			"--cluster-id is %s", first.Path, first.Meta.Value.ClusterID, requested)
	default:
		clusterID = first.Meta.Value.ClusterID
	}

	assumeClusterID(inventories, clusterID)
	if err := checkInventories(inventories, &clusterID, fmt.Sprintf("%q belongs", first.Path)); err != nil {
		return "", err
	}
	return clusterID, nil
}

// assumeClusterID gives clusterID to the only voter's directories that have lost meta.properties.
func assumeClusterID(inventories []reconcile.Inventory, clusterID string) {
	for _, dir := range directoriesOf(inventories) {
		if dir.WillBeFormatted {
			dir.Meta.Value.ClusterID = clusterID
		}
	}
}

// findMetadataDirectory returns the entry of logs that is a node's metadata.log.dir, or nil. The
// node's other directories have other directory IDs, which the recovered log must not take.
func findMetadataDirectory(logs []*copies.Copy, node config.Node) *copies.Copy {
	for _, log := range logs {
		if log.NodeID != node.NodeID {
			continue
		}

		dir := log.Log.LogDir()
		isOnlyDirectory := len(node.Directories()) == 1
		isConfiguredPath := path.Clean(node.MetadataLogDir) == dir.Path
		hasLogSubdirectory := dir.Nested
		if hasLogSubdirectory || isOnlyDirectory || isConfiguredPath {
			return log
		}
	}
	return nil
}
