package settings

import (
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/source/podstatus"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/advice"
	"github.com/kraftctl/kraftctl/diagnose/check/clusterrules"
	"github.com/kraftctl/kraftctl/diagnose/check/infer"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate/deployfile/deployed"
	"github.com/kraftctl/kraftctl/validate/deployfile/strimzi"
	"github.com/kraftctl/kraftctl/validate/rules"
)

// LintCheck reports the results of the linter.
var LintCheck = &check.Check{
	Subject: "configurations",
	Needs:   facts.KindLint,
	Cluster: checkLint,
}

// InternalTopicRules break consumer groups or transactions, but never keep a node from running.
var InternalTopicRules = append([]*finding.Rule{&rules.InternalTopicSegmentTooSmall.Rule},
	clusterrules.TooFewBrokersRules...)

// checkLint reports the errors and warnings of the linter.
func checkLint(p *check.Pass) {
	lint := p.Cluster.Lint.Value
	if len(lint.Files) > 0 {
		p.MarkChecked(check.AreaConfigurations)
	}
	for _, skipped := range lint.NotChecked {
		what := skipped.What
		if skipped.File != "" && skipped.File != what {
			what += " in " + skipped.File
		}
		p.SkipItem(finding.Skipped{What: what, Because: skipped.Because, IsFailure: skipped.IsFailure})
	}

	hasComparedClusterIDs := p.Predicts(&rules.ClusterIDDiffers.Rule)
	for _, f := range lint.Findings {
		isOnDisk := slices.ContainsFunc(p.Cluster.Nodes, func(n *facts.Node) bool { return n.Owns(f.File) })
		if check.HasRule(f, &rules.ClusterIDDiffers.Rule) && hasComparedClusterIDs && isOnDisk {
			continue // the linter only counts the IDs, so it may blame the node that has the data
		}
		if check.HasRule(f, &rules.NotAuthorized.Rule) && knowsACLs(p, f.File) {
			continue // the linter assumes that there are no ACLs
		}
		if cannotExplainOutage(p, f) {
			f.Severity = min(f.Severity, finding.Warning)
		}
		if f.Severity == finding.Error && check.HasRule(f, InternalTopicRules...) {
			f.Impact = finding.Degraded
		}
		if slices.Contains(lint.FromKubernetes, f.File) {
			f.Fix = deployedFix(p.Cluster, f)
		}
		if f.Severity > finding.Info {
			p.Report(attributeLintFinding(p, f))
		}
	}
}

// EphemeralDataRules report that Kafka's data is not on a volume.
var EphemeralDataRules = []string{deployed.DataNotOnVolume, rules.DataInPod.Slug, rules.LogDirInTmp.Slug}

// deployedFix returns the fix for a finding of the linter about an object that was read from Kubernetes.
// The linter's own fix is meant for a manifest that has yet to be applied.
func deployedFix(cluster *facts.Cluster, f finding.Finding) finding.Fix {
	isReady := func(pod *facts.Pod) bool { return pod.State == podstatus.Ready }
	operator := cluster.Strimzi()

	var fix finding.Fix
	if slices.Contains(EphemeralDataRules, f.Rule) && slices.ContainsFunc(cluster.AllPods(), isReady) {
		fix = finding.Forbidf(finding.Action{},
			"Do not change the pod template yet. Any change replaces the running pods and deletes their data.").
			Thenf("Save the data first, for example by mirroring the topics to another cluster.")
	}

	switch {
	case operator == nil || !strings.Contains(f.File, "/configmap/") || f.Fix.IsEmpty():
	case strimzi.DropsKey(f.Key, "", nil):
		fix = fix.Thenf("Make the following change through the listeners, storage or other fields of the Kafka "+
			"and KafkaNodePool resources, because Strimzi generates %s.", f.Key)
	default:
		fix = fix.Thenf("Make the following change in spec.kafka.config of the Kafka resource %s, because Strimzi "+
			"can undo edits elsewhere.", operator.Name)
	}
	return fix.Then(f.Fix)
}

// knowsACLs reports whether other checks can read the ACLs of the node that a file configures.
func knowsACLs(p *check.Pass, file string) bool {
	return p.Cluster.LiveMetadata.Known() || slices.ContainsFunc(p.Cluster.Nodes, func(n *facts.Node) bool {
		return n.Owns(file) && (n.Ready || n.MetadataLog.Known())
	})
}

// cannotExplainOutage reports whether a finding of the linter is about a node that is ready
// despite the finding, or about a setting of a node that concerns only clients.
func cannotExplainOutage(p *check.Pass, f finding.Finding) bool {
	owner, found := sliceutil.Find(p.Cluster.Nodes, func(n *facts.Node) bool { return n.Owns(f.File) })
	if !found {
		return false
	}
	if owner.Ready && check.HasRule(f, replicationRules...) && hasLaggingReplica(p, owner.Settings().NodeID) {
		return false
	}
	return owner.Ready || check.HasRule(f, clusterrules.AdvertisingRules...)
}

// hasLaggingReplica reports whether an unfenced follower is out of sync in one of a broker's partitions.
func hasLaggingReplica(p *check.Pass, broker int32) bool {
	if !p.Cluster.LiveMetadata.Known() {
		return false
	}

	metadata := p.Cluster.LiveMetadata.Value
	for _, partition := range metadata.Topics.Unsettled() {
		for _, id := range partition.Replicas {
			isUnfenced := metadata.Brokers[id] != nil && !metadata.Brokers[id].Fenced
			if isUnfenced && infer.IsLagging(&partition, id) && (id == broker || partition.Leader == broker) {
				return true
			}
		}
	}
	return false
}

// attributeLintFinding makes a finding of the linter point to the dynamic config that
// overrides its key, if there is one. Findings about the text of the file stay unchanged.
func attributeLintFinding(p *check.Pass, f finding.Finding) finding.Finding {
	if rule, ok := rules.Lookup(f.Rule); ok && rule.Textual {
		return f
	}

	for _, n := range check.Configured(p.GivenNodes) {
		if _, isDynamic := n.Effective.Applied[f.Key]; !isDynamic {
			continue
		}
		f.Related = markOverridden(f.Related, n)
		if f.File == n.File {
			f.Fix = f.Fix.Then(advice.ChangeDynamicConfigFix(p, n, f.Key, suggestedValue(n, f)))
			f = advice.AttributeToDynamicConfig(n, f, f.Key)
		}
	}
	return f
}

// markOverridden returns a copy of related in which the entries for a node's file say that
// a dynamic config overrides the value, and no longer point to a line.
func markOverridden(related []finding.Related, n *check.Node) []finding.Related {
	marked := slices.Clone(related)
	for i := range marked {
		if marked[i].File == n.File {
			marked[i].Place = n.Place()
			marked[i].Message += " (overridden by a dynamic config)"
		}
	}
	return marked
}

// suggestedValue returns a value that fixes a finding about a dynamic config, or "".
func suggestedValue(n *check.Node, f finding.Finding) string {
	if strings.HasSuffix(f.Key, "ssl.endpoint.identification.algorithm") {
		return "https"
	}

	// A boolean has only one other value.
	definition := config.Definition(n.Version, f.Key)
	if definition != nil && definition.Type == release.TypeBoolean {
		return strconv.FormatBool(!n.Effective.Node.Bool(f.Key))
	}
	return ""
}

// replicationRules report settings with which a broker becomes ready, but cannot replicate.
var replicationRules = []*finding.Rule{
	&rules.SecurityProtocolDiffers.Rule,
	&rules.InterBrokerListenerDiffers.Rule,
	&rules.AdvertisedLocalhost.Rule,
}
