package fsx

import "sync/atomic"

// readObserver is global because callers create an OS value wherever they need one. A hook
// in that value would miss most files.
var readObserver atomic.Pointer[func(name string)]

// ObserveReads calls observe with the name of every file that is opened for reading, until
// stop is called. The calls may be concurrent. There is at most one observer at a time.
func ObserveReads(observe func(name string)) (stop func()) {
	readObserver.Store(&observe)
	return func() { readObserver.CompareAndSwap(&observe, nil) }
}

func notifyRead(name string) {
	if observe := readObserver.Load(); observe != nil {
		(*observe)(name)
	}
}
