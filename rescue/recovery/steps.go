package recovery

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/forecast/impact"
	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// DefaultOut is the directory of the seed where none is asked for.
const DefaultOut = "seed"

// Step is something a person has to do.
type Step struct {
	Title    string    `json:"title"`
	Text     string    `json:"text"`         // says how and why
	Commands []Command `json:"nodeCommands"` // complete command lines, in order
}

// Command is a command line of a shell.
type Command struct {
	Node int32  `json:"nodeId"` // the node on whose machine it is run
	Line string `json:"command"`
}

func (p *planner) step(title, detail string, commands ...Command) {
	p.plan.Steps = append(p.plan.Steps, Step{title, detail, append([]Command{}, commands...)})
}

func stopThem(nodes []*Node) (commands []Command) {
	for _, n := range nodes {
		commands = append(commands, Command{n.ID, "SIGNAL=KILL kafka-server-stop.sh"})
	}
	return commands
}

const whyKill = "Without a majority, a broker waits five minutes before it ends. To kill it loses no record."

func (p *planner) sayWhatToDo() {
	home := p.plan.Seed.NodeID
	makeIt := func() {
		p.step("Make the seed", "This refuses if the copies would give another plan by now. After a crash, run it again.", Command{home, p.command() + " --apply " + p.plan.Hash})
	}
	if p.apart() {
		makeIt()
		p.apartSteps()
		return
	}
	if running, ids := p.those(func(n *Node) bool { return n.Running && (n.voter || n.ID == home) }); len(running) > 0 {
		// The plan rests on what they write.
		p.step("Stop "+text.Nodes("node", ids), "What a running controller writes would be missing in the seed. The other brokers can keep running. "+whyKill, stopThem(running)...)
		p.step("Make this plan again", "The new one has all further steps.", Command{home, p.command()})
		return
	}
	p.keepDown()
	makeIt()
	if p.plan.Mode == Endpoints {
		p.step("Change every configuration", fmt.Sprintf("Set %s=%s on every node, and on the voters whose address changed listeners and advertised.listeners, too. The other voters keep their directories: they vote for the seed, whose log goes furthest, and take the new addresses from it.",
			serversKey, strings.Join(p.plan.servers(), ",")))
	}
	p.continueSteps()
}

// keepDown is the first step: who must be stopped, and who must stay down.
func (p *planner) keepDown() {
	detail := fmt.Sprintf("No process of node %d may run.", p.plan.Seed.NodeID)
	if others := p.others(); len(others) > 0 {
		detail += fmt.Sprintf(" %s must not start before their turn below: disable their services.", upper(text.Nodes("node", others)))
	}
	if _, brokers := p.those(func(n *Node) bool { return !n.voter && !n.Dead && n.ID != p.plan.Seed.NodeID }); len(brokers) > 0 {
		detail += " The other brokers can keep running: their partitions stay available."
	}
	ahead, ids := p.those(func(n *Node) bool { return n.ahead })
	if len(ahead) > 0 {
		detail += fmt.Sprintf(" But stop %s: the metadata log there is ahead of the seed, and the process would end with \"The leader requested truncation\".", text.Nodes("node", ids))
	}
	p.step("Keep the controllers down", detail, stopThem(ahead)...)
}

// continueSteps are the steps that every node takes with one command.
func (p *planner) continueSteps() {
	var first, rest []Command
	var ids []int32
	for i := range p.plan.Nodes {
		n := &p.plan.Nodes[i]
		if n.ID == p.plan.Seed.NodeID {
			first = append(first, Command{n.ID, p.continueWith("", p.file(n))})
		} else if n.Dead || n.voter || slices.Contains(n.Roles, roleController) {
			rest, ids = append(rest, Command{n.ID, p.continueWith(stage.JSONReport, p.file(n))}), append(ids, n.ID)
		}
	}
	p.step(fmt.Sprintf("Begin with node %d", p.plan.Seed.NodeID), "On its machine, to which you copy the seed and its reports if you made them elsewhere. The command puts the seed in place, says when to start Kafka, checks what came of it, and names the nodes that come next. Run the same line again after each thing that it asks for.", first...)
	if len(rest) > 0 {
		p.step("Bring back "+text.Nodes("node", ids), fmt.Sprintf("Each when the command says that it comes next. Copy %s to its machine, and run the same command there. New disks may be empty.", p.out(stage.JSONReport)), rest...)
	}
}

// continueWith returns the command that takes the next step of a node: with the seed, or with its report.
func (p *planner) continueWith(more, file string) string {
	return fmt.Sprintf("kraftctl recover --continue %s -c %s", p.out(more), file)
}

// out returns the directory of the seed, with what follows it, as a word of a command.
func (p *planner) out(more string) string {
	return text.ShellQuote(cmp.Or(p.opts.Out, DefaultOut) + more)
}

func (p *planner) command() string {
	return fmt.Sprintf("%s --out %s", cmp.Or(p.opts.Command, "kraftctl recover …"), p.out(""))
}

func allowUnclean(entities []string) string {
	command := fmt.Sprintf("kafka-configs.sh --bootstrap-server HOST:PORT --alter --add-config %s=true %s", impact.Unclean, entities[0])
	if len(entities) > 1 {
		command += ", and the same with " + text.Some(entities[1:])
	}
	return command
}

// FormatRelease returns the oldest release that formats a node which the cluster's metadata.version does not put off, and that knows
// --no-initial-controllers: the version that formatting writes must be one that the node knows.
func (p *Plan) FormatRelease() release.Release {
	for _, r := range release.All() {
		if _, ok := r.ParseMetadataVersion(p.Quorum.MetadataVersion); ok && (r >= release.V3_9 || p.Mode == Static) {
			return r
		}
	}
	return release.Newest()
}

const votersKey, serversKey = "controller.quorum.voters", "controller.quorum.bootstrap.servers"

func (p *Plan) servers() (servers []string) {
	for _, v := range p.Seed.Voters {
		if len(v.Endpoints) > 0 {
			servers = append(servers, v.Endpoints[0].Address())
		}
	}
	return servers
}

func upper(s string) string { return strings.ToUpper(s[:1]) + s[1:] }

// apart reports whether the seed begins a cluster of its own, beside the one that the copies are of: for staging, or for a test.
func (p *planner) apart() bool { return p.opts.ClusterID != "" }

func (p *planner) apartSteps() {
	const file = "/path/to/copy.properties"
	node, address := p.plan.Seed.NodeID, "HOST:PORT"
	if voter := p.plan.Seed.Voters[0]; len(voter.Endpoints) > 0 {
		address = voter.Endpoints[0].Address()
	}
	setting := serversKey + "=" + address
	if p.plan.Mode == Static {
		setting = fmt.Sprintf("%s=%d@%s", votersKey, node, address)
	}
	p.step("Configure the new node", "On a machine of its own. No address of the original cluster may be left in its configuration.",
		Command{node, fmt.Sprintf("echo node.id=%d >> %s", node, file)}, Command{node, fmt.Sprintf("echo %s >> %s", text.ShellQuote(setting), file)})
	p.step(fmt.Sprintf("Start node %d", node), "The command puts the seed into its empty log directory, and says when to start Kafka. Run it again after that: the node leads at once.",
		Command{node, p.continueWith("", file)})
	p.step("Add other nodes", "Format them for the new cluster.", Command{node, "kraftctl ensure -c /path/to/broker.properties -t " + text.ShellQuote(p.plan.ClusterID)})
}

func (p *planner) assessLoss() error {
	loss, l := p.answer.Loss(p.chosen), &p.plan.Loss
	*l = Loss{Safe: loss.From < 0, CertainEnd: p.answer.Committed.Certain, Kept: p.chosen.End, From: loss.From, Until: loss.Until, Words: []string{}}
	p.describeLoss()
	if p.plan.Mode == Endpoints && !l.Safe {
		return refuse("leave --copy out, or take copies that are whole; voters whose disks are damaged count as dead: --dead IDS --force-standalone",
			"with new addresses for surviving voters, all of them would take over what is in %s, and committed records may be missing there: %s", p.chosen.Name, l.Words[0])
	}
	return nil
}

func (p *planner) sayf(format string, args ...any) {
	p.plan.Loss.Words = append(p.plan.Loss.Words, fmt.Sprintf(format, args...))
}

func (p *planner) describeLoss() {
	l, best := &p.plan.Loss, p.answer.Best()
	if p.plan.Chosen.Overridden {
		p.sayf("The chosen copy lacks records of %s, or has others in their place. Some of them, up to offset %d, may have been committed. Both copies are the same before offset %d at least.",
			best.Title(), best.End-1, l.From)
		if l.From >= 0 && l.From < l.CertainEnd {
			p.sayf("WARNING: %s certainly held committed records. What the chosen copy lacks of them is lost.", offsets(l.From, l.CertainEnd))
		}
	}
	l.Words = append(l.Words, p.answer.Words()...)
	if !l.Safe && l.CertainEnd < l.Kept && p.answer.Conflict == nil {
		p.sayf("If the missing voters elected a leader that %s did not follow, other records may have been committed in place of %s. Those are lost.",
			p.chosen.Title(), offsets(l.CertainEnd, l.Kept))
	}
	if !l.Safe && !p.plan.Chosen.Overridden && l.From < min(l.CertainEnd, l.Kept) {
		p.sayf("From offset %d on, another copy has other records than the seed, and it is unknown which of them were committed.", l.From)
	}
	if l.CertainEnd < l.Kept {
		p.sayf("It is unknown whether %s had been committed. The new leader keeps and commits what is there, so a change that was never confirmed may take effect.",
			offsets(l.CertainEnd, l.Kept))
	}
	if l.Safe {
		return
	}
	c := p.chosen // what makes a loss less likely
	heard, certain := p.answer.CurrentEpoch(), c.Tail == nil && p.answer.Conflict == nil
	if n := len(c.Epochs); certain && n > 0 && c.Epochs[n-1].Leader == c.NodeID && c.Epochs[n-1].Epoch == heard {
		p.sayf("%s led epoch %d, the latest that any copy knows of, and a leader has everything that is committed in its epoch. So records are missing only if the others elected a new leader after %s was gone.",
			c.Title(), c.Epochs[n-1].Epoch, c.Title())
	}
	for _, one := range p.answer.Ranked {
		if one == c || p.voter(one.NodeID) || one.Prefix == nil || one.CurrentEpoch() > one.LastEpoch {
			continue
		}
		if copies.Further(c, one) >= 0 {
			p.sayf("%s copied from every leader and does not go further (offset %d). If it ran to the end, a loss is less likely.", one.Title(), one.End-1)
		}
	}
}

func (p *planner) warnf(format string, args ...any) {
	p.plan.Warnings = append(p.plan.Warnings, fmt.Sprintf(format, args...))
}

func (p *planner) warn() {
	if s := &p.plan.Seed; p.apart() {
		p.warnf("This is a copy of cluster %s with an identity of its own: cluster ID %s, directory ID %s, and node %d as the only voter. Nodes of the two clusters refuse each other.",
			cmp.Or(p.plan.CopyOf, "unknown"), p.plan.ClusterID, cmp.Or(s.DirectoryID, "none"), s.NodeID)
		p.warnf("It has the SCRAM users, ACLs and secret configurations of the original, and its topics without their records.")
		return
	}
	for _, c := range p.plan.Copies {
		if c.InUse != "" && c.Dead {
			p.warnf("You named node %d with --dead, but its directory %s is in use %s. If the node still runs, leave it out of --dead.", *c.NodeID, c.Name, c.InUse)
		}
	}
	p.warnOfVoters()
	p.plan.Warnings = append(p.plan.Warnings, p.plan.Advance.Warnings()...)
	if allowed := p.plan.Replicas.Unclean; len(allowed) > 0 {
		p.warnf("The seed forbids unclean elections, because a replica on an empty disk could lead. Allow them again when all nodes are back: %s", allowUnclean(allowed))
	}
	if !p.plan.Loss.Safe && len(p.plan.Brokers) == 0 {
		p.warnf("If committed records are missing, partitions may get replicas and leaders of an earlier time. Brokers set replicas aside that the recovered metadata does not know: Kafka 3.7 and later keep them as -stray, earlier releases delete them within a minute. Pass the brokers' log directories with --broker-dir to see which.")
	}
	for _, n := range p.plan.Nodes {
		if len(n.Unseen) > 0 {
			p.warnf("No --broker-dir is for the log directory %s of broker %d. If that disk is lost, add its ID to --dead. Otherwise an empty replica could become the leader and erase the partition.", text.And(n.Unseen), n.ID)
		}
	}
	for i := range p.plan.Brokers {
		p.plan.Warnings = append(p.plan.Warnings, p.plan.Brokers[i].Warnings()...)
	}
	if p.open >= 0 {
		p.warnf("A metadata transaction begins at offset %d and does not end. The recovery aborts it. What was in it, such as a new topic with many partitions, does not exist: create it again.", p.open)
	}
}

func (p *planner) warnOfVoters() {
	s, majority, others := &p.plan.Seed, p.plan.Quorum.Majority, p.others()
	if p.plan.Mode == Endpoints {
		p.warnf("Stop all voters before you copy their logs, and keep them stopped until the seed starts. Otherwise the seed lacks what a leader committed in between, and the other voters would delete it.")
	} else if len(others) >= majority {
		who := text.IDs(others)
		if len(others) > majority {
			who = fmt.Sprintf("%d of %s", majority, who)
		}
		p.warnf("If %s ever start with their old metadata logs and cannot reach node %d, they elect their own leader. Then you have two clusters, whose metadata cannot be merged. Move those logs (__cluster_metadata-0) away, or make sure that these nodes never start.",
			who, s.NodeID)
	}
	if s.NewDirectoryID {
		p.warnf("There is no meta.properties of node %d here, so the seed gets a new one, with directory ID %s. Never start the old directory of node %d again.", s.NodeID, cmp.Or(s.DirectoryID, "none"), s.NodeID)
	} else if old := p.state.Voters[s.NodeID]; old != nil && s.DirectoryID != "" && old.Directory.String() != s.DirectoryID {
		p.warnf("Node %d is a voter with directory ID %s, but its meta.properties has %s: the disk was replaced. The seed uses the ID in meta.properties.", s.NodeID, old.Directory, s.DirectoryID)
	}
	if p.state.Brokers[s.NodeID] != nil && !p.voter(s.NodeID) {
		p.warnf("Node %d is registered as a broker. It can only be a controller in the same process (process.roles=broker,controller). A separate controller needs another ID.", s.NodeID)
	}
	for _, e := range p.opts.Endpoints {
		if before := p.stored(e.Voter); p.plan.Mode == Static {
			p.warnf("--set-endpoint changes nothing here: set %s in every configuration to the new addresses.", votersKey)
			break
		} else if len(before) > 0 && !slices.ContainsFunc(before, func(old Endpoint) bool { return old.Listener == e.Listener }) {
			p.warnf("Node %d never had listener %s, which --set-endpoint names (it had %s). Others find the node there only if controller.listener.names has that listener on every node.", e.Voter, e.Listener, before[0])
		}
	}
}
