package forecast

import (
	"cmp"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/remote"
)

// Area is a group of checks in the summary of doctor.
type Area string

const (
	areaDirectories    Area = "log directories"
	areaConfigurations Area = "configurations"
	areaCertificates   Area = "certificates"
	areaPods           Area = "pods"
	areaNodes          Area = "running nodes"
	areaControllers    Area = "controllers"
	areaPartitions     Area = "partitions"
	areaLogs           Area = "logs"
)

// areas is the order in which areas are listed.
var areas = []Area{
	areaDirectories, areaConfigurations, areaCertificates, areaPods, areaNodes,
	areaControllers, areaPartitions, areaLogs,
}

// Diagnosis is the report of doctor. Its JSON form is stable at Version 1.
type Diagnosis struct {
	Version int `json:"version"`

	// Findings are sorted by severity, and then with each cause before its effects.
	Findings []finding.Finding `json:"findings"`

	// Checked are the areas in which at least one check had the facts that it needs.
	Checked    []Area            `json:"checked"`
	NotChecked []finding.Skipped `json:"notChecked"`

	// Histories has an entry for each cluster whose metadata log could be read.
	Histories []*RecentChanges `json:"changeHistories,omitempty"`

	// Unqueried is true if a cluster was given by a configuration or an address, and neither
	// a node nor a controller could be queried. The absence of findings then proves nothing.
	Unqueried bool `json:"unqueried,omitempty"`

	// NeedsSecondLook is true if a finding may be a change in progress. The caller should
	// call [collect.Survey.LookAgain], and then [Diagnose] again.
	NeedsSecondLook bool `json:"-"`
}

// Diagnose runs the checks of doctor on each cluster, and combines the results.
func Diagnose(clusters []*collect.Cluster) *Diagnosis {
	var nodes []*collect.Node
	var pods []*collect.Pod
	for _, cluster := range clusters {
		nodes = append(nodes, cluster.Nodes...)
		pods = append(pods, cluster.Pods...)
	}

	diagnosis := &Diagnosis{Version: 1, Checked: []Area{}, NotChecked: []finding.Skipped{}}
	for _, cluster := range clusters {
		report := diagnoseCluster(cluster)
		if len(pods) > 0 && cluster.StoredMetadata.Known() {
			removeStoredSymptoms(report)
		}
		diagnosis.add(cluster, report)
	}

	adviseRecoveringPods(diagnosis.Findings, pods)
	warnAboutEphemeralData(diagnosis.Findings, pods)
	diagnosis.Findings = groupByCause(diagnosis.Findings, nodes)

	// Sort the lists, and remove what several checks or clusters have in common.
	slices.SortFunc(diagnosis.Checked, func(a, b Area) int {
		return cmp.Compare(slices.Index(areas, a), slices.Index(areas, b))
	})
	diagnosis.Checked = slices.Compact(diagnosis.Checked)
	slices.SortFunc(diagnosis.NotChecked, func(a, b finding.Skipped) int {
		return cmp.Or(cmp.Compare(a.What, b.What), cmp.Compare(a.Because, b.Because))
	})
	diagnosis.NotChecked = slices.Compact(diagnosis.NotChecked)
	return diagnosis
}

// add merges the report about one cluster into d.
func (d *Diagnosis) add(cluster *collect.Cluster, report *Report) {
	d.Checked = append(d.Checked, report.checked...)
	if report.changes != nil {
		d.Histories = append(d.Histories, report.changes)
	}
	d.Unqueried = d.Unqueried || isUnqueried(cluster)
	d.NeedsSecondLook = d.NeedsSecondLook || report.needsSecondLook

	for _, f := range report.Findings {
		f.Cluster = cmp.Or(f.Cluster, cluster.Name)
		if !slices.ContainsFunc(d.Findings, f.Duplicates) {
			d.Findings = append(d.Findings, f)
		}
	}

	notChecked := slices.Clone(report.NotChecked)
	for _, input := range cluster.UnusableInputs {
		notChecked = append(notChecked, finding.Skipped{What: input.Name, Because: input.Reason.String()})
	}
	for _, skipped := range notChecked {
		skipped.Because = strings.ReplaceAll(skipped.Because, "\n", "; ")
		d.NotChecked = append(d.NotChecked, skipped)
	}
}

// Problems counts the findings that are more than advice.
func (d *Diagnosis) Problems() int {
	count := 0
	for _, f := range d.Findings {
		if f.Severity > finding.Info {
			count++
		}
	}
	return count
}

// SuspectsChange reports whether a recent change is named as a possible cause of client failures.
func (d *Diagnosis) SuspectsChange() bool {
	return slices.ContainsFunc(d.Findings, func(f finding.Finding) bool { return hasRule(f, clientChange) })
}

// isUnqueried reports whether a cluster has controller addresses, but neither a leader nor
// a node could be queried.
func isUnqueried(cluster *collect.Cluster) bool {
	wasQueried := func(n *collect.Node) bool { return n.Readiness.Known() }
	return len(cluster.Quorums) > 0 && cluster.LeaderQuery() == nil && !slices.ContainsFunc(cluster.Nodes, wasQueried)
}

// diagnoseCluster runs the checks that are possible for the kind of facts that cluster
// has.
func diagnoseCluster(cluster *collect.Cluster) *Report {
	if !cluster.Combined {
		return Run(cluster, Doctor)
	}
	report := runCollected(cluster)
	if len(cluster.Nodes) > 0 {
		report.checked = append(report.checked, areaDirectories)
	}
	if len(cluster.Pods) > 0 {
		report.checked = append(report.checked, areaPods)
	}
	return report
}

// registerDiagnosis adds a check of what is wrong now, as opposed to what will happen at
// the next start. Only doctor runs such a check, and it applies to nodes in any state.
func registerDiagnosis(c check) {
	c.stage = cmp.Or(c.stage, stageDiagnosis)
	c.commands = Doctor
	c.includeReady = true
	c.includeFailed = true
	register(c)
}

// excludeUnidentifiedNodes removes the nodes without a valid node.id from the simulation,
// because no disk can be compared with them. The linter reports their configuration.
func (p *pass) excludeUnidentifiedNodes() {
	isUnidentified := func(n *node) bool { return n.NodeID < 0 }
	p.nodes = slices.DeleteFunc(slices.Clone(p.nodes), isUnidentified)
	p.allNodes = slices.DeleteFunc(slices.Clone(p.allNodes), isUnidentified)
}

// nodesFor returns the nodes that a check may apply to.
func (p *pass) nodesFor(c *check) []*node {
	if c.stage >= stageDiagnosis {
		return p.givenNodes
	}
	return p.allNodes
}

// markChecked records that a check of an area had the facts that it needs.
func (p *pass) markChecked(area Area) {
	p.checked = append(p.checked, area)
}

// secondLook returns the facts that were collected after a pause. If there are none yet,
// it requests them and returns nil.
func (p *pass) secondLook() *collect.SecondLook {
	if p.cluster.SecondLook == nil && p.cluster.LiveMetadata.Known() {
		p.needsSecondLook = true
	}
	return p.cluster.SecondLook
}

// settledMetadata returns the metadata that was read again after a pause. If there is none,
// it returns first, the metadata of the first query.
func (p *pass) settledMetadata(first *image.Image) *image.Image {
	if look := p.secondLook(); look != nil && look.Metadata.Known() {
		return look.Metadata.Value.Image
	}
	return first
}

// observedMetadata returns the metadata of the running cluster or of the detached log
// directories, and where it comes from. Unlike pass.metadata, it is never the result of a
// simulated election. It is nil if there is none.
func (p *pass) observedMetadata() (*image.Image, finding.Place) {
	if stored := p.cluster.StoredMetadata; stored.Known() {
		return stored.Value.State.Image, finding.Place{File: stored.Value.Directory}
	}

	live := p.cluster.LiveMetadata
	leader := p.cluster.LeaderQuery()
	if live.Known() && leader != nil {
		if leader.IsForwarded {
			return live.Value.Image, finding.Place{File: leader.Address}
		}
		return live.Value.Image, finding.Place{File: remote.Scheme + leader.Status.Value.Answered}
	}
	return nil, finding.Place{}
}

// localNode returns the node with an ID if its configuration is known, and otherwise nil.
func (p *pass) localNode(id int32) *node {
	for _, n := range p.allNodes {
		if n.NodeID == id {
			return n
		}
	}
	return nil
}

// placeOfNode returns the configuration file of a node if it is known, or else fallback.
// The place is the line of the first of keys that the file sets.
func (p *pass) placeOfNode(id int32, fallback finding.Place, keys ...string) finding.Place {
	if n := p.localNode(id); n != nil {
		return n.Place(keys...)
	}
	return fallback
}

// findingOf returns the first finding of a rule that an earlier check reported, or nil.
func (p *pass) findingOf(rule *finding.Rule) *finding.Finding {
	for _, f := range p.findings {
		if hasRule(f, rule) {
			return &f
		}
	}
	return nil
}

// hasRule reports whether f is a finding of one of the rules.
func hasRule(f finding.Finding, rules ...*finding.Rule) bool {
	return slices.ContainsFunc(rules, func(rule *finding.Rule) bool { return rule.Slug == f.Rule })
}
