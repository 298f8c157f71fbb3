//go:build conformance && linux

package conformance

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/testkit/sampling"
)

// TestSets makes one edit to the server.properties files of a healthy cluster, and starts the
// set on Kafka. A set that fails must get an error from validate, or a warning if it fails only
// in some situations. A set that works must not get an error.
//
// Both Kafka and validate are compared with the outcome in the table. validate therefore checks
// every set even if Kafka runs only the sample. Pass -artifacts to keep the files.
func TestSets(t *testing.T) {
	t.Parallel()
	for _, edit := range slices.Concat(operatorEdits, quorumEdits) {
		t.Run(edit.name, func(t *testing.T) {
			beginParallel(t)
			files := edit.apply(t)
			t.Run("validate", func(t *testing.T) {
				checkValidate(t, edit, files)
			})
			if edit.isInSample || sampling.IsFullSuite() {
				t.Run("kafka", func(t *testing.T) {
					checkKafka(t, edit, files)
				})
			}
		})
	}
}

func checkKafka(t *testing.T, edit setEdit, files setFiles) {
	t.Helper()
	outcome, cause := newSetCluster(t, edit, files).observe(t)
	t.Logf("the outcome is %q: %v", outcome, cause)
	if outcome != edit.outcome {
		t.Fatalf("got the outcome %q, want %q", outcome, edit.outcome)
	}
	if cause != nil && !regexp.MustCompile(edit.failure).MatchString(cause.Error()) {
		t.Errorf("the failure does not match %q", edit.failure)
	}
}

func checkValidate(t *testing.T, edit setEdit, files setFiles) {
	t.Helper()
	dir := t.ArtifactDir()
	for id, text := range files {
		mustWriteFile(t, filepath.Join(dir, fmt.Sprintf("kafka%d.properties", id)), text, 0o644)
	}
	got := runCommand(t, dir, kraftctl(t), "validate", "--kafka-version", newestVersion, "--output", "json", ".")
	var report doctorReport
	if err := json.Unmarshal([]byte(got.stdout), &report); err != nil {
		t.Fatalf("cannot parse the output of validate: %v\n%v", err, got)
	}

	hasSeverity := map[string]bool{}
	for _, f := range report.Findings {
		hasSeverity[f.Severity] = true
		t.Logf("%s: %s: %s [%s]", f.File, f.Severity, f.Message, f.Rule)
	}
	isReported := hasSeverity["error"] || hasSeverity["warning"]
	failsAsWritten := slices.Contains([]string{outcomeRefuses, outcomeWaits, outcomeUnusable}, edit.outcome)

	var mistake string
	switch {
	case edit.outcome != outcomeWorks && !isReported:
		mistake = fmt.Sprintf("got no error or warning, but the outcome on Kafka is %q", edit.outcome)
	case failsAsWritten && !hasSeverity["error"]:
		mistake = fmt.Sprintf("got no error, but the outcome on Kafka is %q", edit.outcome)
	case edit.outcome == outcomeWorks && hasSeverity["error"]:
		mistake = "got an error, but the set works"
	case len(edit.changes) == 0 && isReported:
		mistake = "got a warning for an unchanged set, which would let every failing set pass"
	}

	switch {
	case mistake != "" && edit.knownLimitation == "":
		t.Error(mistake)
	case mistake == "" && edit.knownLimitation != "":
		t.Errorf("validate agrees with Kafka; remove the known limitation %q", edit.knownLimitation)
	}
}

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

// The parts of a healthy file. HOST stands for the node's host name.
const (
	setControllerListener = "CONTROLLER://HOST:9093"
	setBrokerListeners    = "INTERNAL://HOST:9092,CLIENT://HOST:9094"

	setCommonLines = `controller.listener.names=CONTROLLER
log.dirs=/var/lib/kafka/data
num.partitions=3
default.replication.factor=3
min.insync.replicas=2
`
	setControllerLines = "listener.security.protocol.map=CONTROLLER:PLAINTEXT\n"
	setBrokerLines     = `listener.security.protocol.map=CONTROLLER:PLAINTEXT,INTERNAL:PLAINTEXT,CLIENT:PLAINTEXT
inter.broker.listener.name=INTERNAL
offsets.topic.replication.factor=3
transaction.state.log.replication.factor=3
transaction.state.log.min.isr=2
share.coordinator.state.topic.replication.factor=3
share.coordinator.state.topic.min.isr=2
`
)

// setHostName returns the host name of a machine in a healthy set.
func setHostName(id int) string {
	return fmt.Sprintf("kafka%d.prod.example.net", id)
}

func (l setLayout) healthyFiles() setFiles {
	quorum := votersKey + "=" + prodVoters
	if l.isDynamic {
		quorum = bootstrapKey + "=" + prodServers
	}

	files := setFiles{}
	addFiles := func(ids nodeIDs, roles, listeners, lines string) {
		for _, id := range ids {
			text := fmt.Sprintf("process.roles=%s\nnode.id=%d\n%s\nlisteners=%s\nadvertised.listeners=%[4]s\n",
				roles, id, quorum, strings.ReplaceAll(listeners, "HOST", setHostName(id)))
			files[id] = text + setCommonLines + lines
		}
	}
	if l.isDedicated {
		addFiles(onControllers, "controller", setControllerListener, setControllerLines)
		addFiles(onBrokers, "broker", setBrokerListeners, setBrokerLines)
	} else {
		addFiles(onControllers, combinedRoles, setBrokerListeners+","+setControllerListener, setBrokerLines)
	}
	return files
}

// A setEdit is one edit to the files of a healthy cluster.
type setEdit struct {
	name    string
	layout  setLayout
	changes []fileChange
	outcome string // what Kafka does

	// These patterns are the evidence that a set fails because of the edit; see setCluster.await.
	failure string // matches the error of the check that fails
	symptom string // matches what the servers keep logging; empty if the error cannot be due to a delay

	// knownLimitation, if set, explains why validate is wrong about this set. The test then
	// fails if validate is right.
	knownLimitation string

	isInSample bool // Kafka runs the set even without the full suite
}

// setFiles has the text of each node's server.properties, by the number of its machine.
type setFiles map[int]string

// apply returns the files of the layout after the edit.
func (e setEdit) apply(t *testing.T) setFiles {
	t.Helper()
	files := e.layout.healthyFiles()
	for _, change := range e.changes {
		for _, id := range change.ids {
			files[id] = mustReplacePattern(t, files[id], change.pattern, change.replacement)
		}
	}
	return files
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

// Failures and symptoms that several edits have.
const (
	noLeader            = `no controller leads`
	leaderIsUnreachable = `have not found the leader|cannot write through brokers`
	brokersLackLeader   = `nodes \[4 5 6\] have not found the leader`
	brokersAreStarting  = `nodes \[4 5 6\] have not finished starting`

	brokerDials = `RaftManager id=[456]\] Connection to node -\d+ \(` // followed by a bootstrap server
)

// operatorEdits are edits that operators make. They were chosen without regard to the rules of
// validate, and before any of them had run. Do not remove an edit because validate misses it.
// Leave out an edit on which Kafka crashes, as opposed to exiting with an error.
var operatorEdits = []setEdit{
	{
		name: "bootstrap-servers-have-voter-ids", layout: dynamicDedicated,
		changes: []fileChange{onBrokers.set(bootstrapKey, prodVoters)},
		outcome: outcomeRefuses,
		failure: `Failed to parse host name`,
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
		failure: `Failed to parse host name`,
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
		failure: leaderIsUnreachable,
		symptom: `RaftManager id=2\] Voter key for VOTE`,
	},
	{
		name: "controller-listener-binds-localhost", layout: dynamicCombined,
		changes: []fileChange{onNode(3).replace(`(\nlisteners=.*CONTROLLER://)[\w.]+`, "${1}localhost")},
		outcome: outcomeFailover,
		failure: leaderIsUnreachable,
		symptom: `RaftManager id=2\] Connection to node 3 `,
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
		failure: brokersLackLeader,
		symptom: `request of type FETCH during SASL handshake`,
	},
	{
		name: "super-users-separated-by-commas", layout: dynamicCombined,
		changes: []fileChange{onControllers.add(
			"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
			"super.users=User:admin,User:ANONYMOUS")},
		outcome: outcomeWaits,
		failure: noLeader,
		symptom: `AuthorizerNotReadyException`,
	},
	{
		name: "brokers-advertise-one-load-balancer", layout: dynamicDedicated,
		changes: []fileChange{onBrokers.replace(`(advertised.*CLIENT://)kafka\d`, "${1}kafka")},
		outcome: outcomeUnusable,
		failure: `cannot reach broker 5: INVALID_REQUEST`,
	},
	{
		name: "advertised-host-is-misspelled", layout: dynamicCombined,
		changes: []fileChange{onNode(3).replace(`(advertised.*CLIENT://)kafka`, "${1}kafak")},
		outcome: outcomeUnusable,
		failure: `kafak3.* no such host`,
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
		failure: `gets num.partitions=1,`,
	},
	{
		name: "minimum-equals-the-factor", layout: dynamicCombined,
		changes: []fileChange{onControllers.set("min.insync.replicas", "3")},
		outcome: outcomeFailover,
		failure: `cannot write to a topic with the defaults`,
		symptom: `NotEnoughReplicasException`,

		knownLimitation: "an operator may prefer durability to availability, so this is only a suggestion",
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
		failure: `node 6: .*JAAS`,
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
		name: "brokers-do-not-map-the-controller-listener", layout: staticDedicated,
		changes: []fileChange{onBrokers.replace(`CONTROLLER:PLAINTEXT,`, "")},
		outcome: outcomeRefuses,
		failure: `not found in listener.security.protocol.map`,
	},
	{
		name: "voters-include-planned-controllers", layout: staticDedicated,
		changes: []fileChange{
			onBothRoles.set(votersKey, prodVoters+",7@kafka7.prod.example.net:9093,8@kafka8.prod.example.net:9093"),
		},
		outcome: outcomeFailover,
		failure: noLeader,
		symptom: `Completed transition to Prospective`,
	},
}

// quorumEdits show where a node looks for the quorum.
var quorumEdits = []setEdit{
	{name: "unchanged-dynamic-combined", layout: dynamicCombined, outcome: outcomeWorks},
	{name: "unchanged-dynamic-dedicated", layout: dynamicDedicated, outcome: outcomeWorks, isInSample: true},
	{name: "unchanged-static-combined", layout: staticCombined, outcome: outcomeWorks},
	{name: "unchanged-static-dedicated", layout: staticDedicated, outcome: outcomeWorks},
	{
		name: "brokers-have-voters-and-localhost", layout: staticDedicated, isInSample: true,
		changes: []fileChange{onBrokers.add(bootstrapKey + "=localhost:9093")},
		outcome: outcomeWaits,
		failure: brokersLackLeader,
		symptom: brokerDials + `localhost`,
	},
	{
		name: "brokers-have-only-localhost", layout: dynamicDedicated,
		changes: []fileChange{onBrokers.set(bootstrapKey, "localhost:9093")},
		outcome: outcomeWaits,
		failure: brokersLackLeader,
		symptom: brokerDials + `localhost`,
	},
	{
		name: "one-broker-has-only-localhost", layout: dynamicDedicated,
		changes: []fileChange{onNode(6).set(bootstrapKey, "localhost:9093")},
		outcome: outcomeWaits,
		failure: `nodes \[6\] have not found the leader`,
		symptom: brokerDials + `localhost`,
	},
	{
		name: "all-files-name-another-environment", layout: dynamicDedicated,
		changes: []fileChange{onBothRoles.set(bootstrapKey, stagingServers)},
		outcome: outcomeWaits,
		failure: brokersLackLeader,
		symptom: brokerDials + `kafka\d.stage`,
	},
	{
		name: "brokers-list-only-the-first-leader", layout: dynamicDedicated, isInSample: true,
		changes: []fileChange{onBrokers.set(bootstrapKey, "kafka1.prod.example.net:9093")},
		outcome: outcomeFailover,
		failure: brokersLackLeader,
		symptom: brokerDials + `kafka1`,
	},
	{
		name: "brokers-of-a-static-quorum-have-no-voters", layout: staticDedicated,
		changes: []fileChange{onBrokers.remove(votersKey), onBrokers.add(bootstrapKey + "=" + prodServers)},
		outcome: outcomeWaits,
		failure: brokersAreStarting,
		symptom: `Unable to register the broker`,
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
		failure: brokersAreStarting,
		symptom: `name=heartbeat\] Connection to node 1 \(kafka1.stage`,
	},
}
