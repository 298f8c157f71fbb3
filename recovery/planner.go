package recovery

import (
	"slices"

	"github.com/kraftctl/kraftctl/diagnose/check/replicadiff"
	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/internal/identity"
	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/recovery/reconcile"
)

// evidence is the input for the decisions of a plan. It does not change after the logs
// have been read.
type evidence struct {
	opts Options
	// logs is the comparison of all metadata logs that the operator passed.
	logs *copies.Assessment
	// selected is the element of logs that the seed (the recovered metadata log) is built from.
	selected *copies.Copy
	// source is the part of selected that the seed keeps, which is usually all of it.
	source *copies.Copy
	// validLog is the part of source that a node could start from.
	validLog *metalog.Log
	// chosen explains why source was selected.
	chosen Chosen
	// resets are the nodes whose data from a later cluster is not among the evidence.
	resets []Reset
	// replayed is the state at the end of validLog.
	*replayed
}

func (e *evidence) isVoter(id int32) bool {
	return slices.Contains(e.logs.Voters, id)
}

// decisions holds the results of the planning stages, from which a Plan is assembled.
type decisions struct {
	quorum      newQuorum
	loss        Loss
	reconciled  *reconcile.Result        // the new state of the partitions
	comparisons []replicadiff.Comparison // the brokers' log directories, compared with that state
	retention   Retention
	features    []UsedFeature
	existing    nodeFiles
	recovered   *recoveredLog
	logFiles    []stage.File // the snapshots and segments of the seed
}

// NewPlan plans a recovery from the given copies of the metadata log. They must have been
// read together, and must stay open until the files of [Plan.Work] are written. The error is
// a *fault.Error, an error of [copies.Assess], or a read error.
func NewPlan(logs []*copies.Copy, opts Options) (*Plan, error) {
	e, err := gatherEvidence(logs, opts)
	if err != nil {
		return nil, err
	}
	decided, err := decideRecovery(e)
	if err != nil {
		return nil, err
	}
	plan := assemblePlan(e, decided)
	plan.HighWatermarks, err = readHighWatermarks(e.state, &plan.TopicData, e.opts.Inventories)
	if err != nil {
		return nil, err
	}
	plan.requiresSASL = requiresSASL(e.state)

	// The steps quote the hash, so they are added after it.
	plan.Hash, err = plan.computeHash()
	if err != nil {
		return nil, err
	}
	plan.Arguments = opts.Arguments
	e.opts.Out = chooseOut(&opts, plan.Hash)
	plan.Out = e.opts.Out
	if opts.FindLeader != nil {
		plan.runningLeader = opts.FindLeader(plan)
	}
	plan.NextSteps = listSteps(e, plan)
	return plan, nil
}

// gatherEvidence compares the logs, chooses the source log and replays it.
func gatherEvidence(all []*copies.Copy, opts Options) (*evidence, error) {
	original, later, err := separateLaterCluster(all, &opts)
	if err != nil {
		return nil, err
	}
	logs, err := copies.Assess(original, opts.Dead)
	if err != nil {
		return nil, err
	}
	logs.ClusterID, err = resolveClusterID(logs, opts)
	if err != nil {
		return nil, err
	}

	selected, chosen, err := chooseSourceLog(logs, opts.From)
	if err != nil {
		return nil, err
	}

	// The log already ends before --end-offset if this plan replaces one that had the same flag.
	source := selected
	if opts.EndOffset != nil && *opts.EndOffset < selected.End {
		chosen.Shortened = true
		source, err = endSourceLog(selected, *opts.EndOffset)
		if err != nil {
			return nil, err
		}
	}
	source, err = withoutFatalHistory(source)
	if err != nil {
		return nil, err
	}
	valid, end, err := readSourceLog(source)
	if err != nil {
		return nil, err
	}

	e := &evidence{
		opts:     opts,
		logs:     logs,
		selected: selected,
		source:   source,
		validLog: valid,
		chosen:   chosen,
		replayed: end,
	}
	e.opts = dropSupersededBackups(e)
	e.resets, e.opts.Inventories, err = findResets(e, later)
	if err != nil {
		return nil, err
	}
	return e, nil
}

// decideRecovery decides the new quorum, the new state of the partitions and the content of
// the seed. It only connects the stages.
func decideRecovery(e *evidence) (*decisions, error) {
	if err := checkDistribution(e); err != nil {
		return nil, err
	}
	quorum, err := decideQuorum(e)
	if err != nil {
		return nil, err
	}
	if err := checkReplayable(e); err != nil {
		return nil, err
	}
	loss := assessMetadataLoss(e.logs, e.selected, e.chosen.Overridden)
	if e.chosen.Shortened {
		loss = withDiscardedRecords(loss, e)
	}
	reconciled, err := reconcilePartitions(e, quorum.seedNode, loss)
	if err != nil {
		return nil, err
	}
	if loss.Safe && !reconciled.MetadataIsComplete {
		loss = refuteCompleteness(loss)
	}
	if err := checkAddressChangeIsLossless(quorum.mode, loss, e.source); err != nil {
		return nil, err
	}

	mayBeStale := metadataLossLevel(reconciled, &loss) != reconcile.None
	mayBeOutdated := mayBeStale && mayHaveAppliedLaterSettings(e, reconciled)
	comparisons, retention, err := examineInventories(e, reconciled, mayBeOutdated)
	if err != nil {
		return nil, err
	}

	existing, err := readNodeFiles(e.source, quorum)
	if err != nil {
		return nil, err
	}
	recovered, err := buildRecoveredLog(e, quorum, reconciled, &retention, existing)
	if err != nil {
		return nil, err
	}
	var features []UsedFeature
	if mayBeStale {
		features = restoreFeatures(e, recovered.tail)
	}
	logFiles, extent, err := readLogFiles(e.validLog, recovered.tail)
	if err != nil {
		return nil, err
	}
	recovered.seed.EndOffset = extent.endOffset
	recovered.seed.CRC = extent.crc

	if err := checkNoNewDisks(e, comparisons); err != nil {
		return nil, err
	}
	return &decisions{
		quorum:      quorum,
		loss:        loss,
		reconciled:  reconciled,
		comparisons: comparisons,
		retention:   retention,
		features:    features,
		existing:    existing,
		recovered:   recovered,
		logFiles:    logFiles,
	}, nil
}

// reconcilePartitions decides the new state of the partitions from the source log and the
// replicas on the brokers' disks.
func reconcilePartitions(e *evidence, seedNode int32, loss Loss) (*reconcile.Result, error) {
	assumeClusterID(e.opts.Inventories, e.logs.ClusterID)
	expected := identity.Cluster(e.logs.ClusterID)
	if err := checkInventories(e.opts.Inventories, expected.ClusterID, "the metadata logs belong"); err != nil {
		return nil, err
	}
	reconciled, err := reconcile.Reconcile(reconcileInput(e, seedNode, loss))
	if err != nil {
		return nil, err
	}
	if len(reconciled.Adoptions) > 0 && isUninitialized(e.state) {
		return nil, refuseUninitializedLog(e)
	}
	return reconciled, nil
}

// assemblePlan returns a plan that is complete except for its hash and its steps.
func assemblePlan(e *evidence, d *decisions) *Plan {
	opts := &e.opts
	plan := &Plan{
		Version:   planVersion,
		Mode:      d.quorum.mode,
		Out:       opts.Out,
		ClusterID: e.logs.ClusterID,
		Quorum:    describeQuorum(e.logs, e.state),
		Copies:    describeLogs(e.logs),
		Chosen:    e.chosen,
		Loss:      d.loss,
		Seed:      d.recovered.seed,
		Advance:   d.recovered.tail.Advance,
		Replicas:  describeReplicas(d.reconciled, e.state, opts),
		Retention: d.retention,
		Files:     slices.Concat(d.logFiles, d.recovered.smallFiles),
		Brokers:   d.comparisons,
		Nodes:     listNodes(e, d.quorum.seedNode, d.reconciled.AssignedBrokers, d.comparisons),

		AbandonedEpochs: opts.AbandonedEpochs,
		Resets:          e.resets,
		Strays:          opts.strays,
		DroppedFields:   describeDroppedFields(e.state),
	}
	plan.Replicas.Unclean = d.recovered.uncleanDisabled
	plan.TopicData = describeTopicData(d.reconciled, opts.Inventories, &d.loss)
	plan.TopicData.StaleBackups = staleBackupsOf(plan.TopicData.UnseenBrokers, opts)
	plan.InSync = listISRs(e.state)
	plan.ControllerAddresses = controllerAddresses(e.state)
	plan.Clients = describeClients(&plan.TopicData, opts.Inventories, d.features)

	plan.originalQuorum = findOriginalQuorum(e, plan)
	plan.Warnings = listWarnings(e, plan, d.existing)
	if opts.rebuild != nil {
		opts.rebuild.amend(plan, opts.Configs, opts.PartialConfigs)
	}
	return plan
}
