// Disk reads are many and short, so a fixed pool of goroutines performs them.

package ondisk

import (
	"sync"
	"sync/atomic"
)

// forEachRead calls read with each index below count, in up to [MaxReaders] goroutines.
func forEachRead(count int, read func(i int)) {
	usefulReaders := max(1, count/partitionsPerReader)
	ReadInPool(count, min(usefulReaders, MaxReaders), read)
}

// readTogether calls all reads at once, and waits for them to return.
func readTogether(reads ...func()) {
	ReadInPool(len(reads), len(reads), func(i int) { reads[i]() })
}

// ReadInPool calls read with each index below count, in up to readerCount goroutines. If a call
// panics, ReadInPool panics in the calling goroutine, so that [facts.Gather] can recover.
func ReadInPool(count, readerCount int, read func(i int)) {
	panics := make([]any, count)
	readProtected := func(i int) {
		defer func() { panics[i] = recover() }()
		read(i)
	}

	// Each reader claims the next unread index until none is left.
	var claimed atomic.Int64
	var readers sync.WaitGroup
	for range min(count, readerCount) {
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
