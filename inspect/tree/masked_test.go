package tree_test

import (
	"encoding/json"
	"math"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/tree"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// TestMaskedEncodesNonFiniteQuotas checks that quota values for which JSON has no number
// are encoded as strings.
func TestMaskedEncodesNonFiniteQuotas(t *testing.T) {
	field := tree.FieldChange{Old: math.NaN(), New: math.Inf(1)}
	changes := []tree.Change{{Fields: []tree.FieldChange{field}}}

	got, err := json.Marshal(sliceutil.Map(changes, tree.Change.Masked))
	if err != nil {
		t.Fatalf("Marshal: %v", err)
	}

	const want = `"before":"NaN","after":"+Inf"`
	if !strings.Contains(string(got), want) {
		t.Errorf("Marshal() = %s, want it to contain %s", got, want)
	}
}

func TestValueThatBecomesSecretIsMasked(t *testing.T) {
	value := func(text string, isSecret bool) *tree.Node {
		return tree.Leaf(func() []tree.Field { return []tree.Field{{Value: text, Secret: isSecret}} })
	}

	changes := tree.DiffNodes("/key", value("plain", false), value("password=hunter2", true))
	if got := changes[0].Masked().Fields[0].New; got != release.Redacted {
		t.Errorf("the new value is %q, want %q", got, release.Redacted)
	}
}
