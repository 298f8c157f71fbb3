//go:build conformance

package conformance

import (
	"encoding/json"
	"flag"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// This file checks that the random disasters can fail. It builds kraftctl without one protection of the
// seed at a time, and expects a disaster to break the invariant that the protection exists for.

var removesProtections = flag.Bool("protections", false, "run TestRemovedProtections")

// A removedProtection is a change to the product, and the fault that it must cause.
type removedProtection struct {
	name  string
	fault string // a regular expression
	edits []sourceEdit
}

// A sourceEdit replaces code that occurs once in a file of the module.
type sourceEdit struct{ file, code, replacement string }

// oldBackupDisaster needs every one of the removedProtections. It destroys every metadata log and the only
// replica of soleTopic. Another broker, which leads partitions in the backup but has since fallen behind,
// then starts without the seed.
const oldBackupDisaster = 10148

var removedProtections = []removedProtection{
	{
		name:  "producer IDs",
		fault: "^REUSED: producer ID",
		edits: []sourceEdit{
			{"cluster/rescue/recovery/advance.go", "if a.NextProducerID > nextProducerID(state) {", "if false {"},
		},
	},
	{
		name:  "leader epochs",
		fault: `^REUSED: leader epoch \d+ of ` + soleTopic,
		edits: []sourceEdit{
			{"cluster/rescue/recovery/advance.go", "advanceEpoch(part.LeaderEpoch, margin)", "part.LeaderEpoch"},
		},
	},
	{
		name:  "suspended retention",
		fault: `^LOST: \d+ records of ` + agedTopic,
		edits: []sourceEdit{
			{"cluster/rescue/recovery/tail.go", "t.retention.records(yield)", ""},
		},
	},
	{
		name:  "snapshot",
		fault: "marked as stray, which the plan did not predict",
		edits: []sourceEdit{
			{"cluster/rescue/recovery/snapshot.go", "return !isUninitialized(t.base.state)", "return false"},
		},
	},
	{
		name:  "corrected ISRs",
		fault: `^LOST: \d+ records of ` + mainTopic,
		edits: []sourceEdit{
			{"cluster/rescue/reconcile/election.go", "ev.isBest(brokerID) && !ev.needsUnexaminedReplica()", "true"},

			// recover apply would notice that the planned leader lacks records.
			{"cluster/rescue/recovery/decide.go", "case node.Problem != nil:", "case false:"},
		},
	},
}

// TestProtectionsCanBeRemoved needs no cluster, so CI notices a change that TestRemovedProtections must follow.
func TestProtectionsCanBeRemoved(t *testing.T) {
	for _, p := range removedProtections {
		for _, edit := range p.edits {
			edit.changedSource(t)
		}
	}
}

func TestRemovedProtections(t *testing.T) {
	if !*removesProtections {
		t.Skip("only with make protections")
	}
	beginParallel(t)
	shape := randomTopology(historyOf(oldBackupDisaster))
	c := newRandomCluster(t, newSharedHost(t, shape.version), shape)

	// A fault proves nothing unless the disaster passes with every protection.
	if !t.Run("none", func(t *testing.T) { runRandomDisaster(t, c, oldBackupDisaster) }) {
		return
	}
	for _, p := range removedProtections {
		t.Run(p.name, func(t *testing.T) {
			c.binary = p.build(t)
			c.expectedFault = regexp.MustCompile(p.fault)
			runRandomDisaster(t, c, oldBackupDisaster)
		})
	}
}

func (e sourceEdit) changedSource(t *testing.T) string {
	t.Helper()
	source := mustReadFile(t, filepath.Join("..", e.file))
	if count := strings.Count(source, e.code); count != 1 {
		t.Fatalf("%s contains %q %d times, want once; update removedProtections", e.file, e.code, count)
	}
	return strings.Replace(source, e.code, e.replacement, 1)
}

// build returns the path of a kraftctl without the protection. It does not modify the working tree.
func (p removedProtection) build(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	var overlay struct{ Replace map[string]string }
	overlay.Replace = map[string]string{}
	for _, edit := range p.edits {
		overlay.Replace[edit.file] = filepath.Join(t.TempDir(), "changed.go")
		mustWriteFile(t, overlay.Replace[edit.file], edit.changedSource(t), 0o644)
	}
	encoded, err := json.Marshal(overlay)
	if err != nil {
		t.Fatal(err)
	}
	mustWriteFile(t, filepath.Join(dir, "overlay.json"), string(encoded), 0o644)

	binary := filepath.Join(dir, "kraftctl")
	runCommand(t, "..", "go", "build", "-overlay", filepath.Join(dir, "overlay.json"), "-o", binary, "./cmd/kraftctl").
		mustSucceed(t, "go build")
	return binary
}
