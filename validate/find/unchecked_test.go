package find

import (
	"fmt"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/validate/filekind"
)

func TestGroupSkippedLimitsCommands(t *testing.T) {
	var files []finding.Skipped
	for i := range maxListedCommands + 2 {
		files = append(files, UncheckedFile(fmt.Sprintf("values-%d.yaml", i), filekind.HelmValues, ""))
	}

	entries := GroupSkipped(files)
	if len(entries) != maxListedCommands+1 {
		t.Fatalf("GroupSkipped() = %+v, want %d entries", entries, maxListedCommands+1)
	}
	for _, entry := range entries[:maxListedCommands] {
		if !strings.Contains(entry.Fix.Text, entry.File) {
			t.Errorf("the fix for %s is %q, want a command for that file", entry.File, entry.Fix)
		}
	}
	if rest := entries[maxListedCommands]; !strings.Contains(rest.Fix.Text, "--output json") {
		t.Errorf("the fix for %s is %q, want a reference to --output json", rest.What, rest.Fix)
	}
}
