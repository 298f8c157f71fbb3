package image_test

import (
	"encoding/json"
	"math"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/image"
)

// TestMaskedEncodesNonFiniteQuotas checks that quota values for which JSON has no number
// are encoded as strings.
func TestMaskedEncodesNonFiniteQuotas(t *testing.T) {
	field := image.FieldChange{Old: math.NaN(), New: math.Inf(1)}
	changes := []image.Change{{Fields: []image.FieldChange{field}}}

	const showSecrets = false
	got, err := json.Marshal(image.Masked(changes, showSecrets))
	if err != nil {
		t.Fatalf("Marshal: %v", err)
	}

	const want = `"before":"NaN","after":"+Inf"`
	if !strings.Contains(string(got), want) {
		t.Errorf("Marshal() = %s, want it to contain %s", got, want)
	}
}
