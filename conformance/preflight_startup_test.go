//go:build conformance

package conformance

import (
	"cmp"
	"encoding/json"
	"errors"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/corpus"
)

// A startupOutcome is the result of starting a controller on a damaged directory.
type startupOutcome struct {
	started   bool
	endOffset int64 // offset at which the controller continued its log
	topics    int   // number of topics that it kept
}

// TestStartUpOnDamage starts a controller on damaged directories, and verifies that it
// behaves as corpus.Corruptions records. kraftctl's predictions are tested against
// the same table.
func TestStartUpOnDamage(t *testing.T) {
	beginParallel(t)
	k := fetchKafka(t, "4.3.1")
	files := corpus.Load(t, filepath.Join("..", "inspect", "verify", "testdata"), "startup-damage")
	for _, c := range sample(20, corpus.Corruptions) {
		t.Run(c.Name, func(t *testing.T) {
			n := newNode(t, k, 1, "controller")
			staticQuorum(t, n)
			for name, file := range c.Apply(files) {
				to := filepath.Join(n.logDir, strings.TrimPrefix(name, "node/"))
				if err := os.MkdirAll(filepath.Dir(to), 0o755); err != nil {
					t.Fatal(err)
				}
				if err := os.WriteFile(to, file.Data, 0o644); err != nil {
					t.Fatal(err)
				}
			}

			n.start(t)
			var got startupOutcome
			got.started = staysRunning(t, n)
			n.proc.stop(time.Second)
			if got.started {
				got.endOffset, got.topics = lastEpochState(t, n)
			}

			want := startupOutcome{started: c.Starts, endOffset: c.EndOffset, topics: c.Topics}
			if got != want {
				t.Errorf("the outcome is %+v, want %+v", got, want)
			}
		})
	}
}

// TestRefusals starts nodes that cannot bind their port or have a setting that a Kafka
// component rejects. It verifies that the log contains the message that preflight
// predicts.
func TestRefusals(t *testing.T) {
	beginParallel(t)
	k := fetchKafka(t, "4.3.1")
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close() //nolint:errcheck // nothing depends on the result

	for _, tt := range sample(7, refusalCases(t, taken.Addr().String())) {
		t.Run(tt.name, func(t *testing.T) {
			n := newNode(t, k, 1, "controller")
			for _, line := range slices.Concat(tt.base, tt.settings) {
				key, value, _ := strings.Cut(line, "=")
				n.set(key, value)
			}
			staticQuorum(t, n)
			n.format(t)
			checkRefusal(t, n, predictRefusal(t, n))
		})
	}
}

// checkRefusal starts a node, and verifies that it exits with a message.
func checkRefusal(t *testing.T, n *node, message string) {
	t.Helper()
	n.start(t)
	eventually(t, "the node has stopped", func() error {
		if !n.proc.hasExited() {
			return errors.New("still running")
		}
		return nil
	})
	if !n.logContains(message) {
		t.Errorf("the log does not contain %q", message)
	}
}

// TestOAuthRefusals is like TestRefusals for the settings that an OAuth listener needs since
// Kafka 4.4. It also starts the similar nodes that preflight must approve.
func TestOAuthRefusals(t *testing.T) {
	beginParallel(t)
	keySet := filepath.Join(t.TempDir(), "jwks.json")
	if err := os.WriteFile(keySet, []byte(`{"keys":[]}`), 0o644); err != nil {
		t.Fatal(err)
	}
	keySetURL := "file:" + keySet

	for _, tt := range sample(3, oauthCases(keySetURL)) {
		t.Run(tt.name, func(t *testing.T) {
			version := cmp.Or(tt.version, newestVersion)
			n := newNode(t, fetchKafka(t, version), 1, cmp.Or(tt.roles, combinedRoles))
			n.jvmFlags = []string{"-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls=" + keySetURL}
			for _, line := range tt.settings {
				key, value, _ := strings.Cut(line, "=")
				n.set(key, value)
			}
			staticQuorum(t, n)
			n.format(t)

			if !tt.starts {
				checkRefusal(t, n, predictRefusal(t, n, "--kafka-version", version))
				return
			}
			runCommand(t, n.dir, kraftctl(t), "preflight", n.conf, "--kafka-version", version).
				mustSucceed(t, "preflight")
			n.start(t)
			n.waitUntilReady(t)
		})
	}
}

// An oauthCase is a node with an OAuth listener.
type oauthCase struct {
	name     string
	version  string // newestVersion by default
	roles    string // both roles by default
	settings []string
	starts   bool
}

// oauthCases returns the cases of TestOAuthRefusals.
func oauthCases(keySetURL string) []oauthCase {
	const (
		classes   = "org.apache.kafka.common.security.oauthbearer."
		listener  = "listener.name.sasl_plaintext."
		mechanism = listener + "oauthbearer."
		login     = "sasl.jaas.config=" + classes + `OAuthBearerLoginModule required unsecuredLoginStringClaim_sub="a";`
		handler   = "sasl.server.callback.handler.class=" + classes + "OAuthBearerValidatorCallbackHandler"
		validator = "sasl.oauthbearer.jwt.validator.class=" + classes
		issuer    = "sasl.oauthbearer.expected.issuer="
		audience  = "sasl.oauthbearer.expected.audience="
		waiver    = "sasl.oauthbearer.allow.unverified."
	)
	withClientID := strings.Replace(login, "unsecuredLoginStringClaim_sub", "clientId", 1)
	jwks := "sasl.oauthbearer.jwks.endpoint.url=" + keySetURL

	// Each function adds to the settings of the previous one.
	enabled := func(more ...string) []string {
		return append([]string{listener + "sasl.enabled.mechanisms=OAUTHBEARER", mechanism + login}, more...)
	}
	validated := func(more ...string) []string { return append(enabled(mechanism+handler, jwks), more...) }
	noIssuer := func(more ...string) []string { return append(validated(audience+"kafka"), more...) }

	return []oauthCase{
		{name: "no issuer", settings: noIssuer()},
		{name: "no audience", settings: validated(issuer + "idp")},
		{name: "no JWKS URL", settings: enabled(mechanism+handler, issuer+"idp", audience+"kafka")},
		{name: "empty issuer hides the general one", settings: noIssuer(issuer+"idp", mechanism+issuer)},
		{name: "issuer of another listener", settings: noIssuer("listener.name.plaintext." + issuer + "idp")},
		{name: "broker validator", settings: noIssuer(validator + "BrokerJwtValidator")},
		{name: "other validator for the mechanism", settings: noIssuer(mechanism + validator + "ClientJwtValidator")},
		{
			name:  "controller listener",
			roles: "controller",
			settings: []string{
				"listener.security.protocol.map=CONTROLLER:SASL_PLAINTEXT",
				"sasl.enabled.mechanisms=OAUTHBEARER",
				"sasl.mechanism.controller.protocol=OAUTHBEARER",
				"listener.name.controller.oauthbearer." + login,
				"listener.name.controller.oauthbearer." + handler,
				jwks,
			},
		},
		{name: "options without a login handler", settings: enabled(mechanism + withClientID)},
		{name: "Kerberos without a service name", settings: []string{
			listener + "sasl.enabled.mechanisms=GSSAPI",
			listener + "gssapi.sasl.kerberos.service.name=kafka", // Kafka ignores it with this prefix
			listener + "gssapi.sasl.jaas.config=com.sun.security.auth.module.Krb5LoginModule required " +
				`isInitiator=false storeKey=true useKeyTab=true keyTab="none" principal="kafka/a@EXAMPLE.COM";`,
		}},
		{name: "general issuer", settings: noIssuer(issuer + "idp"), starts: true},
		{name: "issuer of the listener", settings: noIssuer(listener + issuer + "idp"), starts: true},
		{name: "issuer of the mechanism", settings: noIssuer(mechanism + issuer + "idp"), starts: true},
		{name: "waived", settings: validated(waiver+"issuer=true", mechanism+waiver+"audience=true"), starts: true},
		{name: "other validator", settings: noIssuer(listener + validator + "ClientJwtValidator"), starts: true},
		{name: "handler without the mechanism's prefix", settings: enabled(listener+handler, jwks), starts: true},
		{name: "Kafka 4.3", version: "4.3.1", settings: validated(), starts: true},
	}
}

// predictRefusal returns the message that, according to preflight, Kafka logs when the node
// fails to start. The flags are passed to preflight.
func predictRefusal(t *testing.T, n *node, flags ...string) string {
	t.Helper()
	got := runCommand(t, n.dir, kraftctl(t), append([]string{"preflight", n.conf, "--output", "json"}, flags...)...)
	var report struct {
		Nodes []struct{ KafkaMessage string }
	}
	if err := json.Unmarshal([]byte(got.stdout), &report); err != nil {
		t.Fatalf("cannot parse the output of preflight: %v\n%v", err, got)
	}
	if got.code != exitProblem || report.Nodes[0].KafkaMessage == "" {
		t.Fatalf("preflight: want exit code %d and Kafka's message, got %v", exitProblem, got)
	}
	return report.Nodes[0].KafkaMessage
}

// A refusalCase is a configuration with which Kafka fails to start. The settings are applied
// after those in base.
type refusalCase struct {
	name           string
	base, settings []string
}

// refusalCases returns the cases of TestRefusals. takenAddress must be in use.
func refusalCases(t *testing.T, takenAddress string) []refusalCase {
	t.Helper()
	keys, trusted := keyStores(t)
	expired, _ := keyStores(t, "-startdate", "-9d", "-validity", "1")

	// Each base configuration extends the previous one.
	broker := []string{"process.roles=broker,controller", "listeners=PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:0"}
	tls := slices.Concat(broker, []string{"listener.security.protocol.map=PLAINTEXT:SSL,CONTROLLER:PLAINTEXT"})
	withPassword := slices.Concat(tls, []string{"ssl.keystore.type=PKCS12", "ssl.keystore.password=" + storePassword})
	withStores := slices.Concat(withPassword, []string{
		"ssl.keystore.location=" + keys,
		"ssl.truststore.type=PKCS12",
		"ssl.truststore.location=" + trusted,
		"ssl.truststore.password=" + storePassword,
	})

	return []refusalCase{
		{name: "address of another machine", settings: []string{"listeners=CONTROLLER://203.0.113.7:29093"}},
		{
			name: "missing keystore",
			settings: []string{
				"listener.security.protocol.map=CONTROLLER:SSL",
				"ssl.keystore.location=none.jks",
				"ssl.keystore.password=none",
			},
		},
		{name: "expired certificate", base: withPassword, settings: []string{"ssl.keystore.location=" + expired}},
		{name: "misspelled enabled protocol", base: withStores, settings: []string{"ssl.enabled.protocols=TLS1.2"}},
		{name: "misspelled protocol", base: withStores, settings: []string{"ssl.protocol=TLS1.3"}},
		{
			name:     "invalid principal mapping",
			base:     withStores,
			settings: []string{"ssl.principal.mapping.rules=RULE:^CN=(.*?),.*"},
		},
		{name: "port in use", settings: []string{"listeners=CONTROLLER://" + takenAddress}},
		{name: "no truststore", base: withPassword, settings: []string{"ssl.keystore.location=" + keys}},
		{
			name:     "PEM keystore with a password",
			base:     tls,
			settings: []string{"ssl.keystore.type=PEM", "ssl.keystore.location=none.pem", "ssl.keystore.password=none"},
		},
		{
			name:     "truststore password without a truststore",
			base:     withPassword,
			settings: []string{"ssl.keystore.location=" + keys, "ssl.truststore.password="},
		},
		{name: "keystore without a password", base: tls, settings: []string{"ssl.keystore.location=" + keys}},
		{name: "incomplete tiered storage", base: broker, settings: []string{"remote.log.storage.system.enable=true"}},
		{
			name:     "unknown replica selector",
			base:     broker,
			settings: []string{"replica.selector.class=org.apache.kafka.common.replica.RackAwareSelector"},
		},
		{name: "unknown recording level", base: broker, settings: []string{"metrics.recording.level=FINE"}},
		{name: "negative flush interval", base: broker, settings: []string{"log.flush.interval.ms=-1"}},
		{
			name: "super user without a type",
			base: broker,
			settings: []string{
				"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
				"super.users=User:ANONYMOUS;admin",
			},
		},
		{
			name: "misspelled login module",
			base: broker,
			settings: []string{
				"listener.security.protocol.map=PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
				"sasl.enabled.mechanisms=PLAIN",
				"sasl.mechanism.inter.broker.protocol=PLAIN",
				`listener.name.plaintext.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLogin ` +
					`required username="a" password="b" user_a="b";`,
			},
		},
		{
			name: "unknown callback handler",
			base: broker,
			settings: []string{
				"listeners=PLAINTEXT://127.0.0.1:0,OAUTH://127.0.0.1:0,CONTROLLER://127.0.0.1:0",
				"listener.security.protocol.map=PLAINTEXT:PLAINTEXT,OAUTH:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
				"listener.name.oauth.sasl.enabled.mechanisms=OAUTHBEARER",
				"listener.name.oauth.oauthbearer.sasl.jaas.config=" +
					"org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required;",
				"listener.name.oauth.oauthbearer.sasl.server.callback.handler.class=" +
					"org.apache.kafka.common.security.oauthbearer.secured.OAuthBearerValidatorCallbackHandler",
			},
		},
		{name: "TLS without a keystore", base: tls},
	}
}

// TestFilesOfRoot starts a controller as a non-root user on a directory in which root owns
// one file. Whether Kafka starts depends on the file and its mode, and preflight must
// predict the outcome.
func TestFilesOfRoot(t *testing.T) {
	requireFullSuite(t)
	if _, err := exec.LookPath("setpriv"); err != nil || os.Geteuid() != 0 {
		t.Skip("SKIPPED, NOT PROVEN: only root can run a node as another user, with setpriv")
	}
	beginParallel(t)
	n := newSharedController(t, fetchKafka(t, "4.3.1"))

	// A first run creates the files.
	n.start(t)
	waitForLeader(t, &jvmHost{proc: n.proc})
	n.stop(t)

	// The cases run in order on the same directory. Each one resets the owners of all files.
	tests := []struct {
		mode   string
		file   string
		starts bool
	}{
		{mode: "644", file: metalog.PartitionDir + "/quorum-state", starts: true},
		{mode: "600", file: metalog.PartitionDir + "/quorum-state"},
		{mode: "644", file: "meta.properties", starts: true},
		{mode: "644", file: metalog.PartitionDir + "/00000000000000000000.log"},
		{mode: "644", file: metalog.PartitionDir + "/00000000000000000000.index"},
		{mode: "755", file: metalog.PartitionDir},
	}
	for _, tt := range tests {
		t.Run(tt.mode+" "+filepath.Base(tt.file), func(t *testing.T) {
			file := filepath.Join("data", tt.file)
			runCommand(t, n.dir, "chown", "-R", nobodyID, ".").mustSucceed(t, "chown")
			runCommand(t, n.dir, "chown", rootID, file).mustSucceed(t, "chown")
			runCommand(t, n.dir, "chmod", tt.mode, file).mustSucceed(t, "chmod")

			report := runCommand(t, n.dir, kraftctl(t), "preflight", n.conf, "--kafka-version", "4.3")
			if predicted := report.code == exitOK; predicted != tt.starts {
				t.Errorf("preflight predicts a start = %t, want %t: %v", predicted, tt.starts, report)
			}

			got := runAsNobody(t, n)
			if started := got.code == exitTimedOut; started != tt.starts {
				t.Errorf("Kafka started = %t, want %t: exit %d\n%.3000s", started, tt.starts, got.code, got.stderr)
			}
		})
	}
}

const (
	// User and group IDs.
	rootID   = "0"
	nobodyID = "65534"

	// exitTimedOut is the exit code of timeout(1) after it has ended its command.
	exitTimedOut = 124
)

// newSharedController returns a formatted controller in a directory from moveToSharedDirectory.
func newSharedController(t *testing.T, k *kafkaRelease) *node {
	t.Helper()
	n := newNode(t, k, 1, "controller")
	moveToSharedDirectory(t, n)
	staticQuorum(t, n)
	n.format(t)
	return n
}

// moveToSharedDirectory gives a new node a directory that other users can read, unlike a
// t.TempDir. The node then uses a copy of Kafka's jars in the subdirectory "jars".
func moveToSharedDirectory(t *testing.T, n *node) {
	t.Helper()
	dir, err := os.MkdirTemp("", "kraftctl-owner")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	if err := os.Chmod(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	for _, jar := range filepath.SplitList(n.kafka.classpath) {
		target := filepath.Join(dir, "jars", filepath.Base(jar))
		runCommand(t, dir, "install", "-Dm644", jar, target).mustSucceed(t, "install")
	}

	n.kafka = &kafkaRelease{version: n.kafka.version, classpath: filepath.Join(dir, "jars", "*")}
	n.dir = dir
	n.conf = filepath.Join(dir, "server.properties")
	n.logDir = filepath.Join(dir, "data")
	n.set("log.dirs", n.logDir)
}

// runAsNobody runs a node of newSharedController as the user nobody. If Kafka is still
// running after 40 seconds, it is stopped and the exit code is exitTimedOut.
func runAsNobody(t *testing.T, n *node) commandResult {
	t.Helper()
	asNobody := []string{"--reuid=" + nobodyID, "--regid=" + nobodyID, "--clear-groups", "timeout", "40", "java"}
	server := []string{"-cp", n.kafka.classpath, "kafka.Kafka", n.conf}
	return runCommand(t, n.dir, "setpriv", slices.Concat(asNobody, smallJVM, server)...)
}

// staysRunning reports whether a controller starts and is still running 3 seconds after it
// has loaded its state and become the active controller.
func staysRunning(t *testing.T, n *node) bool {
	t.Helper()
	eventually(t, "the controller has started or exited", func() error {
		isActive := n.logContains("Kafka Server started") && n.logContains("publisher") &&
			n.logContains("Becoming the active controller")
		if !isActive && !n.proc.hasExited() {
			return errors.New("still starting")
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

// lastEpochState returns the start offset of the last leader epoch in the node's metadata
// log, and the number of topics at the end of the log.
func lastEpochState(t *testing.T, n *node) (epochStart int64, topics int) {
	t.Helper()
	dirs, err := metalog.Find(os.DirFS(n.logDir), ".", n.logDir)
	if err != nil || len(dirs) != 1 {
		t.Fatalf("metalog.Find = %v, %v; want one directory", dirs, err)
	}

	data, err := dirs[0].Log.ReadFile("leader-epoch-checkpoint")
	if err != nil {
		t.Fatal(err)
	}
	epochs, err := metalog.ParseEpochs(data)
	if err != nil || len(epochs) == 0 {
		t.Fatalf("cannot parse an epoch from %q: %v", data, err)
	}

	img, _, err := image.LoadSkippingDamage(dirs[0].Log, image.End)
	if err != nil {
		t.Fatal(err)
	}
	return epochs[len(epochs)-1].Offset, img.Topics.Len()
}
