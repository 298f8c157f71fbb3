package recovery

import (
	"cmp"
	"slices"

	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/rescue/reconcile"
)

// evidence is the input for the decisions of a plan. It does not change after the logs
// have been read.
type evidence struct {
	opts Options
	// logs is the comparison of all metadata logs that the operator passed.
	logs *copies.Assessment
	// source is the log that the seed is built from, and replayed is the state at its end.
	source *copies.Copy
	*replayed
}

func (e *evidence) isVoter(id int32) bool {
	return slices.Contains(e.logs.Voters, id)
}

// NewPlan plans a recovery. The logs must have been read together, and must stay open until
// the plan's Work is done. The error is a *fault.Error, an error of [copies.Assess], or a read
// error.
//
// NewPlan only connects the stages. Those that read files are in read.go, and the others are
// pure functions.
func NewPlan(all []*copies.Copy, opts Options) (*Plan, error) {
	if opts.isClone() {
		opts.Inventories = nil // a new cluster has no topic data
	}

	logs, err := copies.Assess(all, opts.Dead)
	if err != nil {
		return nil, err
	}
	source, chosen, err := chooseSourceLog(logs, opts.From)
	if err != nil {
		return nil, err
	}
	valid, end, err := readSourceLog(source)
	if err != nil {
		return nil, err
	}
	e := &evidence{opts: opts, logs: logs, source: source, replayed: end}

	quorum, err := decideQuorum(e)
	if err != nil {
		return nil, err
	}
	loss := assessMetadataLoss(logs, source, chosen.Overridden)
	if err := checkAddressChangeIsLossless(quorum.mode, loss, source); err != nil {
		return nil, err
	}

	if err := checkInventories(opts.Inventories, logs.ClusterID); err != nil {
		return nil, err
	}
	deleted, err := findDeletedTopics(opts.Inventories, e.state, source, logs.Ranked)
	if err != nil {
		return nil, err
	}
	reconciled, err := reconcile.Reconcile(reconcileInput(e, quorum.seedNode, loss, deleted))
	if err != nil {
		return nil, err
	}
	if len(reconciled.Adoptions) > 0 && isUninitialized(e.state) {
		return nil, refuseUninitializedLog(e)
	}
	comparisons, err := compareDirectories(opts.Inventories, e.state, reconciled)
	if err != nil {
		return nil, err
	}

	existing, err := readNodeFiles(source, quorum, opts.isClone())
	if err != nil {
		return nil, err
	}
	recovered, err := buildRecoveredLog(e, quorum, reconciled, existing)
	if err != nil {
		return nil, err
	}
	logFiles, extent, err := readLogFiles(valid, recovered.tail)
	if err != nil {
		return nil, err
	}
	recovered.seed.EndOffset = extent.endOffset
	recovered.seed.CRC = extent.crc

	if err := checkNoNewDisks(e, comparisons); err != nil {
		return nil, err
	}

	plan := &Plan{
		Version:     planVersion,
		HashVersion: currentHashVersion,
		Mode:        quorum.mode,
		Out:         opts.Out,
		ClusterID:   cmp.Or(opts.ClusterID, logs.ClusterID),
		Quorum:      describeQuorum(logs, e.state),
		Copies:      describeLogs(logs),
		Chosen:      chosen,
		Loss:        loss,
		Seed:        recovered.seed,
		Advance:     recovered.tail.Advance,
		Replicas:    describeReplicas(reconciled, e.state, &opts),
		Files:       slices.Concat(logFiles, recovered.smallFiles),
		Brokers:     comparisons,
		Nodes:       listNodes(e, quorum, reconciled.AssignedBrokers, comparisons),
		Steps:       []Step{},

		AbandonedEpochs: opts.AbandonedEpochs,
	}
	plan.Replicas.Unclean = recovered.uncleanDisabled
	if opts.isClone() {
		plan.CopyOf = logs.ClusterID
	} else {
		plan.TopicData = describeTopicData(reconciled, opts.Inventories, &loss)
		plan.InSync = listISRs(e.state)
	}
	plan.Warnings = listWarnings(e, plan, existing)
	opts.rebuild.amend(plan)

	// The steps quote the hash, so they are the only part that is added after it.
	plan.Hash, err = plan.computeHash()
	if err != nil {
		return nil, err
	}
	plan.Steps = listSteps(plan, &opts)
	return plan, nil
}
