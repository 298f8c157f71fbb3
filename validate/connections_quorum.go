package validate

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
)

// This file answers one question, for the linter and for the checks before a start: does each
// node find its quorum?
//
// Kafka does not merge the two lists of controllers. If controller.quorum.bootstrap.servers is
// set, a node looks for the leader only there (KafkaRaftClient.initialize). In a static quorum, a
// broker also registers through controller.quorum.voters. Each list must therefore be right by itself.

// A QuorumListFault is a finding about one list of controllers in a node's configuration. It has
// a key, but no place.
type QuorumListFault struct {
	finding.Finding
	Node *config.Node

	// LeadsNowhere is true if the list certainly has no address of a controller.
	LeadsNowhere bool
}

// CheckQuorumLists compares the voters and the bootstrap servers of each node with the listeners
// of the controllers. The nodes must belong to one cluster. Of the options, only Partial applies.
func CheckQuorumLists(configs []*config.Node, opts Options) []QuorumListFault {
	if len(configs) == 0 {
		return nil
	}

	c := &cluster{}
	for _, settings := range configs {
		n := &node{Node: settings, src: &Source{Path: settings.File}, props: settings.Props}
		n.parseIdentity()
		n.parseAddresses()
		c.nodes = append(c.nodes, n)
	}
	c.survey(opts)

	var faults []QuorumListFault
	for _, m := range c.topology().compareQuorumLists(nil) {
		fault := QuorumListFault{Finding: m.finding(), Node: m.at.node.Node, LeadsNowhere: m.leadsNowhere}
		faults = append(faults, fault)
	}
	return faults
}

// A quorumList is the voters or the bootstrap servers of one node.
type quorumList struct {
	from    *client
	key     string
	entries []config.Voter
}

// quorumLists returns the lists that the client's node sets.
func (c *client) quorumLists() []quorumList {
	var lists []quorumList
	if len(c.node.bootstrap) > 0 {
		list := quorumList{from: c, key: bootstrapKey}
		for _, address := range c.node.bootstrap {
			entry := config.Voter{ID: config.AnyVoterID, HostPort: address}
			if !slices.Contains(list.entries, entry) {
				list.entries = append(list.entries, entry)
			}
		}
		lists = append(lists, list)
	}
	if len(c.voters) > 0 {
		lists = append(lists, quorumList{from: c, key: votersKey, entries: c.voters})
	}
	return lists
}

// mismatch returns an uncertain mismatch at the first entry of the list.
func (l quorumList) mismatch(format string, args ...any) *mismatch {
	rule := BootstrapEndpointMismatch
	if l.key == votersKey {
		rule = VoterEndpointMismatch
	}
	return &mismatch{
		rule: rule, at: &l.from.end, key: l.key, voter: l.entries[0],
		message: fmt.Sprintf(format, args...),
	}
}

// A quorumSearch compares lists with the controllers of a topology.
type quorumSearch struct {
	*topology
	controllers []*node
	listeners   []*server // the controller listeners whose addresses are known
	isSpread    bool      // see [topology.spansMachines]
}

// compareQuorumLists returns at most one mismatch for each list. It skips a voter list that one of
// the earlier mismatches is about, because those name the wrong entry.
func (t *topology) compareQuorumLists(earlier []mismatch) []mismatch {
	search := quorumSearch{topology: t, isSpread: t.spansMachines()}
	for _, s := range t.servers {
		if s.servesQuorum() && s.node != nil && isPort(s.advertised.Port) {
			search.listeners = append(search.listeners, s)
		}
	}

	clients := sliceutil.Filter(t.clients, (*client).servesQuorum)
	for _, c := range clients {
		if c.node.controller {
			search.controllers = append(search.controllers, c.node)
		}
	}

	hasWrongVoter := map[*node]bool{}
	for _, m := range earlier {
		if m.key == votersKey {
			hasWrongVoter[m.at.node] = true
		}
	}

	var mismatches []mismatch
	for _, c := range clients {
		for _, list := range c.quorumLists() {
			if list.key == votersKey && hasWrongVoter[c.node] {
				continue
			}
			if m := search.compareList(list); m != nil {
				mismatches = append(mismatches, *m)
			}
		}
	}
	return mismatches
}

// compareList returns the most serious fault of a list, or nil.
func (q *quorumSearch) compareList(list quorumList) *mismatch {
	m := q.findLoopbackList(list)
	if m == nil && !q.isPartial && len(q.listeners) > 0 {
		m = cmp.Or(q.findUnusedAddresses(list), q.findForeignHosts(list), q.findSingleServer(list))
	}
	if m == nil {
		return nil
	}

	// A voter gets the other voters from its voter list or its metadata log, so only a controller
	// that has yet to join depends on the bootstrap servers (seen on 4.4.0).
	n := list.from.node
	m.isCertain = m.leadsNowhere && !n.controller
	if n.controller && list.key == bootstrapKey {
		m.why = "A voter does not need the bootstrap servers, but a controller that is not a voter yet " +
			"finds the leader only through them."
	}

	m.fix = q.adviseList(list)
	if len(q.listeners) > 0 && m.other.node == nil {
		example := q.listeners[0]
		m.other = reference{example.node, example.advertisedKey, "a controller's address is set here"}
	}
	return m
}

// findLoopbackList finds a list that has only loopback addresses, as in Kafka's sample files,
// although the nodes run on several machines.
func (q *quorumSearch) findLoopbackList(list quorumList) *mismatch {
	n := list.from.node
	isRemote := func(entry config.Voter) bool { return !isLoopback(entry.Host) }
	if !q.isSpread || slices.ContainsFunc(list.entries, isRemote) {
		return nil
	}
	if n.controller && (list.key == votersKey || len(q.controllers) == 1) {
		return nil // the address is that of the node itself
	}

	local := q.localListeners(list)
	sharesOnlyController := len(q.controllers) == 1 && len(local) > 0 && len(n.hosts()) > 0
	if sharesOnlyController {
		return nil
	}

	m := list.mismatch("%s has only loopback addresses, such as %s", list.key, list.entries[0].HostPort)
	m.evidence = "the addresses in the files show that the nodes run on several machines"
	m.leadsNowhere = len(local) == 0 && !q.mayHaveUnseenLocalController(n)
	m.why = "The broker will look for the controllers only on its own machine, and will not start."
	if !m.leadsNowhere {
		m.why = "The broker will find the leader only while a controller runs on the broker's own machine."
	}
	return m
}

// localListeners returns the controller listeners that the loopback addresses of a list may lead to.
func (q *quorumSearch) localListeners(list quorumList) []*server {
	n := list.from.node
	var local []*server
	for _, s := range q.listeners {
		hosts := s.node.hosts()
		if isNamed(s.listed.Host) {
			hosts = append(hosts, s.listed.Host)
		}

		mayShareMachine := len(hosts) == 0 || slices.ContainsFunc(hosts, n.mayRunOn)
		hasPort := slices.ContainsFunc(list.entries, func(entry config.Voter) bool { return s.acceptsPort(entry.Port) })

		// The name of a machine may resolve to a loopback address on that machine.
		acceptsLoopback := !isIP(s.bound.Host) || !isNamed(s.bound.Host)
		if mayShareMachine && hasPort && acceptsLoopback {
			local = append(local, s)
		}
	}
	return local
}

// mayHaveUnseenLocalController reports whether a controller whose listeners are not in the files may
// run on the machine of n.
func (q *quorumSearch) mayHaveUnseenLocalController(n *node) bool {
	hasAllListeners := len(q.listeners) > 0 && len(q.listeners) >= len(q.controllers)
	if hasAllListeners && !q.isPartial {
		return false
	}
	return len(n.voters) == 0 || slices.ContainsFunc(n.voters, func(v config.Voter) bool {
		return isLoopback(v.Host) || n.mayRunOn(v.Host)
	})
}

// findUnusedAddresses finds the bootstrap servers at which certainly no controller listens. The
// entries of a voter list have IDs, so compareRoutes compares each with its own controller.
func (q *quorumSearch) findUnusedAddresses(list quorumList) *mismatch {
	if list.key != bootstrapKey {
		return nil
	}

	var unused []config.HostPort
	for _, entry := range list.entries {
		if q.isUnused(entry.HostPort) {
			unused = append(unused, entry.HostPort)
		}
	}
	if len(unused) == 0 {
		return nil
	}

	m := list.mismatch("no controller of this cluster listens on %s", text.JoinFirstTen(text.Strings(unused)))
	m.voter.HostPort = unused[0]
	m.leadsNowhere = len(unused) == len(list.entries)
	if m.leadsNowhere {
		m.why = "The node looks for the leader only at the bootstrap servers, so it will not join the cluster."
	}
	return m
}

// isUnused reports whether no controller can be at an address.
func (q *quorumSearch) isUnused(address config.HostPort) bool {
	if !isPort(address.Port) || config.IsWildcard(address.Host) {
		return false // reported by port-out-of-range or voter-unroutable
	}

	hasPort := false
	for _, s := range q.listeners {
		if address == s.listed || s.isAt(address) {
			return false
		}
		hasPort = hasPort || s.acceptsPort(address.Port)
	}

	// An unknown host with a controller's port may be an alias of that controller.
	_, isClusterHost := q.hostOwners[address.Host]
	return isClusterHost || q.neighbours[address.Host] != nil || !hasPort
}

// isAt reports whether the listeners of the server's node show that an address leads to the server.
func (s *server) isAt(address config.HostPort) bool {
	if !s.acceptsPort(address.Port) {
		return false
	}
	if address.Host == s.advertised.Host || address.Host == s.bound.Host {
		return true
	}
	return !isNamed(s.bound.Host) && slices.Contains(s.node.hosts(), address.Host)
}

// findForeignHosts finds a list that has none of the controllers' hosts, such as the list of another
// environment. The hosts may still be aliases.
func (q *quorumSearch) findForeignHosts(list quorumList) *mismatch {
	if !list.from.node.isPropertiesFile() {
		return nil // a container has several names, which checkVoterUnreachable follows
	}

	var hosts []string
	for _, entry := range list.entries {
		isMalformed := strings.Contains(entry.Host, "@") // Kafka rejects a voter's ID in a bootstrap server
		if isMalformed || !isNamed(entry.Host) || q.mayBeControllerHost(entry.Host) {
			return nil
		}
		hosts = append(hosts, entry.Host)
	}

	// One name or virtual IP address often stands for all controllers.
	hosts = sortedSet(hosts)
	if len(hosts) == 1 && (len(q.controllers) > 1 || !isIP(hosts[0])) {
		return nil
	}

	m := list.mismatch("none of the hosts in %s matches a controller listener", list.key)
	m.evidence = fmt.Sprintf("the list has %s, but the controller in %s uses %s",
		hosts[0], q.listeners[0].name(), q.listeners[0].ownHost())
	m.why = "Unless these hosts lead to the controllers, the node will not join this cluster."
	return m
}

// mayBeControllerHost reports whether the listeners of some controller do not rule out a host.
func (q *quorumSearch) mayBeControllerHost(host string) bool {
	if len(q.listeners) < len(q.controllers) {
		return true
	}
	return slices.ContainsFunc(q.listeners, func(s *server) bool { return s.ownHost() == "" || s.node.mayRunOn(host) })
}

// ownHost returns the host that the server advertises or binds to, or "" if neither names a machine.
func (s *server) ownHost() string {
	host, _ := sliceutil.Find([]string{s.advertised.Host, s.bound.Host}, isNamed)
	return host
}

// findSingleServer finds a broker whose only bootstrap server is one of several controllers. If that
// controller stops while it leads, the broker never finds the next leader (seen on 3.9.2 and 4.4.0).
func (q *quorumSearch) findSingleServer(list quorumList) *mismatch {
	isSingle := list.key == bootstrapKey && len(list.entries) == 1
	if !isSingle || list.from.node.controller || len(q.controllers) < 2 {
		return nil
	}

	address := list.entries[0].HostPort
	var reached []*server
	for _, s := range q.listeners {
		isShortName := s.acceptsPort(address.Port) && strings.HasPrefix(s.ownHost(), address.Host+".")
		isLocal := q.isLocal && s.acceptsPort(address.Port)
		if address == s.listed || s.isAt(address) || isShortName || isLocal {
			reached = append(reached, s)
		}
	}
	if len(reached) != 1 {
		return nil
	}

	m := list.mismatch("%s lists only 1 of the %d controllers", bootstrapKey, len(q.controllers))
	m.why = fmt.Sprintf("While the controller at %s is down, the broker will not find a new leader.", address)
	m.other = reference{reached[0].node, reached[0].advertisedKey, "the only controller in the list"}
	return m
}

// adviseList returns the fix for a list. It names the addresses if the files have all of them.
func (q *quorumSearch) adviseList(list quorumList) string {
	n := list.from.node
	isDynamic := func(s *server) bool { return !s.isStatic }
	if list.key == bootstrapKey && len(n.voters) > 0 && !slices.ContainsFunc(q.listeners, isDynamic) {
		if len(q.listeners) == 0 {
			return fmt.Sprintf("Set %s to the addresses in %s.", bootstrapKey, votersKey)
		}
		return fmt.Sprintf("Remove %s, because a static quorum needs only %s.", bootstrapKey, votersKey)
	}

	var entries []string
	for _, s := range q.listeners {
		address := config.HostPort{Host: s.ownHost(), Port: s.advertised.Port}
		if q.isLocal && address.Host == "" {
			// A listener that is bound to 127.0.0.2 does not accept connections to localhost.
			address.Host = "localhost"
			if isLoopback(s.bound.Host) {
				address.Host = s.bound.Host
			}
		}
		if s.channel != list.from.channel || address.Host == "" {
			continue
		}

		if list.key == bootstrapKey {
			entries = append(entries, address.String())
		} else if _, isListed := n.voter(s.id); isListed {
			entries = append(entries, fmt.Sprintf("%d@%s", s.id, address))
		}
	}

	wanted := len(q.controllers)
	if list.key == votersKey {
		wanted = len(list.entries) // the fix must not change the set of voters
	}
	if q.isPartial || wanted == 0 || len(sortedSet(entries)) != wanted || !n.isPropertiesFile() {
		return fmt.Sprintf("In %s, use the host and port at which this node reaches each controller.", list.key)
	}
	return fmt.Sprintf("Set %s=%s.", list.key, strings.Join(entries, ","))
}
