//go:build conformance

package conformance

import (
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// This file runs the servers and the kraftctl commands of a random disaster.

// The entries of a randomCluster's directory. The first five contain disks, as nID/DISK.
const (
	currentDisks   = "data"
	earlierImage   = "earlier"   // at a random point of the history
	crashImage     = "crash"     // at the end of the history
	struckImage    = "struck"    // after the destruction
	returningImage = "returning" // of the dead nodes that return

	historyBackup = "backup.tar.zst"
	operatorDir   = "operator" // the working directory of kraftctl
)

// What a server logs once it has the metadata that a leader has committed, and what a broker logs
// while it waits for that.
const (
	loadedMetadata = "finished catching up"
	awaitsMetadata = "Waiting for the controller to acknowledge that we are caught up"
)

const retentionCheckInterval = time.Second

// randomClusterSettings are added to the disasterSettings.
var randomClusterSettings = map[string]string{
	// Many servers must fit into one JVM.
	"metric.reporters":                       "",
	"auto.include.jmx.reporter":              "false",
	"metrics.jmx.exclude":                    ".*",
	"background.threads":                     "2",
	"group.coordinator.threads":              "1",
	"log.cleaner.dedupe.buffer.size":         "2000000",
	"log.index.size.max.bytes":               "65536",
	"offsets.load.buffer.size":               "100000",
	"transaction.state.log.load.buffer.size": "100000",

	// Failures are detected soon, but a pause of a few seconds is not mistaken for one.
	"broker.heartbeat.interval.ms":          "1000",
	"broker.session.timeout.ms":             "6000",
	"replica.lag.time.max.ms":               "10000",
	"controller.quorum.fetch.timeout.ms":    "4000",
	"controller.quorum.election.timeout.ms": "1500",
	"controller.quorum.request.timeout.ms":  "4000",
	"controller.quorum.retry.backoff.ms":    "200",

	// Periodic tasks run several times during a disaster.
	"log.retention.check.interval.ms":                             fmt.Sprint(retentionCheckInterval.Milliseconds()),
	"replica.high.watermark.checkpoint.interval.ms":               "5000",
	"transaction.abort.timed.out.transaction.cleanup.interval.ms": "2000",
}

// clusterTopology is the version and the shape of a randomCluster.
type clusterTopology struct {
	version      string
	voters       int
	brokers      int  // without the spare broker; 0 means every voter if combined, and otherwise three
	combined     bool // the first voters are also brokers
	dynamic      bool
	logDirs      int  // per broker
	metadataDisk bool // brokers have a separate metadata.log.dir
	spareBroker  bool // there is one more dedicated broker
	stopsCleanly bool // the history ends with a clean stop instead of a crash
}

// randomTopology rotates through the main properties, since a few dozen random draws would miss
// some combinations. Any 12 consecutive histories have every version, role layout and quorum kind.
func randomTopology(history int) clusterTopology {
	versions := []string{"3.9.2", "4.3.1", newestVersion}
	voters := []int{3, 3, 5, 3, 3}
	random := randomStream(history, topologyStream)
	return clusterTopology{
		version:      versions[history%len(versions)],
		voters:       voters[history%len(voters)],
		combined:     history%2 == 1,
		dynamic:      history%4 >= 2,
		logDirs:      1 + random.IntN(2),
		metadataDisk: happens(random, 30),
		stopsCleanly: endsWithCleanStop(history),
	}
}

func happens(random *rand.Rand, percent int) bool {
	return random.IntN(100) < percent
}

// roles returns process.roles for each node, in the order of the IDs. The voters come first.
func (s clusterTopology) roles() []string {
	brokers := cmp.Or(s.brokers, 3)
	combined := 0
	if s.combined {
		brokers = cmp.Or(s.brokers, s.voters)
		combined = min(brokers, s.voters)
	}
	if s.spareBroker {
		brokers++
	}
	return slices.Concat(
		slices.Repeat([]string{combinedRoles}, combined),
		slices.Repeat([]string{"controller"}, s.voters-combined),
		slices.Repeat([]string{"broker"}, brokers-combined),
	)
}

func (s clusterTopology) String() string {
	quorum := "static"
	if s.dynamic {
		quorum = "dynamic"
	}
	roles := "dedicated"
	if s.combined {
		roles = "combined"
	}
	text := fmt.Sprintf("%d %s voters, %s, log dirs: %d", s.voters, roles, quorum, s.logDirs)
	if s.metadataDisk {
		text += " + metadata"
	}
	if s.stopsCleanly {
		text += ", clean stop"
	}
	return text
}

// sharedHost is a JVM that runs the servers of several clusters.
type sharedHost struct {
	*jvmHost
	freezing sync.Mutex
}

func newSharedHost(t *testing.T, version string, jvmFlags ...string) *sharedHost {
	t.Helper()
	jvmFlags = append(jvmFlags, "-Xms1g", "-Xmx3g", "-XX:ReservedCodeCacheSize=200m", "-XX:MetaspaceSize=256m")
	return &sharedHost{jvmHost: newHost(t, fetchKafka(t, version), jvmFlags...)}
}

// whileFrozen calls action while no server can write. The files are then as kill -9 would leave them.
func (h *sharedHost) whileFrozen(t *testing.T, action func()) {
	t.Helper()
	h.freezing.Lock()
	defer h.freezing.Unlock()

	if err := h.proc.cmd.Process.Signal(syscall.SIGSTOP); err != nil {
		t.Fatal(err)
	}
	defer func() { _ = h.proc.cmd.Process.Signal(syscall.SIGCONT) }()
	time.Sleep(150 * time.Millisecond) // system calls that are in progress still complete
	action()
}

// randomCluster is the cluster of one history. Its disasters run one after the other.
type randomCluster struct {
	host  *sharedHost
	shape clusterTopology
	dir   string

	binary        string         // the kraftctl that is tested
	expectedFault *regexp.Regexp // nil unless the binary lacks a protection

	nodes, controllers, brokers []*node
	running                     map[int]bool // by node ID
	login                       []kgo.Opt    // empty unless the brokers require SASL

	// toleratesExits is true while dead nodes return, because a node exits when it meets another history.
	toleratesExits bool

	ledger        *clientLedger
	ledgerAtCrash *clientLedger // belongs to crashImage; nil until the history is complete
	sequence      int           // makes record values and names distinct

	result disasterResult // of the current disaster
}

// newRandomCluster writes the configuration files. It does not format or start the nodes.
func newRandomCluster(t *testing.T, host *sharedHost, shape clusterTopology) *randomCluster {
	t.Helper()
	c := &randomCluster{host: host, shape: shape, dir: t.TempDir(), running: map[int]bool{}, ledger: newClientLedger()}
	c.binary = kraftctl(t)
	for i, role := range shape.roles() {
		c.nodes = append(c.nodes, c.newNode(t, i+1, role))
	}
	c.controllers = sliceutil.Filter(c.nodes, (*node).isController)
	c.brokers = sliceutil.Filter(c.nodes, (*node).isBroker)

	allowAging(c.nodes...)
	c.writeConfigs(t)
	wipeDisk(t, c.path(operatorDir))
	return c
}

func (c *randomCluster) writeConfigs(t *testing.T) {
	t.Helper()
	if c.shape.dynamic {
		dynamicQuorum(t, c.nodes...)
	} else {
		staticQuorum(t, c.nodes...)
	}
}

func (c *randomCluster) format(t *testing.T) {
	t.Helper()
	for _, n := range c.nodes {
		if n.isController() && c.shape.dynamic {
			n.format(t, "--initial-controllers", initialControllers(c.controllers...))
		} else {
			n.format(t)
		}
	}
}

// bootstrap starts formatted nodes for the first time, and waits for them.
func (c *randomCluster) bootstrap(t *testing.T, nodes ...*node) {
	t.Helper()
	// On Kafka 4.4.0, a broker never registered after it had fetched the uncommitted records of the
	// first leader and truncated them again.
	c.launchUntil(t, loadedMetadata, sliceutil.Filter(nodes, (*node).isController)...)
	c.launch(t, sliceutil.Reject(nodes, c.isRunning)...)
	c.awaitStartup(t, nodes...)
}

func (c *randomCluster) newNode(t *testing.T, id int, roles string) *node {
	t.Helper()
	n := newDisasterNode(t, c.host.kafka, id, roles)
	for key, value := range randomClusterSettings {
		n.set(key, value)
	}
	n.set("listeners", strings.Replace(n.property("listeners"), ",SASL_PLAINTEXT://"+loopback(n.saslPort), "", 1))

	n.conf = c.path(n.name() + ".properties")
	n.logDir = c.path(currentDisks, n.name(), "disk")
	n.set("log.dirs", n.logDir)
	if n.isBroker() && c.shape.logDirs > 1 {
		n.set("log.dirs", n.logDir+","+secondDisk(n))
	}
	if n.isBroker() && c.shape.metadataDisk {
		n.set("metadata.log.dir", c.path(currentDisks, n.name(), "metadata"))
	}
	return n
}

func (n *node) name() string { return fmt.Sprint("n", n.id) }

func (n *node) dataDisks() []string { return strings.Split(n.property("log.dirs"), ",") }

func (n *node) metadataDisk() string { return cmp.Or(n.property("metadata.log.dir"), n.logDir) }

func (n *node) metadataLog() string { return filepath.Join(n.metadataDisk(), metalog.PartitionDir) }

func (n *node) allDisks() []string {
	return slices.Compact(append([]string{n.metadataDisk()}, n.dataDisks()...))
}

func (c *randomCluster) path(elements ...string) string {
	return filepath.Join(c.dir, filepath.Join(elements...))
}

func (c *randomCluster) isRunning(n *node) bool { return c.running[n.id] }

// isReusable reports whether another disaster can begin with the crashImage.
func (c *randomCluster) isReusable() bool { return c.ledgerAtCrash != nil && len(c.running) == 0 }

// clear stops the servers, and removes the files that belong to one disaster.
func (c *randomCluster) clear(t *testing.T) {
	t.Helper()
	c.kill(t, c.nodes...)
	c.toleratesExits = false
	wipeDisk(t, c.path(operatorDir))
	for _, file := range append(globFiles(t, c.dir, "*.log"), c.path("transcript.txt")) {
		mustRemoveAll(t, file)
	}
}

// logf appends to the transcript. The history has its own file, which all of its disasters keep.
func (c *randomCluster) logf(t *testing.T, format string, args ...any) {
	t.Helper()
	name := "transcript.txt"
	if c.ledgerAtCrash == nil {
		name = "history.txt"
	}
	file, err := os.OpenFile(c.path(name), os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o644)
	if err != nil {
		t.Fatal(err)
	}
	_, err = fmt.Fprintf(file, "[%s] %s\n", time.Now().Format(time.TimeOnly), fmt.Sprintf(format, args...))
	if err := errors.Join(err, file.Close()); err != nil {
		t.Fatal(err)
	}
}

// errorf records a fault. It fails the test unless a fault is expected.
func (c *randomCluster) errorf(t *testing.T, format string, args ...any) {
	t.Helper()
	c.logf(t, "FAULT: "+format, args...)
	c.result.faults = append(c.result.faults, fmt.Sprintf(format, args...))
	t.Logf(format, args...)
	if c.expectedFault == nil {
		t.Fail()
	}
}

func (c *randomCluster) fatalf(t *testing.T, format string, args ...any) {
	t.Helper()
	c.errorf(t, format, args...)
	t.FailNow()
}

// notef adds a note to the result line.
func (c *randomCluster) notef(format string, args ...any) {
	if note := fmt.Sprintf(format, args...); !slices.Contains(c.result.notes, note) {
		c.result.notes = append(c.result.notes, note)
	}
}

// retryFor calls condition until it returns nil or the time is up, and returns its last result.
// The pauses grow, because many clusters poll at the same time.
func retryFor(limit time.Duration, condition func() error) error {
	began := time.Now()
	for {
		err := condition()
		if err == nil || time.Since(began) > limit {
			return err
		}
		time.Sleep(min(200*time.Millisecond+time.Since(began)/8, 3*time.Second))
	}
}

// await is like eventually, but fails as soon as a server has crashed.
func (c *randomCluster) await(t *testing.T, description string, condition func() error) {
	t.Helper()
	err := retryFor(waitTimeout, func() error {
		c.mustNotHaveCrashed(t)
		return condition()
	})
	if err != nil {
		c.fatalf(t, "waited %v until %s: %v", waitTimeout, description, err)
	}
}

func (c *randomCluster) mustNotHaveCrashed(t *testing.T) {
	t.Helper()
	for _, n := range sliceutil.Filter(c.nodes, c.isRunning) {
		hasOwnJVM := n.proc != nil
		if hasOwnJVM || c.host.send(t, "state "+n.conf) != "ended" {
			continue
		}
		if !c.toleratesExits {
			log := n.conf + ".log"
			c.fatalf(t, "node %d crashed:\n%s\nlast lines:\n%s", n.id, exitCauses(log), lastLines(log, 15))
		}
		c.notef("node %d exited", n.id)
		c.kill(t, n)
	}
}

// launch starts servers without ensure, and does not wait for them.
func (c *randomCluster) launch(t *testing.T, nodes ...*node) {
	t.Helper()
	for _, n := range nodes {
		c.logf(t, "start node %d", n.id)
		c.running[n.id] = true
		c.host.start(t, n)
	}
}

// launchUntil starts servers without ensure, and waits until each one has logged a phrase.
func (c *randomCluster) launchUntil(t *testing.T, phrase string, nodes ...*node) {
	t.Helper()
	count := func(n *node) int {
		log, _ := os.ReadFile(n.conf + ".log") // the file is missing before the first start
		return strings.Count(string(log), phrase)
	}
	before := sliceutil.Map(nodes, count)
	c.launch(t, nodes...)
	c.await(t, "the nodes have logged "+phrase, func() error {
		for i, n := range nodes {
			if count(n) == before[i] {
				return fmt.Errorf("node %d has not", n.id)
			}
		}
		return nil
	})
}

func (c *randomCluster) awaitStartup(t *testing.T, nodes ...*node) {
	t.Helper()
	c.await(t, "the nodes have started", func() error {
		for _, n := range nodes {
			if state := c.host.send(t, "state "+n.conf); state != "started" {
				return fmt.Errorf("the state of node %d is %q", n.id, state)
			}
		}
		return nil
	})
}

// supervise starts the stopped ones among nodes as a service manager would: each one as soon as
// its ensure command succeeds. ensure may delay a start, but must not refuse it.
func (c *randomCluster) supervise(t *testing.T, pause time.Duration, nodes ...*node) {
	t.Helper()
	c.await(t, "ensure allows every start", func() error {
		var delays []error
		for _, n := range sliceutil.Reject(nodes, c.isRunning) {
			switch got := c.ensure(t, n); got.code {
			case exitOK:
				c.launch(t, n)
				time.Sleep(pause)
			case ensureWaitCode:
				delays = append(delays, fmt.Errorf("node %d: %v", n.id, got))
			default:
				c.fatalf(t, "ensure refused to start node %d with %v", n.id, got)
			}
		}
		return errors.Join(delays...)
	})
}

func (c *randomCluster) ensure(t *testing.T, n *node, flags ...string) commandResult {
	t.Helper()
	args := []string{
		"ensure", "-c", n.conf, "-t", clusterID, "--kafka-version", c.shape.version,
		"--first-deployment-until", "past",
	}
	return c.run(t, append(args, flags...)...)
}

// stop ends servers at the same time, with the command "shutdown" or "abort" of Multi.java.
func (c *randomCluster) stop(t *testing.T, command string, nodes ...*node) {
	t.Helper()
	answers := make([]string, len(nodes))
	var group sync.WaitGroup
	for i, n := range nodes {
		c.logf(t, "%s node %d", command, n.id)
		group.Go(func() { answers[i] = c.host.send(t, command+" "+n.conf) })
	}
	group.Wait()

	for i, n := range nodes {
		if answers[i] != "done" {
			c.fatalf(t, "%s node %d: got %q, want \"done\"", command, n.id, answers[i])
		}
		delete(c.running, n.id)
	}
}

func (c *randomCluster) restart(t *testing.T, n *node) {
	t.Helper()
	c.stop(t, "shutdown", n)
	c.supervise(t, 0, n)
	c.awaitStartup(t, n)
}

// kill imitates kill -9: there is no controlled shutdown, no clean-shutdown marker and no final
// checkpoint. It skips the nodes that are not running.
func (c *randomCluster) kill(t *testing.T, nodes ...*node) {
	t.Helper()
	nodes = sliceutil.Filter(nodes, c.isRunning)
	disks := slices.Concat(sliceutil.Map(nodes, (*node).dataDisks)...)
	checkpoints := map[string]string{}
	for _, disk := range disks {
		for _, file := range globFiles(t, disk, "*-checkpoint") {
			checkpoints[file] = mustReadFile(t, file)
		}
	}

	c.stop(t, "abort", nodes...)
	for file, content := range checkpoints {
		mustWriteFile(t, file, content, 0o644)
	}
	for _, disk := range disks {
		mustRemoveAll(t, filepath.Join(disk, ".kafka_cleanshutdown"))
	}
}

// captureDisks copies all disks as they are at one moment.
func (c *randomCluster) captureDisks(t *testing.T, image string) {
	t.Helper()
	capture := func() { copyDisks(t, c.path(currentDisks), c.path(image)) }
	if len(c.running) == 0 {
		capture()
		return
	}
	c.host.whileFrozen(t, capture)
}

// copyDisks replaces a directory. Unlike mustCopyDir, it keeps modification times and sparse files.
func copyDisks(t *testing.T, from, to string) {
	t.Helper()
	mustRemoveAll(t, to)
	runCommand(t, "", "cp", "-a", from, to).mustSucceed(t, "cp")
}

// run runs kraftctl, and adds the result to the transcript.
func (c *randomCluster) run(t *testing.T, args ...string) commandResult {
	t.Helper()
	got := runCommand(t, c.path(operatorDir), c.binary, args...)
	c.logf(t, "$ kraftctl %s\n%v", strings.Join(args, " "), got)
	return got
}

// paste runs a printed command in a shell that has kraftctl and Kafka's tools on its PATH.
func (c *randomCluster) paste(t *testing.T, line string) commandResult {
	t.Helper()
	tools := t.TempDir()
	writeTools(t, c.host.kafka, tools)
	path := strings.Join([]string{tools, filepath.Dir(c.binary), os.Getenv("PATH")}, ":")
	got := runCommand(t, c.path(operatorDir), "env", "PATH="+path, "sh", "-c", line)
	c.logf(t, "$ %s\n%v", line, got)
	return got
}

// interruptApply runs recover apply, and kills it as soon as it changes a randomly chosen directory.
// A random delay would rarely hit the few milliseconds in which the command writes.
func (c *randomCluster) interruptApply(t *testing.T, random *rand.Rand, args []string) {
	t.Helper()
	n := pickOne(random, c.controllers)
	watched := pickOne(random, []string{c.path(operatorDir), n.metadataDisk(), n.metadataLog(), n.metadataLog()})
	modified := func() time.Time {
		if info, err := os.Stat(watched); err == nil {
			return info.ModTime()
		}
		return time.Time{}
	}
	before := modified()

	cmd := exec.Command(c.binary, args...)
	cmd.Dir = c.path(operatorDir)
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	p := &process{cmd: cmd, exited: make(chan struct{})}
	go func() {
		_ = cmd.Wait() // the result remains in cmd.ProcessState
		close(p.exited)
	}()
	for !p.hasExited() && modified().Equal(before) {
		time.Sleep(200 * time.Microsecond)
	}
	_ = cmd.Process.Kill() // fails if the command has finished
	<-p.exited

	c.logf(t, "$ kraftctl %s\nuntil %s changes: %v", strings.Join(args, " "), watched, cmd.ProcessState)
	if !cmd.ProcessState.Exited() {
		c.notef("apply was interrupted")
	}
}
