package kafka

import (
	"context"
	"iter"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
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

// pipelineDepth is how many requests [pipeline] has in flight.
const pipelineDepth = 16

// pipeline sends independent requests to one server without waiting for each response, and yields the
// results in order.
func pipeline[R kmsg.Request](
	ctx context.Context, server kmsg.Requestor, requests []R,
) iter.Seq2[kmsg.Response, error] {
	return func(yield func(kmsg.Response, error) bool) {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()

		for window := range slices.Chunk(requests, pipelineDepth) {
			var calls []*call
			for _, req := range window {
				calls = append(calls, startCall(func() (kmsg.Response, error) { return server.Request(ctx, req) }))
			}
			for _, pending := range calls {
				<-pending.done
				if !yield(pending.resp, pending.err) {
					return
				}
			}
		}
	}
}
