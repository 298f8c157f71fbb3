// Network queries mostly wait, so each gets a goroutine.

package online

import (
	"context"
	"sync"
	"time"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// ForEachQuery calls query for all items concurrently, and waits for the calls to return.
func ForEachQuery[T any](items []T, query func(T)) {
	var group sync.WaitGroup
	for _, item := range items {
		group.Go(func() { query(item) })
	}
	group.Wait()
}

// queryTogether calls all queries at once, and waits for them to return. Their requests to one server
// then share a round trip.
func queryTogether(queries ...func()) {
	ForEachQuery(queries, func(query func()) { query() })
}

// forEachProbe is like [ForEachQuery], but runs at most maxConcurrentProbes calls at once.
// It is for items whose number grows with the size of the cluster.
func forEachProbe[T any](items []T, probe func(T)) {
	sliceutil.ForEachConcurrently(items, maxConcurrentProbes, func(_ int, item T) { probe(item) })
}

// Sleep waits until the duration has elapsed. It returns false if ctx ends first.
func Sleep(ctx context.Context, duration time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(duration):
		return true
	}
}
