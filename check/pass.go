package check

import (
	"reflect"
	"slices"

	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// pass is the state of one call of [Run]. A check reads the facts from it, and reports
// its results through the methods in this file.
type pass struct {
	cluster *collect.Cluster
	version release.Release

	// Each of these lists includes the previous one.
	nodes      []*node // the nodes that are about to start
	allNodes   []*node // adds the nodes that are already running
	givenNodes []*node // adds the nodes that doctor cannot simulate for lack of a valid node.id

	// isPartial is true if the cluster may have nodes that the simulation cannot account
	// for, because they were not given or their metadata logs are unknown.
	isPartial bool

	// election and metadata are set from stageElected on. metadata is nil if there is no
	// leader, unless a node's own metadata log is used instead; see simulateElection.
	election       election
	metadata       *image.Image
	metadataSource metadataSource

	// assumption is a clause that states what the current check takes for granted. While it
	// is not empty, errors become warnings and do not change the outcome of a node.
	assumption string

	// remote is the evidence for mayHaveRemoteData, which sets it.
	remote *collect.RemoteStorage

	// cache holds the results of [Cached], by their type.
	cache map[reflect.Type]any

	// The results so far. [Report] documents them.
	findings         []finding.Finding
	hazards          []Hazard
	notChecked       []finding.Skipped
	failedGuards     []FailedGuard
	needsControllers bool
	needsSecondLook  bool
	checked          []finding.Area
}

// metadataSource identifies where pass.metadata comes from.
type metadataSource int

const (
	fromOwnCopy       metadataSource = iota // a node's own log, which may be stale
	fromElectedLeader                       // the log of the controller that will be elected
	fromLiveCluster                         // the active controller
)

// newPass returns the state before the first check, in which every node is expected to start.
func newPass(cluster *collect.Cluster) *pass {
	p := &pass{cluster: cluster, version: cluster.Version.Value, isPartial: cluster.Partial, cache: map[reflect.Type]any{}}
	for _, facts := range cluster.Nodes {
		n := newNode(facts, p.version)
		n.now = cluster.Time
		n.effective = facts.ConfigInEffect(cluster.NewestMetadata())
		n.replacedStores = replacedStores(cluster, facts)
		p.allNodes = append(p.allNodes, n)
		p.givenNodes = append(p.givenNodes, n)
		if facts.Ready {
			continue
		}
		p.nodes = append(p.nodes, n)

		// An election cannot be predicted without the log of every voter.
		if n.IsController() && !facts.MetadataLog.Known() {
			p.isPartial = true
		}
	}
	return p
}

// Cached returns the result of compute, which is called only once in a pass. The result is
// identified by its type, so T must be a type that only the caller uses.
func Cached[T any](p *pass, compute func() T) T {
	key := reflect.TypeFor[T]()
	value, ok := p.cache[key].(T)
	if !ok {
		value = compute()
		p.cache[key] = value
	}
	return value
}

// assume downgrades the errors that the current check reports from now on to warnings that
// state the assumption. An earlier assumption takes precedence.
func (p *pass) assume(assumption string) {
	if p.assumption == "" {
		p.assumption = assumption
	}
}

// report records a finding that does not affect whether a node starts.
func (p *pass) report(f finding.Finding) {
	if p.assumption != "" {
		f.Severity = min(f.Severity, finding.Warning)
		f = f.WithEvidence("this finding assumes that " + p.assumption)
	}
	if !slices.ContainsFunc(p.findings, f.Duplicates) {
		p.findings = append(p.findings, f)
	}
}

// reportOrReplace is like report, but first removes an earlier finding that f duplicates.
func (p *pass) reportOrReplace(f finding.Finding) {
	p.findings = slices.DeleteFunc(p.findings, f.Duplicates)
	p.report(f)
}

// exit records that a node will exit and log kafkaMessage. It does nothing if an earlier
// problem already stops the node.
func (p *pass) exit(n *node, f finding.Finding, kafkaMessage string) {
	if n.outcome != Starts {
		return
	}
	p.report(f)
	if p.assumption == "" {
		n.outcome = Exits
		n.kafkaMessage = kafkaMessage
	}
}

// neverReady records that a node will keep running without becoming ready.
func (p *pass) neverReady(n *node, f finding.Finding) {
	p.report(f)
	if n.outcome == Starts && p.assumption == "" {
		n.outcome = NeverReady
	}
}

// hazard records a finding that predicts irreversible harm. If the check rests on an
// assumption, the finding is only a warning.
func (p *pass) hazard(h Hazard) {
	p.report(h.Finding)
	if p.assumption == "" {
		p.hazards = append(p.hazards, h)
	}
}

// skip records that a single item, such as one password, could not be checked. A check
// need not call it for the facts in check.needs.
func (p *pass) skip(what, because string) {
	skipped := finding.Skipped{What: what, Because: because}
	if !slices.Contains(p.notChecked, skipped) {
		p.notChecked = append(p.notChecked, skipped)
	}
}

// markChecked records that a check of an area had the facts that it needs.
func (p *pass) markChecked(area finding.Area) {
	p.checked = append(p.checked, area)
}

// requestLiveMetadata sets [Report.NeedsControllers], because the active controller could
// confirm or refute a finding. It does nothing if the caller has already tried to query
// the controllers, or if the metadata comes from the simulated leader.
func (p *pass) requestLiveMetadata() {
	live := p.cluster.LiveMetadata
	wasAsked := live.Known() || live.Reason.Cause != collect.NotCollected
	if !wasAsked && p.metadataSource != fromElectedLeader {
		p.needsControllers = true
	}
}

// ownCopyIsCurrent is the assumption behind findings that rest on a node's own metadata log.
const ownCopyIsCurrent = "the node's own copy of the cluster metadata is up to date"
