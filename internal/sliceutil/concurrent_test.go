package sliceutil_test

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

func TestForEachConcurrently(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		items := []string{"a", "b", "c", "d", "e"}
		visited := make([]string, len(items))
		start := time.Now()
		sliceutil.ForEachConcurrently(items, 2, func(i int, item string) {
			time.Sleep(time.Second)
			visited[i] = item
		})

		if elapsed := time.Since(start); elapsed != 3*time.Second || !slices.Equal(visited, items) {
			t.Errorf("visited %q in %v, want %q in 3s", visited, elapsed, items)
		}
	})
}
