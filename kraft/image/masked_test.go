package image_test

import (
	"encoding/json"
	"math"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/image"
)

func TestMaskedEncodesNonFiniteQuotas(t *testing.T) {
	field := image.FieldChange{Old: math.NaN(), New: math.Inf(1)}
	changes := image.Masked([]image.Change{{Fields: []image.FieldChange{field}}}, false)

	const want = `"before":"NaN","after":"+Inf"`
	got, err := json.Marshal(changes)
	if err != nil || !strings.Contains(string(got), want) {
		t.Errorf("Marshal() = %s, %v; want it to contain %s", got, err, want)
	}
}
