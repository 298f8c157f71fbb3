package health

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/cluster/check"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/validate/rules"
)

var controllerAddressUnusable = finding.Register(finding.Rule{
	Slug:     "controller-address-unusable",
	Severity: finding.Error,
	What: "The voter set lists a controller at another node's address, or at a loopback address although the " +
		"cluster runs on several machines.",
	Why: "Other nodes cannot reach such a controller when it becomes the leader. Running brokers are then fenced, " +
		"and elections can fail.",
	Fix: "Correct the controller listener in advertised.listeners, and restart the controller.",
})

// replicationRules report settings with which a broker becomes ready, but cannot replicate.
var replicationRules = []*finding.Rule{
	&rules.SecurityProtocolDiffers.Rule,
	&rules.InterBrokerListenerDiffers.Rule,
	&rules.AdvertisedLocalhost.Rule,
}

var registeredEndpointsCheck = &check.Check{
	Subject:  "the endpoints in the metadata",
	Rules:    []*finding.Rule{controllerAddressUnusable},
	Metadata: check.ObservedMetadata,
	Cluster:  checkRegisteredEndpoints,
}

// endpointFaults compares the endpoints in the metadata, as validate compares those in files.
func endpointFaults(p *check.Pass) []rules.EndpointFault {
	metadata, _ := p.ObservedMetadata()
	if metadata == nil || p.Cluster.BrokerView != nil {
		return nil // a broker's view has only the listener that checkAdvertisedAddresses connects to
	}

	var interBroker string
	if n, found := sliceutil.Find(check.Configured(p.GivenNodes), (*check.Node).IsBroker); found {
		interBroker = n.InterBrokerListenerName
	}
	return rules.CompareEndpoints(metadata, interBroker)
}

// checkRegisteredEndpoints reports the [endpointFaults].
func checkRegisteredEndpoints(p *check.Pass) {
	_, source := p.ObservedMetadata()

	var ofControllers []finding.Finding
	for _, fault := range endpointFaults(p) {
		f := fault.Finding
		if fault.IsController {
			ofControllers = append(ofControllers, f)
			continue
		}

		// The files and the attempts to connect give more precise findings.
		isPredicted := slices.ContainsFunc(p.Predictions(), func(other finding.Finding) bool {
			return other.Rule == f.Rule && other.Severity >= f.Severity
		})
		isShared := check.HasRule(f, &rules.AdvertisedCollision.Rule) && hasAddressFault(p, sharedAddress)
		isUnreachable := check.HasRule(f, advertisingRules...) && hasAddressFault(p, wrongAddress)
		if !isPredicted && !isShared && !isUnreachable {
			f.Place = source
			f.Message = fmt.Sprintf("broker %d: %s", *f.NodeID, f.Message)
			f.Fix = f.Fix.Then(restartFix("broker", *f.NodeID))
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

	f := controllerAddressUnusable.At(source, "the voter set has an unusable address for %s", controllers)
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
