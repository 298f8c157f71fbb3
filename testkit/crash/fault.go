package crash

import "io/fs"

// Operation is one call to a [Disk] or to one of its open files.
type Operation struct {
	Name string // such as "rename"
	Path string // for a rename, the old path
}

// Fault makes operations of a [Disk] fail.
//
// A typical test runs once with At set to 0 to count the operations in Trace, and then
// once for each of them with At set to its number.
type Fault struct {
	// Errno is the cause of the failure. It is returned inside an [fs.PathError].
	Errno error
	// At is the number of the first operation that fails, counting from 1. If it is 0, no
	// operation fails.
	At int
	// Persistent makes all later operations fail too, as on a disk that has gone offline.
	Persistent bool
	// SameOperationOnly limits Persistent to operations that have the same name as the
	// first failed one.
	SameOperationOnly bool

	// Trace records every operation so far, including those that failed.
	Trace []Operation
}

// Failed returns the first operation that failed, and whether any has failed.
func (f *Fault) Failed() (Operation, bool) {
	if f.At == 0 || f.At > len(f.Trace) {
		return Operation{}, false
	}
	return f.Trace[f.At-1], true
}

// inject records an operation, and returns an error if the operation must fail. It does
// nothing if f is nil.
func (f *Fault) inject(name, path string) error {
	if f == nil {
		return nil
	}
	f.Trace = append(f.Trace, Operation{Name: name, Path: path})
	if !f.failsLatest() {
		return nil
	}
	return &fs.PathError{Op: name, Path: path, Err: f.Errno}
}

// failsLatest reports whether the last operation in Trace must fail.
func (f *Fault) failsLatest() bool {
	firstFailure, ok := f.Failed()
	switch {
	case !ok:
		return false
	case len(f.Trace) == f.At:
		return true
	case !f.Persistent:
		return false
	case f.SameOperationOnly:
		return f.Trace[len(f.Trace)-1].Name == firstFailure.Name
	default:
		return true
	}
}
