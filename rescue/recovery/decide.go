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
)

type planner struct {
	opts   Options
	answer *copies.Assessment
	chosen *copies.Copy
	valid  *metalog.Log // the part of the chosen copy that the seed is made of
	*replayed
	// restarts are the brokers that stop for the recovery, because they are controllers, too. The seed fences them: otherwise the new leader takes the
	// old process for running, and refuses the new one until broker.session.timeout.ms is over.
	restarts map[int32]bool
	kept     map[metadata.UUID]bool // the log directories that are left of dead brokers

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
		Warnings: []string{}, Brokers: []disks.Check{}, Nodes: []Node{}, Steps: []Step{},
	}}
	for _, step := range []func() error{
		p.choose, p.load, p.knowDead, p.decideMode, p.decideNode, p.assessLoss, p.checkBrokers, p.makeSeed, p.chooseStale, p.findNodes,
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
		return misused("give a copy that has a log, or a finished snapshot", "no copy has anything a node could start from")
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
		return misused("name one of the copies as the plan lists them, or a node ID", "--copy %s: no such copy", p.opts.From)
	case len(found) > 1 && found[0].Name != p.opts.From:
		return misused("name the copy by its path", "--copy %s: node %s has %d copies", p.opts.From, p.opts.From, len(found))
	case found[0].Prefix == nil:
		return misused("choose another copy", "--copy %s: that copy has nothing a node could start from", p.opts.From)
	}
	p.chosen = found[0]
	return nil
}

func (p *planner) why(best *copies.Copy) string {
	c, ranked := p.chosen, p.answer.Ranked
	switch {
	case p.plan.Chosen.Undecided:
		return fmt.Sprintf("of %d histories it goes furthest (epoch %d, offset %d), which does not make it the right one: choose with --copy", len(p.answer.Conflict.Histories), c.LastEpoch, c.End-1)
	case p.plan.Chosen.Overridden:
		return fmt.Sprintf("it was asked for, although %s goes further: epoch %d, offset %d", best.Title(), best.LastEpoch, best.End-1)
	case len(ranked) > 1 && copies.Further(best, ranked[1]) > 0:
		return fmt.Sprintf("it goes furthest: epoch %d, offset %d", c.LastEpoch, c.End-1)
	}
	return fmt.Sprintf("no copy goes further than epoch %d, offset %d", c.LastEpoch, c.End-1)
}

func (p *planner) load() (err error) {
	if p.valid, err = p.chosen.Valid(); err != nil {
		return err
	}
	if p.replayed, err = replay(p.valid); err != nil {
		return err
	}
	if what := p.state.Redacted(); what != "" {
		return misused("take the node's directory, or a backup of it", "%s is from an incident bundle, from which secrets were removed (%s): nobody could log in to a cluster made of it", p.chosen.Name, what)
	}
	if p.undecodable > 0 {
		p.warnf("The log has %s that cannot be read, although the batches check out; a node stops at such a record. 'kraftctl inspect verify' lists them.", text.Count(p.undecodable, "record"))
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
			r.Troubles = append(r.Troubles, "not whole: "+f.Message)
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
			return misused("--dead takes IDs of controllers and brokers",
				"node %d is neither a voter nor a registered broker; the voters are %s, the brokers %s", id, text.IDs(p.answer.Voters), text.IDs(sortedKeys(p.state.Brokers)))
		}
	}
	for _, dir := range p.opts.DeadDirectories {
		if p.ownerOf(dir) < 0 {
			return misused("give the log directories that are left with --broker-dir: the plan then names the others", "no broker has a log directory with the ID %s", dir)
		}
	}
	return nil
}

func (p *planner) decideMode() error {
	q := &p.plan.Quorum
	if len(q.Voters) == 0 {
		return misused("give the copy of a voter; a broker's copy alone may not name the voters", "no copy names the voters")
	}
	majorityLives := len(q.Surviving) >= q.Majority
	switch {
	case p.apart(): // who lives does not matter: the other cluster is not touched
		if p.opts.ClusterID == p.plan.ClusterID {
			return misused("kraftctl random-uuid prints a new one", "--cluster-id %s is the ID of the cluster that the copies are of", p.opts.ClusterID)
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
		return refuse("--force-standalone makes a quorum of the one node that is left; the others join it later",
			"of the voters %s, %s are dead, so that no leader can be elected, whatever the addresses", text.IDs(q.Voters), text.IDs(q.Dead))
	}
	return p.demandSurviving()
}

// nothingToRecover refuses because enough voters survive to elect a leader. Whether starting them is safe is another question.
func (p *planner) nothingToRecover() error {
	q, a := &p.plan.Quorum, p.answer
	survive := fmt.Sprintf("%d of %d voters (%s) survive", len(q.Surviving), len(q.Voters), text.IDs(q.Surviving))
	const compare = "keep every node stopped, look at what 'kraftctl inspect compare' says of the copies, and choose one with --copy and all other voters as --dead"
	switch {
	case a.Conflict != nil:
		return refuse(compare, "%s, and do not start them: more than one history may have been committed. %s", survive, a.Conflict.Proofs[0])
	case len(a.Start) == 0 && len(a.Hold) == 0:
		return refuse(compare, "%s. %s", survive, a.SayStart())
	case len(a.Start) == 0:
		return refuse(fmt.Sprintf("count them as dead, and give every copy there is, those of brokers too: --dead %s. What their logs hold is used all the same", p.deadAnd(a.Hold...)),
			"%s, and do not start them: the log of node %d is not whole: %s. The leader they elect may lack committed records, and the others would remove theirs", survive, a.Hold[0], p.whyNotWhole(a.Hold[0]))
	}
	r := refuse("name the voters that are gone for good with --dead; if none is, start them all. Where only addresses changed: --set-endpoint (voters in the log), or controller.quorum.voters in every node's configuration (static voters)",
		"no voter of %s is said to be dead: nothing to recover, and a second quorum beside theirs would split the cluster", text.IDs(q.Voters))
	if len(q.Dead) > 0 {
		replace := "format its new disk with kraftctl format --no-initial-controllers, start it, and run kraftctl quorum join on it"
		if q.KRaftVersion == 0 {
			replace = "give its new disk the same node ID and an empty, formatted log directory (static voters)"
		}
		r = refuse(fmt.Sprintf("start %s; then replace %s: %s", text.IDs(a.Start), text.IDs(q.Dead), replace),
			"%s, which is a majority: they elect a leader by themselves, and have every committed record unless one of their disks was put back to an older state; a second quorum beside theirs would split the cluster", survive)
	}
	for _, words := range a.SayBroken() {
		r.Hint += ". " + strings.TrimSuffix(words, ".")
	}
	if len(a.Hold) > 0 {
		r.Hint += fmt.Sprintf(". Start %s only after that: %s", text.IDs(a.Hold), p.whyNotWhole(a.Hold[0]))
	}
	return r
}

func (p *planner) whyNotWhole(voter int32) string {
	for _, c := range p.answer.Ranked {
		if c.NodeID == voter && !c.Whole() {
			return c.Findings[0].Message
		}
	}
	return "Kafka cuts it at the first damage when it starts"
}

// deadAnd returns what --dead takes when more voters are dead.
func (p *planner) deadAnd(ids ...int32) string {
	return commas(union(p.plan.Quorum.Dead, ids))
}

// demandSurviving refuses while the copy of a surviving voter is not given: it may go further, and it can be had.
func (p *planner) demandSurviving() error {
	for _, id := range p.plan.Quorum.Surviving {
		if !p.answer.Has(id) {
			return refuse(fmt.Sprintf("give its directory as well, or name it with --dead when its disk is lost: --dead %s", p.deadAnd(id)),
				"voter %d is not said to be dead, and no copy of it is given: its log may go further than these", id)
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
		return refuse("say with --as-node ID which node shall start from the seed: a new machine may have the ID of one of the dead",
			"no voter survives, so that it is open which node the seed is for")
	}
	for _, c := range ranked {
		if c.NodeID == node && (p.seed == nil || c == p.chosen) {
			p.seed = c
		}
	}
	if p.plan.Mode == Endpoints && !p.voter(node) {
		return misused("leave --as-node out", "--as-node %d: node %d is not a voter", node, node)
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
			return misused("name each listener of a voter once", "--set-endpoint %d=%s: listener %s of node %d has an address already", e.Voter, e, e.Listener, e.Voter)
		case p.plan.Mode == Standalone && e.Voter != p.plan.Seed.NodeID:
			return misused("leave it out: the other nodes say their addresses when they are added",
				"--set-endpoint %d=%s: node %d alone votes from now on", e.Voter, e, p.plan.Seed.NodeID)
		case !p.voter(e.Voter) && e.Voter != p.plan.Seed.NodeID:
			return misused("the voters are "+text.IDs(p.answer.Voters), "--set-endpoint %d=%s: node %d is not a voter", e.Voter, e, e.Voter)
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
