package backup_test

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/source"
	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/internal/testkit/crash"
	"github.com/kraftctl/kraftctl/rescue/archive"
	"github.com/kraftctl/kraftctl/rescue/backup"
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

	var states, completed int
	disk.After = func(crash.Operation) {
		for crashed := range disk.States(6, uint64(states)) {
			states++
			if hasBackup(t, crashed) {
				completed++
				continue
			}

			checkLeftovers(t, crashed)
			if err := writeBackup(t, node, dir, crashed); err != nil || !hasBackup(t, crashed) {
				t.Errorf("repeating the backup after a power failure created no backup (error: %v)", err)
			}
		}
	}
	if err := writeBackup(t, node, dir, disk); err != nil {
		t.Fatal(err)
	}

	if states < 20 || completed == 0 {
		t.Errorf("tested %d states, %d with a backup; want at least 20 and 1", states, completed)
	}
}

// writeBackup backs up the log in dir to backupPath on disk, as the backup command does.
func writeBackup(t *testing.T, node fs.FS, dir string, disk fsx.FS) error {
	t.Helper()
	return backup.Take(node, dir, "node", backup.Options{}, func(plan *backup.Plan) error {
		var manifest archive.Manifest
		return stage.NewFile(t.Context(), disk, stage.Result{
			Path: backupPath,
			Mode: stage.Secret,
			Write: func(w io.Writer) (err error) {
				manifest, err = plan.Write(w, "kraftctl test", created)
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

	if a, err := archive.Read(bytes.NewReader(data), backupPath, source.Options{}); err != nil || a.Close() != nil {
		t.Errorf("%s exists but is not a valid archive: %v", backupPath, err)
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
		if name := entry.Name(); name != "b.tar.zst.kraftctl-part" && !strings.HasPrefix(name, "b.report.") {
			t.Errorf("the interrupted backup left the unexpected file %s", name)
		}
	}
}
