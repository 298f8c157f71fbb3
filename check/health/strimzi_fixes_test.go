package health

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/check/start"
	"github.com/kraftctl/kraftctl/collect/facts"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/source/podstatus"
)

func TestStrimziFix(t *testing.T) {
	nodeID := new(int32(3))
	pod := &facts.Pod{Status: podstatus.Status{
		Name:     "shop-dual-3",
		NodeID:   nodeID,
		ExitCode: 137,
		Reason:   "OOMKilled",
		Strimzi:  &podstatus.Strimzi{Name: "shop", Kubectl: finding.NewCommand("kubectl")},
	}}
	alter := func(entityType string) finding.Fix {
		return finding.Advice("Change it.").
			Run(finding.NewCommand("kafka-configs.sh", "--alter", "--entity-type", entityType))
	}

	tests := []struct {
		name, key string
		fix       finding.Fix
		want      string // a part of the result; "" if the fix must not change
	}{
		{"a broker setting", "num.io.threads", finding.Advice("Set it."), "in spec.kafka.config"},
		{"a generated setting", "advertised.listeners", finding.Advice("Set it."), "Strimzi generates"},
		{"a dynamic broker configuration", "", alter("brokers"), "in spec.kafka.config"},
		{"a topic configuration", "min.insync.replicas", alter("topics"), ""},
		{
			"a restart", "", restartFix("broker", 3),
			"pod shop-dual-3 strimzi.io/manual-rolling-update",
		},
		{"the heap", "", explainExit(pod).fix, "jvmOptions of the KafkaNodePool"},
		{"other advice", "", finding.Advice("Wait."), ""},
	}
	for _, test := range tests {
		f := finding.Finding{Key: test.key, Fix: test.fix}
		f.NodeID = nodeID
		got := strimziFix(f, []*facts.Pod{pod}).Text
		if test.want == "" && got != test.fix.Text || !strings.Contains(got, test.want) {
			t.Errorf("%s: the fix %q became %q, want %q", test.name, test.fix, got, test.want)
		}
	}
}

func TestStrimziPodRepairWaitsForLostMetadata(t *testing.T) {
	pods := []*facts.Pod{{Status: podstatus.Status{Strimzi: &podstatus.Strimzi{Name: "shop"}}}}
	pods[0].State = podstatus.Unscheduled
	place := finding.Place{File: "k8s://kafka/pod/shop-dual-0"}

	for _, isLost := range []bool{false, true} {
		findings := checkPods(pods)
		if isLost {
			loss := start.MetadataLost.At(place, "the claim may hold the last copy")
			loss.Fix = finding.Forbidf(finding.Start(0), "Do not start node 0.")
			findings = append(findings, loss)
		}
		adviseForStrimzi(findings, pods)
		findings = finding.ApplyProhibitions(findings)
		fix := findings[len(findings)-1].Fix.Text
		if strings.HasPrefix(fix, "Resolve the metadata-lost finding") != isLost {
			t.Errorf("with lost metadata %t, the fix is %q, want a warning only for lost metadata", isLost, fix)
		}
	}
}

func TestStrimziStopsOnceBeforeRecovery(t *testing.T) {
	cluster := &podstatus.Strimzi{Name: "shop", Kubectl: finding.NewCommand("kubectl")}
	recovery := start.QuorumRecovery{LostVoters: []int32{1, 2}, HasSurvivingVoter: true}.Advice()

	once := stopBeforeRecovery(finding.Finding{Fix: recovery}, cluster)
	got := stopBeforeRecovery(finding.Finding{Fix: once}, cluster).Commands()
	if want := append(cluster.StopCommands(), recovery.Commands()...); !reflect.DeepEqual(got, want) {
		t.Errorf("stopBeforeRecovery(%q) has the commands %s, want %s", recovery, got, want)
	}
}

func TestFixDoesNotNameGeneratedFile(t *testing.T) {
	pod := &facts.Pod{Status: podstatus.Status{
		Address: "k8s://prod/pod/kafka-0", Workload: "k8s://prod/kafka", ClusterFlags: []string{"--image", "tools"},
	}}
	fix := finding.Fixf("Set a=b in %s.", pod.Address).
		Thenf("Check.").Run(finding.NewCommand("kraftctl", "validate", pod.Address))

	const want = "Set a=b in the manifests of k8s://prod/kafka. Check: kraftctl doctor k8s://prod/kafka --image tools"
	if got := withoutGeneratedFile(fix, pod).Text; got != want {
		t.Errorf("withoutGeneratedFile(%q) = %q, want %q", fix, got, want)
	}
}

func TestStrimziRulesAreListed(t *testing.T) {
	for _, rule := range finding.Rules() {
		if strings.HasPrefix(rule.Slug, "strimzi-") && !slices.Contains(strimziRules, rule.Slug) {
			t.Errorf("strimziRules = %q, want it to include %s", strimziRules, rule.Slug)
		}
	}
}
