package kube

import (
	"fmt"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// newTwoPodWorkload returns the StatefulSet prod/kafka. Pod kafka-0 has the IP address
// 10.0.0.1 and advertises lb.example.com:30000. Pod kafka-1 has 10.0.0.2 and advertises
// lb.example.com:30001. Both also advertise shared.example.com:9092.
func newTwoPodWorkload() *Workload {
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
		parsed := config.Check([]byte(properties), config.Options{Release: release.Newest()})
		workload.Members = append(workload.Members, &Member{
			Address: Address{Namespace: "prod", Name: fmt.Sprintf("kafka-%d", id), IsPod: true},
			Config:  parsed.Node,
			pod:     &pod{Status: podStatus{PodIP: fmt.Sprintf("10.0.0.%d", id+1)}},
		})
	}
	return workload
}

func TestRoute(t *testing.T) {
	tests := []struct {
		name            string
		server          string
		wantRoute       string // POD:PORT, or empty if there is no route
		wantExpectation PodExpectation
	}{
		{
			name:            "short pod name",
			server:          "kafka-1.kafka:9093",
			wantRoute:       "kafka-1:9093",
			wantExpectation: PodExpected,
		},
		{
			name:            "fully qualified pod name",
			server:          "kafka-1.kafka.prod.svc.cluster.local:9093",
			wantRoute:       "kafka-1:9093",
			wantExpectation: PodExpected,
		},
		{
			name:            "pod IP",
			server:          "10.0.0.2:9093",
			wantRoute:       "kafka-1:9093",
			wantExpectation: PodExpected,
		},
		{
			name:            "load balancer with another port",
			server:          "lb.example.com:30001",
			wantRoute:       "kafka-1:9094",
			wantExpectation: PodExpected,
		},
		{
			name:            "pod beyond the replica count",
			server:          "kafka-2.kafka:9093",
			wantRoute:       "kafka-2:9093",
			wantExpectation: PodScaledDown,
		},
		{
			name:            "pod of another StatefulSet",
			server:          "kafka-controller-2.controllers:9093",
			wantRoute:       "kafka-controller-2:9093",
			wantExpectation: PodUnknown,
		},
		{
			name:            "another namespace",
			server:          "kafka-2.kafka.staging.svc:9093",
			wantExpectation: PodUnknown,
		},
		{
			name:            "another domain",
			server:          "kafka-1.example.com:9093",
			wantExpectation: PodUnknown,
		},
		{
			name:            "address that both pods advertise",
			server:          "shared.example.com:9092",
			wantExpectation: PodUnknown,
		},
		{
			name:            "Service",
			server:          "kafka:9093",
			wantExpectation: PodUnknown,
		},
		{
			name:            "unknown IP",
			server:          "10.0.0.9:9093",
			wantExpectation: PodUnknown,
		},
		{
			name:            "localhost",
			server:          "localhost:9092",
			wantExpectation: PodUnknown,
		},
		{
			name:            "name that looks like a flag",
			server:          "--server=evil-1:9093",
			wantExpectation: PodUnknown,
		},
	}

	workload := newTwoPodWorkload()
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			var route string
			if target, ok := workload.route(test.server); ok {
				route = fmt.Sprintf("%s:%d", target.pod, target.port)
			}
			if route != test.wantRoute {
				t.Errorf("route(%q) = %q, want %q", test.server, route, test.wantRoute)
			}
			if got := workload.ExpectationFor(test.server); got != test.wantExpectation {
				t.Errorf("ExpectationFor(%q) = %d, want %d", test.server, got, test.wantExpectation)
			}
		})
	}
}
