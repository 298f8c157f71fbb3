// Network queries mostly wait, so each gets a goroutine.

package online

import (
	"context"
	"time"

	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// These limits bound the queries that run at once. The remaining queries wait for their turn.
const (
	// maxConcurrentQueries is high, so that silent servers usually cost only one timeout in total.
	maxConcurrentQueries = 256
	maxConcurrentProbes  = 32
)

// ForEachQuery calls query for all items concurrently, and waits for the calls to return.
func ForEachQuery[T any](items []T, query func(T)) {
	forEachLimited(items, maxConcurrentQueries, query)
}

// queryTogether calls all queries at once, and waits for them to return. Their requests to one server
// then share a round trip.
func queryTogether(queries ...func()) {
	ForEachQuery(queries, func(query func()) { query() })
}

// forEachProbe is like [ForEachQuery], for queries whose responses can be large.
func forEachProbe[T any](items []T, probe func(T)) {
	forEachLimited(items, maxConcurrentProbes, probe)
}

func forEachLimited[T any](items []T, limit int, query func(T)) {
	sliceutil.ForEachConcurrently(items, limit, func(_ int, item T) { query(item) })
}

// concurrency returns how many brokers to query at once in a cluster that was reached by r, given the
// limit for direct connections.
func (r *Route) concurrency(limit int) int {
	if r.Options.Dial != nil {
		return source.MaxConcurrentForwards
	}
	return limit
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
