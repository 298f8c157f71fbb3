// Package once shares the result of a function that waits for the network.
package once

import "sync"

// Value is like [sync.OnceValue], but concurrent callers wait for a channel instead of a mutex. The
// fake clock of package synctest stands still while any goroutine waits for a mutex, so a request
// in f could never time out.
func Value[T any](f func() T) func() T {
	value := sync.OnceValue(f)
	turn := make(chan struct{}, 1)
	return func() T {
		turn <- struct{}{}
		defer func() { <-turn }()
		return value()
	}
}
