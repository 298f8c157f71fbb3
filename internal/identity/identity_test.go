package identity

import (
	"maps"
	"testing"
)

func TestCompare(t *testing.T) {
	expected := Node("A", 1)
	tests := map[string]struct {
		stored Owner
		want   Comparison
	}{
		"same":               {Node("A", 1), Comparison{IsConfirmed: true}},
		"other cluster":      {Node("B", 1), Comparison{IsOtherCluster: true}},
		"other node":         {Node("A", 0), Comparison{IsOtherNode: true}},
		"both differ":        {Node("B", 2), Comparison{IsOtherCluster: true, IsOtherNode: true}},
		"unknown cluster":    {Node("", 1), Comparison{}},
		"unknown node":       {Node("A", -1), Comparison{}},
		"only other cluster": {Cluster("B"), Comparison{IsOtherCluster: true}},
		"empty cluster ID":   {Owner{ClusterID: new("")}, Comparison{IsOtherCluster: true}},
	}
	for name, test := range tests {
		for _, got := range []Comparison{Compare(test.stored, expected), Compare(expected, test.stored)} {
			if got != test.want {
				t.Errorf("%s: Compare() = %+v, want %+v", name, got, test.want)
			}
		}
	}
}

func TestDuplicates(t *testing.T) {
	owners := []Owner{
		Node("A", 1), Node("B", 1), Node("A", 2), Node("B", 1), Node("", 2), Node("A", 2), Cluster("A"), Cluster("A"),
	}
	indexes := []int{0, 1, 2, 3, 4, 5, 6, 7}

	got := maps.Collect(Duplicates(indexes, func(i int) Owner { return owners[i] }))
	if want := map[int]int{3: 1, 4: 2, 5: 2}; !maps.Equal(got, want) {
		t.Errorf("Duplicates() = %v, want %v", got, want)
	}
}

func TestShorthandsTreatUnknownIDsDifferently(t *testing.T) {
	tests := []struct {
		a, b         string
		same, differ bool
	}{
		{a: "A", b: "A", same: true},
		{a: "A", b: "B", differ: true},
		{a: "A", b: ""},
		{a: "", b: "A"},
		{a: "", b: "", same: true},
	}
	for _, test := range tests {
		if got := SameCluster(test.a, test.b); got != test.same {
			t.Errorf("SameCluster(%q, %q) = %t, want %t", test.a, test.b, got, test.same)
		}
		if got := ClustersDiffer(test.a, test.b); got != test.differ {
			t.Errorf("ClustersDiffer(%q, %q) = %t, want %t", test.a, test.b, got, test.differ)
		}
	}
}
