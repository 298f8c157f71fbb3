//go:build conformance

package conformance

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// This file defines the cells of the table of starts. Each cell is one situation in which an operator
// runs a command on a stopped broker, which shares the partition t-0 with one or two other brokers: its peers.

// cellDisk is what has happened to the broker's disk.
type cellDisk string

const (
	intactAfterStop  cellDisk = "stopped"
	intactAfterKill  cellDisk = "killed"
	emptyDisk        cellDisk = "empty"
	oneOfTwoEmpty    cellDisk = "half-empty"        // the directory with t-0; the other has the metadata log
	earlierCopy      cellDisk = "earlier-copy"      // of the stopped broker, before its last run
	earlierSnapshot  cellDisk = "earlier-snapshot"  // of the running broker, before its last run
	lastRunSnapshot  cellDisk = "last-snapshot"     // of the running broker, during its last run; see hasOldSnapshot
	followerSnapshot cellDisk = "follower-snapshot" // the same, but the peer has led since
	recentSnapshot   cellDisk = "recent-snapshot"   // like lastRunSnapshot, and always only seconds old
	withoutTail      cellDisk = "power-failure"     // t-0 lacks its last records, but the checkpoints are current
)

func (d cellDisk) isIntact() bool { return d == intactAfterStop || d == intactAfterKill }

func (d cellDisk) hasEmptyDirectory() bool { return d == emptyDisk || d == oneOfTwoEmpty }

// hasLostMetadata reports whether the disk lacks the latest files of the metadata log.
func (d cellDisk) hasLostMetadata() bool {
	return !d.isIntact() && d != oneOfTwoEmpty && d != withoutTail
}

// endsCleanly reports whether the broker's last run ends with a clean shutdown instead of a kill.
func (d cellDisk) endsCleanly() bool { return d == intactAfterStop || d == earlierCopy }

// cellPlace is the broker's place in t-0 according to the controllers.
type cellPlace string

const (
	onlyCandidate  cellPlace = "only-candidate" // the peer has left the ISR, but has all records
	unfencedLeader cellPlace = "leader"         // the ISR is full, and the broker is not fenced yet
	outOfSync      cellPlace = "out-of-sync"    // the peer has taken over, and has written more records

	// These places need three replicas.
	fencedLast  cellPlace = "fenced-last" // all brokers have crashed, and the broker was the last leader
	reassigning cellPlace = "reassigning" // the same, while an empty fourth broker is becoming the first replica

	// In these places, a peer has been elected uncleanly since the broker has stopped, and has written more.
	afterHarmlessElection cellPlace = "harmless-election" // the peer had all records
	afterLossyElection    cellPlace = "lossy-election"    // only the broker had the last records
)

// cellPeer is the state of the other replicas.
type cellPeer string

const (
	peerRunning cellPeer = "peer-running"
	peerStopped cellPeer = "peer-stopped" // it returns after the broker, unless the command waits for it
	peerLate    cellPeer = "peer-late"    // it returns only after the broker, or if a printed step starts it
)

// cellQuorum is the state of the controllers.
type cellQuorum string

const (
	quorumLeads      cellQuorum = "quorum"
	quorumLeaderless cellQuorum = "no-leader" // a controller that has had a leader still answers
	quorumDown       cellQuorum = "no-controller"
)

// A startCell is one cell of the table.
type startCell struct {
	disk     cellDisk
	place    cellPlace
	peer     cellPeer
	quorum   cellQuorum
	version  string
	combined bool
	replicas int    // 2 or 3
	command  string // "ensure" or "format"
}

// String returns the name of the cell's subtest and scenario.
func (c startCell) String() string {
	roles := "separate"
	if c.combined {
		roles = "combined"
	}
	release := c.version[:strings.LastIndexByte(c.version, '.')]
	parts := []string{string(c.disk), string(c.place), string(c.peer), string(c.quorum), release, roles, c.command}
	if c.replicas == 3 {
		parts = append(parts, "rf3")
	}
	return strings.Join(parts, "_")
}

// hasOldSnapshot reports whether the broker runs for minutes after the snapshot, as it usually has. The
// other cells save that time: a running peer must reveal even a recent snapshot, Kafka does not elect a
// broker that is out of sync, and combined nodes without their peer have no leader that could show the age.
func (c startCell) hasOldSnapshot() bool {
	if c.disk != lastRunSnapshot && c.disk != followerSnapshot {
		return false
	}
	return c.peer == peerStopped && c.place != outOfSync && !c.combined
}

// isFollower reports whether Kafka has made another broker the leader, or will.
func (c startCell) isFollower() bool {
	return c.place == outOfSync || c.place == afterHarmlessElection || c.place == afterLossyElection
}

// isSlow reports whether the cell waits for minutes.
func (c startCell) isSlow() bool { return c.hasOldSnapshot() || c.peer == peerLate }

// bootsFirst reports whether the broker's service starts it before the rest of the cluster is back.
func (c startCell) bootsFirst() bool {
	return c.peer != peerRunning && c.quorum != quorumLeads && !c.disk.hasEmptyDirectory()
}

// allStartCells returns the table.
func allStartCells() []startCell {
	return slices.Concat(cellsWithTwoReplicas(), cellsOfLateReturns(), cellsWithThreeReplicas(), cellsAfterElections())
}

// cellsWithTwoReplicas combines all dimensions. Every situation can occur with dedicated controllers. One that
// can also occur among combined nodes has those on one Kafka version, and the versions take turns.
func cellsWithTwoReplicas() []startCell {
	disks := []cellDisk{
		intactAfterStop, intactAfterKill, emptyDisk, oneOfTwoEmpty, earlierCopy, earlierSnapshot, lastRunSnapshot,
		withoutTail, followerSnapshot,
	}

	var cells []startCell
	for d, disk := range disks {
		for p, place := range []cellPlace{onlyCandidate, unfencedLeader, outOfSync} {
			if disk == followerSnapshot && place != onlyCandidate {
				continue // the broker becomes the leader only because the peer stops
			}
			for _, peer := range []cellPeer{peerRunning, peerStopped} {
				for q, quorum := range []cellQuorum{quorumLeads, quorumLeaderless, quorumDown} {
					situation := startCell{disk: disk, place: place, peer: peer, quorum: quorum, replicas: 2}
					cells = append(cells, cellsOfSituation(situation, d+p+q)...)
				}
			}
		}
	}
	return cells
}

// cellsOfLateReturns have disks that only a peer can tell from a crash, and no peer that answers in time.
func cellsOfLateReturns() []startCell {
	var cells []startCell
	for _, place := range []cellPlace{onlyCandidate, unfencedLeader} {
		cells = slices.Concat(cells,
			cellsWithQuorum(startCell{disk: recentSnapshot, place: place, peer: peerStopped, replicas: 2}),
			cellsWithQuorum(startCell{disk: withoutTail, place: place, peer: peerLate, replicas: 2}))
	}
	return cells
}

// cellsWithThreeReplicas have min.insync.replicas=2, as clusters in production do.
func cellsWithThreeReplicas() []startCell {
	var cells []startCell
	add := func(place cellPlace, peer cellPeer, disks ...cellDisk) {
		for _, disk := range disks {
			cells = append(cells, cellsWithQuorum(startCell{disk: disk, place: place, peer: peer, replicas: 3})...)
		}
	}

	for _, peer := range []cellPeer{peerRunning, peerStopped} {
		add(onlyCandidate, peer, emptyDisk, earlierCopy, lastRunSnapshot, withoutTail)
		add(unfencedLeader, peer, emptyDisk, earlierSnapshot, lastRunSnapshot, withoutTail)
		add(fencedLast, peer, intactAfterKill, emptyDisk, earlierSnapshot, lastRunSnapshot, withoutTail)
	}
	add(fencedLast, peerStopped, recentSnapshot)
	add(fencedLast, peerLate, withoutTail)
	add(reassigning, peerRunning, intactAfterKill, lastRunSnapshot, withoutTail)
	add(reassigning, peerStopped, emptyDisk)
	return cells
}

// cellsAfterElections have an election that an operator has requested. With three replicas, Kafka 4 has
// instead elected the last known leader after a crash of all brokers.
func cellsAfterElections() []startCell {
	var cells []startCell
	for _, disk := range []cellDisk{intactAfterStop, intactAfterKill, emptyDisk} {
		for _, place := range []cellPlace{afterHarmlessElection, afterLossyElection} {
			cell := startCell{disk: disk, place: place, peer: peerRunning, replicas: 2}
			cells = append(cells, cellsWithQuorum(cell)...)
		}
	}
	crashed := startCell{disk: intactAfterKill, place: afterHarmlessElection, peer: peerRunning, replicas: 3}
	return append(cells, cellsWithQuorum(crashed)...)
}

// cellsWithQuorum completes a cell with a dedicated controller that leads, ensure, and each version.
func cellsWithQuorum(cell startCell) []startCell {
	cell.quorum = quorumLeads
	cell.command = "ensure"
	return sliceutil.Map(cellVersions, func(version string) startCell {
		cell.version = version
		return cell
	})
}

// cellVersions elect leaders differently: only the second has eligible leader replicas.
var cellVersions = []string{"3.9.2", newestVersion}

// cellsOfSituation completes a cell with each version and command. turn selects the version that gets
// combined nodes.
func cellsOfSituation(cell startCell, turn int) []startCell {
	var cells []startCell
	for v, version := range cellVersions {
		cell.version = version
		cell.combined = (turn+v)%2 == 0 && canOccurWhenCombined(cell)
		cell.command = "ensure"
		cells = append(cells, cell)
		if cell.disk.hasEmptyDirectory() {
			cell.command = "format"
			cells = append(cells, cell)
		}
	}
	return cells
}

// canOccurWhenCombined reports whether a cell is possible if the broker and its peer are two of three voters.
func canOccurWhenCombined(cell startCell) bool {
	if cell.peer == peerRunning {
		return cell.quorum != quorumDown // the peer is a controller that answers
	}
	return cell.quorum != quorumLeads // one voter is no majority
}

// readExcusedCells returns the names of the cells in which a start may lose records.
func readExcusedCells(t *testing.T) []string {
	t.Helper()
	file := filepath.Join("testdata", "excused_starts.txt")
	known := sliceutil.Map(allStartCells(), startCell.String)

	var names []string
	for line := range strings.Lines(mustReadFile(t, file)) {
		name := strings.TrimSpace(line)
		if name == "" || strings.HasPrefix(name, "#") {
			continue
		}
		if !slices.Contains(known, name) {
			t.Fatalf("%s lists %s, which is not a cell", file, name)
		}
		names = append(names, name)
	}
	return names
}
