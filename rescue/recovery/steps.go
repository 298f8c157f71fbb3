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

const whyKill = "Use SIGKILL, because a graceful broker shutdown takes five minutes without a quorum. " +
	"Killing the process does not lose records."

func (p *planner) sayWhatToDo() {
	home := p.plan.Seed.NodeID
	makeIt := func() {
		p.step("Create the recovered metadata log",
			"The command below writes the log to the --out directory. "+
				"It fails if the given disks have changed since this plan was created. "+
				"If the command is interrupted, run it again.",
			Command{home, strings.Join(slices.Concat([]string{p.command()}, p.plan.RequiredConsent().Flags(), []string{"--apply", p.plan.Hash}), " ")})
	}
	if p.apart() {
		makeIt()
		p.apartSteps()
		return
	}
	if running, ids := p.those(func(n *Node) bool { return n.Running && (n.voter || n.ID == home) }); len(running) > 0 {
		// The plan rests on what they write.
		p.step("Stop "+text.Nodes("node", ids),
			"The recovered metadata log would lack any records that a running controller writes. "+
				"The other brokers can keep running. "+whyKill, stopThem(running)...)
		p.step("Create the plan again", "The new plan lists the remaining steps.", Command{home, p.command()})
		return
	}
	if p.plan.Chosen.Undecided {
		p.step("Select a metadata log", "Compare the diverged logs with 'kraftctl inspect compare', and replace NODE "+
			"with the node whose log you want to keep.", Command{home, p.command() + " --copy NODE"})
		return
	}
	if undecided := p.plan.TopicData.undecided(); undecided != nil {
		p.step("Create the plan again with the brokers' disks",
			fmt.Sprintf("kraftctl must compare the surviving replicas of %s before it can choose a leader. "+
				"Stop %s. %s If one of these brokers is permanently lost, add it to --dead instead.",
				text.Count(undecided.Count, "partition"), text.Nodes("broker", p.plan.TopicData.UnseenBrokers), howToPassDisks))
		return
	}
	p.keepDown()
	makeIt()
	if p.plan.Mode == Endpoints {
		p.step("Update the configuration files",
			fmt.Sprintf("Set %s=%s on every node. On each voter whose address changed, also update listeners and "+
				"advertised.listeners. The other voters keep their log directories. "+
				"They will elect the node that has the recovered metadata log, because its log is the most recent, "+
				"and fetch the new addresses from it.",
				serversKey, strings.Join(p.plan.servers(), ",")))
	}
	p.continueSteps()
}

// keepDown is the first step: who must be stopped, and who must stay down.
func (p *planner) keepDown() {
	detail := fmt.Sprintf("Make sure that Kafka is not running on node %d.", p.plan.Seed.NodeID)
	if others := p.others(); len(others) > 0 {
		detail += fmt.Sprintf(" Disable the Kafka service on %s until a later step tells you to start Kafka there.",
			text.Nodes("node", others))
	}
	isOtherBroker := func(n *Node) bool {
		return !n.voter && !n.Dead && n.ID != p.plan.Seed.NodeID && !p.isDecommissioned(n.ID)
	}
	isStopped := func(n *Node) bool { return slices.Contains(p.plan.TopicData.StoppedBrokers, n.ID) }
	if _, stopped := p.those(func(n *Node) bool { return isOtherBroker(n) && isStopped(n) }); len(stopped) > 0 {
		detail += fmt.Sprintf(" Also keep %s stopped until then.", text.Nodes("broker", stopped))
	}
	if _, brokers := p.those(func(n *Node) bool { return isOtherBroker(n) && !isStopped(n) }); len(brokers) > 0 {
		detail += " The other brokers can keep running, so their partitions stay available."
	}
	ahead, ids := p.those(func(n *Node) bool { return n.ahead })
	if len(ahead) > 0 {
		detail += fmt.Sprintf(" However, you must stop %s. A broker whose metadata log is ahead of the recovered log "+
			"would exit with \"The leader requested truncation\".", text.Nodes("node", ids))
	}
	p.step("Keep the controllers stopped", detail, stopThem(ahead)...)
}

// continueSteps are the steps that every node takes with one command.
func (p *planner) continueSteps() {
	var first, rest []Command
	var ids []int32
	for i := range p.plan.Nodes {
		n := &p.plan.Nodes[i]
		if n.ID == p.plan.Seed.NodeID {
			first = append(first, Command{n.ID, p.continueWith("", p.file(n))})
		} else if n.Dead || n.voter || slices.Contains(n.Roles, roleController) || slices.Contains(p.plan.TopicData.StoppedBrokers, n.ID) {
			rest, ids = append(rest, Command{n.ID, p.continueWith(stage.JSONReport, p.file(n))}), append(ids, n.ID)
		}
	}
	p.step(fmt.Sprintf("Recover node %d first",
		p.plan.Seed.NodeID), "If you ran --apply on another machine, copy the --out directory and its report files "+
		"to this node. The command below installs the recovered metadata log and tells you what to do next, "+
		"such as starting Kafka. After each action, run the command again, until it names the next nodes to "+
		"recover or reports that the recovery is complete.", first...)
	if len(rest) > 0 {
		p.step("Recover "+text.Nodes("node", ids), fmt.Sprintf("Wait until the command in the previous step tells "+
			"you to continue on a node. Then copy the file %s to that node and run the command below there. "+
			"Replacement disks can be empty.",
			p.out(stage.JSONReport)), rest...)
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
	return fmt.Sprintf("%s --out %s", cmp.Or(p.opts.Command, "kraftctl recover ..."), p.out(""))
}

func allowUnclean(entities []string) string {
	command := fmt.Sprintf("kafka-configs.sh --bootstrap-server HOST:PORT --alter --add-config %s=true %s", impact.Unclean, entities[0])
	if len(entities) > 1 {
		command += "; repeat the command with " + text.Some(entities[1:])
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
	p.step("Configure the new node", "Use a separate machine, and remove every address of the original cluster from "+
		"the configuration file.",
		Command{node, fmt.Sprintf("echo node.id=%d >> %s", node, file)}, Command{node, fmt.Sprintf("echo %s >> %s", text.ShellQuote(setting), file)})
	p.step(fmt.Sprintf("Start node %d", node),
		"The command installs the cloned metadata log in the node's empty log directory and tells you when to start "+
			"Kafka. The node becomes the leader immediately. After Kafka has started, run the command again to "+
			"confirm that the node is the leader.",
		Command{node, p.continueWith("", file)})
	p.step("Add other nodes", "Format each additional node with the new cluster ID.",
		Command{node, "kraftctl ensure -c /path/to/broker.properties -t " + text.ShellQuote(p.plan.ClusterID)})
}

func (p *planner) assessLoss() error {
	loss, l := p.answer.Loss(p.chosen), &p.plan.Loss
	*l = Loss{Safe: loss.From < 0, CertainEnd: p.answer.Committed.Certain, Kept: p.chosen.End, From: loss.From, Until: loss.Until, Words: []string{}}
	p.describeLoss()
	if p.plan.Mode == Endpoints && !l.Safe {
		return refuse("remove --copy, or pass the complete log directory of every voter; if a voter's disk is "+
			"corrupt, pass --dead IDS --force-standalone",
			"cannot change voter addresses because all voters would replicate the metadata log in %s, which may lack "+
				"committed records. %s",
			p.chosen.Name, l.Words[0])
	}
	return nil
}

func (p *planner) sayf(format string, args ...any) {
	p.plan.Loss.Words = append(p.plan.Loss.Words, fmt.Sprintf(format, args...))
}

func (p *planner) describeLoss() {
	l, best := &p.plan.Loss, p.answer.Best()
	if p.plan.Chosen.Overridden {
		p.sayf("The log selected with --copy does not contain all records in the metadata log of %s. "+
			"Those records, up to offset %d, may have been committed. The two logs are identical before offset %d.",
			best.Title(), best.End-1, l.From)
		if l.From >= 0 && l.From < l.CertainEnd {
			p.sayf("WARNING: Records were committed at %s. Any of them that the selected log lacks will be "+
				"permanently lost.", offsets(l.From, l.CertainEnd))
		}
	}
	l.Words = append(l.Words, p.answer.Words()...)
	if !l.Safe && l.CertainEnd < l.Kept && p.answer.Conflict == nil {
		p.sayf("The voters whose logs are missing or incomplete may have elected a leader that %s did not follow. "+
			"If that leader committed different records at %s, those records will be lost.",
			p.chosen.Title(), offsets(l.CertainEnd, l.Kept))
	}
	if !l.Safe && !p.plan.Chosen.Overridden && l.From < min(l.CertainEnd, l.Kept) {
		p.sayf("Another metadata log diverges from the recovered log at offset %d. "+
			"It is unknown which of the two logs has the committed records.", l.From)
	}
	if l.CertainEnd < l.Kept {
		p.sayf("The metadata at %s may not have been committed. The new leader will commit it, so a change that was "+
			"never acknowledged may take effect.",
			offsets(l.CertainEnd, l.Kept))
	}
	if l.Safe {
		return
	}
	c := p.chosen // what makes a loss less likely
	heard, certain := p.answer.CurrentEpoch(), c.Tail == nil && p.answer.Conflict == nil
	if n := len(c.Epochs); certain && n > 0 && c.Epochs[n-1].Leader == c.NodeID && c.Epochs[n-1].Epoch == heard {
		p.sayf("%s was the leader in epoch %d, the latest epoch in any of the given logs. "+
			"A leader has every record committed in its epoch. Records are missing only if the other voters "+
			"elected a new leader after %s failed.",
			upper(c.Title()), c.Epochs[n-1].Epoch, c.Title())
	}
	for _, one := range p.answer.Ranked {
		if one == c || p.voter(one.NodeID) || one.Prefix == nil || one.CurrentEpoch() > one.LastEpoch {
			continue
		}
		if copies.Further(c, one) >= 0 {
			p.sayf("The log of %s, an observer, ends at offset %d and is not ahead of the recovered log. "+
				"If that node was running until the quorum failed, it is less likely that records are missing.",
				one.Title(), one.End-1)
		}
	}
}

func (p *planner) warnf(format string, args ...any) {
	p.plan.Warnings = append(p.plan.Warnings, fmt.Sprintf(format, args...))
}

func (p *planner) warn() {
	if s := &p.plan.Seed; p.apart() {
		p.warnf("This plan creates a separate clone of cluster %s. The clone has cluster ID %s, directory ID %s, and "+
			"node %d as its only voter. Nodes of the two clusters reject each other's requests.",
			cmp.Or(p.plan.CopyOf, "unknown"), p.plan.ClusterID, cmp.Or(s.DirectoryID, "none"), s.NodeID)
		p.warnf("The clone contains the SCRAM users, ACLs and secret configuration values of the original cluster. " +
			"Its topics exist but contain no records.")
		return
	}
	for _, c := range p.plan.Copies {
		if c.InUse != "" && c.Dead {
			p.warnf("Node %d is listed in --dead, but its log directory %s is in use %s. "+
				"If the node is still running, remove it from --dead.", *c.NodeID, c.Name, c.InUse)
		}
	}
	p.warnOfVoters()
	p.plan.Warnings = append(p.plan.Warnings, p.plan.Advance.Warnings()...)
	if allowed := p.plan.Replicas.Unclean; len(allowed) > 0 {
		p.warnf("The recovery disables unclean leader election, because a replica on an empty disk could be elected "+
			"leader. After all nodes have rejoined, enable it again with: %s", allowUnclean(allowed))
	}
	for _, n := range p.plan.Nodes {
		if len(n.Unseen) > 0 {
			p.warnf("Broker %d has log directories that were not passed with --broker-dir (IDs: %s). "+
				"If any of these directories is lost, add its ID to --dead. "+
				"Otherwise an empty replica could be elected leader and erase its partition.",
				n.ID, text.And(n.Unseen))
		}
	}
	for i := range p.plan.Brokers {
		p.plan.Warnings = append(p.plan.Warnings, p.plan.Brokers[i].Warnings()...)
	}
	if p.open >= 0 {
		p.warnf("The metadata transaction that begins at offset %d is incomplete, so the recovery aborts it. "+
			"Repeat the interrupted operation (for example, creating a topic with many partitions) after the recovery.", p.open)
	}
}

func (p *planner) warnOfVoters() {
	s, majority, others := &p.plan.Seed, p.plan.Quorum.Majority, p.others()
	if p.plan.Mode == Endpoints {
		p.warnf("Stop all voters before you copy their logs, and keep them stopped until the node with the recovered " +
			"metadata log starts. Otherwise the recovered log will lack any records committed in the meantime, and " +
			"the other voters will delete those records.")
	} else if len(others) >= majority {
		who := text.Nodes("node", others)
		if len(others) > majority {
			who = fmt.Sprintf("any %d of %s", majority, who)
		}
		p.warnf("If %s ever start with their old metadata logs and cannot reach node %d, they will elect their own "+
			"leader. The result is a split brain: two clusters whose metadata cannot be merged. "+
			"Move the old logs (__cluster_metadata-0) away, or make sure that these nodes never start.",
			who, s.NodeID)
	}
	if s.NewDirectoryID {
		p.warnf("None of the given paths contains the meta.properties file of node %d, so the recovery generates a "+
			"new file with directory ID %s. Never start node %d with its old log directory again.",
			s.NodeID, cmp.Or(s.DirectoryID, "none"), s.NodeID)
	} else if old := p.state.Voters[s.NodeID]; old != nil && s.DirectoryID != "" && old.Directory.String() != s.DirectoryID {
		p.warnf("The disk of node %d was replaced: the voter set lists directory ID %s, but meta.properties contains "+
			"%s. The recovery uses the ID from meta.properties.", s.NodeID, old.Directory, s.DirectoryID)
	}
	if p.state.Brokers[s.NodeID] != nil && !p.voter(s.NodeID) {
		p.warnf("Node %d is registered as a broker, so it can become a controller only in combined mode "+
			"(process.roles=broker,controller). A dedicated controller needs a different node ID.", s.NodeID)
	}
	for _, e := range p.opts.Endpoints {
		if before := p.stored(e.Voter); p.plan.Mode == Static {
			p.warnf("--set-endpoint has no effect on a static quorum. Set the new addresses in %s on every node.", votersKey)
			break
		} else if len(before) > 0 && !slices.ContainsFunc(before, func(old Endpoint) bool { return old.Listener == e.Listener }) {
			p.warnf("--set-endpoint gives node %d the new listener name %s (previous endpoint: %s). "+
				"Other nodes can reach that listener only if it is in controller.listener.names on every node.",
				e.Voter, e.Listener, before[0])
		}
	}
}
