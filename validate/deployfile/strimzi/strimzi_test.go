package strimzi

import (
	"testing"

	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate/deployfile/deployed"
	"github.com/kraftctl/kraftctl/validate/deployfile/kubernetes"
	"github.com/kraftctl/kraftctl/validate/deployfile/yamltree"
)

func TestDropsKey(t *testing.T) {
	tests := []struct {
		key, kafkaVersion string
		want              bool
	}{
		{"num.partitions", "4.3.1", false},
		{"controller.quorum.voters", "4.3.1", true},
		{"controller.quorum.fetch.timeout.ms", "3.7.0", false},
		{"broker.session.timeout.ms", "3.9.0", true},
		{"broker.session.timeout.ms", "4.0.0", false}, // some of the possible operators pass it on
		{"broker.session.timeout.ms", "", false},
		{"cordoned.log.dirs", "4.3.1", true},
		{"cordoned.log.dirs", "9.9.9", true},
		{"listener.name.plain-9092.max.connections", "4.3.1", false},
		{"listener.name.plain-9092.max.connections", "4.0.0", true},
		{"listener.name.plain-9092.ssl.client.auth", "4.3.1", true},
		{"listener.name.replication-9091.max.connections", "4.3.1", true},
	}
	for _, test := range tests {
		if got := DropsKey(test.key, test.kafkaVersion, []string{"plain-9092"}); got != test.want {
			t.Errorf("DropsKey(%q, %q) = %t, want %t", test.key, test.kafkaVersion, got, test.want)
		}
	}
}

func TestMetadataVersionProblem(t *testing.T) {
	tests := []struct {
		value string
		kafka *release.Release
		want  string
	}{
		{"3.9-IV0", new(release.V3_9), ""},
		{"3.9.1", new(release.V3_9), ""},
		{"4.0", nil, ""},
		{"4.0", new(release.V3_9), "must not be newer than Kafka 3.9"},
		{"3.2", nil, "Strimzi requires 3.3 or later"},
		{"3.9-IV7", nil, "Kafka has no such metadata version"},
		{"latest", nil, "expected a version such as 4.1 or 4.1-IV1"},
	}
	for _, test := range tests {
		if got := metadataVersionProblem(test.value, test.kafka); got != test.want {
			t.Errorf("metadataVersionProblem(%q, %v) = %q, want %q", test.value, test.kafka, got, test.want)
		}
	}
}

func TestPoolInheritsHeapAndLimit(t *testing.T) {
	parse := func(text string) *yamltree.Node { return yamltree.DocumentsOf("a.yaml", []byte(text))[0] }
	kafka := parse("spec: {kafka: {jvmOptions: {-Xmx: 2g}, resources: {limits: {memory: 2Gi}}}}")
	for spec, wantFaults := range map[string]int{
		"{}":                                   1,
		"{jvmOptions: {-Xmx: 1g}}":             0,
		"{resources: {limits: {memory: 4Gi}}}": 0,
		"{resources: {limits: {memory: 1Gi}}}": 1,
	} {
		var n deployed.Node
		checkHeap(kafka, &n, kubernetes.Resource{Node: parse("spec: " + spec)})
		if len(n.Faults) != wantFaults {
			t.Errorf("pool %s has the faults %+v, want %d", spec, n.Faults, wantFaults)
		}
	}
}
