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
	*patients
	client *kgo.Client
	admin  *kadm.Client
}

func startChangedCluster(t *testing.T) *changedCluster {
	t.Helper()
	k := theKafka(t, "4.3.1")
	p := &patients{host: newHost(t, k)}
	p.nodes = []*node{newNode(t, k, 1, "controller"), newNode(t, k, 11, "broker"), newNode(t, k, 12, "broker")}
	for _, n := range p.nodes {
		if n.isBroker() {
			n.logsIn(t)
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
		eventually(t, "the broker answers", func() error { return answers(n.address()) })
	}

	client := connect(t, p.node(11).address())
	createTopic(t, client, "orders", 2)
	produce(t, client, "orders", "first")
	return &changedCluster{patients: p, client: client, admin: kadm.NewClient(client)}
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
func diagnose(t *testing.T, prefix string, nodes []*node, args ...string) symptom {
	t.Helper()
	var d *diagnosis
	eventually(t, "doctor names the cause first", func() error {
		if d = doctor(t, nodes, args...); !strings.HasPrefix(d.first(), prefix) {
			return errors.New(d.first())
		}
		return nil
	})
	return d.Findings[0]
}

// pasteFix runs the command in a fix, and waits until the cluster works again.
func (c *changedCluster) pasteFix(t *testing.T, f symptom) {
	t.Helper()
	command := printedFix.FindStringSubmatch(f.Fix)
	if command == nil {
		t.Fatalf("no command is in %q", f.Fix)
	}
	replay(t, c.kafka, command[1], "")
	c.waitUntilHealthy(t)
}

func (c *changedCluster) waitUntilHealthy(t *testing.T) {
	t.Helper()
	eventually(t, "a write succeeds", func() error { return c.write(t) })
	eventually(t, "doctor finds nothing", func() error {
		if d := doctor(t, nil, "kafka://"+c.controllerAddress()); len(d.Findings) > 0 {
			return errors.New(d.first())
		}
		return nil
	})
}

func (c *changedCluster) controllerAddress() string {
	return fmt.Sprintf("127.0.0.1:%d", c.node(1).control)
}

// lockOut creates an ACL, and waits until the follower has left the ISR.
func (c *changedCluster) lockOut(t *testing.T, acl *kadm.ACLBuilder) {
	t.Helper()
	if _, err := c.admin.CreateACLs(limited(t), acl.ResourcePatternType(kadm.ACLPatternLiteral)); err != nil {
		t.Fatal(err)
	}
	eventually(t, "the follower leaves the ISR", func() error {
		if err := c.write(t); err != nil {
			return err
		}
		topics, err := c.admin.ListTopics(limited(t), "orders")
		if isr := topics["orders"].Partitions[0].ISR; err != nil || len(isr) != 1 {
			return fmt.Errorf("the ISR is %v (error: %w)", isr, err)
		}
		return nil
	})
}

// TestDoctorNamesChanges breaks a cluster through its admin API. The change must be the first
// finding, and the printed fix must work.
func TestDoctorNamesChanges(t *testing.T) {
	begin(t)
	c := startChangedCluster(t)
	address := "kafka://" + c.controllerAddress()
	c.waitUntilHealthy(t)

	t.Run("message.max.bytes=10", func(t *testing.T) {
		c.set(t, "message.max.bytes", "10")
		c.waitUntilWritesFail(t)
		const want = "value-blocks-clients: message.max.bytes is 10 for all brokers"
		diagnose(t, want, nil, address)
		c.pasteFix(t, diagnose(t, want, c.nodes))
	})

	t.Run("a DENY rule for the brokers", func(t *testing.T) {
		onlyInFull(t)
		c.lockOut(t, kadm.NewACLs().Clusters().Deny("User:node").DenyHosts("*").Operations(kadm.OpClusterAction))
		diagnose(t, "recent-change: possible cause: ACL added: User:node DENY", nil, address)
		c.pasteFix(t, diagnose(t, "acl-locks-out-brokers: ", c.nodes))
	})

	t.Run("the first ACL on the cluster, with an old throttle", func(t *testing.T) {
		onlyInFull(t)
		for _, side := range []string{"leader", "follower"} {
			all := []kadm.AlterConfig{{Name: side + ".replication.throttled.replicas", Value: new("*")}}
			if _, err := c.admin.AlterTopicConfigs(limited(t), all, "orders"); err != nil {
				t.Fatal(err)
			}
			c.set(t, side+".replication.throttled.rate", "50000000", 11, 12)
		}
		c.lockOut(t, kadm.NewACLs().Clusters().Allow("User:monitor").AllowHosts("*").Operations(kadm.OpDescribe))

		diagnose(t, "acl-locks-out-brokers: ", c.nodes)
		if slices.ContainsFunc(doctor(t, nil, address).Findings, func(f symptom) bool {
			return strings.Contains(f.Fix, "throttle")
		}) {
			t.Error("doctor blames the throttle")
		}
		c.pasteFix(t, diagnose(t, "recent-change: possible cause: ACL added: User:monitor ALLOW", nil, address))
	})

	t.Run("a tiny quota", func(t *testing.T) {
		onlyInFull(t)
		_, err := c.admin.AlterClientQuotas(limited(t), []kadm.AlterClientQuotaEntry{{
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
		if _, err := request.RequestWith(limited(t), c.client.Broker(11)); err != nil {
			t.Fatal(err)
		}
		const want = "broker-unregistered: broker 12 is running but is not registered"
		diagnose(t, want, nil, address)
		diagnose(t, want, c.nodes)
		restart(12, nil)(t, c.patients)
		c.waitUntilHealthy(t)
	})

	t.Run("max.connections.per.ip=1", func(t *testing.T) {
		onlyInFull(t)
		c.set(t, "max.connections.per.ip", "1", 11)
		c.waitUntilWritesFail(t)
		c.pasteFix(t, diagnose(t, "value-blocks-clients: max.connections.per.ip is 1", nil, address))
	})
}
