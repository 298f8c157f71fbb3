//go:build conformance

package conformance

import (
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

// visit is a command that is run on a server with settings for its security, and what must come of it.
type visit struct {
	what, server, protocol, jaas string
	command                      string
	code                         int
	says                         string
}

// scramLoginModule is the value of sasl.jaas.config for a user.
func scramLoginModule(user, password string) string {
	return fmt.Sprintf(`org.apache.kafka.common.security.scram.ScramLoginModule required username="%s" password="%s";`, user, password)
}

// TestSecureControllers asks a controller that wants TLS and a SCRAM login: with the node's own configuration, as a user without rights and then
// with them, and with each usual mistake, which must be explained within 5 seconds.
func TestSecureControllers(t *testing.T) {
	begin(t)
	n := newNode(t, theKafka(t, "4.3.1"), 1, "broker,controller")
	useTLS(t, []*node{n})
	n.set("listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:SASL_SSL,EXPIRED:SSL")
	n.set("listener.name.controller.ssl.client.auth", "none")
	n.set("listener.name.controller.sasl.enabled.mechanisms", "SCRAM-SHA-256")
	n.set("listener.name.controller.scram-sha-256.sasl.jaas.config", scramLoginModule("alice", "wonderland"))
	n.set("sasl.mechanism.controller.protocol", "SCRAM-SHA-256")
	n.set("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer")
	n.set("super.users", "User:alice;User:ANONYMOUS")
	expired := fmt.Sprintf("127.0.0.1:%d", freePort(t))
	n.set("listeners", n.property("listeners")+",EXPIRED://"+expired)
	keys, _ := keyStores(t, "-startdate", "-3d", "-validity", "1")
	n.useStore("expired", "keystore", keys)
	dynamicQuorum(t, n)
	n.format(t, "--standalone", "--add-scram", alice, "--add-scram", strings.Replace(alice, "name=alice", "name=bob", 1))
	n.start(t)
	if ready := n.asked(t, 0, "ready", "--wait", "120s"); len(ready.Checks) != 2 || ready.Checks[1].State != "ready" {
		t.Errorf("%+v", ready)
	}
	n.asked(t, 0, "quorum", "status")

	controller := fmt.Sprintf("127.0.0.1:%d", n.control)
	web := httptest.NewServer(nil)
	t.Cleanup(web.Close)
	asAlice, asBob := scramLoginModule("alice", "wonderland"), scramLoginModule("bob", "wonderland")
	for _, v := range []visit{
		{"a super user", controller, "SASL_SSL", asAlice, "quorum status", 0, "node 1, epoch"},
		{"a super user", controller, "SASL_SSL", asAlice, "inspect features", 0, "metadata.version"},
		{"a user without rights", controller, "SASL_SSL", asBob, "quorum status", 2, "--operation Describe --allow-principal User:bob"},
		{"a wrong password", controller, "SASL_SSL", scramLoginModule("alice", "guess"), "inspect features", 2, "rejected the SCRAM-SHA-256 credentials"},
		{"no login", controller, "SSL", "", "inspect features", 4, "may require SASL authentication"},
		{"plain text", controller, "PLAINTEXT", "", "inspect features", 2, "requires TLS"},
		{"an expired certificate", expired, "SSL", "", "inspect features", 2, "is not trusted: the certificate of CN=localhost is only valid from"},
		{"a broker", n.address(), "PLAINTEXT", "", "inspect features", 2, "is a broker, and only controllers serve the metadata log"},
		{"a web server", web.Listener.Addr().String(), "PLAINTEXT", "", "inspect features", 4, "check that this is the port of a Kafka listener"},
		{"a dead host", deadHost(t), "PLAINTEXT", "", "inspect features", 4, "no connection within 5s"},
	} {
		n.visited(t, v)
	}

	refused := n.visited(t, visit{"a user without rights", controller, "SASL_SSL", asBob, "inspect features", 2, "kafka-acls.sh "})
	_, grant, _ := strings.Cut(refused.stderr, "kafka-acls.sh ")
	grant, _, _ = strings.Cut(grant, "\n")
	replay(t, n.kafka, "kafka-acls.sh "+strings.NewReplacer("BROKER:9092", n.address(), "ADMIN.properties", os.DevNull).Replace(grant), n.address())
	eventually(t, "bob has the right", func() error {
		if got := n.visited(t, visit{"the same user with the right", controller, "SASL_SSL", asBob, "inspect features", -1, ""}); got.code != 0 {
			return fmt.Errorf("%s", got.stderr)
		}
		return nil
	})
}

// visited runs a command on a server, with the certificates that the node trusts; any exit code will do for -1.
func (n *node) visited(t *testing.T, v visit) result {
	t.Helper()
	file := filepath.Join(t.TempDir(), "client.properties")
	text := "security.protocol=" + v.protocol + "\nsasl.mechanism=SCRAM-SHA-256\nsasl.jaas.config=" + v.jaas +
		"\nssl.truststore.location=" + n.property("listener.name.controller.ssl.truststore.location") + "\nssl.truststore.password=" + storePassword + "\n"
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	before := time.Now()
	got := runCommand(t, n.dir, kraftctl(t), append(strings.Fields(v.command), "kafka://"+v.server, "--command-config", file)...)
	took := time.Since(before)
	t.Logf("%s, %s: %d after %v\n%s%s", v.what, v.command, got.code, took.Round(time.Millisecond), got.stdout, got.stderr)
	if v.code >= 0 && got.code != v.code || !strings.Contains(got.stdout+got.stderr, v.says) || took > 6*time.Second {
		t.Errorf("%s, %s: want %d and %q", v.what, v.command, v.code, v.says)
	}
	return got
}

// deadHost is an address that does not answer: it has as many connections as it takes, and accepts none.
func deadHost(t *testing.T) string {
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
	address := fmt.Sprintf("127.0.0.1:%d", port)
	for {
		conn, err := net.DialTimeout("tcp", address, 300*time.Millisecond)
		if err != nil {
			return address
		}
		t.Cleanup(func() { _ = conn.Close() })
	}
}
