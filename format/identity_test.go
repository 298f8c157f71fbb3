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

// lived is a node of a real cluster whose directories lie in root.
func lived(t *testing.T, r release.Release, scenario, config string, id int, dirs ...string) (root string, req format.Request) {
	t.Helper()
	root = t.TempDir()
	if err := os.CopyFS(root, corpus.Load(t, "../testdata/corpus", scenario)); err != nil {
		t.Fatal(err)
	}
	for i := range dirs {
		dirs[i] = filepath.Join(root, scenario, filepath.FromSlash(dirs[i]))
	}
	return dirs[0], format.Request{Release: r, Node: node(t, r, fmt.Sprintf(config, id), dirs...), ClusterID: properties(t, dirs[0]).ClusterID}
}

func properties(t *testing.T, dir string) metaprops.Properties {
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

// A directory that lost its meta.properties gets the directory ID back that the cluster knows it by, and nothing else is written: voters
// by the voter set, and directories with partitions by what the log says of those. The directories are those of real clusters.
func TestLostProperties(t *testing.T) {
	for name, c := range map[string]struct {
		release          release.Release
		scenario, config string
		id               int
		dirs             []string
	}{
		"a founding voter":      {release.V4_1, "dynamic-initial-controllers", controllerConfig, 2, []string{"4.1.2/controller2"}},
		"the first of a log":    {release.V4_3, "dynamic-standalone", controllerConfig, 1, []string{"4.3.1/controller1"}},
		"a voter added later":   {release.V4_3, "dynamic-standalone", controllerConfig, 2, []string{"4.3.1/controller2"}},
		"the disks of a broker": {release.V3_9, "jbod", brokerConfig, 12, []string{"3.9.2/broker12/d1", "3.9.2/broker12/d2"}},
	} {
		t.Run(name, func(t *testing.T) {
			_, req := lived(t, c.release, c.scenario, c.config, c.id, c.dirs...)
			for _, standalone := range []bool{false, true} {
				for _, dir := range req.Node.LogDirs {
					before := properties(t, dir)
					if err := os.Remove(metaprops.FileIn(dir)); err != nil {
						t.Fatal(err)
					}
					req.Standalone, req.NoInitialControllers = standalone && req.Node.IsController(), !standalone && req.Node.IsController()
					a := assessed(t, req)
					if a.Plan == nil || len(a.Plan.Directories) != 1 || len(a.Plan.Directories[0].Files) != 1 {
						t.Fatalf("%s: %+v", dir, a)
					}
					apply(t, a.Plan)
					if after := properties(t, dir); *after.DirectoryID != *before.DirectoryID || after.NodeID != before.NodeID {
						t.Errorf("%s: directory ID %s, it was %s", dir, after.DirectoryID, before.DirectoryID)
					}
				}
			}
		})
	}
}

// Partitions that the metadata log does not know as the node's are somebody else's.
func TestForeignPartitions(t *testing.T) {
	_, req := lived(t, release.V3_9, "jbod", brokerConfig, 13, "3.9.2/broker12/d1", "3.9.2/broker12/d2")
	for _, dir := range req.Node.LogDirs {
		if err := os.Remove(metaprops.FileIn(dir)); err != nil {
			t.Fatal(err)
		}
	}
	for name, plan := range map[string]func() error{
		"format": func() error { _, err := format.NewPlan(seeded(req)); return err },
		"ensure": func() error { _, err := format.Ensure(seeded(req)); return err },
	} {
		var refused *fault.Error
		if err := plan(); !errors.As(err, &refused) || refused.Code != fault.Conflict || !strings.Contains(err.Error(), "assigned to broker 12") {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestLevelOfALaterRelease(t *testing.T) {
	dir, _ := lived(t, release.V4_1, "dynamic-standalone", controllerConfig, 1, "4.3.1/controller1")
	if level, err := format.Level(fsx.OS{}, dir); err != nil || release.MetadataVersionName(level) != "4.3-IV0" {
		t.Errorf("level %d, %v", level, err)
	}
}
