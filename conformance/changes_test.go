//go:build conformance

package conformance

import (
	"context"
	"errors"
	"fmt"
	"slices"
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

func startChangedCluster(t *testing.T) *changedCluster {
	t.Helper()
	k := fetchKafka(t, "4.3.1")
	p := &breakageCluster{jvmHost: newHost(t, k)}
	p.nodes = []*node{newNode(t, k, 1, "controller"), newNode(t, k, 11, "broker"), newNode(t, k, 12, "broker")}
	for _, n := range p.nodes {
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

	dynamicQuorum(t, p.nodes...)
	p.nodes[0].format(t, "--standalone")
	for _, n := range p.nodes[1:] {
		n.format(t, "--no-initial-controllers")
	}

	p.start(t, p.nodes...)
	for _, n := range p.nodes[1:] {
		waitForBroker(t, n)
	}

	client := connect(t, p.node(11).address())
	createTopic(t, client, "orders", 2)
	produce(t, client, "orders", "first")
	return &changedCluster{breakageCluster: p, client: client, admin: kadm.NewClient(client)}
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

func (c *changedCluster) waitUntilWritesFail(t *testing.T) {
	t.Helper()
	eventually(t, "writes fail", func() error {
		if c.write(t) == nil {
			return errors.New("a write succeeded")
		}
		return nil
	})
}

// diagnose waits until the first finding has a prefix, and returns that finding.
func diagnose(t *testing.T, prefix string, nodes []*node, args ...string) doctorFinding {
	t.Helper()
	var d *doctorReport
	eventually(t, "doctor names the cause first", func() error {
		d = runDoctor(t, nodes, args...)
		if !strings.HasPrefix(d.firstFinding(), prefix) {
			return errors.New(d.firstFinding())
		}
		return nil
	})
	return d.Findings[0]
}

// pasteFix runs the command in a fix, and waits until the cluster works again.
func (c *changedCluster) pasteFix(t *testing.T, f doctorFinding) {
	t.Helper()
	command := printedFix.FindStringSubmatch(f.Fix)
	if command == nil {
		t.Fatalf("no command is in %q", f.Fix)
	}
	runScript(t, c.kafka, command[1], "")
	c.waitUntilHealthy(t)
}

func (c *changedCluster) waitUntilHealthy(t *testing.T) {
	t.Helper()
	eventually(t, "a write succeeds", func() error { return c.write(t) })
	eventually(t, "doctor finds nothing", func() error {
		if d := runDoctor(t, nil, "kafka://"+c.controllerAddress()); len(d.Findings) > 0 {
			return errors.New(d.firstFinding())
		}
		return nil
	})
}

func (c *changedCluster) controllerAddress() string {
	return fmt.Sprintf("127.0.0.1:%d", c.node(1).controllerPort)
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
		if isr := topics["orders"].Partitions[0].ISR; err != nil || len(isr) != 1 {
			return fmt.Errorf("the ISR is %v (error: %w)", isr, err)
		}
		return nil
	})
}

// TestDoctorNamesChanges breaks a cluster through its admin API. The change must be the first
// finding, and the printed fix must work.
func TestDoctorNamesChanges(t *testing.T) {
	beginParallel(t)
	c := startChangedCluster(t)
	address := "kafka://" + c.controllerAddress()
	c.waitUntilHealthy(t)

	t.Run("message.max.bytes=10", func(t *testing.T) {
		c.setBrokerConfig(t, "message.max.bytes", "10")
		c.waitUntilWritesFail(t)
		const want = "value-blocks-clients: message.max.bytes is 10 for all brokers"
		diagnose(t, want, nil, address)
		c.pasteFix(t, diagnose(t, want, c.nodes))
	})

	t.Run("a DENY rule for the brokers", func(t *testing.T) {
		requireFullSuite(t)
		c.lockOut(t, kadm.NewACLs().Clusters().Deny("User:node").DenyHosts("*").Operations(kadm.OpClusterAction))
		diagnose(t, "recent-change: possible cause: ACL added: User:node DENY", nil, address)
		c.pasteFix(t, diagnose(t, "acl-locks-out-brokers: ", c.nodes))
	})

	t.Run("the first ACL on the cluster, with an old throttle", func(t *testing.T) {
		requireFullSuite(t)
		for _, side := range []string{"leader", "follower"} {
			all := []kadm.AlterConfig{{Name: side + ".replication.throttled.replicas", Value: new("*")}}
			if _, err := c.admin.AlterTopicConfigs(requestContext(t), all, "orders"); err != nil {
				t.Fatal(err)
			}
			c.setBrokerConfig(t, side+".replication.throttled.rate", "50000000", 11, 12)
		}
		c.lockOut(t, kadm.NewACLs().Clusters().Allow("User:monitor").AllowHosts("*").Operations(kadm.OpDescribe))

		diagnose(t, "acl-locks-out-brokers: ", c.nodes)
		if slices.ContainsFunc(runDoctor(t, nil, address).Findings, func(f doctorFinding) bool {
			return strings.Contains(f.Fix, "throttle")
		}) {
			t.Error("doctor blames the throttle")
		}
		c.pasteFix(t, diagnose(t, "recent-change: possible cause: ACL added: User:monitor ALLOW", nil, address))
	})

	t.Run("a tiny quota", func(t *testing.T) {
		requireFullSuite(t)
		_, err := c.admin.AlterClientQuotas(requestContext(t), []kadm.AlterClientQuotaEntry{{
			Entity: kadm.ClientQuotaEntity{{Type: "user"}, {Type: "client-id", Name: new("billing app")}},
			Ops:    []kadm.AlterClientQuotaOp{{Key: "producer_byte_rate", Value: 10}},
		}})
		if err != nil {
			t.Fatal(err)
		}
		c.pasteFix(t, diagnose(t, "value-blocks-clients: producer_byte_rate is 10", nil, address))
	})

	t.Run("an unregistered running broker", func(t *testing.T) {
		request := kmsg.NewPtrUnregisterBrokerRequest()
		request.BrokerID = 12
		if _, err := request.RequestWith(requestContext(t), c.client.Broker(11)); err != nil {
			t.Fatal(err)
		}
		const want = "broker-unregistered: broker 12 is running but is not registered"
		diagnose(t, want, nil, address)
		diagnose(t, want, c.nodes)
		restartBroker(12, nil)(t, c.breakageCluster)
		c.waitUntilHealthy(t)
	})

	t.Run("max.connections.per.ip=1", func(t *testing.T) {
		requireFullSuite(t)
		c.setBrokerConfig(t, "max.connections.per.ip", "1", 11)
		c.waitUntilWritesFail(t)
		c.pasteFix(t, diagnose(t, "value-blocks-clients: max.connections.per.ip is 1", nil, address))
	})
}
