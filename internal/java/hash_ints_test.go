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
	tests := []struct {
		name string
		keys []int32 // in insertion order
		want []int32 // in the iteration order of the copy
	}{
		{
			name: "colliding keys",
			keys: []int32{7, 8, 9, 17, 23, 70000},
			want: []int32{17, 70000, 7, 23, 8, 9},
		},
		{name: "copy has fewer buckets", keys: []int32{7, 8, 9}, want: []int32{8, 9, 7}},
		{name: "largest key", keys: []int32{1, 2147483647}, want: []int32{2147483647, 1}},
		{name: "small keys", keys: []int32{1, 2, 3}, want: []int32{1, 2, 3}},
		{name: "empty", keys: nil, want: nil},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			original := java.HashOrder(test.keys, java.IntHash, java.DefaultBuckets)
			got := java.HashOrder(original, java.IntHash, java.CopyBuckets(len(original)))
			if !slices.Equal(got, test.want) {
				t.Errorf("order of the copy of a map with keys %d = %d, want %d", test.keys, got, test.want)
			}
		})
	}
}
