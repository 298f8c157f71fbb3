//go:build kubernetes

package kubernetes

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// topicPartitions is the number of partitions in the topic that the client creates.
const topicPartitions = 6

// clientPod idles, so that the tests can copy the client into it and run it.
const clientPod = `
apiVersion: v1
kind: Pod
metadata: {name: %s}
spec:
  terminationGracePeriodSeconds: 0
  securityContext: {runAsNonRoot: true, runAsUser: 1000, seccompProfile: {type: RuntimeDefault}}
  containers:
    - name: client
      image: busybox
      command: [sleep, "86400"]
      securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
`

// clientCommand returns a command that runs the program from ./client in a pod. The first call
// creates the pod.
func (ns *namespace) clientCommand(t *testing.T, args ...string) *exec.Cmd {
	t.Helper()
	if !ns.hasClient {
		ns.createClient(t)
		ns.hasClient = true
	}
	prefix := []string{
		"exec", "--stdin", ns.clientName(), "--",
		"/tmp/client", "-bootstrap=" + ns.bootstrap, "-replicas=" + strconv.Itoa(ns.replicas),
	}
	return ns.kubectlCommand(append(prefix, args...)...)
}

// clientName returns the name of the client pod.
func (ns *namespace) clientName() string {
	return "client-of-" + ns.workload
}

// createClient starts the client pod, and copies the client binary into it.
func (ns *namespace) createClient(t *testing.T) {
	t.Helper()
	ns.create(t, fmt.Sprintf(clientPod, ns.clientName()))
	ns.kubectl("wait", "pod/"+ns.clientName(), "--for=condition=Ready",
		"--timeout="+waitTimeout.String()).mustSucceed(t)

	binary, err := os.Open(clientBinary)
	if err != nil {
		t.Fatal(err)
	}
	defer binary.Close()
	const save = "cat >/tmp/client; chmod +x /tmp/client"
	upload := ns.kubectlCommand("exec", "--stdin", ns.clientName(), "--", "sh", "-ec", save)
	upload.Stdin = binary
	run(upload).mustSucceed(t)
}

// writeRecords writes more records with acks=all. The first call creates the topic "records".
func (ns *namespace) writeRecords(t *testing.T, count int) {
	t.Helper()
	run(ns.clientCommand(t, "write", strconv.Itoa(ns.records), strconv.Itoa(count))).mustSucceed(t)
	ns.records += count
}

// writeRecordsAfterSnapshot is like the first call of writeRecords, but the topic is newer than a
// metadata snapshot, as in a cluster that has run for hours.
func (ns *namespace) writeRecordsAfterSnapshot(t *testing.T, count int) {
	t.Helper()
	eventually(t, "the metadata log is filled", func() error { return run(ns.clientCommand(t, "fill-metadata")).err() })

	const withKafka = `jsonpath={.items[?(@.spec.containers[0].name=="kafka")].metadata.name}`
	pods := strings.Fields(ns.kubectl("get", "pods", "--output", withKafka).mustSucceed(t))
	pods = slices.DeleteFunc(pods, func(pod string) bool { return !strings.HasPrefix(pod, ns.workload) })
	if len(pods) == 0 {
		t.Fatalf("found no Kafka pod of %s", ns.workload)
	}

	// The snapshot that formatting writes has only zeros in its name.
	const findSnapshot = `ls -R /var/lib/kafka 2>/dev/null | grep '[1-9].*\.checkpoint$'`
	for _, pod := range pods {
		eventually(t, pod+" has a snapshot", func() error {
			return ns.kubectl("exec", pod, "--container=kafka", "--", "sh", "-c", findSnapshot).err()
		})
	}
	ns.writeRecords(t, count)
}

// countRecords reads the topic from the beginning, and returns the number of distinct records.
func (ns *namespace) countRecords(t *testing.T) int {
	t.Helper()
	var count int
	eventually(t, "the topic can be read", func() error {
		counted := run(ns.clientCommand(t, "count"))
		if err := counted.err(); err != nil {
			return err
		}
		_, err := fmt.Sscan(counted.stdout, &count)
		return err
	})
	return count
}

// checkRecords ends the test unless the topic contains every acknowledged record.
func (ns *namespace) checkRecords(t *testing.T) {
	t.Helper()
	if got := ns.countRecords(t); got != ns.records {
		t.Fatalf("the topic contains %d records, but %d were acknowledged", got, ns.records)
	}
	t.Logf("read all %d acknowledged records", ns.records)
}

// awaitReplicated waits until all replicas of the topic are in sync.
func (ns *namespace) awaitReplicated(t *testing.T) {
	t.Helper()
	eventually(t, "all replicas are in sync", func() error {
		return run(ns.clientCommand(t, "replicated")).err()
	})
}

// whileProducing calls action while a producer writes with acks=all. The test fails if a record
// is not acknowledged, or is rejected even once because too few replicas are in sync.
func (ns *namespace) whileProducing(t *testing.T, action func()) {
	t.Helper()
	producer := ns.clientCommand(t, "stream", strconv.Itoa(ns.records))
	producer.Stderr = t.Output()
	stdin, err := producer.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	stdout, err := producer.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := producer.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() {
		// The producer has already finished unless the test failed, so the errors do not matter.
		_ = producer.Process.Kill()
		_ = producer.Wait()
	}()

	output := bufio.NewReader(stdout)
	if line, err := output.ReadString('\n'); line != "started\n" {
		t.Fatalf("the producer printed %q (error %v), want \"started\"", line, err)
	}
	action()

	// When its standard input is closed, the producer prints the number of records and exits.
	// If closing or reading fails, that number is missing, which is reported below.
	_ = stdin.Close()
	lastLine, _ := io.ReadAll(output)
	written, err := strconv.Atoi(strings.TrimSpace(string(lastLine)))
	if err != nil {
		t.Fatalf("the producer failed: it printed %q instead of a number of records", lastLine)
	}
	ns.records += written
}
