//go:build conformance

package conformance

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// patients are the nodes of a running cluster in one JVM: three controllers, of which one votes at first, and the brokers 11, 12 and 13.
type patients struct {
	*host
	nodes []*node
	// late is broker 13 until it has started.
	late *node
	// secured means that nodes log in to each other.
	secured bool
}

// breakage is something that is wrong in a cluster whose nodes all run, or could.
type breakage struct {
	name string
	// breaks does it to a cluster in which doctor finds nothing but the breakages that are further down.
	breaks func(*testing.T, *patients)
	// first is how the first finding begins.
	first string
	// cure does what else the printed advice says. A command in it is run as it is printed.
	cure func(*testing.T, *patients)
	// always means that it is among those of make conformance, secured that it needs logins.
	always, secured bool
}

func nothing(*testing.T, *patients) {}

func (p *patients) node(id int) *node {
	return p.nodes[slices.IndexFunc(p.nodes, func(n *node) bool { return n.id == id })]
}

// restart starts a broker with changed properties, or with its own ones.
func restart(id int, change func(p *patients, n *node)) func(*testing.T, *patients) {
	return func(t *testing.T, p *patients) {
		t.Helper()
		n := p.node(id)
		p.ask(t, fmt.Sprint("stop ", id))
		before := slices.Clone(n.props)
		if change != nil {
			change(p, n)
		}
		n.writeConf(t)
		n.props = before
		p.start(t, n)
	}
}

var breakages = []breakage{
	{
		name: "fewer brokers than consumer groups need", breaks: nothing, first: "internal-topic-needs-brokers: offsets.topic.replication.factor is 3, but the cluster has only 2 brokers",
		cure: func(t *testing.T, p *patients) {
			p.start(t, p.late)
			p.nodes = append(p.nodes, p.late)
		}, always: true,
	},
	{name: "controllers without a vote", breaks: nothing, first: "controller-never-votes: controller 2 is an observer", always: true},
	{name: "one controller without a vote", breaks: nothing, first: "controller-never-votes: controller 3 is an observer", always: true},
	{
		name: "a password that was changed in one file", breaks: restart(13, func(_ *patients, n *node) {
			const key = "listener.name.internal.plain.sasl.jaas.config"
			n.set(key, strings.ReplaceAll(n.property(key), storePassword, "rotated-"+storePassword))
		}), first: "broker-login-refused: node 13 cannot replicate from brokers 11 and 12", cure: restart(13, nil), always: true, secured: true,
	},
	{
		name: "the advertised address of another broker", breaks: restart(13, func(p *patients, n *node) {
			n.set("advertised.listeners", p.node(12).property("listeners"))
		}), first: "advertised-collision: brokers ", cure: restart(13, nil), always: true,
	},
	{
		name: "a broker that was stopped", breaks: func(t *testing.T, p *patients) { p.ask(t, "stop 13") },
		first: "not-ready: node 13 is not running", cure: func(t *testing.T, p *patients) { p.start(t, p.node(13)) },
	},
	{
		name: "a disk that is gone", breaks: func(t *testing.T, p *patients) {
			p.ask(t, "stop 13")
			if err := os.RemoveAll(p.node(13).logDir); err != nil {
				t.Fatal(err)
			}
		}, first: "directory-not-formatted: the log directory does not exist", cure: func(t *testing.T, p *patients) { p.start(t, p.node(13)) },
	},
	{
		name: "a spoiled file of a partition", breaks: func(t *testing.T, p *patients) {
			client := connect(t, p.node(11).address())
			createTopic(t, client, "spoiled", 3)
			produce(t, client, "spoiled", "one")
			waitForReplicas(t, client)
			p.ask(t, "stop 13")
			if err := os.WriteFile(filepath.Join(p.node(13).logDir, "spoiled-0", "partition.metadata"), []byte("garbage"), 0o644); err != nil {
				t.Fatal(err)
			}
		}, first: `log-directory-offline: line 1: "garbage"`, cure: func(t *testing.T, p *patients) { p.start(t, p.node(13)) },
	},
	{
		name: "a value that was set in the cluster", breaks: func(t *testing.T, p *patients) { p.set(t, "num.io.threads", "4", 13) },
		first: "overridden-configuration: dynamic broker configs override the configuration file of node 13",
	},
	{
		name: "brokers in place of controllers", breaks: restart(13, func(p *patients, n *node) {
			n.set("controller.quorum.bootstrap.servers", p.node(11).address()+","+p.node(12).address())
			n.set("initial.broker.registration.timeout.ms", "5000")
		}), first: "broker-for-controller: node 13 expects a controller at", cure: func(t *testing.T, p *patients) {
			eventually(t, "the broker gives up", func() error {
				if text, err := os.ReadFile(p.node(13).conf + ".log"); err != nil || !strings.Contains(string(text), "failed to start") {
					return errors.New("it does not")
				}
				return nil
			})
			restart(13, nil)(t, p)
		},
	},
	{
		name: "a broker that is gone for good", breaks: func(t *testing.T, p *patients) {
			n := newNode(t, p.kafka, 14, "broker")
			if p.secured {
				n.logsIn(t)
			}
			dynamicQuorum(t, append(slices.Clone(p.nodes), n)...)
			n.format(t, "--no-initial-controllers")
			p.start(t, n)
			eventually(t, "it answers", func() error { return answers(n.address()) })
			p.ask(t, "stop 14")
		}, first: "broker-down: broker 14 is fenced and has no replicas",
	},
	{
		name: "a replication throttle that was left behind", breaks: func(t *testing.T, p *patients) {
			client := connect(t, p.node(11).address())
			createTopic(t, client, "slow", 3)
			waitForReplicas(t, client)
			for _, side := range []string{"leader", "follower"} {
				all := "*"
				change := []kadm.AlterConfig{{Op: kadm.SetConfig, Name: side + ".replication.throttled.replicas", Value: &all}}
				if _, err := kadm.NewClient(client).AlterTopicConfigs(limited(t), change, "slow"); err != nil {
					t.Fatal(err)
				}
				p.set(t, side+".replication.throttled.rate", "1", 11, 12, 13)
			}
			p.ask(t, "stop 13")
			for range 20 {
				produce(t, client, "slow", strings.Repeat("slow", 100_000))
			}
			p.start(t, p.node(13))
		}, first: "replicas-not-in-sync: broker 13 is running but is not in the ISR of 1 partition",
	},
	{
		name: "one of two disks that failed", breaks: restart(13, func(_ *patients, n *node) {
			n.set("log.dirs", n.logDir+","+n.logDir+"2")
			if err := errors.Join(os.Mkdir(n.logDir+"2", 0o755), os.WriteFile(filepath.Join(n.logDir+"2", "meta.properties"), []byte("version=1\nnode.id=x\n"), 0o644)); err != nil {
				panic(err)
			}
		}), first: "meta-properties-damaged: cannot read meta.properties: Unable to read node.id", cure: func(t *testing.T, p *patients) { p.start(t, p.node(13)) },
	},
}

// set sets a value of brokers in the cluster.
func (p *patients) set(t *testing.T, key, value string, ids ...int32) {
	t.Helper()
	client := connect(t, p.node(11).address())
	defer client.Close()
	if _, err := kadm.NewClient(client).AlterBrokerConfigs(limited(t), []kadm.AlterConfig{{Op: kadm.SetConfig, Name: key, Value: &value}}, ids...); err != nil {
		t.Fatal(err)
	}
}

// TestDoctorCures breaks a running cluster in many ways. The cause is what doctor says first, and what it advises ends the finding.
func TestDoctorCures(t *testing.T) {
	for _, secured := range []bool{true, false} {
		t.Run(map[bool]string{true: "secured", false: "plain"}[secured], func(t *testing.T) {
			if !secured {
				onlyInFull(t)
			}
			begin(t)
			p := admit(t, secured)
			for _, b := range breakages {
				if b.secured && !secured || !b.always && os.Getenv(everyDisaster) == "" {
					continue
				}
				if !t.Run(b.name, func(t *testing.T) { p.suffer(t, &b) }) {
					return // the next ones need a healthy cluster
				}
			}
			eventually(t, "doctor finds nothing", func() error {
				if d := doctor(t, p.nodes); len(d.Findings)+len(d.NotChecked) > 0 {
					return errors.New(d.first())
				}
				return nil
			})
		})
	}
}

// admit starts all nodes but broker 13.
func admit(t *testing.T, secured bool) *patients {
	t.Helper()
	k := theKafka(t, "4.3.1")
	p := &patients{host: newHost(t, k), secured: secured}
	for _, id := range []int{1, 2, 3, 11, 12, 13} {
		n := newNode(t, k, id, map[bool]string{true: "controller", false: "broker"}[id < 10])
		n.set("offsets.topic.replication.factor", "3")
		if secured {
			n.logsIn(t)
		}
		p.nodes = append(p.nodes, n)
	}
	dynamicQuorum(t, p.nodes...)
	for _, n := range p.nodes {
		n.format(t, map[bool]string{true: "--standalone", false: "--no-initial-controllers"}[n.id == 1])
	}
	p.start(t, p.nodes[:3]...)
	eventually(t, "a controller leads", func() error { return leads(p.host) })
	p.start(t, p.nodes[3:5]...)
	p.nodes, p.late = p.nodes[:5], p.nodes[5]
	return p
}

// logsIn lets the nodes of a cluster log in to each other.
func (n *node) logsIn(t *testing.T) {
	t.Helper()
	const login = `org.apache.kafka.common.security.plain.PlainLoginModule required username="node" password="` + storePassword + `" user_node="` + storePassword + `";`
	n.set("listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT,INTERNAL:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT")
	listeners := []string{"controller"}
	if n.isBroker() {
		n.set("listeners", fmt.Sprintf("%s,INTERNAL://127.0.0.1:%d", n.property("listeners"), freePort(t)))
		n.set("inter.broker.listener.name", "INTERNAL")
		n.set("sasl.mechanism.inter.broker.protocol", "PLAIN")
		listeners = append(listeners, "internal")
	}
	n.set("sasl.mechanism.controller.protocol", "PLAIN")
	for _, listener := range listeners {
		n.set("listener.name."+listener+".sasl.enabled.mechanisms", "PLAIN")
		n.set("listener.name."+listener+".plain.sasl.jaas.config", login)
	}
}

// printedFix is a command in an advice, which ends with it.
var printedFix = regexp.MustCompile(`(?:^|: )((?:kraftctl|printf|mv|kafka-[a-z-]+\.sh) .*)$`)

func (p *patients) suffer(t *testing.T, b *breakage) {
	t.Helper()
	b.breaks(t, p)
	var d *diagnosis
	eventually(t, "doctor names the cause first", func() error {
		if d = doctor(t, p.nodes); !strings.HasPrefix(d.first(), b.first) {
			return errors.New(d.first())
		}
		return nil
	})
	ill := d.Findings[0]
	if strings.HasPrefix(ill.Fix, "Stop node 13") {
		p.ask(t, "stop 13")
	}
	if command := printedFix.FindStringSubmatch(ill.Fix); command != nil {
		replay(t, p.kafka, strings.ReplaceAll(command[1], "kraftctl ", kraftctl(t)+" "), "")
	} else if b.cure == nil {
		t.Fatalf("no command is in %q", ill.Fix)
	}
	if b.cure != nil {
		b.cure(t, p)
	}
	eventually(t, "the finding is gone", func() error {
		if d = doctor(t, p.nodes); slices.ContainsFunc(d.Findings, func(f symptom) bool { return f.Rule == ill.Rule && f.File == ill.File || f.Rule == "not-ready" }) {
			return errors.New(d.first())
		}
		return nil
	})
}

// TestDoctorIsSilent has doctor examine healthy clusters on one machine: one with TLS between the controllers, one with two releases, one behind
// a port-forward, and one with a single node that has just started, and then has 10,000 partitions and a producer.
func TestDoctorIsSilent(t *testing.T) {
	onlyInFull(t)
	begin(t)
	k, older := theKafka(t, "4.3.1"), theKafka(t, "3.9.2")
	h, olderHost := newHost(t, k), newHost(t, older)
	secured := []*node{newNode(t, k, 1, "controller"), newNode(t, k, 11, "broker"), newNode(t, k, 12, "broker")}
	mixed := []*node{newNode(t, older, 1, "controller"), newNode(t, older, 11, "broker"), newNode(t, k, 12, "broker")}
	single, away := newNode(t, k, 21, "broker,controller"), newNode(t, k, 31, "broker,controller")
	away.set("advertised.listeners", fmt.Sprintf("PLAINTEXT://kafka-0.kafka.svc.invalid:%d", away.broker))
	useTLS(t, secured)
	staticQuorum(t, secured...)
	staticQuorum(t, mixed...)
	dynamicQuorum(t, single)
	dynamicQuorum(t, away)
	for _, n := range append(mixed, secured...) {
		n.format(t, "--release-version", "3.9")
	}
	single.format(t, "--standalone", "--cluster-id", "XcZZOzUqS4yHOjhMQB6JLQ")
	away.format(t, "--standalone", "--cluster-id", "oTtBWhLTSMe1bJMcSBRCzQ")
	silent := func(what string, nodes []*node, addresses ...string) {
		t.Helper()
		if d := doctor(t, nodes, addresses...); len(d.Findings) > 0 || len(d.NotChecked) > 0 && len(addresses) == 0 {
			t.Errorf("%s: %s; not checked: %v", what, d.first(), d.NotChecked)
		}
	}
	h.start(t, single)
	eventually(t, "the node answers", func() error { return answers(single.address()) })
	silent("a node that has just started", []*node{single})
	h.start(t, append(secured, away)...)
	olderHost.start(t, mixed[:2]...)
	h.start(t, mixed[2])
	for _, n := range slices.Concat(secured[1:], mixed[1:], []*node{away}) {
		eventually(t, "the broker answers", func() error { return answers(n.address()) })
	}
	silent("two clusters", append(secured, single))
	silent("two releases", mixed)
	for _, port := range []int{away.broker, away.control} {
		address, _ := forward(t, fmt.Sprintf("127.0.0.1:%d", port))
		silent("a cluster behind a port-forward", nil, "kafka://"+address)
	}

	client := connect(t, single.address())
	createTopic(t, client, "load", 1)
	go func() {
		for client.ProduceSync(t.Context(), &kgo.Record{Topic: "load", Value: make([]byte, 100_000)}).FirstErr() == nil {
		}
	}()
	for i := range 10 {
		if _, err := kadm.NewClient(client).CreateTopic(limited(t), 1000, 1, nil, fmt.Sprint("many-", i)); err != nil {
			t.Fatal(err)
		}
	}
	silent("10,000 partitions and a producer", []*node{single})
}
