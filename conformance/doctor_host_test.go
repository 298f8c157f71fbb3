//go:build conformance

package conformance

import (
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/kraftctl/kraftctl/internal/risky"
)

// TestDoctorOnHostSeesOfflineDisk compares doctor on a broker's host with doctor through the
// broker's address: while the broker is ready, and after it has lost its controller.
func TestDoctorOnHostSeesOfflineDisk(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	k := fetchKafka(t, "4.3.1")
	controller := newNode(t, k, 1, "controller")
	broker := newNode(t, k, 2, "broker")
	disk := broker.logDir + "2"
	broker.set("log.dirs", broker.logDir+","+disk)
	broker.set("replica.high.watermark.checkpoint.interval.ms", "500") // the write that notices the failure
	staticQuorum(t, controller, broker)
	controller.format(t)
	broker.format(t)
	startAll(t, controller, broker)
	client := connect(t, broker.address())
	createTopic(t, client, "orders", 1)
	createTopic(t, client, "payments", 1)
	produce(t, client, "payments", "one")

	if err := os.Rename(disk, disk+".failed"); err != nil {
		t.Fatal(err)
	}
	mustWriteFile(t, disk, "", 0o600)

	compare := func(situation string) {
		want := "log directory " + disk + " of broker 2 is offline"
		for _, target := range []string{"kafka://" + broker.address(), broker.conf} {
			eventually(t, situation+", doctor "+target+" reports the disk", func() error {
				got := runCommand(t, "", kraftctl(t), "doctor", target, "--output=json", "--kafka-version=4.3")
				if !strings.Contains(got.stdout, want) {
					return fmt.Errorf("%v", got)
				}
				t.Log(runCommand(t, "", kraftctl(t), "doctor", target, "--kafka-version=4.3").stdout)
				return nil
			})
		}
	}
	compare("with a controller")
	controller.stop(t)
	compare("without a controller")
}

// TestElectionAfterDiskReplacement replaces the disk with the only replica of a partition, and follows the
// fix that brings the partition back online.
func TestElectionAfterDiskReplacement(t *testing.T) {
	requireFullSuite(t)
	t.Parallel()
	t.Run("without ELR", func(t *testing.T) { electAfterDiskReplacement(t, "3.9") })
	t.Run("with ELR", func(t *testing.T) { electAfterDiskReplacement(t, "4.3") })
}

func electAfterDiskReplacement(t *testing.T, metadataVersion string) {
	beginParallel(t)
	k := fetchKafka(t, "4.3.1")
	n := newNode(t, k, 1, combinedRoles)
	disk := n.logDir + "2"
	n.set("log.dirs", n.logDir+","+disk)
	n.set("auto.leader.rebalance.enable", "false")
	n.set("metadata.log.max.record.bytes.between.snapshots", strconv.Itoa(bytesBetweenSnapshots))
	staticQuorum(t, n)
	n.format(t, "--release-version", metadataVersion)
	startAll(t, n)

	// Each disk gets one of the topics.
	topics := []string{"orders", "payments"}
	for _, topic := range topics {
		client := connect(t, n.address())
		createTopic(t, client, topic, 1)
		produce(t, client, topic, "before")
	}
	forceSnapshot(t, connect(t, n.address()), n)
	lostTopic := topicOn(t, disk, topics)

	// In one run on a busy machine, doctor found no offline partition. The broker's report of the new
	// directory probably preceded its unfencing, so that Kafka elected the replica itself.
	eventually(t, "the new disk leaves the partition offline", func() error {
		n.stop(t)
		mustRemoveAll(t, disk)
		k.storageTool(t, "format", "-t", clusterID, "-c", n.conf, "--ignore-formatted").mustSucceed(t, "format")
		startAll(t, n)

		details, err := kadm.NewClient(connect(t, n.address())).ListTopics(requestContext(t), lostTopic)
		if err == nil && details[lostTopic].Partitions[0].Leader >= 0 {
			return errors.New("the partition has a leader")
		}
		return err
	})

	follows(t, risky.RestartPartitionEmpty)
	operator{kafka: k}.follow(t, waitForProcedure(t, k, risky.RestartPartitionEmpty, "doctor", n.conf).Options)
	for _, topic := range topics {
		produce(t, connect(t, n.address()), topic, "after")
		want := 2
		if topic == lostTopic {
			want = 1
		}
		mustHaveRecordCount(t, n, topic, want)
	}
}
