package sliceutil

import (
	"runtime"
	"slices"
)

// SortedSet returns a sorted copy of list without duplicates.
func SortedSet(list []string) []string { return slices.Compact(slices.Sorted(slices.Values(list))) }

func CountTrue(conditions ...bool) int {
	count := 0
	for _, isTrue := range conditions {
		if isTrue {
			count++
		}
	}
	return count
}

// ForEachInParallel calls visit for each item, on all CPUs, and waits for the calls.
func ForEachInParallel[T any](items []T, visit func(i int, item T)) {
	ForEachConcurrently(items, runtime.GOMAXPROCS(0), visit)
}
