package connections

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/advice"
	"github.com/kraftctl/kraftctl/diagnose/check/clusterrules"
	"github.com/kraftctl/kraftctl/diagnose/check/infer"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/validate/rules"
)

// RegisteredEndpointsCheck reports the [infer.EndpointFaults].
var RegisteredEndpointsCheck = &check.Check{
	Subject:  "the endpoints in the metadata",
	Rules:    []*finding.Rule{clusterrules.ControllerAddressUnusable},
	Metadata: check.ObservedMetadata,
	Cluster:  checkRegisteredEndpoints,
}

func checkRegisteredEndpoints(p *check.Pass) {
	_, source := p.ObservedMetadata()

	var ofControllers []finding.Finding
	for _, fault := range infer.EndpointFaults(p) {
		f := fault.Finding
		if fault.IsController {
			ofControllers = append(ofControllers, f)
			continue
		}

		// The files and the attempts to connect give more precise findings.
		isPredicted := slices.ContainsFunc(p.Predictions(), func(other finding.Finding) bool {
			return other.Rule == f.Rule && other.Severity >= f.Severity
		})
		isShared := check.HasRule(f, &rules.AdvertisedCollision.Rule) && infer.HasAddressFault(p, infer.SharedAddress)
		isUnreachable := check.HasRule(f, clusterrules.AdvertisingRules...) &&
			infer.HasAddressFault(p, infer.WrongAddress)
		if !isPredicted && !isShared && !isUnreachable {
			f.Place = source
			f.Message = fmt.Sprintf("broker %d: %s", *f.NodeID, f.Message)
			f.Fix = f.Fix.Then(advice.RestartFix("broker", *f.NodeID))
			p.Report(f)
		}
	}

	if len(ofControllers) > 0 {
		p.Report(unusableControllersFinding(source, ofControllers))
	}
}

// unusableControllersFinding combines the faults of the controllers' endpoints.
func unusableControllersFinding(source finding.Place, faults []finding.Finding) finding.Finding {
	ids := sliceutil.Map(faults, func(f finding.Finding) int32 { return *f.NodeID })
	slices.Sort(ids)
	controllers := text.Nodes("controller", ids)

	f := clusterrules.ControllerAddressUnusable.At(source, "the voter set has an unusable address for %s", controllers)
	f.Severity = finding.Warning
	for _, fault := range faults {
		f.Severity = max(f.Severity, fault.Severity)
		f = f.WithEvidence(fmt.Sprintf("node %d: %s", *fault.NodeID, fault.Message))
	}
	f.Fix = finding.Advice(
		"In advertised.listeners, give each controller its own address that other machines can reach.",
		"Restart the controllers that you changed, one at a time.").Does(finding.Restart(ids...))
	return f
}
