package health

import (
	"time"

	"github.com/kraftctl/kraftctl/check"
	"github.com/kraftctl/kraftctl/collect/facts"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/remote"
)

var clockSkew = finding.Register(finding.Rule{
	Slug:     "clock-skew",
	Severity: finding.Warning,
	What: "The active controller's clock differs by more than 30 seconds from the clock of the machine that runs " +
		"kraftctl.",
	Why: "One of the clocks is wrong. On a Kafka node, a wrong clock affects time-based retention and the validity " +
		"of TLS certificates and authentication tokens.",
	Fix: "Enable time synchronization on the machine whose clock is wrong, for example with timedatectl.",
})

var clockCheck = &check.Check{
	Subject: "the clocks",
	Rules:   []*finding.Rule{clockSkew},
	Needs:   facts.KindLeader,
	Cluster: checkClock,
}

// tolerableClockSkew is the largest clock difference that is not reported.
const tolerableClockSkew = 30 * time.Second

// clockOffset returns how far the active controller's clock is ahead of this machine's. It
// returns 0 if no active controller has answered.
func clockOffset(p *check.Pass) time.Duration {
	if leader := p.Cluster.LeaderQuery(); leader != nil {
		return time.Duration(leader.ClockOffsetMillis) * time.Millisecond
	}
	return 0
}

// clusterTime returns the current time by the active controller's clock.
func clusterTime(p *check.Pass) time.Time {
	return p.Cluster.Time.Add(clockOffset(p))
}

// checkClock compares the active controller's clock with this machine's.
func checkClock(p *check.Pass) {
	offset := clockOffset(p)
	if offset.Abs() <= tolerableClockSkew {
		return
	}

	leader := p.Cluster.LeaderQuery()
	place := finding.Place{File: remote.Scheme + leader.Status.Value.Answered}
	if leader.IsForwarded {
		// The address that answered is only the local end of a port-forward.
		place.File = leader.Address
	}

	direction := "ahead of"
	if offset < 0 {
		direction = "behind"
	}
	f := clockSkew.At(place, "the clock of controller %d is %s %s this machine's clock",
		leader.Status.Value.LeaderID, offset.Abs().Round(time.Second), direction)
	f.Fix = finding.Fixf("Enable time synchronization on the machine whose clock is wrong.").
		Run(finding.NewCommand("timedatectl", "set-ntp", "true"))
	p.Report(f)
}
