//go:build kubernetes

package kubernetes

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"
)

// runbook is the page that describes a recovery on Kubernetes and on Strimzi.
const runbook = "docs/runbooks/recover-kubernetes.md"

// These blocks stop the StatefulSet, and plan a recovery without nodes 1 and 2.
var (
	stopBlock = guideBlock{page: runbook, heading: "Recover on Kubernetes", number: 1}
	planBlock = guideBlock{page: runbook, heading: "Recover on Kubernetes", number: 2}
)

// printedCommand captures a command in the steps that "kraftctl recover" prints.
var printedCommand = regexp.MustCompile(`(?m)^ +((?:kubectl|kraftctl recover|echo) .*)$`)

// printedCommands returns the commands that "kraftctl recover" tells the user to run next.
func printedCommands(t *testing.T, output result) []string {
	t.Helper()
	var commands []string
	for _, match := range printedCommand.FindAllStringSubmatch(output.stdout, -1) {
		commands = append(commands, match[1])
	}
	if len(commands) == 0 {
		t.Fatalf("%s\nwant at least one command", output)
	}
	return commands
}

// followRecovery runs a "recover plan" command, and then only the commands that kraftctl prints, until
// "recover verify" has passed. It returns the "recover apply" command.
func (ns *namespace) followRecovery(t *testing.T, plan string) (apply string) {
	t.Helper()
	const maxPlans = 2 // before and after the pods are stopped
	plans := 0
	for pending := []string{plan}; len(pending) > 0; {
		command := pending[0]
		pending = pending[1:]
		started := time.Now()
		output := ns.paste(t, command)
		t.Logf("after %s: %s", time.Since(started).Round(time.Second), output)

		// A plan's exit code is 1 if recent metadata changes may be lost.
		isPlan := strings.HasPrefix(command, "kraftctl recover plan")
		if !isPlan || output.code != exitFindings {
			output.mustSucceed(t)
		}

		switch {
		case isPlan:
			plans++
			if plans > maxPlans {
				t.Fatalf("%d plans did not lead to a recover apply command", maxPlans)
			}
			pending = printedCommands(t, output)
		case strings.HasPrefix(command, "kraftctl recover apply"):
			apply = command
			pending = printedCommands(t, output)
		case strings.HasPrefix(command, "kraftctl recover verify"):
			return apply
		}
	}
	t.Fatal("the steps ended without a recover verify command")
	return ""
}

// runbookCommand returns the command in a block, with this namespace in place of "prod".
func (ns *namespace) runbookCommand(t *testing.T, block guideBlock) string {
	t.Helper()
	return strings.ReplaceAll(strings.TrimSpace(documentedCommands(t, block)), "prod", ns.name)
}

// paste runs a command line as if the user had pasted it into a shell. A shell function makes
// the word kraftctl run the binary under test.
func (ns *namespace) paste(t *testing.T, line string) result {
	t.Helper()
	binary, err := filepath.Abs(kraftctlBinary)
	if err != nil {
		t.Fatal(err)
	}
	return ns.shell(`kraftctl() { '` + binary + `' "$@"; }; ` + line)
}

// TestRecoverFromTwoLostVolumes verifies the recovery of a cluster that has lost the
// volumes of two of its three nodes.
func TestRecoverFromTwoLostVolumes(t *testing.T) {
	ns := startExample(t)
	ns.writeRecordsAfterSnapshot(t, 3000)
	ns.awaitReplicated(t)

	// Kubernetes replaces the claims with empty ones when it recreates the pods.
	ns.kubectl("delete", "pvc", "data-kafka-1", "data-kafka-2", "--wait=false").mustSucceed(t)
	ns.replacePods(t, "kafka-1", "kafka-2", "--now")
	if !testing.Short() {
		// Once the remaining node has lost its quorum, doctor must suggest the recovery.
		ns.kubectl("wait", "pod/kafka-0", "--for=condition=Ready=false",
			"--timeout="+waitTimeout.String()).mustSucceed(t)
		ns.checkFirstFinding(t, `kraftctl recover plan `+ns.address()+`.* --dead 1,2`)
	}

	// The full run lets the plan stop the pods, which takes their whole grace period.
	if testing.Short() {
		ns.stopNow(t)
	}
	apply := ns.followRecovery(t, ns.runbookCommand(t, planBlock)+" "+allowHelpers)
	if strings.Contains(apply, "--accept-data-loss") {
		t.Errorf("the plan's recover apply command is %q, want one without data loss", apply)
	}

	ns.awaitReady(t, exampleReplicas)
	ns.awaitReplicated(t)
	ns.checkRecords(t)
	ns.writeRecords(t, 100)
	ns.awaitNoTemporaryPods(t)
	eventually(t, "doctor reports no problems", func() error { return kraftctl("doctor", ns.address()).err() })
	if !testing.Short() {
		checkStartsAfterRecovery(t, ns, apply)
	}
}

// TestRecoverWithBrokerStatefulSet loses two voters' volumes while the brokers of a second
// StatefulSet, which have some of the replicas, keep running.
func TestRecoverWithBrokerStatefulSet(t *testing.T) {
	skipIfShort(t)
	ns := startExample(t)
	ns.addBrokers(t)
	ns.writeRecordsAfterSnapshot(t, 1000)
	ns.awaitReplicated(t)

	ns.stopNow(t)
	ns.kubectl("delete", "pvc", "data-kafka-1", "data-kafka-2").mustSucceed(t)
	ns.followRecovery(t, ns.runbookCommand(t, planBlock)+" "+ns.brokersAddress()+" "+allowHelpers)

	ns.awaitReady(t, exampleReplicas)
	ns.awaitVoters(t, 0, 1, 2)
	ns.awaitReplicated(t)
	ns.checkRecords(t)
	ns.writeRecords(t, 100)
	ns.checkBothStatefulSets(t)
}

// stopNow scales the StatefulSet to zero, and skips the grace period of its pods.
func (ns *namespace) stopNow(t *testing.T) {
	t.Helper()
	ns.paste(t, ns.runbookCommand(t, stopBlock)).mustSucceed(t)
	ns.kubectl("delete", "pods", "--selector=app=kafka", "--now", "--ignore-not-found").mustSucceed(t)
}

// checkStartsAfterRecovery checks that neither the files of a completed recovery nor repeating its
// apply command do any harm.
func checkStartsAfterRecovery(t *testing.T, ns *namespace, apply string) {
	if again := ns.paste(t, apply).mustSucceed(t); strings.Count(again, "was not changed") != exampleReplicas {
		t.Errorf("repeating recover apply printed:\n%s\nwant no node to change", again)
	}

	ns.replacePods(t, "--selector=app=kafka")
	ns.awaitReady(t, exampleReplicas)
	ns.awaitReplicated(t)
	ns.checkRecords(t)

	// Node 0 supplied the recovered log. Even if that node loses its log directory, it must
	// rejoin like any other node.
	ns.kubectl("exec", "kafka-0", "--container=kafka", "--",
		"mv", "/var/lib/kafka/data/kafka-logs", "/var/lib/kafka/data/old").mustSucceed(t)
	ns.replacePods(t, "kafka-0", "--now")
	eventually(t, "Kafka starts in kafka-0", func() error { return ns.kraftctlIn("kafka-0", "version").err() })
	ns.checkRecords(t)
}

// TestRecoverWithoutClaims recovers a cluster after the claims of nodes 0 and 1 were deleted.
// Until the deadline for the first deployment, an empty node 0 would bootstrap a second
// cluster. So the steps must create the claims, and install the recovered log on them.
func TestRecoverWithoutClaims(t *testing.T) {
	skipIfShort(t)
	ns := startNewCluster(t)
	ns.writeRecordsAfterSnapshot(t, 1000)
	ns.awaitReplicated(t)

	ns.stopNow(t)
	ns.kubectl("delete", "pvc", "data-kafka-0", "data-kafka-1").mustSucceed(t)

	got := kraftctl("recover", "plan", ns.address(), "--dead=0", allowHelpers)
	if !strings.Contains(got.stderr, "pass --dead 0,1") {
		t.Errorf("%s\nwant the advice to add node 1 to --dead", got)
	}

	ns.followRecovery(t, "kraftctl recover plan "+ns.address()+" --dead 0,1 "+allowHelpers)
	ns.awaitReady(t, exampleReplicas)
	ns.awaitVoters(t, 0, 1, 2)
	ns.checkRecords(t)
}
