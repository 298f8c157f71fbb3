//go:build kubernetes

// Command client writes and checks numbered topic records for the Kubernetes tests. It runs in
// a pod next to the Kafka cluster. The flags -bootstrap and -replicas precede each command.
//
//	client write FIRST COUNT   write COUNT records with acks=all, numbered from FIRST
//	client stream FIRST        write records until standard input is closed, and print how many;
//	                           fail if a partition has too few in-sync replicas
//	client count               print the number of distinct records in the topic
//	client replicated          fail unless every replica of the topic is in sync
//	client fill-metadata       write enough metadata records to trigger a snapshot
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"log"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

const (
	topic      = "records"
	partitions = 6

	// timeout limits each operation, including its retries.
	timeout = 2 * time.Minute
)

var (
	bootstrap = flag.String("bootstrap", "", "addresses of the brokers, separated by commas")
	replicas  = flag.Int("replicas", 0, "replication factor of the topic")
)

func main() {
	log.SetFlags(0)
	flag.Parse()
	if err := run(flag.Arg(0), flag.Args()[1:]); err != nil {
		log.Fatal(err)
	}
}

// run runs one of the commands in the package comment. Only the tests start this program, so
// the number of arguments is not checked.
func run(command string, args []string) error {
	var numbers []int
	for _, arg := range args {
		number, err := strconv.Atoi(arg)
		if err != nil {
			return err
		}
		numbers = append(numbers, number)
	}

	options := []kgo.Opt{
		kgo.SeedBrokers(strings.Split(*bootstrap, ",")...),
		kgo.DefaultProduceTopic(topic),
		kgo.RequiredAcks(kgo.AllISRAcks()),
		kgo.DialTimeout(2 * time.Second),
		kgo.MetadataMinAge(500 * time.Millisecond),
	}
	if command == "stream" {
		// The library's retries would hide a rejected write.
		options = append(options, kgo.DisableIdempotentWrite(), kgo.RecordRetries(0))
	}
	client, err := kgo.NewClient(options...)
	if err != nil {
		return err
	}
	defer client.Close()

	switch command {
	case "write":
		first := numbers[0]
		count := numbers[1]
		return write(client, first, count)
	case "stream":
		first := numbers[0]
		return stream(client, first)
	case "count":
		return printCount(client)
	case "replicated":
		return checkReplicated(client)
	case "fill-metadata":
		return fillMetadata(client)
	default:
		return fmt.Errorf("unknown command %q", command)
	}
}

// write writes count records whose keys are the numbers from first on. It creates the topic
// only if first is 0, so that a lost topic is not silently replaced.
func write(client *kgo.Client, first, count int) error {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()

	if first == 0 {
		_, err := kadm.NewClient(client).CreateTopic(ctx, partitions, int16(*replicas), nil, topic)
		if err != nil && !errors.Is(err, kerr.TopicAlreadyExists) {
			return fmt.Errorf("cannot create the topic: %w", err)
		}
	}

	var records []*kgo.Record
	for number := first; number < first+count; number++ {
		records = append(records, kgo.KeyStringRecord(strconv.Itoa(number), "value"))
	}
	var errs []error
	for _, result := range client.ProduceSync(ctx, records...) {
		errs = append(errs, result.Err)
	}
	return errors.Join(errs...)
}

// stream writes records until standard input is closed. It prints "started" after the first
// acknowledgement, and the number of records at the end.
func stream(client *kgo.Client, first int) error {
	const (
		batchSize     = 10
		batchInterval = 100 * time.Millisecond
	)

	inputClosed := make(chan struct{})
	go func() {
		_, _ = io.Copy(io.Discard, os.Stdin) // an error also means that the input has ended
		close(inputClosed)
	}()

	if err := writeToCurrentLeaders(client, first, batchSize); err != nil {
		return err
	}
	fmt.Println("started")

	// The batches overlap, because a write that waits for a stopped broker can outlast the period
	// in which the other brokers reject writes.
	var batches sync.WaitGroup
	for written := batchSize; ; written += batchSize {
		select {
		case <-inputClosed:
			batches.Wait()
			fmt.Println(written)
			return nil
		case <-time.After(batchInterval):
		}
		batches.Go(func() {
			if err := writeToCurrentLeaders(client, first+written, batchSize); err != nil {
				log.Fatalf("after %d records: %v", written, err)
			}
		})
	}
}

// writeToCurrentLeaders is like write, for a client without retries. Even a graceful restart moves
// leaders and closes connections, so it repeats the write unless a leader has too few in-sync replicas.
func writeToCurrentLeaders(client *kgo.Client, first, count int) error {
	const pause = 100 * time.Millisecond

	deadline := time.Now().Add(timeout)
	for {
		err := write(client, first, count)
		isRejected := errors.Is(err, kerr.NotEnoughReplicas) || errors.Is(err, kerr.NotEnoughReplicasAfterAppend)
		if err == nil || isRejected || time.Now().After(deadline) {
			return err
		}
		client.ForceMetadataRefresh()
		time.Sleep(pause)
	}
}

// printCount reads the topic up to its current end, and prints the number of distinct keys.
func printCount(client *kgo.Client) error {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()

	ends, err := kadm.NewClient(client).ListEndOffsets(ctx, topic)
	// The request can fail as a whole or for single partitions.
	if err := errors.Join(err, ends.Error()); err != nil {
		return fmt.Errorf("cannot list the end offsets: %w", err)
	}
	unread := map[int32]int64{} // the end offset of each partition that has unread records
	for partition, end := range ends[topic] {
		if end.Offset > 0 {
			unread[partition] = end.Offset
		}
	}

	keys := map[string]bool{}
	client.AddConsumeTopics(topic)
	for len(unread) > 0 {
		fetches := client.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			return fmt.Errorf("after %d records: %w", len(keys), err)
		}
		fetches.EachRecord(func(record *kgo.Record) {
			keys[string(record.Key)] = true
			lastOffset := unread[record.Partition] - 1
			if record.Offset >= lastOffset {
				delete(unread, record.Partition)
			}
		})
	}
	fmt.Println(len(keys))
	return nil
}

// checkReplicated returns an error unless all replicas of all partitions are in sync.
func checkReplicated(client *kgo.Client) error {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()

	topics, err := kadm.NewClient(client).ListTopics(ctx, topic)
	if err := errors.Join(err, topics.Error()); err != nil {
		return err
	}
	for _, partition := range topics[topic].Partitions {
		if len(partition.ISR) < *replicas {
			return fmt.Errorf("partition %d has ISR %v", partition.Partition, partition.ISR)
		}
	}
	return nil
}

// fillMetadata exceeds the default metadata.log.max.record.bytes.between.snapshots of 20 MiB. It
// repeatedly adds and removes the quotas of clients with very long IDs, so the state stays small.
func fillMetadata(client *kgo.Client) error {
	const (
		idLength = 32_000
		clients  = 8
		requests = 84 // an even number, so that the last request removes the quotas
	)
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()

	for request := range requests {
		var changes []kadm.AlterClientQuotaEntry
		for i := range clients {
			id := strings.Repeat(strconv.Itoa(i), idLength)
			changes = append(changes, kadm.AlterClientQuotaEntry{
				Entity: kadm.ClientQuotaEntity{{Type: "client-id", Name: &id}},
				Ops:    []kadm.AlterClientQuotaOp{{Key: "request_percentage", Value: 100, Remove: request%2 == 1}},
			})
		}
		results, err := kadm.NewClient(client).AlterClientQuotas(ctx, changes)
		for _, result := range results {
			err = errors.Join(err, result.Err)
		}
		if err != nil {
			return fmt.Errorf("cannot change the quotas: %w", err)
		}
	}
	return nil
}
