package controllers

import (
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/release"
)

var controllerUnregistered = finding.Register(finding.Rule{
	Slug:     "controller-registration-missing",
	Severity: finding.Warning,
	Impact:   finding.Degraded,
	What: "A controller replicates the metadata log but has not registered, although metadata.version is 3.7 or " +
		"later. A controller may not try again after its first attempt has timed out.",
	Why: "The cluster does not know the controller's endpoints and supported versions. Feature upgrades and " +
		"tools that use --bootstrap-controller can fail.",
	Fix: "Restart the controller.",
})

// ControllersRegisteredCheck reports the working voters that have no registration (KIP-919).
var ControllersRegisteredCheck = &check.Check{
	Subject:  "the registrations of the controllers",
	Rules:    []*finding.Rule{controllerUnregistered},
	Metadata: check.ObservedMetadata,
	Cluster:  checkControllersRegistered,
}

func checkControllersRegistered(p *check.Pass) {
	state, place := p.ObservedMetadata()
	if p.Cluster.BrokerView != nil || !registersControllers(state) {
		return
	}
	for _, id := range workingVoters(p) {
		if state.Controllers[id] != nil || p.SettledMetadata(state).Controllers[id] != nil {
			continue
		}
		f := controllerUnregistered.At(p.PlaceOfNode(id, place),
			"controller %d replicates the metadata log, but has never registered", id)
		f.NodeID = &id
		f.Fix = finding.Fixf("Unless controller %d has just started, restart it.", id).Does(finding.Restart(id))
		p.Report(f)
	}
}

func registersControllers(state *image.Image) bool {
	return state.Features[image.MetadataVersionFeature] >= release.LevelControllers
}

// workingVoters returns the voters that have had the opportunity to register.
func workingVoters(p *check.Pass) []int32 {
	if leader := p.Cluster.LeaderQuery(); leader != nil {
		return leader.Status.Value.CaughtUpVoterIDs()
	}

	// A disk must show that other controllers could register, and that a leader has been active
	// for a while. An idle leader writes this many records in 30 seconds.
	const minRecords = 60
	var ids []int32
	for _, n := range p.AllNodes {
		own := n.Log.State
		isSettled := own.Leader.Offset >= 0 && n.Log.EndOffset-own.Leader.Offset >= minRecords
		if n.IsController() && isSettled && len(own.Controllers) > 0 {
			ids = append(ids, n.NodeID)
		}
	}
	return ids
}
