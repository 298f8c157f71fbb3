// This file checks the settings that brokers report with DescribeConfigs, in place of their files.

package settings

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/advice"
	"github.com/kraftctl/kraftctl/diagnose/check/infer"
	"github.com/kraftctl/kraftctl/inspect/zkmigration"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/coordinator"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate"
	"github.com/kraftctl/kraftctl/validate/find"
	"github.com/kraftctl/kraftctl/validate/rules"
)

const (
	offsetsSegmentKey = "offsets.topic.segment.bytes"
	authorizerKey     = "authorizer.class.name"
)

// ReportedSettingsCheck runs the linter on the settings of the brokers whose files were not passed.
// Those brokers are running, so a finding counts only if the cluster shows its effect.
var ReportedSettingsCheck = &check.Check{
	Subject: "the settings of the running brokers",
	Needs:   facts.KindRemoteConfigs,
	Cluster: checkReportedSettings,
}

func checkReportedSettings(p *check.Pass) {
	listRequestPlugins(p)

	metadata, place := p.ObservedMetadata()
	if metadata == nil {
		return
	}

	var sources []find.Source
	idByPath := map[string]int32{}
	secretsByPath := map[string][]string{}
	for _, id := range sliceutil.SortedKeys(p.Cluster.RemoteConfigs) {
		if running := p.Cluster.RemoteConfigs[id]; running.Known() {
			source := find.Source{Path: fmt.Sprintf("broker %d", id)}
			source.Text, secretsByPath[source.Path] = kafka.AsProperties(running.Value)
			idByPath[source.Path] = id
			sources = append(sources, source)
		}
	}
	if len(sources) == 0 {
		return
	}

	report := validate.Check(sources, validate.Options{
		// The version on this machine does not show which version the brokers run.
		Release:    release.OldestSupporting(metadata.Features[release.MetadataVersionFeature]).Known(),
		Reading:    func(path string) config.Options { return config.Options{Unknown: secretsByPath[path]} },
		OneCluster: true,
		Partial:    true,

		DescribesDeployed: true,
	})

	// The files and the registrations of the brokers give more precise findings.
	registered := infer.EndpointFaults(p)
	for _, linted := range report.Findings {
		id := idByPath[linted.File]
		rule, _ := rules.Lookup(linted.Rule)
		isRegistered := slices.ContainsFunc(registered, func(fault rules.EndpointFault) bool {
			return !fault.IsController && fault.Finding.Rule == linted.Rule
		})
		if !showsEffect(p, linted, id) || p.Predicts(&rule.Rule) || isRegistered {
			continue
		}

		f := rule.Finding(place, "broker %d: %s", id, linted.Message) // without the lines of the generated file
		f.Severity = linted.Severity
		f.NodeID = &id
		f.Key = linted.Key
		f.Why = linted.Why
		f.Fix = linted.Fix.Then(advice.RestartFix("broker", id))
		p.Report(f)
	}
}

// showsEffect reports whether the cluster has the symptom that a finding of the linter about a broker predicts.
func showsEffect(p *check.Pass, f finding.Finding, broker int32) bool {
	switch {
	case check.HasRule(f, &rules.SecurityProtocolDiffers.Rule, &rules.InterBrokerListenerDiffers.Rule,
		&rules.SASLMechanismDiffers.Rule):
		return f.Severity == finding.Error && hasLaggingReplica(p, broker)
	case check.HasRule(f, &rules.InternalTopicSegmentTooSmall.Rule):
		return f.Key == offsetsSegmentKey && infer.LacksTopic(p, coordinator.OffsetsTopic)
	default:
		return false
	}
}

// requestPlugins are the settings that name a class which can deny or delay any request.
var requestPlugins = []struct {
	key, noun, effect string
	builtIn           []string
}{
	{
		key: authorizerKey, noun: "authorizer", effect: "denies",
		builtIn: []string{zkmigration.KRaftAuthorizer, zkmigration.ZooKeeperAuthorizer},
	},
	{key: "client.quota.callback.class", noun: "quota callback", effect: "throttles"},
}

// listRequestPlugins lists the custom classes of the running brokers as not checked.
func listRequestPlugins(p *check.Pass) {
	for _, plugin := range requestPlugins {
		classes := infer.RunningValues(p, plugin.key)
		slices.Sort(classes)
		for _, class := range slices.Compact(classes) {
			if class != "" && !slices.Contains(plugin.builtIn, class) {
				p.Skip("the custom "+plugin.noun+" "+class,
					"kraftctl cannot determine which clients the class in "+plugin.key+" "+plugin.effect)
			}
		}
	}
}
