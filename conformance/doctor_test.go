//go:build conformance

package conformance

import (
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

// replaceInFile replaces the first occurrence of old in one of the node's files. The name is
// relative to the node's directory.
func (n *node) replaceInFile(t *testing.T, name, old, replacement string) {
	t.Helper()
	file := filepath.Join(n.dir, name)
	text := mustReadFile(t, file)
	if !strings.Contains(text, old) {
		t.Fatalf("%s does not contain %q", file, old)
	}
	mustWriteFile(t, file, strings.Replace(text, old, replacement, 1), 0o644)
}

// A brokerFault is a problem that keeps broker 12 of TestDoctor from working.
type brokerFault struct {
	name    string
	inject  func(t *testing.T, n *node) // causes the fault while the broker is stopped
	wantLog string                      // text that the broker logs after it is started

	// Text that doctor's first finding must contain, depending on whose configuration files
	// doctor is given.
	wantWithCluster string // all nodes
	wantWithBroker  string // only the broker

	always bool // the case also runs outside the full suite
}

var brokerFaults = []brokerFault{
	{
		name: "the disk of another cluster",
		inject: func(t *testing.T, n *node) {
			n.replaceInFile(t, "data/meta.properties", clusterID, "XcZZOzUqS4yHOjhMQB6JLQ")
		},
		wantLog:         "INCONSISTENT_CLUSTER_ID",
		wantWithCluster: "cluster-id-differs: node 12 has cluster ID XcZ",
		wantWithBroker:  "cluster-id-differs: node 12 has cluster ID XcZ",
		always:          true,
	},
	{
		name: "a lost meta.properties",
		inject: func(t *testing.T, n *node) {
			if err := os.Remove(filepath.Join(n.logDir, "meta.properties")); err != nil {
				t.Fatal(err)
			}
		},
		wantLog:         "No readable meta.properties",
		wantWithCluster: "directory-not-formatted: the log directory contains data but no meta.properties",
		wantWithBroker:  "directory-not-formatted: the log directory contains data but no meta.properties",
		always:          true,
	},
	{
		name: "a disk that is not mounted",
		inject: func(t *testing.T, n *node) {
			if err := errors.Join(os.RemoveAll(n.logDir), os.Mkdir(n.logDir, 0o750)); err != nil {
				t.Fatal(err)
			}
		},
		wantLog:         "No readable meta.properties",
		wantWithCluster: "directory-not-formatted: the log directory is empty",
		wantWithBroker:  "directory-not-formatted: the log directory is empty",
	},
	{
		name: "a configuration that Kafka refuses",
		inject: func(t *testing.T, n *node) {
			n.replaceInFile(t, "server.properties",
				"inter.broker.listener.name=PLAINTEXT", "inter.broker.listener.name=PLAIN")
		},
		wantLog:         "not found in listener.security.protocol.map",
		wantWithCluster: "inter-broker-listener-missing: ",
		wantWithBroker:  "inter-broker-listener-missing: ",
	},
	{
		name: "the disk of another node",
		inject: func(t *testing.T, n *node) {
			n.replaceInFile(t, "data/meta.properties", "node.id=12", "node.id=13")
		},
		wantLog:         "Stored node id",
		wantWithCluster: "meta-node-id-differs: ",
		wantWithBroker:  "meta-node-id-differs: ",
	},
	{
		name: "an empty quorum-state",
		inject: func(t *testing.T, n *node) {
			if err := os.Truncate(filepath.Join(n.logDir, "__cluster_metadata-0", "quorum-state"), 0); err != nil {
				t.Fatal(err)
			}
		},
		wantLog:         "quorum-state",
		wantWithCluster: "metadata-file-corrupt: ",
		wantWithBroker:  "metadata-file-corrupt: ",
		always:          true,
	},
	{
		name: "voters with other ports",
		inject: func(t *testing.T, n *node) {
			const voters = "1@127.0.0.1:1,2@127.0.0.1:2,3@127.0.0.1:3"
			n.replaceInFile(t, "server.properties", n.property("controller.quorum.voters"), voters)
		},
		wantLog:         "could not be established",
		wantWithCluster: "voter",
		wantWithBroker:  "quorum-unavailable: no quorum leader responded",
	},
	{
		name: "an advertised name that does not exist",
		inject: func(t *testing.T, n *node) {
			advertised := fmt.Sprintf(
				"advertised.listeners=PLAINTEXT://broker12-.invalid:%d,SASL_PLAINTEXT://127.0.0.1:%d",
				n.brokerPort, n.saslPort)
			n.replaceInFile(t, "server.properties", "node.id=12", "node.id=12\n"+advertised)
		},
		wantLog:         "Kafka Server started",
		wantWithCluster: "advertised-address-unreachable: ",
		wantWithBroker:  "advertised-address-unreachable: ",
		always:          true,
	},
	{
		name: "voters with names that do not exist",
		inject: func(t *testing.T, n *node) {
			const voters = "1@controller1-.invalid:9093,2@controller2-.invalid:9093,3@controller3-.invalid:9093"
			n.replaceInFile(t, "server.properties", n.property("controller.quorum.voters"), voters)
		},
		wantLog:         "controller1-.invalid",
		wantWithCluster: "voter",

		// One broker cannot tell a typo from lost machines, whose names often disappear with them.
		wantWithBroker: "quorum-unavailable: no quorum leader responded, and controllers 1, 2 and 3 (3 of 3 voters) " +
			"may be lost: controller1-.invalid:9093 cannot be resolved",
	},
	{
		name: "TLS to controllers that speak plain text",
		inject: func(t *testing.T, n *node) {
			n.replaceInFile(t, "server.properties", "CONTROLLER:PLAINTEXT", "CONTROLLER:SSL")
		},
		wantLog:         "terminated during authentication",
		wantWithCluster: "security-protocol-differs: this node connects to the controllers with SSL",
		wantWithBroker:  "terminated during authentication",
	},
	{
		name: "a port that another program has",
		inject: func(t *testing.T, n *node) {
			listener, err := net.Listen("tcp", n.address())
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { _ = listener.Close() })
		},
		wantLog:         "Address already in use",
		wantWithCluster: "Address already in use",
		wantWithBroker:  "Address already in use",
	},
	{
		name: "an address of another machine",
		inject: func(t *testing.T, n *node) {
			n.replaceInFile(t, "server.properties", "PLAINTEXT://"+n.address(),
				fmt.Sprintf("PLAINTEXT://192.0.2.1:%d", n.brokerPort))
		},
		wantLog:         "Cannot assign requested address",
		wantWithCluster: "Cannot assign requested address",
		wantWithBroker:  "Cannot assign requested address",
	},
	{
		name:            "a heap that is too small",
		inject:          func(_ *testing.T, n *node) { n.jvmFlags = []string{"-Xmx12m"} },
		wantLog:         "OutOfMemoryError",
		wantWithCluster: "OutOfMemoryError",
		wantWithBroker:  "OutOfMemoryError",
	},
	{
		name:            "an older release",
		inject:          func(t *testing.T, n *node) { n.kafka = fetchKafka(t, "3.9.2") },
		wantLog:         "No MetadataVersion with feature level 30",
		wantWithCluster: "No MetadataVersion with",
		wantWithBroker:  "No MetadataVersion with",
	},
	{
		name: "a directory that another process uses",
		inject: func(t *testing.T, n *node) {
			file, err := os.OpenFile(filepath.Join(n.logDir, ".lock"), os.O_RDWR|os.O_CREATE, 0o644)
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { _ = file.Close() })

			lock := &syscall.Flock_t{Type: syscall.F_WRLCK}
			if err := syscall.FcntlFlock(file.Fd(), syscall.F_SETLK, lock); err != nil {
				t.Fatal(err)
			}
		},
		wantLog:         "Failed to acquire lock",
		wantWithCluster: "Failed to acquire lock",
		wantWithBroker:  "Failed to acquire lock",
	},
}

// TestDoctor breaks a broker of a running cluster in many ways, and verifies that doctor
// reports the cause as its first finding.
func TestDoctor(t *testing.T) {
	beginParallel(t)
	k := fetchKafka(t, "4.3.1")
	controllers := newNodes(t, k, "controller", 1, 2, 3)
	healthyBroker := newNode(t, k, 11, "broker")
	broker := newNode(t, k, 12, "broker")
	nodes := slices.Concat(controllers, []*node{healthyBroker, broker})
	staticQuorum(t, nodes...)
	for _, n := range nodes {
		n.format(t)
	}

	// Only the broker under test needs a JVM of its own.
	broker.jvmFlags = []string{hostsFlag(t)}
	h := newHost(t, k, hostsFlag(t))
	h.start(t, controllers...)
	waitForLeader(t, h)
	h.start(t, healthyBroker)
	startAll(t, broker)

	client := connect(t, broker.address())
	createTopic(t, client, "orders", 2)
	produce(t, client, "orders", "one")
	client.Close()
	waitForCleanReport(t, nodes)

	checkConfigurationDrift(t, nodes, broker)
	checkBrokerFaults(t, nodes, broker)

	// Let the replicas catch up before the broker is frozen. A replica that is out of sync
	// cannot catch up while its leader is frozen.
	startAll(t, broker)
	waitForReplicas(t, connect(t, broker.address()))

	checkFrozenBroker(t, nodes, broker)
	checkLostQuorum(t, nodes, h)
}

// checkFrozenBroker verifies that doctor reports a suspended broker as not ready, and has no
// findings after the broker has resumed.
func checkFrozenBroker(t *testing.T, nodes []*node, broker *node) {
	if err := broker.proc.cmd.Process.Signal(syscall.SIGSTOP); err != nil {
		t.Fatal(err)
	}
	waitForFirstFinding(t, nodes, "node-not-ready: node 12 is not ready")

	_ = broker.proc.cmd.Process.Signal(syscall.SIGCONT) // a failure shows in the wait below
	waitForCleanReport(t, nodes)
}

// checkLostQuorum stops controllers 2 and 3 in h. The lost quorum must be doctor's only
// finding, although it affects every node.
func checkLostQuorum(t *testing.T, nodes []*node, h *jvmHost) {
	h.send(t, "stop 2")
	h.send(t, "stop 3")
	eventually(t, "doctor reports only that the quorum has no leader", func() error {
		report := runDoctor(t, nodes)
		if !strings.HasPrefix(report.firstFinding(), "quorum-unavailable: no quorum leader responded") {
			return errors.New(report.firstFinding())
		}
		if len(report.Findings) > 1 {
			return fmt.Errorf("there are further findings: %+v", report.Findings[1:])
		}
		return nil
	})
}

// checkConfigurationDrift verifies that doctor notices when the running broker differs from
// its configuration file, because of a dynamic config. It undoes the change.
func checkConfigurationDrift(t *testing.T, nodes []*node, broker *node) {
	client := connect(t, broker.address())
	alterThreads := func(op kadm.IncrementalOp) {
		change := []kadm.AlterConfig{{Op: op, Name: "num.io.threads", Value: kadm.StringPtr("4")}}
		_, err := kadm.NewClient(client).AlterBrokerConfigs(requestContext(t), change, int32(broker.id))
		if err != nil {
			t.Fatal(err)
		}
	}
	alterThreads(kadm.SetConfig)
	waitForFirstFinding(t, nodes, "overridden-configuration: dynamic broker configs override "+
		"the configuration file of node 12: num.io.threads (running with 4, file has 2)")
	alterThreads(kadm.DeleteConfig)
	client.Close()
}

// checkBrokerFaults stops the broker and runs a subtest for each of the brokerFaults. It
// leaves the broker stopped and repaired.
func checkBrokerFaults(t *testing.T, nodes []*node, broker *node) {
	broker.stop(t)
	healthyDir := filepath.Join(t.TempDir(), "healthy")
	if err := os.CopyFS(healthyDir, os.DirFS(broker.logDir)); err != nil {
		t.Fatal(err)
	}

	// doctor looks for the log at this path if the process has exited.
	serverLog := filepath.Join(broker.dir, "..", "logs", "server.log")
	if err := os.Mkdir(filepath.Dir(serverLog), 0o755); err != nil {
		t.Fatal(err)
	}

	for _, fault := range brokerFaults {
		t.Run(fault.name, func(t *testing.T) {
			if !fault.always {
				requireFullSuite(t)
			}
			healthy := *broker
			fault.inject(t, broker)
			broker.start(t)
			defer repairBroker(t, broker, &healthy, healthyDir)

			broker.waitForLog(t, fault.wantLog)
			if err := os.Symlink(broker.proc.log, serverLog); err != nil {
				t.Fatal(err)
			}
			defer func() { _ = os.Remove(serverLog) }()

			if got := runDoctor(t, nodes).firstFinding(); !strings.Contains(got, fault.wantWithCluster) {
				t.Errorf("with all nodes, the first finding is %q, want %q in it", got, fault.wantWithCluster)
			}
			if got := runDoctor(t, []*node{broker}).firstFinding(); !strings.Contains(got, fault.wantWithBroker) {
				t.Errorf("with the broker alone, the first finding is %q, want %q in it", got, fault.wantWithBroker)
			}
		})
	}
}

// repairBroker kills the broker and undoes a brokerFault. healthy is a copy of the node from
// before the fault, and healthyDir is a copy of its log directory.
func repairBroker(t *testing.T, broker, healthy *node, healthyDir string) {
	t.Helper()
	broker.proc.kill()
	broker.kafka = healthy.kafka
	broker.jvmFlags = healthy.jvmFlags
	broker.writeConf(t)
	if err := errors.Join(os.RemoveAll(broker.logDir), os.CopyFS(broker.logDir, os.DirFS(healthyDir))); err != nil {
		t.Error(err)
	}
}

// TestDoctorDuplicateNodeID starts broker 12 with the ID of broker 11. Although the controller rejects
// it, both processes then keep assigning the replicas of broker 11 to their own directory. doctor
// reports those ISR changes for 15 minutes, so this fault cannot share the cluster of TestDoctor.
func TestDoctorDuplicateNodeID(t *testing.T) {
	beginParallel(t)
	k := fetchKafka(t, "4.3.1")
	controller := newNode(t, k, 1, "controller")
	original := newNode(t, k, 11, "broker")
	duplicate := newNode(t, k, 12, "broker")
	nodes := []*node{controller, original, duplicate}
	staticQuorum(t, nodes...)
	for _, n := range nodes {
		n.format(t)
	}
	startAll(t, nodes...)
	client := connect(t, original.address())
	createTopic(t, client, "orders", 2)
	produce(t, client, "orders", "one")

	restartAs := func(old, replacement string) {
		duplicate.proc.kill()
		duplicate.replaceInFile(t, "data/meta.properties", old, replacement)
		duplicate.replaceInFile(t, "server.properties", old, replacement)
		duplicate.start(t)
	}
	duplicate.stop(t)
	restartAs("node.id=12", "node.id=11")
	duplicate.waitForLog(t, "DUPLICATE_BROKER_REGISTRATION")
	eventually(t, "the replica moves back and forth", func() error {
		got := runCommand(t, "", kraftctl(t), "inspect", "timeline", controller.logDir)
		if !strings.Contains(got.stdout, "changes in total") {
			return fmt.Errorf("no change was repeated: %v", got)
		}
		return nil
	})

	if got, want := runDoctor(t, nodes).firstFinding(), "duplicate-node-id: "; !strings.HasPrefix(got, want) {
		t.Errorf("with all nodes, the first finding is %q, want %q in it", got, want)
	}
	alone := []*node{duplicate}
	if got, want := runDoctor(t, alone).firstFinding(), "server-log-error: "; !strings.HasPrefix(got, want) {
		t.Errorf("with the broker alone, the first finding is %q, want %q in it", got, want)
	}

	restartAs("node.id=11", "node.id=12")
	waitForReplicas(t, client)
	if got := consume(t, original.address(), "orders"); got != "one" {
		t.Errorf("after the fix, the first record is %q, want %q", got, "one")
	}
}

// TestDoctorCertificates gives a broker certificates that the controller rejects, and
// verifies that doctor explains why.
func TestDoctorCertificates(t *testing.T) {
	beginParallel(t)
	k := fetchKafka(t, "4.3.1")
	controller := newNode(t, k, 1, "controller")
	broker := newNode(t, k, 11, "broker")
	nodes := []*node{controller, broker}
	useTLS(t, nodes)
	staticQuorum(t, nodes...)
	for _, n := range nodes {
		n.format(t)
	}
	startAll(t, nodes...)
	waitForCleanReport(t, nodes)

	tests := []struct{ name, keytoolArgs, want string }{
		{name: "expired", keytoolArgs: "-startdate -20d -validity 10", want: "expired on"},
		{name: "untrusted", want: "node 1 does not trust the client certificate of node 11"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			broker.stop(t)
			keystore := filepath.Join(t.TempDir(), "keys.p12")
			args := strings.Fields("-genkeypair -alias node -keyalg RSA -dname CN=localhost -storetype PKCS12 " +
				"-storepass " + storePassword + " " + tt.keytoolArgs)
			runCommand(t, broker.dir, "keytool", append(args, "-keystore", keystore)...).mustSucceed(t, "keytool")
			broker.set("listener.name.controller.ssl.keystore.location", keystore)
			broker.writeConf(t)

			broker.start(t)
			eventually(t, "the broker logs a TLS failure", func() error {
				if !broker.logContains("SSL handshake failed") && !broker.logContains("failed authentication") {
					return errors.New("not in the log")
				}
				return nil
			})

			got := runDoctor(t, nodes).firstFinding()
			if !strings.HasPrefix(got, "certificate-invalid: ") || !strings.Contains(got, tt.want) {
				t.Errorf("first finding is %q, want a certificate finding with %q", got, tt.want)
			}
		})
	}

	// On the broker's own machine, only the handshake shows that the two sides do not match.
	onlyBroker := []*node{broker}
	t.Run("without the controller's file", func(t *testing.T) {
		otherKeystore, otherTruststore := keyStores(t)
		broker.useStore("controller", "keystore", otherKeystore)
		broker.writeConf(t)
		waitForFirstFinding(t, onlyBroker, "connection-rejected: "+controller.controllerAddress()+" does not accept")

		broker.useStore("controller", "truststore", otherTruststore)
		broker.writeConf(t)
		waitForFirstFinding(t, onlyBroker, "connection-rejected: node 11 does not trust the certificate of")

		// A client file says nothing about the node's own settings.
		client := filepath.Join(t.TempDir(), "client.properties")
		mustWriteFile(t, client, "security.protocol=PLAINTEXT\n", 0o600)
		for _, f := range runDoctor(t, onlyBroker, "--command-config", client).Findings {
			if f.Rule == "connection-rejected" {
				t.Errorf("with --command-config, doctor reports %+v", f)
			}
		}
	})
}

// TestDoctorUnreachableAddress runs three brokers, one of which advertises the wrong port to clients.
// All of them also advertise a listener that is unreachable from here, as in another network.
func TestDoctorUnreachableAddress(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	k := fetchKafka(t, "4.3.1")
	nodes := newNodes(t, k, combinedRoles, 1, 2, 3)
	staticQuorum(t, nodes...)
	var bootstrap, wrong string
	for _, n := range nodes {
		bound := loopback(freePort(t))
		advertised := bound
		switch n.id {
		case 1:
			bootstrap = bound
		case 3:
			wrong = loopback(freePort(t))
			advertised = wrong
		}
		n.set("listeners", n.property("listeners")+",CLIENT://"+bound+",NAT://"+loopback(freePort(t)))
		n.set("advertised.listeners",
			"PLAINTEXT://"+n.address()+",CLIENT://"+advertised+",NAT://"+loopback(freePort(t)))
		const protocolMap = "listener.security.protocol.map"
		n.set(protocolMap, n.property(protocolMap)+",CLIENT:PLAINTEXT,NAT:PLAINTEXT")
		n.writeConf(t)
		n.format(t)
	}
	newHost(t, k).start(t, nodes...)
	for _, n := range nodes {
		waitForBroker(t, n)
	}

	want := "advertised-address-unreachable: broker 3 is unreachable from here at its advertised address " + wrong
	waitForFirstFinding(t, nodes[2:], want)
	waitForFirstFinding(t, nil, want, "kafka://"+bootstrap)
	if findings := runDoctor(t, nil, "kafka://"+bootstrap).Findings; len(findings) != 1 {
		t.Errorf("the findings are %+v, want only the one about listener CLIENT", findings)
	}
}

// TestOneBrokerHasBadCertificate gives the client listener of one broker an expired certificate, then
// one for another host, and last a valid one, as the fixes advise.
func TestOneBrokerHasBadCertificate(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	k := fetchKafka(t, newestVersion)
	steady := newNode(t, k, 1, combinedRoles)
	victim := newNode(t, k, 2, "broker")
	nodes := []*node{steady, victim}
	staticQuorum(t, nodes...)

	// The expiry of a certificate that is itself in the truststore is not checked, so this one signs the others.
	valid, truststore := keyStores(t, "-ext", "BasicConstraints=ca:true")
	addresses := map[*node]string{}
	for _, n := range nodes {
		addresses[n] = loopback(freePort(t))
		n.set("listeners", n.property("listeners")+",SSL://"+addresses[n])
		n.set("listener.security.protocol.map", n.property("listener.security.protocol.map")+",SSL:SSL")
		n.useStore("ssl", "keystore", valid)
		n.writeConf(t)
		n.format(t)
	}
	startAll(t, nodes...)

	client := filepath.Join(t.TempDir(), "client.properties")
	mustWriteFile(t, client, "security.protocol=SSL\nssl.truststore.type=PKCS12\nssl.truststore.location="+truststore+
		"\nssl.truststore.password="+storePassword+"\n", 0o600)
	args := []string{"kafka://" + addresses[steady], "--command-config", client}
	restartWith := func(keystore string) {
		victim.stop(t)
		victim.useStore("ssl", "keystore", keystore)
		victim.writeConf(t)
		startAll(t, victim)
	}

	tests := []struct{ name, keytoolArgs, finding, hint string }{
		{
			name:        "expired",
			keytoolArgs: "-startdate -20d -validity 10 -ext SAN=ip:127.0.0.1",
			finding:     "certificate-invalid: node 2 serves a certificate that expired",
			hint:        "renew the certificate",
		},
		{
			name:        "misnamed",
			keytoolArgs: "-ext SAN=dns:other.example",
			finding:     "connection-rejected: the TLS handshake with broker 2 fails",
			hint:        "reissue the certificate",
		},
	}
	for _, test := range tests {
		keystore := filepath.Join(t.TempDir(), "keys.p12")
		keytool := func(line string, paths ...string) {
			args := slices.Concat(strings.Fields(line), paths, []string{"-storepass", storePassword})
			runCommand(t, "", "keytool", args...).mustSucceed(t, "keytool")
		}
		keytool("-importkeystore -srcstorepass "+storePassword+" -srckeystore", valid, "-destkeystore", keystore)
		keytool("-genkeypair -alias leaf -signer node -keyalg RSA -dname CN=leaf "+test.keytoolArgs,
			"-keystore", keystore)
		keytool("-delete -alias node", "-keystore", keystore)
		restartWith(keystore)

		waitForFirstFinding(t, nil, test.finding, args...)
		if report := runDoctor(t, nil, args...); report.Verdict != "degraded" || len(report.Findings) != 1 {
			t.Errorf("%s: the report is %+v, want a degraded cluster with 1 finding", test.name, report)
		}
		got := runCommand(t, "", kraftctl(t), append([]string{"status"}, args...)...)
		t.Log(got.stdout)
		if got.code != exitProblem || !strings.Contains(got.stdout, test.hint) {
			t.Errorf("%s: status returned %v, want exit code 1 and %q", test.name, got, test.hint)
		}
	}

	restartWith(valid)
	waitForFirstFinding(t, nil, noFindings, args...)
}
