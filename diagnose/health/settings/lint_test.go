package settings

import (
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/source/podstatus"
	"github.com/kraftctl/kraftctl/internal/finding"
)

func TestFixNamesFieldOfStrimzi(t *testing.T) {
	pod := &facts.Pod{Status: podstatus.Status{Strimzi: &podstatus.Strimzi{Name: "shop"}}}
	cluster := &facts.Cluster{ClusterRuntime: facts.ClusterRuntime{Pods: []*facts.Pod{pod}}}
	for key, want := range map[string]string{
		"num.io.threads":       "in spec.kafka.config",
		"advertised.listeners": "Strimzi generates",
	} {
		f := finding.Finding{Key: key, Fix: finding.Advice("Set it.")}
		f.File = "k8s://kafka/configmap/shop-dual-0"
		if got := deployedFix(cluster, f).Text; !strings.Contains(got, want) {
			t.Errorf("the fix for %s is %q, want %q in it", key, got, want)
		}
	}
}
