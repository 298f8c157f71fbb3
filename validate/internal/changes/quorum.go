package changes

// This file reports changes to the voters, and to the connections between the nodes.

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/majority"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate/model"
	"github.com/kraftctl/kraftctl/validate/rules"
)

const effectOfNewVoters = "Kafka does not support changing a static quorum. New voters with empty logs can elect " +
	"a leader among themselves, and the cluster then loses its topics."

// quorumTopic returns the help topic about changing the voters of the node's quorum.
func (p nodePair) quorumTopic() string {
	if len(p.before.ValidVoters) > 0 {
		return "static-voters"
	}
	return "controllers"
}

// checkQuorum reports changed static voters, and controllers that disappear.
func (c *comparison) checkQuorum() {
	// The controllers' lists define the quorum. A broker's list only leads it to the controllers.
	deciding := sliceutil.Filter(c.pairs, func(p nodePair) bool { return p.before.Controller })
	if len(deciding) == 0 {
		deciding = c.pairs
	}

	count := len(c.changes)
	for _, p := range deciding {
		c.checkVoters(p)
	}
	if len(c.changes) > count {
		return // the removed controllers are a part of that change
	}

	removed := sliceutil.Filter(c.removed, func(n *model.Node) bool { return n.Controller && !c.hasController(n) })
	if len(removed) == 0 {
		return
	}

	names := sliceutil.Map(removed, func(n *model.Node) string {
		if n.HasID {
			return fmt.Sprint(n.ID)
		}
		return text.AfterLast(n.Source.Path, '#')
	})
	p := deciding[0]
	ch := c.add(rules.UnsafeChange, p.after, model.QuorumKey(p.after), strings.Join(names, ","),
		"the change removes %s [%s]", text.Count(len(removed), "controller"), strings.Join(names, ",")).
		explain("A deleted controller remains a voter. Without a majority of the voters, the quorum has no leader.",
			finding.Advice("Keep each controller until it is no longer a voter.").See(p.quorumTopic()))
	if workload := p.after.Source.Container.Workload; workload.Name == removed[0].Source.Container.Workload.Name {
		ch.placeAt(workload.ReplicasPlace)
	}
}

// hasController reports whether a current controller has the ID of a node of the base.
func (c *comparison) hasController(old *model.Node) bool {
	return old.HasID && slices.ContainsFunc(c.after, func(n *model.Node) bool { return n.Controller && n.ID == old.ID })
}

// checkVoters compares the static voters of one node.
func (c *comparison) checkVoters(p nodePair) {
	oldIDs := p.before.ValidVoterIDs()
	newIDs := p.after.ValidVoterIDs()
	if len(oldIDs) == 0 || p.after.IsUnknown(config.VotersKey) {
		return
	}
	oldValue := strings.Trim(text.IDList(oldIDs), "[]")

	if len(newIDs) == 0 {
		if p.after.Controller && p.after.IsSet(config.BootstrapKey) && p.after.KnownText(config.VotersKey) == "" {
			c.add(rules.UnsafeChange, p.after, config.BootstrapKey, "static",
				"the quorum changes from static (%s) to dynamic", config.VotersKey).
				explain("The setting does not convert the quorum. Unless it has been converted, the controllers "+
					"will have no voters, and no leader can be elected.",
					finding.Advice("Convert the quorum first, which requires Kafka 4.1 or later.").See("controllers"))
		}
		return
	}

	if !slices.Equal(oldIDs, newIDs) {
		if !slices.Equal(c.renumber(oldIDs), newIDs) { // otherwise, the node IDs have been reported
			why := effectOfNewVoters
			if !slices.ContainsFunc(newIDs, func(id int32) bool { return !slices.Contains(oldIDs, id) }) {
				why = "Kafka does not support changing a static quorum. " +
					"The remaining voters may lack committed metadata."
			}
			c.add(rules.UnsafeChange, p.after, config.VotersKey, oldValue,
				"the static voters change from %s to %s", text.IDList(oldIDs), text.IDList(newIDs)).
				explain(why, finding.Advice("Keep the voters, or follow a tested procedure.").See("static-voters"))
		}
		return
	}

	// A minority of the voters can be replaced under their old IDs.
	moved := sliceutil.Filter(p.before.ValidVoters, func(old config.Voter) bool {
		current, _ := p.after.Voter(old.ID)
		return model.IsNamed(old.Host) && model.IsNamed(current.Host) && model.HostsDiffer(old.Host, current.Host)
	})
	if len(oldIDs) > 1 && majority.Needs(len(moved), len(oldIDs)) {
		hosts := sliceutil.Map(moved, func(v config.Voter) string { return v.Host })
		c.add(rules.UnsafeChange, p.after, config.VotersKey, strings.Join(sliceutil.SortedSet(hosts), ","),
			"%d of the %d static voters change their hosts", len(moved), len(oldIDs)).
			explain("Unless the old and new names lead to the same nodes, the quorum will lose its majority "+
				"during a rolling restart. Voters with empty disks can elect a leader that has no topics.",
				finding.Advice("Change the host of one voter at a time.").See("static-voters"))
	}
}

// renumber returns the sorted IDs that nodes of the base have on their old disks in the current version.
func (c *comparison) renumber(oldIDs []int32) []int32 {
	ids := slices.Clone(oldIDs)
	for _, p := range c.pairs {
		if i := slices.Index(oldIDs, p.before.ID); i >= 0 && p.isRenumbered() && p.sharesDisk() {
			ids[i] = p.after.ID
		}
	}
	slices.Sort(ids)
	return ids
}

// poolOf returns the name of the node's Strimzi pool.
func poolOf(n *model.Node) string { return n.Source.Container.Workload.Name }

// nodesOfPool returns the nodes that belong to the named Strimzi pool.
func nodesOfPool(nodes []*model.Node, name string) []*model.Node {
	return sliceutil.Filter(nodes, func(n *model.Node) bool { return poolOf(n) == name })
}

// checkNodePools reports the Strimzi pools that add or remove controllers. Strimzi uses a static
// quorum.
func (c *comparison) checkNodePools() {
	removed := sliceutil.Filter(c.removed, func(old *model.Node) bool {
		return old.Controller && len(nodesOfPool(c.after, poolOf(old))) == 0
	})
	for _, old := range sliceutil.Reject(removed, keepsData) { // checkRemoved reports the others
		c.addRemoval(old, poolOf(old), "node pool "+poolOf(old)+" is removed or renamed").
			explain("Strimzi will delete the pool's pods. The cluster will lose the voters on them.",
				finding.Fixf("Keep node pool %s while it has controllers.", poolOf(old)))
	}

	// A renamed pool and a changed role have their own findings.
	for _, pool := range sliceutil.GroupBy(sliceutil.Filter(c.after, model.HasControllerRole), poolOf) {
		workload := pool[0].Source.Container.Workload
		oldPool := nodesOfPool(c.before, workload.Name)
		isRenamed := len(oldPool) == 0 && len(removed) > 0
		hasUnknownSize := slices.ContainsFunc(slices.Concat(oldPool, pool), hasUnknownReplicas)
		if len(oldPool) == len(pool) || isRenamed || hasUnknownSize {
			continue
		}
		c.add(rules.UnsafeChange, pool[0], "replicas", fmt.Sprintf("%s:%d", workload.Name, len(oldPool)),
			"the controllers in node pool %s change from %d to %d", workload.Name, len(oldPool), len(pool)).
			placeAt(workload.ReplicasPlace).
			explain("The controllers of a Strimzi cluster are static voters, which Kafka cannot change. "+
				"The quorum can lose its majority, or elect a leader with an empty log.",
				finding.Advice("Keep the number of controllers.").See("static-voters"))
	}
}

// An obstacle is the reason why one node cannot connect to another.
type obstacle int

const (
	noObstacle obstacle = iota
	otherName
	otherPort
	otherProtocol
)

// protocolObstacle compares the protocols of two ends, of which an empty one is unknown.
func protocolObstacle(client, server string) obstacle {
	if client != "" && server != "" && client != server {
		return otherProtocol
	}
	return noObstacle
}

// replicationObstacle returns why a follower cannot fetch from a leader. The follower looks up its own
// inter-broker listener in the leader's registration, so the port may change.
func replicationObstacle(follower, leader *model.Node) obstacle {
	isKnown := follower.InterBroker != "" && !follower.IsUnknown(config.InterBrokerProtocolKey) &&
		len(leader.ValidAdvertised) > 0
	if !follower.Broker || !leader.Broker || !isKnown {
		return noObstacle
	}
	if _, exists := model.FindEndpoint(leader.ValidAdvertised, follower.InterBroker); !exists {
		return otherName
	}
	return protocolObstacle(follower.Protocol(follower.InterBroker), leader.Protocol(follower.InterBroker))
}

// quorumObstacle returns why a node cannot use a controller.
func quorumObstacle(client, controller *model.Node) obstacle {
	name := client.ControllerName()
	if !controller.Controller || name == "" || controller.ControllerName() == "" {
		return noObstacle
	}

	// Since Kafka 3.9, a node looks up the leader's endpoint by its own listener name. Only a broker
	// with static voters does not depend on that.
	needsName := client.Controller || len(client.ValidBootstrap) > 0 && len(client.ValidVoters) == 0
	if needsName && client.Release >= release.V3_9 && !controller.IsControllerName(name) {
		return otherName
	}

	ports := portsOf(client, controller)
	listeners := sliceutil.Filter(controller.ValidListeners, func(e config.Endpoint) bool {
		return controller.IsControllerName(e.Name)
	})
	isContacted := func(e config.Endpoint) bool { return slices.Contains(ports, e.Port) }
	if reached, ok := sliceutil.Find(listeners, isContacted); ok {
		return protocolObstacle(client.Protocol(name), reached.Protocol)
	}

	// A port that the controller itself lists may be forwarded to its listener.
	isForwarded := slices.ContainsFunc(portsOf(controller, controller), func(port int) bool {
		return slices.Contains(ports, port)
	})
	if len(ports) > 0 && len(listeners) > 0 && !isForwarded {
		return otherPort
	}
	return protocolObstacle(client.Protocol(name), controller.Protocol(controller.ControllerName()))
}

// portsOf returns the ports on which the node may contact a controller.
func portsOf(n *model.Node, controller *model.Node) []int {
	if voter, isVoter := n.Voter(controller.ID); isVoter && controller.HasID {
		return []int{voter.Port}
	}
	return sliceutil.Map(n.ValidBootstrap, func(address config.HostPort) int { return address.Port })
}

// rollingObstacle returns why a node that has been restarted cannot talk to a peer that has not. An
// obstacle that also exists within one version is not caused by the restart, and has its own rule.
func rollingObstacle(between func(client, server *model.Node) obstacle, restarted, peer nodePair) obstacle {
	either := func(a, b *model.Node) obstacle { return max(between(a, b), between(b, a)) }
	if either(restarted.before, peer.before) != noObstacle || either(restarted.after, peer.after) != noObstacle {
		return noObstacle
	}
	return either(restarted.after, peer.before)
}

// checkConnections reports the listeners on which old and new nodes cannot talk to each other.
func (c *comparison) checkConnections() {
	// A few peers of each role stand for the others, which keeps the time linear.
	const sampleSize = 3
	controllers := sliceutil.Filter(c.pairs, func(p nodePair) bool { return p.before.Controller })
	brokers := sliceutil.Filter(c.pairs, func(p nodePair) bool { return p.before.Broker })
	peers := slices.Concat(controllers[:min(len(controllers), sampleSize)], brokers[:min(len(brokers), sampleSize)])

	// The first node that makes a change is reported. Controllers come first, because the other nodes
	// only follow their listeners.
	var quorum, replication bool
	for _, p := range c.pairs {
		for _, peer := range peers {
			// If the peers are not among the files, they are probably configured like this node.
			if peer == p && !c.partial {
				continue
			}
			if found := rollingObstacle(quorumObstacle, p, peer); found != noObstacle && !quorum {
				quorum = c.reportControllerListener(p, found)
			}
			if found := rollingObstacle(replicationObstacle, p, peer); found != noObstacle && !replication {
				replication = true
				c.reportInterBrokerListener(p, found)
			}
		}
	}
}

// addListenerFirst is the fix for a listener that cannot change in one rolling restart.
var addListenerFirst = finding.Advice("Use three rolling restarts: add a second listener, switch the nodes to it, " +
	"and then remove the old listener.")

// reportControllerListener reports an obstacle between a node and the quorum. It returns false if the
// node has not changed accordingly.
func (c *comparison) reportControllerListener(p nodePair, found obstacle) bool {
	const why = "During a rolling restart, restarted nodes cannot talk to the controllers that still have the old " +
		"configuration. The quorum can lose its leader."
	oldName := p.before.ControllerName()
	newName := p.after.ControllerName()

	if found == otherName || found == otherProtocol && oldName != newName {
		oldNames := strings.Join(p.before.ControllerNames, ",")
		c.add(rules.ControllerListenerNameDiffers, p.after, config.ControllerNamesKey, oldNames,
			"%s changes from %s to %s",
			config.ControllerNamesKey, oldNames, strings.Join(p.after.ControllerNames, ",")).
			explain(why, finding.Fixf("Keep the controller listener %s.", oldName))
		return true
	}
	if found == otherProtocol {
		c.reportProtocol(p, oldName).explain(why, addListenerFirst)
		return true
	}

	old, _ := model.FindEndpoint(p.before.ValidListeners, oldName)
	current, _ := model.FindEndpoint(p.after.ValidListeners, oldName)
	if old.Port == current.Port || current.Port == 0 {
		return false
	}
	c.add(rules.UnsafeChange, p.after, config.ListenersKey, fmt.Sprintf("%s:%d", oldName, old.Port),
		"the port of controller listener %s changes from %d to %d", oldName, old.Port, current.Port).
		explain(why, addListenerFirst)
	return true
}

// reportInterBrokerListener reports an obstacle between the brokers.
func (c *comparison) reportInterBrokerListener(p nodePair, found obstacle) {
	const why = "During a rolling restart, restarted brokers and the other brokers cannot replicate from each other. " +
		"Writes with acks=all can fail."
	oldName := p.before.InterBroker
	newName := p.after.InterBroker

	switch {
	case oldName != newName:
		c.add(rules.InterBrokerListenerDiffers, p.after,
			p.after.FirstSetKey(config.InterBrokerKey, config.InterBrokerProtocolKey, config.ListenersKey),
			oldName, "the inter-broker listener changes from %s to %s", oldName, newName).
			explain(why, addListenerFirst)
	case found == otherProtocol:
		c.reportProtocol(p, oldName).explain(why, addListenerFirst)
	default:
		c.add(rules.InterBrokerListenerDiffers, p.after, p.after.AdvertisedBy, oldName,
			"the broker no longer advertises a listener that other brokers use").
			explain(why, addListenerFirst)
	}
}

func (c *comparison) reportProtocol(p nodePair, listener string) *change {
	old := p.before.Protocol(listener)
	return c.add(rules.SecurityProtocolDiffers, p.after, config.ProtocolMapKey, listener+":"+old,
		"the protocol of listener %s changes from %s to %s", listener, old, p.after.Protocol(listener))
}
