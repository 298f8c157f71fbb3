package metadata

import (
	"slices"
	"testing"
)

// The shortcut is written by hand, so it must agree with the generated shape in every version.
func TestPlainPartitionAgreesWithShape(t *testing.T) {
	shape := &shapes[partitionKey]
	for version := range shape.latest + 1 {
		oneBroker := []byte{2, 0, 0, 0, 7}
		value := slices.Concat([]byte{frameVersion, partitionKey, version}, make([]byte, 20),
			oneBroker, oneBroker, []byte{1, 1}, make([]byte, 12))
		if version >= 1 {
			value = slices.Concat(value, []byte{2}, make([]byte, 16))
		}
		value = append(value, 0)
		if !isPlainPartition(value) {
			t.Errorf("version %d: the shortcut rejected an ordinary record", version)
		}

		check := func(value []byte) {
			if isPlainPartition(value) && !shape.matches(value[3:], version) {
				t.Fatalf("only the shortcut accepted %x", value)
			}
		}
		check(value)
		check(append(slices.Clone(value), 0))
		for i := 3; i < len(value); i++ {
			check(value[:i])
			changed := slices.Clone(value)
			for b := range 256 {
				changed[i] = byte(b)
				check(changed)
			}
		}
	}
}
