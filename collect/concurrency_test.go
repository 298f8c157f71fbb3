package collect

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
)

func TestReadersAreConcurrentAndBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const count = 1000
		var started atomic.Int64
		release := make(chan struct{})
		go forEachRead(count, func(int) {
			started.Add(1)
			<-release
		})

		synctest.Wait()
		if got := started.Load(); got != maxReaders {
			t.Errorf("%d reads are in progress, want %d", got, maxReaders)
		}

		close(release)
		synctest.Wait()
		if got := started.Load(); got != count {
			t.Errorf("%d reads were made, want %d", got, count)
		}
	})
}

func TestPanicOfReaderMakesFactUnknown(t *testing.T) {
	const (
		reads         = 100
		panickingRead = reads / 2
	)
	fact := gather(func() (bool, error) {
		forEachRead(reads, func(i int) {
			if i == panickingRead {
				panic("hostile file")
			}
		})
		return true, nil
	})
	if fact.Known() {
		t.Errorf("gather() = %+v, want an unknown fact", fact)
	}
	if got := fact.Reason.Cause; got != InternalError {
		t.Errorf("Cause = %s, want %s", got, InternalError)
	}
}
