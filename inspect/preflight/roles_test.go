package preflight_test

import (
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/inspect/preflight"
	"github.com/kraftctl/kraftctl/kraft/config"
)

// A broker of its own takes nothing from bootstrap.checkpoint, though 3.x looks at it; a further data directory is not looked at at all.
func TestNotTheMetadataOfAController(t *testing.T) {
	broker := configured(config.Node{Roles: config.Roles{Broker: true}})
	fsys := newDirectory(map[string]string{"bootstrap.checkpoint": snapshotOf(mv(30))})
	r := check(t, fsys, ".", "4.2", broker)
	if r.Verdict != preflight.Loads {
		t.Errorf("unexpected report:\n%s", r.Text())
	}
	assertTextContains(t, r, "the node fetches its initial records from the active controller")
	if r := check(t, fsys, ".", "3.9", broker); r.Verdict != preflight.Fails {
		t.Errorf("unexpected report:\n%s", r.Text())
	}
	assertTextContains(t, check(t, fsys, ".", "4.2"), "Broker-only nodes and controllers that join an existing cluster do not use this file")
	fsys["recovery-point-offset-checkpoint"] = &fstest.MapFile{Data: []byte("0\n0\n")}
	r = check(t, fsys, ".", "3.9")
	if r.Verdict != preflight.Loads {
		t.Errorf("unexpected report:\n%s", r.Text())
	}
	assertTextContains(t, r, "this is not the node's metadata log directory", "ignored bootstrap.checkpoint")
}

// A controller that joins a quorum never begins the log, so what would begin it does not count (seen with leaders of 4.1.2 and 4.3.1);
// but 3.6 … 4.2 load a 0-0 snapshot with records before they have the leader's.
func TestControllerThatJoins(t *testing.T) {
	joining := configured(config.Node{Roles: config.Roles{Controller: true}, BootstrapServers: []string{"c1:9093"}})
	by42 := newDirectory(map[string]string{"bootstrap.checkpoint": snapshotOf(mv(29), level("share.version", 1))})
	by44 := newDirectory(map[string]string{zeroSnapshot: bootstrapSnapshotOf(0, mv(33))})
	at39 := newDirectory(map[string]string{zeroSnapshot: bootstrapSnapshotOf(0, mv(21))})
	first := newDirectory(map[string]string{"bootstrap.checkpoint": snapshotOf(mv(29)), zeroSnapshot: bootstrapSnapshotOf(1)})
	for _, c := range []struct {
		name, release string
		fsys          fstest.MapFS
		verdict       preflight.Verdict
	}{
		{"by 4.2", "4.0", by42, preflight.Loads},
		{"by 4.2", "4.4", by42, preflight.Loads},
		{"by 4.2", "3.9", by42, preflight.Fails},
		{"by 4.4", "4.1", by44, preflight.Fails},
		{"by 4.4", "4.3", by44, preflight.Loads},
		{"by 4.4", "4.4", by44, preflight.Loads},
		{"by 4.4 at 3.9", "4.1", at39, preflight.Loads},
		{"the first voter by 4.2", "4.0", first, preflight.Fails},
	} {
		if r := check(t, c.fsys, ".", c.release, joining); r.Verdict != c.verdict {
			t.Errorf("%s on %s:\n%s", c.name, c.release, r.Text())
		}
	}
	if r := check(t, by44, ".", "4.3"); r.Verdict != preflight.Loads {
		t.Errorf("the snapshot alone shows it:\n%s", r.Text())
	}
	assertTextContains(t, check(t, by44, ".", "4.4"), "not applied; the node fetches its initial records from the active controller")
}

// One of several voters keeps what it loads from the 0-0 snapshot to itself: the others never come up.
func TestSeveralVotersAreApart(t *testing.T) {
	for voters, want := range map[int]preflight.Verdict{1: preflight.Loads, 3: preflight.LoadsIgnoring} {
		fsys := newDirectory(map[string]string{zeroSnapshot: bootstrapSnapshotOf(voters, mv(21))})
		if r := check(t, fsys, ".", "4.1"); r.Verdict != want {
			t.Errorf("%d voters:\n%s", voters, r.Text())
		}
	}
	static := newDirectory(map[string]string{zeroSnapshot: snapshotOf(mv(21))})
	if r := check(t, static, ".", "4.1", withVoters(1, 2, 3)); r.Verdict != preflight.LoadsIgnoring {
		t.Errorf("unexpected report:\n%s", r.Text())
	}
}
