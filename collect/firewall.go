// This file keeps a firewall in front of the controllers from delaying the verdict on a healthy
// cluster. Most operators can reach only the brokers, and a firewall usually drops the packets, so
// that an attempt to connect takes the whole timeout.

package collect

import (
	"context"
	"slices"
	"time"

	"github.com/kraftctl/kraftctl/kraft/quorum"
	"github.com/kraftctl/kraftctl/kraft/remote"
)

// minConnectTime allows for a name lookup and a TCP handshake at a round trip of 300 ms.
const minConnectTime = 750 * time.Millisecond

// skipSilentControllers waits briefly for a TCP connection to the leader that a broker has named.
// If the attempt is still pending then, it continues in the background, and the route no longer
// connects to any controller. brokerTime is how long the broker took to answer.
func (r *route) skipSilentControllers(connector Connector, brokerTime time.Duration) {
	status := r.Status.Value
	leader := status.Voter(status.LeaderID)
	if status.Answered != r.broker || r.Address == "" || r.IsForwarded || leader == nil {
		return
	}

	accepts := make(chan bool, 1)
	go func() { accepts <- anyAcceptsConnections(connector, leader.Servers()) }()

	select {
	case <-accepts:
	case <-time.After(max(minConnectTime, brokerTime)):
		r.lateAnswer = accepts
		r.options.Skipped = controllerServers(status)
	}
}

func anyAcceptsConnections(connector Connector, servers []string) bool {
	conn, err := connector.Connect(remote.Options{Servers: servers})
	if err != nil {
		return false
	}
	defer conn.Close()

	probe := func(ctx context.Context, server string) (bool, error) { return true, conn.Probe(ctx, server) }
	return remote.First(context.Background(), servers, probe)[0].Err == nil
}

func controllerServers(status *quorum.Status) []string {
	var servers []string
	for _, voter := range status.Voters {
		servers = slices.Concat(servers, voter.Servers())
	}
	return servers
}

// HasSkippedReachableControllers waits for the connection attempts that [Needs.SkipSilentControllers]
// has abandoned, and reports whether one has succeeded. It must be called at most once.
func (r *Result) HasSkippedReachableControllers() bool {
	for _, answer := range r.collector.lateAnswers() {
		if <-answer {
			return true
		}
	}
	return false
}

// lateAnswers returns the distinct values of route.lateAnswer. A broker view can copy a route.
func (c *collector) lateAnswers() []<-chan bool {
	var answers []<-chan bool
	for _, cluster := range c.clusters {
		for _, r := range cluster.routes {
			if r.lateAnswer != nil && !slices.Contains(answers, r.lateAnswer) {
				answers = append(answers, r.lateAnswer)
			}
		}
	}
	return answers
}
