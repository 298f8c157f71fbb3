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
	"github.com/kraftctl/kraftctl/validate/manifest"
)

// This file compares the listeners, protocols and mechanisms at the two ends of each connection.

// A mismatch is a setting at one end of a connection that does not fit the other end.
type mismatch struct {
	rule      *Rule
	at        *end
	key       string
	voter     config.Voter // the affected entry, if key is votersKey or bootstrapKey
	isCertain bool         // no port forwarding, alias or shared machine can make the connection work

	leadsNowhere bool // see [QuorumListFault]

	message  string
	why, fix string // empty if the rule's text applies
	other    reference

	edit     addressEdit // the correction of key, if it is known; it takes the place of fix
	evidence string
	related  finding.Related  // a Service, a published port or a client, if one is involved
	client   *manifest.Client // set if the wrong setting is the client's rather than the node's
}

// A reference points to the setting that a mismatch was compared with.
type reference struct {
	node       *node // nil if there is no such file
	key, label string
}

const otherBrokerLabel = "one of the other brokers, for comparison"

func (m mismatch) severity() finding.Severity {
	if m.isCertain {
		return finding.Error
	}
	return finding.Warning
}

// finding returns the mismatch as a finding without a place, for use outside the linter.
func (m mismatch) finding() finding.Finding {
	f := m.rule.Finding(finding.Place{}, "%s", m.message)
	f.NodeID = &m.at.id
	f.Key = m.key
	f.Severity = m.severity()
	f.Why = cmp.Or(m.why, f.Why)
	if m.evidence != "" {
		f = f.WithEvidence(m.evidence)
	}
	if m.fix != "" {
		f.Fix = finding.Advice(m.fix)
	}
	return f
}

// reportMismatches is the check of every rule about connections.
func reportMismatches(c *cluster, r *Rule) {
	for _, m := range c.mismatches {
		if m.rule != r {
			continue
		}

		f := r.at(m.at.node, m.key, "%s", m.message).because(cmp.Or(m.why, r.Why))
		f.Severity = m.severity()
		if fix := cmp.Or(m.adviseEdits(c.mismatches), m.fix); fix != "" {
			f.Fix = finding.Lines(fix)
		}
		if m.evidence != "" {
			f.evidence("%s", m.evidence)
		}
		if m.related.Message != "" {
			f.addRelated(m.related.Place, m.related.Message)
		}
		if m.client != nil {
			f.Place = m.client.Place
		}
		switch m.key {
		case votersKey:
			f.pointAt(voterEntry(m.voter))
		case bootstrapKey:
			f.pointAt(addressEntry(m.voter.HostPort.String()))
		case listenersKey, advertisedKey, protocolsKey, controllerKey:
			f.pointAt(listenerEntry(m.at.listener))
		}
		if m.other.node != nil {
			f.compareWith(m.other.node, m.other.key, "%s", m.other.label)
		}
	}
}

// compare returns everything that keeps, or may keep, a connection from working.
func (t *topology) compare() []mismatch {
	channels := t.channels()
	mismatches := slices.Concat(t.findSharedAddresses(), findMissingListeners(channels), t.compareRoutes())
	for _, ch := range channels {
		mismatches = append(mismatches, t.compareAddresses(ch, mismatches)...)
		mismatches = append(mismatches, ch.compareProtocols()...)
		mismatches = append(mismatches, ch.compareMechanisms()...)
	}
	return append(mismatches, t.compareQuorumLists(mismatches)...)
}

// compareProtocols finds the ends whose security protocol differs from that of most servers.
func (ch channel) compareProtocols() []mismatch {
	known := sliceutil.Filter(ch.servers, func(s *server) bool { return s.protocol != "" })
	if len(known) == 0 {
		return nil
	}
	groups := sliceutil.GroupBy(known, func(s *server) string { return s.protocol })
	usual := slices.MaxFunc(groups, func(a, b []*server) int { return cmp.Compare(len(a), len(b)) })[0]

	var mismatches []mismatch
	for _, c := range ch.clients {
		if c.protocol != "" && c.protocol != usual.protocol {
			mismatches = append(mismatches, ch.protocolMismatch(&c.end, usual))
		}
	}
	for _, s := range known {
		if s.protocol != usual.protocol {
			mismatches = append(mismatches, ch.protocolMismatch(&s.end, usual))
		}
	}
	return mismatches
}

// protocolMismatch describes an end whose protocol differs from that of the usual server.
func (ch channel) protocolMismatch(e *end, usual *server) mismatch {
	m := mismatch{rule: SecurityProtocolDiffers, at: e, key: e.protocolKey, isCertain: ch.isInternal()}
	switch {
	case ch.isQuorum():
		m.message = fmt.Sprintf("this node connects to the controllers with %s, but the controllers use %s",
			e.protocol, usual.protocol)
		m.fix = fmt.Sprintf("Map listener %s to %s in %s.", e.listener, usual.protocol, protocolsKey)
		m.other = reference{usual.node, usual.protocolKey, "the controllers' security protocol is set here"}
	case e.protocolKey == interProtocolKey:
		m.key = e.node.firstSetKey(interProtocolKey, protocolsKey)
		m.isCertain = len(ch.servers) > 1 || !e.node.isStandalone() // a single node has no followers
		m.message = fmt.Sprintf("this broker connects to brokers with %s, but listener %s uses %s",
			e.protocol, e.listener, usual.protocol)
		m.why = "Followers cannot replicate. Without " + interBrokerKey + ", they use " + interProtocolKey +
			" and ignore the protocol map."
		m.fix = fmt.Sprintf("Add %s=%s.", interBrokerKey, e.listener)
		if m.key == interProtocolKey {
			m.fix = fmt.Sprintf("Replace %s with %s=%s.", interProtocolKey, interBrokerKey, e.listener)
		}
	default:
		m.message = fmt.Sprintf("listener %s uses %s on this broker but %s on other brokers",
			e.listener, e.protocol, usual.protocol)
		m.fix = fmt.Sprintf("Map listener %s to the same protocol in %s on all brokers.", e.listener, protocolsKey)
		m.other = reference{usual.node, usual.protocolKey, otherBrokerLabel}
	}
	return m
}

func (e *end) usesSASL() bool { return strings.HasPrefix(e.protocol, "SASL_") }

// compareMechanisms finds the clients whose SASL mechanism one of the servers does not enable. If
// most clients use that mechanism and another server enables it, it reports the servers instead.
func (ch channel) compareMechanisms() []mismatch {
	action := "this broker authenticates to other brokers"
	if ch.isQuorum() {
		action = "this node authenticates to controllers"
	}

	var mismatches []mismatch
	known := sliceutil.Filter(ch.clients, func(c *client) bool { return c.usesSASL() && c.mechanism != "" })
	for _, clients := range sliceutil.GroupBy(known, func(c *client) string { return c.mechanism }) {
		mechanism := clients[0].mechanism
		servers := sliceutil.Filter(ch.servers, func(s *server) bool { return s.usesSASL() && s.mechanisms != nil })
		rejecting := sliceutil.Reject(servers, func(s *server) bool { return slices.Contains(s.mechanisms, mechanism) })
		if len(rejecting) == 0 {
			continue
		}

		if 2*len(clients) > len(known) && len(rejecting) < len(servers) {
			for _, s := range rejecting {
				mismatches = append(mismatches, mismatch{
					rule: SASLMechanismDiffers, at: &s.end, key: s.mechanismKey, isCertain: true,
					message: fmt.Sprintf("listener %s enables only %s, but other nodes authenticate with %s",
						s.listener, strings.Join(s.mechanisms, ","), mechanism),
					fix:   fmt.Sprintf("Add %s to %s.", mechanism, s.mechanismKey),
					other: reference{clients[0].node, clients[0].mechanismKey, "a node that uses " + mechanism},
				})
			}
			continue
		}

		s := rejecting[0]
		for _, c := range clients {
			mismatches = append(mismatches, mismatch{
				rule: SASLMechanismDiffers, at: &c.end, key: c.mechanismKey, isCertain: true,
				message: fmt.Sprintf("%s with %s, but the receiving node enables only %s",
					action, mechanism, strings.Join(s.mechanisms, ",")),
				fix:   adviseMechanism(c, s),
				other: reference{s.node, s.mechanismKey, mechanism + " is not enabled here"},
			})
		}
	}
	return mismatches
}

// adviseMechanism returns the fix for a client whose SASL mechanism a server does not enable. It
// does not advise enabling GSSAPI if that is only the client's default, because the nodes then
// have no Kerberos login.
func adviseMechanism(c *client, s *server) string {
	if !c.node.IsSet(c.mechanismKey) && !slices.Contains(s.mechanisms, none) {
		return fmt.Sprintf("Set %s to %s, because its default is %s.",
			c.mechanismKey, text.Or(s.mechanisms), c.mechanism)
	}
	return fmt.Sprintf("Add %s to %s in %s, or set %s to an enabled mechanism.",
		c.mechanism, s.mechanismKey, s.name(), c.mechanismKey)
}

// name returns the path of the end's configuration, or else the node's ID. It is unique, which
// the ID in a configuration may not be.
func (e *end) name() string {
	if e.node != nil {
		return e.node.src.Path
	}
	return fmt.Sprint("node ", e.id)
}

// advertisers returns the servers that are known to advertise the listener, by node name.
func (ch channel) advertisers() map[string]*server {
	byName := map[string]*server{}
	for _, s := range ch.servers {
		if s.advertised.Port != 0 {
			byName[s.name()] = s
		}
	}
	return byName
}

// findMissingListeners finds the brokers that do not advertise a listener which is expected of them.
func findMissingListeners(channels []channel) []mismatch {
	channels = sliceutil.Reject(channels, channel.isQuorum)
	if mismatches := compareInterBrokerListeners(channels); len(mismatches) > 0 {
		return mismatches
	}

	brokers := map[string]*server{}
	for _, ch := range channels {
		for name, s := range ch.advertisers() {
			brokers[name] = cmp.Or(brokers[name], s)
		}
	}

	var mismatches []mismatch
	for _, ch := range channels {
		// Kafka itself rejects a broker that does not advertise its inter-broker listener.
		advertisers := ch.advertisers()
		if ch.isInternal() || len(advertisers) == 0 || len(advertisers) != len(brokers)-1 {
			continue
		}

		// Of two brokers, either may be the odd one, unless both have the listener.
		isBound := slices.ContainsFunc(ch.servers, func(s *server) bool { return s.isHidden })
		peer := advertisers[sliceutil.SortedKeys(advertisers)[0]]
		for name, s := range brokers {
			if advertisers[name] == nil && (isBound || len(advertisers) > 1) {
				mismatches = append(mismatches, mismatch{
					rule: listenerNotAdvertised, at: &s.end, key: s.advertisedKey,
					message: fmt.Sprintf("only this broker does not advertise listener %s", ch.name),
					fix:     fmt.Sprintf("List %s in both listeners and advertised.listeners.", ch.name),
					other:   reference{peer.node, peer.advertisedKey, otherBrokerLabel},
				})
			}
		}
	}
	return mismatches
}

// compareInterBrokerListeners finds the followers that use another listener than most do. That
// works, as during a rolling change, if both groups advertise both listeners.
func compareInterBrokerListeners(channels []channel) []mismatch {
	var groups [][]*client
	advertisers := map[string]map[string]*server{}
	advertises := func(c *client, listener string) bool { return advertisers[listener][c.name()] != nil }
	for _, ch := range channels {
		advertisers[ch.name] = ch.advertisers()
		followers := sliceutil.Filter(ch.clients, func(c *client) bool { return advertises(c, ch.name) })
		if len(followers) > 0 {
			groups = append(groups, followers)
		}
	}
	if len(groups) < 2 {
		return nil
	}

	keyOf := func(c *client) string {
		if c.node == nil {
			return interBrokerKey
		}
		return c.node.firstSetKey(interBrokerKey, listenersKey)
	}
	majority := slices.MaxFunc(groups, func(a, b []*client) int { return cmp.Compare(len(a), len(b)) })
	usual := majority[0]

	var mismatches []mismatch
	for _, followers := range groups {
		listener := followers[0].listener
		lacksLeader := slices.ContainsFunc(majority, func(c *client) bool { return !advertises(c, listener) })
		for _, c := range followers {
			if lacksLeader || !advertises(c, usual.listener) {
				mismatches = append(mismatches, mismatch{
					rule: InterBrokerListenerDiffers, at: &c.end, key: keyOf(c), isCertain: true,
					message: fmt.Sprintf("the inter-broker listener is %s on this broker but %s on other brokers",
						listener, usual.listener),
					other: reference{usual.node, keyOf(usual), otherBrokerLabel},
				})
			}
		}
	}
	return mismatches
}
