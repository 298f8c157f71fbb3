//go:build kubernetes

package kubernetes

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/finding"
)

// powerSwitch lets a test freeze Kafka, and keep a new pod from starting as if its machine were down.
// The pod waits for as long as its volume has the file "off".
var powerSwitch = edit{
	from: "      initContainers:\n",
	to: `      shareProcessNamespace: true
      initContainers:
        - name: power
          image: busybox
          command: [sh, -c, "while [ -e /data/off ]; do sleep 1; done"]
          securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
          volumeMounts: [{name: data, mountPath: /data}]
`,
}

// crashAndLoseTail cuts the power of all nodes, and discards the latest records in one pod. No
// checkpoint shows the loss. Only that pod is then started again, and waits for a quorum.
func (ns *namespace) crashAndLoseTail(t *testing.T, victim string) {
	t.Helper()
	inPod := func(pod, script string) {
		t.Helper()
		ns.kubectl("exec", pod, "--container=kafka", "--",
			"sh", "-ec", "cd /var/lib/kafka/data/kafka-logs; "+script).mustSucceed(t)
	}
	ns.writeRecords(t, 600)
	ns.awaitReplicated(t)
	inPod(victim, "tar cf ../flushed.tar records-*/*.log replication-offset-checkpoint")
	ns.writeRecords(t, 300)

	for _, pod := range []string{"kafka-0", "kafka-1", "kafka-2"} {
		inPod(pod, "touch ../off; kill -STOP $(pidof java)")
	}
	inPod(victim, "tar xf ../flushed.tar; rm ../off")
	ns.replacePods(t, "--selector=app=kafka", "--now")

	eventually(t, "Kafka is waiting for a quorum in "+victim, func() error {
		log := ns.kubectl("logs", victim, "--container=kafka")
		if !strings.Contains(log.stdout, "Waiting for") {
			return log.unexpected()
		}
		return nil
	})
}

// TestCrashWithWaitingPod follows the advice for a pod that has lost records and is already running.
func TestCrashWithWaitingPod(t *testing.T) {
	skipIfShort(t)
	ns := startExample(t, powerSwitch, edit{from: "--wait=2m", to: "--wait=5s"})
	ns.crashAndLoseTail(t, "kafka-1")

	const runbook = "kraftctl help cluster-crash"
	if fix := ns.fixes(t)[0]; fix.Steps()[0].Command.String() != runbook {
		t.Fatalf("the fix is %q, want it to begin with %s", fix, runbook)
	}
	if preflight := kraftctl("preflight", ns.address(), allowHelpers); !strings.Contains(preflight.stdout, runbook) {
		t.Errorf("%s\nwant the command %s", preflight, runbook)
	}

	runBlock := func(number int) {
		block := guideBlock{page: "docs/runbooks/power-failure.md", heading: "Hold back one pod", number: number}
		eventually(t, "the runbook's command succeeds", func() error {
			return ns.shell(ns.runbookCommand(t, block)).err()
		})
	}
	runBlock(1)
	runBlock(2)
	runBlock(3)

	// Permission to start means nothing unless doctor can read the claim of a pod that has a gate.
	eventually(t, "doctor reads the claim of kafka-1", func() error {
		if doctor := ns.doctor(); !strings.Contains(doctor.stdout, "Do not start node 1 yet") {
			return doctor.unexpected()
		}
		return nil
	})
	ns.powerOn(t, "kafka-0", "kafka-2")
	ns.electUntilSafe(t, "kraftctl doctor "+ns.address()+" "+allowHelpers, 1, "kafka-0")
	runBlock(4)
	ns.awaitReady(t, exampleReplicas)
	ns.checkRecords(t)
	ns.awaitReplicated(t)
	runBlock(5)
	ns.awaitReady(t, exampleReplicas)
	ns.checkRecords(t)
}

// powerOn lets pods start, and waits until they are ready.
func (ns *namespace) powerOn(t *testing.T, pods ...string) {
	t.Helper()
	for _, pod := range pods {
		eventually(t, pod+" has power", func() error {
			return ns.kubectl("exec", pod, "--container=power", "--", "rm", "/data/off").err()
		})
	}
	for _, pod := range pods {
		ns.kubectl("wait", "pod/"+pod, "--for=condition=Ready", "--timeout="+waitTimeout.String()).mustSucceed(t)
	}
}

// electUntilSafe repeats a doctor command, and runs the printed elections in toolPod, until the node
// may start. The order in which Kafka fences the brokers decides whether an election is needed.
func (ns *namespace) electUntilSafe(t *testing.T, doctor string, nodeID int32, toolPod string) {
	t.Helper()
	eventually(t, fmt.Sprintf("node %d may start", nodeID), func() error {
		output := ns.paste(t, doctor+" --output=json")
		var report struct {
			Fixes []finding.Fix `json:"findings"`
		}
		if err := json.Unmarshal([]byte(output.stdout), &report); err != nil {
			return output.unexpected()
		}
		i := slices.IndexFunc(report.Fixes, func(fix finding.Fix) bool { return fix.Prohibits(finding.Start(nodeID)) })
		if i < 0 {
			return nil
		}

		t.Log(report.Fixes[i])
		for _, command := range report.Fixes[i].Commands() {
			if line := command.String(); strings.Contains(line, "kafka-leader-election.sh") {
				ns.kubectl("exec", toolPod, "--container=kafka", "--",
					"sh", "-ec", "PATH=$PATH:/opt/kafka/bin; "+line).mustSucceed(t)
			}
		}
		return output.unexpected()
	})
}
