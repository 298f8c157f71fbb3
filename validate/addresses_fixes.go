package validate

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/validate/manifest"
)

// This file turns corrected addresses into fixes that give the whole value of a setting.

// An addressEdit replaces the address in one entry of a list. The zero value is no edit.
type addressEdit struct {
	entry    func(string) bool
	from, to config.HostPort
}

func (s *server) advertise(address config.HostPort) addressEdit {
	return addressEdit{entry: listenerEntry(s.listener), from: s.advertised, to: address}
}

func (s *server) bindTo(port int) addressEdit {
	address := config.HostPort{Host: s.bound.Host, Port: port}
	return addressEdit{entry: listenerEntry(s.listener), from: s.bound, to: address}
}

// isProbed reports whether a health check or a readiness probe connects to the listener's port.
func (s *server) isProbed() bool {
	return slices.Contains(s.node.src.Container.ProbedPorts, s.bound.Port)
}

// apply edits an entry as it is written. It returns false if the part that changes comes from a variable.
func (e addressEdit) apply(written string) (string, bool) {
	from := e.from.String()
	to := e.to.String()

	// Leading labels that do not change may be references, as in $(POD_NAME).kafka:9092.
	for {
		if prefix, found := strings.CutSuffix(written, from); found {
			return prefix + to, true
		}
		length := strings.IndexAny(from[1:], ".:") + 1
		isSameLabel := strings.HasPrefix(to, from[:length]+".") || strings.HasPrefix(to, from[:length]+":")
		if length == 0 || !isSameLabel {
			break
		}
		from = from[length:]
		to = to[length:]
	}

	// So may trailing labels, as in kafka.$(NAMESPACE).svc:9092.
	for {
		start := strings.LastIndexAny(from, ".:")
		if start <= 0 || !strings.HasSuffix(to, from[start:]) {
			return strings.Replace(written, from, to, 1), strings.Count(written, from) == 1
		}
		to = strings.TrimSuffix(to, from[start:])
		from = from[:start]
	}
}

// describe returns "OLD with NEW". It omits an unchanged first label, which a script usually computes.
func (e addressEdit) describe() string {
	label, rest, hasDomain := strings.Cut(e.from.String(), ".")
	if newRest, isSame := strings.CutPrefix(e.to.String(), label+"."); hasDomain && isSame && !isIP(e.from.Host) {
		return fmt.Sprintf(".%s with .%s", rest, newRest)
	}
	return fmt.Sprintf("%s with %s", e.from, e.to)
}

// adviseValue returns the fix that applies edits to a list. written is the list with its references to
// variables, which the fix keeps, or "" if the list is not written in one place.
func adviseValue(name, value, written string, edits []addressEdit) string {
	if len(edits) == 0 {
		return ""
	}

	entries := sliceutil.Map(strings.Split(value, ","), strings.TrimSpace)
	result := sliceutil.Map(strings.Split(written, ","), strings.TrimSpace)
	isEditable := written != "" && len(entries) == len(result)
	for _, e := range edits {
		i := slices.IndexFunc(entries, e.entry)
		isEditable = isEditable && i >= 0
		if isEditable {
			result[i], isEditable = e.apply(result[i])
		}
	}
	if isEditable {
		return fmt.Sprintf("Set %s=%s.", name, strings.Join(result, ","))
	}

	changes := slices.Compact(sliceutil.Map(edits, addressEdit.describe))
	return fmt.Sprintf("Replace %s in %s.", text.And(changes), name)
}

// written returns the value of a key as it is written, or "" if a script provides it.
func (n *node) written(key string) string {
	value := n.text(key)
	if template := n.src.Container.Templates[value]; template != "" {
		return template
	}
	if !n.src.isGenerated() || n.isImageDefault(key) || key == listenersKey && !n.IsSet(key) ||
		strings.Contains(n.place(key).Excerpt, value) {
		return value
	}
	return ""
}

// adviseAddresses returns the fix that applies edits to a key of the node, or "" if there are none.
func (n *node) adviseAddresses(key string, edits ...addressEdit) string {
	return adviseValue(key, n.text(key), n.written(key), edits)
}

// adviseSwappedHosts returns the fix for an unpublished listener that advertises a loopback address,
// while a published listener that no container uses advertises the container's name. Otherwise, it returns "".
func (s *server) adviseSwappedHosts() string {
	n := s.node
	if n.src.Container.InPod || !s.servesOnlyOwnContainer() || n.isRejectedFor(advertisedKey) {
		return ""
	}

	nodes := []*node{n}
	visits := visitsByNode(clientsOf(nodes), nodes)[n]
	published, found := sliceutil.Find(n.advertisedServers(), func(other *server) bool {
		reached := follow(manifest.Route{ToMachine: true}, other.advertised.Port, n)
		isUnused := other.listener != n.interBroker && !n.isControllerName(other.listener) &&
			len(other.users(visits)) == 0
		return isUnused && reached.listener == other.listener && other.advertisesContainerName()
	})
	if !found {
		return ""
	}
	return n.adviseAddresses(advertisedKey,
		s.advertise(config.HostPort{Host: published.advertised.Host, Port: s.bound.Port}),
		published.advertise(config.HostPort{Host: s.advertised.Host, Port: published.advertised.Port}))
}

// containersListener is the name of the listener that [server.adviseNewListener] adds.
const containersListener = "CONTAINERS"

// adviseNewListener returns the steps that add a listener for the containers at a site, and its address.
// The clients on the host keep s. The steps are empty if the listener would need security settings,
// or if their values could undo the fix of an error.
func (s *server) adviseNewListener(from manifest.Site, like string) (string, config.HostPort) {
	const name = containersListener

	n := s.node
	listeners := n.written(listenersKey)
	advertised := n.written(advertisedKey)
	hosts := n.site().HostsFrom(from, like)
	isSimple := !n.src.Container.InPod && s.protocol == "PLAINTEXT" && n.protocol(name) == ""
	if !isSimple || n.isRejectedFor(listenersKey) || listeners == "" || advertised == "" || len(hosts) == 0 {
		return "", config.HostPort{}
	}

	address := config.HostPort{Host: hosts[0], Port: 29092}
	for n.listenerAt(address.Port) != "" {
		address.Port++
	}
	protocols := sliceutil.Map(n.listeners, func(l config.Endpoint) string { return l.Name + ":" + l.Protocol })

	// The new value must not undo the fix of listener-unreachable.
	if isLoopback(s.bound.Host) {
		listeners = strings.Replace(listeners, s.listener+"://"+s.bound.Host+":", s.listener+"://:", 1)
	}
	steps := []string{
		fmt.Sprintf("Set %s=%s,%s://:%d.", listenersKey, listeners, name, address.Port),
		fmt.Sprintf("Set %s=%s,%s://%s.", advertisedKey, advertised, name, address),
		fmt.Sprintf("Set %s=%s,%s:PLAINTEXT.", protocolsKey,
			cmp.Or(n.written(protocolsKey), strings.Join(protocols, ",")), name),
	}

	// Even a single broker connects to itself, which fails at a port that only the host has. With several
	// brokers, [server.adviseOtherInterBroker] has this step.
	isOnlyBroker := len(sliceutil.Filter(n.peers, (*node).servesClients)) == 1
	if isOnlyBroker && s.listener == n.interBroker && s.advertised.Port != s.bound.Port && !n.IsSet(interProtocolKey) {
		steps = append(steps, fmt.Sprintf("Set %s=%s.", interBrokerKey, name))
	}
	return strings.Join(steps, "\n"), address
}

// servesMachine reports whether the listener advertises a loopback address that may work on the machine.
func (s *server) servesMachine() bool {
	reached := follow(manifest.Route{ToMachine: true}, s.advertised.Port, s.node)
	network := s.node.src.Container.Network
	mayBePublished := network.HasUnknownPorts || slices.Contains(network.Published, s.bound.Port)
	hasWrongTarget := reached.node != nil && reached.listener == ""
	return isLoopback(s.advertised.Host) && (reached.listener == s.listener || hasWrongTarget || mayBePublished)
}

// servesOnlyOwnContainer reports whether the listener advertises a loopback address that is not published.
func (s *server) servesOnlyOwnContainer() bool {
	return s.node.site() != nil && isLoopback(s.advertised.Host) && !s.servesMachine() && !s.worksFromMachine()
}

// adviseOtherInterBroker returns the fix for an inter-broker listener that advertises a loopback address
// to the clients on the machine, which must keep that address. For any other listener, it returns "".
func (s *server) adviseOtherInterBroker() string {
	n := s.node
	if n == nil || n.site() == nil || !s.servesMachine() {
		return ""
	}

	brokers := sliceutil.Filter(n.peers, (*node).servesClients)
	reachableOn := func(listener string) []*node {
		return sliceutil.Filter(brokers, func(broker *node) bool {
			other := broker.server(listener, listener)
			reached := follow(n.resolve(other.advertised.Host), other.advertised.Port, broker)
			isCompatible := other.protocol == s.protocol || other.protocol == "PLAINTEXT"
			return isNamed(other.advertised.Host) && reached.listener == listener && isCompatible
		})
	}
	switchTo := func(listener string) string {
		fix := fmt.Sprintf("Set %s=%s.", interBrokerKey, listener)
		if n.IsSet(interProtocolKey) {
			fix += " Remove " + interProtocolKey + "."
		}
		return fix + " All brokers must use this listener."
	}

	for _, l := range n.brokerEndpoints(n.listeners) {
		if len(reachableOn(l.Name)) == len(brokers) {
			return switchTo(l.Name)
		}
	}
	if steps, _ := s.adviseNewListener(n.site(), ""); steps != "" && len(reachableOn(s.listener)) == 0 {
		return steps + "\n" + switchTo(containersListener)
	}
	return fmt.Sprintf("In %s, give listener %s a host name that the other brokers can reach.\n"+
		"Keep %s for the clients on the host, on a separate listener.", advertisedKey, s.listener, s.advertised)
}

// adviseVoters is like adviseAddresses for the voter list, which other nodes may repeat.
func (n *node) adviseVoters(edits ...addressEdit) string {
	fix := n.adviseAddresses(votersKey, edits...)
	isRepeated := slices.ContainsFunc(n.peers, func(peer *node) bool {
		return peer.place(votersKey) != n.place(votersKey) && slices.Equal(peer.voters, n.voters)
	})
	if fix != "" && isRepeated {
		fix += " Make the same change on the other nodes."
	}
	return fix
}

// adviseEdits returns the fix for m if it has an edit. A setting gets only one finding for each rule,
// so the fix includes the edits of all mismatches in the same setting.
func (m mismatch) adviseEdits(all []mismatch) string {
	if m.edit.entry == nil {
		return ""
	}

	var edits []addressEdit
	for i := range all {
		other := &all[i]
		isSameOwner := other.client == m.client && (m.client != nil || other.at.node == m.at.node)
		if !isSameOwner || other.key != m.key || other.edit.entry == nil {
			continue
		}
		if !slices.ContainsFunc(edits, func(e addressEdit) bool { return e.from == other.edit.from }) {
			edits = append(edits, other.edit)
		}
	}
	if client := m.client; client != nil {
		return adviseValue(cmp.Or(client.Variable, "the command of "+client.Name), client.Value, client.Template, edits)
	}
	if n := m.at.node; n.isRejectedFor(m.key) {
		return adviseValue(m.key, n.text(m.key), "", edits) // a whole value could undo the fix of the error
	}
	return m.at.node.adviseAddresses(m.key, edits...)
}

// adviseVoterPort returns the fix for a controller whose own voter entry has another port than its listener.
func (s *server) adviseVoterPort() string {
	n := s.node
	if s.bound.Port == s.listed.Port {
		correct := config.HostPort{Host: s.advertised.Host, Port: s.bound.Port}
		return n.adviseAddresses(advertisedKey, s.advertise(correct))
	}

	// The list is more likely right if it has the port of the other voters, or else the usual port.
	isUsual := func(port int) bool {
		return slices.ContainsFunc(n.voters, func(v config.Voter) bool { return v.ID != s.id && v.Port == port })
	}
	isListRight := isUsual(s.listed.Port) || s.listed.Port == usualControllerPort && !isUsual(s.bound.Port)
	if isListRight && !s.isProbed() && s.advertisedKey == listenersKey && n.listenerAt(s.listed.Port) == "" {
		return n.adviseAddresses(listenersKey, s.bindTo(s.listed.Port))
	}

	var edits []addressEdit
	for _, peer := range sliceutil.Filter(n.peers, isController) {
		voter, isVoter := n.voter(peer.id)
		if _, own, ok := peer.controllerEndpoint(); ok && isVoter && isPort(own.Port) && own.Port != voter.Port {
			correct := config.HostPort{Host: voter.Host, Port: own.Port}
			edits = append(edits, addressEdit{entry: voterEntry(voter), from: voter.HostPort, to: correct})
		}
	}
	return n.adviseVoters(edits...)
}

// adviseInsteadOfWildcards returns the fix for a container that advertises wildcard addresses. It
// returns "" if such a listener is published, because the files do not show where its clients run.
func (n *node) adviseInsteadOfWildcards() string {
	if n.site() == nil || n.src.Container.InPod {
		return ""
	}

	var edits []addressEdit
	for _, e := range n.advertised {
		if e.Host == "" || !config.IsWildcard(e.Host) {
			continue
		}
		s := n.server(e.Name, e.Name)
		correct, ok := s.addressFrom(n.site(), config.HostPort{Port: e.Port})
		if !ok || !n.hasAdvertised || slices.Contains(n.src.Container.Network.Published, s.bound.Port) {
			return ""
		}
		edits = append(edits, s.advertise(correct))
	}
	return n.adviseAddresses(advertisedKey, edits...)
}

// adviseSharedPort returns the fix for two listeners that bind to one port, if exactly one of them is
// contacted on another port that is free. Otherwise, it returns "".
func (n *node) adviseSharedPort() string {
	var edits []addressEdit
	for _, sharing := range sliceutil.GroupBy(n.listeners, func(l config.Endpoint) int { return l.Port }) {
		if len(sharing) != 2 {
			continue
		}
		for _, l := range sharing {
			port := n.remoteAddress(l.Name).Port
			if published := follow(manifest.Route{ToMachine: true}, port, n); published.node != nil {
				port = published.port
			}
			if isPort(port) && n.listenerAt(port) == "" {
				edits = append(edits, n.server(l.Name, l.Name).bindTo(port))
			}
		}
	}
	if len(edits) != 1 {
		return ""
	}
	return n.adviseAddresses(listenersKey, edits...)
}
