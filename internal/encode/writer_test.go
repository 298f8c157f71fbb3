package encode

import (
	"io"
	"testing"
)

func TestWriteJSONDoesNotAllocateForCommonTypes(t *testing.T) {
	number := int32(1000)
	name := "name"
	values := []any{&number, &name, &[]int32{1, 2}, &[]string{"a", "b"}, "*"}
	report := Members(func(add func(string, any)) {
		for _, value := range values {
			add("key", value)
		}
	})

	w := writer{out: io.Discard}
	allocs := testing.AllocsPerRun(10, func() { w.writeJSON(report, 0) })
	if allocs > 0 {
		t.Errorf("writeJSON allocated %v times, want 0", allocs)
	}
}
