package changes

// This file reports the connections that fail during a rolling restart, while some nodes have the new
// configuration and others still have the old one.

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/connection"
	"github.com/kraftctl/kraftctl/validate/model"
	"github.com/kraftctl/kraftctl/validate/rules"
)

const (
	effectOnQuorum = "During a rolling restart, restarted nodes cannot talk to the controllers that still have the " +
		"old configuration. The quorum can lose its leader."
	effectOnReplication = "During a rolling restart, restarted brokers and the other brokers cannot replicate from " +
		"each other. Writes with acks=all can fail."
)

// addListenerFirst is the fix for a listener that cannot change in one rolling restart.
var addListenerFirst = finding.Advice("Use three rolling restarts: add a second listener, switch the nodes to it, " +
	"and then remove the old listener.")

// checkConnections reports the steps of a connection that fail between old and new nodes.
func (c *comparison) checkConnections() {
	peers := c.samplePeers()
	count := len(c.changes)

	// The first node that makes a change is reported. Controllers come first, because the other nodes
	// only follow their listeners.
	isReported := map[topic]bool{}
	for _, p := range c.pairs {
		for _, peer := range peers {
			// If the peers are not among the files, they are probably configured like this node.
			if peer == p && !c.partial {
				continue
			}
			if !isReported[controllerListener] && breaksPort(p, peer) {
				isReported[controllerListener] = c.reportPort(p)
			}
			for _, o := range findOutages(p, peer) {
				if !isReported[o.topic()] {
					isReported[o.topic()] = true
					c.reportOutage(p, o)
				}
			}
		}
	}

	// The new configuration works if all nodes restart together.
	for _, ch := range c.changes[count:] {
		ch.risk()
	}
}

// samplePeers returns the nodes that stand for all others as the peers of a restarted node, which keeps
// the time linear. The nodes that it leaves out accept and open the same connections as one in the
// result, or else are listed as not checked.
func (c *comparison) samplePeers() []nodePair {
	const (
		perKind  = 2 // a node is not its own peer
		maxKinds = 20
	)

	kinds := sliceutil.GroupBy(c.pairs, func(p nodePair) string {
		return connectionMark(p.before) + connectionMark(p.after)
	})
	if len(kinds) > maxKinds {
		c.notChecked = append(c.notChecked, finding.Skipped{
			File: kinds[maxKinds][0].after.DefiningFile(),
			What: "some connections during a rolling restart",
			Because: fmt.Sprintf("the cluster exceeds the limit of %d nodes with different security settings",
				maxKinds),
		})
		kinds = kinds[:maxKinds]
	}

	var peers []nodePair
	for _, kind := range kinds {
		peers = append(peers, kind[:min(len(kind), perKind)]...)
	}
	return peers
}

// connectionMark is equal for the nodes that take part in the cluster's connections in the same way.
func connectionMark(n *model.Node) string {
	listener, _ := model.FindEndpoint(n.ValidListeners, n.ControllerName())
	mark := fmt.Sprint(n.ValidRoles(), listener.Port)
	for _, kind := range []connection.Kind{connection.ToController, connection.ToBroker} {
		client, _ := connection.Ends(n.Node, n.Node, kind)
		mark += fmt.Sprint(client.Fingerprint())
	}
	for _, e := range n.ValidListeners {
		_, isAdvertised := model.FindEndpoint(n.ValidAdvertised, e.Name)
		mark += fmt.Sprint(connection.NewServer(n.Node, e.Name).Fingerprint(), isAdvertised)
	}
	return mark
}

// A topic groups the failures that share one finding.
type topic struct {
	isReplication bool
	step          connection.Step
}

// controllerListener is the topic for the name, the port and the protocol of the controller listener.
var controllerListener = topic{step: connection.StepProtocol}

// An outage is a connection between a restarted node and a peer that fails only because the peer has not
// been restarted yet.
type outage struct {
	connection.Result
	obstacle connection.Obstacle

	before, after     connection.Result // the same connection within each version
	isClientRestarted bool              // otherwise, the server has been restarted
}

// topic returns one topic for the listener and its protocol, because they have the same fix.
func (o outage) topic() topic {
	return topic{isReplication: o.Kind == connection.ToBroker, step: max(o.obstacle.Step, connection.StepProtocol)}
}

// findOutages returns the outages between two nodes in both directions.
func findOutages(restarted, peer nodePair) []outage {
	var outages []outage
	for _, isClientRestarted := range []bool{true, false} {
		client, server := restarted, peer
		mixedClient, mixedServer := restarted.after, peer.before
		if !isClientRestarted {
			client, server = server, client
			mixedClient, mixedServer = mixedServer, mixedClient
		}

		for _, kind := range connectionKinds(client, server) {
			mixed := connect(mixedClient, mixedServer, kind)
			obstacle, isBlocked := obstacleOf(mixed)
			if !isBlocked {
				continue
			}

			// A step that also fails within one version is not caused by the restart, and has its own rule.
			before := connect(client.before, server.before, kind)
			after := connect(client.after, server.after, kind)
			if passes(before, obstacle.Step) && passes(after, obstacle.Step) {
				outages = append(outages, outage{
					Result: mixed, obstacle: obstacle,
					before: before, after: after, isClientRestarted: isClientRestarted,
				})
			}
		}
	}
	return outages
}

// connectionKinds returns the connections that client opens to server in both versions.
func connectionKinds(client, server nodePair) []connection.Kind {
	var kinds []connection.Kind
	switch {
	case client.staysController() && server.staysController():
		kinds = append(kinds, connection.BetweenVoters)
	case server.staysController():
		kinds = append(kinds, connection.ToController)
	}
	if client.staysBroker() && server.staysBroker() {
		kinds = append(kinds, connection.ToBroker)
	}
	return kinds
}

func (p nodePair) staysController() bool { return p.before.Controller && p.after.Controller }
func (p nodePair) staysBroker() bool     { return p.before.Broker && p.after.Broker }

func connect(client, server *model.Node, kind connection.Kind) connection.Result {
	clientEnd, serverEnd := connection.Ends(client.Node, server.Node, kind)
	return connection.Connect(clientEnd, serverEnd, kind, connection.Facts{})
}

// obstacleOf returns the step at which a connection fails, or will fail unless an ACL allows the client.
func obstacleOf(r connection.Result) (connection.Obstacle, bool) {
	if r.Failure != nil {
		return *r.Failure, true
	}
	return sliceutil.Find(r.Doubts, func(o connection.Obstacle) bool { return o.Reason == connection.NotSuperUser })
}

// passes reports whether a connection has no obstacle up to and including a step.
func passes(r connection.Result, step connection.Step) bool {
	obstacle, isBlocked := obstacleOf(r)
	return !isBlocked || obstacle.Step > step
}

// breaksPort reports whether a restarted node and its peer miss each other's controller listener, although
// they agree on the port within each version. The inter-broker port may change, because a follower finds
// it in the leader's registration.
func breaksPort(restarted, peer nodePair) bool {
	either := func(a, b *model.Node) bool { return missesPort(a, b) || missesPort(b, a) }
	return either(restarted.after, peer.before) &&
		!either(restarted.before, peer.before) && !either(restarted.after, peer.after)
}

// missesPort reports whether a node looks for a controller only on ports that the controller does not use.
func missesPort(client, controller *model.Node) bool {
	// The combined nodes of a dynamic quorum learn the new ports from the metadata log (seen on 4.4.0).
	// A dedicated broker needs its bootstrap servers to find a new leader.
	if !controller.Controller || client.IsCombined() && len(client.ValidVoters) == 0 {
		return false
	}

	var used []int
	for _, listener := range controller.ValidListeners {
		if controller.IsControllerName(listener.Name) {
			used = append(used, listener.Port)
		}
	}
	contacted := portsOf(client, controller)
	if len(used) == 0 || len(contacted) == 0 {
		return false
	}

	// A port that the controller itself lists may be forwarded to its listener.
	used = append(used, portsOf(controller, controller)...)
	return !slices.ContainsFunc(contacted, func(port int) bool { return slices.Contains(used, port) })
}

// portsOf returns the ports on which the node may contact a controller.
func portsOf(n *model.Node, controller *model.Node) []int {
	if voter, isVoter := n.Voter(controller.ID); isVoter && controller.HasID {
		return []int{voter.Port}
	}
	return sliceutil.Map(n.ValidBootstrap, func(address config.HostPort) int { return address.Port })
}

// reportPort reports a new port of the controller listener. It returns false if the node has none.
func (c *comparison) reportPort(p nodePair) bool {
	name := p.before.ControllerName()
	old, _ := model.FindEndpoint(p.before.ValidListeners, name)
	current, _ := model.FindEndpoint(p.after.ValidListeners, name)
	if old.Port == current.Port || current.Port == 0 {
		return false
	}
	c.add(rules.UnsafeChange, p.after, config.ListenersKey, fmt.Sprintf("%s:%d", name, old.Port),
		"the port of controller listener %s changes from %d to %d", name, old.Port, current.Port).
		explain(effectOnQuorum, addListenerFirst)
	return true
}

// reportOutage reports an outage at the restarted node.
func (c *comparison) reportOutage(p nodePair, o outage) {
	switch {
	case o.obstacle.Step > connection.StepProtocol:
		c.reportSecurity(p, o)
	case o.Kind == connection.ToBroker:
		c.reportInterBrokerListener(p, o)
	default:
		c.reportControllerListener(p, o)
	}
}

// reportControllerListener reports a new name or protocol of the controller listener.
func (c *comparison) reportControllerListener(p nodePair, o outage) {
	oldName := p.before.ControllerName()
	if o.obstacle.Step == connection.StepProtocol && oldName == p.after.ControllerName() {
		c.reportProtocol(p, o.restartedEnd().Listener).explain(effectOnQuorum, addListenerFirst)
		return
	}

	oldNames := strings.Join(p.before.ControllerNames, ",")
	c.add(rules.ControllerListenerNameDiffers, p.after, config.ControllerNamesKey, oldNames,
		"%s changes from %s to %s", config.ControllerNamesKey, oldNames, strings.Join(p.after.ControllerNames, ",")).
		explain(effectOnQuorum, finding.Fixf("Keep the controller listener %s.", oldName))
}

// reportInterBrokerListener reports a new name or protocol of the inter-broker listener.
func (c *comparison) reportInterBrokerListener(p nodePair, o outage) {
	oldName := p.before.InterBroker
	newName := p.after.InterBroker

	var ch *change
	switch {
	case oldName != newName:
		ch = c.add(rules.InterBrokerListenerDiffers, p.after,
			p.after.FirstSetKey(config.InterBrokerKey, config.InterBrokerProtocolKey, config.ListenersKey),
			oldName, "the inter-broker listener changes from %s to %s", oldName, newName)
	case o.obstacle.Step == connection.StepProtocol:
		ch = c.reportProtocol(p, o.restartedEnd().Listener)
	default:
		ch = c.add(rules.InterBrokerListenerDiffers, p.after, p.after.AdvertisedBy, oldName,
			"the broker no longer advertises a listener that other brokers use")
	}
	ch.explain(effectOnReplication, addListenerFirst)
}

func (c *comparison) reportProtocol(p nodePair, listener string) *change {
	old := p.before.Protocol(listener)
	return c.add(rules.SecurityProtocolDiffers, p.after, config.ProtocolMapKey, listener+":"+old,
		"the protocol of listener %s changes from %s to %s", listener, old, p.after.Protocol(listener))
}

// reportSecurity reports an outage that TLS, SASL or the authorizer causes.
func (c *comparison) reportSecurity(p nodePair, o outage) {
	client, server := "a restarted node", "a node with the old configuration"
	if !o.isClientRestarted {
		client, server = server, client
	}
	explanation := rules.Explain(o.Result, o.obstacle, client, server)

	why := effectOnQuorum
	if o.Kind == connection.ToBroker {
		why = effectOnReplication
	}
	if o.Failure == nil {
		why += " This does not apply if an ACL allows ClusterAction to that principal."
	}

	key, oldValue := o.changedSetting()
	c.add(rules.UnsafeChange, p.after, key, o.before.Server.Listener+":"+oldValue,
		"old and new nodes cannot connect on listener %s: %s", o.Server.Listener, explanation.Cause).
		explain(why, o.fix()).
		AddEvidence("%s", explanation.Detail)
}

func (o outage) restartedEnd() *connection.End {
	if o.isClientRestarted {
		return &o.Client.End
	}
	return &o.Server.End
}

// changedSetting returns the key of the restarted node that causes the outage, and a word for the old
// state. The word is printed in the comment that accepts the change, so it never depends on a password.
func (o outage) changedSetting() (key, oldValue string) {
	end := o.restartedEnd()
	keystoreKey := connection.ListenerSetting(end.Node, end.Listener, connection.KeystoreKey).Key
	loginKey := connection.LoginKey(end.Listener, o.Client.Mechanism.Value)
	choose := func(clientKey, serverKey string) string {
		if o.isClientRestarted {
			return clientKey
		}
		return serverKey
	}

	switch o.obstacle.Step {
	case connection.StepTLS:
		return end.TLSVersions().Key, o.before.Server.TLSVersions().Value
	case connection.StepCertificate:
		return choose(keystoreKey, o.Server.ClientAuth().Key), o.before.Server.ClientAuth().Value
	case connection.StepMechanism:
		return choose(o.Client.Mechanism.Key, o.Server.Mechanisms.Key), o.before.Client.Mechanism.Value
	case connection.StepAuthorization:
		// The client's principal changes together with the super users of the servers.
		return config.SuperUsersKey, cmp.Or(o.before.Principal, "principal")
	}
	return loginKey, "credentials"
}

// fix returns the rolling restarts that make the change without the outage.
func (o outage) fix() finding.Fix {
	oldListener := o.before.Server.Listener
	listener := o.after.Server.Listener

	switch step := o.obstacle.Step; {
	case step == connection.StepAuthorization:
		return finding.Advice("Use three rolling restarts: add the new principal to super.users, switch the nodes " +
			"to it, and then remove the old principal.")

	case !strings.EqualFold(oldListener, listener):
		return finding.Fixf("Use three rolling restarts: give listener %s its final settings, switch the nodes to it, "+
			"and then change or remove listener %s.", listener, oldListener)

	case o.obstacle.Reason == connection.NoCommonTLSVersion:
		return finding.Advice("Use two rolling restarts: enable both the old and the new TLS versions, " +
			"and then remove the old versions.")

	case step == connection.StepCertificate && o.isClientRestarted:
		return finding.Fixf("Use two rolling restarts: set %s=none, and then remove the keystores.",
			o.Server.ClientAuth().Key)

	case step == connection.StepCertificate:
		return finding.Fixf("Use two rolling restarts: give every node a keystore for listener %s, "+
			"and then set %s=required.", listener, o.Server.ClientAuth().Key)

	case step == connection.StepMechanism:
		return o.mechanismFix()

	case step == connection.StepCredentials && o.Client.Mechanism.Value == "PLAIN":
		return finding.Advice(
			"In a first rolling restart, add a second user as the option user_NAME of the JAAS entry. "+
				"If the nodes have an authorizer, also add that user to super.users.",
			"In a second rolling restart, set the options username and password to those of the second user.",
			"In a third rolling restart, remove the old user.")
	}
	return addListenerFirst
}

// mechanismFix returns the steps that replace a SASL mechanism. They use the key with the listener's prefix,
// because a node exits if any of its listeners enables a mechanism without a JAAS entry.
func (o outage) mechanismFix() finding.Fix {
	server := o.after.Server
	old := o.before.Client.Mechanism
	current := o.after.Client.Mechanism
	if old.IsUnknown || current.IsUnknown || o.before.Server.Mechanisms.IsUnknown {
		return addListenerFirst
	}
	both := sliceutil.SortedSet(append(o.before.Server.Mechanisms.List(), current.Value))

	var fix finding.Fix
	if connection.IsSCRAM(current.Value) {
		fix = finding.Fixf("Create the %s credentials of the nodes' user, unless they exist.", current.Value)
	}
	return fix.
		Thenf("In a first rolling restart, set %s=%s, keep the old JAAS entries, and add %s.",
			config.ListenerPrefix(server.Listener)+config.EnabledMechanismsKey, strings.Join(both, ","),
			connection.LoginKey(server.Listener, current.Value)).
		Thenf("In a second rolling restart, set %s=%s.", current.Key, current.Value).
		Thenf("In a third rolling restart, remove %s and its JAAS entry.", old.Value)
}
