package pods

import (
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/access/collect"
	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/access/source/kube"
	"github.com/kraftctl/kraftctl/access/source/podstatus"
)

// podWithLog returns the facts about a pod whose container has printed log.
func podWithLog(t *testing.T, status podstatus.Status, log string) *facts.Pod {
	t.Helper()
	set := &source.Set{Pods: []*kube.Description{{Status: status, Log: &kube.Log{Text: log}}}}
	return collect.Collect(t.Context(), set, collect.Needs{}).Clusters[0].Pods[0]
}

func fullDisk(path string) string {
	return "[2026-01-31 12:00:00,000] ERROR Encountered fatal fault: Unexpected error in raft IO thread\n" +
		"java.io.UncheckedIOException: Error while writing the Quorum status from the file " + path + "\n" +
		"Caused by: java.io.IOException: No space left on device\n"
}

func TestCheckPodsNamesTheCause(t *testing.T) {
	const (
		denied       = "kraftctl: cannot write to the directory /data: permission denied\n"
		noMetaLogged = "[2026-01-31 12:00:00,000] ERROR Exiting Kafka due to fatal exception (kafka.Kafka$)\n" +
			"java.lang.RuntimeException: No readable meta.properties files found.\n"
	)
	mounts := []podstatus.ClaimMount{{Claim: "data-0", Path: "/data"}, {Claim: "data-1", Path: "/data1"}}
	ensure := podstatus.Status{
		Container:   "ensure",
		IsInit:      true,
		RunsEnsure:  true,
		ExitCode:    2, // ensure refuses; it exits with 1 while it waits
		ClaimMounts: mounts,
	}
	kafka := podstatus.Status{Container: "kafka", ExitCode: 1, ClaimMounts: mounts}

	tests := []struct {
		name   string
		pod    podstatus.Status
		change func(*podstatus.Status) // modifies a copy of pod; may be nil
		log    string                  // the container's output
		want   string                  // part of the finding's text
	}{
		{name: "no fsGroup", pod: ensure, log: denied, want: "error: pod kafka-0: the volume is not writable"},
		{
			name:   "denied despite fsGroup",
			pod:    ensure,
			change: func(p *podstatus.Status) { p.HasFSGroup = true },
			log:    denied,
			want:   "does not allow the node",
		},
		{
			name:   "denied elsewhere",
			pod:    ensure,
			change: func(p *podstatus.Status) { p.ClaimMounts = nil },
			log:    denied,
			want:   "does not allow the node",
		},
		{
			name:   "ensure waits",
			pod:    ensure,
			change: func(p *podstatus.Status) { p.ExitCode = 1 },
			log:    "kraftctl: no controller is reachable\n",
			want:   "warning: pod kafka-0: 'kraftctl ensure' is waiting",
		},
		{
			name:   "hidden claim",
			pod:    kafka,
			change: func(p *podstatus.Status) { p.PassedCheck = true },
			log:    noMetaLogged,
			want:   "Kafka does not see the log",
		},
		{name: "never formatted", pod: kafka, log: noMetaLogged, want: "no log directory is formatted"},
		{name: "full claim", pod: kafka, log: fullDisk("/data1/log"), want: "pod kafka-0: claim data-1 is full"},
		{name: "full /tmp", pod: kafka, log: fullDisk("/tmp/x"), want: "pod kafka-0: a disk is full"},
		{
			name:   "out of memory",
			pod:    kafka,
			change: func(p *podstatus.Status) { p.Reason = "OOMKilled" },
			want:   "exceeded its memory limit",
		},
		{
			name:   "probe failed",
			pod:    kafka,
			change: func(p *podstatus.Status) { p.ExitCode = signalExitCodes + 15 },
			want:   "liveness or startup probe",
		},
		{
			name: "survived error",
			pod:  kafka,
			log:  "[2026-01-31 12:00:00,000] ERROR Too many open files\n",
			want: "Possible cause",
		},
		{name: "start script", pod: kafka, log: "KAFKA_NODE_ID is required\n", want: "(KAFKA_NODE_ID is required)"},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			pod := test.pod
			pod.Name = "kafka-0"
			pod.State = podstatus.Exited
			if test.change != nil {
				test.change(&pod)
			}

			ready := facts.Pod{Status: podstatus.Status{Name: "kafka-1", State: podstatus.Ready}}
			findings := checkPods([]*facts.Pod{podWithLog(t, pod, test.log), &ready})
			if len(findings) != 1 {
				t.Fatalf("checkPods() = %v, want 1 finding", findings)
			}
			if got := findings[0].String() + findings[0].Why + findings[0].Fix.Text; !strings.Contains(got, test.want) {
				t.Errorf("finding = %q, want it to contain %q", got, test.want)
			}
		})
	}
}

// Every node logs that it waits for the quorum, so that line does not show that there is no leader.
func TestCheckPodsDoesNotGuessWhyAPodIsStarting(t *testing.T) {
	const log = "[2026-01-31 12:00:00,000] INFO [BrokerServer id=0] Waiting for the controller to acknowledge " +
		"that we are caught up (kafka.server.BrokerServer)\n"
	pod := podstatus.Status{Name: "kafka-0", Container: "kafka", State: podstatus.Starting}

	findings := checkPods([]*facts.Pod{podWithLog(t, pod, log)})
	if len(findings) != 1 || !strings.HasPrefix(findings[0].Fix.Text, "See the events") {
		t.Errorf("checkPods() = %+v, want 1 finding whose fix is to see the events", findings)
	}
}
