#!/bin/sh
# franz-go 1.22.4: buffered records fail without a retry if a broker closes a new connection during a Metadata request.
#
#   closed during Produce:                         acknowledged
#   closed during Metadata:                        broker closed the connection immediately after a request was issued, [...] is SASL missing?
#   closed during Metadata, with AlwaysRetryEOF:   acknowledged
#
# One would expect the default producer, which has unlimited retries, to retry after any lost connection, as it does for Produce. But it
# treats an EOF on a new connection as a sign of missing credentials, and a permanent metadata error fails the records. A producer can
# therefore fail during a rolling restart of a cluster that does not use SASL.
#
# Seen with the broker simulation of franz-go, on loopback. Requires go and a Go proxy. Exit status 0 means that the behavior is unchanged.
set -eu
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

cat > main.go <<'GO'
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// produce writes two records. While the second is buffered, the broker closes the connection during the next three
// requests with the given key. The client has at most two connections for such requests, so at least one request uses a new connection.
func produce(key kmsg.Key, options ...kgo.Opt) string {
	cluster := kfake.MustCluster(kfake.NumBrokers(1), kfake.SeedTopics(1, "orders"))
	defer cluster.Close()
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(cluster.ListenAddrs()...), kgo.ProducerLinger(5*time.Second))...)
	if err != nil {
		log.Fatal(err)
	}
	defer client.Close()

	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	if err := client.ProduceSync(ctx, &kgo.Record{Topic: "orders"}).FirstErr(); err != nil {
		log.Fatal(err)
	}

	const closeCount = 3
	var closed atomic.Int32
	for range closeCount {
		cluster.ControlKey(int16(key), func(kmsg.Request) (kmsg.Response, error, bool) {
			closed.Add(1)
			return nil, errors.New("shutting down"), true
		})
	}
	result := make(chan error, 1)
	client.Produce(ctx, &kgo.Record{Topic: "orders"}, func(_ *kgo.Record, err error) { result <- err })
	client.ForceMetadataRefresh()
	if err := <-result; err != nil {
		return err.Error()
	}
	if closed.Load() != closeCount {
		log.Fatalf("the broker closed %d connections, want %d", closed.Load(), closeCount)
	}
	return "acknowledged"
}

func main() {
	fmt.Println("closed during Produce:", produce(kmsg.Produce))
	fmt.Println("closed during Metadata:", produce(kmsg.Metadata))
	fmt.Println("closed during Metadata, with AlwaysRetryEOF:", produce(kmsg.Metadata, kgo.AlwaysRetryEOF()))
}
GO
go mod init example.com/finding
go get github.com/twmb/franz-go@v1.22.4 github.com/twmb/franz-go/pkg/kfake@v0.0.0-20260918054303-01f206a7e32c
go mod tidy
go run . | tee output
grep -q '^closed during Metadata: .*is SASL missing' output
grep -qx 'closed during Produce: acknowledged' output
grep -qx 'closed during Metadata, with AlwaysRetryEOF: acknowledged' output
