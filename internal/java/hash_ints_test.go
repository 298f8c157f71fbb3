package java_test

import (
	"slices"
	"testing"

	"github.com/kraftctl/kraftctl/internal/java"
)

// TestIntMapCopyOrder checks the order of a copied HashMap with integer keys. The
// expected orders are those of the voters that kafka-storage 3.9.2, 4.0.2, 4.2.1, 4.3.1
// and 4.4.0 wrote to the snapshot for --initial-controllers.
func TestIntMapCopyOrder(t *testing.T) {
	tests := []struct{ in, want []int32 }{
		{in: []int32{7, 8, 9, 17, 23, 70000}, want: []int32{17, 70000, 7, 23, 8, 9}},
		{in: []int32{7, 8, 9}, want: []int32{8, 9, 7}},
		{in: []int32{1, 2147483647}, want: []int32{2147483647, 1}},
		{in: []int32{1, 2, 3}, want: []int32{1, 2, 3}},
		{in: nil, want: nil},
	}

	for _, test := range tests {
		first := java.HashOrder(test.in, java.IntHash, java.DefaultBuckets)
		if got := java.HashOrder(first, java.IntHash, java.CopyBuckets(len(first))); !slices.Equal(got, test.want) {
			t.Errorf("the copy of a map with %d has the order %d; want %d", test.in, got, test.want)
		}
	}
}
