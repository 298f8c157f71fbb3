package health

import (
	"fmt"
	"maps"
	"slices"

	"github.com/kraftctl/kraftctl/check"
	"github.com/kraftctl/kraftctl/check/impact"
	"github.com/kraftctl/kraftctl/collect/facts"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/image"
)

var staticLimitsCheck = &check.Check{
	Subject:  "the limits of the running brokers",
	Rules:    []*finding.Rule{blockingValue},
	Optional: facts.KindStoredMetadata,
	Needs:    facts.KindRemoteConfigs,
	Wants:    facts.KindRunningConfig | facts.KindLiveMetadata | facts.KindLeader,
	Cluster:  checkStaticLimits,
}

func checkStaticLimits(p *check.Pass) {
	for _, f := range findStaticLimits(p) {
		p.Report(f)
	}
}

// findStaticLimits returns the values in the brokers' files that checkLimits would report
// as dynamic configs. It has one finding for each key.
func findStaticLimits(p *check.Pass) []finding.Finding {
	var findings []finding.Finding
	configs := runningConfigs(p)
	_, clusterPlace := p.ObservedMetadata()

	reported := map[string]bool{}
	for _, id := range slices.Sorted(maps.Keys(configs)) {
		for _, key := range slices.Sorted(maps.Keys(configs[id].Value)) {
			running := configs[id].Value[key]
			isFromFile := running.File != nil && !running.Dynamic && sameValue(running.File, running.Value)
			if !isFromFile || reported[key] {
				continue
			}

			f := assessLimit(storedValue{owner: fmt.Sprintf("broker %d", id), key: key, value: *running.File})
			if f == nil {
				continue
			}
			f.Place = p.PlaceOfNode(id, clusterPlace, key)
			f.Key = key
			f.Fix = finding.Fixf("Increase %s in the configuration files of the brokers, and restart them.", key).
				Does(finding.Restart())
			findings = append(findings, *f)
			reported[key] = true
		}
	}
	if f := findMinISRAboveReplicas(p); f != nil {
		findings = append(findings, *f)
	}
	return findings
}

// findMinISRAboveReplicas is like [assessMinISR], for the topics that inherit the value of the brokers.
// It returns a finding about the first of them by name, or nil.
func findMinISRAboveReplicas(p *check.Pass) *finding.Finding {
	metadata, place := p.ObservedMetadata()
	view := p.Cluster.BrokerView
	mayHaveOwnValues := view != nil && view.TopicConfigsFailure != nil
	if metadata == nil || mayHaveOwnValues || !hasBrokerBeforeKafka37(p, metadata) {
		return nil
	}

	// The partition's leader applies the value, and only a value that all brokers share is certain.
	values := slices.Compact(runningValues(p, impact.MinISR))
	if len(values) != 1 {
		return nil
	}
	for _, name := range slices.Sorted(slices.Values(metadata.Topics.Names())) {
		_, hasOwnValue := metadata.Configs[image.Resource{Type: image.TopicConfig, Name: name}][impact.MinISR]
		if hasOwnValue {
			continue
		}
		inherited := storedValue{owner: "topic " + name, key: impact.MinISR, value: values[0]}
		if f := assessMinISR(inherited, metadata.Topics.ByName(name)); f != nil {
			f.Place = place
			f.Key = impact.MinISR
			f.Fix = finding.Fixf("The topic inherits %s from the brokers. Lower that value, or add replicas to "+
				"the topic.", impact.MinISR)
			return f
		}
	}
	return nil
}
