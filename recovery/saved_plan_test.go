package recovery_test

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/recovery"
	"github.com/kraftctl/kraftctl/recovery/apply"
)

func TestOlderPlanOpensButIsNotApplied(t *testing.T) {
	older := recovery.NewOlderPlan(t)
	out := filepath.Join(t.TempDir(), "seed")
	if err := apply.Save(t.Context(), older, out); err != nil {
		t.Fatal(err)
	}

	if _, _, err := recovery.ReadPlan(out); err != nil {
		t.Errorf("ReadPlan(plan of version %d) = %v, want no error", older.Version, err)
	}
	const want = "would decide differently"
	if _, err := apply.ReadSaved(out, older.Hash); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("ReadSaved(plan of version %d) = %v, want an error that contains %q", older.Version, err, want)
	}
}
