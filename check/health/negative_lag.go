package health

import (
	"slices"

	"github.com/kraftctl/kraftctl/check"
	"github.com/kraftctl/kraftctl/check/disks"
	"github.com/kraftctl/kraftctl/collect/facts"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/remote"
)

var negativeLag = finding.Register(finding.Rule{
	Slug:     "negative-lag",
	Severity: finding.Warning,
	Impact:   finding.Degraded,
	What: "A consumer group has committed an offset beyond the end of a partition, as after a recovery or an " +
		"unclean election that lost records. Share groups are not checked.",
	Why: "Once producers have written past the committed offset, many clients resume there, and skip the new " +
		"records before it without an error.",
	Fix: "Pause the producers, and reset the group to the offset at which the partition continued.",
})

var negativeLagCheck = &check.Check{
	Subject:  "the offsets of consumer groups",
	Rules:    []*finding.Rule{negativeLag},
	Needs:    facts.KindBrokerProbes | facts.KindLiveMetadata,
	Optional: facts.KindStoredMetadata | facts.KindLeader,
	Cluster:  checkNegativeLag,
}

// maxListedGroupOffsets keeps the finding within one screen.
const maxListedGroupOffsets = 3

// checkNegativeLag reports the groups whose offsets are beyond the end of a partition.
func checkNegativeLag(p *check.Pass) {
	var ahead []remote.GroupOffset
	incomplete := brokerSkips{}
	for _, probe := range p.Cluster.BrokerProbes {
		ahead = append(ahead, probe.GroupsAhead...)
		if probe.GroupsFailure != nil {
			incomplete[probe.NodeID] = probe.GroupsFailure
		}
	}
	incomplete.record(p, "the offsets of consumer groups")
	if len(ahead) == 0 {
		return
	}

	slices.SortFunc(ahead, remote.GroupOffset.Compare)
	groups := slices.Compact(sliceutil.Map(ahead, func(g remote.GroupOffset) string { return g.Group }))
	listed := ahead[:min(maxListedGroupOffsets, len(ahead))]

	_, source := p.ObservedMetadata()
	f := negativeLag.At(source, "%s beyond the end of a partition (negative lag)",
		text.CountWithVerb("consumer group", len(groups)))
	for _, offset := range listed {
		f = f.WithEvidence(disks.DescribeGroupAhead(offset))
		f.AddTopics(offset.Topic)
	}

	connection := disks.BrokerConnection(p.Cluster.LiveMetadata.Value.Image)
	f.Fix = finding.Fixf("Pause the producers. If they have written since the loss, replace each offset below with " +
		"the offset of their first new record.").
		Then(disks.ResetGroups(listed, connection)).See("clients-after-recovery")
	if more := len(ahead) - len(listed); more > 0 {
		f.Fix = f.Thenf("Find the remaining %s with a negative lag, and reset each one.", text.Count(more, "offset")).
			Run(connection.DescribeGroups())
	}
	p.Report(f)
}
