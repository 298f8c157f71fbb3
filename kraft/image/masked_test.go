package image_test

import (
	"encoding/json"
	"math"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/image"
)

func TestAChangeOfAnInfiniteQuotaIsJSON(t *testing.T) {
	changes := image.Masked([]image.Change{{Fields: []image.FieldChange{{Old: math.NaN(), New: math.Inf(1)}}}}, false)
	if got, err := json.Marshal(changes); err != nil || !strings.Contains(string(got), `"before":"NaN","after":"+Inf"`) {
		t.Errorf("%s, %v", got, err)
	}
}
