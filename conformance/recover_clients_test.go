//go:build conformance

package conformance

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/risky"
)

// TestClientsAfterRecovery restores a backup that predates the features in use, over disks on which one
// topic was emptied and another shortened. After the printed resets, a consumer group and a share group
// must read exactly the new records.
func TestClientsAfterRecovery(t *testing.T) {
	beginParallel(t)
	follows(t, risky.ResetGroup)

	k := fetchKafka(t, "4.3.1")
	controller := newNode(t, k, 1, "controller")
	broker := newNode(t, k, 2, "broker")
	staticQuorum(t, controller, broker)
	controller.format(t, "--release-version", "3.9")
	broker.format(t, "--release-version", "3.9")
	h := newHost(t, k)
	h.start(t, controller, broker)
	waitForBroker(t, broker)

	client := connect(t, broker.address())
	for _, topic := range append([]string{"ledger"}, lossyTopics...) {
		createTopic(t, client, topic, 1)
	}
	dir := t.TempDir()
	runCommand(t, dir, kraftctl(t), "backup", controller.logDir, "--out", "old.tar.zst").mustSucceed(t, "backup")
	enableClientFeatures(t, client, broker)

	segment := filepath.Join(broker.logDir, "shortened-0", "00000000000000000000.log")
	writeLossyTopics(t, client, "old", 5)
	survivingBytes := mustReadFile(t, segment)
	writeLossyTopics(t, client, "old", 15)
	mustReadInBothGroups(t, broker, "old", 40)

	transactional := connect(t, broker.address(), kgo.TransactionalID("open"), kgo.TransactionTimeout(10*time.Minute))
	if err := transactional.BeginTransaction(); err != nil {
		t.Fatal(err)
	}
	produce(t, transactional, "ledger", "pending")

	h.send(t, "stop 2")
	h.send(t, "stop 1")
	mustWriteFile(t, segment, survivingBytes, 0o600)
	for _, name := range []string{"emptied-0", "__cluster_metadata-0", ".kafka_cleanshutdown"} {
		mustRemoveAll(t, filepath.Join(broker.logDir, name))
	}
	restoreOldMetadata(t, dir, controller, broker)
	h.start(t, controller, broker)

	got := runCommand(t, dir, kraftctl(t), "recover", "verify", "seed", controller.conf, broker.conf,
		"--wait", "3m", "-o", "json")
	got.mustSucceed(t, "recover verify")
	var report struct{ NextSteps finding.Fix }
	if err := json.Unmarshal([]byte(got.stdout), &report); err != nil {
		t.Fatal(err)
	}
	mustFindStrayOverSSH(t, dir, broker)
	if err := transactional.EndTransaction(requestContext(t), kgo.TryCommit); err != nil {
		t.Errorf("cannot commit the transaction that was open during the recovery: %v", err)
	}

	operator{kafka: k, cases: []string{}}.follow(t, report.NextSteps.Options)

	writeLossyTopics(t, connect(t, broker.address()), "new", 30)
	mustReadInBothGroups(t, broker, "new", 60)
}

var lossyTopics = []string{"emptied", "shortened"}

// enableClientFeatures upgrades the features, and lets the share group start at the first record.
func enableClientFeatures(t *testing.T, client *kgo.Client, broker *node) {
	t.Helper()
	runScript(t, broker.kafka, "kafka-features.sh --bootstrap-server $BOOTSTRAP_SERVER upgrade "+
		"--feature group.version=1 --feature share.version=1 --feature transaction.version=2", broker.address())

	request := kmsg.NewPtrIncrementalAlterConfigsRequest()
	request.Resources = []kmsg.IncrementalAlterConfigsRequestResource{{
		ResourceType: kmsg.ConfigResourceTypeGroupConfig,
		ResourceName: "queue",
		Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{
			{Name: "share.auto.offset.reset", Value: new("earliest")},
		},
	}}
	response, err := request.RequestWith(requestContext(t), client)
	if err != nil || response.Resources[0].ErrorCode != 0 {
		t.Fatalf("cannot configure the share group: %+v, %v", response, err)
	}
}

// restoreOldMetadata creates the seed in dir, and makes a copy of it the controller's log directory.
func restoreOldMetadata(t *testing.T, dir string, controller, broker *node) {
	t.Helper()
	mustRemoveAll(t, controller.logDir)
	sources := []string{"old.tar.zst", broker.conf, "--dead", "1", "--as-node", "1"}
	plan := runCommand(t, dir, kraftctl(t), slices.Concat([]string{"recover", "plan"}, sources)...)
	t.Log(plan.stdout, plan.stderr)

	apply := []string{"recover", "apply", "--accept-data-loss", "--hash", textBetween(plan.stdout, "\nPlan ", "\n")}
	if got := runCommand(t, dir, kraftctl(t), slices.Concat(apply, sources)...); got.code > exitProblem {
		t.Fatalf("recover apply failed with %v", got)
	}
	if err := os.CopyFS(controller.logDir, os.DirFS(filepath.Join(dir, "seed"))); err != nil {
		t.Fatal(err)
	}
}

// mustFindStrayOverSSH verifies the recovery through a stand-in for ssh, with and without a stray directory.
func mustFindStrayOverSSH(t *testing.T, dir string, broker *node) {
	t.Helper()
	const ssh = "#!/bin/sh\n[ \"$1\" != -G ] || exit 0\nwhile [ \"$1\" != -- ]; do shift; done\nexec sh -c \"$3\"\n"
	mustWriteFile(t, filepath.Join(dir, "ssh"), ssh, 0o755)
	verify := func() commandResult {
		return runCommand(t, dir, "env", "PATH="+dir+":"+os.Getenv("PATH"), kraftctl(t), "recover", "verify", "seed",
			"ssh://localhost"+broker.conf, "--remote-command", kraftctl(t), "--wait", "1m")
	}
	verify().mustSucceed(t, "recover verify over ssh://")

	stray := filepath.Join(broker.logDir, "ledger-0."+strings.Repeat("a", 32)+"-stray")
	if err := os.Mkdir(stray, 0o750); err != nil {
		t.Fatal(err)
	}
	if got := verify(); got.code != exitProblem || !strings.Contains(got.stdout, stray) {
		t.Errorf("recover verify ended with %v, want a failure that names %s", got, stray)
	}
	mustRemoveAll(t, stray)
}

func writeLossyTopics(t *testing.T, client *kgo.Client, value string, count int) {
	t.Helper()
	for _, topic := range slices.Repeat(lossyTopics, count) {
		produce(t, client, topic, value)
	}
}

// mustReadInBothGroups reads count records with the given value, and stores the groups' positions.
func mustReadInBothGroups(t *testing.T, broker *node, value string, count int) {
	t.Helper()
	read := func(group string, options ...kgo.Opt) (records []*kgo.Record) {
		consumer := connect(t, broker.address(), append(options, kgo.ConsumeTopics(lossyTopics...))...)
		defer consumer.Close()

		ctx := requestContext(t)
		for len(records) < count && ctx.Err() == nil {
			for _, record := range consumer.PollFetches(ctx).Records() {
				record.Ack(kgo.AckAccept)
				records = append(records, record)
			}
		}
		hasOther := slices.ContainsFunc(records, func(r *kgo.Record) bool { return string(r.Value) != value })
		if len(records) != count || hasOther {
			t.Fatalf("group %s read %d records (other values: %t), want %d %s records",
				group, len(records), hasOther, count, value)
		}
		t.Logf("group %s read %d %s records", group, count, value)
		return records
	}
	read("queue", kgo.ShareGroup("queue"))

	// Like the clients that skip records, commit no leader epoch, which would reveal the truncation.
	var offsets kadm.Offsets
	records := read("billing", kgo.ConsumerGroup("billing"), kgo.ServerSideBalancer(), kgo.DisableAutoCommit())
	for _, record := range records {
		offsets.AddOffset(record.Topic, record.Partition, record.Offset+1, -1)
	}
	admin := kadm.NewClient(connect(t, broker.address()))
	eventually(t, "the offsets are committed", func() error {
		return admin.CommitAllOffsets(requestContext(t), "billing", offsets)
	})
}
