package text

import "testing"

func TestByteSize(t *testing.T) {
	tests := []struct {
		bytes int64
		want  string
	}{
		{bytes: 0, want: "0 B"},
		{bytes: 1023, want: "1023 B"},
		{bytes: 1024, want: "1.0 KiB"},
		{bytes: 19968, want: "19.5 KiB"},
		{bytes: 1 << 30, want: "1.0 GiB"},
		{bytes: 5 << 50, want: "5120.0 TiB"}, // TiB is the largest unit
	}
	for _, test := range tests {
		if got := ByteSize(test.bytes); got != test.want {
			t.Errorf("ByteSize(%d) = %q, want %q", test.bytes, got, test.want)
		}
	}
}
