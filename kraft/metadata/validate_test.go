package metadata

import (
	"fmt"
	"slices"
	"testing"
)

// TestUntaggedPartitionAgreesWithShape verifies that the hand-written isUntaggedPartition
// accepts an ordinary record, and no damaged record that the generated shape rejects.
func TestUntaggedPartitionAgreesWithShape(t *testing.T) {
	layout := &shapes[partitionKey]
	ordinary := &PartitionRecord{Replicas: []int32{7}, Isr: []int32{7}, Directories: []UUID{{}}}

	for version := range layout.latest + 1 {
		t.Run(fmt.Sprintf("version %d", version), func(t *testing.T) {
			value := AppendFramed(nil, ordinary, int16(version))
			if !isUntaggedPartition(value) {
				t.Errorf("isUntaggedPartition(%x) = false, want true", value)
			}

			for _, variant := range bodyVariants(value) {
				if isUntaggedPartition(variant) && !layout.matches(variant[headerSize:], version) {
					t.Fatalf("isUntaggedPartition(%x) = true, but the shape does not match", variant)
				}
			}
		})
	}
}

func TestLongTagCountIsInconclusive(t *testing.T) {
	// The last byte of a record without tagged fields is their count.
	value := AppendFramed(nil, &BeginTransactionRecord{}, 0)
	value[len(value)-1] = continuationBit

	// Read as a single byte, the count would be 128, so add that many null names.
	nullName := []byte{0, prefixSize, nullPrefix} // tag number, size and content
	value = append(value, slices.Repeat(nullName, continuationBit)...)

	if IsCertainlyValid(value) {
		t.Errorf("IsCertainlyValid(%x) = true, want false", value)
	}
}

// bodyVariants returns value itself, value with an extra byte, and every result of truncating
// its body or of replacing one byte of its body.
func bodyVariants(value []byte) [][]byte {
	variants := [][]byte{value, append(slices.Clone(value), 0)}
	for i := headerSize; i < len(value); i++ {
		variants = append(variants, value[:i])
		for b := range 256 {
			changed := slices.Clone(value)
			changed[i] = byte(b)
			variants = append(variants, changed)
		}
	}
	return variants
}
