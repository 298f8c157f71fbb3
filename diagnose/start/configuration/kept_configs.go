package configuration

import (
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/internal/finding"
)

// KeptTopicConfigsCheck is the health check for a broker that has already started with the configs of
// deleted topics. If the names were unused at that time, [RevivedConfigsCheck] had to allow the start.
var KeptTopicConfigsCheck = &check.Check{
	Subject:     "the topic configs",
	Rules:       []*finding.Rule{DeletedConfigReturns},
	Metadata:    check.ObservedMetadata,
	BrokersOnly: true,
	EachNode:    checkKeptTopicConfigs,
}

func checkKeptTopicConfigs(p *check.Pass, n *check.Node) {
	kept := n.Facts.KeptTopicConfigs
	if !kept.Known() {
		if kept.WasRequested() {
			p.SkipUnknown("whether "+n.Title()+" has kept the configs of deleted topics", kept.Reason)
		}
		return
	}

	if f, found := deletedTopicsFinding(p, n, kept.Value); found {
		p.Report(f)
	}
	for _, r := range revivedTopicConfigs(p, n, kept.Value) {
		f := r.Finding
		f.Why = "The broker deletes records that the current settings keep."
		if len(r.shortened) == 0 {
			f.Severity = finding.Warning
			f.Why = "The deleted values are in effect again."
		}
		f.Fix = r.replace(connectionToBroker(n)).Then(r.stepsAfterStart(n))
		p.Report(f)
	}
}
