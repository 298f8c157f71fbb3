package command_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/cmd/internal/command"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/testkit/lab"
	"github.com/kraftctl/kraftctl/testkit/simulate"
)

// exampleClusterID is the ID of the cluster in testdata/examples/incident.
const exampleClusterID = "AAAAAAAAQACAAAAAAAAAAg"

// doctorPage returns the incident page for the given arguments.
func doctorPage(t *testing.T, args ...string) string {
	t.Helper()
	app, stdout, stderr := newCapturingApp()
	code := command.Main(append([]string{"kraftctl", "doctor", "--html", "-"}, args...), app)
	if !strings.HasSuffix(stdout.String(), "</html>\n") {
		t.Fatalf("doctor %q: got exit code %d and no page:\n%s", args, code, stderr)
	}
	return stdout.String()
}

// checkPageText checks that a page, or a part of it, contains each of wants.
func checkPageText(t *testing.T, got string, wants ...string) {
	t.Helper()
	got, _, _ = strings.Cut(got, "const DATA") // the code that follows would only clutter a failure
	for _, want := range wants {
		if !strings.Contains(got, want) {
			t.Errorf("missing %q in:\n%s", want, got)
		}
	}
}

func exampleArchive(node string) string {
	return repoPath("testdata/examples/incident/" + node + ".tar.gz")
}

func TestIncidentPageOfRunningCluster(t *testing.T) {
	quorum, address := serveHealthyLog(t)
	simulate.Do(func() {
		quorum.ClusterID = exampleClusterID
		quorum.Observers = []int32{11}
	})

	checkPageText(t, doctorPage(t, "kafka://"+address, exampleArchive("broker12"), "--timeout", "20s"),
		"<td>11</td><td>broker</td><td>up</td><td>0</td>",
		`<tr class="bad"><td>12</td><td>broker</td><td>down</td>`,
		address+"</td>", // the leader's log is compared with the disk
		"broker12</td>",
		"topic t-rf1 was created",
	)
}

// TestIncidentPageHasNoSecrets uses logs whose first difference is a batch with secrets, because
// the comparison shows the records of that batch.
func TestIncidentPageHasNoSecrets(t *testing.T) {
	const (
		secret        = "hunter2hunter2"
		encodedSecret = "aHVudGVyMmh1bnRlcj" // in base64
	)
	setConfig := func(name, value string) metadata.Record {
		return &metadata.ConfigRecord{ResourceType: image.BrokerConfig, Name: name, Value: metadata.Str(value)}
	}
	voters := []int32{1, 2, 3}
	first := lab.NewNode(1).Elect(1, 1, voters...)
	second := first.Clone(2).Elect(2, 2, voters...).Append(2, setConfig("ssl.key.password", secret))
	first.Append(1,
		setConfig("ssl.keystore.password", secret),
		setConfig("listener.name.a.plain.sasl.jaas.config", `PlainLoginModule required password="`+secret+`";`),
		setConfig("log.retention.ms", "<img src=x>"),
		&metadata.UserScramCredentialRecord{
			Name: "alice", Mechanism: 1, Salt: []byte(secret), StoredKey: []byte(secret), ServerKey: []byte(secret),
		},
	)

	dir := t.TempDir()
	for _, node := range []*lab.Node{first, second} {
		if err := os.CopyFS(dir, node.Files()); err != nil {
			t.Fatal(err)
		}
	}
	html := doctorPage(t, filepath.Join(dir, first.Dir()), filepath.Join(dir, second.Dir()))

	checkPageText(t, html,
		"The first difference is at offset 1", "USER_SCRAM_CREDENTIAL_RECORD",
		"ssl.key.password changed from default to (redacted)",
	)
	for _, unwanted := range []string{secret, encodedSecret, "<img"} {
		if strings.Contains(html, unwanted) {
			t.Errorf("the page contains %q", unwanted)
		}
	}
}

// TestIncidentPageWithoutComparison passes a node's configuration whose disk belongs to another
// cluster than the running controller does.
func TestIncidentPageWithoutComparison(t *testing.T) {
	quorum, address := serveHealthyLog(t)
	simulate.Do(func() { quorum.ClusterID = exampleClusterID })

	dir := t.TempDir()
	stranger := lab.NewNode(13).Elect(1, 1, 1)
	files := stranger.Files()
	files[stranger.Dir()+"/meta.properties"].Data = []byte("version=1\ncluster.id=XcZZOzUqS4yHOjhMQB6JLQ\nnode.id=13\n")
	if err := os.CopyFS(dir, files); err != nil {
		t.Fatal(err)
	}

	config := filepath.Join(dir, "server.properties")
	settings := "process.roles=broker\nnode.id=13\ncontroller.listener.names=CONTROLLER\n" +
		"controller.quorum.bootstrap.servers=" + address + "\nlisteners=PLAINTEXT://127.0.0.1:1\n" +
		"log.dirs=" + filepath.ToSlash(filepath.Join(dir, stranger.Dir())) + "\n"
	if err := os.WriteFile(config, []byte(settings), 0o600); err != nil {
		t.Fatal(err)
	}

	checkPageText(t, doctorPage(t, config, "--kafka-version", "4.3", "--timeout", "20s"),
		"cannot compare the metadata logs: the metadata logs belong to different clusters",
		"topic t-rf1 was created", // the timeline of the leader's log
	)
}
