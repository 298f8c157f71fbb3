// This file keeps a firewall in front of the controllers from delaying a command. Most operators can
// reach only the brokers, and a firewall usually drops the packets, so that an attempt to connect
// takes the whole timeout.

package quorum

import "github.com/kraftctl/kraftctl/access/kafka"

// FirewalledControllers returns the addresses of the voters if s came through a broker, and the
// leader does not promptly accept or refuse a connection. Otherwise, it returns nil.
func FirewalledControllers(c *kafka.Cluster, s *Status) []string {
	leader := s.Voter(s.LeaderID)
	if !c.IsKRaftBroker(s.Answered) || leader == nil || len(leader.Servers()) == 0 {
		return nil
	}

	for _, server := range leader.Servers() {
		c.NoteController(server)
	}
	if !c.IgnoresConnections(leader.Servers()) {
		return nil
	}
	return voterServers(s)
}
