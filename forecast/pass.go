package forecast

import (
	"slices"

	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/forecast/disks"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// pass is the state of one call of [Run]. A check reads the facts from it, and reports
// its results through the methods in this file.
type pass struct {
	cluster *collect.Cluster
	version release.Release
	command Command

	nodes    []*node // the nodes that are about to start
	allNodes []*node // the nodes above, plus those that are already running

	// givenNodes is allNodes plus the nodes that doctor cannot simulate, because they have
	// no valid node.id.
	givenNodes []*node

	// isPartial is true if nodes about which too little is known may also take part.
	isPartial bool

	// election and metadata are set from stageElected on. metadata is nil if there is no
	// leader and no node's own copy can stand in for it.
	election       election
	metadata       *image.Image
	metadataSource metadataSource

	// assumption is what the current check's findings rest on. It is empty if all the
	// facts that the check needs were observed.
	assumption string

	// changes caches the result of recentChanges.
	changes []recentChange

	// The results so far. [Report], [DiskReport] and [Diagnosis] document them.
	findings         []finding.Finding
	hazards          []Hazard
	erasures         []*disks.Erasure
	notChecked       []finding.Skipped
	failedGuards     []FailedGuard
	needsControllers bool
	needsSecondLook  bool
	checked          []Area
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
	p := &pass{cluster: cluster, version: cluster.Version.Value, isPartial: cluster.Partial}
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

// assume makes the current check's remaining findings rest on an assumption, which
// downgrades errors to warnings. An earlier assumption takes precedence.
func (p *pass) assume(assumption string) {
	if p.assumption == "" {
		p.assumption = assumption
	}
}

// report records a finding that does not affect whether a node starts.
func (p *pass) report(f finding.Finding) {
	if p.assumption != "" {
		f.Severity = min(f.Severity, finding.Warning)
		f = f.WithEvidence("assuming that " + p.assumption)
	}
	if !slices.ContainsFunc(p.findings, f.Duplicates) {
		p.findings = append(p.findings, f)
	}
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

// skip records that something could not be checked. Checks call it for a single value,
// such as one password. The framework handles whole kinds of facts.
func (p *pass) skip(what, because string) {
	skipped := finding.Skipped{What: what, Because: because}
	if !slices.Contains(p.notChecked, skipped) {
		p.notChecked = append(p.notChecked, skipped)
	}
}

// askControllers records that the active controller could confirm or refute a finding.
func (p *pass) askControllers() {
	live := p.cluster.LiveMetadata
	wasAsked := live.Known() || live.Reason.Cause != collect.NotCollected
	if !wasAsked && p.metadataSource != fromElectedLeader {
		p.needsControllers = true
	}
}

// ownCopyIsCurrent is the assumption behind findings that rest on a node's own metadata log.
const ownCopyIsCurrent = "the node's own copy of the cluster metadata is up to date"
