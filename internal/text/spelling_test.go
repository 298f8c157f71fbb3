package text

import "testing"

func TestDistance(t *testing.T) {
	tests := []struct {
		a, b string
		want int
	}{
		{a: "", b: "", want: 0},
		{a: "", b: "abc", want: 3},
		{a: "abc", b: "abc", want: 0},
		{a: "node.id", b: "nod.id", want: 1},
		{a: "node.id", b: "noed.id", want: 1},
		{a: "node.id", b: "node_id", want: 1},
		{a: "kye", b: "key", want: 1},
		{a: "broker", b: "brokers", want: 1},
		{a: "log.dirs", b: "log.dir", want: 1},
		{a: "abcd", b: "wxyz", want: 4},
	}

	for _, test := range tests {
		if got := Distance(test.a, test.b); got != test.want {
			t.Errorf("Distance(%q, %q) = %d, want %d", test.a, test.b, got, test.want)
		}

		for limit := range 5 {
			if got, want := DistanceUpTo(test.a, test.b, limit), min(test.want, limit+1); got != want {
				t.Errorf("DistanceUpTo(%q, %q, %d) = %d, want %d", test.a, test.b, limit, got, want)
			}
		}

		// The distance is symmetric.
		if got := Distance(test.b, test.a); got != test.want {
			t.Errorf("Distance(%q, %q) = %d, want %d", test.b, test.a, got, test.want)
		}
	}
}
