//go:build conformance

package conformance

import (
	"testing"

	"github.com/kraftctl/kraftctl/internal/risky"
)

// follows declares that a test creates the fault for which the procedures are the fix, runs their
// commands as kraftctl or a runbook prints them, and then checks the acknowledged records, the
// topics and the quorum leader. Call it where the test follows the fix, and pass each procedure
// as risky.Name or procedures.Name, because the tests of package procedures look for these calls.
func follows(t *testing.T, procedures ...*risky.Procedure) {
	t.Helper()
	for _, procedure := range procedures {
		t.Logf("following the risky procedure %s", procedure.Name)
	}
}
