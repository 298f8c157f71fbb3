package health

import (
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/source/podstatus"
)

func TestCheckPodsNamesTheCause(t *testing.T) {
	const (
		denied       = "kraftctl: cannot write to the directory /data: permission denied\n"
		noMetaLogged = "[2026-01-31 12:00:00,000] ERROR Exiting Kafka due to fatal exception (kafka.Kafka$)\n" +
			"java.lang.RuntimeException: No readable meta.properties files found.\n"
	)
	ensure := collect.Pod{Status: podstatus.Status{
		Container:   "ensure",
		IsInit:      true,
		RunsEnsure:  true,
		ExitCode:    2, // ensure refuses; it exits with 1 while it waits
		ClaimMounts: []string{"/data"},
	}}
	kafka := collect.Pod{Status: podstatus.Status{Container: "kafka", ExitCode: 1}}

	tests := []struct {
		name   string
		pod    collect.Pod
		change func(*collect.Pod) // modifies a copy of pod; may be nil
		log    string             // the container's output
		want   string             // part of the finding's text
	}{
		{name: "no fsGroup", pod: ensure, log: denied, want: "error: pod kafka-0: the volume is not writable"},
		{
			name:   "denied despite fsGroup",
			pod:    ensure,
			change: func(p *collect.Pod) { p.HasFSGroup = true },
			log:    denied,
			want:   "does not allow the node",
		},
		{
			name:   "denied elsewhere",
			pod:    ensure,
			change: func(p *collect.Pod) { p.ClaimMounts = nil },
			log:    denied,
			want:   "does not allow the node",
		},
		{
			name:   "ensure waits",
			pod:    ensure,
			change: func(p *collect.Pod) { p.ExitCode = 1 },
			log:    "kraftctl: no controller is reachable\n",
			want:   "warning: pod kafka-0: 'kraftctl ensure' is waiting",
		},
		{
			name:   "hidden claim",
			pod:    kafka,
			change: func(p *collect.Pod) { p.PassedCheck = true },
			log:    noMetaLogged,
			want:   "Kafka does not see the log",
		},
		{name: "never formatted", pod: kafka, log: noMetaLogged, want: "container kafka exited with code 1"},
		{
			name:   "out of memory",
			pod:    kafka,
			change: func(p *collect.Pod) { p.Reason = "OOMKilled" },
			want:   "exceeded its memory limit",
		},
		{
			name:   "probe failed",
			pod:    kafka,
			change: func(p *collect.Pod) { p.ExitCode = exitAfterSIGTERM },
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
			pod.SetLog(test.log, nil)

			ready := collect.Pod{Status: podstatus.Status{Name: "kafka-1", State: podstatus.Ready}}
			findings, _ := checkPods([]*collect.Pod{&pod, &ready})
			if len(findings) != 1 {
				t.Fatalf("checkPods() = %v, want 1 finding", findings)
			}
			if got := findings[0].String() + findings[0].Why; !strings.Contains(got, test.want) {
				t.Errorf("finding = %q, want it to contain %q", got, test.want)
			}
		})
	}
}
