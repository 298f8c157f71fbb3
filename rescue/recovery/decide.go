package recovery

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/forecast/disks"
	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/rescue/reconcile"
)

type planner struct {
	opts   Options
	answer *copies.Assessment
	chosen *copies.Copy
	valid  *metalog.Log // the part of the chosen copy that the seed is made of
	*replayed
	reconciled *reconcile.Result

	seed *copies.Copy // the copy that belongs to the seed's node; nil when there is none
	plan *Plan
}

// NewPlan decides everything. The error is a *fault.Error, one of copies.Assess, or one of reading. The copies must have been read
// together, and stay open until the plan's Work is done.
func NewPlan(all []*copies.Copy, opts Options) (*Plan, error) {
	answer, err := copies.Assess(all, opts.Dead)
	if err != nil {
		return nil, err
	}
	p := &planner{opts: opts, answer: answer, plan: &Plan{
		Version: planVersion, HashVersion: currentHashVersion, Out: opts.Out, ClusterID: answer.ClusterID,
		Warnings: []string{}, Brokers: []disks.Comparison{}, Nodes: []Node{}, Steps: []Step{},
	}}
	for _, step := range []func() error{
		p.choose, p.load, p.knowDead, p.decideMode, p.decideNode, p.assessLoss, p.reconcileDisks, p.makeSeed, p.findNodes,
		p.refuseNewDisks,
	} {
		if err := step(); err != nil {
			return nil, err
		}
	}
	p.warn()
	if p.apart() {
		// No other node of the original cluster belongs to the new one.
		p.plan.Nodes = slices.DeleteFunc(p.plan.Nodes, func(n Node) bool { return n.ID != p.plan.Seed.NodeID })
	} else {
		p.keepInSync()
	}

	opts.rebuild.amend(p.plan)

	// The steps quote the hash, so they are the only part that is added after it.
	if p.plan.Hash, err = p.plan.computeHash(); err != nil {
		return nil, err
	}
	p.sayWhatToDo()
	return p.plan, nil
}

func (p *planner) voter(id int32) bool { return slices.Contains(p.answer.Voters, id) }

func (p *planner) choose() error {
	best := p.answer.Best()
	if best.Prefix == nil {
		return NoMetadataError()
	}
	p.chosen = best
	if p.opts.From != "" {
		if err := p.override(); err != nil {
			return err
		}
	}
	p.plan.Chosen = Chosen{
		Name: p.chosen.Name, Overridden: copies.Further(best, p.chosen) != 0, Undecided: p.answer.Conflict != nil && p.opts.From == "",
	}
	p.plan.Chosen.Why = p.why(best)
	return nil
}

func (p *planner) override() error {
	var found []*copies.Copy
	id, err := strconv.ParseInt(p.opts.From, 10, 32)
	for _, c := range p.answer.Ranked {
		if c.Name == p.opts.From || err == nil && int64(c.NodeID) == id {
			found = append(found, c)
		}
	}
	switch {
	case len(found) == 0:
		return misused("pass a value from the NODE or PATH column of the recovery plan; to print the plan, run the "+
			"command without --copy",
			"invalid value %q for --copy: must be the node ID or path of one of the given metadata logs", p.opts.From)
	case len(found) > 1 && found[0].Name != p.opts.From:
		return misused("pass the path of one of these logs to --copy",
			"--copy %s is ambiguous: %d metadata logs belong to node %s", p.opts.From, len(found), p.opts.From)
	case found[0].Prefix == nil:
		return misused("select the metadata log of another node with --copy",
			"--copy %s selects a path that has no usable metadata log or snapshot", p.opts.From)
	}
	p.chosen = found[0]
	return nil
}

func (p *planner) why(best *copies.Copy) string {
	c, ranked := p.chosen, p.answer.Ranked
	switch {
	case p.plan.Chosen.Undecided:
		return fmt.Sprintf("the most recent of %d diverged logs (epoch %d, offset %d), but not necessarily the "+
			"correct one; you must select a log with --copy NODE",
			len(p.answer.Conflict.Histories), c.LastEpoch, c.End-1)
	case p.plan.Chosen.Overridden:
		return fmt.Sprintf("selected with --copy, although the metadata log of %s is more recent (epoch %d, offset "+
			"%d)",
			best.Title(), best.LastEpoch, best.End-1)
	case len(ranked) > 1 && copies.Further(best, ranked[1]) > 0:
		return fmt.Sprintf("the most recent of the given logs (epoch %d, offset %d)", c.LastEpoch, c.End-1)
	}
	return fmt.Sprintf("no other given log is more recent (epoch %d, offset %d)", c.LastEpoch, c.End-1)
}

func (p *planner) load() (err error) {
	if p.valid, err = p.chosen.Valid(); err != nil {
		return err
	}
	if p.replayed, err = replay(p.valid); err != nil {
		return err
	}
	if what := p.state.Redacted(); what != "" {
		return misused("pass the node's log directory or a backup archive instead",
			"cannot recover from %s because it is an incident bundle whose secrets were removed (%s)", p.chosen.Name, what)
	}
	if p.undecodable > 0 {
		p.warnf("The metadata log contains %s that cannot be decoded, although the batch checksums are valid. "+
			"A Kafka node stops when it reaches a record that it cannot decode. "+
			"Run 'kraftctl inspect verify' for details.",
			text.Count(p.undecodable, "record"))
	}
	a := p.answer
	p.plan.Quorum = Quorum{
		KRaftVersion: p.state.KRaftVersion, MetadataVersion: release.MetadataVersionName(p.state.Features[image.MetadataVersionFeature]),
		Voters: a.Voters, Dead: a.Dead, Surviving: a.Surviving, Majority: a.Majority,
	}
	for _, c := range a.Ranked {
		r := RankedCopy{
			Name: c.Name, Voter: p.voter(c.NodeID), Dead: slices.Contains(a.Dead, c.NodeID), CurrentEpoch: c.CurrentEpoch(), InUse: c.InUse,
			StartOffset: -1, EndOffset: -1, LastEpoch: -1, LastTime: -1, Troubles: append([]string{}, c.Notes...),
		}
		if c.NodeID >= 0 {
			r.NodeID = &c.NodeID
		}
		for _, f := range c.Findings {
			r.Troubles = append(r.Troubles, "incomplete: "+f.MessageWithEvidence())
		}
		if c.Prefix != nil {
			r.StartOffset, r.EndOffset, r.LastEpoch, r.LastTime, r.Cut = c.Start, c.End, c.LastEpoch, image.Timestamp(c.LastTime), c.Prefix.Cut
		}
		p.plan.Copies = append(p.plan.Copies, r)
	}
	return nil
}

// knowDead refuses IDs of the dead that the metadata does not know: they are typing errors.
func (p *planner) knowDead() error {
	for _, id := range p.opts.Dead {
		if _, configured := p.opts.Configs[id]; !configured && !p.voter(id) && p.state.Brokers[id] == nil {
			return misused("pass only the IDs of controllers and brokers of this cluster to --dead",
				"node %d in --dead is not a voter or a registered broker (voters %s, brokers %s)",
				id, text.IDList(p.answer.Voters), text.IDList(sortedKeys(p.state.Brokers)))
		}
	}
	for _, dir := range p.opts.DeadDirectories {
		if p.ownerOf(dir) < 0 {
			return misused("remove that ID from --dead and pass the surviving log directories with --broker-dir; the "+
				"recovery plan then lists the IDs of the missing directories",
				"directory ID %s in --dead does not belong to any registered broker", dir)
		}
	}
	return nil
}

func (p *planner) decideMode() error {
	q := &p.plan.Quorum
	if len(q.Voters) == 0 {
		return misused("pass the log directory of a controller; a broker's metadata log does not always list the voters",
			"cannot determine the quorum voters from the given metadata logs")
	}
	majorityLives := len(q.Surviving) >= q.Majority
	switch {
	case p.apart(): // who lives does not matter: the other cluster is not touched
		if p.opts.ClusterID == p.plan.ClusterID {
			return misused("generate a new cluster ID with 'kraftctl random-uuid'",
				"--cluster-id %s must differ from the ID of the original cluster", p.opts.ClusterID)
		}
		if p.plan.Mode = Standalone; q.KRaftVersion == 0 {
			p.plan.Mode = Static
		}
		return nil
	case majorityLives && (q.KRaftVersion == 0 || p.opts.Standalone || len(p.opts.Endpoints) == 0):
		return p.nothingToRecover()
	case q.KRaftVersion == 0:
		p.plan.Mode = Static
	case p.opts.Standalone:
		p.plan.Mode = Standalone
	case majorityLives:
		p.plan.Mode = Endpoints
	default:
		return refuse("pass --force-standalone to make one node the only voter; the other controllers can rejoin later",
			"the dynamic quorum (voters %s) has lost its majority with %s dead, so recovery requires "+
				"--force-standalone",
			text.IDList(q.Voters), text.Nodes("node", q.Dead))
	}
	return p.demandSurviving()
}

// nothingToRecover refuses because enough voters survive to elect a leader. Whether starting them is safe is another question.
func (p *planner) nothingToRecover() error {
	q, a := &p.plan.Quorum, p.answer
	survive := fmt.Sprintf("%d of %d voters (%s) survived", len(q.Surviving), len(q.Voters), text.Nodes("node", q.Surviving))
	const compare = "keep all nodes stopped and compare their metadata logs with 'kraftctl inspect compare'; then " +
		"select one log with --copy NODE and list all other voters in --dead"
	switch {
	case a.Conflict != nil:
		return withDetails(refuse(compare, "%s, but do not start them because their metadata logs have diverged", survive),
			"More than one of the diverged logs may contain committed records.", a.Conflict.Proofs[0])
	case len(a.Start) == 0 && len(a.Hold) == 0:
		return refuse(compare, "%s. %s", survive, a.SayStart())
	case len(a.Start) == 0:
		hint := fmt.Sprintf("run the command again with --dead %s, and pass the log directories of all controllers "+
			"and brokers; kraftctl still reads the logs of nodes in --dead", p.deadAnd(a.Hold...))
		return withDetails(refuse(hint, "%s, but do not start them because committed records could be lost", survive),
			"The survivors could elect a leader that lacks committed records, and the followers would then delete "+
				"those records.",
			fmt.Sprintf("The metadata log of node %d is incomplete: %s", a.Hold[0], p.whyNotWhole(a.Hold[0])))
	}
	r := refuse("list the permanently lost voters in --dead. If no voter is lost, start all voters instead. "+
		"If only the voters' addresses changed, pass --set-endpoint (dynamic quorum) or update "+
		"controller.quorum.voters on every node (static quorum)",
		"nothing to recover: --dead does not list any of the voters %s",
		text.IDList(q.Voters))
	if len(q.Dead) > 0 {
		replace := "format the new disk with 'kraftctl format --no-initial-controllers', start the node, and run " +
			"'kraftctl quorum join' on it"
		if q.KRaftVersion == 0 {
			replace = "keep the node ID and start the node with an empty, formatted log directory (static quorum)"
		}
		r = refuse(fmt.Sprintf("start %s. Then, to replace %s, %s",
			text.Nodes("node", a.Start), text.Nodes("node", q.Dead), replace),
			"recovery is not needed: %s, which is a majority", survive)
		r.Details = []string{
			"The surviving voters can elect a leader. They have every committed record, unless a disk was rolled " +
				"back to an older state.",
			"A recovery would create a second quorum and cause a split brain.",
		}
	}
	for _, words := range a.SayBroken() {
		r.Hint += ". " + strings.TrimSuffix(words, ".")
	}
	if len(a.Hold) > 0 {
		r.Hint += fmt.Sprintf(". Start %s only after a leader is elected, because of an incomplete metadata log: %s",
			text.Nodes("node", a.Hold), p.whyNotWhole(a.Hold[0]))
	}
	return r
}

func (p *planner) whyNotWhole(voter int32) string {
	for _, c := range p.answer.Ranked {
		if c.NodeID == voter && !c.Whole() {
			return c.Findings[0].MessageWithEvidence()
		}
	}
	return "Kafka will truncate the log at the first corrupt batch on startup"
}

// deadAnd returns what --dead takes when more voters are dead.
func (p *planner) deadAnd(ids ...int32) string {
	return commas(union(p.plan.Quorum.Dead, ids))
}

// demandSurviving refuses while the copy of a surviving voter is not given: it may go further, and it can be had.
func (p *planner) demandSurviving() error {
	for _, id := range p.plan.Quorum.Surviving {
		if !p.answer.Has(id) {
			return refuse(fmt.Sprintf("also pass the log directory of voter %d, or use --dead %s if its disk is "+
				"permanently lost", id, p.deadAnd(id)),
				"missing the metadata log of surviving voter %d, which may be more recent than the given logs", id)
		}
	}
	return nil
}

// decideNode finds the node that the seed is for: the one that was asked for, or the surviving voter whose copy is best.
func (p *planner) decideNode() error {
	node, ranked := p.opts.Node, p.answer.Ranked
	for _, c := range append([]*copies.Copy{p.chosen}, ranked...) {
		if node < 0 && slices.Contains(p.answer.Surviving, c.NodeID) {
			node = c.NodeID
		}
	}
	if node < 0 {
		return refuse("pass --as-node ID to choose the node; a new machine can reuse the ID of a dead voter",
			"cannot choose a node for the recovered metadata log because no voter survived")
	}
	for _, c := range ranked {
		if c.NodeID == node && (p.seed == nil || c == p.chosen) {
			p.seed = c
		}
	}
	if p.plan.Mode == Endpoints && !p.voter(node) {
		return misused("remove --as-node", "invalid value %d for --as-node: node %d is not a voter", node, node)
	}
	p.plan.Seed.NodeID = node
	return p.checkEndpoints()
}

// checkEndpoints refuses addresses that the plan has no use for.
func (p *planner) checkEndpoints() error {
	given := map[string]bool{}
	for _, e := range p.opts.Endpoints {
		switch key := fmt.Sprint(e.Voter, e.Listener); {
		case given[key]:
			return misused("pass --set-endpoint only once for each listener of a voter",
				"--set-endpoint %d=%s sets a second address for listener %s of node %d", e.Voter, e, e.Listener, e.Voter)
		case p.plan.Mode == Standalone && e.Voter != p.plan.Seed.NodeID:
			return misused("remove that --set-endpoint flag; the other controllers report their addresses when they "+
				"rejoin",
				"cannot use --set-endpoint %d=%s because node %d will be the only voter", e.Voter, e, p.plan.Seed.NodeID)
		case !p.voter(e.Voter) && e.Voter != p.plan.Seed.NodeID:
			return misused("pass the ID of one of the voters "+text.IDList(p.answer.Voters),
				"cannot use --set-endpoint %d=%s because node %d is not a voter", e.Voter, e, e.Voter)
		default:
			given[key] = true
		}
	}
	return nil
}

func (p *planner) ownerOf(dir metadata.UUID) int32 {
	for id, b := range p.state.Brokers {
		if slices.Contains(b.Directories, dir) {
			return id
		}
	}
	return -1
}
