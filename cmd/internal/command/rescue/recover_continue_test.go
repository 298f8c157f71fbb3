package rescue

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/kraft/config"
)

// TestStepWithoutEffectIsNotRepeated verifies that --continue fails instead of looping
// forever if a step succeeds but leaves the node in the same state.
func TestStepWithoutEffectIsNotRepeated(t *testing.T) {
	testdata := filepath.Join("..", "..", "..", "..", "testdata")
	dir := t.TempDir()
	for _, archive := range []string{"examples/incident/controller3.tar.gz", "plans/legacy-static-seed.tar.gz"} {
		tar := exec.Command("tar", "-xzf", filepath.Join(testdata, archive), "-C", dir)
		if out, err := tar.CombinedOutput(); err != nil {
			t.Fatalf("cannot unpack %s: %v\n%s", archive, err, out)
		}
	}
	plan, _, err := readPlanFile(filepath.Join(testdata, "plans", "legacy-static.report.json"))
	if err != nil {
		t.Fatal(err)
	}

	// With a wrong checksum, the recovered metadata log (the seed) never counts as installed.
	plan.Seed.CRC++

	logDir := filepath.Join(dir, "controller3")
	r := &nodeRecovery{
		app:             cli.System(),
		plan:            plan,
		seedDir:         filepath.Join(dir, "seed"),
		configFile:      filepath.Join(dir, "server.properties"),
		node:            &config.Node{NodeID: 3, LogDirs: []string{logDir}, MetadataLogDir: logDir},
		disk:            fsx.OS{},
		answerIsCurrent: true, // do not connect to any controllers
	}
	_, err = r.runSteps()

	const want = "still does not match the plan"
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("runSteps() error = %v, want one that contains %q", err, want)
	}
	if len(r.done) != 1 {
		t.Errorf("runSteps() performed the steps %q, want exactly one step", r.done)
	}
}
