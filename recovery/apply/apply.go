// Package apply carries out a recovery plan on stopped nodes. The seed is the recovered metadata log.
//
// [Run] visits the nodes three times. It examines all of them, stages the seed on all of them, and
// only then replaces their metadata logs. Package recovery makes the decisions. The platforms differ
// only in how a request reaches the disks: in this process, or through [Serve] over SSH or in a pod.
//
// Each run decides from the disks, the controllers and the receipts in the seed's directory, so
// repeating a run finishes it.
package apply

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/ensure"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/recovery"
	"github.com/kraftctl/kraftctl/recovery/pods"
)

// Env is what this package needs from the process that calls it.
type Env struct {
	Opener *source.Opener
	Ensure ensure.Env
	Allow  []string // the override tokens for ensure
	Notes  pods.Notes
}

// Job describes a run of 'recover apply'.
type Job struct {
	Plan    *recovery.Plan
	SeedDir string // see [Save]

	Arguments []string  // the nodes; other sources of the plan are ignored
	Pods      *pods.Set // the nodes of the k8s:// arguments, or nil
	Flags     []string  // the flags with which a printed command reaches the nodes
}

// run holds the inputs of one call to [Run].
type run struct {
	Job
	env   Env
	local *agent
}

// target is an examined node.
type target struct {
	examinedNode
	site    *site
	outcome recovery.NodeOutcome
}

// survey is the result of the examination.
type survey struct {
	targets   []*target // sorted by node ID
	witnesses []witness
	unreached []string // the paths on the hosts that did not answer
}

// Run installs the seed on the nodes of job. If it refuses any node, it changes none.
func Run(ctx context.Context, env Env, job Job) (*recovery.Outcome, error) {
	r := &run{Job: job, env: env, local: &agent{env: env, plan: job.Plan, seed: seedIn(job.SeedDir)}}
	if r.Pods != nil {
		if err := r.Pods.Prepare(r.Plan, nil).Err(); err != nil {
			return nil, err
		}
	}

	found, err := r.examine(ctx)
	if err != nil {
		return nil, err
	}
	situation, err := r.assess(ctx, found)
	if err != nil {
		return nil, err
	}

	// The disk of one host can show an election that no other machine can confirm, as when the only
	// voter is stopped. That is enough to refuse other nodes, but must not leave a permanent record.
	refusal := r.decide(situation, found.targets)
	claimants := unconfirmed(found.witnesses, witness.claimsElection)
	isDoubtful := len(claimants) > 0 && !situation.Receipts.HadLeader
	if refusal != nil && isDoubtful {
		refusal.Details = append(refusal.Details, "Only "+text.And(claimants)+" reported that the recovered quorum "+
			"had a leader. If you have not started any recovered controller, omit "+text.And(claimants)+".")
		return nil, refusal.Err()
	}
	err = r.addMissingReceipts(ctx, found.targets, situation.ProvesLeader() && !isDoubtful)
	if err := cmp.Or(err, refusal.Err()); err != nil {
		return nil, err
	}

	if err := r.change(ctx, found.targets); err != nil {
		// Whatever the cause was, the exit code must not claim that nothing was written.
		problem := recovery.NewProblem(recovery.Unusable, err)
		problem.Kind = fault.Failure
		problem.Details = append(problem.Details, "Do not start any node yet. Run the same command again to finish.")
		return nil, problem.Err()
	}

	done := sliceutil.Map(found.targets, func(t *target) recovery.NodeOutcome { return t.outcome })
	return r.Plan.Rollout().Conclude(situation, done, r.describeAccess(found)), nil
}

// examine visits every site. A host that cannot be reached is left to the operator.
func (r *run) examine(ctx context.Context) (*survey, error) {
	sites, err := findSites(&r.Job)
	if err != nil {
		return nil, err
	}
	calls := sliceutil.Map(sites, func(s *site) *call { return &call{site: s, request: request{Phase: examinePhase}} })
	if err := r.send(ctx, calls); err != nil {
		return nil, err
	}

	found := &survey{}
	for _, c := range calls {
		if c.err != nil && c.site.pod == nil {
			r.env.Notes.WarnAbout(c.err, "Continuing without "+c.site.name+".")
			found.unreached = append(found.unreached, c.site.arguments[0].Path)
			continue
		}
		if err := c.failure(); err != nil {
			return nil, err
		}
		if err := c.site.checkNodes(r.Plan, c.response.Nodes); err != nil {
			return nil, err
		}

		found.witnesses = append(found.witnesses, newWitness(r.Plan, c.site, c.response))
		for _, node := range c.response.Nodes {
			if c.site.pod != nil {
				c.site.pod.Identify(node.ID)
				node.AllowsUnclean = false // see Pods.Prepare; the ConfigMap of a paused Strimzi cluster is stale
			}
			found.targets = append(found.targets, &target{examinedNode: node, site: c.site})
		}
	}
	found.targets, err = withoutCopies(found.targets)
	return found, err
}

// withoutCopies keeps at most one target for each node. A configuration file shows which disks the node
// uses. Of several bare directories, any may be a copy.
func withoutCopies(targets []*target) ([]*target, error) {
	var distinct []*target
	for _, group := range sliceutil.GroupBy(targets, func(t *target) int32 { return t.ID }) {
		configured := sliceutil.Filter(group, func(t *target) bool { return t.ConfigFile != "" })
		switch {
		case len(configured) > 1:
			return nil, fault.New(fault.Usage, "pass only the configuration with which the node will start",
				"the arguments contain %d configurations of node %d", len(configured), group[0].ID)
		case len(configured) == 1:
			distinct = append(distinct, configured[0])
		case len(group) == 1:
			distinct = append(distinct, group[0])
		}
	}
	slices.SortFunc(distinct, func(a, b *target) int { return cmp.Compare(a.ID, b.ID) })
	return distinct, nil
}

// assess gathers the input of the decisions. If it queries the controllers itself, it adds this machine
// to the witnesses.
func (r *run) assess(ctx context.Context, found *survey) (*recovery.Situation, error) {
	receipts, err := readReceipts(r.Plan, r.SeedDir)
	if err != nil {
		return nil, err
	}

	hasAnswer := slices.ContainsFunc(found.witnesses, func(w witness) bool { return len(w.answers) > 0 })
	needsConfirmation := len(unconfirmed(found.witnesses, witness.claimsLeader)) > 0
	if !hasAnswer && len(found.targets) > 0 || needsConfirmation {
		found.witnesses = append(found.witnesses, witness{site: &site{}, answers: []quorumAnswer{r.askFromHere(ctx)}})
	}
	state, err := combineAnswers(found.witnesses)
	if err != nil {
		return nil, err
	}

	nodes := sliceutil.Map(found.targets, func(t *target) recovery.NodeState { return t.NodeState })
	return &recovery.Situation{Nodes: nodes, Quorum: state, Receipts: receipts}, nil
}

// addMissingReceipts writes the receipts that earlier runs could not write.
func (r *run) addMissingReceipts(ctx context.Context, targets []*target, hadLeader bool) error {
	var err error
	for _, t := range targets {
		if t.Disk != recovery.Recovered {
			continue
		}
		if t.IsUnfinished || t.NeedsFormatting {
			continue // the installation is incomplete
		}
		if t.HasReturned {
			continue // it has only fetched the recovered records from the leader
		}
		err = cmp.Or(err, writeReceipt(ctx, r.SeedDir, nodeReceipt(t.ID)))
	}
	if hadLeader {
		err = cmp.Or(err, writeReceipt(ctx, r.SeedDir, leaderReceipt))
	}
	return err
}

// askFromHere queries the controllers from this machine. It never uses an address that a host has
// supplied since the review, because the operator's credentials are sent there.
func (r *run) askFromHere(ctx context.Context) quorumAnswer {
	if r.Pods == nil {
		addresses := r.Plan.QuorumAddresses()
		if len(addresses) == 0 {
			r.env.Notes.WarnAbout(errors.New("cannot query the quorum from this machine: its addresses are unknown"),
				"To check whether the quorum has a leader, pass the controllers' configuration files.")
			return quorumAnswer{}
		}
		return r.local.askControllers(ctx, kafka.Options{Servers: addresses, Role: kafka.Controller})
	}

	for _, node := range r.Pods.Nodes {
		if !node.IsKafkaRunning() || !node.IsControllerIn(r.Plan) {
			continue
		}
		controllers, err := r.env.Opener.ClusterOptions(node.Workload.Address.String())
		if err != nil {
			return newQuorumAnswer(recovery.QuorumState{}, err)
		}
		return newQuorumAnswer(r.local.queryQuorum(ctx, controllers))
	}
	return quorumAnswer{}
}

// decide sets the action of each target. It returns the first refusal, which names the other ones.
func (r *run) decide(situation *recovery.Situation, targets []*target) *recovery.Problem {
	var first *recovery.Problem
	for _, t := range targets {
		decision := r.Plan.Rollout().Decide(situation, &t.NodeState)
		t.outcome = recovery.NodeOutcome{ID: t.ID, Action: decision.Action, IsOwnedByRoot: t.IsOwnedByRoot}
		if decision.Action != recovery.Refuse {
			continue
		}

		refusal := t.site.explain(r.Plan.Rollout().ExplainRefusal(&t.NodeState, decision.Reason))
		if first == nil {
			first = recovery.NewProblem(decision.Reason, refusal)
			first.Details = slices.Insert(first.Details, 0, "No node was changed.")
		} else {
			first.Details = append(first.Details, "Also refused: "+refusal.Error())
		}
	}
	return first
}

// change stages the seed everywhere, and then commits it. The surviving voters come last, so that a
// failure elsewhere leaves their logs in place.
func (r *run) change(ctx context.Context, targets []*target) error {
	installs := sliceutil.Filter(targets, func(t *target) bool { return t.outcome.Action == recovery.Install })
	if err := r.visit(ctx, stagePhase, installs); err != nil {
		return err
	}

	commits := sliceutil.Filter(targets, func(t *target) bool {
		action := t.outcome.Action
		needsCheck := action == recovery.Keep && hasTieredTopics(r.Plan) && t.site.pod == nil
		return action == recovery.Install || action == recovery.Join || needsCheck
	})
	isSurvivor := func(t *target) bool { return slices.Contains(r.Plan.Quorum.Surviving, t.ID) }
	if err := r.visit(ctx, commitPhase, sliceutil.Reject(commits, isSurvivor)); err != nil {
		return err
	}
	return r.visit(ctx, commitPhase, sliceutil.Filter(commits, isSurvivor))
}

// visit runs one phase on the targets, and records the results of a commit.
func (r *run) visit(ctx context.Context, current phase, targets []*target) error {
	calls := sliceutil.Map(targets, func(t *target) *call {
		return &call{site: t.site, request: request{Phase: current, Node: t.NodeState, Action: t.outcome.Action}}
	})
	err := r.send(ctx, calls)

	for i, t := range targets {
		failure := calls[i].failure()
		err = cmp.Or(err, failure)
		if failure != nil || current != commitPhase {
			continue
		}

		t.outcome = calls[i].response.Outcome
		t.outcome.ID = t.ID
		t.outcome.Action = calls[i].request.Action
		if t.outcome.Action == recovery.Install {
			err = cmp.Or(err, writeReceipt(ctx, r.SeedDir, nodeReceipt(t.ID)))
		}
	}
	return err
}

// describeAccess returns how the commands in the next steps reach the nodes.
func (r *run) describeAccess(found *survey) recovery.Access {
	access := recovery.Access{Out: r.SeedDir, Flags: r.Flags}
	if r.Pods != nil {
		access.Pods = r.Pods
		access.Nodes = sliceutil.Filter(r.Arguments, source.IsKubernetes)
	}
	for _, t := range found.targets {
		// The names come from another machine, and end up in a command.
		isPassed := func(name string) bool { return slices.Contains(r.Arguments, name) }
		access.Nodes = append(access.Nodes, sliceutil.Filter(t.Arguments, isPassed)...)
		access.HasConfig = access.HasConfig || t.ConfigFile != ""
	}
	if paths := slices.Compact(found.unreached); len(paths) == 1 {
		access.UnreachedFile = paths[0]
	}
	return access
}
