package kube

import "testing"

func TestIsScaledAway(t *testing.T) {
	withPool := func(pool *StrimziResource) func(*Workload) {
		return func(w *Workload) {
			w.Kind = Strimzi
			w.set = nil
			w.Strimzi = &StrimziCluster{Name: "kafka", Pools: []*StrimziResource{pool}}
		}
	}
	tests := []struct {
		name   string
		change func(*Workload)
		want   bool
	}{
		{"member", func(*Workload) {}, false},
		{"scaled down", func(w *Workload) { w.set.Spec.Replicas = 1 }, true},
		{"stopped", func(w *Workload) { w.set.Spec.Replicas = 0 }, false},
		{"in its pool", withPool(&StrimziResource{NodeIDs: []int32{0, 1}}), false},
		{"pool without node IDs", withPool(&StrimziResource{replicas: 2}), false},
		{"smaller pool", withPool(&StrimziResource{NodeIDs: []int32{0}}), true},
	}
	for _, test := range tests {
		w := newTwoPodWorkload()
		test.change(w)
		if got := w.isScaledAway("kafka-1"); got != test.want {
			t.Errorf("%s: isScaledAway(kafka-1) = %t, want %t", test.name, got, test.want)
		}
	}
}
