//go:build linux

package evidence

import (
	"cmp"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/sampling"
	"github.com/kraftctl/kraftctl/testkit/simulate"
	"github.com/kraftctl/kraftctl/testkit/simulate/live"
)

// A view is a command line, and the situation in which it runs.
type view struct {
	name    string
	command string // see [world.expand] for its variables
	faults  []fault

	// interval keeps "make test" fast: it tries one in so many of the basic failures; see [failuresOf].
	interval int

	hasFirewall bool    // connections to the controllers time out
	refusing    []int32 // connections to these nodes are refused
	isDown      bool    // no node is running
	stopped     int32   // this node is not running
	isRecovered bool    // the cluster has started from $seed

	// editNetwork, unless it is nil, changes the network or its servers before the command runs.
	editNetwork func(*simulate.Network)
}

// A fault must keep a command from passing.
type fault struct {
	name string

	// symptom is a regular expression for the output of a command that has all evidence.
	symptom string

	// focus is a regular expression for the operations that are not subject to [view.interval].
	focus string

	// isRemainingWork lets recover verify exit with 0, provided that it reports the symptom.
	isRemainingWork bool

	beforeRecovery func(*world)
	inject         func(*live.Cluster)
	damage         func(*world)
}

var (
	offsetsTopicImpossible = fault{
		name:    "offsets topic cannot be created",
		symptom: "offsets.topic.replication.factor",
		inject:  func(c *live.Cluster) { c.Settings["offsets.topic.replication.factor"] = "5" },
	}
	brokerFrozen = fault{
		name:    "frozen broker",
		symptom: "(broker|node) 5",
		inject:  func(c *live.Cluster) { c.Freeze(5) },
	}
	brokerHung = fault{
		name:    "hung broker",
		symptom: "(broker|node) 5",
		inject:  func(c *live.Cluster) { c.Hung = []int32{5} },
	}
	brokerStopped = fault{
		name:    "stopped broker",
		symptom: "(broker|node) 5",
		inject:  func(c *live.Cluster) { c.Stop(5) },
	}
	partitionOffline = fault{
		name:    "offline partition",
		symptom: "offline|no leader",
		inject:  func(c *live.Cluster) { c.SetISR() },
	}
	replicaBehind = fault{
		name:    "replica out of sync",
		symptom: "under-replicated|in sync|out of sync",
		inject:  func(c *live.Cluster) { c.SetISR(5, 6) },
	}
	controllerStopped = fault{
		name:    "stopped controller",
		symptom: "(controller|node|voter) 3",
		inject:  func(c *live.Cluster) { c.Stop(3) },
	}
	quorumStalled = fault{
		name:    "stalled quorum",
		symptom: "quorum|voters",
		inject: func(c *live.Cluster) {
			c.Stop(2)
			c.Stop(3)
		},
	}
	leaderHung = fault{
		name:    "hung active controller",
		symptom: "quorum|controller|19611",
		inject:  func(c *live.Cluster) { c.Hung = []int32{1} },
	}
	directoryOffline = fault{
		name:    "offline log directory",
		symptom: "log director",
		focus:   "DescribeLogDirs node 5",
		inject:  func(c *live.Cluster) { c.HasOfflineDirectory = []int32{5} },
	}
	transactionHangs = fault{
		name:            "hanging transaction",
		symptom:         "hanging",
		focus:           "(ListOffsets|Producers|Transactions) node 5",
		isRemainingWork: true,
		inject:          func(c *live.Cluster) { c.HasHangingTransaction = true },
	}
	groupAhead = fault{
		name:            "consumer group beyond the end",
		symptom:         "billing",
		focus:           "(ListGroups|OffsetFetch) node 4",
		isRemainingWork: true,
		inject: func(c *live.Cluster) {
			c.CreateTopic("__consumer_offsets", 1)
			c.HasGroupAhead = true
		},

		// recover verify queries the groups only if the plan reports lost records.
		beforeRecovery: func(w *world) {
			for _, id := range live.Brokers {
				w.editFile(id, filepath.Join("orders-2", metalog.SegmentName(0)), func([]byte) []byte { return nil })
			}
		},
	}
	recordsLost = fault{
		name:    "lost topic records",
		symptom: "RECORDS WERE LOST",
		focus:   "ListOffsets node 5",
		inject:  func(c *live.Cluster) { c.HasLostRecords = true },
	}
)

// The faults in files. They concern broker 5, unless their names mention the controllers.
var (
	otherClusterID = fault{
		name:    "other cluster ID",
		symptom: "cluster ID",
		focus:   `open node5(/meta.properties)? #1$`,
		damage:  func(w *world) { w.replaceInFile(5, "meta.properties", live.ClusterID, otherID) },
	}
	segmentCorrupt = fault{
		name:    "controllers have a corrupt segment",
		symptom: "corrupt|CRC",
		damage: func(w *world) {
			segment := filepath.Join(metalog.PartitionDir, metalog.SegmentName(0))
			for _, id := range live.Controllers {
				w.editFile(id, segment, func(data []byte) []byte {
					data[len(data)/2] ^= 0xff
					return data
				})
			}
		},
	}
	snapshotCorrupt = fault{
		name:    "corrupt metadata snapshot",
		symptom: "checkpoint",
		damage: func(w *world) {
			const endOffset, epoch = 10, 1
			path := filepath.Join(live.LogDir(w.root, 5), metalog.PartitionDir, metalog.SnapshotName(endOffset, epoch))
			w.check(os.WriteFile(path, make([]byte, 100), 0o600))
		},
	}
	lastReplicaLost = fault{
		name:    "last in-sync replica lost",
		symptom: "orders-1",
		focus:   `open node1/meta.properties`,
		inject: func(c *live.Cluster) {
			c.SetISR(5)
			c.SetISR()
		},
		damage: func(w *world) { w.check(os.RemoveAll(filepath.Join(live.LogDir(w.root, 5), "orders-1"))) },
	}
	metadataLost = fault{
		name:    "controllers lost their metadata",
		symptom: "metadata",
		damage: func(w *world) {
			for _, id := range live.Controllers {
				w.check(os.RemoveAll(filepath.Join(live.LogDir(w.root, id), metalog.PartitionDir)))
			}
		},
	}
	otherTopicID = fault{
		name:    "replica will become stray",
		symptom: "stray",
		damage: func(w *world) {
			w.editFile(5, "orders-1/partition.metadata", func([]byte) []byte {
				return []byte("version: 0\ntopic_id: " + otherID)
			})
		},
	}
	checkpointCorrupt = fault{
		name:    "corrupt leader epoch checkpoint",
		symptom: "leader-epoch-checkpoint",
		damage: func(w *world) {
			w.editFile(5, "orders-1/leader-epoch-checkpoint", func([]byte) []byte { return []byte("0\n2\n0 0\n") })
		},
	}
	configInvalid = fault{
		name:    "invalid configuration file",
		symptom: "num.io.threads",
		focus:   "node5.properties",
		damage: func(w *world) {
			w.editFile(5, "../node5.properties", func(data []byte) []byte {
				return append(data, "num.io.threads=0"...)
			})
		},
	}
	replicaStray = fault{
		name:    "stray replica",
		symptom: "stray",
		focus:   "open node5(/meta.properties)? #[12]$|Fetch node 1 #2",
		damage: func(w *world) {
			dir := live.LogDir(w.root, 5)
			stray := filepath.Join(dir, "orders-1."+strings.Repeat("0", 32)+"-stray")
			w.check(os.CopyFS(stray, os.DirFS(filepath.Join(dir, "orders-1"))))
		},
	}
)

const otherID = "4L6g3nShT-eMCtK--X86sw"

var (
	clusterFaults = []fault{
		offsetsTopicImpossible, brokerFrozen, brokerHung, brokerStopped,
		partitionOffline, replicaBehind, controllerStopped, quorumStalled, leaderHung,
	}

	// status queries neither the transactions nor the disks.
	doctorFaults = append([]fault{transactionHangs, directoryOffline}, clusterFaults...)

	brokerDiskFaults = []fault{otherClusterID, lastReplicaLost, otherTopicID, checkpointCorrupt}
	diskFaults       = append([]fault{metadataLost, segmentCorrupt, snapshotCorrupt}, brokerDiskFaults...)
)

var views = []view{
	{
		name:     "status of a controller",
		command:  "status $address1",
		faults:   clusterFaults,
		interval: 7,
	},
	{
		name:        "status of a standby controller with metadata.version 3.6",
		command:     "status $address2",
		editNetwork: useMetadataVersion36,
		faults:      []fault{partitionOffline, controllerStopped, leaderHung},
		interval:    3,
	},
	{
		name:     "status of a broker",
		command:  "status $address4",
		faults:   clusterFaults,
		interval: 7,
	},
	{
		name:        "status behind a firewall",
		command:     "status $address4",
		hasFirewall: true,
		faults:      clusterFaults,
		interval:    7,
	},
	{
		name:     "doctor of a controller",
		command:  "doctor $address1",
		faults:   doctorFaults,
		interval: 11,
	},
	{
		name:     "doctor of a broker",
		command:  "doctor $address4",
		faults:   doctorFaults,
		interval: 11,
	},
	{
		name:        "doctor behind a firewall",
		command:     "doctor $address4",
		hasFirewall: true,
		faults:      doctorFaults,
		interval:    11,
	},
	{
		name:     "doctor of a running node",
		command:  "doctor $config5 --verbose",
		faults:   append([]fault{configInvalid, replicaStray}, doctorFaults...),
		interval: 23,
	},
	{
		name:     "doctor of disks",
		command:  "doctor $dir1 $dir2 $dir3 $dir5 --verbose",
		isDown:   true,
		faults:   diskFaults,
		interval: 61,
	},
	{
		name:     "preflight of one broker",
		command:  "preflight $config5",
		stopped:  5,
		faults:   append([]fault{configInvalid}, brokerDiskFaults...),
		interval: 5,
	},
	{
		name:     "preflight of disks",
		command:  "preflight $dir1 $dir2 $dir3 $dir5",
		isDown:   true,
		faults:   diskFaults,
		interval: 61,
	},
	{
		name:     "preflight of a cluster",
		command:  "preflight $config1 $config2 $config3 $config5",
		isDown:   true,
		faults:   diskFaults,
		interval: 61,
	},
	{
		name:        "recover verify",
		command:     "recover verify $seed $config1 $config2 $config3 $config4 $config5 $config6",
		isRecovered: true,
		faults:      append([]fault{recordsLost, groupAhead, replicaStray}, doctorFaults...),
		interval:    211,
	},
}

// complete is the best verdict of recover verify.
const complete = "The recovery is complete"

// passes reports whether a command has given a good verdict.
func (w *world) passes(got result) bool {
	if w.view.isRecovered && w.fault.isRemainingWork && w.showsSymptom(got) {
		return strings.Contains(got.output, complete)
	}

	return got.code == cli.ExitOK
}

func (w *world) showsSymptom(got result) bool {
	return regexp.MustCompile(w.fault.symptom).MatchString(got.output)
}

func TestHealthyClusterPasses(t *testing.T) {
	for _, v := range views {
		t.Run(v.name, func(t *testing.T) {
			w := newWorld(t, v, fault{})
			got := w.run(failure{})
			if !w.passes(got) || v.isRecovered && !strings.Contains(got.output, complete) {
				t.Errorf("%s exited with %d, want a good verdict:\n%s", v.command, got.code, got.output)
			}
		})
	}
}

func TestLessEvidenceNeverPasses(t *testing.T) {
	for _, v := range views {
		for _, f := range v.faults {
			t.Run(v.name+"/"+f.name, func(t *testing.T) {
				t.Parallel()
				newWorld(t, v, f).failEachOperation()
			})
		}
	}
}

// failEachOperation runs the command with all evidence, and then with each failure.
func (w *world) failEachOperation() {
	full := w.run(failure{})
	if w.passes(full) || !w.showsSymptom(full) {
		w.t.Fatalf("with all evidence, %s exited with %d, want a bad verdict that matches %q:\n%s",
			w.view.command, full.code, w.fault.symptom, full.output)
	}

	var passed []string
	var firstOutput string
	for _, f := range w.selectFailures(full.operations) {
		if got := w.run(f); w.passes(got) {
			passed = append(passed, f.String())
			firstOutput = cmp.Or(firstOutput, got.output)
		}
	}
	if len(passed) > 0 {
		w.t.Errorf("%s passed, want a bad or unknown verdict, when:\n%s\nThe first output is:\n%s",
			w.view.command, strings.Join(passed, "\n"), firstOutput)
	}
}

// selectFailures returns the failures to try. "make conformance-all" tries all of them.
func (w *world) selectFailures(operations []operation) []failure {
	const otherInterval = 31 // a prime, so that the sample has every extent and fate

	// The files do not show a fault of the running cluster.
	if w.fault.damage == nil {
		operations = sliceutil.Reject(operations, func(op operation) bool { return op.isOnFile })
	}
	basic, others := failuresOf(operations)

	// Each fault gets another sample.
	shift := slices.IndexFunc(w.view.faults, func(f fault) bool { return f.name == w.fault.name })
	focus := regexp.MustCompile(w.fault.focus)
	var selected []failure
	for i, f := range basic {
		if sampling.Includes(i+shift, w.view.interval) || w.fault.focus != "" && focus.MatchString(f.first.String()) {
			selected = append(selected, f)
		}
	}
	for i, f := range others {
		if sampling.Includes(i+shift+1, w.view.interval*otherInterval) {
			selected = append(selected, f)
		}
	}
	return selected
}
