//go:build kubernetes

package kubernetes

import (
	"testing"

	"github.com/kraftctl/kraftctl/internal/risky"
)

// follows declares that the calling test carries out a risky procedure as kraftctl prints it. The
// tests of package risky look for these calls, here and in the parent directory.
func follows(t *testing.T, procedure *risky.Procedure) {
	t.Helper()
	t.Logf("following the risky procedure %s", procedure.Name)
}
