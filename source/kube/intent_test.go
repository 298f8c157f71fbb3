package kube

import (
	"slices"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/source/podstatus"
)

func TestIntent(t *testing.T) {
	now := time.Date(2026, 1, 31, 12, 0, 0, 0, time.UTC)
	setStatus := func(m *Member, status containerStatus) { m.pod.Status.ContainerStatuses = []containerStatus{status} }
	starting := containerStatus{State: containerState{Running: &stateDetails{}}}
	ready := containerStatus{State: starting.State, Ready: true}

	// In this workload, kafka-1 has just been created with the new revision.
	updating := func() *Workload {
		w := newTwoPodWorkload()
		w.set.Status.CurrentRevision = "old"
		w.set.Status.UpdateRevision = "new"
		for i, revision := range []string{"old", "new"} {
			w.Members[i].HasPod = true
			w.Members[i].kafka = &container{}
			w.Members[i].pod.Metadata.Labels = map[string]string{revisionLabel: revision}
		}
		setStatus(w.Members[0], ready)
		setStatus(w.Members[1], starting)
		w.Members[1].pod.Metadata.CreationTimestamp = now
		return w
	}
	strimzi := func(w *Workload, generation int64, nodeIDs ...int32) {
		w.Kind = Strimzi
		w.set = nil
		w.Strimzi = &StrimziCluster{
			Name:  "kafka",
			Kafka: &StrimziResource{Generation: generation, ObservedGeneration: 1},
			Pools: []*StrimziResource{{NodeIDs: nodeIDs}},
		}
	}

	tests := []struct {
		name   string
		change func(w *Workload, m *Member)
		want   podstatus.Intent
	}{
		{"new pod", func(*Workload, *Member) {}, podstatus.Replacing},
		{"overdue", func(_ *Workload, m *Member) {
			m.pod.Metadata.CreationTimestamp = now.Add(-time.Hour)
		}, podstatus.Wanted},
		{"crashed", func(_ *Workload, m *Member) {
			setStatus(m, containerStatus{State: containerState{Terminated: &stateDetails{}}})
		}, podstatus.Wanted},
		{"another pod is down", func(w *Workload, _ *Member) { setStatus(w.Members[0], starting) }, podstatus.Wanted},
		{"just ready, and the next pod is down", func(w *Workload, m *Member) {
			setStatus(w.Members[0], starting)
			setStatus(m, ready)
			m.pod.Status.Conditions = []podCondition{{Type: "Ready", LastTransitionTime: now}}
		}, podstatus.Replacing},
		{"old pod terminates", func(_ *Workload, m *Member) {
			m.pod.Metadata.Labels[revisionLabel] = "old"
			m.pod.Metadata.DeletionTimestamp = &now
		}, podstatus.Replacing},
		{"no update", func(w *Workload, _ *Member) {
			w.set.Status.CurrentRevision = "new"
			w.Members[0].pod.Metadata.Labels[revisionLabel] = "new"
		}, podstatus.Wanted},
		{"scaled down", func(w *Workload, _ *Member) { w.set.Spec.Replicas = 1 }, podstatus.Removed},
		{"stopped", func(w *Workload, _ *Member) { w.set.Spec.Replicas = 0 }, podstatus.Wanted},
		{"Strimzi applies a change", func(w *Workload, _ *Member) { strimzi(w, 2, 0, 1) }, podstatus.Replacing},
		{"Strimzi has no change", func(w *Workload, _ *Member) { strimzi(w, 1, 0, 1) }, podstatus.Wanted},
		{"no operator creates the pod", func(w *Workload, m *Member) {
			strimzi(w, 2, 0, 1)
			m.HasPod = false
		}, podstatus.Wanted},
		{"smaller pool", func(w *Workload, _ *Member) { strimzi(w, 1, 0) }, podstatus.Removed},
	}
	for _, test := range tests {
		w := updating()
		test.change(w, w.Members[1])
		if got := w.intentOf(w.Members[1], now); got != test.want {
			t.Errorf("%s: intentOf() = %s, want %s", test.name, got, test.want)
		}
	}

	servers := map[int32][]string{7: {"kafka-2.kafka:9092"}, 8: {"other-2.other:9092"}}
	want := []podstatus.NodePod{{NodeID: 7, Name: "kafka-2", State: podstatus.Absent, Intent: podstatus.Removed}}
	if got := updating().NodePods(servers, now)[2:]; !slices.Equal(got, want) {
		t.Errorf("NodePods(%v) ends with %v, want %v", servers, got, want)
	}
}
