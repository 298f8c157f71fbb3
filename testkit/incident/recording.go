// Package incident holds the recordings of incidents on real Kafka, and judges what
// 'kraftctl inspect timeline' reports about them.
//
// 'make incidents' records. Judging needs no Kafka, so one recording serves any number of builds.
// The judge knows only what the producers experienced and what the recorder did to the
// cluster. It never reads the metadata log.
package incident

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// The entries of a recording's directory.
const (
	File     = "incident.json" // the [Recording], which is written last
	DisksDir = "disks"         // the copied disks, as nID/DISK
)

// DisksMark stands for the path of [DisksDir] in [Node.Config].
const DisksMark = "@DISKS@"

// A Recording is what happened to one cluster. All times are in Unix milliseconds.
type Recording struct {
	Dir string `json:"-"` // the absolute path of the recording's directory

	Seed        int    `json:"seed"`
	Version     string `json:"version"`
	Description string `json:"description"`

	// Start is a time at which every producer had succeeded, before the first fault.
	Start int64 `json:"start"`

	Nodes      []Node      `json:"nodes"`
	Faults     []Fault     `json:"faults"`
	Partitions []Partition `json:"partitions"`
}

// A Node is a server whose disks were copied.
type Node struct {
	ID     int    `json:"id"`
	Roles  string `json:"roles"`
	Config string `json:"config"` // the content of server.properties

	// Disks are relative to [DisksDir]. The first has the metadata log. A failed disk was copied as
	// a regular file, and its content as DISK.failed.
	Disks    []string `json:"disks"`
	CopiedAt int64    `json:"copiedAt"` // when the copy began

	// IsUp is false if the node was stopped or frozen during the copy.
	IsUp bool `json:"up"`
}

// A FaultKind is something that the recorder does to a cluster.
type FaultKind string

// The kinds of faults.
const (
	Kill            FaultKind = "kill"
	Freeze          FaultKind = "frozen process"
	KillAndRestart  FaultKind = "kill with an immediate restart"
	ControlledStop  FaultKind = "controlled stop"
	RollingRestart  FaultKind = "rolling restart"
	FailedDirectory FaultKind = "failed directory"
	LostDisk        FaultKind = "disk lost at a restart"
	LostMajority    FaultKind = "quorum without a majority"
	UncleanElection FaultKind = "unclean election"
	Reassignment    FaultKind = "reassignment"
	ClusterStop     FaultKind = "stop of the whole cluster"
	PowerFailure    FaultKind = "power failure"
	SlowFollower    FaultKind = "slow follower"
	BrokenLink      FaultKind = "broken link" // between two brokers, or between one and all others
	LateCrash       FaultKind = "crash late in a gap of the quorum"
)

// A Fault lasts from before its first action until after its repair has begun.
type Fault struct {
	Kind  FaultKind `json:"kind"`
	Nodes []int     `json:"nodes"`
	Start int64     `json:"start"`
	End   int64     `json:"end"`

	// IsPresent is true if the fault had not been repaired when the disks were copied.
	IsPresent bool `json:"present"`
}

// A Partition has the ledger of one producer, which writes with acks=all and never retries a record.
type Partition struct {
	Topic    string `json:"topic"`
	Index    int32  `json:"partition"`
	Replicas int    `json:"replicas"`
	MinISR   int    `json:"minIsr"` // as configured

	Acks []Ack `json:"acks"` // in order of time; they continue after the copy

	// Readable has the [Ack.Value] of each record that a consumer read after all faults were repaired.
	Readable []int `json:"readable"`
}

// An Ack is a write that succeeded.
type Ack struct {
	Value  int   `json:"v"` // the record's value is "TOPIC-PARTITION:VALUE;"
	Offset int64 `json:"o"`
	Time   int64 `json:"t"` // when the acknowledgment arrived
}

// Name returns a name such as "orders-0".
func (p *Partition) Name() string { return fmt.Sprintf("%s-%d", p.Topic, p.Index) }

// Load reads the recording in dir.
func Load(dir string) (*Recording, error) {
	data, err := os.ReadFile(filepath.Join(dir, File))
	if err != nil {
		return nil, err
	}
	r := new(Recording)
	if r.Dir, err = filepath.Abs(dir); err != nil {
		return nil, err
	}
	return r, json.Unmarshal(data, r)
}

// Save writes [File] into r.Dir.
func (r *Recording) Save() error {
	data, err := json.Marshal(r)
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(r.Dir, File), append(data, '\n'), 0o644)
}

// topics returns the partitions of each topic.
func (r *Recording) topics() [][]Partition {
	return sliceutil.GroupBy(r.Partitions, func(p Partition) string { return p.Topic })
}

// setting returns the value of a numeric key that all nodes set.
func (r *Recording) setting(key string) int64 {
	_, rest, _ := strings.Cut(r.Nodes[0].Config, "\n"+key+"=")
	value, _, _ := strings.Cut(rest, "\n")
	number, _ := strconv.ParseInt(value, 10, 64) // without the key, the judge excuses no pause
	return number
}

// DiskPath returns the path of the copy of one of [Node.Disks].
func (r *Recording) DiskPath(disk string) string { return filepath.Join(r.Dir, DisksDir, disk) }

// WriteConfig writes the server.properties of a node into dir, and returns its path. The file
// refers to the disks below the directory disks, which is normally r.DiskPath("").
func (n *Node) WriteConfig(dir, disks string) (string, error) {
	path := filepath.Join(dir, fmt.Sprintf("n%d.properties", n.ID))
	content := strings.ReplaceAll(n.Config, DisksMark, filepath.ToSlash(disks))
	return path, os.WriteFile(path, []byte(content), 0o644)
}

// HasRole reports whether process.roles includes role.
func (n *Node) HasRole(role string) bool { return slices.Contains(strings.Split(n.Roles, ","), role) }
