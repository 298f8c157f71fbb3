package fsx

import (
	"io/fs"
	"sync/atomic"
)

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

// faultInjector is global for the same reason as readObserver.
var faultInjector atomic.Pointer[func(op, name string) error]

// InjectFaults lets a test simulate a failing disk. Until stop is called, [OS] calls inject before
// each operation "open" or "stat", possibly concurrently. If inject returns an error, the operation
// fails with it. There is at most one injector at a time.
func InjectFaults(inject func(op, name string) error) (stop func()) {
	faultInjector.Store(&inject)
	return func() { faultInjector.CompareAndSwap(&inject, nil) }
}

// injectedFault returns the error with which a test wants an operation to fail, or nil.
func injectedFault(op, name string) error {
	inject := faultInjector.Load()
	if inject == nil {
		return nil
	}
	if err := (*inject)(op, name); err != nil {
		return &fs.PathError{Op: op, Path: name, Err: err}
	}
	return nil
}
