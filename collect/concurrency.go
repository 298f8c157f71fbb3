// This file has the two ways in which the package works concurrently. Network queries
// mostly wait, so each gets a goroutine. Disk reads are many and short, so a fixed pool of
// goroutines shares them.

package collect

import (
	"sync"
	"sync/atomic"
)

// forEachQuery calls query for all items concurrently, and waits for the calls to return.
func forEachQuery[T any](items []T, query func(T)) {
	var group sync.WaitGroup
	for _, item := range items {
		group.Go(func() { query(item) })
	}
	group.Wait()
}

// queryTogether calls all queries at once, and waits for them to return. Their requests to one server
// then share a round trip.
func queryTogether(queries ...func()) {
	forEachQuery(queries, func(query func()) { query() })
}

// forEachProbe is like [forEachQuery], but runs at most maxConcurrentProbes calls at once.
// It is for items whose number grows with the size of the cluster.
func forEachProbe[T any](items []T, probe func(T)) {
	slots := make(chan struct{}, maxConcurrentProbes)
	forEachQuery(items, func(item T) {
		slots <- struct{}{}
		defer func() { <-slots }()
		probe(item)
	})
}

// forEachRead calls read with each index below count, in up to maxReaders goroutines.
func forEachRead(count int, read func(i int)) {
	usefulReaders := max(1, count/partitionsPerReader)
	readInPool(count, min(usefulReaders, maxReaders), read)
}

// readTogether calls all reads at once, and waits for them to return.
func readTogether(reads ...func()) {
	readInPool(len(reads), len(reads), func(i int) { reads[i]() })
}

// readInPool calls read with each index below count, in readerCount goroutines. If a call
// panics, readInPool panics in the calling goroutine, so that [gather] can recover.
func readInPool(count, readerCount int, read func(i int)) {
	panics := make([]any, count)
	readProtected := func(i int) {
		defer func() { panics[i] = recover() }()
		read(i)
	}

	// Each reader claims the next unread index until none is left.
	var claimed atomic.Int64
	var readers sync.WaitGroup
	for range readerCount {
		readers.Go(func() {
			for {
				i := int(claimed.Add(1)) - 1
				if i >= count {
					return
				}
				readProtected(i)
			}
		})
	}
	readers.Wait()

	for _, problem := range panics {
		if problem != nil {
			panic(problem)
		}
	}
}
