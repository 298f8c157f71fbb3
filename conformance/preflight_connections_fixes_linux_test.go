//go:build conformance && linux

package conformance

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/plain"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/connection"
)

// Keys of a securedCluster.
const (
	controllerPrefix = "listener.name.controller."
	internalPrefix   = "listener.name.internal."
	plainEntry       = "plain.sasl.jaas.config"
)

// A connectionFault is an edit that breaks one step of a connection between nodes.
type connectionFault struct {
	name  string
	rule  string // the first finding of validate
	apply func(c *securedCluster)
}

var connectionFaults = []connectionFault{
	{name: "listener", rule: "inter-broker-listener-differs", apply: func(c *securedCluster) {
		c.broker.renameListener("INTERNAL", "REPLICATION")
	}},
	{name: "address", rule: "listener-address-mismatch", apply: func(c *securedCluster) {
		c.broker.set(config.AdvertisedKey, fmt.Sprintf("CLIENT://%s,INTERNAL://%s",
			c.broker.address(), loopback(c.sparePort)))
	}},
	{name: "protocol", rule: "security-protocol-differs", apply: func(c *securedCluster) {
		c.broker.replaceAll("CONTROLLER:SASL_SSL", "CONTROLLER:SSL")
	}},
	{name: "TLS store", rule: "ssl-keystore-missing", apply: func(c *securedCluster) {
		c.combined.unset(internalPrefix + "ssl.keystore.")
	}},
	{name: "TLS version", rule: "security-protocol-differs", apply: func(c *securedCluster) {
		c.controller.set(controllerPrefix+"ssl.enabled.protocols", "TLSv1.3")
		c.combined.set(controllerPrefix+"ssl.enabled.protocols", "TLSv1.3")
		c.broker.set("ssl.enabled.protocols", "TLSv1.2")
	}},
	{name: "client certificate", rule: "ssl-keystore-missing", apply: func(c *securedCluster) {
		c.broker.unset(controllerPrefix + "ssl.keystore.")
	}},
	{name: "default mechanism", rule: "sasl-mechanism-differs", apply: func(c *securedCluster) {
		c.broker.unset(config.ControllerMechanismKey)
	}},
	{name: "mechanism", rule: "sasl-mechanism-differs", apply: func(c *securedCluster) {
		c.combined.useSCRAM("internal", config.BrokerMechanismKey)
	}},
	{name: "JAAS entry", rule: "jaas-config-missing", apply: func(c *securedCluster) {
		c.broker.replaceAll(controllerPrefix+plainEntry, "sasl.jaas.config")
	}},
	{name: "PLAIN password", rule: "sasl-credentials-differ", apply: func(c *securedCluster) {
		c.broker.set(controllerPrefix+plainEntry, plainLoginModule("node", "outdated"))
	}},
	{name: "PLAIN user", rule: "sasl-credentials-differ", apply: func(c *securedCluster) {
		c.broker.set(controllerPrefix+plainEntry, plainLoginModule("broker", storePassword))
	}},
	{name: "principal", rule: "not-authorized", apply: func(c *securedCluster) {
		for _, n := range c.nodes {
			n.replaceAll("CONTROLLER:SASL_SSL", "CONTROLLER:SSL")
		}
	}},
	{name: "authorization", rule: "not-authorized", apply: func(c *securedCluster) {
		for _, n := range c.brokers() {
			n.set(internalPrefix+plainEntry, plainLoginModule("replica", storePassword))
		}
	}},
	{name: "SCRAM user of a new cluster", rule: "sasl-mechanism-differs", apply: func(c *securedCluster) {
		c.broker.useSCRAM("controller", config.ControllerMechanismKey)
	}},
	{name: "SCRAM between controllers", rule: "scram-between-controllers", apply: func(c *securedCluster) {
		for _, n := range c.nodes {
			n.useSCRAM("controller", config.ControllerMechanismKey)
		}
		c.addSCRAMUser("--add-scram", "SCRAM-SHA-256")
	}},
}

// TestConnectionFixes breaks one step of a connection in a secured cluster, and follows the printed
// fixes until validate reports no error or warning. The cluster must then work on Kafka. Outside the
// full suite, it follows the fixes for all faults, but starts only a sample of the clusters.
func TestConnectionFixes(t *testing.T) {
	beginParallel(t)
	k := fetchKafka(t, newestVersion)
	keystore, truststore := keyStores(t)
	h := newHost(t, k)

	if findings := newSecuredCluster(t, k, keystore, truststore).validate(t); len(findings) > 0 {
		t.Fatalf("without a fault, validate reports %+v, want nothing", findings)
	}

	started := sample(2, connectionFaults)
	for _, fault := range connectionFaults {
		t.Run(fault.name, func(t *testing.T) {
			c := newSecuredCluster(t, k, keystore, truststore)
			fault.apply(c)

			findings := c.validate(t)
			if len(findings) == 0 || findings[0].Rule != fault.rule {
				t.Fatalf("validate reports %+v, want %s first", findings, fault.rule)
			}
			for fixes := 0; len(findings) > 0; fixes++ {
				if fixes == maxFixes {
					t.Fatalf("after %d fixes, validate still reports %+v", fixes, findings)
				}
				c.follow(t, findings[0])
				findings = c.validate(t)
			}

			if slices.ContainsFunc(started, func(f connectionFault) bool { return f.name == fault.name }) {
				c.mustReplicate(t, h)
			}
		})
	}
}

// maxFixes limits the fixes for one fault. A fix may be needed on each of the three nodes.
const maxFixes = 3

// An instruction is a kind of step in a fix. The test changes only what the step names. It supplies the
// values that only an operator knows: the keystore, the certificate's subject, and the passwords.
type instruction struct {
	// pattern matches the whole step, after any "On NODES, ". Its groups are the arguments of apply.
	pattern string
	apply   func(c *securedCluster, n *node, args []string)
}

var instructions = []instruction{
	{
		`(?:Unless a JAAS file has the entry, also )?[Ss]et (\S+\.jaas\.config)=(.*;)`,
		func(_ *securedCluster, n *node, args []string) {
			n.set(args[0], strings.NewReplacer("USER", "node", "PASSWORD", storePassword).Replace(args[1]))
		},
	},
	{
		`[Ss]et (\S+)(?:=| to )([^ ]+?)(?:, because its default is \w+)?\.`,
		func(_ *securedCluster, n *node, args []string) { n.set(args[0], args[1]) },
	},
	{
		`Set (\S+\.plain\.sasl\.jaas\.config)\.`,
		func(_ *securedCluster, n *node, args []string) {
			n.set(args[0], plainLoginModule("node", storePassword))
		},
	},
	{
		`Rename listener (\w+) to (\w+) in all keys and values\.`,
		func(_ *securedCluster, n *node, args []string) { n.renameListener(args[0], args[1]) },
	},
	{
		`Map listener (\w+) to (\w+) in (\S+)\.`,
		func(_ *securedCluster, n *node, args []string) {
			entry := regexp.MustCompile(`\b` + args[0] + `:\w+`)
			n.set(args[2], entry.ReplaceAllString(n.property(args[2]), args[0]+":"+args[1]))
		},
	},
	{
		`set (\S+\.location), (\S+\.type) and (\S+\.password)\.`,
		func(c *securedCluster, n *node, args []string) {
			n.set(args[0], c.keystore)
			n.set(args[1], "PKCS12")
			n.set(args[2], storePassword)
		},
	},
	{`Unless the node already trusts the CA .*`, func(*securedCluster, *node, []string) {}},
	{`For a PEM store, omit the password\.`, func(*securedCluster, *node, []string) {}},
	{
		`Add (TLS\S+) to (\S+) on \S+\.`,
		func(_ *securedCluster, n *node, args []string) { n.set(args[1], n.property(args[1])+","+args[0]) },
	},
	{
		`Create the (\S+) user if it does not exist\. For a new cluster, pass (--\S+) to 'kraftctl format' ` +
			`on every controller\.`,
		func(c *securedCluster, _ *node, args []string) { c.addSCRAMUser(args[1], args[0]) },
	},
	{
		`add the option (user_\w+) with that user's password to (\S+)\.`,
		func(_ *securedCluster, n *node, args []string) {
			entry := strings.TrimSuffix(n.property(args[1]), ";")
			n.set(args[1], fmt.Sprintf("%s %s=%q;", entry, args[0], storePassword))
		},
	},
	{
		`In (\S+), give user (\w+) the same password on all nodes: .*`,
		func(c *securedCluster, _ *node, args []string) {
			options := regexp.MustCompile(`( username="` + args[1] + `" password| user_` + args[1] + `)="[^"]*"`)
			for _, n := range c.nodes {
				if entry := n.property(args[0]); entry != "" {
					n.set(args[0], options.ReplaceAllString(entry, `${1}="`+storePassword+`"`))
				}
			}
		},
	},
	{
		`Add (User:\S+) to (super.users) on every node\.`,
		func(_ *securedCluster, n *node, args []string) { n.set(args[1], n.property(args[1])+";"+args[0]) },
	},
	{`Also add any other principal that a node uses .*`, func(*securedCluster, *node, []string) {}},
	{`If .*, add the comment '# kraftctl:ignore \S+' instead\.`, func(*securedCluster, *node, []string) {}},
	{
		`Add the full subject of each node's certificate to (super.users) on every node\.`,
		func(_ *securedCluster, n *node, args []string) {
			n.set(args[0], n.property(args[0])+";User:CN=localhost")
		},
	},
}

// nodesPattern matches the words with which a step names the nodes to change.
var nodesPattern = regexp.MustCompile(`\b[Oo]n (\S+\.properties|every (?:node|controller|broker))\b`)

// follow applies the steps of a finding's fix. A step that names no nodes applies to those of the
// previous step, or to the finding's file.
func (c *securedCluster) follow(t *testing.T, f doctorFinding) {
	t.Helper()
	nodes := sliceutil.Filter(c.nodes, func(n *node) bool { return n.conf == f.File })
	t.Logf("node %d: %s [%s]\nfix: %s", nodes[0].id, f.Message, f.Rule, f.Fix)

	for _, step := range f.FixOptions[0].Steps {
		text := strings.ReplaceAll(step.Text, "this node", f.File)
		if match := nodesPattern.FindStringSubmatch(text); match != nil {
			nodes = c.named(match[1])
		}
		apply, args := parseStep(t, text)
		for _, n := range nodes {
			apply(c, n, args)
		}
	}
}

// parseStep returns the action of the first instruction that matches a step, and its arguments.
func parseStep(t *testing.T, step string) (apply func(*securedCluster, *node, []string), args []string) {
	t.Helper()
	for _, in := range instructions {
		pattern := regexp.MustCompile(`^(?:On [^,]+, )?` + in.pattern + `$`)
		if match := pattern.FindStringSubmatch(step); match != nil {
			return in.apply, match[1:]
		}
	}
	t.Fatalf("no instruction matches the step %q", step)
	return nil, nil
}

// named returns the nodes that a path, or words such as "every broker", refer to.
func (c *securedCluster) named(words string) []*node {
	return sliceutil.Filter(c.nodes, func(n *node) bool {
		role, isPlural := strings.CutPrefix(words, "every ")
		return words == n.conf || isPlural && (role == "node" || strings.Contains(n.roles, role))
	})
}

// A securedCluster is the smallest cluster with every kind of connection: two voters and two brokers
// on three nodes. They connect with SASL_SSL, PLAIN and client certificates, as a super user.
type securedCluster struct {
	controller, combined, broker *node
	nodes                        []*node

	keystore   string
	sparePort  int      // nothing listens on this port
	formatArgs []string // the additional flags with which the controllers are formatted
}

func newSecuredCluster(t *testing.T, k *kafkaRelease, keystore, truststore string) *securedCluster {
	t.Helper()
	c := &securedCluster{
		controller: newNode(t, k, 1, "controller"),
		combined:   newNode(t, k, 2, combinedRoles),
		broker:     newNode(t, k, 3, "broker"),
		keystore:   keystore,
		sparePort:  freePort(t),
	}
	c.nodes = []*node{c.controller, c.combined, c.broker}

	for _, n := range c.nodes {
		n.unset("listener.name.")
		n.unset(config.EnabledMechanismsKey)
		n.set(config.ProtocolMapKey, "CLIENT:SASL_PLAINTEXT,INTERNAL:SASL_SSL,CONTROLLER:SASL_SSL")
		n.set(config.AuthorizerKey, "org.apache.kafka.metadata.authorizer.StandardAuthorizer")
		n.set(config.SuperUsersKey, "User:admin;User:node")
		n.set(config.ControllerMechanismKey, "PLAIN")

		secured := []string{"controller"}
		if n.isBroker() {
			n.replaceAll("SASL_PLAINTEXT://", "INTERNAL://", "PLAINTEXT://", "CLIENT://")
			n.set(config.InterBrokerKey, "INTERNAL")
			n.set(config.BrokerMechanismKey, "PLAIN")
			n.set("listener.name.client."+config.EnabledMechanismsKey, "PLAIN")
			n.set("listener.name.client."+plainEntry, plainLoginModule("admin", storePassword))
			secured = append(secured, "internal")
		}
		for _, listener := range secured {
			prefix := config.ListenerPrefix(listener)
			n.useStore(listener, "keystore", keystore)
			n.useStore(listener, "truststore", truststore)
			n.set(prefix+connection.ClientAuthKey, "required")
			n.set(prefix+config.EnabledMechanismsKey, "PLAIN")
			n.set(prefix+plainEntry, plainLoginModule("node", storePassword))
		}
	}
	staticQuorum(t, c.nodes...)
	return c
}

func (c *securedCluster) brokers() []*node { return sliceutil.Filter(c.nodes, (*node).isBroker) }

// plainLoginModule returns a JAAS entry that authenticates as a user, and accepts only that user.
func plainLoginModule(user, password string) string {
	return fmt.Sprintf(`%s required username="%s" password="%s" user_%[2]s="%[3]s";`,
		connection.PlainLoginModule, user, password)
}

// addSCRAMUser passes the user of useSCRAM to a flag of format.
func (c *securedCluster) addSCRAMUser(flag, mechanism string) {
	c.formatArgs = []string{flag, mechanism + "=[name=node,password=" + storePassword + "]"}
}

// useSCRAM replaces PLAIN with SCRAM on a listener, and in the key that selects the node's own mechanism.
func (n *node) useSCRAM(listener, mechanismKey string) {
	const mechanism = "SCRAM-SHA-256"
	n.unset(connection.LoginKey(listener, "PLAIN"))
	n.set(connection.LoginKey(listener, mechanism), scramLoginModule("node", storePassword))
	n.set(config.ListenerPrefix(listener)+config.EnabledMechanismsKey, mechanism)
	n.set(mechanismKey, mechanism)
}

// unset removes the properties whose keys begin with prefix.
func (n *node) unset(prefix string) {
	n.props = slices.DeleteFunc(n.props, func(line string) bool { return strings.HasPrefix(line, prefix) })
}

// replaceAll replaces pairs of old and new text in all keys and values.
func (n *node) replaceAll(pairs ...string) {
	replacer := strings.NewReplacer(pairs...)
	for i, line := range n.props {
		n.props[i] = replacer.Replace(line)
	}
}

func (n *node) renameListener(from, to string) {
	n.replaceAll(from, to, config.ListenerPrefix(from), config.ListenerPrefix(to))
}

// validate writes the files, and returns the errors and warnings of validate.
func (c *securedCluster) validate(t *testing.T) []doctorFinding {
	t.Helper()
	args := []string{
		"validate", "--kafka-version", newestVersion, "--output", "json",
		"--ignore", "log-dir-in-tmp", "--ignore", "even-quorum",
	}
	for _, n := range c.nodes {
		n.writeConf(t)
		args = append(args, n.conf)
	}

	got := runCommand(t, "", kraftctl(t), args...)
	var report doctorReport
	if err := json.Unmarshal([]byte(got.stdout), &report); err != nil {
		t.Fatalf("cannot parse the output of validate: %v\n%v", err, got)
	}
	if strings.Contains(got.stdout, storePassword) {
		t.Errorf("validate prints a password: %v", got)
	}
	return slices.DeleteFunc(report.Findings, func(f doctorFinding) bool { return f.Severity == "info" })
}

// rejectionPattern matches what a node logs if a peer fails to authenticate or is denied.
var rejectionPattern = regexp.MustCompile(`.*(Failed authentication|failed authentication|AuthorizationException).*`)

// mustReplicate formats and starts the nodes. Each broker must replicate a write to the other.
func (c *securedCluster) mustReplicate(t *testing.T, h *jvmHost) {
	t.Helper()
	for _, n := range c.nodes {
		var args []string
		if n.isController() {
			args = c.formatArgs
		}
		n.format(t, args...)
	}
	h.start(t, c.nodes...)
	defer func() {
		for _, n := range slices.Backward(c.nodes) {
			h.send(t, "abort "+n.conf)
		}
	}()

	eventually(t, "all nodes have started", func() error {
		err := checkStarted(t, c.nodes)
		if errors.Is(err, errNodeExited) {
			t.Fatal(err)
		}
		c.mustNotReject(t)
		return err
	})

	login := kgo.SASL(plain.Auth{User: "admin", Pass: storePassword}.AsMechanism())
	attempts := 0
	eventually(t, "records are replicated in both directions", func() error {
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		defer cancel()
		client := connect(t, c.broker.address(), login, kgo.DisableIdempotentWrite(),
			kgo.MetadataMinAge(200*time.Millisecond), kgo.RecordPartitioner(kgo.ManualPartitioner()))
		defer client.Close()

		attempts++
		err := writeThroughEachBroker(ctx, client, fmt.Sprint("attempt-", attempts), 2, 3)
		c.mustNotReject(t)
		return err
	})
}

// mustNotReject fails the test if a node has rejected another. A write does not show that, because a
// controller that rejects every login still follows the leader.
func (c *securedCluster) mustNotReject(t *testing.T) {
	t.Helper()
	for _, n := range c.nodes {
		for _, line := range rejectionPattern.FindAllString(mustReadFile(t, n.conf+".log"), -1) {
			// Controllers reject every SCRAM user until they have a leader. The broker tries again.
			if !strings.Contains(line, "invalid credentials with SASL mechanism SCRAM") {
				t.Fatalf("node %d logs: %s\nits configuration:\n%s", n.id, line, mustReadFile(t, n.conf))
			}
		}
	}
}
