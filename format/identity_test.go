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
	"github.com/kraftctl/kraftctl/internal/testkit/corpus"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
)

const (
	brokerConfig = "process.roles=broker\nnode.id=%d\ncontroller.quorum.bootstrap.servers=localhost:9093\n" +
		"listeners=PLAINTEXT://localhost:9092\ncontroller.listener.names=CONTROLLER\n"
	controllerConfig = "process.roles=controller\nnode.id=%d\ncontroller.quorum.bootstrap.servers=localhost:9093\n" +
		"listeners=CONTROLLER://localhost:9093\ncontroller.listener.names=CONTROLLER\n"
)

// capturedNode identifies a node of a real cluster in the test corpus.
type capturedNode struct {
	release  release.Release
	scenario string
	config   string // a template for the node ID
	id       int
	dirs     []string // relative to the scenario
}

// restore copies the node's scenario to a temporary directory and returns a request for it.
func (n capturedNode) restore(t *testing.T) format.Request {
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

func readProperties(t *testing.T, dir string) metaprops.Properties {
	t.Helper()
	data, err := os.ReadFile(metaprops.FileIn(dir))
	if err != nil {
		t.Fatal(err)
	}
	p, err := metaprops.Parse(data)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// TestLostProperties verifies that a directory that lost its meta.properties gets its
// previous directory ID back, from the voter set or from the replica assignments. No other
// file is written.
func TestLostProperties(t *testing.T) {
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

	for name, captured := range tests {
		t.Run(name, func(t *testing.T) {
			req := captured.restore(t)
			for _, standalone := range []bool{false, true} {
				for _, dir := range req.Node.LogDirs {
					before := readProperties(t, dir)
					if err := os.Remove(metaprops.FileIn(dir)); err != nil {
						t.Fatal(err)
					}

					req.Standalone = standalone && req.Node.IsController()
					req.NoInitialControllers = !standalone && req.Node.IsController()
					a := mustEnsure(t, req)
					if a.Plan == nil || len(a.Plan.Directories) != 1 || len(a.Plan.Directories[0].Files) != 1 {
						t.Fatalf("Ensure without meta.properties in %s = %+v, want a plan with one file", dir, a)
					}
					mustApply(t, a.Plan)

					after := readProperties(t, dir)
					if *after.DirectoryID != *before.DirectoryID || after.NodeID != before.NodeID {
						t.Errorf("%s: directory ID %s, want %s", dir, after.DirectoryID, before.DirectoryID)
					}
				}
			}
		})
	}
}

// TestForeignPartitions verifies that a directory whose partitions are assigned to another
// broker is not formatted.
func TestForeignPartitions(t *testing.T) {
	req := capturedNode{
		release:  release.V3_9,
		scenario: "jbod",
		config:   brokerConfig,
		id:       13,
		dirs:     []string{"3.9.2/broker12/d1", "3.9.2/broker12/d2"},
	}.restore(t)

	for _, dir := range req.Node.LogDirs {
		if err := os.Remove(metaprops.FileIn(dir)); err != nil {
			t.Fatal(err)
		}
	}
	tests := map[string]func() error{
		"format": func() error {
			_, err := format.NewPlan(seeded(req))
			return err
		},
		"ensure": func() error {
			_, err := format.Ensure(seeded(req))
			return err
		},
	}

	for name, plan := range tests {
		var refused *fault.Error
		err := plan()
		if !errors.As(err, &refused) || refused.Code != fault.Conflict ||
			!strings.Contains(err.Error(), "assigned to broker 12") {
			t.Errorf("%s: error = %v, want a conflict that names broker 12", name, err)
		}
	}
}

func TestLevelOfALaterRelease(t *testing.T) {
	req := capturedNode{
		release:  release.V4_1,
		scenario: "dynamic-standalone",
		config:   controllerConfig,
		id:       1,
		dirs:     []string{"4.3.1/controller1"},
	}.restore(t)

	level, err := format.ReadMetadataVersion(fsx.OS{}, req.Node.MetadataLogDir)
	if err != nil || release.MetadataVersionName(level) != "4.3-IV0" {
		t.Errorf("Level() = %d, %v; want the level of 4.3-IV0", level, err)
	}
}
