package config

import "fmt"

// This file states each problem in a short sentence, because Kafka's messages are long and
// often describe a rule instead of the mistake.

// fixedHeadlines has the headlines that do not depend on the configuration.
var fixedHeadlines = map[Code]string{
	BadEscape:                  `the file has a malformed \u escape`,
	IDsDiffer:                  "node.id and broker.id have different values",
	RolesMissing:               "process.roles is not set",
	MigrationProtocolOld:       "inter.broker.protocol.version is too low for a ZooKeeper migration",
	QuorumMissing:              "the node has no address of a controller",
	ClientListenerOnController: "listeners has a broker listener, but the node is only a controller",
	ControllerListenerOnBroker: "listeners has a controller listener, but the node is only a broker",
	ControllerNamesMissing:     "controller.listener.names is not set",
	ControllerListenerMissing:  "controller.listener.names has a name that is not in listeners",
	ControllerPortShared:       "the controller listener and the broker need separate ports in listeners",
	InterBrokerListenerMissing: "the inter-broker listener is not among the broker's advertised listeners",
	AdvertisedUnroutable:       "the node would advertise the address 0.0.0.0",
	VoterUnroutable:            "controller.quorum.voters has the address 0.0.0.0",
	SASLMechanismDisabled:      "the inter-broker SASL mechanism is not enabled on the inter-broker listener",
}

// headline returns the headline of a problem whose check did not set one.
func (c *checker) headline(problem *Problem) string {
	if fixed, ok := fixedHeadlines[problem.Code]; ok {
		return fixed
	}

	switch {
	case problem.Code == BrokerIsVoter:
		return fmt.Sprintf("node %d is in %s, but is only a broker", c.integer("node.id"), VotersKey)
	case problem.Code == ControllerIsNoVoter:
		return fmt.Sprintf("controller %d is not in %s", c.integer("node.id"), VotersKey)
	case problem.Code == MigrationIncomplete:
		return problem.Key + " must be set for a ZooKeeper migration"
	case problem.Code == PortOutOfRange:
		return "invalid port in " + problem.Key
	case !c.IsSet(problem.Key):
		return problem.Key + " must be set"
	case problem.Single:
		return "invalid value for " + problem.Key
	}
	return problem.Key + " is invalid for this node"
}

// unmappedHeadline returns the headline for a listener that has no security protocol.
func unmappedHeadline(listener string) string {
	return "listener " + listener + " is not in " + ProtocolMapKey
}
