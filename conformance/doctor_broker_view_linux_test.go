//go:build conformance && linux

package conformance

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/kraftctl/kraftctl/testkit/sampling"
)

// TestBrokerView verifies the verdicts for read-only users who reach only the brokers' client
// listener. One cluster goes through all situations.
func TestBrokerView(t *testing.T) {
	beginParallel(t)
	for i, version := range []string{"4.3.1", "3.9.2"} {
		t.Run(version, func(t *testing.T) {
			if i > 0 {
				requireFullSuite(t)
			}
			c := startHiddenCluster(t, fetchKafka(t, version))
			c.verifyHealthy(t)
			c.verifyHiddenTopics(t)
			c.verifyOnlyDescribe(t)
			if sampling.IsFullSuite() { // each of these commands waits for a timeout
				c.verifyCutOffBroker(t)
				c.verifyMissingLeader(t)
			}
			c.verifyOfflineDisk(t)
			c.verifyDeadBroker(t)
		})
	}
}

// hiddenCluster has controllers 1 to 3 and brokers 4 to 6 in a network namespace. Only the listeners
// of the brokers are published.
type hiddenCluster struct {
	ns      *networkNamespace
	host    *jvmHost
	brokers map[int]*node
	dir     string // has a client file for each user
}

func startHiddenCluster(t *testing.T, k *kafkaRelease) *hiddenCluster {
	t.Helper()
	c := &hiddenCluster{ns: newNetworkNamespace(t), brokers: map[int]*node{}, dir: t.TempDir()}
	nodes := slices.Concat(newNodes(t, k, "controller", 1, 2, 3), newNodes(t, k, "broker", 4, 5, 6))
	for _, n := range nodes {
		n.set("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer")
		n.set("super.users", "User:ANONYMOUS")
		n.set("broker.heartbeat.interval.ms", "500")
		n.set("broker.session.timeout.ms", "5000")
		if n.isController() {
			n.controllerPort = c.ns.guard(t, n.controllerPort).port
			n.set("advertised.listeners", "CONTROLLER://"+n.controllerAddress())
			continue
		}
		n.set("controlled.shutdown.enable", "false")
		n.set("metadata.log.dir", n.logDir)
		n.set("log.dirs", n.logDir+"1,"+n.logDir+"2")
		n.set("replica.high.watermark.checkpoint.interval.ms", "500") // detects a failed disk
		c.ns.publish(t, n.brokerPort)
		c.ns.publish(t, n.saslPort)
		c.brokers[n.id] = n
	}
	staticQuorum(t, nodes...)

	var users []string
	for _, user := range []string{"oncall", "monitor", "team", "denied", "app"} {
		users = append(users, "--add-scram", "SCRAM-SHA-256=[name="+user+",password=secret]")
		mustWriteFile(t, filepath.Join(c.dir, user), "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=SCRAM-SHA-256\n"+
			"sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required "+
			`username="`+user+`" password="secret";`, 0o600)
	}
	for _, n := range nodes {
		n.format(t, users...)
	}

	c.ns.do(func() { c.host = newHost(t, k) })
	eventually(t, "the JVM listens", func() error {
		conn, err := c.ns.dial(t.Context(), "tcp", loopback(c.host.port))
		if err != nil {
			return err
		}
		return conn.Close()
	})
	c.ns.publish(t, c.host.port)
	c.host.start(t, nodes...)
	for _, n := range c.brokers {
		waitForBroker(t, n)
	}
	c.createTopicsAndACLs(t)
	return c
}

func (c *hiddenCluster) createTopicsAndACLs(t *testing.T) {
	t.Helper()
	client := connect(t, c.brokers[4].address())
	createAssignedTopic(t, client, "orders", map[string]string{"min.insync.replicas": "2"}, []int32{4, 5, 6})
	createAssignedTopic(t, client, "ledger", nil, []int32{5})
	createAssignedTopic(t, client, "audit", nil, []int32{6})

	for _, acl := range []*kadm.ACLBuilder{
		kadm.NewACLs().Clusters().Allow("User:oncall", "User:team", "User:denied").Operations(kadm.OpDescribe),
		kadm.NewACLs().Topics("*").Allow("User:oncall", "User:denied").Operations(kadm.OpDescribe),
		kadm.NewACLs().Clusters().Topics("*").Allow("User:oncall").Operations(kadm.OpDescribeConfigs),
		kadm.NewACLs().Clusters().Topics("*").Allow("User:monitor").Operations(kadm.OpDescribe),
		kadm.NewACLs().Topics("orders").Allow("User:team", "User:app").Operations(kadm.OpDescribe),
		kadm.NewACLs().Topics("audit").Deny("User:denied").Operations(kadm.OpDescribe),
	} {
		acl.ResourcePatternType(kadm.ACLPatternLiteral)
		if _, err := kadm.NewClient(client).CreateACLs(requestContext(t), acl); err != nil {
			t.Fatal(err)
		}
	}
}

// expect runs a command as a user through a broker, until it has the exit code and its output matches
// the patterns. It returns false if an earlier attempt exited with 0 although it should not.
func (c *hiddenCluster) expect(t *testing.T, user string, broker int, command string, code int, want ...string) bool {
	t.Helper()
	args := append(strings.Fields(command), "kafka://"+loopback(c.brokers[broker].saslPort), "--command-config", user)
	neverMisled := true
	eventually(t, command+" as "+user, func() error {
		start := time.Now()
		got := runCommand(t, c.dir, kraftctl(t), args...)
		t.Logf("%s as %s through broker %d took %s: %v", command, user, broker, time.Since(start), got)
		neverMisled = neverMisled && (got.code != 0 || code == 0)

		output := strings.Join(strings.Fields(got.stdout+got.stderr), " ")
		isMissing := func(pattern string) bool { return !regexp.MustCompile(pattern).MatchString(output) }
		if got.code != code || slices.ContainsFunc(want, isMissing) || strings.Contains(output, "internal error") {
			return fmt.Errorf("got %v\nwant exit code %d and %q", got, code, want)
		}
		return nil
	})
	return neverMisled
}

// mustNeverPass is like expect for a situation that has already begun.
func (c *hiddenCluster) mustNeverPass(t *testing.T, user string, broker int, command string, code int, want ...string) {
	t.Helper()
	if !c.expect(t, user, broker, command, code, want...) {
		t.Errorf("%s as %s exited with 0, want %d", command, user, code)
	}
}

func (c *hiddenCluster) verifyHealthy(t *testing.T) {
	c.expect(t, "oncall", 4, "status", 0, "Reported by the broker", "3 in 3 topics", `The cluster is healthy\.$`)
	c.expect(t, "oncall", 4, "doctor", 0, `No problems found \(checked`, "controllers,\\s+partitions")
	c.expect(t, "oncall", 4, "quorum status", 0, "fault tolerance: 1")
	c.expect(t, "oncall", 4, "ready", 0, "broker ready")
	c.expect(t, "oncall", 4, "inspect topics", 0, "audit .* ledger .* orders")
	c.expect(t, "oncall", 4, "inspect brokers", 0, "6 - up")
	c.expect(t, "oncall", 4, "inspect voters", 0, "1 - CONTROLLER://.* 3 - CONTROLLER://")
	c.expect(t, "app", 4, "inspect features", 0, `metadata.version \d+`)
	c.expect(t, "oncall", 4, "inspect impact --down 4", 0)
	c.mustNeverPass(t, "oncall", 4, "inspect impact --down 4,5", 1, "ledger-0", "min.insync.replicas is 2")
	c.mustNeverPass(t, "oncall", 4, "restart-order", 1, "audit")
	c.mustNeverPass(t, "oncall", 4, "restart-order --next", 2, "listener CONTROLLER", "ClusterAction")
}

func (c *hiddenCluster) verifyHiddenTopics(t *testing.T) {
	for _, command := range []string{"status", "doctor", "inspect impact --down 6"} {
		c.mustNeverPass(t, "team", 4, command, 2, "1 topic is visible, and ACLs hide 2 other topics")
		c.mustNeverPass(t, "app", 4, command, 2, "1 topic is visible, and ACLs may hide others")
		c.mustNeverPass(t, "denied", 4, command, 2, `ACLs hide 1 other topic \(audit\)`)
	}
}

// verifyOnlyDescribe uses the smallest permissions that the connection guide documents.
func (c *hiddenCluster) verifyOnlyDescribe(t *testing.T) {
	// Three brokers are enough for the default replication factor of the offsets topic.
	c.expect(t, "monitor", 4, "status", 0, `The cluster is healthy\.$`)
	c.expect(t, "monitor", 4, "doctor", 0, `No problems found \(checked`)

	createAssignedTopic(t, connect(t, c.brokers[4].address()), "__consumer_offsets", nil, []int32{4, 5, 6})
	c.expect(t, "monitor", 4, "status", 0, `The cluster is healthy\.$`)
	c.expect(t, "monitor", 4, "doctor", 0, `No problems found \(checked`)
}

func (c *hiddenCluster) verifyCutOffBroker(t *testing.T) {
	c.ns.cut("6")

	// Before Kafka 4.0, the other brokers do not give the address of a fenced broker.
	state := "node 6 is down"
	if c.host.kafka.atLeast("4.0") {
		state = "node 6 is cut off"
	}
	c.expect(t, "oncall", 4, "status", 1, state, "1 partition is offline")
	c.mustNeverPass(t, "oncall", 6, "status", 1, "node 6 is cut off", "1 partition is offline")
	c.mustNeverPass(t, "oncall", 6, "doctor", 1, "broker 6 is cut off", "audit-0")
	c.mustNeverPass(t, "oncall", 6, "ready", 1)
	c.ns.cut()
	c.expect(t, "oncall", 6, "status --wait 1m", 0)
}

func (c *hiddenCluster) verifyMissingLeader(t *testing.T) {
	c.ns.cut("1", "2", "3")
	c.expect(t, "oncall", 4, "status", 1, "no active controller responded", "may be stale")
	c.mustNeverPass(t, "oncall", 4, "doctor", 1, "no quorum leader responded")
	c.ns.cut()
	c.expect(t, "oncall", 4, "status --wait 1m", 0)
}

func (c *hiddenCluster) verifyOfflineDisk(t *testing.T) {
	failDiskWith(t, c.brokers[5], "ledger-0")
	c.expect(t, "oncall", 4, "status", 1, "1 partition is offline")
	c.mustNeverPass(t, "oncall", 4, "doctor", 1, `Start with: log directory \S+ of broker 5 is offline`)
}

func (c *hiddenCluster) verifyDeadBroker(t *testing.T) {
	c.host.send(t, "stop 6")
	c.mustNeverPass(t, "oncall", 4, "status", 1, "node 6 is down", "2 partitions are offline")
	c.mustNeverPass(t, "oncall", 4, "doctor", 1, "broker 6 is down", "audit-0")
	c.mustNeverPass(t, "app", 4, "doctor", 1, "broker 6 is fenced") // app may not describe the quorum
	c.expect(t, "oncall", 4, "inspect partitions --offline", 0, "audit 0")
}

// failDiskWith replaces the log directory that has a partition with a file.
func failDiskWith(t *testing.T, n *node, partition string) {
	t.Helper()
	for _, disk := range n.dataDisks() {
		if exists(filepath.Join(disk, partition)) {
			if err := os.Rename(disk, disk+".failed"); err != nil {
				t.Fatal(err)
			}
			mustWriteFile(t, disk, "", 0o600)
			return
		}
	}
	t.Fatalf("node %d has no directory %s", n.id, partition)
}
