//go:build conformance

package conformance

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// TestSuperUsersFix locks out nodes that connect as User:ANONYMOUS, and follows the fixes: it
// enables authentication, with another user for replication than for the controller, and then
// adds the super users that preflight names. The brokers must replicate again.
func TestSuperUsersFix(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	k := fetchKafka(t, "4.3.1")
	brokers := newNodes(t, k, "broker", 11, 12)
	nodes := append([]*node{newNode(t, k, 1, "controller")}, brokers...)
	for _, n := range nodes {
		n.set("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer")
		n.set("allow.everyone.if.no.acl.found", "true")
		n.set("controlled.shutdown.enable", "false") // the controller will deny the request
	}
	staticQuorum(t, nodes...)
	for _, n := range nodes {
		n.format(t)
	}
	h := newHost(t, k)
	h.start(t, nodes...)
	for _, n := range brokers {
		waitForBroker(t, n)
	}
	client := connect(t, brokers[0].address())
	createAssignedTopic(t, client, "orders", map[string]string{"min.insync.replicas": "2"}, []int32{11, 12})
	produce(t, client, "orders", "first")

	// The first ACL on the cluster ends allow.everyone.if.no.acl.found for that resource.
	acl := kadm.NewACLs().Clusters().Allow("User:monitor").AllowHosts("*").Operations(kadm.OpDescribe).
		ResourcePatternType(kadm.ACLPatternLiteral)
	if _, err := kadm.NewClient(client).CreateACLs(requestContext(t), acl); err != nil {
		t.Fatal(err)
	}
	if f := waitForFirstFinding(t, nodes, "not-authorized: "); !strings.HasPrefix(f.Fix, "Enable authentication") {
		t.Fatalf("the fix is %q, want the advice to enable authentication", f.Fix)
	}

	preflight := []string{"preflight", "--kafka-version", k.version}
	for _, n := range slices.Backward(nodes) {
		h.send(t, fmt.Sprint("stop ", n.id))
		n.useSASL(t)
		if n.isBroker() {
			const key = "listener.name.internal.plain.sasl.jaas.config"
			n.set(key, strings.NewReplacer(`"node"`, `"replica"`, "user_node", "user_replica").Replace(n.property(key)))
		}
		n.writeConf(t)
		preflight = append(preflight, n.conf)
	}

	got := runCommand(t, "", kraftctl(t), preflight...)
	superUsers := textBetween(got.stdout, "1. Add ", " to super.users on every node")
	if superUsers != "User:node;User:replica" {
		t.Fatalf("preflight advises the super users %q, want both principals: %v", superUsers, got)
	}
	for _, n := range nodes {
		n.set("super.users", superUsers)
		n.writeConf(t)
	}
	h.start(t, nodes...)

	// With min.insync.replicas=2, the write succeeds only if the follower replicates it. An
	// idempotent producer is not used, because the client has no permission on the cluster.
	writer := connect(t, brokers[0].address(), kgo.DisableIdempotentWrite())
	eventually(t, "a write reaches both brokers", func() error {
		return writer.ProduceSync(requestContext(t), &kgo.Record{Topic: "orders", Value: []byte("second")}).FirstErr()
	})
	if first := consume(t, brokers[0].address(), "orders"); first != "first" {
		t.Errorf("the first record is %q, want %q", first, "first")
	}
}

// TestNodesAreDenied starts new clusters whose nodes are not super users. Kafka must deny them
// if, and only if, validate reports an error.
func TestNodesAreDenied(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	k := fetchKafka(t, "4.3.1")
	tests := []struct {
		name           string
		roles          string
		ids            []int
		usesSASL       bool
		allowsEveryone bool
		denial         string // what Kafka logs; empty if the cluster starts
	}{
		{name: "anonymous", roles: "broker,controller", ids: []int{1}, denial: "CLUSTER_AUTHORIZATION_FAILED"},
		{
			name: "authenticated", roles: "broker,controller", ids: []int{1}, usesSASL: true,
			denial: "CLUSTER_AUTHORIZATION_FAILED",
		},
		{name: "one voter allows everyone", roles: "broker,controller", ids: []int{1}, allowsEveryone: true},
		{
			name: "two voters allow everyone", roles: "controller", ids: []int{1, 2}, allowsEveryone: true,
			denial: "AuthorizerNotReadyException",
		},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			nodes := newNodes(t, k, test.roles, test.ids...)
			validate := []string{"validate", "--kafka-version", k.version}
			for _, n := range nodes {
				n.set("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer")
				n.set("super.users", "User:admin")
				n.set("allow.everyone.if.no.acl.found", fmt.Sprint(test.allowsEveryone))
				if test.usesSASL {
					n.useSASL(t)
				}
				validate = append(validate, n.conf)
			}
			staticQuorum(t, nodes...)
			for _, n := range nodes {
				n.format(t)
				n.start(t)
			}

			if test.denial == "" {
				nodes[0].waitUntilReady(t)
			} else {
				nodes[0].waitForLog(t, test.denial)
			}
			got := runCommand(t, "", kraftctl(t), validate...)
			if want := test.denial != ""; strings.Contains(got.stdout, "[not-authorized]") != want {
				t.Errorf("validate reports not-authorized = %t, want %t: %v", !want, want, got)
			}
		})
	}
}
