//go:build conformance

package conformance

import (
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
)

// symptom is a finding of doctor.
type symptom struct {
	Rule, Severity, Message, File, Fix string
	Evidence                           []string
}

// diagnosis is what 'kraftctl doctor --output json' says.
type diagnosis struct {
	Findings   []symptom
	NotChecked []struct{ What, Because string }
}

// first returns the rule, headline and evidence of the first finding, separated by colons.
func (d *diagnosis) first() string {
	if len(d.Findings) == 0 {
		return "nothing found"
	}
	f := d.Findings[0]
	return strings.Join(append([]string{f.Rule, f.Message}, f.Evidence...), ": ")
}

// doctor examines the nodes of some configurations, which are all on this machine.
func doctor(t *testing.T, nodes []*node, args ...string) *diagnosis {
	t.Helper()
	dir := t.TempDir()
	const settings = "ignore:\n  - {rule: log-dir-in-tmp, reason: a test}\n  - {rule: key-not-yet-supported, reason: a test}\n"
	if err := os.WriteFile(filepath.Join(dir, ".kraftctl.yaml"), []byte(settings), 0o600); err != nil {
		t.Fatal(err)
	}
	args = append([]string{"doctor", "--kafka-version", "4.3"}, args...)
	for _, n := range nodes {
		args = append(args, "-c", n.conf)
	}
	t.Log(runCommand(t, dir, kraftctl(t), args...).stdout)
	said := runCommand(t, dir, kraftctl(t), append(args, "--output", "json")...)
	if strings.Contains(said.stdout, "correct-horse") {
		t.Error("it shows a password")
	}
	var d diagnosis
	err := json.Unmarshal([]byte(said.stdout), &d)
	hasProblem := slices.ContainsFunc(d.Findings, func(f symptom) bool { return f.Severity != "info" })
	if err != nil || said.code > 1 || (said.code == 1) != hasProblem {
		t.Fatalf("exit %d, %v: %s%s", said.code, err, said.stdout, said.stderr)
	}
	return &d
}

// illness is something that keeps a broker from working.
type illness struct {
	name string
	// cause makes the broker ill while it is stopped.
	cause func(t *testing.T, n *node)
	// sign is what the real broker logs then.
	sign string
	// all is in the first finding when doctor sees all nodes, alone when it sees the broker only.
	all, alone string
	// always means that it is among those of make conformance.
	always bool
}

func rewrite(name, old, with string) func(*testing.T, *node) {
	return func(t *testing.T, n *node) {
		t.Helper()
		file := filepath.Join(n.dir, name)
		text, err := os.ReadFile(file)
		if err != nil || !strings.Contains(string(text), old) {
			t.Fatalf("%s has no %q: %v", file, old, err)
		}
		if err := os.WriteFile(file, []byte(strings.Replace(string(text), old, with, 1)), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

var illnesses = []illness{
	{
		"the disk of another cluster", rewrite("data/meta.properties", clusterID, "XcZZOzUqS4yHOjhMQB6JLQ"),
		"INCONSISTENT_CLUSTER_ID", "other-cluster: node 12 has cluster ID XcZ",
		"other-cluster: node 12 has cluster ID XcZ", true,
	},
	{
		"a lost meta.properties", func(t *testing.T, n *node) {
			if err := os.Remove(filepath.Join(n.logDir, "meta.properties")); err != nil {
				t.Fatal(err)
			}
		}, "No readable meta.properties", "directory-not-formatted: the log directory contains data but no meta.properties", "directory-not-formatted: the log directory contains data but no meta.properties", true,
	},
	{
		"a disk that is not mounted", func(t *testing.T, n *node) {
			if err := errors.Join(os.RemoveAll(n.logDir), os.Mkdir(n.logDir, 0o750)); err != nil {
				t.Fatal(err)
			}
		}, "No readable meta.properties", "directory-not-formatted: the log directory is empty", "directory-not-formatted: the log directory is empty", false,
	},
	{
		"a configuration that Kafka refuses",
		rewrite("server.properties", "inter.broker.listener.name=PLAINTEXT", "inter.broker.listener.name=PLAIN"),
		"not found in listener.security.protocol.map", "inter-broker-listener-missing: ", "inter-broker-listener-missing: ", false,
	},
	{
		"the disk of another node", rewrite("data/meta.properties", "node.id=12", "node.id=13"),
		"Stored node id", "meta-node-id-differs: ", "meta-node-id-differs: ", false,
	},
	{
		"a node.id that is taken", func(t *testing.T, n *node) {
			rewrite("data/meta.properties", "node.id=12", "node.id=11")(t, n)
			rewrite("server.properties", "node.id=12", "node.id=11")(t, n)
		}, "DUPLICATE_BROKER_REGISTRATION", "duplicate-node-id: ", "node-log: ", true,
	},
	{
		"an empty quorum-state", func(t *testing.T, n *node) {
			if err := os.Truncate(filepath.Join(n.logDir, "__cluster_metadata-0", "quorum-state"), 0); err != nil {
				t.Fatal(err)
			}
		}, "quorum-state", "damage: ", "damage: ", true,
	},
	{
		"voters with other ports", func(t *testing.T, n *node) {
			rewrite("server.properties", n.property("controller.quorum.voters"), "1@127.0.0.1:1,2@127.0.0.1:2,3@127.0.0.1:3")(t, n)
		}, "could not be established", "voter", "controllers: no quorum leader responded", false,
	},
	{
		"an advertised name that does not exist", func(t *testing.T, n *node) {
			advertised := fmt.Sprintf("advertised.listeners=PLAINTEXT://broker12.invalid:%d,SASL_PLAINTEXT://127.0.0.1:%d", n.broker, n.secure)
			rewrite("server.properties", "node.id=12", "node.id=12\n"+advertised)(t, n)
		}, "Kafka Server started", "advertised-address: ", "advertised-address: ", true,
	},
	{
		"voters with names that do not exist", func(t *testing.T, n *node) {
			rewrite("server.properties", n.property("controller.quorum.voters"), "1@controller1.invalid:9093,2@controller2.invalid:9093,3@controller3.invalid:9093")(t, n)
		}, "controller1.invalid", "voter", "controllers: no quorum leader responded: controller1.invalid:9093 cannot be resolved", false,
	},
	{
		"TLS to controllers that speak plain text", rewrite("server.properties", "CONTROLLER:PLAINTEXT", "CONTROLLER:SSL"),
		"terminated during authentication", "security-protocol-differs: this node connects to the controllers with SSL", "terminated during authentication", false,
	},
	{
		"a port that another program has", func(t *testing.T, n *node) {
			listener, err := net.Listen("tcp", n.address())
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { _ = listener.Close() })
		}, "Address already in use", "Address already in use", "Address already in use", false,
	},
	{
		"an address of another machine", func(t *testing.T, n *node) {
			rewrite("server.properties", "PLAINTEXT://"+n.address(), fmt.Sprintf("PLAINTEXT://192.0.2.1:%d", n.broker))(t, n)
		}, "Cannot assign requested address", "Cannot assign requested address", "Cannot assign requested address", false,
	},
	{
		"a heap that is too small", func(_ *testing.T, n *node) { n.jvm = []string{"-Xmx12m"} }, "OutOfMemoryError", "OutOfMemoryError", "OutOfMemoryError", false,
	},
	{
		"an older release", func(t *testing.T, n *node) { n.kafka = theKafka(t, "3.9.2") }, "No MetadataVersion with feature level 30", "No MetadataVersion with", "No MetadataVersion with", false,
	},
	{
		"a directory that another process uses", func(t *testing.T, n *node) {
			file, err := os.OpenFile(filepath.Join(n.logDir, ".lock"), os.O_RDWR|os.O_CREATE, 0o644)
			if err == nil {
				t.Cleanup(func() { _ = file.Close() })
				err = syscall.FcntlFlock(file.Fd(), syscall.F_SETLK, &syscall.Flock_t{Type: syscall.F_WRLCK})
			}
			if err != nil {
				t.Fatal(err)
			}
		}, "Failed to acquire lock", "Failed to acquire lock", "Failed to acquire lock", false,
	},
}

// TestDoctor breaks a broker of a running cluster in many ways, and the cause is the first thing that doctor says.
func TestDoctor(t *testing.T) {
	begin(t)
	k := theKafka(t, "4.3.1")
	var nodes []*node
	for _, id := range []int{1, 2, 3, 11, 12} {
		nodes = append(nodes, newNode(t, k, id, map[bool]string{true: "controller", false: "broker"}[id < 10]))
	}
	staticQuorum(t, nodes...)
	for _, n := range nodes {
		n.format(t)
	}
	patient := nodes[4]
	h := newHost(t, k)
	h.start(t, nodes[:3]...)
	eventually(t, "a controller leads", func() error { return leads(h) })
	h.start(t, nodes[3])
	startAll(t, patient)
	client := connect(t, patient.address())
	createTopic(t, client, "orders", 2)
	produce(t, client, "orders", "one")
	client.Close()
	eventually(t, "doctor finds nothing", func() error {
		if d := doctor(t, nodes); len(d.Findings)+len(d.NotChecked) > 0 {
			return errors.New(d.first())
		}
		return nil
	})

	rewrite("server.properties", "num.io.threads=2", "num.io.threads=3")(t, patient)
	const changed = "edited-configuration: the configuration file of node 12 was changed after the node started: num.io.threads (running with 2, file has 3)"
	if got := doctor(t, nodes).first(); got != changed {
		t.Error(got)
	}
	patient.writeConf(t)
	threads := "4"
	client = connect(t, patient.address())
	alter := func(op kadm.IncrementalOp) {
		change := []kadm.AlterConfig{{Op: op, Name: "num.io.threads", Value: &threads}}
		if _, err := kadm.NewClient(client).AlterBrokerConfigs(limited(t), change, int32(patient.id)); err != nil {
			t.Fatal(err)
		}
	}
	alter(kadm.SetConfig)
	const set = "overridden-configuration: dynamic broker configs override the configuration file of node 12: num.io.threads (running with 4, file has 2)"
	eventually(t, "doctor sees that", func() error {
		if got := doctor(t, nodes).first(); !strings.HasPrefix(got, set) {
			return errors.New(got)
		}
		return nil
	})
	alter(kadm.DeleteConfig)
	client.Close()
	patient.stop(t)
	healthy := filepath.Join(t.TempDir(), "healthy")
	if err := os.CopyFS(healthy, os.DirFS(patient.logDir)); err != nil {
		t.Fatal(err)
	}
	logged := filepath.Join(patient.dir, "..", "logs", "server.log") // where doctor looks when the process has ended
	if err := os.Mkdir(filepath.Dir(logged), 0o755); err != nil {
		t.Fatal(err)
	}
	for _, ill := range illnesses {
		t.Run(ill.name, func(t *testing.T) {
			if !ill.always {
				onlyInFull(t)
			}
			healthyJVM := patient.jvm
			ill.cause(t, patient)
			patient.start(t)
			defer func() {
				patient.proc.stop(0)
				patient.kafka, patient.jvm = k, healthyJVM
				patient.writeConf(t)
				if err := errors.Join(os.RemoveAll(patient.logDir), os.CopyFS(patient.logDir, os.DirFS(healthy))); err != nil {
					t.Error(err)
				}
			}()
			eventually(t, "the broker says "+ill.sign, func() error {
				if !patient.logContains(ill.sign) {
					return errors.New("it does not")
				}
				return nil
			})
			if err := os.Symlink(patient.proc.log, logged); err != nil {
				t.Fatal(err)
			}
			defer func() { _ = os.Remove(logged) }()
			for i, want := range []string{ill.all, ill.alone} {
				seen := nodes[i*(len(nodes)-1):]
				if got := doctor(t, seen).first(); !strings.Contains(got, want) {
					t.Errorf("of %d nodes it says first: %s; want %s", len(seen), got, want)
				}
			}
		})
	}

	startAll(t, patient)
	waitForReplicas(t, connect(t, patient.address())) // what is not in sync now stays so without a leader
	if err := patient.proc.cmd.Process.Signal(syscall.SIGSTOP); err != nil {
		t.Fatal(err)
	}
	eventually(t, "doctor sees that the broker is frozen", func() error {
		if d := doctor(t, nodes); !strings.HasPrefix(d.first(), "not-ready: node 12 is not ready") {
			return errors.New(d.first())
		}
		return nil
	})
	_ = patient.proc.cmd.Process.Signal(syscall.SIGCONT)
	eventually(t, "doctor finds nothing", func() error {
		if d := doctor(t, nodes); len(d.Findings)+len(d.NotChecked) > 0 {
			return errors.New(d.first())
		}
		return nil
	})
	h.ask(t, "stop 2")
	h.ask(t, "stop 3")
	eventually(t, "doctor sees that the controllers have no leader", func() error {
		if d := doctor(t, nodes); !strings.HasPrefix(d.first(), "controllers: no quorum leader responded") || len(d.Findings) > 1 {
			return errors.New(d.first())
		}
		return nil
	})
}

// TestDoctorCertificates gives the broker of a cluster that uses TLS certificates that others refuse.
func TestDoctorCertificates(t *testing.T) {
	begin(t)
	k := theKafka(t, "4.3.1")
	nodes := []*node{newNode(t, k, 1, "controller"), newNode(t, k, 11, "broker")}
	useTLS(t, nodes)
	staticQuorum(t, nodes...)
	for _, n := range nodes {
		n.format(t)
	}
	startAll(t, nodes...)
	eventually(t, "doctor finds nothing", func() error {
		if d := doctor(t, nodes); len(d.Findings)+len(d.NotChecked) > 0 {
			return errors.New(d.first())
		}
		return nil
	})
	for name, c := range map[string]struct{ args, want string }{
		"expired":   {"-startdate -20d -validity 10", "expired on"},
		"untrusted": {"", "node 1 does not trust the client certificate of node 11"},
	} {
		t.Run(name, func(t *testing.T) {
			nodes[1].stop(t)
			keys := filepath.Join(t.TempDir(), "keys.p12")
			args := "-genkeypair -alias node -keyalg RSA -dname CN=localhost -storetype PKCS12 -storepass correct-horse " + c.args
			runCommand(t, nodes[1].dir, "keytool", append(strings.Fields(args), "-keystore", keys)...).mustSucceed(t, "keytool")
			nodes[1].set("listener.name.controller.ssl.keystore.location", keys)
			nodes[1].writeConf(t)
			nodes[1].start(t)
			eventually(t, "the broker says that TLS failed", func() error {
				if !nodes[1].logContains("SSL handshake failed") && !nodes[1].logContains("failed authentication") {
					return errors.New("it does not")
				}
				return nil
			})
			if got := doctor(t, nodes).first(); !strings.HasPrefix(got, "certificate: ") || !strings.Contains(got, c.want) {
				t.Error(got)
			}
		})
	}
}
