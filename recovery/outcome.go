package recovery

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/kafkatool"
	"github.com/kraftctl/kraftctl/internal/majority"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/internal/text"
)

// outcomeVersion is the version of the JSON form of an Outcome.
const outcomeVersion = 1

// Outcome is the result of 'recover apply'.
type Outcome struct {
	Version int           `json:"version"`
	Hash    string        `json:"hash"`
	Out     string        `json:"out"`
	Nodes   []NodeOutcome `json:"nodes"`

	// MayStart is false while too few voters have the seed (the recovered metadata log).
	MayStart  bool        `json:"mayStart"`
	NextSteps finding.Fix `json:"nextSteps"`
}

// NodeOutcome is what was done with one node.
type NodeOutcome struct {
	ID     int32  `json:"nodeId"`
	Action Action `json:"task"`

	// OldLog is the new path of the node's previous metadata log, if it had one.
	OldLog string `json:"oldLog,omitempty"`
	// Hazard is why ensure would not let the node start, if that was found.
	Hazard string `json:"hazard,omitempty"`
	// IsOwnedByRoot is true if the files on a replacement disk belong to root, because no other owner is known.
	IsOwnedByRoot bool `json:"ownedByRoot,omitempty"`
}

// Access describes how the operator reaches the nodes, for the commands in the steps.
type Access struct {
	Out   string   // the directory of the seed
	Nodes []string // the arguments that stand for the examined nodes
	Flags []string // the flags for connections, hosts and Kubernetes
	Pods  Pods     // nil unless the nodes run on Kubernetes

	// HasConfig is true if any of Nodes has a configuration, and therefore leads to the controllers.
	HasConfig bool
	// UnreachedFile is the path on the hosts that did not answer, if they share one.
	UnreachedFile string
}

// Conclude returns the outcome after the decisions about s were carried out. It is a pure function.
func (p Rollout) Conclude(s *Situation, done []NodeOutcome, access Access) *Outcome {
	ready, held := p.sortByReadiness(s, done)
	unseen := p.unseenNodes(s)
	seeded, needed := p.countSeededVoters(s, held)
	hasMajority := s.Quorum.HasLeader || seeded >= needed
	if access.Pods != nil && hasMajority {
		// Pods.Prepare has made sure that the lost nodes without a volume may start.
		unseen = sliceutil.Reject(unseen, func(id int32) bool { return p.findNode(id).Dead })
	}

	var steps finding.Fix
	switch waiting := union(held, unseen); {
	case !hasMajority:
		steps = finding.Forbidf(finding.Start(), "Do not start any node yet: an election needs %s with the recovered "+
			"metadata log (ready: %d).", text.Count(needed, "voter"), seeded)
	case len(waiting) > 0:
		steps = finding.Forbidf(finding.Start(waiting...), "Do not start %s yet.", text.Nodes("node", waiting))
	}

	// A workload starts all of its pods, including any that must wait.
	start := p.startSteps(s, ready, access.Pods)
	isProhibited := func(step finding.Step) bool { return steps.Prohibits(step.Action) }
	mayStart := hasMajority && !slices.ContainsFunc(start.Steps(), isProhibited)

	steps = steps.Then(ownerSteps(done))
	if mayStart {
		steps = steps.Then(start)
	}
	steps = steps.Then(p.hazardSteps(s, done)).Then(p.unseenSteps(unseen, access))
	if mayStart {
		steps = steps.Then(p.verifySteps(s, access))
	}

	return &Outcome{
		Version:   outcomeVersion,
		Hash:      p.Hash,
		Out:       access.Out,
		Nodes:     append([]NodeOutcome{}, done...),
		MayStart:  mayStart,
		NextSteps: steps,
	}
}

// sortByReadiness returns the stopped nodes that can start, and the examined nodes that must not.
func (p Rollout) sortByReadiness(s *Situation, done []NodeOutcome) (ready, held []int32) {
	for _, node := range done {
		switch {
		case node.Hazard != "":
			held = append(held, node.ID)
		case node.Action != LeaveRunning:
			ready = append(ready, node.ID)
		}
	}

	// An earlier run may have had too few voters to print a start step.
	for _, id := range s.Receipts.Installed {
		if _, isExamined := s.find(id); !isExamined && !p.hadLeader(s) {
			ready = append(ready, id)
		}
	}
	return sortedDistinct(ready), held
}

// unseenNodes returns the nodes that must be compared with the plan before they start.
func (p Rollout) unseenNodes(s *Situation) []int32 {
	settled := union(s.Receipts.Installed, s.Quorum.Following, s.Quorum.Registered, p.TopicData.RunningBrokers)
	return p.SelectNodes(func(node *Node) bool {
		if _, isExamined := s.find(node.ID); isExamined {
			return false
		}
		if slices.Contains(settled, node.ID) {
			return false
		}
		if slices.Contains(node.Roles, RoleController) {
			return true // it could vote with its old log
		}
		if node.Decommissioned {
			return false // it has no replicas
		}
		return p.Mode != Endpoints // new endpoints of the voters do not affect a broker's disks
	})
}

// countSeededVoters returns how many voters have the seed and may run, and how many are a majority.
// Every election then includes a voter that rejects a candidate without the seed.
func (p Rollout) countSeededVoters(s *Situation, held []int32) (seeded, needed int) {
	voters := p.voterIDs()
	if seedNode, _ := s.find(p.Seed.NodeID); p.Mode == Static && len(seedNode.StaticVoters) > 0 {
		voters = seedNode.StaticVoters
	}

	for _, id := range voters {
		node, isExamined := s.find(id)
		getsSeed := isExamined && p.Decide(s, &node).Action == Install
		if !s.hasReceivedSeed(id) && !getsSeed {
			continue
		}
		if p.Mode == Endpoints && slices.Contains(p.Quorum.Dead, id) {
			continue // its replacement has a new directory ID, and is therefore no voter
		}
		if slices.Contains(held, id) {
			continue // it must not start yet
		}
		seeded++
	}
	return seeded, majority.Of(len(voters))
}

// ownerSteps returns the step for the nodes whose new files belong to root, if there are any.
func ownerSteps(done []NodeOutcome) finding.Fix {
	owned := sliceutil.Filter(done, func(node NodeOutcome) bool { return node.IsOwnedByRoot })
	if len(owned) == 0 {
		return finding.Fix{}
	}
	return finding.Fixf("Unless Kafka runs as root, change the owner of the new log directories of %s with chown -R.",
		text.Nodes("node", sliceutil.Map(owned, func(node NodeOutcome) int32 { return node.ID })))
}

// startSteps returns the steps that start the given nodes.
func (p Rollout) startSteps(s *Situation, ids []int32, pods Pods) finding.Fix {
	if len(ids) == 0 {
		return finding.Fix{}
	}
	if pods != nil {
		return pods.StartSteps(p.Plan)
	}

	var files []string
	var unchecked []int32
	for _, id := range ids {
		node, _ := s.find(id)
		files = append(files, node.ConfigFile)
		if node.IsController && node.ConfigFile == "" {
			unchecked = append(unchecked, id)
		}
	}

	var steps finding.Fix
	if len(unchecked) > 0 {
		steps = finding.Fixf("Make sure that %s is not true in the configuration of %s, which was not checked.",
			facts.Unclean, text.Nodes("controller", unchecked))
	}
	order := ""
	if len(ids) > 1 {
		order = ", in any order"
	}
	steps = steps.Thenf("Start %s%s.", text.Nodes("node", ids), order).Does(finding.Start(ids...))
	if files = slices.Compact(files); len(files) == 1 && files[0] != "" {
		steps = steps.Run(kafkatool.StartServer(files[0]))
	}
	return steps
}

// hazardSteps returns the steps for the nodes that ensure would block.
func (p Rollout) hazardSteps(s *Situation, done []NodeOutcome) finding.Fix {
	var steps finding.Fix
	for _, outcome := range done {
		if node, _ := s.find(outcome.ID); outcome.Hazard != "" {
			steps = steps.Thenf("On node %d, follow the fix that this check prints.", node.ID).
				Run(finding.NewCommand("kraftctl", "ensure", "-c", node.ConfigFile, "-t", p.ClusterID).
					With("--first-deployment-until", quorum.Past, "--dry-run"))
			if node.HasFormerDisk {
				steps = steps.Thenf("If it lists partitions of topics that only the old quorum had, move their " +
					"directories out of the log directory, and keep them.")
			}
		}
	}
	if steps.IsEmpty() {
		return steps
	}
	return steps.Thenf("Run 'kraftctl recover apply' again.")
}

// unseenSteps returns the steps that apply the saved plan to more nodes.
func (p Rollout) unseenSteps(ids []int32, access Access) finding.Fix {
	if len(ids) == 0 {
		return finding.Fix{}
	}
	nodes := text.Nodes("node", ids)
	if access.Pods != nil {
		return finding.Fixf("Check and prepare %s.", nodes).
			Run(p.applyTo(access, "k8s://NAMESPACE/NAME").With(access.Flags...))
	}

	// The receipts travel with the seed, so that the last host knows whether a majority has it.
	return finding.Fixf("Check and prepare %s. Pass each configuration file as ssh://HOST/PATH, or carry %s and %s "+
		"from host to host and run.", nodes, access.Out, stage.ReportPrefix(access.Out)+stage.JSONReportSuffix).
		Run(p.applyTo(access, cmp.Or(access.UnreachedFile, "server.properties")))
}

// applyTo returns the command that applies the saved plan to some nodes.
func (p Rollout) applyTo(access Access, nodes ...string) finding.Command {
	return applyCommandStart.With(nodes...).With("--out", access.Out, "--hash", p.Hash)
}

// verifySteps returns the last step. The check for strays needs the disks of every surviving broker,
// including those that another run has prepared. The check for returned nodes may need those of others.
func (p Rollout) verifySteps(s *Situation, access Access) finding.Fix {
	omitted := p.SelectNodes(func(node *Node) bool {
		_, isExamined := s.find(node.ID)
		isSurvivingBroker := !node.Dead && !node.Decommissioned && slices.Contains(node.Roles, RoleBroker)
		mayHaveReturned := node.Dead && slices.Contains(s.Quorum.Following, node.ID)
		return !isExamined && (isSurvivingBroker || mayHaveReturned)
	})
	if len(omitted) == 0 || access.Pods != nil || !p.AffectsTopicData() {
		return finding.Fixf("Check the result.").Run(p.verifyCommand(access))
	}
	return finding.Fixf("Check the result. Add the configuration file or ssh:// address of %s to this command.",
		text.Nodes("node", omitted)).Run(p.verifyCommand(access))
}

// verifyCommand returns the command that checks the recovered cluster.
func (p Rollout) verifyCommand(access Access) finding.Command {
	nodes := access.Nodes
	flags := access.Flags
	if !access.HasConfig && access.Pods == nil {
		addresses := cmp.Or(strings.Join(p.voterAddresses(), ","), strings.Join(p.ControllerAddresses, ","))
		nodes = append(slices.Clip(nodes), source.ClusterAddress(cmp.Or(addresses, "HOST:PORT")))
		flags = source.FlagsForController(flags)
	}
	return finding.NewCommand("kraftctl", "recover", "verify", access.Out).
		With(nodes...).With(flags...).With("--wait", "5m")
}

// actionTexts complete the sentence "Node 1: ...".
var actionTexts = map[Action]string{
	Install:      "installed the recovered metadata log",
	Join:         "will fetch the metadata log from the running leader",
	Keep:         "needs no change",
	LeaveRunning: "is running, and was not changed",
}

// Text describes what was done, without the steps.
func (o *Outcome) Text() string {
	var b strings.Builder
	b.WriteString(text.Escapef("The recovered metadata log is in directory %q.\n", o.Out))
	for _, node := range o.Nodes {
		fmt.Fprintf(&b, "Node %d: %s\n", node.ID, actionTexts[node.Action])
		if node.OldLog != "" {
			fmt.Fprintf(&b, "  the old log is in %s\n", text.Escape(node.OldLog))
		}
		if node.Hazard != "" {
			fmt.Fprintf(&b, "  %s\n", text.Escape(node.Hazard))
		}
	}
	return b.String()
}
