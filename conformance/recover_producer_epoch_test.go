//go:build conformance

package conformance

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/internal/risky"
)

// TestLostProducerEpoch judges the advice of recover verify for a cluster whose __transaction_state has
// lost records: a restart of the producer is not enough, and a new transactional ID is.
func TestLostProducerEpoch(t *testing.T) {
	requireFullSuite(t)
	t.Parallel()
	for _, version := range []string{newestVersion, "3.9.2"} {
		t.Run(version, func(t *testing.T) {
			beginParallel(t)
			n := newNode(t, fetchKafka(t, version), 1, combinedRoles)
			l := newMetadataLab(t, n)
			l.bootstrapDynamic(t)

			mustCommit := func(id string) {
				eventually(t, id+" commits a transaction", func() error { return commitAs(t, l, id) })
			}

			mustCommit("old")
			idle := connect(t, n.address(), kgo.TransactionalID("old"))
			if _, _, err := idle.ProducerID(requestContext(t)); err != nil {
				t.Fatalf("wait until the coordinator has completed the commit: %v", err)
			}
			state := filepath.Join(n.logDir, "__transaction_state-0")
			outdated := filepath.Join(t.TempDir(), "state")
			l.stop(t, n)
			if err := os.CopyFS(outdated, os.DirFS(state)); err != nil {
				t.Fatal(err)
			}
			l.start(t, n)
			waitForBroker(t, n)
			for range 20 {
				mustCommit("old")
			}

			l.stop(t, n)
			if err := errors.Join(os.RemoveAll(state), os.Rename(outdated, state)); err != nil {
				t.Fatal(err)
			}
			l.start(t, n)
			waitForBroker(t, n)
			if err := commitAs(t, l, "old"); !errors.Is(err, kerr.InvalidProducerEpoch) {
				t.Fatalf("the restarted producer got error %v, want INVALID_PRODUCER_EPOCH", err)
			}

			// The next start can hang, probably because the partition also rejects the abort marker.
			err := commitAs(t, l, "old")
			if !errors.Is(err, kerr.InvalidProducerEpoch) && !errors.Is(err, context.DeadlineExceeded) {
				t.Fatalf("after another restart, the producer got error %v, want the same error or a hang", err)
			}
			mustCommit("new")
		})
	}
}

// TestHangingTransactionWithLostEpoch follows the fix for a committed transaction whose partition has lost
// the marker, while its coordinator has lost the producer's latest epochs. TestLostCommitMarker is the opposite.
func TestHangingTransactionWithLostEpoch(t *testing.T) {
	requireFullSuite(t)
	t.Parallel()
	for _, version := range []string{newestVersion, "3.9.2"} {
		t.Run(version, func(t *testing.T) {
			beginParallel(t)
			n := newNode(t, fetchKafka(t, version), 1, combinedRoles)
			staticQuorum(t, n)
			n.format(t)
			startAll(t, n)

			const topic = "ledger"
			createTopicOn(t, n, topic, nil)
			values := strings.Fields("0 1 2 3")
			state := filepath.Join(n.logDir, "__transaction_state-0")
			outdated := filepath.Join(t.TempDir(), "state")
			for i, value := range values {
				commitValues(t, n, topic, value)
				awaitCompleteCommit(t, n, topic)
				if i == 0 {
					copyDisks(t, state, outdated)
				}
			}
			mustReadCommitted(t, n, topic, values...)

			killNodes(n)
			copyDisks(t, outdated, state)
			tearLastBatch(t, n, topic+"-0")
			startAll(t, n)

			follows(t, risky.CommitHangingTransaction)
			hanging := waitForFirstFinding(t, []*node{n}, "hanging-transaction: partition ledger-0")
			times := fencingsIn(t, hanging)
			if times == 0 {
				t.Fatalf("the fix does not restore the epoch: %s", hanging.Fix)
			}
			if n.kafka.atLeast("4.1") {
				runScript(t, n.kafka, lastCommand(t, hanging.FixOptions).String(), "")
			} else if err := fenceProducer(requestContext(t), connect(t, n.address()), topic, times); err != nil {
				t.Fatal(err)
			}
			commitValues(t, n, topic, "next")
			mustReadCommitted(t, n, topic, append(values, "next")...)
		})
	}
}

// fencingsIn returns how often the fix of a hanging transaction says to fence the producer.
func fencingsIn(t *testing.T, f doctorFinding) int64 {
	t.Helper()
	match := regexp.MustCompile(`Fence transactional ID "[^"]*" (\d+) time`).FindStringSubmatch(f.Fix)
	if match == nil {
		return 0
	}
	return mustParseInt(t, match[1])
}

// fenceProducer sends the request of Admin.fenceProducers several times.
func fenceProducer(ctx context.Context, client *kgo.Client, id string, times int64) error {
	for range times {
		request := kmsg.NewPtrInitProducerIDRequest()
		request.TransactionalID = &id
		request.TransactionTimeoutMillis = 60_000
		response, err := request.RequestWith(ctx, client)
		if err != nil {
			return err
		}
		if err := kerr.ErrorForCode(response.ErrorCode); err != nil {
			return err
		}
	}
	return nil
}

// commitAs starts a producer with a transactional ID, and commits one record to the lab's first topic.
func commitAs(t *testing.T, l *metadataLab, id string) error {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	client := connect(t, l.broker.address(), kgo.TransactionalID(id))
	defer client.Close()

	// BeginTransaction would request the producer ID without a timeout.
	if _, _, err := client.ProducerID(ctx); err != nil {
		return err
	}
	if err := client.BeginTransaction(); err != nil {
		return err
	}
	if err := client.ProduceSync(ctx, &kgo.Record{Topic: l.topics[0]}).FirstErr(); err != nil {
		return err
	}
	return client.EndTransaction(ctx, kgo.TryCommit)
}
