//go:build conformance

package conformance

import (
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/peakmemory"
	"github.com/kraftctl/kraftctl/testkit/sampling"
)

const mebibyte = 1 << 20

// byteCounter counts the bytes that are written to it.
type byteCounter struct{ atomic.Int64 }

func (c *byteCounter) Write(data []byte) (int, error) {
	c.Add(int64(len(data)))
	return len(data), nil
}

// startPortForward proxies connections to an address, like "kubectl port-forward". It
// returns the address of the proxy and a counter of the bytes that the server has sent.
func startPortForward(t *testing.T, target string) (address string, received *byteCounter) {
	t.Helper()
	return startPortForwardAt(t, loopback(0), target)
}

// startPortForwardAt is like startPortForward, but listens at a given address.
func startPortForwardAt(t *testing.T, local, target string) (address string, received *byteCounter) {
	t.Helper()
	listener, err := net.Listen("tcp", local)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = listener.Close() })

	received = &byteCounter{}
	forward := func(client net.Conn) {
		defer client.Close()
		server, err := net.Dial("tcp", target)
		if err != nil {
			return
		}

		// A copy ends with an error when either side closes its connection.
		go func() {
			_, _ = io.Copy(server, client)
			_ = server.Close()
		}()
		_, _ = io.Copy(io.MultiWriter(received, client), server)
	}

	go func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			go forward(client)
		}
	}()
	return listener.Addr().String(), received
}

// TestLiveForward verifies that kraftctl reads from a leader at the address where it
// responds, regardless of the name that it advertises.
func TestLiveForward(t *testing.T) {
	beginParallel(t)
	n := newNode(t, fetchKafka(t, "4.3.1"), 1, "controller")

	// As in a pod, only the controller can resolve its name. It could not register otherwise.
	const name = "controller-0.kafka-.invalid"
	n.jvmFlags = []string{hostsFlag(t, name)}
	n.set("advertised.listeners", fmt.Sprintf("CONTROLLER://%s:%d", name, n.controllerPort))
	dynamicQuorum(t, n)
	n.format(t, "--standalone")
	startAll(t, n)
	n.waitForLog(t, "Our registration has been persisted")
	address, _ := startPortForward(t, n.controllerAddress())
	for _, command := range []string{"inspect features", "quorum status", "ready"} {
		got := runCommand(t, n.dir, kraftctl(t), append(strings.Fields(command), kafka.Scheme+address)...)
		t.Log(got.stdout, got.stderr)
		got.mustSucceed(t, command)
	}

	// A cluster without brokers is unhealthy, but the port-forward must not cause a finding.
	const want = "Found no fault to repair, but the cluster is unhealthy: no broker is available"
	expectOutput(t, 1, want, "doctor", kafka.Scheme+address)
}

// TestLiveTrimmed reads the log of a controller that has deleted its first segments, before and
// after a restart, which moves the log start offset away from the oldest snapshot.
func TestLiveTrimmed(t *testing.T) {
	t.Parallel()
	requireFullSuite(t) // Kafka trims the log only once a minute.
	for _, version := range []string{"3.9.2", "4.3.1"} {
		t.Run(version, func(t *testing.T) {
			beginParallel(t)
			n := newNode(t, fetchKafka(t, version), 1, combinedRoles)
			n.set("metadata.log.segment.ms", "17000")
			n.set("metadata.log.max.snapshot.interval.ms", "5000")
			n.set("metadata.max.retention.ms", "20000")
			staticQuorum(t, n)
			n.format(t)
			startAll(t, n)

			time.Sleep(time.Minute)
			eventually(t, "the first segment is deleted", func() error {
				first := filepath.Join(n.logDir, metalog.PartitionDir, metalog.SegmentName(0))
				if _, err := os.Stat(first); err == nil {
					return os.ErrExist
				}
				return nil
			})
			if listing := mustReadLiveLog(t, n); strings.Count(listing, ".checkpoint") != 2 {
				t.Errorf("got the files:\n%s\nwant the oldest and the newest snapshot", listing)
			}

			n.stop(t)
			startAll(t, n)
			t.Logf("on disk: %v\n%s", n.snapshotFiles(t), mustReadLiveLog(t, n))

			// The failed requests for a snapshot at the log start offset are not the node's fault.
			got := runCommand(t, "", kraftctl(t), "doctor", n.conf, n.proc.log)
			if strings.Contains(got.stdout, "FETCH_SNAPSHOT") || strings.Contains(got.stdout, "Exception") {
				t.Errorf("doctor reports the errors that kraftctl has caused:\n%s", got.stdout)
			}
		})
	}
}

// mustReadLiveLog runs the commands that read the history of a running node's log. It returns the
// output of "inspect ls".
func mustReadLiveLog(t *testing.T, n *node) string {
	t.Helper()
	run := func(args ...string) string {
		got := runCommand(t, t.TempDir(), kraftctl(t), append(args, controllersURL(n))...)
		got.mustSucceed(t, strings.Join(args, " "))
		return got.stdout
	}

	for _, command := range []string{"dump", "verify", "timeline", "state"} {
		run("inspect", command)
	}
	run("inspect", "compare", n.logDir)
	run("backup", "--all", "--out", "all.tar.zst")
	if report := run("doctor"); strings.Contains(report, "not checked") {
		t.Errorf("doctor skipped a check:\n%s", report)
	}
	return run("inspect", "ls")
}

// TestLiveLarge verifies that reading a large log over the network takes bounded memory,
// and fetches only the requested part.
func TestLiveLarge(t *testing.T) {
	t.Parallel()
	versions := []string{"4.3.1"}
	size := int64(16 * mebibyte)
	if sampling.IsFullSuite() {
		versions = []string{"4.1.2", "4.3.1"}
		size = 200 * mebibyte
	}
	for _, version := range versions {
		t.Run(version, func(t *testing.T) {
			beginParallel(t)
			k := fetchKafka(t, version)

			// smallFetch limits the commands that need only a few records.
			smallFetch := int64(mebibyte)
			if !k.atLeast("4.3") {
				smallFetch = 80 * mebibyte // a response has up to 8 MiB, regardless of the request
			}

			n := startLargeLogNode(t, k)
			records := growMetadataLog(t, n, size)
			middle := fmt.Sprint(records / 2)
			address, fetched := startPortForward(t, n.controllerAddress())
			throughProxy := []string{
				controllersURL(n), "--resolve", fmt.Sprintf("127.0.0.1:%d=%s", n.controllerPort, address),
			}

			tests := []struct {
				command  string
				maxBytes int64
			}{
				{command: "inspect dump --limit 20", maxBytes: smallFetch},
				// The text format would also fetch the records that name the topics.
				{command: "inspect dump -o kafka --limit 20 --reverse", maxBytes: smallFetch},
				{command: "inspect dump -o kafka --only-at " + middle, maxBytes: smallFetch},
				{command: "inspect dump -o kafka --limit 20 --from " + middle, maxBytes: smallFetch},
				{command: "inspect dump -o kafka --limit 20 --to " + middle + " --reverse", maxBytes: smallFetch},
				{command: "inspect dump -o kafka --to 2h", maxBytes: size + size/8}, // a time can occur anywhere
				{command: "inspect dump", maxBytes: size + size/8},
				{command: "backup --all --out " + filepath.Join(t.TempDir(), "all.tar.zst"), maxBytes: 2 * size},
			}
			for _, tt := range tests {
				args := append(strings.Fields(tt.command), throughProxy...)
				checkResourceUse(t, args, fetched, tt.maxBytes)
			}
		})
	}
}

// startLargeLogNode starts a combined node that retains up to 1 GiB of metadata log.
func startLargeLogNode(t *testing.T, k *kafkaRelease) *node {
	t.Helper()
	n := newNode(t, k, 1, combinedRoles)
	n.set("metadata.max.retention.bytes", fmt.Sprint(1024*mebibyte))
	for _, logger := range []string{"org.apache.kafka.server.quota", "kafka.server"} { // these log every record
		n.jvmFlags = append(n.jvmFlags, "-Dorg.slf4j.simpleLogger.log."+logger+"=warn")
	}
	dynamicQuorum(t, n)
	n.format(t, "--standalone")
	startAll(t, n)
	return n
}

// checkResourceUse runs kraftctl with args, and checks its peak memory and that it fetches at
// most maxBytes through the proxy whose counter is fetched.
func checkResourceUse(t *testing.T, args []string, fetched *byteCounter, maxBytes int64) {
	t.Helper()
	const maxMemoryKiB = 150 * 1024
	command := strings.Join(args, " ")

	before := fetched.Load()
	wrapped, peakKiB := peakmemory.Wrap(t, append([]string{kraftctl(t)}, args...))
	runCommand(t, "", wrapped[0], wrapped[1:]...).mustSucceed(t, command)
	memoryKiB := peakKiB()
	fetchedBytes := fetched.Load() - before

	t.Logf("%s: %d bytes fetched, %d KiB of memory", command, fetchedBytes, memoryKiB)
	if fetchedBytes > maxBytes {
		t.Errorf("%s fetched %d bytes, want at most %d", command, fetchedBytes, maxBytes)
	}
	if memoryKiB > maxMemoryKiB {
		t.Errorf("%s used %d KiB of memory, want at most %d", command, memoryKiB, maxMemoryKiB)
	}
}

// growMetadataLog appends to a node's metadata log until it has size bytes, and returns
// the number of records written.
func growMetadataLog(t *testing.T, n *node, size int64) int {
	t.Helper()
	client := connect(t, n.address())

	// Each request changes the quotas of 500 users, which appends one record per user.
	req := kmsg.NewPtrAlterClientQuotasRequest()
	for i := range 500 {
		name := fmt.Sprintf("User:CN=application-%04d,OU=payments", i)
		entry := kmsg.NewAlterClientQuotasRequestEntry()
		entry.Entity = append(entry.Entity, kmsg.AlterClientQuotasRequestEntryEntity{Type: "user", Name: &name})
		entry.Ops = append(entry.Ops, kmsg.AlterClientQuotasRequestEntryOp{Key: "consumer_byte_rate"})
		req.Entries = append(req.Entries, entry)
	}

	log := filepath.Join(n.logDir, metalog.PartitionDir, "00000000000000000000.log")
	for written := 0; ; written += len(req.Entries) {
		info, err := os.Stat(log)
		if err != nil {
			t.Fatal(err)
		}
		if info.Size() >= size {
			return written
		}
		for i := range req.Entries {
			// Kafka writes a record only for a value that has changed.
			req.Entries[i].Ops[0].Value = float64(1 + written)
		}

		response, err := req.RequestWith(requestContext(t), client)
		if err == nil {
			err = responseError(response.Entries[0].ErrorCode, response.Entries[0].ErrorMessage)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
}
