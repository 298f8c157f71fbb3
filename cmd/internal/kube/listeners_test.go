package kube

import (
	"fmt"
	"testing"

	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

func TestRoute(t *testing.T) {
	workload := &Workload{Address: Address{Namespace: "prod", Name: "kafka"}, Kind: StatefulSet, set: &statefulSet{}}
	workload.set.Metadata.Name = "kafka"
	workload.set.Spec.Replicas = 2
	for id := range 2 {
		properties := fmt.Sprintf(`process.roles=broker,controller
node.id=%d
controller.quorum.bootstrap.servers=kafka:9093
controller.listener.names=CONTROLLER
listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,EXTERNAL:PLAINTEXT
listeners=PLAINTEXT://:9092,CONTROLLER://:9093,EXTERNAL://:9094
advertised.listeners=PLAINTEXT://shared.example.com:9092,EXTERNAL://lb.example.com:3000%[1]d
`, id)
		parsed := collect.ParseConfig([]byte(properties), config.Options{Release: release.Newest()})
		workload.Members = append(workload.Members, &Member{
			Address: Address{Namespace: "prod", Name: fmt.Sprintf("kafka-%d", id), IsPod: true},
			Config:  collect.Observe(parsed),
			pod:     &pod{Status: podStatus{PodIP: fmt.Sprintf("10.0.0.%d", id+1)}},
		})
	}

	tests := []struct {
		server string
		want   string // POD:PORT, or empty if there is no route
		fate   PodExpectation
	}{
		{server: "kafka-1.kafka:9093", want: "kafka-1:9093", fate: PodExpected},
		{server: "kafka-1.kafka.prod.svc.cluster.local:9093", want: "kafka-1:9093", fate: PodExpected},
		{server: "10.0.0.2:9093", want: "kafka-1:9093", fate: PodExpected},
		{server: "lb.example.com:30001", want: "kafka-1:9094", fate: PodExpected},
		{server: "kafka-2.kafka:9093", want: "kafka-2:9093", fate: PodScaledDown},
		{server: "kafka-controller-2.controllers:9093", want: "kafka-controller-2:9093", fate: PodUnknown},
		{server: "kafka-2.kafka.staging.svc:9093", want: "", fate: PodUnknown},
		{server: "kafka-1.example.com:9093", want: "", fate: PodUnknown},
		{server: "shared.example.com:9092", want: "", fate: PodUnknown},
		{server: "kafka:9093", want: "", fate: PodUnknown},
		{server: "10.0.0.9:9093", want: "", fate: PodUnknown},
		{server: "localhost:9092", want: "", fate: PodUnknown},
		{server: "--server=evil-1:9093", want: "", fate: PodUnknown},
	}

	for _, test := range tests {
		got := ""
		if target, ok := workload.route(test.server); ok {
			got = fmt.Sprintf("%s:%d", target.pod, target.port)
		}
		if fate := workload.ExpectationFor(test.server); got != test.want || fate != test.fate {
			t.Errorf("%s: got route %q and fate %d, want %q and %d", test.server, got, fate, test.want, test.fate)
		}
	}
}
