//go:build !linux

package fsx

import "errors"

// worker would have the rights of another user: only Linux gives them to a single thread.
type worker struct{ user User }

func workerFor(User) (*worker, error) {
	return nil, errors.New("switching users is supported only on Linux")
}

func (*worker) do(job func() error) error { return job() }
