package recovery

import (
	"fmt"
	"maps"
	"math"
	"path"
	"slices"
	"time"

	"github.com/kraftctl/kraftctl/forecast/disks"
	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/source"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/rescue/reconcile"
)

// Rebuild describes a recovery for which no metadata log survived.
//
// Such a recovery generates the log of an empty cluster and plans from it as from any other
// log. That log lacks every topic, so all topics on the brokers' disks are adopted.
type Rebuild struct {
	// FeatureSource is the path of the bootstrap.checkpoint file that FeatureLevels were read
	// from. It is empty if they are the defaults of --release-version.
	FeatureSource string           `json:"featureSource,omitempty"`
	FeatureLevels map[string]int16 `json:"featureLevels"`

	// LostBrokers are dead, and none of their topic data was passed.
	LostBrokers []int32 `json:"deadNodeIds,omitempty"`

	unusableLogs []RankedCopy
	warnings     []string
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
	if len(opts.AbandonedEpochs) > 0 {
		logs = ignoreGeneratedLogs(logs)
	}
	logs, err := ignoreUninitializedLogs(logs)
	if err != nil {
		return nil, err
	}
	if err := checkNoMetadataSurvives(logs, opts.Inventories); err != nil {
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

	rebuild, err := chooseFeatures(logs, releaseVersion)
	if err != nil {
		return nil, err
	}
	if err := rebuild.checkMetadataVersion(quorum.isDynamic, &opts); err != nil {
		return nil, err
	}
	rebuild.warnings = append(rebuild.warnings, quorum.warnings...)
	rebuild.noteUnusableLogs(logs, quorum.voters)

	empty, err := emptyClusterLog(quorum, rebuild.FeatureLevels, logs, &opts)
	if err != nil {
		return nil, err
	}
	empty.ClusterID = clusterID
	if id := directoriesOf(opts.Inventories)[0].Meta.Value.DirectoryID; id != nil {
		// This tells the planner that the cluster's Kafka version supports directory IDs.
		empty.DirectoryID = id.String()
	}

	opts.Configs = withAssumedBrokers(opts.Configs, opts.Dead, quorum.voters)
	rebuild.LostBrokers = findLostBrokers(&opts, quorum.first)

	opts.Node = quorum.first
	opts.Standalone = quorum.isDynamic
	opts.rebuild = rebuild

	// The first controller keeps its meta.properties if only the log in that directory is lost.
	sources := []*copies.Copy{empty}
	if own := findMetadataDirectory(logs, opts.Configs[quorum.first]); own != nil {
		sources = append(sources, own)
	}
	return NewPlan(sources, opts)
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
			ignored := *log
			ignored.Prefix = nil
			logs[i] = &ignored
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
				StartOffset:  -1,
				EndOffset:    -1,
				LastEpoch:    -1,
				LastTime:     -1,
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

// lostQuorum is the quorum that the configuration files describe.
type lostQuorum struct {
	isDynamic bool
	voters    []int32

	// first receives the recovered log. endpoints are its addresses in a dynamic quorum.
	first     int32
	endpoints []metadata.VoterEndpoint

	warnings []string
}

// configuredQuorum determines the voters from the controllers' configurations, and checks that
// the operator has accounted for every node that the configurations name.
func configuredQuorum(opts *Options) (*lostQuorum, error) {
	var controllers []int32
	for _, id := range sliceutil.SortedKeys(opts.Configs) {
		node := opts.Configs[id]
		if node.IsController() {
			controllers = append(controllers, id)
		}
		isAccountedFor := hasInventory(opts.Inventories, id) || slices.Contains(opts.Dead, id)
		if node.IsBroker() && !isAccountedFor {
			return nil, conflictError("pass its log directories with --broker-dir, or add it to --dead if "+
				"its disks are lost",
				"missing the log directories of broker %d, which %s configures", id, node.File)
		}
	}

	switch {
	case len(controllers) == 0:
		return nil, usageError("pass the configuration file of each controller with -c",
			"--without-metadata requires a controller's configuration file to determine the quorum voters")
	case opts.Node >= 0 && !slices.Contains(controllers, opts.Node):
		return nil, usageError("pass that controller's configuration file with -c",
			"missing the configuration of controller %d, which --as-node selects", opts.Node)
	}

	quorum := &lostQuorum{first: opts.Node}
	if quorum.first < 0 {
		quorum.first = controllers[0]
	}
	node := opts.Configs[quorum.first]
	quorum.voters = sortedDistinct(node.VoterIDs())
	if len(quorum.voters) == 0 {
		if err := quorum.makeDynamic(controllers, opts); err != nil {
			return nil, err
		}
	}

	alive := slices.DeleteFunc(slices.Clone(quorum.voters), func(id int32) bool {
		return slices.Contains(opts.Dead, id)
	})
	if len(alive) > 0 {
		return nil, conflictError("if the metadata logs of all controllers are permanently lost, pass --dead "+
			joinIDs(union(opts.Dead, alive))+"; otherwise pass a surviving log and remove --without-metadata",
			"--without-metadata requires every controller in --dead, but %s may still have a metadata log",
			text.Nodes("controller", alive))
	}
	return quorum, nil
}

// makeDynamic determines the voters of a dynamic quorum. Its configuration lists their
// addresses in controller.quorum.bootstrap.servers, but not their IDs.
func (q *lostQuorum) makeDynamic(controllers []int32, opts *Options) error {
	node := opts.Configs[q.first]
	q.isDynamic = true
	q.voters = controllers

	unconfigured := slices.DeleteFunc(sortedDistinct(opts.Dead), func(id int32) bool {
		_, isConfigured := opts.Configs[id]
		return isConfigured
	})
	missing := len(node.BootstrapServers) - len(controllers)
	switch {
	case missing <= 0:
		// There is a configured controller for every address.
	case missing == len(unconfigured):
		// The unconfigured dead nodes account for exactly the remaining addresses.
		q.voters = union(controllers, unconfigured)
	case len(unconfigured) > 0:
		return usageError("pass the configuration file of each controller with -c",
			"cannot determine the quorum voters: %s in --dead could be controllers or brokers",
			text.Nodes("node", unconfigured))
	default:
		q.warnings = append(q.warnings, "The plan includes only "+text.Nodes("controller", controllers)+", but "+
			serversKey+" lists more addresses. To recover the other controllers too, add them to --dead and pass "+
			"their configuration files with -c.")
	}

	for _, listener := range node.AdvertisedControllerListeners {
		// A listener without a host binds every interface. Its address needs --set-endpoint.
		hasValidPort := listener.Port > 0 && listener.Port <= math.MaxUint16
		if listener.Host != "" && hasValidPort {
			endpoint := metadata.VoterEndpoint{Name: listener.Name, Host: listener.Host, Port: uint16(listener.Port)}
			q.endpoints = append(q.endpoints, endpoint)
		}
	}
	return nil
}

const (
	// rebuiltProducerIDMargins is twice the roughly 2,000 ordinary recoveries that a
	// cluster can go through. Each of them adds one producerIDMargin.
	rebuiltProducerIDMargins = 4000

	// rebuiltProducerIDs is the lowest producer ID of a rebuilt cluster. It is above every
	// producer ID of a cluster that has never lost all of its metadata.
	rebuiltProducerIDs = rebuiltProducerIDMargins * producerIDMargin

	// epochStepsPerRecovery is the most that one recovery advances the Raft epoch, in units
	// of epochStep.
	epochStepsPerRecovery = 2

	// maxCountedRecoveries keeps the estimated Raft epoch from overflowing an int32.
	maxCountedRecoveries = 500
)

// countEarlierRecoveries estimates how often the cluster has been recovered. Every recovery
// adds epochMargin to all partition leader epochs, which brokers store on disk, so the
// highest stored epoch reveals the number.
func countEarlierRecoveries(inventories []reconcile.Inventory) (int32, error) {
	highest := int32(0)
	for _, dir := range directoriesOf(inventories) {
		loaded, err := dir.Load()
		if err != nil {
			return 0, err
		}
		for _, replica := range loaded.Contents.Value.Replicas {
			highest = max(highest, replica.LatestEpoch, replica.LastBatchEpoch)
		}
	}
	return highest / epochMargin, nil
}

// generatedTime is the timestamp of all generated records. It is fixed, because --apply must
// compute the same plan hash later.
const generatedTime = 0

// emptyClusterLog generates the metadata log of a cluster that has no topics or brokers yet.
func emptyClusterLog(
	quorum *lostQuorum, features map[string]int16, unusable []*copies.Copy, opts *Options,
) (*copies.Copy, error) {
	recoveries, err := countEarlierRecoveries(opts.Inventories)
	if err != nil {
		return nil, err
	}

	epoch, err := firstRebuiltEpoch(recoveries, unusable, opts)
	if err != nil {
		return nil, err
	}

	batches := metalog.BatchBuilder{Epoch: epoch}
	batches.Control(generatedTime, initialControlRecords(quorum)...)
	batches.Values(generatedTime, initialMetadataRecords(features, recoveries)...)

	files := source.Files(map[string]source.Content{
		metadataFolder + metalog.SegmentName(0): source.Bytes(batches.Data, time.Time{}),
	})
	log, err := metalog.OpenLog(files, metalog.PartitionDir, path.Join("generated", metalog.PartitionDir))
	if err != nil {
		return nil, err
	}
	read, err := copies.Read([]*metalog.Log{log})
	if err != nil {
		return nil, err
	}
	read[0].Voters = quorum.voters
	return read[0], nil
}

// firstRebuiltEpoch returns the Raft epoch of the generated log. It is later than any epoch
// in a lost log, so that a node that still has part of such a log truncates all of it.
func firstRebuiltEpoch(recoveries int32, unusable []*copies.Copy, opts *Options) (int32, error) {
	estimated := epochStepsPerRecovery * epochStep * min(recoveries, maxCountedRecoveries)
	latest := max(estimated, opts.latestAbandonedEpoch())
	for _, log := range unusable {
		latest = max(latest, log.CurrentEpoch())
	}
	return nextSeedEpoch(latest)
}

// initialControlRecords returns the control records that establish the quorum.
func initialControlRecords(quorum *lostQuorum) []metadata.Control {
	control := []metadata.Control{leaderChange(quorum.first, quorum.voters)}
	if quorum.isDynamic {
		// The recovery replaces this voter set with one that has the directory ID.
		voter := metadata.Voter{
			VoterId:             quorum.first,
			Endpoints:           quorum.endpoints,
			KRaftVersionFeature: metadata.KRaftVersionFeature{MaxSupportedVersion: 1},
		}
		control = append(control,
			&metadata.KRaftVersionRecord{KRaftVersion: 1}, &metadata.VotersRecord{Voters: []metadata.Voter{voter}})
	}
	return control
}

// initialMetadataRecords returns the encoded records that set the feature levels and the
// next producer ID. recoveries is the number of earlier recoveries.
func initialMetadataRecords(features map[string]int16, recoveries int32) [][]byte {
	// Kafka needs metadata.version before it can apply any other record.
	names := slices.DeleteFunc(slices.Sorted(maps.Keys(features)), func(name string) bool {
		return name == release.MetadataVersionFeature
	})
	var values [][]byte
	for _, name := range slices.Insert(names, 0, release.MetadataVersionFeature) {
		level := &metadata.FeatureLevelRecord{Name: name, FeatureLevel: features[name]}
		values = append(values, metadata.AppendFramed(nil, level, 0))
	}

	producerIDs := &metadata.ProducerIdsRecord{
		BrokerId:       -1,
		BrokerEpoch:    -1,
		NextProducerId: rebuiltProducerIDs + int64(recoveries)*producerIDMargin,
	}
	return append(values, metadata.AppendFramed(nil, producerIDs, 0))
}

// amend corrects a plan that was made from the generated log, which is no evidence of what
// the cluster contained. It does nothing if r is nil, as it is in an ordinary recovery.
func (r *Rebuild) amend(plan *Plan) {
	if r == nil {
		return
	}
	plan.Rebuild = r
	plan.Copies = append([]RankedCopy{}, r.unusableLogs...)
	plan.Chosen = Chosen{Why: "no metadata log survived"}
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
