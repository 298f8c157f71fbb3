package remote

import (
	"context"
)

// An Answer holds the result of querying one server.
type Answer[T any] struct {
	Value T
	Err   error
}

// First queries all servers concurrently, so that those that are down cause no delay, and
// returns only the first successful answer. If all queries fail, it returns all answers in
// the order of servers, which keeps error messages deterministic.
func First[T any](
	ctx context.Context, servers []string, query func(ctx context.Context, server string) (T, error),
) []Answer[T] {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	answers := make([]Answer[T], len(servers))
	done := make(chan int, len(servers))
	for i, server := range servers {
		go func() {
			answers[i].Value, answers[i].Err = query(ctx, server)
			done <- i
		}()
	}

	for range servers {
		i := <-done
		if answers[i].Err == nil {
			return answers[i : i+1]
		}
	}
	return answers
}
