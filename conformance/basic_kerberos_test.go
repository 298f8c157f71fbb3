//go:build conformance

package conformance

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/testkit/kdc"
)

const kerberosModule = "com.sun.security.auth.module.Krb5LoginModule required "

// TestKerberos runs a node with GSSAPI on both listeners, and a real MIT KDC. The variants of
// krb5.conf and of the credentials are tested in access/kafka/kerberos.
func TestKerberos(t *testing.T) {
	beginParallel(t)
	realm := kdc.Start(t, "kafka/localhost", "alice", "bob", "other/localhost")
	realm.Kinit(t, "alice", "1h")
	n := startKerberosNode(t, realm)

	// Without KAFKA_OPTS, kraftctl finds krb5.conf and the JAAS file through the node's process.
	const timeout = "--timeout=20s"
	plain := authShell{dir: t.TempDir()}
	plain.expect(t, exitOK, "broker ready", "ready", "-c", n.conf, "--wait=120s", timeout)
	plain.expect(t, exitOK, "Leader   node 1", "quorum", "status", "-c", n.conf, timeout)
	plain.expect(t, anyExitCode, "running nodes, controllers",
		"doctor", "--verbose", n.conf, "--kafka-version=4.3", timeout)

	clients := map[string]string{
		"keytab": `useKeyTab=true keyTab="alice.keytab" principal=alice serviceName=kafka`,
		"cache":  `useTicketCache=true ticketCache="alice.cache" serviceName=kafka`,
		"denied": `useKeyTab=true keyTab="bob.keytab" principal=bob serviceName=kafka`,
		"other":  `useKeyTab=true keyTab="alice.keytab" principal=alice serviceName=other`,
	}
	for name, options := range clients {
		content := "security.protocol=SASL_PLAINTEXT\nsasl.jaas.config=" + kerberosModule + options + ";"
		mustWriteFile(t, realm.Path(name), content, 0o600)
	}

	operator := authShell{dir: realm.Dir, kafkaOpts: strings.Join(n.jvmFlags, " ")}
	broker := fmt.Sprintf("kafka://LOCALHOST:%d", n.brokerPort)
	controller := "kafka://" + loopback(n.controllerPort)
	for _, address := range []string{broker, controller} {
		operator.expect(t, exitOK, "healthy", "status", address, "--command-config=keytab", timeout)
		operator.expect(t, exitOK, "Leader   node 1", "quorum", "status", address, "--command-config=cache", timeout)
	}
	operator.expect(t, exitUsage, "User:bob lacks", "inspect", "dump", controller, "--command-config=denied", timeout)
	operator.expect(t, exitUsage, "rejected the GSSAPI credentials", "ready", broker, "--command-config=other", timeout)

	// The log shows that the node uses SASL, but only the configuration has the mechanism.
	n.stop(t)
	newEndpoint := fmt.Sprintf("--set-endpoint=1=CONTROLLER://localhost:%d", n.controllerPort)
	plain.expect(t, anyExitCode, "the nodes use SASL", "recover", "plan", n.logDir, newEndpoint)

	t.Run("recovery", func(t *testing.T) {
		requireFullSuite(t)

		// A change of address takes the same steps as any other recovery, but needs only one node.
		plan := runCommand(t, realm.Dir, kraftctl(t), "recover", "plan", n.conf, newEndpoint, "--output=json")
		hash := textBetween(plan.stdout, `"hash": "`, `"`)
		operator.expect(t, exitOK, "kafka-server-start.sh", "recover", "apply", n.conf, newEndpoint, "--hash", hash)
		n.start(t)
		operator.expect(t, exitOK, "is complete", "recover", "verify", "seed", n.conf, "--wait=120s", timeout)
	})
}

// startKerberosNode starts a combined node. The login of its broker listener is in
// server.properties, and that of its controller listener is in a JAAS file.
func startKerberosNode(t *testing.T, realm *kdc.KDC) *node {
	t.Helper()
	n := newNode(t, fetchKafka(t, "4.3.1"), 1, combinedRoles)
	login := fmt.Sprintf(`%s useKeyTab=true storeKey=true keyTab=%q principal="kafka/localhost@%s";`,
		kerberosModule, realm.Path("kafka.keytab"), kdc.Realm)
	jaasFile := filepath.Join(n.dir, "jaas.conf")
	mustWriteFile(t, jaasFile, "KafkaServer {\n"+
		"org.apache.kafka.common.security.scram.ScramLoginModule required;\n"+login+"\n};", 0o600)
	n.jvmFlags = []string{
		"-Djava.security.auth.login.config=" + jaasFile,
		"-Djava.security.krb5.conf=" + realm.Path("krb5.conf"),
	}

	isUnused := func(line string) bool { return strings.HasPrefix(line, "listener.name.sasl_plaintext.") }
	n.props = slices.DeleteFunc(n.props, isUnused)
	n.set("listeners", fmt.Sprintf("BROKER://%s,CONTROLLER://%s", n.address(), loopback(n.controllerPort)))
	n.set("listener.security.protocol.map", "BROKER:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT")
	n.set("inter.broker.listener.name", "BROKER")
	n.set("sasl.enabled.mechanisms", "GSSAPI")
	n.set("sasl.kerberos.service.name", "kafka")
	n.set("listener.name.broker.gssapi.sasl.jaas.config", login)
	n.set("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer")
	n.set("super.users", "User:kafka;User:alice")

	dynamicQuorum(t, n)
	n.format(t, "--standalone")
	n.start(t)
	return n
}
