package health

import (
	"time"

	"github.com/kraftctl/kraftctl/cluster/check"
)

// clusterTime returns the current time by the active controller's clock. It returns this machine's
// time if no active controller has answered.
func clusterTime(p *check.Pass) time.Time {
	leader := p.Cluster.LeaderQuery()
	if leader == nil {
		return p.Cluster.Time
	}
	return p.Cluster.Time.Add(time.Duration(leader.ClockOffsetMillis) * time.Millisecond)
}
