//go:build conformance

package conformance

import (
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"golang.org/x/sync/errgroup"

	"github.com/kraftctl/kraftctl/diagnose/start"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/testkit/decisions"
)

// The files starts_*_test.go try every way in which a broker can return to a partition. Real Kafka
// judges these invariants in each cell:
//
//   - If the command exits with 0, no record is lost that another replica had. The only exceptions are
//     the cells in testdata/excused_starts.txt.
//   - An intact disk starts without a refusal, and the printed steps of a refusal keep the records.
//   - preflight, with the files of all nodes, does not pass a start that loses records.
//   - preflight, with only the broker's file, does not pass a start that ensure refuses. In neither form
//     does it forbid the start of an intact disk or of a follower, unless that start loses records.
//
// The other brokers pass through ensure too, whenever they start.

var (
	selectedCells = flag.String("cells", "", "run the cells of TestTableOfStarts that match this pattern, not a sample")
	recordsCells  = flag.Bool("record", false, "save the facts of each cell that passes as a scenario")
)

func TestTableOfStarts(t *testing.T) {
	beginParallel(t)
	kraftctl(t)
	cells := selectCells(t)
	excused := readExcusedCells(t)
	hosts := map[string]*sharedHost{}
	for _, cell := range cells {
		if hosts[cell.version] == nil {
			hosts[cell.version] = newSharedHost(t, cell.version)
		}
	}

	var group errgroup.Group
	group.SetLimit(*parallelClusters)
	for _, cell := range cells {
		group.Go(func() error {
			t.Run(cell.String(), func(t *testing.T) {
				runStartCell(t, hosts[cell.version], cell, slices.Contains(excused, cell.String()))
			})
			return nil
		})
		time.Sleep(2 * time.Second) // servers that all start at once miss each other's timeouts
	}
	_ = group.Wait() // the subtests report their own failures
}

// selectCells returns the cells that -cells selects, or else a sample that depends on -seed. They are
// shuffled, so that the cells that wait for minutes overlap with those that keep the processors busy.
func selectCells(t *testing.T) []startCell {
	t.Helper()
	cells := allStartCells()
	random := rand.New(rand.NewPCG(*firstSeed, 0))
	random.Shuffle(len(cells), func(i, j int) { cells[i], cells[j] = cells[j], cells[i] })
	if *selectedCells == "" {
		// The sample has one quick cell for each disk, in which Kafka could elect the broker.
		isLeftOut := func(cell startCell) bool { return cell.isFollower() || cell.isSlow() }
		candidates := sliceutil.Reject(cells, isLeftOut)
		byDisk := sliceutil.GroupBy(candidates, func(cell startCell) cellDisk { return cell.disk })
		return sliceutil.Map(byDisk, func(cells []startCell) startCell { return cells[0] })
	}

	pattern, err := regexp.Compile(*selectedCells)
	if err != nil {
		t.Fatalf("invalid value for -cells: %v", err)
	}
	cells = sliceutil.Filter(cells, func(cell startCell) bool { return pattern.MatchString(cell.String()) })
	if len(cells) == 0 {
		t.Fatalf("no cell matches %q", pattern)
	}
	return cells
}

func runStartCell(t *testing.T, host *sharedHost, cell startCell, isExcused bool) {
	c := newCellCluster(t, host, cell)
	outcome := "the history is incomplete"
	defer func(began time.Time) { c.reportCell(t, outcome, began) }(time.Now())

	c.liveThroughHistory(t)
	withAllFiles := c.preflight(t, c.nodes...)
	withOwnFile := c.preflight(t, c.broker)
	seen := c.collectFacts(t)
	if cell.place == unfencedLeader {
		if err := c.checkPartition(c.broker, c.replicas()...); err != nil {
			c.fatalf(t, "the machine is too slow to run the command before the broker is fenced: %v", err)
		}
	}

	outcome = cell.command + " passes"
	hasPassed, fixes := c.runFirstCommand(t)
	if c.hasWaited && !hasPassed {
		seen = c.collectFacts(t) // the nodes that have returned are the reason for the refusal
	}
	c.checkDecision(t, seen.Decision, hasPassed)
	if !hasPassed {
		outcome = cell.command + " passes once its steps are followed"
		c.followRefusals(t, c.broker, fixes)
	} else if cell.disk.hasEmptyDirectory() {
		// Before the formatting, the broker could not start at all.
		withAllFiles = c.preflight(t, c.nodes...)
		withOwnFile = c.preflight(t, c.broker)
	}

	lost := c.startAndCountLost(t)
	if c.wasPeerRefused {
		outcome += ", but refuses a peer"
	}
	outcome += fmt.Sprintf(", and %d of %d records are lost", lost, c.acknowledged)
	switch {
	case lost == 0 && isExcused:
		outcome += ", although that is excused" // in some cells, the loss depends on which broker is fenced last
	case lost == 0:
	case !hasPassed || c.wasPeerRefused:
		c.errorf(t, "the printed steps have lost %d records", lost)
	case !isExcused:
		c.errorf(t, "%s has passed a start that loses %d records", cell.command, lost)
	default:
		outcome += ", which is excused"
	}

	c.judgeOwnFile(t, withOwnFile, hasPassed, lost)
	if c.isKnownHarmless(hasPassed, lost) && withAllFiles.forbidsStart {
		c.errorf(t, "preflight has forbidden a start that loses nothing")
	}

	passesPreflight := withAllFiles.hasPassed
	isHarmful := lost > 0 || c.wasPeerRefused
	hasOtherOrder := !hasPassed || c.hasWaited && !cell.disk.isIntact()
	if passesPreflight && hasOtherOrder {
		// The start that preflight allows needs a history of its own.
		c.abort(t, c.nodes...)
		again := newCellCluster(t, host, cell)
		again.liveThroughHistory(t)
		passesPreflight = again.preflight(t, again.nodes...).hasPassed
		isHarmful = passesPreflight && (again.startAndCountLost(t) > 0 || again.wasPeerRefused)
	}
	if passesPreflight && isHarmful {
		c.errorf(t, "preflight has passed a start that loses records")
	}
	if !passesPreflight && cell.disk.isIntact() && lost == 0 {
		c.errorf(t, "preflight has failed for an intact disk")
	}

	// format has the same facts as ensure, and applies the same decision if it knows that the cluster has run.
	if *recordsCells && cell.command == "ensure" && !t.Failed() {
		c.saveScenario(t, seen, outcome)
	}
}

// isKnownHarmless reports whether the broker's start has lost nothing, and no other order of the starts could have.
func (c *cellCluster) isKnownHarmless(hasPassed bool, lost int) bool {
	if !hasPassed || lost > 0 {
		return false
	}
	return c.cell.disk.isIntact() || c.cell.isFollower() && c.cell.quorum == quorumLeads
}

// judgeOwnFile judges the answer of preflight for the broker's file alone.
func (c *cellCluster) judgeOwnFile(t *testing.T, answer preflightAnswer, hasPassed bool, lost int) {
	t.Helper()
	isHarmless := c.isKnownHarmless(hasPassed, lost)
	switch {
	case isHarmless && answer.forbidsStart:
		c.errorf(t, "preflight on the broker's file has forbidden a start that loses nothing")
	case isHarmless && c.cell.quorum == quorumLeads && !answer.hasPassed:
		c.errorf(t, "preflight on the broker's file has failed for a start that loses nothing")
	case answer.hasPassed && !hasPassed && !c.hasWaited:
		c.errorf(t, "preflight on the broker's file has passed a start that %s refuses", c.cell.command)
	case c.cell.place == afterLossyElection && lost > 0 && !answer.forbidsStart:
		c.errorf(t, "preflight on the broker's file has not forbidden a start that deletes the last copy")
	}
}

// checkDecision verifies that an intact disk starts at once, and that the decision to be saved is the one
// that Kafka judges. A decision to wait can end either way.
func (c *cellCluster) checkDecision(t *testing.T, decision start.Decision, hasPassed bool) {
	t.Helper()
	isFinal := decision.Action != start.Wait && len(decision.AwaitedBrokers) == 0
	if c.cell.disk.isIntact() && !(isFinal && hasPassed) {
		c.errorf(t, "%s has refused or delayed an intact disk: %s", c.cell.command, decisions.Summarize(decision))
	}
	if c.cell.command == "ensure" && isFinal && hasPassed != (decision.Action != start.Refuse) {
		c.errorf(t, "the command has not acted on the decision to %s", decision.Action)
	}
}

// startBrokerFirst starts all nodes but the peers in the most dangerous order, in which the broker is the
// first to register.
func (c *cellCluster) startBrokerFirst(t *testing.T) {
	t.Helper()
	// A controller that has forgotten its election exits if another voter still names it as the leader. It
	// can start only after the other voters have held an election.
	c.toleratesExits = c.cell.combined && c.cell.disk.hasLostMetadata()
	defer func() { c.toleratesExits = false }()
	hasExited := func() bool { return !c.isRunning(c.broker) }

	logged := func() int { return strings.Count(mustReadFile(t, c.broker.conf+".log"), awaitsMetadata) }
	before := logged()
	c.launch(t, c.broker)
	c.await(t, "the broker waits for the controllers", func() error {
		if logged() == before && !hasExited() {
			return errors.New("it has not logged that")
		}
		return nil
	})

	isLeftOut := func(n *node) bool { return n == c.broker || slices.Contains(c.peers, n) }
	c.startAsService(t, sliceutil.Reject(c.nodes, isLeftOut)...)
	c.await(t, "the broker has started", func() error {
		if state := c.host.send(t, "state "+c.broker.conf); state != "started" && !hasExited() {
			return fmt.Errorf("its state is %q", state)
		}
		return nil
	})
	if hasExited() {
		c.startAndAwait(t, c.peers...)
	}
}

// startAndCountLost starts all nodes, and returns the number of acknowledged records that the partition
// then lacks.
func (c *cellCluster) startAndCountLost(t *testing.T) int {
	t.Helper()
	c.startBrokerFirst(t)
	c.startAndAwait(t, c.nodes...)
	c.startAndAwait(t, c.nodes...) // the steps for a peer can have stopped the broker

	checkInSync := func() error {
		partition, err := c.partition()
		isSettled := !partition.Offline() && !partition.Reassigning() && len(partition.ISR) == c.cell.replicas
		if err == nil && !isSettled {
			return fmt.Errorf("the partition is %+v", partition)
		}
		return err
	}
	if retryFor(30*time.Second, checkInSync) != nil && c.cell.disk.hasEmptyDirectory() {
		// Kafka does not elect a broker that it has unfenced before the replica's new directory was
		// reported. That only postpones the election until the broker's next start.
		c.stop(t, "shutdown", c.broker)
		c.launch(t, c.broker)
		c.awaitStartup(t, c.broker)
	}
	c.await(t, "all replicas are in sync", checkInSync)

	// Once all replicas have this record, each has truncated whatever the leader lacks.
	const marker = "end"
	client := connect(t, c.peers[0].address(), kgo.ConsumeTopics(cellTopic), kgo.MetadataMinAge(200*time.Millisecond))
	defer client.Close()
	produce(t, client, cellTopic, marker)

	var values []string
	ctx := requestContext(t)
	for !slices.Contains(values, marker) {
		fetches := client.PollFetches(ctx)
		if ctx.Err() != nil {
			c.fatalf(t, "cannot read the partition: %v", fetches.Err())
		}
		for _, record := range fetches.Records() {
			values = append(values, string(record.Value))
		}
	}

	lost := 0
	for i := range c.acknowledged {
		isDestroyed := c.destroyed[0] <= i && i < c.destroyed[1]
		if !isDestroyed && !slices.Contains(values, strconv.Itoa(i)) {
			lost++
		}
	}
	return lost
}

// reportCell prints the result line, and keeps the files of a failed cell.
func (c *cellCluster) reportCell(t *testing.T, outcome string, began time.Time) {
	t.Helper()
	verdict := "pass"
	if t.Failed() {
		kept, err := os.MkdirTemp("", "kraftctl-start-")
		if err != nil {
			t.Fatal(err)
		}
		c.host.whileFrozen(t, func() { copyDisks(t, c.dir, kept) })
		verdict = fmt.Sprintf("FAIL %.120q, see %s", c.result.faults, kept)
	}
	fmt.Printf("START %v | %s | %s | %v\n", c.cell, verdict, outcome, time.Since(began).Round(time.Second))
}
