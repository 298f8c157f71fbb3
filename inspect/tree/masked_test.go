package tree_test

import (
	"encoding/json"
	"math"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/tree"
)

// TestMaskedEncodesNonFiniteQuotas checks that quota values for which JSON has no number
// are encoded as strings.
func TestMaskedEncodesNonFiniteQuotas(t *testing.T) {
	field := tree.FieldChange{Old: math.NaN(), New: math.Inf(1)}
	changes := []tree.Change{{Fields: []tree.FieldChange{field}}}

	const showSecrets = false
	got, err := json.Marshal(tree.Masked(changes, showSecrets))
	if err != nil {
		t.Fatalf("Marshal: %v", err)
	}

	const want = `"before":"NaN","after":"+Inf"`
	if !strings.Contains(string(got), want) {
		t.Errorf("Marshal() = %s, want it to contain %s", got, want)
	}
}
