package health

import (
	"cmp"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/check"
	"github.com/kraftctl/kraftctl/check/nodestate"
	"github.com/kraftctl/kraftctl/check/start"
	"github.com/kraftctl/kraftctl/check/status"
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/quorum"
)

// areas is the order in which areas are listed.
var areas = []finding.Area{
	check.AreaDirectories, check.AreaMetadataLogs, check.AreaConfigurations, check.AreaCertificates, check.AreaPods,
	check.AreaNodes, check.AreaControllers, check.AreaPartitions, check.AreaLogs,
}

// Diagnosis is the report of doctor. Its JSON form is stable at Version 1.
type Diagnosis struct {
	Version int `json:"version"`

	// The findings are sorted by severity, and then with causes before symptoms and advice. A
	// suspected loss of the metadata is sorted like an error.
	finding.Report

	// Timeline lists the latest events of a cluster that has a fault, or that is running and looks
	// healthy. It is zero if no metadata log was read. The caller adds the connection flags.
	Timeline finding.Command `json:"timelineCommand,omitzero"`

	// Unqueried is true if a cluster was given by a configuration, an address or a running host, and its
	// quorum, brokers or current partitions could not be queried. The absence of findings then proves nothing.
	Unqueried bool `json:"unqueried,omitempty"`

	// Caveat is a lowercase clause that limits a report without problems. It may be empty.
	Caveat string `json:"-"`

	// IsAboutFiles is true if neither a running cluster nor a pod was examined.
	IsAboutFiles bool `json:"-"`

	// Verdict is empty if only files or pods were examined.
	Verdict status.Verdict `json:"verdict,omitempty"`

	// NeedsSecondLook is true if a finding may be a change in progress. The caller should
	// call [collect.Result.LookAgain], and then [Diagnose] again.
	NeedsSecondLook bool `json:"-"`

	hazardRules []string // the rules of the findings that predict irreversible harm
	lacksAccess bool     // see isLimitedToPods
}

// Diagnose runs the checks of doctor on each cluster, and combines the results.
func Diagnose(clusters []*collect.Cluster) *Diagnosis {
	var nodes []*collect.Node
	var pods []*collect.Pod
	for _, cluster := range clusters {
		nodes = append(nodes, cluster.Nodes...)
		pods = append(pods, cluster.Pods...)
	}

	diagnosis := &Diagnosis{Version: 1, Report: finding.NewReport(nil, nil)}
	diagnosis.Checked = []finding.Area{}
	var replacedPods []string
	var guards []startGuard
	var toStop []*check.Node
	for _, cluster := range clusters {
		report := runChecks(cluster, clusters)
		toStop = append(toStop, start.NodesToStop(cluster, report.Findings)...)

		// The metadata on a pod's volume may be outdated.
		if len(pods) > 0 && cluster.StoredMetadata.Known() {
			removeStoredSymptoms(report)
		}
		report.Findings = mergeRolesOfDownNodes(report.Findings, cluster)
		table := nodestate.Of(cluster)
		diagnosis.addNoContact(table.NoContact)
		if len(table.Pods) > 0 {
			var replaced []string
			report.Findings, replaced = applyPodIntents(report.Findings, table)
			replacedPods = append(replacedPods, replaced...)
		}
		warnAboutEphemeralData(report.Findings, cluster.Lint.Value, pods)
		if len(nodes)+len(pods) == 0 {
			referToHosts(report.Findings, cluster)
		}
		diagnosis.add(cluster, report)

		// Kubernetes chooses the order in which pods start.
		if guard, found := guardStarts(cluster, report.UncomparedBrokers); found && len(pods) == 0 {
			guards = append(guards, guard)
		}
	}

	update, isUpdating := rollingUpdateFinding(replacedPods, pods)
	if isUpdating {
		diagnosis.Findings = append(diagnosis.Findings, update)
	}

	adviseForPods(diagnosis.Findings, pods)
	adviseForStrimzi(diagnosis.Findings, pods)
	analysis := causeAnalysis{nodes: nodes}
	diagnosis.Findings = mergeSharedSymptoms(analysis.group(mergeLoggedWarnings(diagnosis.Findings)))

	// From here on, only the fixes change, and a finding moves only if it prohibits an earlier fix.
	analysis.postponeRepairs(diagnosis.Findings, len(pods) > 0)
	diagnosis.Findings = finding.ApplyProhibitions(diagnosis.Findings)
	for _, guard := range guards {
		guard.apply(diagnosis.Findings)
	}
	start.StopFirst(diagnosis.Findings, toStop, pods)
	quoteNodeActivity(diagnosis.Findings, clusters)

	diagnosis.sortAndDeduplicate()
	switch isAboutKafka := slices.ContainsFunc(clusters, needsQuery); {
	case !isAboutKafka && len(pods) > 0:
		diagnosis.Caveat = "Kafka itself was not queried"
	case !isAboutKafka:
		diagnosis.IsAboutFiles = true
	case slices.ContainsFunc(diagnosis.Findings, provesUnhealthy):
		diagnosis.Verdict = status.Unhealthy
	case diagnosis.Unqueried || diagnosis.Problems() > 0 || isUpdating:
		diagnosis.Verdict = status.Unknown
	default:
		diagnosis.Verdict = status.Healthy
	}
	diagnosis.Timeline = diagnosis.suggestTimeline(clusters)
	return diagnosis
}

// runChecks returns the report for cluster, which is one of clusters.
func runChecks(cluster *collect.Cluster, clusters []*collect.Cluster) *check.Report {
	diagnosed := *cluster
	diagnosed.Premises.MayBeCopies = true
	isDiagnosed := func(c *collect.Cluster) bool { return c == cluster }
	diagnosed.Premises.OtherClusters = sliceutil.Reject(clusters, isDiagnosed)

	report := check.Run(&diagnosed, Checks())
	start.CompareLockedReplicas(&diagnosed, Checks(), report)
	start.OmitAdviceForReplaced(report, NodeRunsTwice, quorum.TwoLeaders)
	return report
}

// provesUnhealthy reports whether f is a problem of the cluster. An address that fails from here may
// work for the clients.
func provesUnhealthy(f finding.Finding) bool {
	isOnlyFromHere := check.HasRule(f, advertisedAddress, advertisedHostUnknown) && len(f.Related) == 0
	return f.Severity >= finding.Warning && !isOnlyFromHere
}

// sortAndDeduplicate orders Checked and NotChecked, and removes the areas that several
// checks or clusters have in common.
func (d *Diagnosis) sortAndDeduplicate() {
	slices.SortFunc(d.Checked, func(a, b finding.Area) int {
		return cmp.Compare(slices.Index(areas, a), slices.Index(areas, b))
	})
	d.Checked = slices.Compact(d.Checked)

	slices.SortFunc(d.NotChecked, func(a, b finding.Skipped) int {
		return cmp.Or(cmp.Compare(a.What, b.What), cmp.Compare(a.Because, b.Because))
	})
}

// add merges the report about one cluster into d.
func (d *Diagnosis) add(cluster *collect.Cluster, report *check.Report) {
	d.Checked = append(d.Checked, report.Checked...)
	d.Unqueried = d.Unqueried || isUnqueried(cluster)
	d.lacksAccess = d.lacksAccess || slices.ContainsFunc(cluster.Quorums, isLimitedToPods)
	d.NeedsSecondLook = d.NeedsSecondLook || report.NeedsSecondLook
	for _, hazard := range report.Hazards {
		d.hazardRules = append(d.hazardRules, hazard.Rule)
	}

	for _, f := range report.Findings {
		f.Cluster = cmp.Or(f.Cluster, cluster.Name)
		if !slices.ContainsFunc(d.Findings, f.Duplicates) {
			d.Findings = append(d.Findings, f)
		}
	}

	notChecked := slices.Clone(report.NotChecked)
	for _, input := range cluster.UnusableInputs {
		skipped := input.Reason.Skipped(input.Name)
		skipped.IsInput = true
		notChecked = append(notChecked, skipped)
	}
	for _, skipped := range notChecked {
		skipped.Because = strings.ReplaceAll(skipped.Because, "\n", "; ")
		d.NotChecked = finding.AppendSkipped(d.NotChecked, skipped)
	}
}

// addNoContact limits the verdict if no broker of a cluster has answered. noContact may be nil.
func (d *Diagnosis) addNoContact(noContact *nodestate.NoContact) {
	switch {
	case noContact.PreventsVerdict():
		d.Unqueried = true
	case noContact != nil:
		d.Caveat = nodestate.NoContactCaveat
	}
}

// needsQuery reports whether the user has asked about a running cluster, and not only about files
// or pods.
func needsQuery(cluster *collect.Cluster) bool {
	return len(sliceutil.Reject(cluster.Quorums, isLimitedToPods)) > 0 ||
		slices.ContainsFunc(cluster.Nodes, (*collect.Node).RunsOnHost)
}

// isLimitedToPods reports whether a query of a k8s:// address has failed because kraftctl lacks the
// credentials or the permission for Kafka. Many users have access only to Kubernetes.
func isLimitedToPods(query *collect.QuorumQuery) bool {
	cause := query.Status.Reason.Cause
	return query.IsForwarded && (cause == collect.ClientSettings || cause == collect.LoginRefused)
}

// isUnqueried reports whether a cluster needs a query, but its quorum or some of its partitions could
// not be checked on current data.
func isUnqueried(cluster *collect.Cluster) bool {
	leader := cluster.LeaderQuery()
	if leader == nil {
		return needsQuery(cluster)
	}
	lacksMetadata := leader.MetadataFailure != nil && !cluster.LiveMetadata.Known()
	return lacksMetadata || len(cluster.BrokerView.Doubts()) > 0
}
