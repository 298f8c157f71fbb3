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
	fact := gather(func() (bool, error) {
		forEachRead(100, func(i int) {
			if i == 50 {
				panic("hostile file")
			}
		})
		return true, nil
	})
	if fact.Known() || fact.Reason.Cause != InternalError {
		t.Errorf("the fact is %+v, want an internal error", fact)
	}
}
