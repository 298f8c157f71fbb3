package format_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/format"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
	"github.com/kraftctl/kraftctl/testkit/corpus"
	"github.com/kraftctl/kraftctl/testkit/lab"
)

// Configurations with a %d in place of the node ID.
const (
	brokerConfig = "process.roles=broker\nnode.id=%d\ncontroller.quorum.bootstrap.servers=localhost:9093\n" +
		"listeners=PLAINTEXT://localhost:9092\ncontroller.listener.names=CONTROLLER\n"
	controllerConfig = "process.roles=controller\nnode.id=%d\ncontroller.quorum.bootstrap.servers=localhost:9093\n" +
		"listeners=CONTROLLER://localhost:9093\ncontroller.listener.names=CONTROLLER\n"
)

// capturedNode identifies a node of a real cluster in the test corpus.
type capturedNode struct {
	release  release.Release // the Kafka version of the request
	scenario string          // the name of an archive in the corpus
	config   string          // brokerConfig or controllerConfig
	id       int             // node.id
	dirs     []string        // log.dirs, relative to the scenario
}

// newRequest copies the node's scenario to a temporary directory, and returns a request to
// format the copied log directories.
func (n capturedNode) newRequest(t *testing.T) format.Request {
	t.Helper()
	root := t.TempDir()
	if err := os.CopyFS(root, corpus.Load(t, "../testdata/corpus", n.scenario)); err != nil {
		t.Fatal(err)
	}

	var dirs []string
	for _, dir := range n.dirs {
		dirs = append(dirs, filepath.Join(root, n.scenario, filepath.FromSlash(dir)))
	}
	req := newRequest(t, n.release, fmt.Sprintf(n.config, n.id), dirs...)
	req.ClusterID = readProperties(t, dirs[0]).ClusterID
	return req
}

// readProperties parses the meta.properties file in dir.
func readProperties(t *testing.T, dir string) metaprops.Properties {
	t.Helper()
	data, err := os.ReadFile(metaprops.FileIn(dir))
	if err != nil {
		t.Fatal(err)
	}
	properties, err := metaprops.Parse(data)
	if err != nil {
		t.Fatal(err)
	}
	return properties
}

// removeProperties deletes the meta.properties file in dir.
func removeProperties(t *testing.T, dir string) {
	t.Helper()
	if err := os.Remove(metaprops.FileIn(dir)); err != nil {
		t.Fatal(err)
	}
}

// TestEnsureRestoresLostDirectoryID verifies that a directory that lost its
// meta.properties gets its previous directory ID back, from the voter set or from the
// replica assignments.
func TestEnsureRestoresLostDirectoryID(t *testing.T) {
	tests := map[string]capturedNode{
		"an initial voter": {
			release:  release.V4_1,
			scenario: "dynamic-initial-controllers",
			config:   controllerConfig,
			id:       2,
			dirs:     []string{"4.1.2/controller2"},
		},
		"a standalone voter": {
			release:  release.V4_3,
			scenario: "dynamic-standalone",
			config:   controllerConfig,
			id:       1,
			dirs:     []string{"4.3.1/controller1"},
		},
		"a voter added later": {
			release:  release.V4_3,
			scenario: "dynamic-standalone",
			config:   controllerConfig,
			id:       2,
			dirs:     []string{"4.3.1/controller2"},
		},
		"the disks of a broker": {
			release:  release.V3_9,
			scenario: "jbod",
			config:   brokerConfig,
			id:       12,
			dirs:     []string{"3.9.2/broker12/d1", "3.9.2/broker12/d2"},
		},
	}

	// The previous ID must win even with --standalone, which would generate a new one.
	quorumFlags := []struct {
		name       string
		standalone bool
	}{
		{name: "no-initial-controllers", standalone: false},
		{name: "standalone", standalone: true},
	}

	for name, captured := range tests {
		for _, flag := range quorumFlags {
			t.Run(name+"/"+flag.name, func(t *testing.T) {
				req := captured.newRequest(t)
				// The quorum flags apply only to controllers.
				if req.Node.IsController() {
					req.Standalone = flag.standalone
					req.NoInitialControllers = !flag.standalone
				}

				for _, dir := range req.Node.LogDirs {
					checkIdentityRestored(t, req, dir)
				}
			})
		}
	}
}

// checkIdentityRestored deletes meta.properties in dir, and verifies that Ensure recreates
// the file with the same IDs and writes no other file.
func checkIdentityRestored(t *testing.T, req format.Request, dir string) {
	t.Helper()
	want := readProperties(t, dir)
	removeProperties(t, dir)

	plan := mustEnsure(t, req).Plan
	if plan == nil {
		t.Fatalf("%s: Ensure returned no plan, want one", dir)
	}
	if got := len(plan.Directories); got != 1 {
		t.Fatalf("%s: Ensure planned %d directories, want 1", dir, got)
	}
	if files := fileNames(plan.Directories[0]); len(files) != 1 {
		t.Fatalf("%s: Ensure planned the files %q, want only %s", dir, files, metaprops.Name)
	}
	mustApply(t, plan)

	got := readProperties(t, dir)
	if *got.DirectoryID != *want.DirectoryID {
		t.Errorf("%s: directory ID = %s, want %s", dir, got.DirectoryID, want.DirectoryID)
	}
	if got.NodeID != want.NodeID {
		t.Errorf("%s: node ID = %v, want %v", dir, got.NodeID, want.NodeID)
	}
}

// TestMovedPartitionsGetNewDirectoryID moves a partition from each of two disks to a third one.
func TestMovedPartitionsGetNewDirectoryID(t *testing.T) {
	node := capturedNode{
		release:  release.V3_9,
		scenario: "jbod",
		config:   brokerConfig,
		id:       12,
		dirs:     []string{"3.9.2/broker12/d1", "3.9.2/broker12/d2", "3.9.2/broker12/new"},
	}
	req := node.newRequest(t)
	oldDirs := req.Node.LogDirs[:2]
	newDir := req.Node.LogDirs[2]
	for _, dir := range oldDirs {
		partitions, _ := filepath.Glob(filepath.Join(dir, "[a-z]*-[0-9]"))
		if len(partitions) == 0 {
			t.Fatalf("%s has no partitions", dir)
		}
		moved := filepath.Join(newDir, filepath.Base(partitions[0]))
		if err := errors.Join(os.MkdirAll(newDir, 0o750), os.Rename(partitions[0], moved)); err != nil {
			t.Fatal(err)
		}
	}

	mustApply(t, mustEnsure(t, req).Plan)
	got := *readProperties(t, newDir).DirectoryID
	for _, dir := range oldDirs {
		if got == *readProperties(t, dir).DirectoryID {
			t.Errorf("the new directory has the ID %s of %s, want a new ID", got, dir)
		}
	}
}

// TestPartitionsOfAnotherBrokerAreAConflict verifies that a directory whose partitions are
// assigned to another broker is not formatted.
func TestPartitionsOfAnotherBrokerAreAConflict(t *testing.T) {
	// Broker 13 is configured with the disks of broker 12.
	node := capturedNode{
		release:  release.V3_9,
		scenario: "jbod",
		config:   brokerConfig,
		id:       13,
		dirs:     []string{"3.9.2/broker12/d1", "3.9.2/broker12/d2"},
	}
	req := node.newRequest(t)
	for _, dir := range req.Node.LogDirs {
		removeProperties(t, dir)
	}

	t.Run("NewPlan", func(t *testing.T) {
		_, err := format.NewPlan(seeded(req))
		checkConflictError(t, err, "has metadata records but no meta.properties")
	})
	t.Run("Ensure", func(t *testing.T) {
		_, err := format.Ensure(seeded(req))
		checkConflictError(t, err, "assigned to broker 12")
	})
}

// TestVoterDoesNotClaimPartitionsOfAnotherBroker verifies that a voter's entry in the log does not
// make the disk its own. Every node of the cluster has that entry.
func TestVoterDoesNotClaimPartitionsOfAnotherBroker(t *testing.T) {
	orders := &metadata.TopicRecord{Name: "orders", TopicId: metadata.UUID{1}}
	voters := &metadata.VotersRecord{Voters: []metadata.Voter{
		{VoterId: 1, VoterDirectoryId: metadata.UUID{11}}, {VoterId: 2, VoterDirectoryId: metadata.UUID{12}},
	}}
	disk := lab.NewNode(2).Elect(1, 1, 1, 2).Control(1, voters).
		Append(1, orders, &metadata.PartitionRecord{TopicId: orders.TopicId, Replicas: []int32{2}, Isr: []int32{2}})
	disk.Extra["orders-0/partition.metadata"] = fmt.Appendf(nil, "version: 0\ntopic_id: %s", orders.TopicId)

	root := t.TempDir()
	if err := os.CopyFS(root, disk.Files()); err != nil {
		t.Fatal(err)
	}
	req := newRequest(t, release.V4_3, fmt.Sprintf(controllerConfig, 1), filepath.Join(root, disk.Dir()))
	req.NoInitialControllers = true
	removeProperties(t, req.Node.MetadataLogDir)

	_, err := format.Ensure(seeded(req))
	checkConflictError(t, err, "assigned to broker 2")
}

// TestNewPlanRefusesMetadataRecordsInAnyDirectory mounts a controller's disk as a broker's second disk.
func TestNewPlanRefusesMetadataRecordsInAnyDirectory(t *testing.T) {
	req := capturedNode{
		release:  release.V3_9,
		scenario: "jbod",
		config:   brokerConfig,
		id:       12,
		dirs:     []string{"3.9.2/broker12/d1", "3.9.2/controller1"},
	}.newRequest(t)
	req.IgnoreFormatted = true
	removeProperties(t, req.Node.LogDirs[1])

	_, err := format.NewPlan(seeded(req))
	checkConflictError(t, err, "has metadata records but no meta.properties")

	req.Exact = true
	if _, err := format.NewPlan(seeded(req)); err != nil {
		t.Errorf("NewPlan with Exact returned %v, want no error, like Kafka's tool", err)
	}
}

// checkConflictError verifies that err is a conflict whose message contains want.
func checkConflictError(t *testing.T, err error, want string) {
	t.Helper()
	faultErr, ok := errors.AsType[*fault.Error](err)
	if !ok {
		t.Fatalf("error = %v, want a *fault.Error", err)
	}
	if faultErr.Code != fault.Conflict {
		t.Errorf("error code = %v, want %v", faultErr.Code, fault.Conflict)
	}
	if !strings.Contains(err.Error(), want) {
		t.Errorf("error = %q, want it to contain %q", err, want)
	}
}

// TestReadMetadataVersionWrittenByNewerKafka verifies that the level is read from a log of
// Kafka 4.3, although the node is configured for Kafka 4.1.
func TestReadMetadataVersionWrittenByNewerKafka(t *testing.T) {
	node := capturedNode{
		release:  release.V4_1,
		scenario: "dynamic-standalone",
		config:   controllerConfig,
		id:       1,
		dirs:     []string{"4.3.1/controller1"},
	}
	req := node.newRequest(t)

	level, err := format.ReadMetadataVersion(fsx.OS{}, req.Node.MetadataLogDir)
	if err != nil {
		t.Fatalf("ReadMetadataVersion: %v", err)
	}
	const want = "4.3-IV0"
	if got := release.MetadataVersionName(level); got != want {
		t.Errorf("ReadMetadataVersion() = %d (%s), want %s", level, got, want)
	}
}

func TestEnsureRejectsPlaceholderForLostClusterID(t *testing.T) {
	req := capturedNode{
		release:  release.V4_3,
		scenario: "dynamic-standalone",
		config:   controllerConfig,
		id:       1,
		dirs:     []string{"4.3.1/controller1"},
	}.newRequest(t)
	req.Standalone = true
	req.ClusterID = "CLUSTER_ID"
	removeProperties(t, req.Node.MetadataLogDir)

	if _, err := format.Ensure(seeded(req)); err == nil || !strings.Contains(err.Error(), "with a placeholder") {
		t.Errorf("Ensure returned the error %v, want one about the placeholder", err)
	}
}

// TestStandaloneVoterIdentity uses port 0, which is the lowest that a listener can have.
func TestStandaloneVoterIdentity(t *testing.T) {
	root := t.TempDir()
	properties := strings.Replace(dynamicConfig, "//localhost:9093", "//localhost:0", 1)
	req := newRequest(t, release.Newest(), properties, root+"/a", root+"/b")
	req.Standalone = true
	plan := mustPlan(t, req)
	mustApply(t, plan)

	metadataDir := mustEnsure(t, req).Directories[0]
	if want := plan.Voters[0].Directory.String(); metadataDir.DirectoryID != want {
		t.Errorf("%s has the directory ID %q, want the voter's ID %q", metadataDir.Path, metadataDir.DirectoryID, want)
	}
}
