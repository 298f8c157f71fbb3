//go:build conformance

package conformance

import (
	"encoding/json"
	"flag"
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// This file checks that the random disasters can fail. It builds kraftctl without one protection of the
// seed at a time, and expects a disaster to break the invariant that the protection exists for.

var removesProtections = flag.Bool("protections", false, "run TestRemovedProtections")

// A removedProtection is a change to the product, and the fault that it must cause.
type removedProtection struct {
	name     string
	disaster int    // the number of a disaster that needs the protection
	fault    string // a regular expression
	edits    []sourceEdit
}

// A sourceEdit replaces code that occurs once in a file of the module.
type sourceEdit struct{ file, code, replacement string }

// oldBackupDisaster destroys every metadata log and the only replica of soleTopic. Another broker, which
// leads partitions in the backup but has since fallen behind, then starts without the seed.
const oldBackupDisaster = 10148

// cleanStopDisaster follows a clean stop, and destroys a broker that has left the ISR of uncleanTopic.
// That broker then starts first.
const cleanStopDisaster = 1

var removedProtections = []removedProtection{
	{
		name:     "producer IDs",
		disaster: oldBackupDisaster,
		fault:    "^REUSED: producer ID",
		edits: []sourceEdit{
			{"recovery/advance.go", "if a.NextProducerID > nextProducerID(state) {", "if false {"},
		},
	},
	{
		name:     "leader epochs",
		disaster: oldBackupDisaster,
		fault:    `^REUSED: leader epoch \d+ of ` + soleTopic,
		edits: []sourceEdit{
			{"recovery/advance.go", "advanceEpoch(part.LeaderEpoch, margin)", "part.LeaderEpoch"},
		},
	},
	{
		name:     "suspended retention",
		disaster: oldBackupDisaster,
		fault:    `^LOST: \d+ records of ` + agedTopic,
		edits: []sourceEdit{
			{"recovery/tail.go", "t.retention.records(yield)", ""},
		},
	},
	{
		name:     "snapshot",
		disaster: oldBackupDisaster,
		fault:    "marked as stray, which the plan did not predict",
		edits: []sourceEdit{
			{"recovery/snapshot.go", "return !isUninitialized(t.base.state)", "return false"},
		},
	},
	{
		name:     "corrected ISRs",
		disaster: oldBackupDisaster,
		fault:    `^LOST: \d+ records of ` + mainTopic,
		edits: []sourceEdit{
			{"recovery/reconcile/election.go", "ev.isBest(brokerID) && !ev.needsUnexaminedReplica()", "true"},

			// recover apply would notice that the planned leader lacks records.
			{"recovery/decide.go", "case node.Problem != nil:", "case false:"},
		},
	},
	{
		name:     "disabled unclean elections",
		disaster: cleanStopDisaster,
		fault:    `^LOST: \d+ records of ` + uncleanTopic,
		edits: []sourceEdit{
			{"recovery/unclean.go", "return records, entities", "return nil, nil"},

			// ensure would delay the start of the empty broker.
			{
				"diagnose/start/partitions/unclean_election.go",
				"return isAllowed &&", "return false && isAllowed &&",
			},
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
	disasterOf := func(p removedProtection) int { return p.disaster }
	for _, protections := range sliceutil.GroupBy(removedProtections, disasterOf) {
		number := protections[0].disaster
		t.Run(fmt.Sprint(number), func(t *testing.T) { runWithoutProtections(t, number, protections) })
	}
}

// runWithoutProtections runs a disaster once with the whole product, and once without each of protections.
func runWithoutProtections(t *testing.T, number int, protections []removedProtection) {
	shape := randomTopology(historyOf(number))
	c := newRandomCluster(t, newSharedHost(t, shape.version), shape)

	// A fault proves nothing unless the disaster passes with every protection.
	if !t.Run("none", func(t *testing.T) { runRandomDisaster(t, c, number) }) {
		return
	}
	for _, p := range protections {
		t.Run(p.name, func(t *testing.T) {
			c.binary = p.build(t)
			c.expectedFault = regexp.MustCompile(p.fault)
			runRandomDisaster(t, c, number)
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
