//go:build conformance

package conformance

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/binary"
	"encoding/pem"
	"errors"
	"fmt"
	"hash/crc32"
	"math/big"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/testkit/sampling"
)

// TestDoctorProbes causes problems that doctor can find only by querying the running
// brokers. The subtests run in order on one cluster.
func TestDoctorProbes(t *testing.T) {
	beginParallel(t)
	k := fetchKafka(t, "4.3.1")
	first := newNode(t, k, 1, combinedRoles)
	second := newNode(t, k, 2, "broker")
	nodes := []*node{first, second}

	// The second broker starts with a certificate that expired two days ago.
	keystore := filepath.Join(second.dir, "keystore.pem")
	writePEMKeystore(t, keystore, time.Now().AddDate(0, 0, -2))
	second.set("listeners", fmt.Sprintf("%s,EXTERNAL://127.0.0.1:%d", second.property("listeners"), freePort(t)))
	second.set("listener.security.protocol.map", second.property("listener.security.protocol.map")+",EXTERNAL:SSL")
	second.set("listener.name.external.ssl.keystore.type", "PEM")
	second.set("listener.name.external.ssl.keystore.location", keystore)

	// Disable the mechanisms by which Kafka prevents hanging transactions and aborts old ones.
	first.set("transaction.partition.verification.enable", "false")
	for _, n := range nodes {
		n.set("transaction.abort.timed.out.transaction.cleanup.interval.ms", "3600000")
	}

	allowAging(nodes...)
	staticQuorum(t, nodes...)
	h := newHost(t, k)
	for _, n := range nodes {
		n.format(t)
		h.start(t, n)
		waitForBroker(t, n)
	}
	ageCluster(t, first)

	t.Run("an expired certificate that is still served", func(t *testing.T) {
		writePEMKeystore(t, keystore, time.Now().AddDate(1, 0, 0))
		diagnoseAndFix(t, nodes,
			"certificate-invalid: listener EXTERNAL of node 2 serves a certificate that expired on")
	})

	t.Run("a hanging transaction", func(t *testing.T) { testHangingTransaction(t, first, nodes) })
	t.Run("a throttled reassignment", func(t *testing.T) { testThrottledReassignment(t, first) })
	t.Run("a restart that affects availability", func(t *testing.T) { testRestartWithImpact(t, first, second) })
	t.Run("a transaction that outlives its timeout", func(t *testing.T) { testOldTransaction(t, first, nodes) })
}

// testHangingTransaction checks that doctor finds a hanging transaction, both through
// kubectl's port-forwards and from the configuration files, and that the fix ends it.
func testHangingTransaction(t *testing.T, first *node, nodes []*node) {
	path := "PATH=" + writeKubectl(t, nodes) + ":" + os.Getenv("PATH")
	createTopicOn(t, first, "hanging", nil)
	writeOutsideTransaction(t, first, "hanging")
	eventually(t, "doctor finds the transaction through port-forwards", func() error {
		r := runCommand(t, first.dir, "env", path, kraftctl(t), "doctor", "k8s://prod/kafka")
		if !strings.Contains(r.stdout, "k8s://prod/kafka: error: partition hanging-0 has a hanging transaction") {
			return errors.New(r.stdout + r.stderr)
		}
		return nil
	})
	produce(t, connect(t, first.address()), "hanging", "blocked")

	follows(t, risky.AbortTransaction)
	diagnoseAndFix(t, nodes, "hanging-transaction: partition hanging-0 has a hanging transaction")
	mustReadCommitted(t, first, "hanging", "blocked")
}

// mustReadCommitted checks the values that a read_committed consumer receives from partition 0.
func mustReadCommitted(t *testing.T, n *node, topic string, want ...string) {
	t.Helper()
	consumer := connect(t, n.address(), kgo.ConsumeTopics(topic), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	defer consumer.Close()
	mustRead(t, consumer, "a read_committed consumer", map[int32][]string{0: want})
}

// TestLostCommitMarker follows the fix for a transaction that hangs although it was committed.
func TestLostCommitMarker(t *testing.T) {
	t.Parallel()
	for _, version := range sample(1, []string{"4.3.1", "3.9.2"}) {
		t.Run(version, func(t *testing.T) {
			beginParallel(t)
			n := newNode(t, fetchKafka(t, version), 1, combinedRoles)
			allowAging(n)
			staticQuorum(t, n)
			n.format(t)
			startAll(t, n)
			ageCluster(t, n)

			const topic = "ledger"
			createTopicOn(t, n, topic, nil)
			values := strings.Fields("0 1 2 3 4 5 6 7 8 9")
			commitValues(t, n, topic, values...)
			mustReadCommitted(t, n, topic, values...)
			awaitCompleteCommit(t, n, topic)
			killNodes(n)
			tearLastBatch(t, n, topic+"-0")
			startAll(t, n)

			follows(t, risky.CommitHangingTransaction)
			nodes := []*node{n}
			hanging := waitForFirstFinding(t, nodes, "hanging-transaction: partition ledger-0")
			if fencingsIn(t, hanging) > 0 {
				t.Errorf("the coordinator has lost no epoch, but the fix is: %s", hanging.Fix)
			}
			read := lastCommand(t, hanging.FixOptions)
			runScript(t, n.kafka, fmt.Sprintf(`test "$(%s | grep -c '^[0-9]$')" = %d`, read, len(values)), "")
			commitValues(t, n, topic, "next")
			mustReadCommitted(t, n, topic, append(values, "next")...)
			mustHaveRecentRecords(t, n)
		})
	}
}

func awaitCompleteCommit(t *testing.T, n *node, id string) {
	t.Helper()
	eventually(t, "the coordinator completes the commit", func() error {
		states, err := kadm.NewClient(connect(t, n.address())).DescribeTransactions(requestContext(t), id)
		if state := states[id].State; err == nil && state != "CompleteCommit" {
			return fmt.Errorf("the state is %s", state)
		}
		return err
	})
}

// commitValues writes values in one transaction, whose transactional ID is the name of the topic.
func commitValues(t *testing.T, n *node, topic string, values ...string) {
	t.Helper()
	producer := connect(t, n.address(), kgo.TransactionalID(topic))
	defer producer.Close()
	if err := producer.BeginTransaction(); err != nil {
		t.Fatal(err)
	}
	for _, value := range values {
		produce(t, producer, topic, value)
	}
	if err := producer.EndTransaction(requestContext(t), kgo.TryCommit); err != nil {
		t.Fatal(err)
	}
}

// testThrottledReassignment moves 20 MiB from broker 1 to broker 2 at 1 KiB/s.
func testThrottledReassignment(t *testing.T, first *node) {
	requireFullSuite(t)
	createTopicOn(t, first, "moving", map[string]string{"follower.replication.throttled.replicas": "0:2"})
	produceRandom(t, first, "moving", 20*mebibyte)

	admin := kadm.NewClient(connect(t, first.address()))
	rate := []kadm.AlterConfig{{Name: "follower.replication.throttled.rate", Value: new("1024")}}
	if _, err := admin.AlterBrokerConfigs(requestContext(t), rate, 2); err != nil {
		t.Fatal(err)
	}
	move := kadm.AlterPartitionAssignmentsReq{"moving": {0: {2}}}
	if _, err := admin.AlterPartitionAssignments(requestContext(t), move); err != nil {
		t.Fatal(err)
	}

	restart := runCommand(t, first.dir, kraftctl(t), "restart-order", "--next", controllersURL(first))
	if want := "a reassignment is still copying 1 partition (moving-0)"; !strings.Contains(restart.stderr, want) {
		t.Errorf("restart-order --next printed %q, want %q", restart.stderr, want)
	}

	// The following tests need a cluster without a reassignment.
	rate[0].Op = kadm.DeleteConfig
	if _, err := admin.AlterBrokerConfigs(requestContext(t), rate, 2); err != nil {
		t.Fatal(err)
	}
	eventually(t, "the reassignment completes", func() error {
		moving, err := admin.ListPartitionReassignments(requestContext(t), kadm.TopicsSet{"moving": {0: {}}})
		if len(moving) > 0 {
			return errors.New("moving-0 is still being reassigned")
		}
		return err
	})
}

// testRestartWithImpact checks that a rolling restart stops at a broker that has the only
// replica of a partition.
func testRestartWithImpact(t *testing.T, first, second *node) {
	createTopicOn(t, second, "single", nil)
	r := runCommand(t, first.dir, kraftctl(t),
		"restart-order", "--next", "--wait", "1m", controllersURL(first))
	if r.code != exitProblem || !strings.Contains(r.stderr, "would affect availability") {
		t.Errorf("restart-order --next must stop because of the impact, got %v", r)
	}
	if r.stdout != "" {
		t.Errorf("restart-order --next printed %q, want no node to restart", r.stdout)
	}
}

// testOldTransaction leaves a transaction open for longer than its timeout.
func testOldTransaction(t *testing.T, first *node, nodes []*node) {
	requireFullSuite(t)
	createTopicOn(t, first, "abandoned", nil)
	producer := connect(t, first.address(),
		kgo.TransactionalID("abandoned"), kgo.TransactionTimeout(15*time.Second))
	if err := producer.BeginTransaction(); err != nil {
		t.Fatal(err)
	}
	produce(t, producer, "abandoned", "one")
	opened := time.Now()

	// Before the timeout, the open transaction is not a problem.
	time.Sleep(10 * time.Second)
	mustBeSilent(t, "a young transaction", nodes)

	// A minute after the timeout, it is.
	time.Sleep(time.Until(opened.Add(75 * time.Second)))
	diagnoseAndFix(t, nodes, "transaction-timeout-exceeded: a transaction has been open in partition abandoned-0")
}

// diagnoseAndFix waits until doctor's first finding begins with want, runs the fix of that
// finding, and waits until doctor finds nothing. The first node must have both roles.
func diagnoseAndFix(t *testing.T, nodes []*node, want string) {
	t.Helper()
	if sampling.IsFullSuite() {
		// Given only an address, doctor must also print a command.
		for _, address := range []string{nodes[0].address(), nodes[0].controllerAddress()} {
			lastCommand(t, waitForFirstFinding(t, nil, want, "kafka://"+address).FixOptions)
		}
	}

	operator{kafka: nodes[0].kafka}.follow(t, waitForFirstFinding(t, nodes, want).FixOptions)
	waitForCleanReport(t, nodes)
}

// writeKubectl returns a directory with a stand-in for kubectl, which presents the nodes
// as the pods of StatefulSet prod/kafka. Their ports are already local, so it need not
// forward anything.
func writeKubectl(t *testing.T, nodes []*node) string {
	t.Helper()
	var pods []string
	for _, n := range nodes {
		pods = append(pods, fmt.Sprintf(`{"kind": "Pod", "metadata": {"name": "kafka-%d", "namespace": "prod"},
			"spec": %s, "status": {"containerStatuses": [{"name": "kafka", "ready": true, "state": {"running": {}}}]}}`,
			n.id, podSpec(n)))
	}
	templateSpec := podSpec(nodes[len(nodes)-1])

	// The script skips leading flags. For port-forward, $4 is the port, as in ":9092".
	script := fmt.Sprintf(`#!/bin/sh
while case $1 in --*) true ;; *) false ;; esac; do shift; done
case "$1 $2" in
'get statefulsets.apps') echo '{"metadata": {"name": "kafka", "namespace": "prod"},
  "spec": {"replicas": %d, "ordinals": {"start": 1}, "serviceName": "kafka", "template": {"spec": %s}}}' ;;
'get pods') echo '{"kind": "List", "items": [%s]}' ;;
'get '*) ;;
'port-forward '*) echo "Forwarding from 127.0.0.1$4 -> ${4#:}"; exec sleep 60 ;;
*) echo "error: unexpected command: $*" >&2; exit 1 ;;
esac
`, len(nodes), templateSpec, strings.Join(pods, ", "))

	dir := t.TempDir()
	mustWriteFile(t, filepath.Join(dir, "kubectl"), script, 0o755)
	return dir
}

// podSpec returns the JSON specification of a pod that runs the image apache/kafka with the
// node's configuration. The image reads a key such as node.id from KAFKA_NODE_ID.
func podSpec(n *node) string {
	separators := strings.NewReplacer(".", "_", "_", "__", "-", "___")
	var env []string
	for _, line := range n.props {
		key, value, _ := strings.Cut(line, "=")
		name := "KAFKA_" + strings.ToUpper(separators.Replace(key))
		env = append(env, fmt.Sprintf(`{"name": %q, "value": %q}`, name, value))
	}
	return fmt.Sprintf(`{"subdomain": "kafka", "containers": [{"name": "kafka", "image": "apache/kafka:4.3.1",
			"env": [%s]}]}`, strings.Join(env, ", "))
}

// writePEMKeystore writes a key and a self-signed certificate for the loopback address.
func writePEMKeystore(t *testing.T, path string, expiry time.Time) {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{
		SerialNumber: big.NewInt(expiry.Unix()),
		Subject:      pkix.Name{CommonName: "broker"},
		IPAddresses:  []net.IP{net.IPv4(127, 0, 0, 1)},
		NotBefore:    time.Now().AddDate(-1, 0, 0),
		NotAfter:     expiry,
	}
	certificate, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}
	encodedKey, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		t.Fatal(err)
	}

	content := slices.Concat(
		pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: encodedKey}),
		pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate}),
	)
	mustWriteFile(t, path, string(content), 0o600)
}

// createTopicOn creates a topic with one partition, whose only replica is on broker n.
func createTopicOn(t *testing.T, n *node, name string, configs map[string]string) {
	t.Helper()
	request := newCreateTopicRequest(name, configs, []int32{int32(n.id)})
	response, err := request.RequestWith(requestContext(t), connect(t, n.address()))
	if err == nil {
		err = responseError(response.Topics[0].ErrorCode, response.Topics[0].ErrorMessage)
	}
	if err != nil {
		t.Fatalf("cannot create topic %s: %v", name, err)
	}
}

// produceRandom writes size bytes of records that cannot be compressed.
func produceRandom(t *testing.T, n *node, topic string, size int) {
	t.Helper()
	client := connect(t, n.address())
	value := make([]byte, 256<<10)
	_, _ = rand.Read(value) // never fails
	for range size / len(value) {
		produce(t, client, topic, string(value))
	}
}

// writeOutsideTransaction writes a transactional record without adding the partition to a
// transaction, like a produce request that arrives after the abort marker (KIP-890).
func writeOutsideTransaction(t *testing.T, n *node, topic string) {
	t.Helper()
	const transactionalID = "late"

	// From version 12 on, a produce request adds the partition to the transaction.
	versions := kversion.Stable()
	versions.SetMaxKeyVersion(int16(kmsg.Produce), 11)
	client := connect(t, n.address(), kgo.TransactionalID(transactionalID), kgo.MaxVersions(versions))
	id, epoch, err := client.ProducerID(requestContext(t))
	if err != nil {
		t.Fatal(err)
	}

	batch := encodeTransactionalBatch(id, epoch)
	request := kmsg.NewPtrProduceRequest()
	request.TransactionID = new(transactionalID)
	request.Acks = -1 // all in-sync replicas
	request.Topics = []kmsg.ProduceRequestTopic{
		{Topic: topic, Partitions: []kmsg.ProduceRequestTopicPartition{{Records: batch}}},
	}
	response, err := request.RequestWith(requestContext(t), client.Broker(n.id))
	if err == nil {
		result := response.Topics[0].Partitions[0]
		err = responseError(result.ErrorCode, result.ErrorMessage)
	}
	if err != nil {
		t.Fatalf("cannot produce to %s: %v", topic, err)
	}
}

// encodeTransactionalBatch returns a transactional record batch with one record.
func encodeTransactionalBatch(producerID int64, producerEpoch int16) []byte {
	const isTransactional = 0x10 // bit in the attributes of a record batch

	record := kmsg.Record{Value: []byte("late")}
	record.Length = int32(len(record.AppendTo(nil)) - 1) // without the one-byte length itself
	now := time.Now().UnixMilli()
	batch := kmsg.RecordBatch{
		Magic:          2,
		Attributes:     isTransactional,
		FirstTimestamp: now,
		MaxTimestamp:   now,
		ProducerID:     producerID,
		ProducerEpoch:  producerEpoch,
		NumRecords:     1,
		Records:        record.AppendTo(nil),
	}

	// The length and the checksum depend on the encoding, so they are filled in afterwards.
	encoded := batch.AppendTo(nil)
	checksum := crc32.Checksum(encoded[batchCRCEnd:], crc32.MakeTable(crc32.Castagnoli))
	binary.BigEndian.PutUint32(encoded[batchLengthStart:], uint32(len(encoded)-batchLengthEnd))
	binary.BigEndian.PutUint32(encoded[batchCRCStart:], checksum)
	return encoded
}
