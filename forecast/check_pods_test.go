package forecast

import (
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/collect"
)

func TestCheckPodsNamesTheCause(t *testing.T) {
	const (
		denied       = "kraftctl: cannot write to the directory /data: permission denied\n"
		noMetaLogged = "[2026-01-31 12:00:00,000] ERROR Exiting Kafka due to fatal exception (kafka.Kafka$)\n" +
			"java.lang.RuntimeException: No readable meta.properties files found.\n"
	)
	ensure := collect.Pod{Container: "ensure", IsInit: true, RunsEnsure: true, ExitCode: 2, ClaimMounts: []string{"/data"}}
	kafka := collect.Pod{Container: "kafka", ExitCode: 1}

	tests := []struct {
		name   string
		pod    collect.Pod
		change func(*collect.Pod)
		log    string
		want   string
	}{
		{"no fsGroup", ensure, nil, denied, "error: pod kafka-0: the volume is not writable"},
		{"denied despite fsGroup", ensure, func(p *collect.Pod) { p.HasFSGroup = true }, denied, "does not allow the node"},
		{"denied elsewhere", ensure, func(p *collect.Pod) { p.ClaimMounts = nil }, denied, "does not allow the node"},
		{
			"ensure waits", ensure, func(p *collect.Pod) { p.ExitCode = 1 }, "kraftctl: no controller is reachable\n",
			"warning: pod kafka-0: 'kraftctl ensure' is waiting",
		},
		{"hidden claim", kafka, func(p *collect.Pod) { p.PassedCheck = true }, noMetaLogged, "Kafka does not see the log"},
		{"never formatted", kafka, nil, noMetaLogged, "container kafka exited with code 1"},
		{"out of memory", kafka, func(p *collect.Pod) { p.Reason = "OOMKilled" }, "", "exceeded its memory limit"},
		{"probe failed", kafka, func(p *collect.Pod) { p.ExitCode = 143 }, "", "liveness or startup probe"},
		{"survived error", kafka, nil, "[2026-01-31 12:00:00,000] ERROR Too many open files\n", "Possible cause"},
		{"start script", kafka, nil, "KAFKA_NODE_ID is required\n", "(KAFKA_NODE_ID is required)"},
	}
	for _, test := range tests {
		pod := test.pod
		pod.Name = "kafka-0"
		pod.State = collect.PodExited
		if test.change != nil {
			test.change(&pod)
		}
		pod.SetLog(test.log, nil)

		findings, _ := checkPods([]*collect.Pod{&pod, {Name: "kafka-1", State: collect.PodReady}})
		if len(findings) != 1 || !strings.Contains(findings[0].String()+findings[0].Why, test.want) {
			t.Errorf("%s: checkPods() = %v, want one finding with %q", test.name, findings, test.want)
		}
	}
}
