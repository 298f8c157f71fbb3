package preflight_test

import (
	"encoding/binary"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/preflight"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// A batch whose CRC does not fit.
func TestDamage(t *testing.T) {
	torn := batch(2, noOp())
	torn[30] ^= 1
	r := check(t, newDirectory(nil, batch(1, mv(7)), torn, batch(3, noOp())), ".", "4.4")
	if r.Verdict != preflight.Damaged || finding(t, r, "damage").Type != "bad-crc" {
		t.Errorf("unexpected report:\n%s", r.Text())
	}
	assertTextContains(t, r, "kraftctl inspect verify .", "lost from the metadata log: offset")
}

// Kafka rebuilds indexes and producer snapshots, and a snapshot that it does not begin with may be damaged (seen on 4.2.1).
func TestDamageThatIsNoObstacle(t *testing.T) {
	broken := snapshotOf(mv(21))
	broken = broken[:len(broken)-20]
	log := [][]byte{batch(1, mv(21)), batch(2, noOp()), batch(3, noOp())}
	index := strings.TrimSuffix(segment, ".log") + ".index"
	for say, others := range map[string]map[string]string{
		"at startup, Kafka will rebuild the index":                {index: strings.Repeat("\x7f", 24)},
		"will skip this data because it loads the newer snapshot": {snapshot(2): broken, snapshot(3): snapshotOf(mv(21))},
	} {
		t.Run(say, func(t *testing.T) {
			r := check(t, newDirectory(others, log...), ".", "4.2")
			if f := finding(t, r, "damage"); r.Verdict != preflight.Loads || f.Effect != preflight.Note {
				t.Errorf("unexpected report:\n%s", r.Text())
			}
			assertTextContains(t, r, say)
		})
	}
	for name, others := range map[string]map[string]string{
		"newest snapshot": {snapshot(2): snapshotOf(mv(21)), snapshot(3): broken},
		"0-0 snapshot":    {zeroSnapshot: bootstrapSnapshotOf(1)[:180], snapshot(3): snapshotOf(mv(21))},
	} {
		t.Run(name, func(t *testing.T) {
			if r := check(t, newDirectory(others, log...), ".", "4.2"); r.Verdict != preflight.Damaged {
				t.Errorf("unexpected report:\n%s", r.Text())
			}
		})
	}
}

// The record that sets metadata.version is in the damaged part of the snapshot: nothing says that the log began before 3.3.
func TestDamageTakesTheLevel(t *testing.T) {
	broken := []byte(snapshotOf(mv(21)))
	broken[len(broken)-80] ^= 1
	r := check(t, newDirectory(map[string]string{snapshot(3): string(broken)}, batch(1, mv(21)), batch(2, noOp()), batch(3, noOp())), ".", "4.2")
	if len(r.Findings) != 1 || finding(t, r, "damage").Effect != preflight.Breaks {
		t.Errorf("unexpected report:\n%s", r.Text())
	}
}

// A snapshot that ends behind its header has no damaged batch, and the records after it have nothing to change.
func TestDamageLeavesTooLittle(t *testing.T) {
	whole := snapshotOf(mv(21))
	header := whole[:12+int(binary.BigEndian.Uint32([]byte(whole[8:])))]
	remove := versioned{&metadata.RemoveTopicRecord{}, 0}
	r := check(t, newDirectory(map[string]string{snapshot(3): header}, batch(1, mv(21)), batch(2, noOp()), batch(3, remove)), ".", "4.2")
	if r.Verdict != preflight.Damaged {
		t.Errorf("unexpected report:\n%s", r.Text())
	}
	assertTextContains(t, r, "at startup, Kafka will fail to start: offset 3: ")
}

// A quorum-state of a newer Kafka is not damage (4.2.1 ends with these words).
func TestNewerQuorumState(t *testing.T) {
	state := `{"clusterId":"","leaderId":1,"leaderEpoch":1,"votedId":-1,"appliedOffset":0,"currentVoters":[{"voterId":1}],"data_version":2}`
	r := check(t, newDirectory(map[string]string{metalog.PartitionDir + "/quorum-state": state}, batch(1, mv(21))), ".", "4.2")
	f := firstWithEffect(r, preflight.Stops)
	if f == nil || f.Rule != "quorum-state" || f.Log[0] != "data_version (2) is not within the min (0) and max (1) supported version" || len(r.Findings) != 1 {
		t.Errorf("unexpected report:\n%s", r.Text())
	}
}
