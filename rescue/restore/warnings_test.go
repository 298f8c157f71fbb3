package restore_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/rescue/backup"
	"github.com/kraftctl/kraftctl/rescue/restore"
)

func TestNewerMetadataWarningSuggestsAlternative(t *testing.T) {
	const wantPrefix = "DO NOT START NODE 1 IF ANOTHER VOTER (nodes 2 and 3) HAS NEWER METADATA. "
	tests := []struct {
		name       string
		dynamic    bool
		wantSuffix string
	}{
		{
			name:    "dynamic quorum",
			dynamic: true,
			wantSuffix: "do not restore. Instead, format this node with --no-initial-controllers, start it, " +
				"and run 'kraftctl quorum join' on it.",
		},
		{
			name: "static quorum",
			wantSuffix: "do not restore. Instead, format an empty log directory for this node and start it " +
				"while the other voters have a leader.",
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			got := specificWarnings(t, newPlan(t, test.dynamic, nil, nil))
			if len(got) != 1 {
				t.Fatalf("warnings = %q, want exactly one", got)
			}
			if !strings.HasPrefix(got[0], wantPrefix) {
				t.Errorf("warning = %q, want prefix %q", got[0], wantPrefix)
			}
			if !strings.HasSuffix(got[0], test.wantSuffix) {
				t.Errorf("warning = %q, want suffix %q", got[0], test.wantSuffix)
			}
		})
	}
}

func TestEmptyReplicasWarningRequiresBrokers(t *testing.T) {
	tests := []struct {
		name        string
		brokers     int
		wantWarning bool
	}{
		{name: "no brokers", brokers: 0, wantWarning: false},
		{name: "one broker", brokers: 1, wantWarning: true},
		{name: "three brokers", brokers: 3, wantWarning: true},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			setBrokers := func(files map[string]string, details *backup.Details) {
				keepFirstVoter(files, details)
				details.Objects.Brokers = test.brokers
			}
			var want []string
			if test.wantWarning {
				want = []string{"A backup does not contain topic data."}
			}

			plan := newPlan(t, staticQuorum, setBrokers, nil)
			checkWarnings(t, specificWarnings(t, plan), want)
		})
	}
}

// checkWarnings checks that each warning begins with the corresponding prefix.
func checkWarnings(t *testing.T, warnings, wantPrefixes []string) {
	t.Helper()
	if len(warnings) != len(wantPrefixes) {
		t.Fatalf("warnings = %q, want prefixes %q", warnings, wantPrefixes)
	}
	for i, want := range wantPrefixes {
		if !strings.HasPrefix(warnings[i], want) {
			t.Errorf("warning %d = %q, want prefix %q", i, warnings[i], want)
		}
	}
}

// specificWarnings checks that plan has the general warnings about topic data and
// duplicate node IDs, and returns its other warnings.
func specificWarnings(t *testing.T, plan *restore.Plan) []string {
	t.Helper()
	warnings := plan.Warnings
	if plan.Role != restore.Observer {
		if len(warnings) == 0 || !strings.HasPrefix(warnings[0], "USE THIS RESTORE ONLY IF NO BROKER HAS TOPIC DATA") {
			t.Fatalf("warnings = %q, want the topic data warning first", warnings)
		}
		warnings = warnings[1:]
	}

	duplicateWarning := fmt.Sprintf("Never run two nodes with ID %d in cluster %s", plan.NodeID, clusterID)
	i := slices.IndexFunc(warnings, func(text string) bool { return strings.HasPrefix(text, duplicateWarning) })
	if i < 0 {
		t.Fatalf("warnings = %q, want one that begins with %q", warnings, duplicateWarning)
	}
	return slices.Delete(slices.Clone(warnings), i, i+1)
}
