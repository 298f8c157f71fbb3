package check

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check/verdict"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// Pass is the state of one call of [Run]. A check reads the facts from it, and reports
// its results through the methods in this file.
type Pass struct {
	Cluster *facts.Cluster
	Version release.Release

	// Each of these lists includes the previous one.
	Nodes      []*Node // the nodes that are about to start
	AllNodes   []*Node // adds the nodes that are already running
	GivenNodes []*Node // adds the nodes that doctor cannot simulate for lack of a valid node.id

	// IsPartial is true if the cluster may have nodes that the simulation cannot account
	// for, because they were not given or their metadata logs are unknown.
	IsPartial bool

	// Election and Metadata are set by the step of the election. Metadata is nil if there is no
	// leader, unless a node's own metadata log is used instead; see election.Step.
	Election       Election
	Metadata       *image.Image
	MetadataSource MetadataSource

	// Census is zero unless the suite has a step that takes it.
	Census VoterCensus

	// Assumption is a clause that states what the current check takes for granted. While it
	// is not empty, errors become warnings and do not change the outcome of a node.
	Assumption string

	// UncomparedBrokers were shut down uncleanly, and have replicas that could not be compared with
	// those of the other brokers. Starting them first can make the other brokers delete records.
	UncomparedBrokers []int32

	// AwaitedBrokers is [Report.AwaitedBrokers], in any order and with duplicates.
	AwaitedBrokers []int32

	// phase is the current part of the simulated start. It is nil during the health checks.
	phase *Phase

	// reportsOnly is true if ReportOnly was called for the current check and node.
	reportsOnly bool

	// current is the node for which a check is running. It is nil for a check of the cluster.
	current *Node

	// currentCheck is the check that is running.
	currentCheck *Check

	// remote is the evidence for MayHaveRemoteData, which sets it.
	remote *facts.RemoteStorage

	// cache holds the results of [Cached], by their type.
	cache map[reflect.Type]any

	// predictions are the findings of the simulated start, and observations those of the health
	// checks. reported collects the findings of the current check, which it cannot read back.
	predictions  []finding.Finding
	observations [][]finding.Finding // by check
	reported     []finding.Finding

	// superseding are the findings that were passed to [Pass.Supersede].
	superseding []finding.Finding

	// The other results so far. [Report] documents them.
	Hazards          []Hazard
	preconditions    []finding.Precondition
	notChecked       []finding.Skipped
	skippedScopes    map[int]scope // the entries of notChecked that stand for a whole call, by index
	simulatedSkips   int           // how many entries of notChecked belong to the simulated start
	failedGuards     []FailedGuard
	needsControllers bool
	needsSecondLook  bool
	checked          []finding.Area
	conditions       []verdict.Condition
}

// MetadataSource identifies where Pass.Metadata comes from.
type MetadataSource int

// The sources of the metadata.
const (
	FromOwnCopy       MetadataSource = iota // a node's own log, which may be stale
	FromElectedLeader                       // the log of the controller that will be elected
	FromLiveCluster                         // the active controller
)

// NewPass returns the state before the first check, in which every node is expected to start.
func NewPass(cluster *facts.Cluster) *Pass {
	p := &Pass{
		Cluster:      cluster,
		currentCheck: &Check{},
		Version:      cluster.Version.Value,
		IsPartial:    cluster.Partial,
		cache:        map[reflect.Type]any{},

		skippedScopes: map[int]scope{},
	}
	pods := cluster.AllPods()
	for _, collected := range cluster.Nodes {
		n := newNode(collected, p.Version)
		n.Pod, _ = sliceutil.Find(pods, func(pod *facts.Pod) bool { return pod.Address == n.File })
		n.Now = cluster.Time
		n.Effective = collected.ConfigInEffect(cluster.NewestMetadata())
		n.ReplacedStores = replacedStores(cluster, collected)
		p.AllNodes = append(p.AllNodes, n)
		p.GivenNodes = append(p.GivenNodes, n)
		if collected.Ready {
			continue
		}

		// A running node takes no part in the simulated election, although its disks are
		// checked for its next start.
		if collected.Running {
			p.IsPartial = true
			continue
		}
		p.Nodes = append(p.Nodes, n)

		// An election cannot be predicted without the log of every voter, and its view of the quorum.
		certainty, _ := cluster.Certainty(collected, facts.KindMetadataLog|facts.KindVoters)
		if n.IsController() && certainty == facts.Unknown {
			p.IsPartial = true
		}
	}
	return p
}

// Cached returns the result of compute, which is called only once in a pass. The result is
// identified by its type, so T must be a type that only the caller uses.
func Cached[T any](p *Pass, compute func() T) T {
	key := reflect.TypeFor[T]()
	value, ok := p.cache[key].(T)
	if !ok {
		value = compute()
		p.cache[key] = value
	}
	return value
}

// Assume downgrades the errors that the current check reports from now on to warnings that
// state the assumption. An earlier assumption takes precedence.
func (p *Pass) Assume(assumption string) {
	if p.Assumption == "" {
		p.Assumption = assumption
	}
}

// Report records a finding that does not affect whether a node starts. Repeating a finding has no effect.
func (p *Pass) Report(f finding.Finding) {
	f = p.complete(f)
	if !slices.ContainsFunc(p.reported, f.Duplicates) {
		p.reported = append(p.reported, f)
	}
}

// ReportAbout is like [Pass.Report], for a finding that does not name its node. Equal findings
// about different nodes are all kept.
func (p *Pass) ReportAbout(nodeID int32, f finding.Finding) {
	f.NodeID = &nodeID
	p.reported = append(p.reported, p.complete(f))
}

// Supersede is like [Pass.Report], for a health check that has the best evidence of a fault. The
// report omits the findings of other checks that have the same rule and file.
func (p *Pass) Supersede(f finding.Finding) {
	p.superseding = append(p.superseding, p.complete(f))
	p.Report(f)
}

// complete adds the subject and the assumption of the current check to f, and the way to reach
// the controllers to its fix.
func (p *Pass) complete(f finding.Finding) finding.Finding {
	f = p.withSubject(f)
	f.Fix = f.WithController(p.Cluster.ControllerArguments())
	if p.Assumption != "" {
		f.Severity = min(f.Severity, finding.Warning)
		f = f.WithEvidence("this finding assumes that " + p.Assumption)
	}

	// An outage that is neither observed nor certain explains nothing.
	if p.isSimulating() && f.Impact == finding.Outage && f.Severity < finding.Error {
		f.Impact = finding.Latent
	}
	return f
}

// withSubject returns f with the node that is being checked as its subject, if the file of f
// belongs to that node. If the file is in a log directory, the subject includes that directory.
func (p *Pass) withSubject(f finding.Finding) finding.Finding {
	n := p.current
	if n == nil || len(f.NodeIDs) > 0 {
		return f
	}

	// The metadata log of a remote node is read from a copy, but must be repaired on the host.
	file := n.pathOnHost(f.File)
	if !n.Facts.Owns(file) {
		return f
	}
	if file != f.File {
		f.Fix = f.Fix.MapCommands(func(c finding.Command) finding.Command { return c.MapArguments(n.pathOnHost) })
	}

	directory := ""
	for _, dir := range n.Facts.Settings().Directories() {
		if file == dir || strings.HasPrefix(file, strings.TrimSuffix(dir, "/")+"/") {
			directory = dir
		}
	}
	if dir := n.Facts.Directory(directory); dir != nil && dir.IsInArchive {
		f.Fix = f.Fix.ForOriginalOf(directory)
	}
	if n.NodeID >= 0 {
		f.NodeID = cmp.Or(f.NodeID, new(n.NodeID))
		f.Directory = cmp.Or(directory, f.Directory)
	}

	// The nodes of a cluster usually have the same paths. Without the host, the same fault on two
	// nodes would look like one, and the operator could run the fix on the wrong machine.
	host := "on the host of " + n.Title()
	if n.Facts.IsRemote && directory != "" && !slices.Contains(f.Evidence, host) {
		f = f.WithEvidence(host)
	}
	return f
}

// maxExitsPerRule limits the findings of one rule that [Pass.Exit] reports for one node. A
// power failure can damage the same file in thousands of partitions.
const maxExitsPerRule = 10

// Exit records a fault that makes a node exit and log kafkaMessage. If an earlier problem
// already stops the node, the fault is reported, but the outcome and the message stay the same.
func (p *Pass) Exit(n *Node, f finding.Finding, kafkaMessage string) {
	n.exits[f.Rule]++
	if n.exits[f.Rule] <= maxExitsPerRule {
		p.Report(f)
	} else {
		p.Skip("further "+f.Rule+" findings of "+n.Title(),
			fmt.Sprintf("only the first %d are listed; fix those, then run this check again", maxExitsPerRule))
	}
	if n.Outcome == Starts && p.Assumption == "" {
		n.Outcome = Exits
		n.kafkaMessage = kafkaMessage
		n.exitRule = f.Rule
	}
}

// ReportOnly makes the current check list what it finds without any effect on the decision of
// ensure: it records no hazard and requests no metadata. This is right for a node that will
// not get far enough to do the harm until another fault is fixed. The framework calls it for
// a node that will exit, unless the check has IncludeFailed.
func (p *Pass) ReportOnly() {
	p.reportsOnly = true
}

// NeverReady records that a node will keep running without becoming ready.
func (p *Pass) NeverReady(n *Node, f finding.Finding) {
	p.Report(f)
	if n.Outcome == Starts && p.Assumption == "" {
		n.Outcome = NeverReady
	}
}

// Hazard records a finding that predicts irreversible harm, and makes its fix prohibit the start
// of the current node. If the check rests on an assumption, the finding is only a warning.
func (p *Pass) Hazard(h Hazard) {
	isCertain := p.Assumption == ""
	h.Finding = p.withSubject(h.Finding)
	h.Fix = h.WithController(p.Cluster.ControllerArguments())
	if isCertain && p.current != nil {
		h.Fix = WithStartForbidden(h.Fix, p.current.Node)
	}

	p.Report(h.Finding)
	if isCertain && !p.reportsOnly {
		p.Hazards = append(p.Hazards, h)
	}
}

// Skip records that a single item, such as one password, could not be checked. A check
// need not call it for the facts in Check.Needs.
func (p *Pass) Skip(what, because string) { p.SkipWithFix(what, because, finding.Fix{}) }

// SkipWithFix is like Skip, for an item that changes the next step. It is printed in full even
// without --verbose. Nothing is known about the item, so fix must not have a command.
func (p *Pass) SkipWithFix(what, because string, fix finding.Fix) {
	p.SkipItem(finding.Skipped{What: what, Because: because, Fix: fix})
}

// MetadataFor returns the best metadata that is known for the start of n: p.Metadata, or else the
// node's own copy, or else an empty image.
func (p *Pass) MetadataFor(n *Node) *image.Image {
	switch {
	case p.Metadata != nil:
		return p.Metadata
	case n.Log.State != nil && n.Log.State.Image != nil:
		return n.Log.State.Image
	default:
		return image.New()
	}
}

// HasStatedVersion reports whether p.Version was passed or detected, and is not a guess.
func (p *Pass) HasStatedVersion() bool {
	return p.Cluster.Version.Certainty == facts.Observed || p.Cluster.Intent.HasVersion
}

// VersionFlag returns the arguments that pass the Kafka version to a printed command. There are none
// if the version is a guess, because that command would treat it as a fact.
func (p *Pass) VersionFlag() []string {
	if !p.HasStatedVersion() {
		return nil
	}
	return []string{"--kafka-version", p.Version.String()}
}

// MarkChecked records that a check of an area had the facts that it needs.
func (p *Pass) MarkChecked(area finding.Area) {
	p.checked = append(p.checked, area)
}

// Conclude records evidence about a condition of the cluster's health.
func (p *Pass) Conclude(condition verdict.Condition) {
	p.conditions = append(p.conditions, condition)
}

// OwnCopyIsCurrent is the assumption behind findings that rest on a node's own metadata log.
const OwnCopyIsCurrent = "the node's own copy of the cluster metadata is up to date"
