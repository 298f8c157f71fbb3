//go:build conformance

package conformance

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// ensureReport is the part of ensure's JSON output that the tests read.
type ensureReport struct {
	Changed     bool
	Directories []struct{ Directory, State string }
}

// Values for the wantChanged parameter of mustEnsure.
const (
	ensureReportsChange   = true
	ensureReportsNoChange = false
)

// TestEnsure runs ensure before the first start of a node, before a restart, and after a
// disk was replaced. Kafka must accept the newly formatted disk, and ensure must accept
// the disks that Kafka has used.
func TestEnsure(t *testing.T) {
	t.Parallel()
	for _, version := range []string{"3.9.2", newestVersion} {
		t.Run(version, func(t *testing.T) {
			beginParallel(t)
			n := newNode(t, fetchKafka(t, version), 1, combinedRoles)
			secondDir := n.logDir + "2"
			n.set("log.dirs", n.logDir+","+secondDir)
			staticQuorum(t, n)
			if got := runEnsure(t, n, clusterID); got.code != exitRefused || exists(n.logDir) {
				t.Fatalf("without a deadline, ensure must refuse an empty disk; got %v", got)
			}
			mustEnsure(t, n, ensureReportsChange, "--first-deployment-until", nearDeadline())
			startAll(t, n)
			mustRoundTripRecord(t, n.address())
			mustEnsure(t, n, ensureReportsNoChange) // while the node is running
			n.stop(t)
			mustEnsure(t, n, ensureReportsNoChange)
			mustRefuseOtherCluster(t, n)

			mustRemoveAll(t, secondDir)
			mustEnsure(t, n, ensureReportsChange)
			startAll(t, n)
			createTopic(t, connect(t, n.address()), "afterwards", 1)
		})
	}
}

// TestEnsureKeepsIdentity deletes every meta.properties of the only voter of a dynamic
// quorum. Regardless of its flags, ensure must restore the directory IDs that the cluster
// knows, so that the node is elected again and keeps its data.
func TestEnsureKeepsIdentity(t *testing.T) {
	beginParallel(t)
	n := newNode(t, fetchKafka(t, "4.1.2"), 1, combinedRoles)
	dirs := []string{n.logDir, n.logDir + "2"}
	n.set("log.dirs", strings.Join(dirs, ","))
	allowAging(n)
	dynamicQuorum(t, n)
	n.format(t, "--standalone")
	startAll(t, n)
	ageCluster(t, n)
	topics := []string{"one", "two", "three", "four"}
	client := connect(t, n.address())
	for _, topic := range topics {
		createTopic(t, client, topic, 1)
		produce(t, client, topic, "kept "+topic)
	}
	n.stop(t)

	before := map[string]string{}
	for _, dir := range dirs {
		file := filepath.Join(dir, "meta.properties")
		before[file] = readDirectoryID(t, file)
		if err := os.Remove(file); err != nil {
			t.Fatal(err)
		}
	}
	runCommand(t, n.dir, kraftctl(t), "ensure", "-c", n.conf, "-t", clusterID, "--kafka-version", "4.1.2",
		"--standalone").mustSucceed(t, "ensure")
	for file, id := range before {
		if after := readDirectoryID(t, file); after != id {
			t.Errorf("%s has directory ID %s; it was %s", file, after, id)
		}
	}
	startAll(t, n)
	mustHaveRecentRecords(t, n)
	mustHaveVoters(t, n.address(), 1)
	for _, topic := range topics {
		if got := consume(t, n.address(), topic); got != "kept "+topic {
			t.Errorf("consumed %q from topic %s, want %q", got, topic, "kept "+topic)
		}
	}
}

// readDirectoryID returns the directory ID in a meta.properties file.
func readDirectoryID(t *testing.T, file string) string {
	t.Helper()
	return textBetween(mustReadFile(t, file), "directory.id=", "\n")
}

// mustEnsure runs ensure and checks whether it changed anything.
func mustEnsure(t *testing.T, n *node, wantChanged bool, flags ...string) {
	t.Helper()
	out := runEnsure(t, n, clusterID, flags...).mustSucceed(t, "ensure")
	var got ensureReport
	if err := json.Unmarshal([]byte(out.stdout), &got); err != nil {
		t.Fatalf("cannot parse the output of ensure: %v\n%s", err, out.stdout)
	}
	if got.Changed != wantChanged {
		t.Fatalf("changed is %v, want %v\n%s", got.Changed, wantChanged, out.stdout)
	}
	for _, directory := range got.Directories {
		if directory.State != "formatted" {
			t.Errorf("the state of %s is %s, want formatted", directory.Directory, directory.State)
		}
	}
}

// mustRefuseOtherCluster checks that ensure for another cluster is refused and leaves
// the directory unchanged.
func mustRefuseOtherCluster(t *testing.T, n *node) {
	t.Helper()
	before := n.metaProperty(t, "cluster.id")
	const otherClusterID = "6T7tzqz1TfqDwRgDFjJ3rA"
	if got := runEnsure(t, n, otherClusterID); got.code != exitRefused {
		t.Errorf("ensure for another cluster: want exit code %d, got %v", exitRefused, got)
	}
	if after := n.metaProperty(t, "cluster.id"); after != before {
		t.Errorf("the directory belongs to cluster %s now, it was %s", after, before)
	}
}

// runEnsure runs "kraftctl ensure" on a node for the given cluster ID.
func runEnsure(t *testing.T, n *node, cluster string, flags ...string) commandResult {
	t.Helper()
	args := []string{"ensure", "-c", n.conf, "-t", cluster, "--kafka-version", n.kafka.version, "--output", "json"}
	return runCommand(t, n.dir, kraftctl(t), append(args, flags...)...)
}
