//go:build conformance

package conformance

import (
	"errors"
	"fmt"
	"net"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"
)

// A secureRequest is a kraftctl command that is sent to a server with certain security
// settings, and its expected outcome.
type secureRequest struct {
	name     string
	server   string // host:port
	protocol string // security.protocol
	jaas     string // sasl.jaas.config
	command  string // kraftctl subcommand
	wantCode int    // exit code, or anyExitCode
	wantText string // substring of stdout or stderr
}

// anyExitCode disables the check of the exit code.
const anyExitCode = -1

// scramLoginModule returns the value of sasl.jaas.config for a SCRAM user.
func scramLoginModule(user, password string) string {
	return fmt.Sprintf(`org.apache.kafka.common.security.scram.ScramLoginModule required `+
		`username="%s" password="%s";`, user, password)
}

// TestSecureControllers queries a controller that requires TLS and SCRAM: with the node's
// own configuration, as a user before and after an ACL is granted, and with each common
// mistake. kraftctl must explain every mistake within 5 seconds.
func TestSecureControllers(t *testing.T) {
	beginParallel(t)
	n := newNode(t, fetchKafka(t, "4.3.1"), 1, combinedRoles)
	expired := configureSecureListeners(t, n)
	dynamicQuorum(t, n)
	n.format(t, "--standalone", "--add-scram", alice,
		"--add-scram", strings.Replace(alice, "name=alice", "name=bob", 1))
	n.start(t)

	ready := n.mustQuery(t, exitOK, "ready", "--wait", "120s")
	if len(ready.Checks) != 2 || ready.Checks[1].State != "ready" {
		t.Errorf("ready reported %+v, want 2 checks of which the second is ready", ready)
	}
	n.mustQuery(t, exitOK, "quorum", "status")

	controller := n.controllerAddress()
	web := httptest.NewServer(nil)
	t.Cleanup(web.Close)
	asAlice := scramLoginModule("alice", "wonderland")
	asBob := scramLoginModule("bob", "wonderland")
	requests := []secureRequest{
		{
			name:     "a super user",
			server:   controller,
			protocol: "SASL_SSL",
			jaas:     asAlice,
			command:  "quorum status",
			wantCode: exitOK,
			wantText: "node 1, epoch",
		},
		{
			name:     "a super user",
			server:   controller,
			protocol: "SASL_SSL",
			jaas:     asAlice,
			command:  "inspect features",
			wantCode: exitOK,
			wantText: "metadata.version",
		},
		{
			name:     "a user without permission",
			server:   controller,
			protocol: "SASL_SSL",
			jaas:     asBob,
			command:  "quorum status",
			wantCode: exitUsage,
			wantText: "--operation Describe --allow-principal User:bob",
		},
		{
			name:     "a wrong password",
			server:   controller,
			protocol: "SASL_SSL",
			jaas:     scramLoginModule("alice", "guess"),
			command:  "inspect features",
			wantCode: exitUsage,
			wantText: "rejected the SCRAM-SHA-256 credentials",
		},
		{
			name:     "no login",
			server:   controller,
			protocol: "SSL",
			command:  "inspect features",
			wantCode: exitFailed,
			wantText: "may require SASL authentication",
		},
		{
			name:     "plain text",
			server:   controller,
			protocol: "PLAINTEXT",
			command:  "inspect features",
			wantCode: exitUsage,
			wantText: "requires TLS",
		},
		{
			name:     "an expired certificate",
			server:   expired,
			protocol: "SSL",
			command:  "inspect features",
			wantCode: exitUsage,
			wantText: "is not trusted: the certificate of CN=localhost is only valid from",
		},
		{
			name:     "a broker",
			server:   n.address(),
			protocol: "PLAINTEXT",
			command:  "inspect acls",
			wantCode: exitUsage,
			wantText: "is a broker, and only controllers serve the metadata log",
		},
		{
			name:     "a web server",
			server:   web.Listener.Addr().String(),
			protocol: "PLAINTEXT",
			command:  "inspect features",
			wantCode: exitFailed,
			wantText: "check that this is the port of a Kafka listener",
		},
		{
			name:     "a dead host",
			server:   unresponsiveAddress(t),
			protocol: "PLAINTEXT",
			command:  "inspect features",
			wantCode: exitFailed,
			wantText: "no connection within 5s",
		},
	}
	for _, req := range requests {
		t.Run(req.name+": "+req.command, func(t *testing.T) { n.checkRequest(t, req) })
	}

	checkWaitEndsAtOnce(t, n, expired, asBob)
	checkPrintedGrant(t, n, asBob)
}

// checkWaitEndsAtOnce verifies that ensure does not wait for a leader that it will never be able to query.
// asBob is a login without any permission.
func checkWaitEndsAtOnce(t *testing.T, controller *node, expired, asBob string) {
	t.Helper()
	broker := newNode(t, controller.kafka, 11, "broker")
	for _, line := range controller.props {
		key, value, _ := strings.Cut(line, "=")
		if strings.Contains(key, "ssl.") || strings.Contains(key, "sasl.") || key == "listener.security.protocol.map" {
			broker.set(key, value)
		}
	}
	const servers = "controller.quorum.bootstrap.servers"
	broker.set(servers, controller.controllerAddress())
	broker.writeConf(t)
	broker.format(t)
	mustWriteFile(t, filepath.Join(broker.logDir, "recovery-point-offset-checkpoint"), "0\n0\n", 0o644)

	const jaas = "listener.name.controller.scram-sha-256.sasl.jaas.config="
	for setting, mustWait := range map[string]bool{
		servers + "=" + loopback(freePort(t)):     true,
		servers + "=" + expired:                   false,
		jaas + scramLoginModule("alice", "guess"): false,
		jaas + asBob: false,
		"listener.name.controller.ssl.truststore.location=/missing.p12": false,
	} {
		got := runCommand(t, broker.dir, kraftctl(t), "ensure", "-c", broker.conf, "-t", clusterID,
			"--kafka-version", controller.kafka.version, "--wait", "2s", "--set", setting)
		if hasWaited := strings.Contains(got.stderr, awaitsLeaderNote); hasWaited != mustWait {
			t.Errorf("with %s, ensure has waited for a leader = %t, want %t: %v", setting, hasWaited, mustWait, got)
		}
	}
}

// configureSecureListeners makes the controller listener require TLS and SCRAM, with alice as
// a super user. It adds a listener whose certificate has expired, and returns its address.
func configureSecureListeners(t *testing.T, n *node) string {
	t.Helper()
	useTLS(t, []*node{n})
	n.set("listener.security.protocol.map",
		"PLAINTEXT:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:SASL_SSL,EXPIRED:SSL")
	n.set("listener.name.controller.ssl.client.auth", "none")
	n.set("listener.name.controller.sasl.enabled.mechanisms", "SCRAM-SHA-256")
	n.set("listener.name.controller.scram-sha-256.sasl.jaas.config", scramLoginModule("alice", "wonderland"))
	n.set("sasl.mechanism.controller.protocol", "SCRAM-SHA-256")
	n.set("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer")
	n.set("super.users", "User:alice;User:ANONYMOUS")

	expired := loopback(freePort(t))
	n.set("listeners", n.property("listeners")+",EXPIRED://"+expired)
	keys, _ := keyStores(t, "-startdate", "-3d", "-validity", "1")
	n.useStore("expired", "keystore", keys)
	return expired
}

// checkPrintedGrant verifies that the kafka-acls.sh command in the error message for bob
// grants the missing permission. asBob is bob's sasl.jaas.config.
func checkPrintedGrant(t *testing.T, n *node, asBob string) {
	t.Helper()
	controller := n.controllerAddress()
	refused := n.checkRequest(t, secureRequest{
		name:     "a user without permission",
		server:   controller,
		protocol: "SASL_SSL",
		jaas:     asBob,
		command:  "inspect features",
		wantCode: exitUsage,
		wantText: "kafka-acls.sh ",
	})

	grant := textBetween(refused.stderr, "kafka-acls.sh ", "\n")
	grant = strings.NewReplacer("BROKER:9092", n.address(), "ADMIN.properties", os.DevNull).Replace(grant)
	runScript(t, n.kafka, "kafka-acls.sh "+grant, n.address())
	eventually(t, "bob has the permission", func() error {
		got := n.checkRequest(t, secureRequest{
			name:     "the same user with permission",
			server:   controller,
			protocol: "SASL_SSL",
			jaas:     asBob,
			command:  "inspect features",
			wantCode: anyExitCode,
		})
		if got.code != exitOK {
			return errors.New(got.stderr)
		}
		return nil
	})
}

// checkRequest runs a request with the node's truststore and verifies the outcome.
func (n *node) checkRequest(t *testing.T, req secureRequest) commandResult {
	t.Helper()
	file := filepath.Join(t.TempDir(), "client.properties")
	properties := []string{
		"security.protocol=" + req.protocol,
		"sasl.mechanism=SCRAM-SHA-256",
		"sasl.jaas.config=" + req.jaas,
		"ssl.truststore.location=" + n.property("listener.name.controller.ssl.truststore.location"),
		"ssl.truststore.password=" + storePassword,
	}
	mustWriteFile(t, file, strings.Join(properties, "\n")+"\n", 0o600)

	before := time.Now()
	got := runCommand(t, n.dir, kraftctl(t),
		append(strings.Fields(req.command), "kafka://"+req.server, "--command-config", file)...)
	took := time.Since(before)
	t.Logf("%s, %s: %d after %v\n%s%s",
		req.name, req.command, got.code, took.Round(time.Millisecond), got.stdout, got.stderr)

	if req.wantCode != anyExitCode && got.code != req.wantCode {
		t.Errorf("%s, %s: exit %d, want %d", req.name, req.command, got.code, req.wantCode)
	}
	if !strings.Contains(got.stdout+got.stderr, req.wantText) {
		t.Errorf("%s, %s: the output does not contain %q", req.name, req.command, req.wantText)
	}
	const maxDuration = 6 * time.Second // kraftctl's timeout of 5 seconds and a margin
	if took > maxDuration {
		t.Errorf("%s, %s: took %v, want at most %v", req.name, req.command, took, maxDuration)
	}
	return got
}

// unresponsiveAddress returns an address at which connection attempts time out. It belongs
// to a socket whose backlog is full and that never accepts a connection.
func unresponsiveAddress(t *testing.T) string {
	t.Helper()
	socket, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM, 0)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = syscall.Close(socket) })

	port := freePort(t)
	if err := syscall.Bind(socket, &syscall.SockaddrInet4{Port: port, Addr: [4]byte{127, 0, 0, 1}}); err != nil {
		t.Fatal(err)
	}
	if err := syscall.Listen(socket, 0); err != nil {
		t.Fatal(err)
	}

	address := loopback(port)

	// Fill the backlog.
	for {
		conn, err := net.DialTimeout("tcp", address, 300*time.Millisecond)
		if err != nil {
			return address
		}
		t.Cleanup(func() { _ = conn.Close() })
	}
}
