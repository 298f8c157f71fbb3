package health

import (
	"fmt"
	"maps"
	"slices"

	"github.com/kraftctl/kraftctl/check"
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/finding"
)

var staticLimitsCheck = &check.Check{
	Subject:  "the limits of the running brokers",
	Rules:    []*finding.Rule{blockingValue},
	Optional: collect.KindStoredMetadata,
	Needs:    collect.KindRemoteConfigs,
	Wants:    collect.KindRunningConfig | collect.KindLiveMetadata | collect.KindLeader,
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
	return findings
}
