package java

import (
	"slices"
	"unicode/utf16"
)

// DefaultBuckets is the initial capacity of a HashMap or HashSet that is created without
// one.
const DefaultBuckets = 16

// StringHash returns the String.hashCode of text.
func StringHash(text string) int32 {
	var hash int32
	for _, unit := range utf16.Encode([]rune(text)) {
		hash = 31*hash + int32(unit)
	}
	return hash
}

// IntHash returns the Integer.hashCode of n.
func IntHash(n int32) int32 { return n }

// CopyBuckets returns the capacity of `new HashMap<>(map)` for a map with the given
// number of keys. `new HashSet<>(collection)` uses the larger of this and
// [DefaultBuckets].
func CopyBuckets(keyCount int) int {
	if keyCount == 0 {
		return DefaultBuckets
	}

	// Java computes the required capacity in single precision, and rounds it up to a power
	// of two.
	const loadFactor = 0.75
	required := int(float32(keyCount)/loadFactor + 1)
	buckets := 1
	for buckets < required {
		buckets *= 2
	}
	return buckets
}

// HashOrder returns keys in the iteration order of a HashMap that starts with the given
// number of buckets, a power of two, and receives the keys one by one. The keys must be
// distinct.
//
// Java also grows a small table when nine keys share a bucket; HashOrder does not.
func HashOrder[K comparable](keys []K, hash func(K) int32, initialBuckets int) []K {
	// The table doubles whenever it is more than three quarters full.
	buckets := initialBuckets
	for len(keys)*4 > buckets*3 {
		buckets *= 2
	}

	// HashMap mixes the high bits of the hash into the low bits that select the bucket.
	bucket := func(key K) int {
		h := uint32(hash(key))
		return int(h^(h>>16)) & (buckets - 1)
	}

	// Keys in the same bucket stay in insertion order.
	ordered := slices.Clone(keys)
	slices.SortStableFunc(ordered, func(a, b K) int { return bucket(a) - bucket(b) })
	return ordered
}
