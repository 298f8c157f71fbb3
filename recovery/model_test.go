package recovery

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
	"github.com/kraftctl/kraftctl/testkit/crash"
)

// model simulates the recovery of a quorum while machines lose power, disks fill up and
// nodes are started at arbitrary times. Its controllers elect a leader and replicate the
// log as Kafka does, with a random winner among the eligible candidates.
type model struct {
	t           *testing.T
	random      *rand.Rand
	plan        *Plan
	seed        fs.FS // the recovered metadata log
	receipts    Receipts
	controllers []*controller // controllers[i] has node ID i+1
	leader      *controller   // nil while there is no leader
	epoch       int32         // the epoch of the latest election
	// committed is the committed part of the log, which every leader must have.
	committed []byte
	// trace lists the events so far, for failure messages.
	trace []string
}

// controller is a simulated KRaft controller and its disk.
type controller struct {
	model   *model
	id      int32
	disk    *crash.Disk
	conf    *config.Node
	running bool
	epoch   int32 // the highest epoch that the node has seen
	// isHeldBack is true for a lost node that has returned with its old disk, until apply lets it start.
	// Nothing can keep such nodes from forming the old quorum.
	isHeldBack bool
}

// modelLog is the path of the only segment of each machine.
const modelLog = "/data/" + metalog.PartitionDir + "/00000000000000000000.log"

// chance returns true with the given probability.
func (m *model) chance(percent int) bool { return m.random.IntN(100) < percent }

// logf adds an event to the trace.
func (m *model) logf(format string, args ...any) {
	m.trace = append(m.trace, fmt.Sprintf(format, args...))
}

// fatalf fails the test and prints the trace.
func (m *model) fatalf(format string, args ...any) {
	m.t.Helper()
	m.t.Fatalf(format+"\n%s", append(args, strings.Join(m.trace, "\n"))...)
}

// newModel returns a quorum of the given size that has lost the disks of all but the
// first survivors nodes, together with its recovery plan.
func newModel(t *testing.T, random *rand.Rand, static bool, voters, survivors int) *model {
	m := &model{t: t, random: random}
	nodes := identicalVoters(voters, !static)
	opts := Options{Node: defaultSeedNode}
	for _, n := range nodes[survivors:] {
		opts.Dead = append(opts.Dead, n.id)
	}

	nodes[0].addNoOps(1, 2) // records that only the best copy has
	m.plan = mustPlan(t, opts, nodes[:survivors]...)
	m.seed = seedFiles(t, m.plan)

	setting := quorumSetting(nodes, static)
	for i, n := range nodes {
		c := m.newController(n.id, setting)
		c.isHeldBack = i >= survivors && m.chance(30)
		if i < survivors || c.isHeldBack {
			c.mkdir("/data/" + metalog.PartitionDir)
			n.open(t) // adds the segment to n.files
			for name, file := range n.files {
				c.write("/data/"+name, file.Data)
			}
		}
		m.controllers = append(m.controllers, c)
	}
	m.committed = nodes[0].log
	return m
}

// quorumSetting returns the configuration line with which controllers find each other.
func quorumSetting(nodes []*node, static bool) string {
	var voters, servers []string
	for _, n := range nodes {
		voters = append(voters, fmt.Sprintf("%d@c%d:9093", n.id, n.id))
		servers = append(servers, fmt.Sprintf("c%d:9093", n.id))
	}
	if static {
		return "controller.quorum.voters=" + strings.Join(voters, ",")
	}
	return "controller.quorum.bootstrap.servers=" + strings.Join(servers, ",")
}

// newController returns a stopped controller with an empty log directory. setting is a result
// of quorumSetting.
func (m *model) newController(id int32, setting string) *controller {
	disk := crash.New()
	text := fmt.Sprintf("process.roles=controller\nnode.id=%d\nlog.dirs=/data\ncontroller.listener.names=C\n"+
		"listeners=C://c%d:9093\nlistener.security.protocol.map=C:PLAINTEXT\n%s\n", id, id, setting)
	verdict := config.Check([]byte(text),
		config.Options{File: fmt.Sprintf("c%d", id), Release: release.V4_0, Disk: disk})
	if verdict.Refusal != nil {
		m.t.Fatal(verdict.Refusal.Message)
	}

	c := &controller{model: m, id: id, disk: disk, conf: verdict.Node}
	c.mkdir("/data")
	disk.Settle()
	return c
}

// mkdir creates a directory unless it exists.
func (c *controller) mkdir(name string) {
	if err := c.disk.Mkdir(name, 0o777); err != nil && !errors.Is(err, fs.ErrExist) {
		c.model.fatalf("%v", err)
	}
}

// write writes a file durably, as a Kafka follower writes its log.
func (c *controller) write(name string, data []byte) {
	file, err := c.disk.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o666)
	if err == nil {
		_, err = file.Write(data)
	}
	if err != nil {
		c.model.fatalf("%v", err)
	}

	c.disk.Settle()
}

// log returns the content of the only segment, or nil if it does not exist.
func (c *controller) log() []byte {
	data, _ := c.disk.ReadFile(modelLog) // a missing segment is an empty log
	return data
}

// openLog opens the metadata log on the disk.
func (c *controller) openLog() *metalog.Log {
	log, err := metalog.OpenLog(fsx.Dir(c.disk, "/data"), metalog.PartitionDir, fmt.Sprintf("c%d", c.id))
	if err != nil {
		c.model.fatalf("%v", err)
	}
	return log
}

// logEnd returns the end of the log. The epoch is -1 if there is no log.
func (c *controller) logEnd() metalog.OffsetAndEpoch {
	if c.log() == nil {
		return metalog.OffsetAndEpoch{Epoch: -1}
	}

	logEnd, err := c.openLog().End()
	if err != nil {
		c.model.fatalf("%v", err)
	}
	return logEnd
}

// start starts Kafka, unless meta.properties is missing or the log directory is locked.
func (c *controller) start() {
	// Injected faults apply only to kraftctl, not to Kafka.
	fault := c.disk.Fault
	defer func() { c.disk.Fault = fault }()
	c.disk.Fault = nil

	if _, err := c.disk.Stat("/data/" + metaprops.Name); err != nil {
		return
	}
	if c.running || c.isHeldBack {
		return
	}
	if _, err := c.disk.LockNode("/data"); err != nil {
		c.model.logf("node %d does not start: %v", c.id, err)
		return
	}

	c.mkdir("/data/" + metalog.PartitionDir)
	c.running = true
	c.epoch = max(c.logEnd().Epoch, 0)
	if data, err := c.disk.ReadFile("/data/" + metadataFolder + "quorum-state"); err == nil {
		if q, err := metalog.ParseQuorum(data); err == nil {
			c.epoch = max(c.epoch, q.LeaderEpoch)
		}
	}

	c.model.logf("node %d starts with epoch %d, %v", c.id, c.epoch, c.logEnd())
}

// losePower kills the node, and replaces its disk with a random state that a power
// failure could leave.
func (c *controller) losePower() {
	c.running = false
	if c.model.leader == c {
		c.model.leader = nil
	}

	const sampleCount = 8
	var states []*crash.Disk
	for state := range c.disk.States(sampleCount, c.model.random.Uint64()) {
		states = append(states, state)
	}
	c.disk = states[c.model.random.IntN(len(states))]
	c.conf.Disk = c.disk
	c.model.logf("node %d loses power", c.id)
}

// voters returns the voter set according to this node: the configured one, or else the one
// in its log. A voter whose disk was replaced cannot vote, so it is listed as noNode.
func (c *controller) voters() (ids []int32) {
	for _, v := range c.conf.Voters {
		ids = append(ids, v.ID)
	}
	if len(ids) > 0 || c.log() == nil {
		return ids
	}

	for id, v := range loadImage(c.model.t, c.openLog()).Voters {
		dir := LoadDirectories(c.model.controllers[id-1].disk, "/data")[0]
		if v.Directory.String() != dir.Properties.Directory() {
			id = noNode
		}
		ids = append(ids, id)
	}
	return ids
}

// elect chooses a random leader among the controllers that can win an election, and fails
// the test if that leader lacks committed records.
func (m *model) elect() {
	var winners []*controller
	epoch := m.epoch
	for _, c := range m.controllers {
		if !c.running {
			continue
		}
		epoch = max(epoch, c.epoch)
		if m.canWinElection(c) {
			winners = append(winners, c)
		}
	}
	if len(winners) == 0 {
		return
	}

	m.leader = winners[m.random.IntN(len(winners))]
	m.epoch = epoch + 1
	m.logf("node %d leads epoch %d with %v", m.leader.id, m.epoch, m.leader.logEnd())
	if !bytes.HasPrefix(m.leader.log(), m.committed) {
		m.fatalf("node %d was elected leader although it lacks committed records", m.leader.id)
	}

	m.appendControl(&metadata.LeaderChangeMessage{LeaderId: m.leader.id})
}

// canWinElection reports whether candidate is a voter that would get a majority. A running
// voter grants its vote unless its own log is more recent.
func (m *model) canWinElection(candidate *controller) bool {
	voters := candidate.voters()
	votes := 0
	for _, voter := range m.runningVoters(voters) {
		if candidate.logEnd().Compare(voter.logEnd()) >= 0 {
			votes++
		}
	}
	return slices.Contains(voters, candidate.id) && votes > len(voters)/2
}

// runningVoters returns the running controllers whose IDs are in voters.
func (m *model) runningVoters(voters []int32) []*controller {
	var running []*controller
	for _, c := range m.controllers {
		if c.running && slices.Contains(voters, c.id) {
			running = append(running, c)
		}
	}
	return running
}

// appendControl appends control records to the log of the leader.
func (m *model) appendControl(bodies ...metadata.Control) {
	n := &node{log: m.leader.log(), next: m.leader.logEnd().Offset}
	m.leader.write(modelLog, n.control(m.epoch, bodies...).log)
}

// replicate lets each running follower fetch a random amount of the leader's log, and
// advances m.committed.
func (m *model) replicate() {
	if m.leader == nil {
		return
	}

	log := m.leader.log()
	ends := []int{0} // the byte positions of the batch boundaries
	for b, err := range m.leader.openLog().Batches(0) {
		if err != nil {
			m.fatalf("%v", err)
		}

		ends = append(ends, int(b.Position)+len(b.Data))
	}
	for _, c := range m.controllers {
		if c.running && c != m.leader {
			m.fetch(c, log, ends)
		}
	}

	// A prefix of the log is committed once a majority of the voters has it.
	voters := m.leader.voters()
	for _, end := range ends {
		replicaCount := 0
		for _, voter := range m.runningVoters(voters) {
			if len(voter.log()) >= end {
				replicaCount++
			}
		}
		if replicaCount > len(voters)/2 && end > len(m.committed) {
			m.committed = log[:end]
		}
	}
}

// fetch lets a follower drop the batches that differ from leaderLog, and then append a random
// number of the batches that it lacks. ends are the batch boundaries of leaderLog.
func (m *model) fetch(follower *controller, leaderLog []byte, ends []int) {
	followerLog := follower.log()
	firstMissing := slices.IndexFunc(ends, func(end int) bool {
		return end > len(followerLog) || !bytes.Equal(leaderLog[:end], followerLog[:end])
	})
	if firstMissing < 0 {
		firstMissing = len(ends)
	}
	lastShared := firstMissing - 1 // never negative, because ends starts with 0
	possibleEnds := ends[lastShared:]
	newEnd := possibleEnds[m.random.IntN(len(possibleEnds))]

	follower.epoch = m.epoch
	state := metalog.Quorum{DataVersion: 1, LeaderID: m.leader.id, LeaderEpoch: m.epoch, VotedID: noNode}
	follower.write("/data/"+metadataFolder+"quorum-state", state.Marshal())
	follower.write(modelLog, leaderLog[:newEnd])
}

// examine returns what 'recover apply' would see of the given controllers and of the quorum.
func (m *model) examine(controllers []*controller) *Situation {
	s := &Situation{Receipts: m.receipts}
	if m.leader != nil {
		cluster, err := m.plan.ReadCluster(&quorum.Status{LeaderID: m.leader.id}, m.leader.openLog())
		if err != nil {
			m.fatalf("ReadCluster failed with leader %d: %v", m.leader.id, err)
		}
		s.Quorum = m.plan.Rollout().DescribeQuorum(cluster)
	}
	for _, c := range controllers {
		s.Nodes = append(s.Nodes, m.plan.Rollout().Examine(c.read()))
	}
	m.receipts.HadLeader = s.ProvesLeader()
	return s
}

func (c *controller) read() *Machine {
	machine, err := c.model.plan.Rollout().ReadMachine(c.conf, c.disk)
	if err != nil {
		c.model.fatalf("node %d: %v", c.id, err)
	}
	return machine
}

// apply simulates 'recover apply' on some controllers, and an operator who follows its instructions.
// It reports whether the run has succeeded.
func (m *model) apply(controllers []*controller, hasFaults bool) bool {
	s := m.examine(controllers)
	var done []NodeOutcome
	for i, c := range controllers {
		decision := m.plan.Rollout().Decide(s, &s.Nodes[i])
		m.logf("node %d: %v", c.id, decision)
		if decision.Action == Refuse {
			m.followRefusal(c, decision.Reason)
			return false
		}
		done = append(done, NodeOutcome{ID: c.id, Action: decision.Action})
	}

	for _, phase := range []func(*controller, *Machine, Action) error{m.stage, m.commit} {
		for i, c := range controllers {
			if hasFaults {
				m.disrupt()
				m.advance()
			}
			machine := c.read()
			if hasFaults {
				m.injectFaults(c)
			}
			err := errors.New("the node has changed")
			if s.Nodes[i].Describes(machine) {
				err = phase(c, machine, done[i].Action)
			}
			c.disk.Fault = nil
			c.disk.After = nil
			if err != nil {
				m.logf("node %d: %v", c.id, err)
				return false
			}
		}
	}

	for _, step := range m.plan.Rollout().Conclude(s, done, Access{}).NextSteps.Steps() {
		for _, id := range step.Action.NodeIDs {
			m.controllers[id-1].isHeldBack = false
			m.controllers[id-1].start()
		}
	}
	return true
}

// followRefusal does what the hint of a refusal says.
func (m *model) followRefusal(c *controller, reason Reason) {
	switch reason {
	case StillRunning:
		c.losePower()
	case SeedOutdated:
		for _, other := range m.controllers {
			if machine := other.read(); machine.Disk == Recovered || machine.HasSeenLeader {
				other.isHeldBack = false
				other.start()
			}
		}
	default:
		m.fatalf("node %d was refused: %s", c.id, reason)
	}
}

func (m *model) stage(c *controller, machine *Machine, action Action) error {
	if action != Install {
		return nil
	}
	open := func(path string) (io.ReadCloser, error) { return m.seed.Open(path) }
	return m.plan.Rollout().Stage(m.t.Context(), machine, open, rand.NewChaCha8([32]byte{byte(c.id)}))
}

func (m *model) commit(c *controller, machine *Machine, action Action) error {
	switch {
	case action == Install:
		err := m.plan.Rollout().Commit(m.t.Context(), machine)
		if err == nil {
			m.receipts.Installed = union(m.receipts.Installed, []int32{c.id})
		}
		return err
	case action == Join && machine.Disk != NoLog:
		return m.plan.Rollout().PrepareToJoin(machine)
	case action == Join && machine.DirectoryID == "":
		return m.plan.Rollout().FormatDataDirectory(
			m.t.Context(),
			c.disk,
			c.id,
			"/data",
			rand.NewChaCha8([32]byte{byte(c.id)}),
		)
	default:
		return nil
	}
}

// injectFaults sometimes makes the disk fill up, or Kafka start, in the middle of the next
// task on c.
func (m *model) injectFaults(c *controller) {
	const (
		maxOperations = 40 // the number of disk operations before a fault
		faultPercent  = 10 // the probability of each kind of fault
	)

	if m.chance(faultPercent) {
		c.disk.Fault = &crash.Fault{
			Errno:      syscall.ENOSPC,
			At:         1 + m.random.IntN(maxOperations),
			Persistent: m.chance(50),
		}
	}
	if m.chance(faultPercent) {
		remaining := m.random.IntN(maxOperations)
		c.disk.After = func(crash.Operation) {
			remaining--
			if remaining == 0 {
				c.disk.After = nil
				c.start()
			}
		}
	}
}

// TestNoRecordIsLostInAnyOrder simulates 100 recoveries with random failures and a random
// order of the operator's commands.
func TestNoRecordIsLostInAnyOrder(t *testing.T) {
	for i := range 100 {
		t.Run(fmt.Sprint(i), func(t *testing.T) {
			t.Parallel()
			random := rand.New(rand.NewPCG(uint64(i), 0)) //nolint:gosec // the runs must be reproducible
			voters := 3 + 2*random.IntN(2)                // 3 or 5
			static := i%2 == 0
			survivors := 1 + random.IntN(voters/2) // less than a majority
			newModel(t, random, static, voters, survivors).run()
		})
	}
}

// run applies the plan to random nodes, while nodes fail and start at random. After that, repeating
// the command for all nodes must finish the recovery.
func (m *model) run() {
	const (
		unstableRuns = 15
		maxRuns      = 100
	)
	for range unstableRuns {
		const hasFaults = true
		m.apply(sliceutil.Filter(m.controllers, func(*controller) bool { return m.chance(60) }), hasFaults)
		m.disrupt()
		m.advance()
	}

	isBehind := func(c *controller) bool { return m.leader == nil || !bytes.Equal(c.log(), m.leader.log()) }
	for range maxRuns {
		const hasFaults = false
		if m.apply(m.controllers, hasFaults) && !slices.ContainsFunc(m.controllers, isBehind) {
			m.checkSeedIsSpent()
			return
		}
		m.advance()
	}
	m.fatalf("the recovery did not finish")
}

// checkSeedIsSpent replaces a disk while the recovered cluster is down. The seed would let that node
// vote as if it had lost nothing.
func (m *model) checkSeedIsSpent() {
	m.leader = nil
	victim := m.randomController()
	victim.disk = crash.New()
	s := m.examine([]*controller{victim})
	if decision := m.plan.Rollout().Decide(s, &s.Nodes[0]); decision.Action != Refuse {
		m.fatalf("the decision for the new disk of node %d is %v, want a refusal", victim.id, decision)
	}
}

// advance lets the running controllers elect a leader and replicate.
func (m *model) advance() {
	if m.leader == nil {
		m.elect()
	}
	m.replicate()
}

// disrupt sometimes cuts the power of a random node or starts it out of turn, and sometimes
// deposes the leader.
func (m *model) disrupt() {
	const (
		powerLossPercent  = 20
		earlyStartPercent = 20
		leaderLossPercent = 10
	)

	victim := m.randomController()
	switch roll := m.random.IntN(100); {
	case roll < powerLossPercent:
		victim.losePower()
	case roll < powerLossPercent+earlyStartPercent:
		victim.start()
	}

	if m.leader != nil && m.chance(leaderLossPercent) {
		m.leader = nil // the leader loses its majority
	}
}

func (m *model) randomController() *controller {
	return m.controllers[m.random.IntN(len(m.controllers))]
}
