//go:build conformance

package conformance

import (
	"fmt"
	"os"
	"strings"
	"testing"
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
