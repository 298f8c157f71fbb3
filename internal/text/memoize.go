package text

import (
	"strings"
	"sync"
)

// Memoize returns a function that remembers the recent results of compute, which must depend only
// on its argument. It is for slow tests of the names and values that a large input repeats. The
// function is safe for concurrent use, and its memory is bounded. Callers must not modify a result.
func Memoize[T any](compute func(string) T) func(string) T {
	const (
		maxResults = 1000
		maxLength  = 256
	)
	var (
		mutex   sync.Mutex
		results map[string]T
	)

	return func(s string) T {
		if len(s) > maxLength {
			return compute(s)
		}

		mutex.Lock()
		result, isKnown := results[s]
		mutex.Unlock()
		if isKnown {
			return result
		}

		s = strings.Clone(s) // it may be part of a large string
		result = compute(s)

		mutex.Lock()
		defer mutex.Unlock()
		if results == nil || len(results) >= maxResults {
			results = map[string]T{} // a full cache starts over
		}
		results[s] = result
		return result
	}
}
