//go:build conformance && linux

package conformance

// This file runs the files that Kafka accepts, but that validate reports as errors because they do not
// do what they say. Each test shows the harm, and then follows the fix on the node that has run.

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
)

// validateNodes returns the errors that validate reports for the files of nodes.
func validateNodes(t *testing.T, nodes ...*node) []doctorFinding {
	t.Helper()
	args := []string{"validate", "--kafka-version", newestVersion, "--output", "json"}
	for _, n := range nodes {
		args = append(args, n.conf)
	}

	got := runCommand(t, "", kraftctl(t), args...)
	var report doctorReport
	if err := json.Unmarshal([]byte(got.stdout), &report); err != nil {
		t.Fatalf("cannot parse the output of validate: %v\n%v", err, got)
	}
	return sliceutil.Filter(report.Findings, func(f doctorFinding) bool { return f.Severity == "error" })
}

// mustAdvise returns the groups of pattern in the fix of the only error about the nodes.
func mustAdvise(t *testing.T, rule, pattern string, nodes ...*node) []string {
	t.Helper()
	found := validateNodes(t, nodes...)
	if len(found) != 1 || found[0].Rule != rule {
		t.Fatalf("got the errors %+v, want only %s", found, rule)
	}
	match := regexp.MustCompile(pattern).FindStringSubmatch(found[0].Fix)
	if match == nil {
		t.Fatalf("got the fix %q, want it to match %q", found[0].Fix, pattern)
	}
	return match[1:]
}

// editFile replaces text in the node's file.
func (n *node) editFile(t *testing.T, old, replacement string) {
	t.Helper()
	content := mustReadFile(t, n.conf)
	if !strings.Contains(content, old) {
		t.Fatalf("the file does not contain %q:\n%s", old, content)
	}
	mustWriteFile(t, n.conf, strings.Replace(content, old, replacement, 1), 0o644)
}

// mustWorkAfterFix checks that validate accepts the files, and starts the nodes.
func mustWorkAfterFix(t *testing.T, nodes ...*node) {
	t.Helper()
	if found := validateNodes(t, nodes...); len(found) > 0 {
		t.Fatalf("got the errors %+v after the fix, want none", found)
	}
	startAll(t, nodes...)
}

// mustFailToStart starts a node, and waits until it has exited with a message that matches pattern.
func mustFailToStart(t *testing.T, n *node, pattern string) {
	t.Helper()
	n.start(t)
	eventually(t, "the node exits", func() error {
		if !n.proc.hasExited() {
			return fmt.Errorf("the log ends with:\n%s", lastLines(n.proc.log, 10))
		}
		return nil
	})
	if !regexp.MustCompile(pattern).MatchString(mustReadFile(t, n.proc.log)) {
		t.Fatalf("the log of the node does not match %q", pattern)
	}
}

// newUsedNode returns a stopped node that has run, and has the record "kept" in the topic orders.
func newUsedNode(t *testing.T, prepare func(*node)) *node {
	t.Helper()
	n := newNode(t, fetchKafka(t, newestVersion), 1, combinedRoles)
	prepare(n)
	staticQuorum(t, n)
	n.format(t)
	startAll(t, n)
	client := connect(t, n.address())
	createTopic(t, client, "orders", 1)
	produce(t, client, "orders", "kept")
	n.stop(t)
	return n
}

func mustHaveKeptRecord(t *testing.T, n *node) {
	t.Helper()
	if got := consume(t, n.address(), "orders"); got != "kept" {
		t.Errorf("got the record %q, want %q", got, "kept")
	}
}

// TestIgnoredRetention asks for a retention of one year with keys that Kafka ignores.
func TestIgnoredRetention(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	n := newUsedNode(t, func(n *node) {
		n.set("log.retention.check.interval.ms", "200")
		n.set("log.initial.task.delay.ms", "0")
	})
	valid := mustReadFile(t, n.conf)

	// keepsOldRecord writes a record of eight days ago. The deletion of a second one, which is older than
	// any of the retentions, shows that Kafka has applied the retention since.
	topics := 0
	keepsOldRecord := func() bool {
		t.Helper()
		client := connect(t, n.address())
		write := func(days time.Duration) (isKept func() bool) {
			topics++
			topic := fmt.Sprint("topic-", topics)
			createTopic(t, client, topic, 1)
			record := &kgo.Record{Topic: topic, Timestamp: time.Now().Add(-days * 24 * time.Hour)}
			if err := client.ProduceSync(requestContext(t), record).FirstErr(); err != nil {
				t.Fatal(err)
			}
			return func() bool {
				offsets, err := kadm.NewClient(client).ListStartOffsets(requestContext(t), topic)
				if err != nil {
					t.Fatal(err)
				}
				return offsets[topic][0].Offset == 0
			}
		}

		isKept := write(8)
		for range 2 { // the first round may have begun before the record was written
			isExpiredKept := write(800)
			eventually(t, "Kafka deletes an expired record", func() error {
				if isExpiredKept() {
					return fmt.Errorf("topic-%d still has the record", topics)
				}
				return nil
			})
		}
		return isKept()
	}

	const sample = "log.retention.hours=168\n" // as in Kafka's server.properties
	for _, test := range []struct{ other, line string }{
		{line: "log.retention.hour=8760"},
		{other: sample, line: "log.retention.days=365"},
		{other: sample, line: "retention.ms=31536000000"},
	} {
		line := test.line
		mustWriteFile(t, n.conf, valid+test.other+line+"\n", 0o644)
		fix := mustAdvise(t, "unknown-key", `Rename (\S+) to (\S+)\.|Replace \S+ with (\S+=\d+)\.`, n)
		startAll(t, n)
		if keepsOldRecord() {
			t.Errorf("with %s, Kafka keeps a record of eight days ago, want it deleted", line)
		}
		n.stop(t)

		if fix[2] != "" {
			mustAdvise(t, "unknown-key", `Remove log\.retention\.hours,`, n)
			n.editFile(t, sample+line, fix[2])
		} else {
			n.editFile(t, "\n"+fix[0]+"=", "\n"+fix[1]+"=")
		}
		mustWorkAfterFix(t, n)
		if !keepsOldRecord() {
			t.Errorf("after the fix for %s, Kafka deletes a record of eight days ago, want it kept", line)
		}
		n.stop(t)
	}
}

// TestMisreadSecuritySettings has the mistakes in TLS and SASL settings that stop a node.
func TestMisreadSecuritySettings(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	n := newUsedNode(t, func(n *node) { useTLS(t, []*node{n}) })
	const locationKey = "listener.name.controller.ssl.keystore.location"
	location := locationKey + "=" + n.property(locationKey)

	n.editFile(t, location, location+" # the key")
	mustAdvise(t, "inline-comment", "Move the comment to its own line", n)
	mustFailToStart(t, n, "Failed to load SSL keystore")
	n.editFile(t, " # the key", "\n# the key")

	n.editFile(t, location, locationKey+`="`+n.property(locationKey)+`"`)
	mustAdvise(t, "quoted-value", "Remove the quotes", n)
	mustFailToStart(t, n, "Failed to load SSL keystore")
	n.editFile(t, `"`+n.property(locationKey)+`"`, n.property(locationKey))

	const misspelled = "listener.name.sasl_plaintxt.scram-sha-256.sasl.jaas.config"
	n.editFile(t, "sasl_plaintext.scram-sha-256", "sasl_plaintxt.scram-sha-256")
	n.editFile(t, "SCRAM-SHA-256,SCRAM-SHA-512", "SCRAM-SHA-256")
	n.editFile(t, "\nlistener.name.sasl_plaintext.scram-sha-512", "\n#")
	fix := mustAdvise(t, "listener-prefix-unknown", `Rename the key to (\S+)\.`, n)
	mustFailToStart(t, n, "Could not find a 'KafkaServer'")
	n.editFile(t, misspelled, fix[0])

	secrets := filepath.Join(n.dir, "secrets.properties")
	mustWriteFile(t, secrets, "password="+storePassword+"\n", 0o600)
	n.editFile(t, "keystore.password="+storePassword, "keystore.password=${file:"+secrets+":password}")
	fix = mustAdvise(t, "unresolved-placeholder", `Add (\w+) to config.providers,? and set (\S+=\S+)\.`, n)
	mustFailToStart(t, n, "password was incorrect")
	n.editFile(t, "\nnode.id=", "\nconfig.providers="+fix[0]+"\n"+fix[1]+"\nnode.id=")

	mustWorkAfterFix(t, n)
	mustHaveKeptRecord(t, n)
}

// TestMisreadDirectory adds a second disk to a node with the wrong separator.
func TestMisreadDirectory(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	n := newUsedNode(t, func(*node) {})

	n.editFile(t, n.logDir, n.logDir+";"+secondDisk(n))
	mustAdvise(t, "log-dir-relative", "Use only commas", n)
	mustFailToStart(t, n, `No readable meta.properties`)

	n.editFile(t, ";"+secondDisk(n), ","+secondDisk(n))
	n.format(t, "--ignore-formatted")
	mustWorkAfterFix(t, n)
	mustHaveKeptRecord(t, n)
}

// TestUnreachableAdvertisedAddress advertises another port of the host that the listener binds to.
func TestUnreachableAdvertisedAddress(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	n := newUsedNode(t, func(*node) {})

	wrong := "advertised.listeners=PLAINTEXT://" + loopback(freePort(t))
	n.editFile(t, "\nnode.id=", "\n"+wrong+"\nnode.id=")
	fix := mustAdvise(t, "listener-address-mismatch", `Set (advertised.listeners=\S+)\.`, n)
	n.start(t)
	n.waitForLog(t, "Kafka Server started")

	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
	defer cancel()
	if connect(t, n.address()).ProduceSync(ctx, &kgo.Record{Topic: "orders"}).FirstErr() == nil {
		t.Error("a client can write, want it to fail at the advertised address")
	}
	n.stop(t)

	n.editFile(t, wrong, fix[0])
	mustWorkAfterFix(t, n)
	mustHaveKeptRecord(t, n)
}

// TestBrokerFixesAfterARun makes the mistakes whose fixes must keep a broker's ID and the redundancy.
func TestBrokerFixesAfterARun(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	k := fetchKafka(t, newestVersion)
	controller := newNode(t, k, 1, "controller")
	brokers := newNodes(t, k, "broker", 11, 12)
	nodes := append([]*node{controller}, brokers...)
	for _, n := range brokers {
		n.set("offsets.topic.replication.factor", "2")
	}
	staticQuorum(t, nodes...)
	for _, n := range nodes {
		n.format(t)
	}
	startAll(t, nodes...)
	client := connect(t, brokers[0].address())
	createTopic(t, client, "orders", 2)
	produce(t, client, "orders", "kept")
	stopAll(t, brokers)
	controller.stop(t)

	voters := "1@" + controller.controllerAddress()
	entry := ",11@" + loopback(freePort(t))
	for _, n := range nodes {
		n.editFile(t, voters, voters+entry)
	}
	mustAdvise(t, "broker-in-voters", `[Rr]emove voter 11 from controller.quorum.voters on every node`, nodes...)
	mustFailToStart(t, brokers[0], "must not be included in the set of voters")
	for _, n := range nodes {
		n.editFile(t, entry, "")
	}

	brokers[1].editFile(t, "process.roles=broker\n", "")
	fix := mustAdvise(t, "process-roles-missing", `Set (process.roles=\w+)\.`, nodes...)
	mustFailToStart(t, brokers[1], "process.roles")
	brokers[1].editFile(t, "\nlog.dirs=", "\n"+fix[0]+"\nlog.dirs=")

	mustWorkAfterFix(t, nodes...)
	mustHaveKeptRecord(t, brokers[0])
}

// TestChangeOfTheUser starts a node as another user than the one that wrote its files.
func TestChangeOfTheUser(t *testing.T) {
	requireFullSuite(t)
	if os.Geteuid() != 0 {
		t.Skip("only root can run Kafka as another user")
	}
	beginParallel(t)
	const service = `services:
  kafka:
    image: apache/kafka:4.3.1
    user: "%s"
    volumes: [data:/var/lib/kafka/data]
    environment: {KAFKA_NODE_ID: 1, KAFKA_PROCESS_ROLES: controller, KAFKA_LOG_DIRS: /var/lib/kafka/data,
      KAFKA_CONTROLLER_LISTENER_NAMES: C, KAFKA_LISTENERS: "C://:9093", KAFKA_CONTROLLER_QUORUM_VOTERS: "1@kafka:9093"}
`
	report := reviewChange(t, ".yaml", []string{fmt.Sprintf(service, "0")}, []string{fmt.Sprintf(service, nobodyID)})
	mustReportChange(t, report, "make user "+nobodyID+" the owner of all files")

	n := newUsedNode(t, func(n *node) { moveToSharedDirectory(t, n) })
	n.user = nobodyID
	mustFailToStart(t, n, "Could not read file|Permission denied|AccessDeniedException")

	runCommand(t, n.dir, "chown", "-R", nobodyID, n.logDir).mustSucceed(t, "chown")
	mustWorkAfterFix(t, n)
	mustHaveKeptRecord(t, n)
}

// TestMappedSuperUser adds mapping rules to a node whose super users are full subjects.
func TestMappedSuperUser(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	n := newUsedNode(t, func(n *node) {
		useTLS(t, []*node{n})
		n.set("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer")
		n.set("super.users", "User:CN=localhost")
		n.set("allow.everyone.if.no.acl.found", "true")
	})

	n.editFile(t, "allow.everyone.if.no.acl.found=true", "ssl.principal.mapping.rules=RULE:^CN=(.*)$/$1/,DEFAULT")
	mustAdvise(t, "not-authorized", "Add the name that the rules give to each node's certificate to super.users", n)
	n.start(t)
	n.waitForLog(t, "CLUSTER_AUTHORIZATION_FAILED")
	n.proc.kill()

	n.editFile(t, "User:CN=localhost", "User:CN=localhost;User:localhost")
	if found := validateNodes(t, n); len(found) > 0 {
		t.Fatalf("got the errors %+v after the fix, want none", found)
	}
	n.start(t)
	n.waitForLog(t, "Kafka Server started")
}

// TestPrincipalMapping compares [config.MapSubject] with Kafka wherever it claims to know the result.
func TestPrincipalMapping(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	var rules []string
	for _, pattern := range []string{
		`^CN=(.*?),.*$`, `CN=(.*?),.*`, `^CN=([^,]*)(,.*)?$`, `^.*[Cc][Nn]=([a-zA-Z0-9.]*).*$`, `(.*)`, `^(.*)$`,
		`^CN=(.*?)`, `^OU=(.*)$`, `^CN=(\w+),OU=(\w+),O=(.*)$`, `(?i)^cn=(.*?),.*`, `^CN=(x)?(.*)$`, `^CN|(.*)`,
		`^CN=([a-zA-Z&&[^K]]*).*$`, `^CN=(?=K)(.*)$`, `^CN=(.*?)\/(.*)$`,
	} {
		for _, replacement := range []string{`$1/`, `$1@$2/L`, `node-$1/U`, `$0/`, `$10/`, `a\/\$1/`, `/`} {
			rules = append(rules, "RULE:"+pattern+"/"+replacement, "RULE:"+pattern+"/"+replacement+", DEFAULT")
		}
	}
	source, err := filepath.Abs("testdata/PrincipalMapping.java")
	if err != nil {
		t.Fatal(err)
	}

	k := fetchKafka(t, newestVersion)
	for _, subject := range []string{"CN=Kafka1,OU=Ops,O=Acme", "CN=kafka/b1.example.net", `O=a\,b,CN=x`} {
		got := k.tool(t, source, append([]string{subject}, rules...)...).mustSucceed(t, "PrincipalMapping")
		known := 0
		for i, want := range strings.Split(got.stdout, "\n")[:len(rules)] {
			name, isKnown := config.MapSubject(rules[i], subject)
			known += sliceutil.CountTrue(isKnown)
			if isKnown && name != want {
				t.Errorf("MapSubject(%q, %q) = %q, but Kafka returns %q", rules[i], subject, name, want)
			}
		}
		if known < len(rules)/3 {
			t.Errorf("MapSubject knows the result of %d of %d rules for %q, want a third", known, len(rules), subject)
		}
	}
}

// newSplitCluster returns a formatted, stopped controller and two brokers. configure may change each node.
func newSplitCluster(t *testing.T, version string, configure func(*node)) (controller *node, brokers []*node) {
	t.Helper()
	k := fetchKafka(t, version)
	controller = newNode(t, k, 1, "controller")
	brokers = newNodes(t, k, "broker", 11, 12)
	nodes := append([]*node{controller}, brokers...)
	for _, n := range nodes {
		configure(n)
	}
	staticQuorum(t, nodes...)
	for _, n := range nodes {
		n.format(t)
	}
	return controller, brokers
}

// TestControllerAllowsEveryone lets a user without ACLs delete a topic through a broker that denies
// such users.
func TestControllerAllowsEveryone(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	const key = "allow.everyone.if.no.acl.found"
	controller, brokers := newSplitCluster(t, newestVersion, func(n *node) {
		n.set("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer")
		n.set("super.users", "User:ANONYMOUS")
		n.set(key, fmt.Sprint(n.isController()))
	})
	broker := brokers[0]
	mustAdvise(t, "authorizer-differs", "Set "+key+"=false on all controllers", controller, broker)
	startAll(t, controller, broker)

	admin := connect(t, broker.address())
	guest := kadm.UpsertSCRAM{User: "guest", Mechanism: kadm.ScramSha256, Iterations: 4096, Password: "secret"}
	if _, err := kadm.NewClient(admin).AlterUserSCRAMs(requestContext(t), nil, []kadm.UpsertSCRAM{guest}); err != nil {
		t.Fatal(err)
	}
	deleteAsGuest := func(topic string) (result error) {
		createTopic(t, admin, topic, 1)
		client := kadm.NewClient(connect(t, loopback(broker.saslPort), scramLogin(guest.User, guest.Password)))
		eventually(t, "the guest gets an answer", func() error {
			responses, err := client.DeleteTopics(requestContext(t), topic)
			result = responses.Error()
			return err
		})
		return result
	}

	if err := deleteAsGuest("first"); err != nil {
		t.Errorf("a user without ACLs cannot delete a topic: %v", err)
	}

	broker.stop(t)
	controller.stop(t)
	controller.editFile(t, key+"=true", key+"=false")
	mustWorkAfterFix(t, controller, broker)
	if err := deleteAsGuest("second"); !errors.Is(err, kerr.TopicAuthorizationFailed) {
		t.Errorf("after the fix, the deletion returns %v, want TOPIC_AUTHORIZATION_FAILED", err)
	}
}

// TestUncleanElectionsOnController enables unclean elections on the controller, and disables them on
// the brokers. validate must fail if, and only if, Kafka elects a replica that is out of sync.
func TestUncleanElectionsOnController(t *testing.T) {
	requireFullSuite(t)
	t.Parallel()
	for _, version := range []string{"3.8.1", "3.9.2", newestVersion} {
		t.Run(version, func(t *testing.T) {
			beginParallel(t)
			controller, brokers := newSplitCluster(t, version, func(n *node) {
				n.set("unclean.leader.election.enable", fmt.Sprint(n.isController()))
			})
			leader, follower := brokers[0], brokers[1]
			got := runCommand(t, "", kraftctl(t), "validate", "--kafka-version", version,
				controller.conf, leader.conf, follower.conf)
			isReported := strings.Contains(got.stdout, "error: unclean.leader.election.enable is true")

			startAll(t, controller, leader, follower)
			client := connect(t, leader.address())
			createAssignedTopic(t, client, "orders", nil, []int32{11, 12})
			follower.stop(t)
			produce(t, client, "orders", "only on the leader")
			leader.stop(t)

			// The controller holds the election when it unfences the follower.
			startAll(t, follower)
			topics, err := kadm.NewClient(connect(t, follower.address())).ListTopics(requestContext(t), "orders")
			if err != nil {
				t.Fatal(err)
			}
			if isElected := topics["orders"].Partitions[0].Leader == 12; isElected != isReported {
				t.Errorf("the follower is elected: %t, but validate prints: %v", isElected, got)
			}
		})
	}
}

// TestDefaultRetentionOnOneBroker keeps records for a year on the controller and on the follower, but
// not on the leader.
func TestDefaultRetentionOnOneBroker(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	controller, brokers := newSplitCluster(t, newestVersion, func(n *node) {
		n.set("log.retention.check.interval.ms", "200")
		n.set("log.initial.task.delay.ms", "0")
		if n.id != 11 {
			n.set("log.retention.hours", "8760")
		}
	})
	leader, follower := brokers[0], brokers[1]
	fix := mustAdvise(t, "broker-defaults-differ", `^Set (log\.retention\.hours=\d+)\.`, controller, leader, follower)
	startAll(t, controller, leader, follower)

	client := connect(t, leader.address())
	createAssignedTopic(t, client, "orders", nil, []int32{11, 12})
	record := &kgo.Record{Topic: "orders", Timestamp: time.Now().Add(-8 * 24 * time.Hour)}
	if err := client.ProduceSync(requestContext(t), record).FirstErr(); err != nil {
		t.Fatal(err)
	}
	mustLoseRecord := func(n *node) {
		admin := kadm.NewClient(connect(t, n.address()))
		eventually(t, fmt.Sprintf("broker %d starts after the record of eight days ago", n.id), func() error {
			offsets, err := admin.ListStartOffsets(requestContext(t), "orders")
			if start := offsets["orders"][0].Offset; err == nil && start != 1 {
				return fmt.Errorf("the log starts at offset %d", start)
			}
			return err
		})
	}
	mustLoseRecord(leader)
	produce(t, client, "orders", "new") // the follower gets the log start offset with this record
	leader.stop(t)
	mustLoseRecord(follower)

	leader.editFile(t, "\nlog.dirs=", "\n"+fix[0]+"\nlog.dirs=")
	if found := validateNodes(t, controller, leader, follower); len(found) > 0 {
		t.Errorf("got the errors %+v after the fix, want none", found)
	}
}
