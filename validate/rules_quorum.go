package validate

import (
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/majority"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// This file has the rules about the size and the type of the controller quorum.

// quorumSize returns the number of voters, and reports whether it is known. Without a
// voter list, it counts the controllers. If the cluster may have more nodes, that count is
// only a lower bound, and known is false.
func (c *cluster) quorumSize() (size int, known bool) {
	if len(c.controllers) == 0 {
		return 0, false
	}

	if c.voterSource != nil {
		return len(c.voterSource.voterIDs()), true
	}

	if slices.ContainsFunc(c.controllers, func(n *node) bool { return !n.hasID || len(n.bootstrap) == 0 }) {
		return 0, false
	}
	return len(countIDs(c.controllers)), !c.partial
}

// quorumKey returns the key with which the node finds the quorum.
func quorumKey(n *node) string { return n.firstSetKey(votersKey, bootstrapKey) }

// checkEvenQuorum reports an even number of voters, which tolerates no more failures than
// one voter fewer.
func checkEvenQuorum(c *cluster, r *Rule) {
	size, ok := c.quorumSize()
	if !ok || size%2 != 0 {
		return
	}

	first := c.controllers[0]
	toleratedFailures := size - majority.Of(size)
	r.at(first, quorumKey(first), "the number of voters should be odd: %d voters tolerate %s, the same as %s",
		size, text.Count(toleratedFailures, "failure"), text.Count(size-1, "voter")).
		advise("%s", resizeAdvice(first, "3 or 5"))
}

// checkSingleController reports a quorum that tolerates no failure.
func checkSingleController(c *cluster, r *Rule) {
	if size, ok := c.quorumSize(); ok && size == 1 {
		first := c.controllers[0]
		r.at(first, quorumKey(first), "the quorum has only 1 controller").
			advise("%s", resizeAdvice(first, "3"))
	}
}

// checkQuorumTooLarge reports more than 5 voters. Even sizes are left to [EvenQuorum].
func checkQuorumTooLarge(c *cluster, r *Rule) {
	const maxRecommended = 5
	if size, ok := c.quorumSize(); ok && size > maxRecommended && size%2 == 1 {
		first := c.controllers[0]
		r.at(first, quorumKey(first), "the quorum has %d voters, more than the recommended 5", size).
			advise("%s", resizeAdvice(first, "3 or 5"))
	}
}

// resizeAdvice returns the advice for changing the number of controllers. count is a phrase
// such as "3 or 5".
func resizeAdvice(controller *node, count string) string {
	// Strimzi generates the voter list from its node pools.
	if strings.HasPrefix(controller.src.Container.Name, "KafkaNodePool/") {
		return "For a new cluster, set replicas in the KafkaNodePool so that the cluster has " + count +
			" controllers. Strimzi does not support changing " + votersKey + " later."
	}
	return "Run " + count + " controllers, and list them in " + quorumKey(controller) + "."
}

// checkControllersOnOneHost reports voters that share a host, and therefore fail together.
func checkControllersOnOneHost(c *cluster, r *Rule) {
	ref := c.voterSource
	if ref == nil || len(c.controllers) == 0 {
		return
	}

	seen := map[string]config.Voter{}
	for _, v := range ref.voters {
		other, isShared := seen[v.Host]
		seen[v.Host] = v
		if !isShared || !isNamed(v.Host) {
			continue
		}

		// The same ID or port is reported by duplicate-voter-id or duplicate-voter-endpoint.
		if other.ID != v.ID && other.Port != v.Port {
			r.at(ref, votersKey, "voters %d and %d are on the same host, %s", other.ID, v.ID, v.Host).
				pointAt(voterEntry(v))
		}
	}
}

// quorumScheme returns, as a [trait], the key with which a node finds the quorum. A node
// that sets both keys is compatible with either, and is not compared.
func quorumScheme(n *node) string {
	hasVoters := len(n.list(votersKey)) > 0 || n.isUnknown(votersKey)
	hasBootstrap := len(n.list(bootstrapKey)) > 0 || n.isUnknown(bootstrapKey)
	switch {
	case hasVoters && !hasBootstrap:
		return votersKey
	case hasBootstrap && !hasVoters:
		return bootstrapKey
	}
	return ""
}

// checkMixedQuorumConfig reports clusters that mix static and dynamic quorum settings.
func checkMixedQuorumConfig(c *cluster, r *Rule) {
	lacksVoters := func(n *node) bool { return voterMap(n) == "" }
	if len(c.controllers) > 0 && !slices.ContainsFunc(c.controllers, lacksVoters) {
		reportBrokersWithoutVoters(c, r)
		return
	}

	forEachDeviating(c.nodes, c.nodes, quorumScheme, isController, func(n, ref *node) {
		r.at(n, quorumKey(n), "this node uses %s, but other nodes use %s", quorumScheme(n), quorumScheme(ref)).
			compareWith(ref, quorumKey(ref), otherNodeLabel)
	})
}

// reportBrokersWithoutVoters reports the brokers that have only bootstrap servers, although every
// controller lists voters. Only the metadata log shows whether that quorum is really static.
func reportBrokersWithoutVoters(c *cluster, r *Rule) {
	for _, n := range c.nodes {
		if quorumScheme(n) != bootstrapKey {
			continue
		}
		r.at(n, bootstrapKey, "the controllers set %s, but this broker does not", votersKey).
			because("If the quorum is static, no broker starts with only "+bootstrapKey+
				", because a broker registers through its voter list.").
			advise("Copy %s from a controller's configuration.", votersKey).
			compareWith(c.voterSource, votersKey, "the voters are set here")
	}
}

// checkControllerListenerNameDiffers reports nodes whose controller listener name differs
// from that of the controllers.
func checkControllerListenerNameDiffers(c *cluster, r *Rule) {
	forEachDeviating(c.nodes, c.controllers, (*node).controllerName, nil, func(n, ref *node) {
		// While a cluster moves to another listener, the controllers serve both.
		lacksListener := func(other *node) bool { return !slices.Contains(other.controllerNames, n.controllerName()) }
		if !slices.ContainsFunc(c.controllers, lacksListener) {
			return
		}

		// In a static quorum, a different name is harmless, with one exception: since Kafka
		// 3.9 (KIP-853), a controller exits if the leader has no listener with that name.
		isStaticQuorum := len(n.voters) > 0
		isNameAccepted := slices.Contains(ref.ControllerListenerNames, n.controllerName())
		willExit := n.controller && n.Release >= release.V3_9 && !isNameAccepted

		r.at(n, controllerKey, "controller.listener.names is %s on this node but %s on the controllers",
			n.controllerName(), ref.controllerName()).
			severityIf(isStaticQuorum && !willExit, finding.Info).
			compareWith(ref, controllerKey, "the controllers' listener name is set here")
	})
}
