//go:build conformance

package conformance

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// changedCluster has a controller and two brokers with an authorizer. The brokers replicate
// as User:node, who is not a super user.
type changedCluster struct {
	*breakageCluster
	client *kgo.Client
	admin  *kadm.Client
}

// startChangedCluster starts the cluster and creates the topic "orders" on both brokers.
func startChangedCluster(t *testing.T) *changedCluster {
	t.Helper()
	k := fetchKafka(t, "4.3.1")
	cluster := &breakageCluster{jvmHost: newHost(t, k)}
	cluster.nodes = []*node{newNode(t, k, 1, "controller"), newNode(t, k, 11, "broker"), newNode(t, k, 12, "broker")}
	for _, n := range cluster.nodes {
		if n.isBroker() {
			n.useSASL(t)
			n.set("listener.security.protocol.map",
				"PLAINTEXT:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT,INTERNAL:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT")
		}
		n.set("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer")
		n.set("allow.everyone.if.no.acl.found", "true")
		n.set("super.users", "User:ANONYMOUS")
		n.set("replica.lag.time.max.ms", "4000")
		// The controlled shutdown of an unregistered broker does not complete.
		n.set("controlled.shutdown.enable", "false")
	}

	dynamicQuorum(t, cluster.nodes...)
	cluster.nodes[0].format(t, "--standalone")
	for _, n := range cluster.nodes[1:] {
		n.format(t, "--no-initial-controllers")
	}

	cluster.start(t, cluster.nodes...)
	for _, n := range cluster.nodes[1:] {
		waitForBroker(t, n)
	}

	client := connect(t, cluster.node(11).address())
	createTopic(t, client, "orders", 2)
	produce(t, client, "orders", "first")
	return &changedCluster{breakageCluster: cluster, client: client, admin: kadm.NewClient(client)}
}

// write sends one record through a new client, without waiting for the followers.
func (c *changedCluster) write(t *testing.T) error {
	t.Helper()
	client := connect(t, c.node(11).address(), kgo.RequiredAcks(kgo.LeaderAck()), kgo.DisableIdempotentWrite())
	defer client.Close()
	ctx, cancel := context.WithTimeout(t.Context(), 4*time.Second)
	defer cancel()
	return client.ProduceSync(ctx, &kgo.Record{Topic: "orders", Value: []byte("value")}).FirstErr()
}

// repair follows a fix, and waits until the cluster works again.
func (c *changedCluster) repair(t *testing.T, f doctorFinding) {
	t.Helper()
	operator{kafka: c.kafka}.follow(t, f.FixOptions)
	c.waitUntilHealthy(t)
}

func (c *changedCluster) waitUntilHealthy(t *testing.T) {
	t.Helper()
	eventually(t, "a write succeeds", func() error { return c.write(t) })
	eventually(t, "doctor finds nothing", func() error {
		if report := runDoctor(t, nil, c.url()); report.firstFinding() != noFindings {
			return errors.New(report.firstFinding())
		}
		return nil
	})
}

// url returns the kafka:// URL of the controller.
func (c *changedCluster) url() string {
	return controllersURL(c.nodes...)
}

// diagnoseByAddress waits until doctor, given only the controller's address, first reports a
// finding with the prefix.
func (c *changedCluster) diagnoseByAddress(t *testing.T, prefix string) doctorFinding {
	t.Helper()
	return waitForFirstFinding(t, nil, prefix, c.url())
}

// diagnose is like diagnoseByAddress, but passes the nodes' configuration files to doctor.
func (c *changedCluster) diagnose(t *testing.T, prefix string) doctorFinding {
	t.Helper()
	return waitForFirstFinding(t, c.nodes, prefix)
}

// lockOut creates an ACL, and waits until the follower has left the ISR.
func (c *changedCluster) lockOut(t *testing.T, acl *kadm.ACLBuilder) {
	t.Helper()
	if _, err := c.admin.CreateACLs(requestContext(t), acl.ResourcePatternType(kadm.ACLPatternLiteral)); err != nil {
		t.Fatal(err)
	}
	eventually(t, "the follower leaves the ISR", func() error {
		if err := c.write(t); err != nil {
			return err
		}
		topics, err := c.admin.ListTopics(requestContext(t), "orders")
		if err != nil {
			return err
		}
		if isr := topics["orders"].Partitions[0].ISR; len(isr) != 1 {
			return fmt.Errorf("the ISR is %v, want only the leader", isr)
		}
		return nil
	})
}

// TestDoctorNamesChanges breaks a cluster through its admin API. The change must be the first
// finding, and the printed fix must work.
func TestDoctorNamesChanges(t *testing.T) {
	beginParallel(t)
	c := startChangedCluster(t)
	c.waitUntilHealthy(t)

	// The subtests share the cluster. Each one waits until it is healthy again.
	t.Run("a DENY rule for the brokers", c.testDenyRule)
	t.Run("the first ACL on the cluster, with an old throttle", c.testFirstClusterACL)
	t.Run("an unregistered running broker", c.testUnregisteredBroker)
	t.Run("a lost broker with the only replicas", c.testLostOnlyReplicas)
}

func (c *changedCluster) testDenyRule(t *testing.T) {
	requireFullSuite(t)
	c.lockOut(t, kadm.NewACLs().Clusters().Deny("User:node").DenyHosts("*").Operations(kadm.OpClusterAction))
	c.repair(t, c.diagnose(t, "acl-locks-out-brokers: "))
}

// testFirstClusterACL locks the brokers out with an ACL for another user: once the cluster
// resource has an ACL, allow.everyone.if.no.acl.found no longer applies to it. A harmless
// replication throttle must not be mistaken for the cause.
func (c *changedCluster) testFirstClusterACL(t *testing.T) {
	requireFullSuite(t)
	for _, side := range []string{"leader", "follower"} {
		all := []kadm.AlterConfig{{Name: side + ".replication.throttled.replicas", Value: new("*")}}
		if _, err := c.admin.AlterTopicConfigs(requestContext(t), all, "orders"); err != nil {
			t.Fatal(err)
		}
		c.setBrokerConfig(t, side+".replication.throttled.rate", "50000000", 11, 12)
	}
	c.lockOut(t, kadm.NewACLs().Clusters().Allow("User:monitor").AllowHosts("*").Operations(kadm.OpDescribe))

	lockout := c.diagnose(t, "acl-locks-out-brokers: ")
	for _, finding := range runDoctor(t, c.nodes).Findings {
		if strings.Contains(finding.Fix, "throttle") {
			t.Errorf("doctor blames the throttle instead of the ACL: %+v", finding)
		}
	}
	c.repair(t, lockout)
}

func (c *changedCluster) testUnregisteredBroker(t *testing.T) {
	request := kmsg.NewPtrUnregisterBrokerRequest()
	request.BrokerID = 12
	if _, err := request.RequestWith(requestContext(t), c.client.Broker(11)); err != nil {
		t.Fatal(err)
	}
	const want = "broker-unregistered: broker 12 is running but is not registered"
	c.diagnoseByAddress(t, want)
	c.diagnose(t, want)
	c.restartBroker(t, 12)
	c.waitUntilHealthy(t)
}

// testLostOnlyReplicas loses the broker with the only replica of two topics, one of which the
// operator has already tried to reassign. The fix must make both writable, and must not affect a
// replicated topic.
func (c *changedCluster) testLostOnlyReplicas(t *testing.T) {
	requireFullSuite(t)
	topics := []string{"invoices", "reassigned"}
	for _, topic := range topics {
		createAssignedTopic(t, c.client, topic, nil, []int32{12})
		produce(t, c.client, topic, "lost")
	}
	c.send(t, "stop 12")
	const want = "broker-down: broker 12 is down"
	c.diagnoseByAddress(t, want)
	client := connect(t, c.node(11).address())
	reassignPartition(t, client, "reassigned", 0, 11)

	f := c.diagnoseByAddress(t, want)
	if !strings.Contains(f.Fix, "The records of invoices-0") {
		t.Errorf("the fix does not report the loss: %s", f.Fix)
	}
	operator{kafka: c.kafka}.follow(t, f.FixOptions)
	for _, topic := range topics {
		produce(t, client, topic, "new")
	}
	if next := c.diagnoseByAddress(t, want); !strings.Contains(next.Fix, "Reassign its partitions, then run") {
		t.Errorf("the next fix is %q, want the advice for replicated partitions", next.Fix)
	}

	// As the fix warns, the records do not return with the broker. doctor reports the loss for an hour.
	c.start(t, c.node(12))
	eventually(t, "a write succeeds", func() error { return c.write(t) })
	expectExit(t, exitProblem, []string{"doctor", c.url()},
		"Found 1 problem", "2 partitions had an unclean leader election")
	for topic, wantFirst := range map[string]string{"invoices": "new", "reassigned": "new", "orders": "first"} {
		if got := consume(t, c.node(11).address(), topic); got != wantFirst {
			t.Errorf("the first record of %s is %q, want %q", topic, got, wantFirst)
		}
	}
}

// TestFormerBroker restarts a combined node as a dedicated controller. doctor must offer to unregister
// its broker, and must not mistake the fetches of the voter for those of an unregistered broker.
func TestFormerBroker(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	k := fetchKafka(t, newestVersion)
	nodes := newNodes(t, k, "broker,controller", 1, 2, 3)
	staticQuorum(t, nodes...)
	for _, n := range nodes {
		n.format(t)
	}
	host := newHost(t, k)
	host.start(t, nodes...)
	for _, n := range nodes {
		waitForBroker(t, n)
	}
	client := connect(t, nodes[1].address())
	createAssignedTopic(t, client, "orders", nil, []int32{2, 3})
	produce(t, client, "orders", "first")

	former := nodes[0]
	host.send(t, "stop 1")
	former.set("process.roles", "controller")
	former.set("listeners", "CONTROLLER://"+former.controllerAddress())
	former.writeConf(t)
	host.start(t, former)

	url := controllersURL(nodes...)
	f := waitForFirstFinding(t, nil, "broker-down: broker 1 is fenced and has no replicas", url)
	operator{kafka: k, cases: []string{"only a controller"}}.follow(t, f.FixOptions)
	waitForFirstFinding(t, nil, noFindings, url)
	if got := consume(t, nodes[1].address(), "orders"); got != "first" {
		t.Errorf("the first record is %q, want %q", got, "first")
	}

	// The quorum now depends on node 1.
	host.send(t, "stop 3")
	waitForFirstFinding(t, nil, "node-down: node 3", url)
	for _, f := range runDoctor(t, nil, url).Findings {
		if f.NodeID != nil && *f.NodeID == former.id {
			t.Errorf("doctor reports the former broker: %+v", f)
		}
	}
}
