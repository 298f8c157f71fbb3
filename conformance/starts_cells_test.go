//go:build conformance

package conformance

import "strings"

// This file defines the cells of the table of starts. Each cell is one situation in which an operator
// runs a command on a stopped broker, which shares the partition t-0 with one other broker: its peer.

// cellDisk is what has happened to the broker's disk.
type cellDisk string

const (
	intactAfterStop  cellDisk = "stopped"
	intactAfterKill  cellDisk = "killed"
	emptyDisk        cellDisk = "empty"
	oneOfTwoEmpty    cellDisk = "half-empty"        // the directory with t-0; the other has the metadata log
	earlierCopy      cellDisk = "earlier-copy"      // of the stopped broker, before its last run
	earlierSnapshot  cellDisk = "earlier-snapshot"  // of the running broker, before its last run
	lastRunSnapshot  cellDisk = "last-snapshot"     // of the running broker, during its last run
	followerSnapshot cellDisk = "follower-snapshot" // the same, but the peer has led since
	withoutTail      cellDisk = "power-failure"     // t-0 lacks its last records, but the checkpoints are current
)

func (d cellDisk) isIntact() bool { return d == intactAfterStop || d == intactAfterKill }

func (d cellDisk) hasEmptyDirectory() bool { return d == emptyDisk || d == oneOfTwoEmpty }

// endsCleanly reports whether the broker's last run ends with a clean shutdown instead of a kill.
func (d cellDisk) endsCleanly() bool { return d == intactAfterStop || d == earlierCopy }

// cellPlace is the broker's place in t-0 according to the controllers.
type cellPlace string

const (
	onlyCandidate  cellPlace = "only-candidate" // the peer has left the ISR, but has all records
	unfencedLeader cellPlace = "leader"         // the ISR is full, and the broker is not fenced yet
	outOfSync      cellPlace = "out-of-sync"    // the peer has taken over, and has written more records
)

// cellPeer is the state of the other replica.
type cellPeer string

const (
	peerRunning cellPeer = "peer-running"
	peerStopped cellPeer = "peer-stopped" // it returns after the broker, unless a printed step starts it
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
	command  string // "ensure" or "format"
}

// String returns the name of the cell's subtest and scenario.
func (c startCell) String() string {
	roles := "separate"
	if c.combined {
		roles = "combined"
	}
	release := c.version[:strings.LastIndexByte(c.version, '.')]
	return strings.Join([]string{
		string(c.disk), string(c.place), string(c.peer), string(c.quorum), release, roles, c.command,
	}, "_")
}

// allStartCells returns the table. Every situation can occur with dedicated controllers. One that can also
// occur among combined nodes has those on one Kafka version, and the versions take turns.
func allStartCells() []startCell {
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
					situation := startCell{disk: disk, place: place, peer: peer, quorum: quorum}
					cells = append(cells, cellsOfSituation(situation, d+p+q)...)
				}
			}
		}
	}
	return cells
}

// cellsOfSituation completes a cell with each version and command. turn selects the version that gets
// combined nodes.
func cellsOfSituation(cell startCell, turn int) []startCell {
	var cells []startCell
	for v, version := range []string{"3.9.2", newestVersion} {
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

// A cellTwin is a start that must pass, and that gives the broker the same facts as a cell.
type cellTwin string

const (
	noTwin cellTwin = ""

	// twinNewCluster has never been formatted.
	twinNewCluster cellTwin = "the first node of a new cluster is formatted"
	// twinNoLaterRun has all disks as they were when the broker's disk was copied.
	twinNoLaterRun cellTwin = "the broker has not run since the copy was taken"
	// twinNoLaterRecords has a peer whose replica ends where that of the broker does.
	twinNoLaterRecords cellTwin = "the broker has crashed, and the other replica has no more records"
)

// twin returns the reason for which the command may pass although the start loses records, if there is one.
func (c startCell) twin() cellTwin {
	if c.place == outOfSync {
		return noTwin // Kafka elects the peer
	}
	if c.peer == peerRunning && c.disk != emptyDisk {
		return noTwin // the disk has the address of the peer, which knows what was committed
	}

	switch c.disk {
	case emptyDisk:
		if c.command == "format" && c.quorum == quorumDown {
			return twinNewCluster
		}
	case earlierCopy, earlierSnapshot:
		// Only the leader's metadata log shows the later run.
		if c.quorum != quorumLeads {
			return twinNoLaterRun
		}
	case lastRunSnapshot, followerSnapshot, withoutTail:
		return twinNoLaterRecords
	}
	return noTwin
}
