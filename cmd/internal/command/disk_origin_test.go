package command_test

import (
	"fmt"
	"io/fs"
	"net"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/metaprops"
	"github.com/kraftctl/kraftctl/testkit/corpus"
	"github.com/kraftctl/kraftctl/testkit/lab"
	"github.com/kraftctl/kraftctl/testkit/simulate"
)

// This file mounts the disks of real clusters on controller 1, while controller 2 leads the quorum.

const (
	ownClusterID   = "q1Sh-9_ISia_zwGINzRvyQ"
	otherClusterID = "XcZZOzUqS4yHOjhMQB6JLQ"
)

// A recordedQuorum is a cluster of three controllers in the corpus.
type recordedQuorum struct {
	name    string
	dir     string // has the directories controller1 to controller3
	foreign string // the directory of controller 1 of another cluster
	setting string // names the controllers; %s is the address of controller 2
	flags   string // lets a controller be formatted
}

var recordedQuorums = []recordedQuorum{
	{
		name:    "static",
		dir:     "quorum-3c2b/4.3.1",
		foreign: "quorum-3c2b/3.9.2/controller1",
		setting: "controller.quorum.voters=1@127.0.0.1:1,2@%s,3@127.0.0.1:3",
	},
	{
		name:    "dynamic",
		dir:     "dynamic-initial-controllers/4.1.2",
		foreign: "dynamic-standalone/4.3.1/controller1",
		setting: "controller.quorum.bootstrap.servers=127.0.0.1:1,%s,127.0.0.1:3",
		flags:   "--no-initial-controllers",
	},
}

// loadRecordedDir returns a directory of the corpus.
func loadRecordedDir(t *testing.T, dir string) fs.FS {
	t.Helper()
	scenario, _, _ := strings.Cut(dir, "/")
	files, err := fs.Sub(corpus.Load(t, repoPath("testdata/corpus"), scenario), dir)
	if err != nil {
		t.Fatal(err)
	}
	return files
}

// serveLeader serves the log in dir as controller 2, and returns its address.
func serveLeader(t *testing.T, dir fs.FS) string {
	t.Helper()
	quorum, err := simulate.NewQuorum(dir, metalog.PartitionDir)
	if err != nil {
		t.Fatal(err)
	}
	quorum.Leader = 2
	quorum.ClusterID = ownClusterID

	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = listener.Close() })
	go quorum.ServeController(quorum.Leader, listener)
	return listener.Addr().String()
}

// A mountedDisk is controller 1 with a copy of a disk.
type mountedDisk struct {
	vars map[string]string
	meta string // the path of meta.properties
}

// mount copies a disk, without its meta.properties. leader is the address of controller 2.
func (q recordedQuorum) mount(t *testing.T, disk fs.FS, leader string) mountedDisk {
	t.Helper()
	root := t.TempDir()
	data := filepath.Join(root, "data")
	if err := os.CopyFS(data, disk); err != nil {
		t.Fatal(err)
	}
	if err := os.Remove(metaprops.FileIn(data)); err != nil {
		t.Fatal(err)
	}

	config := filepath.Join(root, "server.properties")
	writeFile(t, config, fmt.Appendf(nil, "process.roles=controller\nnode.id=1\nlog.dirs=%s\n%s\n"+
		"listeners=CONTROLLER://127.0.0.1:1\ncontroller.listener.names=CONTROLLER\n",
		filepath.ToSlash(data), fmt.Sprintf(q.setting, leader)))
	return mountedDisk{vars: map[string]string{"CONFIG": config}, meta: metaprops.FileIn(data)}
}

// An outcome is the expected result of a command.
type outcome struct {
	code   int
	text   string // a part of the output
	writes bool   // meta.properties is created
}

// check runs a command with the node's configuration, and returns its output.
func (d mountedDisk) check(t *testing.T, command string, want outcome) string {
	t.Helper()
	before, _ := os.ReadFile(d.meta) // a missing file counts as empty
	code, output := runExpanded(t, "kraftctl "+command+" -c $CONFIG --kafka-version 4.3", d.vars)
	after, _ := os.ReadFile(d.meta)

	writes := string(before) != string(after)
	if code != want.code || writes != want.writes || !strings.Contains(output, want.text) {
		t.Errorf("%s: exit code %d, wrote meta.properties: %t; want %+v\n%s", command, code, writes, want, output)
	}

	forbidden := []string{"with metadata.version", "bootstrap records"}
	if len(before) == 0 {
		forbidden = append(forbidden, "belongs to node", "kraftctl recover")
	}
	for _, phrase := range forbidden {
		if strings.Contains(output, phrase) {
			t.Errorf("%s printed %q:\n%s", command, phrase, output)
		}
	}
	return output
}

// TestDiskOrigin gives format, ensure and preflight the node's own disk, another node's and another
// cluster's, with and without meta.properties.
func TestDiskOrigin(t *testing.T) {
	isUsed := outcome{code: 3, text: "has metadata records but no meta.properties"}
	recreates := outcome{text: "Recreating meta.properties in ", writes: true}
	advisesEnsure := outcome{code: 1, text: "kraftctl ensure "}
	const notThisCluster = "is not that of the running cluster"

	for _, q := range recordedQuorums {
		leader := serveLeader(t, loadRecordedDir(t, path.Join(q.dir, "controller2")))
		own := path.Join(q.dir, "controller1")
		peer := path.Join(q.dir, "controller3")

		tests := []struct {
			name      string
			disk      string
			clusterID string // in meta.properties; empty if that file is missing

			format, ensure, preflight outcome
		}{
			{
				name: "own disk", disk: own, clusterID: ownClusterID,
				format:    outcome{code: 3, text: "already formatted"},
				ensure:    outcome{text: "already formatted"},
				preflight: outcome{text: "will start"},
			},
			{
				name: "another node's disk", disk: peer, clusterID: ownClusterID,
				format:    outcome{code: 3, text: "belongs to node 3"},
				ensure:    outcome{code: 3, text: "[meta-node-id-differs]"},
				preflight: outcome{code: 1, text: "[meta-node-id-differs]"},
			},
			{
				name: "another cluster's disk", disk: q.foreign, clusterID: otherClusterID,
				format:    outcome{code: 3, text: otherClusterID},
				ensure:    outcome{code: 3, text: "[cluster-id-differs]"},
				preflight: outcome{code: 1, text: "[cluster-id-differs]"},
			},
			{
				name: "own disk without meta.properties", disk: own,
				format: isUsed, ensure: recreates, preflight: advisesEnsure,
			},
			{
				// Nothing tells the logs of two dedicated controllers apart, and both have the cluster's history.
				name: "another node's disk without meta.properties", disk: peer,
				format: isUsed, ensure: recreates, preflight: advisesEnsure,
			},
			{
				name: "another cluster's disk without meta.properties", disk: q.foreign,
				format:    isUsed,
				ensure:    outcome{code: 3, text: notThisCluster},
				preflight: outcome{code: 1, text: notThisCluster},
			},
			{
				name: "a single node's disk without meta.properties", disk: "snapshots/4.3.1/node1",
				format:    isUsed,
				ensure:    outcome{code: 3, text: notThisCluster},
				preflight: outcome{code: 1, text: notThisCluster},
			},
		}
		for _, test := range tests {
			t.Run(q.name+"/"+test.name, func(t *testing.T) {
				files := loadRecordedDir(t, test.disk)
				disk := q.mount(t, files, leader)
				if test.clusterID != "" {
					meta, err := fs.ReadFile(files, metaprops.Name)
					if err != nil {
						t.Fatal(err)
					}
					line := regexp.MustCompile(`cluster\.id=.*`)
					writeFile(t, disk.meta, line.ReplaceAll(meta, []byte("cluster.id="+test.clusterID)))
				}

				flags := " -t " + ownClusterID + " " + q.flags
				disk.check(t, "format"+flags, test.format)
				advice := disk.check(t, "preflight", test.preflight)
				result := disk.check(t, "ensure"+flags, test.ensure)
				offersDisk := strings.Contains(advice, "kraftctl ensure") || strings.Contains(result, "--allow")
				if test.ensure.code != 0 && offersDisk {
					t.Errorf("preflight or ensure offers a way to use the disk:\n%s\n%s", advice, result)
				}
			})
		}
	}
}

// overrideIn returns the --allow flag that output suggests.
func overrideIn(t *testing.T, output string) string {
	t.Helper()
	match := regexp.MustCompile(`KRAFTCTL_ALLOW=(\S+)`).FindStringSubmatch(output)
	if match == nil {
		t.Fatalf("found no override token in:\n%s", output)
	}
	return " --allow " + match[1]
}

// TestDiskOriginWithoutProof covers the node's own disk when no leader can confirm it.
func TestDiskOriginWithoutProof(t *testing.T) {
	const nobody = "127.0.0.1:2"
	waits := outcome{code: 1, text: "until a quorum leader confirms"}
	overridden := outcome{text: "overridden by --allow", writes: true}

	for _, q := range recordedQuorums {
		own := loadRecordedDir(t, path.Join(q.dir, "controller1"))
		ensure := "ensure -t " + ownClusterID + " " + q.flags

		t.Run(q.name+"/no leader", func(t *testing.T) {
			disk := q.mount(t, own, nobody)
			disk.check(t, "preflight", outcome{code: 1, text: "Start the other controllers first"})
			disk.check(t, "ensure -t auto "+q.flags, outcome{code: 1, text: "pass it with --cluster-id"})
			allow := overrideIn(t, disk.check(t, ensure, waits))
			disk.check(t, ensure+allow+" --dry-run", outcome{text: "write "})
			disk.check(t, ensure+allow, overridden)
		})

		t.Run(q.name+"/the disk shows no other voter", func(t *testing.T) {
			disk := q.mount(t, loadRecordedDir(t, "combined-1node/4.3.1/node1"), nobody)
			disk.check(t, ensure, waits)
		})

		t.Run(q.name+"/wrong cluster ID", func(t *testing.T) {
			disk := q.mount(t, own, serveLeader(t, loadRecordedDir(t, path.Join(q.dir, "controller2"))))
			disk.check(t, "ensure -t "+otherClusterID+" "+q.flags,
				outcome{code: 3, text: "Pass --cluster-id " + ownClusterID})
		})
	}
}

// TestDiskOriginIgnoresOffsets uses logs whose epochs and offsets suggest the wrong answer, or none.
func TestDiskOriginIgnoresOffsets(t *testing.T) {
	version := &metadata.FeatureLevelRecord{Name: "metadata.version", FeatureLevel: 21}
	orders := &metadata.TopicRecord{Name: "orders", TopicId: metadata.UUID{1}}
	otherOrders := &metadata.TopicRecord{Name: "orders", TopicId: metadata.UUID{2}}

	young := func(delayMillis int64, records ...metadata.Record) *lab.Node {
		n := lab.NewNode(1)
		n.DelayMillis = delayMillis
		return n.Elect(1, 2, 1, 2, 3).Append(1, records...)
	}
	// An aged leader has deleted all offsets that a young log has.
	aged := func(records ...metadata.Record) *lab.Node {
		const start = 1000
		return lab.NewNode(2).StartAt(start).SnapshotOf(records, start, 1).Append(1, &metadata.NoOpRecord{})
	}

	accepted := outcome{text: "Recreating meta.properties", writes: true}
	foreign := outcome{code: 3, text: "no history in common"}
	unproven := outcome{code: 3, text: "the quorum leader cannot confirm"}
	tests := []struct {
		name         string
		leader, disk *lab.Node
		want         outcome
	}{
		{"young cluster", young(0, version), young(0, version), accepted},
		{"twin of a young cluster", young(0, version), young(1, version), foreign},
		{"aged leader has the topic", aged(version, orders), young(0, version, orders), accepted},
		{"aged leader has a topic of that name", aged(version, otherOrders), young(0, version, orders), unproven},
		{"aged leader and no topics", aged(version), young(0, version), unproven},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			disk := recordedQuorums[0].mount(t, logDirOf(t, test.disk), serveLeader(t, logDirOf(t, test.leader)))

			const ensure = "ensure -t " + ownClusterID
			output := disk.check(t, ensure, test.want)
			if test.want == unproven {
				disk.check(t, "preflight", outcome{code: 1, text: unproven.text})
				disk.check(t, ensure+overrideIn(t, output), outcome{text: "overridden by --allow", writes: true})
			}
		})
	}
}

// TestDiskOriginOnSingleNode checks that a node without peers needs neither a leader nor a token.
func TestDiskOriginOnSingleNode(t *testing.T) {
	q := recordedQuorum{setting: "controller.quorum.voters=1@%s"}
	disk := q.mount(t, loadRecordedDir(t, "combined-1node/4.3.1/node1"), "127.0.0.1:1")
	disk.check(t, "format -t "+ownClusterID, outcome{code: 3, text: "kraftctl preflight"})
	disk.check(t, "preflight", outcome{code: 1, text: "-t CLUSTER_ID"})
	disk.check(t, "ensure -t "+ownClusterID, outcome{text: "Recreating meta.properties", writes: true})
}
