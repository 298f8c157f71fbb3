//go:build !linux

package fsx

import "errors"

// worker is a placeholder. Only Linux can give a single thread another user's permissions.
type worker struct{ user User }

func workerFor(User) (*worker, error) {
	return nil, errors.New("switching users is supported only on Linux")
}

// do runs job with the permissions of the process.
func (*worker) do(job func() error) error { return job() }
