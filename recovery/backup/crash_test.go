package backup_test

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/archive"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/inputfs"
	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/recovery/backup"
	"github.com/kraftctl/kraftctl/testkit/crash"
)

const backupPath = "/out/b.tar.zst"

// TestPowerFailureLeavesNoPartialBackup simulates a power failure after every disk
// operation. The backup must then be either complete or absent, and in the latter case
// repeating the command must succeed.
func TestPowerFailureLeavesNoPartialBackup(t *testing.T) {
	node, dir := loadNode(t)
	disk := crash.New()
	if err := disk.Mkdir("/out", 0o755); err != nil {
		t.Fatal(err)
	}
	disk.Settle()

	const (
		statesPerOperation = 6
		minStates          = 20 // guards against a simulation that checks almost nothing
	)
	var states, statesWithBackup int
	disk.After = func(crash.Operation) {
		seed := uint64(states)
		for crashed := range disk.States(statesPerOperation, seed) {
			states++
			if hasBackup(t, crashed) {
				statesWithBackup++
				continue
			}
			checkLeftovers(t, crashed)
			checkRetrySucceeds(t, node, dir, crashed)
		}
	}
	if err := writeBackup(t, node, dir, disk); err != nil {
		t.Fatal(err)
	}

	if states < minStates {
		t.Errorf("tested %d crash states, want at least %d", states, minStates)
	}
	if statesWithBackup == 0 {
		t.Errorf("none of %d crash states has a backup, want at least 1", states)
	}
}

// checkRetrySucceeds checks that repeating an interrupted backup creates the archive.
func checkRetrySucceeds(t *testing.T, node fs.FS, dir string, crashed *crash.Disk) {
	t.Helper()
	if err := writeBackup(t, node, dir, crashed); err != nil {
		t.Errorf("repeating the backup after a power failure: %v", err)
		return
	}
	if !hasBackup(t, crashed) {
		t.Errorf("repeating the backup after a power failure did not create %s", backupPath)
	}
}

// writeBackup backs up the log in dir to backupPath on disk, as the backup command does.
func writeBackup(t *testing.T, node fs.FS, dir string, disk fsx.FS) error {
	t.Helper()
	src := &backup.Source{FS: node, Dir: dir, DisplayRoot: "node"}
	return backup.Take(src, backup.Options{}, func(plan *backup.Plan) error {
		var manifest archive.Manifest
		return stage.NewFile(t.Context(), disk, stage.Result{
			Path: backupPath,
			Mode: stage.Secret,
			Write: func(w io.Writer) (err error) {
				manifest, err = plan.Write(w, "kraftctl test", backupTime)
				return err
			},
			Check: func(r io.Reader) error {
				_, err := readBack(t, r)
				return err
			},
			Reports: func() []stage.File {
				return stage.Reports("/out/b", strings.Join(plan.Details.Lines(), "\n"), manifest)
			},
		})
	})
}

// hasBackup reports whether backupPath exists, and fails the test if it is not a valid archive.
func hasBackup(t *testing.T, disk *crash.Disk) bool {
	t.Helper()
	data, err := disk.ReadFile(backupPath)
	if errors.Is(err, fs.ErrNotExist) {
		return false
	}
	if err != nil {
		t.Fatal(err)
	}

	a, err := archive.Read(bytes.NewReader(data), backupPath, inputfs.Options{})
	if err != nil {
		t.Fatalf("%s exists but is not a valid archive: %v", backupPath, err)
	}
	if err := a.Close(); err != nil {
		t.Errorf("closing %s: %v", backupPath, err)
	}
	return true
}

// checkLeftovers checks that an interrupted backup left only its temporary file and reports.
func checkLeftovers(t *testing.T, disk *crash.Disk) {
	t.Helper()
	entries, err := disk.ReadDir("/out")
	if err != nil {
		t.Fatal(err)
	}

	for _, entry := range entries {
		name := entry.Name()
		isTemporary := name == "b.tar.zst.kraftctl-part"
		isReport := strings.HasPrefix(name, "b.report.")
		if !isTemporary && !isReport {
			t.Errorf("the interrupted backup left the unexpected file %s", name)
		}
	}
}
