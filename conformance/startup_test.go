//go:build conformance

package conformance

import (
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/internal/testkit/corpus"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// TestStartUpOnDamage starts a controller on damaged directories: what it does is what the table in package corpus says, with which kraftctl's
// forecast is tested.
func TestStartUpOnDamage(t *testing.T) {
	begin(t)
	k := theKafka(t, "4.3.1")
	files := corpus.Load(t, filepath.Join("..", "inspect", "verify", "testdata"), "startup-damage")
	for _, c := range sample(20, corpus.SpoiledDirectories) {
		t.Run(c.Name, func(t *testing.T) {
			n := newNode(t, k, 1, "controller")
			staticQuorum(t, n)
			for name, file := range c.Spoil(files) {
				to := filepath.Join(n.logDir, strings.TrimPrefix(name, "node/"))
				if err := os.MkdirAll(filepath.Dir(to), 0o755); err != nil {
					t.Fatal(err)
				}
				if err := os.WriteFile(to, file.Data, 0o644); err != nil {
					t.Fatal(err)
				}
			}
			n.start(t)
			starts := stays(t, n)
			n.proc.stop(time.Second)
			end, topics := int64(0), 0
			if starts {
				end, topics = secondEpoch(t, n)
			}
			if starts != c.Starts || end != c.End || topics != c.Topics {
				t.Errorf("started %t, went on at offset %d, with %d topics; the table says %t, %d, %d", starts, end, topics, c.Starts, c.End, c.Topics)
			}
		})
	}
}

// TestRefusals starts nodes that cannot open their port, or have a setting that a part of them refuses: their log has the message that preflight foresees.
func TestRefusals(t *testing.T) {
	begin(t)
	k := theKafka(t, "4.3.1")
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close() //nolint:errcheck // the test ends
	broker := []string{"process.roles=broker,controller", "listeners=PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:0"}
	tls := append(slices.Clip(broker), "listener.security.protocol.map=PLAINTEXT:SSL,CONTROLLER:PLAINTEXT")
	keys, trusted := keyStores(t)
	expired, _ := keyStores(t, "-startdate", "-9d", "-validity", "1")
	own := append(slices.Clip(tls), "ssl.keystore.type=PKCS12", "ssl.keystore.password="+storePassword)
	stores := append(slices.Clip(own), "ssl.keystore.location="+keys, "ssl.truststore.type=PKCS12", "ssl.truststore.location="+trusted, "ssl.truststore.password="+storePassword)
	with := func(lines []string, more ...string) []string { return append(slices.Clip(lines), more...) }
	for _, lines := range sample(7, [][]string{
		{"listeners=CONTROLLER://203.0.113.7:29093"},
		{"listener.security.protocol.map=CONTROLLER:SSL", "ssl.keystore.location=none.jks", "ssl.keystore.password=none"},
		with(own, "ssl.keystore.location="+expired),
		with(stores, "ssl.enabled.protocols=TLS1.2"),
		with(stores, "ssl.protocol=TLS1.3"),
		with(stores, "ssl.principal.mapping.rules=RULE:^CN=(.*?),.*"),
		{"listeners=CONTROLLER://" + taken.Addr().String()},
		with(own, "ssl.keystore.location="+keys),
		with(tls, "ssl.keystore.type=PEM", "ssl.keystore.location=none.pem", "ssl.keystore.password=none"),
		with(own, "ssl.keystore.location="+keys, "ssl.truststore.password="),
		with(tls, "ssl.keystore.location="+keys),
		with(broker, "remote.log.storage.system.enable=true"),
		with(broker, "replica.selector.class=org.apache.kafka.common.replica.RackAwareSelector"),
		with(broker, "metrics.recording.level=FINE"),
		with(broker, "log.flush.interval.ms=-1"),
		with(broker, "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users=User:ANONYMOUS;admin"),
		with(broker, "listener.security.protocol.map=PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT", "sasl.enabled.mechanisms=PLAIN", "sasl.mechanism.inter.broker.protocol=PLAIN",
			`listener.name.plaintext.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLogin required username="a" password="b" user_a="b";`),
		with(broker, "listeners=PLAINTEXT://127.0.0.1:0,OAUTH://127.0.0.1:0,CONTROLLER://127.0.0.1:0", "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,OAUTH:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
			"listener.name.oauth.sasl.enabled.mechanisms=OAUTHBEARER", "listener.name.oauth.oauthbearer.sasl.jaas.config=org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required;",
			"listener.name.oauth.oauthbearer.sasl.server.callback.handler.class=org.apache.kafka.common.security.oauthbearer.secured.OAuthBearerValidatorCallbackHandler"),
		tls,
	}) {
		n := newNode(t, k, 1, "controller")
		for _, line := range lines {
			key, value, _ := strings.Cut(line, "=")
			n.set(key, value)
		}
		staticQuorum(t, n)
		n.format(t)
		var said struct {
			Nodes []struct{ KafkaMessage string }
		}
		got := runCommand(t, n.dir, kraftctl(t), "preflight", n.conf, "--output", "json")
		if err := json.Unmarshal([]byte(got.stdout), &said); err != nil || got.code != 1 || said.Nodes[0].KafkaMessage == "" {
			t.Fatalf("exit %d, %v: %s%s", got.code, err, got.stdout, got.stderr)
		}
		n.start(t)
		eventually(t, "the controller has stopped", func() error {
			if !n.proc.hasExited() {
				return errors.New("it runs")
			}
			return nil
		})
		if !n.logContains(said.Nodes[0].KafkaMessage) {
			t.Errorf("its log does not say: %s", said.Nodes[0].KafkaMessage)
		}
	}
}

// TestFilesOfRoot starts a controller that does not run as root on a directory with a file of root's: whether it starts depends on the file and its
// permissions, and preflight knows.
func TestFilesOfRoot(t *testing.T) {
	onlyInFull(t)
	if _, err := exec.LookPath("setpriv"); err != nil || os.Geteuid() != 0 {
		t.Skip("SKIPPED, NOT PROVEN: only root can run a node as another user, with setpriv")
	}
	begin(t)
	k := theKafka(t, "4.3.1")
	open, err := os.MkdirTemp("", "kraftctl-owner") // others may not enter t.TempDir()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(open) })
	for _, jar := range filepath.SplitList(k.classpath) {
		runCommand(t, open, "install", "-Dm644", jar, filepath.Join(open, "jars", filepath.Base(jar))).mustSucceed(t, "install")
	}
	n := newNode(t, k, 1, "controller")
	n.dir, n.conf, n.logDir = open, filepath.Join(open, "server.properties"), filepath.Join(open, "data")
	n.set("log.dirs", n.logDir)
	staticQuorum(t, n)
	n.format(t)
	n.start(t)
	eventually(t, "the controller leads", func() error { return leads(&host{proc: n.proc}) })
	n.stop(t)
	for _, c := range []struct {
		mode   string
		file   string
		starts bool
	}{
		{"644", metalog.PartitionDir + "/quorum-state", true},
		{"600", metalog.PartitionDir + "/quorum-state", false},
		{"644", "meta.properties", true},
		{"644", metalog.PartitionDir + "/00000000000000000000.log", false},
		{"644", metalog.PartitionDir + "/00000000000000000000.index", false},
		{"755", metalog.PartitionDir, false},
	} {
		runCommand(t, open, "chown", "-R", "65534", ".").mustSucceed(t, "chown")
		runCommand(t, open, "chown", "0", filepath.Join("data", c.file)).mustSucceed(t, "chown")
		runCommand(t, open, "chmod", c.mode, filepath.Join("data", c.file)).mustSucceed(t, "chmod")
		if said := runCommand(t, open, kraftctl(t), "preflight", n.conf, "--kafka-version", "4.3"); (said.code == 0) != c.starts {
			t.Errorf("%s %s: preflight: exit %d\n%s%s", c.mode, c.file, said.code, said.stdout, said.stderr)
		}
		got := runCommand(t, open, "setpriv", append(append([]string{"--reuid=65534", "--regid=65534", "--clear-groups", "timeout", "40", "java"}, smallJVM...),
			"-cp", filepath.Join(open, "jars", "*"), "kafka.Kafka", n.conf)...)
		if stillRuns := got.code == 124; stillRuns != c.starts { // by timeout
			t.Errorf("%s %s: Kafka: exit %d\n%.3000s", c.mode, c.file, got.code, got.stderr)
		}
	}
}

// stays reports whether a controller starts, and still runs when it has loaded its state and become the leader.
func stays(t *testing.T, n *node) bool {
	t.Helper()
	up := false
	eventually(t, "the controller has started or exited", func() error {
		up = n.logContains("Kafka Server started") && n.logContains("publisher") && n.logContains("Becoming the active controller")
		if !up && !n.proc.hasExited() {
			return fmt.Errorf("it is still starting")
		}
		return nil
	})
	select {
	case <-n.proc.exited:
		return false
	case <-time.After(3 * time.Second):
		return true
	}
}

// secondEpoch is the offset at which the epoch began that the controller won, and how many topics its log then reports.
func secondEpoch(t *testing.T, n *node) (int64, int) {
	t.Helper()
	dirs, err := metalog.Find(os.DirFS(n.logDir), ".", n.logDir)
	if err != nil || len(dirs) != 1 {
		t.Fatalf("%v, %v", dirs, err)
	}
	data, err := dirs[0].Log.ReadFile("leader-epoch-checkpoint")
	if err != nil {
		t.Fatal(err)
	}
	epochs, err := metalog.ParseEpochs(data)
	if err != nil || len(epochs) == 0 {
		t.Fatalf("%q, %v", data, err)
	}
	img, err := image.Load(dirs[0].Log, image.End, nil)
	if err != nil {
		t.Fatal(err)
	}
	return epochs[len(epochs)-1].Offset, img.Topics.Len()
}
