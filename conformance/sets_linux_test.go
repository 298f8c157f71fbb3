//go:build conformance && linux

package conformance

import (
	"regexp"
	"strings"
)

// The outcomes of a set, in addition to outcomeRefuses and outcomeWaits.
const (
	outcomeUnusable = "unusable" // all nodes run, but clients miss a broker, or writes or commits fail
	outcomeDefaults = "defaults" // a new topic does not get the defaults in the brokers' files
	outcomeFailover = "failover" // everything works until the active controller stops
	outcomeWorks    = "works"
)

// A setLayout is the shape of a healthy cluster. Nodes 1 to 3 are the controllers.
type setLayout struct {
	isDynamic   bool
	isDedicated bool // nodes 4 to 6 are the brokers; otherwise nodes 1 to 3 have both roles
}

var (
	dynamicCombined  = setLayout{isDynamic: true}
	dynamicDedicated = setLayout{isDynamic: true, isDedicated: true}
	staticCombined   = setLayout{}
	staticDedicated  = setLayout{isDedicated: true}
)

// A setEdit is one edit to the files of a healthy cluster.
type setEdit struct {
	name    string
	layout  setLayout
	changes []fileChange
	outcome string // what Kafka does
}

// A fileChange replaces the matches of a pattern in the files of some nodes.
type fileChange struct {
	ids                  nodeIDs
	pattern, replacement string
}

// nodeIDs selects the files that a change applies to.
type nodeIDs []int

var (
	onControllers = nodeIDs{1, 2, 3}
	onBrokers     = nodeIDs{4, 5, 6} // only in the dedicated layouts
	onBothRoles   = nodeIDs{1, 2, 3, 4, 5, 6}
)

func onNode(id int) nodeIDs {
	return nodeIDs{id}
}

func (ids nodeIDs) replace(pattern, replacement string) fileChange {
	return fileChange{ids: ids, pattern: pattern, replacement: replacement}
}

// set changes the value of a key that the files already have.
func (ids nodeIDs) set(key, value string) fileChange {
	return ids.replace(`(?m)^`+regexp.QuoteMeta(key)+`=.*`, key+"="+value)
}

func (ids nodeIDs) remove(key string) fileChange {
	return ids.replace(`(?m)^`+regexp.QuoteMeta(key)+`=.*\n`, "")
}

func (ids nodeIDs) add(lines ...string) fileChange {
	return ids.replace(`\z`, strings.Join(lines, "\n")+"\n")
}

const (
	votersKey    = "controller.quorum.voters"
	bootstrapKey = "controller.quorum.bootstrap.servers"

	prodVoters     = "1@kafka1.prod.example.net:9093,2@kafka2.prod.example.net:9093,3@kafka3.prod.example.net:9093"
	prodServers    = "kafka1.prod.example.net:9093,kafka2.prod.example.net:9093,kafka3.prod.example.net:9093"
	stagingVoters  = "1@kafka1.stage.example.net:9093,2@kafka2.stage.example.net:9093,3@kafka3.stage.example.net:9093"
	stagingServers = "kafka1.stage.example.net:9093,kafka2.stage.example.net:9093,kafka3.stage.example.net:9093"
)

// operatorEdits are edits that operators make. They were chosen without regard to the rules of
// validate, and before any of them had run. Do not remove an edit because validate misses it.
var operatorEdits = []setEdit{
	{
		name: "bootstrap-servers-have-voter-ids", layout: dynamicDedicated,
		changes: []fileChange{onBrokers.set(bootstrapKey, prodVoters)},
		outcome: outcomeRefuses,
	},
	{
		name: "bootstrap-servers-have-listener-names", layout: dynamicDedicated,
		changes: []fileChange{onBrokers.replace(`kafka\d[\w.]+:9093`, "CONTROLLER://$0")},
		outcome: outcomeWorks,
	},
	{
		name: "bootstrap-servers-have-spaces", layout: dynamicCombined,
		changes: []fileChange{onControllers.set(bootstrapKey, strings.ReplaceAll(prodServers, ",", ", "))},
		outcome: outcomeWorks,
	},
	{
		name: "bootstrap-servers-are-quoted", layout: dynamicDedicated,
		changes: []fileChange{onBrokers.set(bootstrapKey, `"`+prodServers+`"`)},
		outcome: outcomeRefuses,
	},
	{
		name: "bootstrap-servers-have-short-names", layout: dynamicDedicated,
		changes: []fileChange{onBothRoles.set(bootstrapKey, "kafka1:9093,kafka2:9093,kafka3:9093")},
		outcome: outcomeWorks,
	},
	{
		name: "controller-advertises-its-neighbor", layout: dynamicDedicated,
		changes: []fileChange{onNode(3).set("advertised.listeners", "CONTROLLER://kafka2.prod.example.net:9093")},
		outcome: outcomeFailover,
	},
	{
		name: "controller-listener-binds-localhost", layout: dynamicCombined,
		changes: []fileChange{onNode(3).replace(`(\nlisteners=.*CONTROLLER://)[\w.]+`, "${1}localhost")},
		outcome: outcomeFailover,
	},
	{
		name: "controller-listener-is-not-advertised", layout: dynamicCombined,
		changes: []fileChange{onControllers.replace(`(advertised.*),CONTROLLER.*`, "$1")},
		outcome: outcomeWorks,
	},
	{
		name: "sasl-only-on-controllers", layout: dynamicDedicated,
		changes: []fileChange{
			onControllers.replace(`CONTROLLER:PLAINTEXT`, "CONTROLLER:SASL_PLAINTEXT"),
			onControllers.add("sasl.enabled.mechanisms=PLAIN", "sasl.mechanism.controller.protocol=PLAIN",
				"listener.name.controller.plain.sasl.jaas.config="+
					"org.apache.kafka.common.security.plain.PlainLoginModule required "+
					`username="a" password="b" user_a="b";`),
		},
		outcome: outcomeWaits,
	},
	{
		name: "super-users-separated-by-commas", layout: dynamicCombined,
		changes: []fileChange{onControllers.add(
			"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
			"super.users=User:admin,User:ANONYMOUS")},
		outcome: outcomeWaits,
	},
	{
		name: "brokers-advertise-one-load-balancer", layout: dynamicDedicated,
		changes: []fileChange{onBrokers.replace(`(advertised.*CLIENT://)kafka\d`, "${1}kafka")},
		outcome: outcomeUnusable,
	},
	{
		name: "advertised-host-is-misspelled", layout: dynamicCombined,
		changes: []fileChange{onNode(3).replace(`(advertised.*CLIENT://)kafka`, "${1}kafak")},
		outcome: outcomeUnusable,
	},
	{
		name: "one-broker-has-lowercase-listeners", layout: dynamicDedicated,
		changes: []fileChange{onNode(6).replace(`INTERNAL`, "internal"), onNode(6).replace(`CLIENT`, "client")},
		outcome: outcomeWorks,
	},
	{
		name: "one-broker-has-no-rack", layout: dynamicDedicated,
		changes: []fileChange{onNode(4).add("broker.rack=a"), onNode(5).add("broker.rack=b")},
		outcome: outcomeWorks,
	},
	{
		name: "partitions-only-on-brokers", layout: dynamicDedicated,
		changes: []fileChange{onControllers.remove("num.partitions")},
		outcome: outcomeDefaults,
	},
	{
		name: "minimum-equals-the-factor", layout: dynamicCombined,
		changes: []fileChange{onControllers.set("min.insync.replicas", "3")},
		outcome: outcomeFailover,
	},
	{
		name: "one-broker-has-no-jaas-config", layout: dynamicDedicated,
		changes: []fileChange{
			onBrokers.replace(`CLIENT:PLAINTEXT`, "CLIENT:PLAINTEXT,PARTNER:SASL_PLAINTEXT"),
			onBrokers.replace(`,CLIENT://([\w.]+):9094`, "$0,PARTNER://$1:9095"),
			onBrokers.add("sasl.enabled.mechanisms=SCRAM-SHA-512"),
			nodeIDs{4, 5}.add("listener.name.partner.scram-sha-512.sasl.jaas.config=" +
				"org.apache.kafka.common.security.scram.ScramLoginModule required;"),
		},
		outcome: outcomeRefuses,
	},
	{
		name: "brokers-keep-zookeeper-keys", layout: dynamicDedicated,
		changes: []fileChange{
			onBrokers.replace(`node.id=(\d)`, "$0\nbroker.id=$1"),
			onBrokers.add("zookeeper.connect=zookeeper.prod.example.net:2181", "inter.broker.protocol.version=3.9"),
		},
		outcome: outcomeWorks,
	},
	{
		name: "voters-include-planned-controllers", layout: staticDedicated,
		changes: []fileChange{
			onBothRoles.set(votersKey, prodVoters+",7@kafka7.prod.example.net:9093,8@kafka8.prod.example.net:9093"),
		},
		outcome: outcomeFailover,
	},
}

// quorumEdits show where a node looks for the quorum.
var quorumEdits = []setEdit{
	{name: "unchanged-dynamic-combined", layout: dynamicCombined, outcome: outcomeWorks},
	{name: "unchanged-dynamic-dedicated", layout: dynamicDedicated, outcome: outcomeWorks},
	{name: "unchanged-static-combined", layout: staticCombined, outcome: outcomeWorks},
	{name: "unchanged-static-dedicated", layout: staticDedicated, outcome: outcomeWorks},
	{
		name: "brokers-have-voters-and-localhost", layout: staticDedicated,
		changes: []fileChange{onBrokers.add(bootstrapKey + "=localhost:9093")},
		outcome: outcomeWaits,
	},
	{
		name: "brokers-have-only-localhost", layout: dynamicDedicated,
		changes: []fileChange{onBrokers.set(bootstrapKey, "localhost:9093")},
		outcome: outcomeWaits,
	},
	{
		name: "one-broker-has-only-localhost", layout: dynamicDedicated,
		changes: []fileChange{onNode(6).set(bootstrapKey, "localhost:9093")},
		outcome: outcomeWaits,
	},
	{
		name: "all-files-name-another-environment", layout: dynamicDedicated,
		changes: []fileChange{onBothRoles.set(bootstrapKey, stagingServers)},
		outcome: outcomeWaits,
	},
	{
		name: "brokers-list-only-the-first-leader", layout: dynamicDedicated,
		changes: []fileChange{onBrokers.set(bootstrapKey, "kafka1.prod.example.net:9093")},
		outcome: outcomeFailover,
	},
	{
		name: "brokers-of-a-static-quorum-have-no-voters", layout: staticDedicated,
		changes: []fileChange{onBrokers.remove(votersKey), onBrokers.add(bootstrapKey + "=" + prodServers)},
		outcome: outcomeWaits,
	},
	{
		name: "voters-bootstrap-from-another-environment", layout: staticCombined,
		changes: []fileChange{onControllers.add(bootstrapKey + "=" + stagingServers)},
		outcome: outcomeWorks,
	},
	{
		name: "brokers-have-voters-of-another-environment", layout: staticDedicated,
		changes: []fileChange{onBrokers.set(votersKey, stagingVoters), onBrokers.add(bootstrapKey + "=" + prodServers)},
		outcome: outcomeWaits,
	},
}
