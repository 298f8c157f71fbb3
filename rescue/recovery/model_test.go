package recovery

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/testkit/crash"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/quorum"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
)

// model is a recovery of a quorum of controllers whose machines lose power, whose disks are full, and whose nodes anybody starts at any time. Its
// controllers elect and copy as Kafka's do: who wins is a matter of chance among those who can.
type model struct {
	t        *testing.T
	random   *rand.Rand
	plan     *Plan
	seed     string // the seed on the disk of the test
	machines []*machine
	leader   *machine
	epoch    int32
	// committed is the log up to which it must never go back.
	committed []byte
	trace     []string
}

// machine is a machine with one controller.
type machine struct {
	model *model
	id    int32
	disk  *crash.Disk
	conf  *config.Node
	runs  bool
	epoch int32
	// directory is the ID of its log directory. A new disk has another one, which has no vote.
	directory metadata.UUID
}

const modelLog = "/data/" + metalog.PartitionDir + "/00000000000000000000.log"

func (m *model) chance(percent int) bool { return m.random.IntN(100) < percent }

func (m *model) did(format string, args ...any) {
	m.trace = append(m.trace, fmt.Sprintf(format, args...))
}

func (m *model) fatalf(format string, args ...any) {
	m.t.Helper()
	m.t.Fatalf(format+"\n%s", append(args, strings.Join(m.trace, "\n"))...)
}

func newModel(t *testing.T, random *rand.Rand, static bool, voters, survivors int) *model {
	m := &model{t: t, random: random, seed: t.TempDir()}
	nodes := wholeCopies(voters, !static)
	var opts Options
	opts.Standalone, opts.Node = !static, -1
	for _, n := range nodes[survivors:] {
		opts.Dead = append(opts.Dead, n.id)
	}
	nodes[0].noop(1, 2) // what only the best copy has
	m.plan = planned(t, opts, nodes[:survivors]...)
	seed := made(t, m.plan)
	if err := os.CopyFS(m.seed, seed); err != nil {
		t.Fatal(err)
	}
	var list, servers []string
	for _, n := range nodes {
		list, servers = append(list, fmt.Sprintf("%d@c%d:9093", n.id, n.id)), append(servers, fmt.Sprintf("c%d:9093", n.id))
	}
	quorumKey := "controller.quorum.voters=" + strings.Join(list, ",")
	if !static {
		quorumKey = "controller.quorum.bootstrap.servers=" + strings.Join(servers, ",")
	}
	for i, n := range nodes {
		one := &machine{model: m, id: n.id, disk: crash.New(), directory: directoryOf(n.id)}
		text := fmt.Sprintf("process.roles=controller\nnode.id=%d\nlog.dirs=/data\ncontroller.listener.names=C\nlisteners=C://c%d:9093\nlistener.security.protocol.map=C:PLAINTEXT\n%s\n", n.id, n.id, quorumKey)
		verdict := config.Check([]byte(text), config.Options{File: fmt.Sprintf("c%d", n.id), Release: release.V4_0, Disk: one.disk})
		if verdict.Refusal != nil {
			t.Fatal(verdict.Refusal.Message)
		}
		one.conf = verdict.Node
		one.mkdir("/data")
		one.disk.Settle()
		if i < survivors {
			one.mkdir("/data/" + metalog.PartitionDir)
			n.open(t)
			for name, file := range n.files {
				one.write("/data/"+name, file.Data)
			}
		}
		m.machines = append(m.machines, one)
	}
	m.committed = nodes[0].log
	return m
}

func (c *machine) mkdir(name string) {
	if err := c.disk.Mkdir(name, 0o777); err != nil && !errors.Is(err, fs.ErrExist) {
		c.model.fatalf("%v", err)
	}
}

// write writes a file as Kafka's followers write their log: for good.
func (c *machine) write(name string, data []byte) {
	file, err := c.disk.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o666)
	if err == nil {
		_, err = file.Write(data)
	}
	if err != nil {
		c.model.fatalf("%v", err)
	}
	c.disk.Settle()
}

func (c *machine) log() []byte {
	data, _ := c.disk.ReadFile(modelLog) // there may be none
	return data
}

func (c *machine) metalog() *metalog.Log {
	log, err := metalog.OpenLog(fsx.Dir(c.disk, "/data"), metalog.PartitionDir, fmt.Sprintf("c%d", c.id))
	if err != nil {
		c.model.fatalf("%v", err)
	}
	return log
}

func (c *machine) logEnd() metalog.OffsetAndEpoch {
	if c.log() == nil {
		return metalog.OffsetAndEpoch{Epoch: -1}
	}
	logEnd, err := c.metalog().End()
	if err != nil {
		c.model.fatalf("%v", err)
	}
	return logEnd
}

// start starts Kafka, which needs a meta.properties, and a log directory that nobody else holds.
func (c *machine) start() {
	fault := c.disk.Fault
	defer func() { c.disk.Fault = fault }()
	c.disk.Fault = nil
	if _, err := c.disk.Stat("/data/" + metaprops.Name); err != nil || c.runs {
		return
	}
	if _, err := c.disk.LockNode("/data"); err != nil {
		c.model.did("node %d does not start: %v", c.id, err)
		return
	}
	c.mkdir("/data/" + metalog.PartitionDir)
	c.runs, c.epoch = true, max(c.logEnd().Epoch, 0)
	if data, err := c.disk.ReadFile("/data/" + metadataFolder + "quorum-state"); err == nil {
		if q, err := metalog.ParseQuorum(data); err == nil {
			c.epoch = max(c.epoch, q.LeaderEpoch)
		}
	}
	c.model.did("node %d starts with epoch %d, %v", c.id, c.epoch, c.logEnd())
}

// die kills the node and cuts the power of its machine.
func (c *machine) die() {
	if c.runs = false; c.model.leader == c {
		c.model.leader = nil
	}
	var states []*crash.Disk
	for state := range c.disk.States(8, c.model.random.Uint64()) {
		states = append(states, state)
	}
	c.disk = states[c.model.random.IntN(len(states))]
	c.conf.Disk = c.disk
	c.model.did("node %d loses power", c.id)
}

// voters are those that a node knows. One whose disk is gone is nobody, -1.
func (c *machine) voters() (ids []int32) {
	for _, v := range c.conf.Voters {
		ids = append(ids, v.ID)
	}
	if len(ids) > 0 || c.log() == nil {
		return ids
	}
	for id, v := range load(c.model.t, c.metalog()).Voters {
		if v.Directory != c.model.machines[id-1].directory {
			id = -1
		}
		ids = append(ids, id)
	}
	return ids
}

// elect lets one of the controllers lead that can win.
func (m *model) elect() {
	var winners []*machine
	epoch := m.epoch
	for _, c := range m.machines {
		votes, voters := 0, c.voters()
		for _, v := range m.machines {
			if v.runs && slices.Contains(voters, v.id) && c.logEnd().Compare(v.logEnd()) >= 0 {
				votes++
			}
		}
		if c.runs {
			epoch = max(epoch, c.epoch)
			if slices.Contains(voters, c.id) && votes > len(voters)/2 {
				winners = append(winners, c)
			}
		}
	}
	if len(winners) == 0 {
		return
	}
	m.leader, m.epoch = winners[m.random.IntN(len(winners))], epoch+1
	m.did("node %d leads epoch %d with %v", m.leader.id, m.epoch, m.leader.logEnd())
	if !bytes.HasPrefix(m.leader.log(), m.committed) {
		m.fatalf("COMMITTED RECORDS ARE LOST: node %d leads", m.leader.id)
	}
	m.append(&metadata.LeaderChangeMessage{LeaderId: m.leader.id})
}

// append lets the leader write a control record.
func (m *model) append(bodies ...metadata.Control) {
	n := &node{log: m.leader.log(), next: m.leader.logEnd().Offset}
	m.leader.write(modelLog, n.control(m.epoch, bodies...).log)
}

// copy lets the others copy from the leader, some of them only a part, and finds out what is committed.
func (m *model) copy() {
	if m.leader == nil {
		return
	}
	log, ends := m.leader.log(), []int{0}
	for b, err := range m.leader.metalog().Batches(0) {
		if err != nil {
			m.fatalf("%v", err)
		}
		ends = append(ends, int(b.Position)+len(b.Data))
	}
	for _, c := range m.machines {
		if c.runs && c != m.leader {
			have := c.log()
			at := slices.IndexFunc(ends, func(end int) bool { return end > len(have) || !bytes.Equal(log[:end], have[:end]) })
			if at < 0 {
				at = len(ends)
			}
			c.epoch = m.epoch
			c.write("/data/"+metadataFolder+"quorum-state", (&metalog.Quorum{DataVersion: 1, LeaderID: m.leader.id, LeaderEpoch: m.epoch, VotedID: -1}).Marshal())
			c.write(modelLog, log[:ends[at-1+m.random.IntN(len(ends)-at+1)]])
		}
	}
	voters := m.leader.voters()
	for _, end := range ends {
		have := 0
		for _, c := range m.machines {
			if c.runs && slices.Contains(voters, c.id) && len(c.log()) >= end {
				have++
			}
		}
		if have > len(voters)/2 && end > len(m.committed) {
			m.committed = log[:end]
		}
	}
}

// see is the cluster as its leader sees it.
func (m *model) see() (_ *Cluster, waiting bool) {
	if m.leader == nil {
		return nil, slices.ContainsFunc(m.machines, func(c *machine) bool { return c.runs && c.epoch >= m.plan.Seed.Epoch })
	}
	status, voters := &quorum.Status{LeaderID: m.leader.id, LeaderEpoch: m.epoch}, m.leader.voters()
	for _, c := range m.machines {
		row := quorum.Replica{ID: c.id, CaughtUpAgo: -1}
		if c.runs && bytes.Equal(c.log(), m.leader.log()) {
			row.CaughtUpAgo = 1
		}
		if slices.Contains(voters, c.id) {
			status.Voters = append(status.Voters, row)
		} else {
			status.Observers = append(status.Observers, row)
		}
	}
	cluster, err := m.plan.See(status, m.leader.metalog())
	if err != nil {
		m.fatalf("node %d leads, and: %v", m.leader.id, err)
	}
	return cluster, false
}

// typeOn is what somebody does who types the line on a machine, and what it asks for.
func (m *model) typeOn(c *machine) Task {
	for range 10 {
		here, err := m.plan.Look(c.conf, c.disk)
		if err != nil {
			m.fatalf("node %d: %v", c.id, err)
		}
		cluster, waiting := m.see()
		turn, err := m.plan.Turn(here, cluster, waiting)
		if err != nil {
			m.fatalf("node %d: %v", c.id, err)
		}
		m.did("node %d: %s: %v", c.id, turn.Task, turn.Next)
		if m.chance(10) {
			c.disk.Fault = &crash.Fault{Errno: syscall.ENOSPC, At: 1 + m.random.IntN(40), Stuck: m.chance(50)}
		}
		if m.chance(10) {
			left := m.random.IntN(40)
			c.disk.After = func(crash.Operation) { // somebody starts Kafka in the middle
				if left--; left == 0 {
					c.disk.After = nil
					c.start()
				}
			}
		}
		switch turn.Task {
		case PlaceSeed:
			err = m.plan.Place(context.Background(), here, m.seed)
		case SetAside:
			err = m.plan.PutAside(here)
		case Join:
			set := votersRecord(append(m.leader.voters(), c.id)...)
			for i := range set.Voters {
				set.Voters[i].VoterDirectoryId = m.machines[set.Voters[i].VoterId-1].directory
			}
			m.append(set)
		case Start:
			c.disk.Fault = nil
			if here.Disk == Blank {
				c.directory = directoryOf(c.id + 50)
				c.write("/data/"+metaprops.Name, newNode(c.id).files[metaprops.Name].Data)
			}
			c.start()
		case Stop:
			c.die()
		default:
			c.disk.Fault, c.disk.After = nil, nil
			return turn.Task
		}
		c.disk.Fault, c.disk.After = nil, nil
		if err != nil {
			m.did("node %d: %v", c.id, err)
		}
	}
	return Wait
}

// TestNoRecordIsLostInAnyOrder recovers hundreds of quorums, while machines lose power at any moment, disks are full, and people type in any order.
func TestNoRecordIsLostInAnyOrder(t *testing.T) {
	for i := range 200 {
		t.Run(fmt.Sprint(i), func(t *testing.T) {
			t.Parallel()
			random := rand.New(rand.NewPCG(uint64(i), 0)) //nolint:gosec // the same runs every time
			voters := 3 + 2*random.IntN(2)
			newModel(t, random, i%2 == 0, voters, 1+random.IntN(voters/2)).recover()
		})
	}
}

// recover types the line on any machine until everything is as before. Nodes fail and start at any moment, until step 60: from then on everybody
// does what he is asked for.
func (m *model) recover() {
	for step := range 400 {
		calm := step > 60
		if m.typeOn(m.machines[m.random.IntN(len(m.machines))]) == Finished && calm {
			return
		}
		if c, chance := m.machines[m.random.IntN(len(m.machines))], m.random.IntN(100); !calm && chance < 20 {
			c.die()
		} else if !calm && chance < 40 {
			c.start()
		}
		if m.leader == nil || !calm && m.chance(10) {
			m.leader = nil
			m.elect()
		}
		m.copy()
	}
	m.fatalf("it does not end")
}
