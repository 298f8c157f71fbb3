package metaprops_test

import (
	"testing"
	"unicode/utf8"

	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
)

// FuzzParse checks that every error has a message, and that a version 1 file survives a
// round trip. The round trip holds only for ASCII, because Kafka writes UTF-8 but reads
// Latin-1.
func FuzzParse(f *testing.F) {
	f.Add([]byte("#\n#x\nnode.id=1\ndirectory.id=MvDxzVmcRsaTz33buURU6A\n" +
		"version=1\ncluster.id=XcZZOzUqS4yHOjhMQB6JLQ\n"))
	f.Add([]byte("version=0\nbroker.id=5\ncluster.id=a\\u0062c"))
	f.Add([]byte("version: +1\r\nnode.id 7\r\ncluster.id=\\\r\n  x"))
	f.Add([]byte("version=2"))

	f.Fuzz(func(t *testing.T, data []byte) {
		first, err := metaprops.Parse(data)
		if err != nil {
			if err.Error() == "" {
				t.Fatalf("Parse(%q) error = %#v, want an error with a message", data, err)
			}
			return
		}
		if first.Version != 1 || !isASCII(first.ClusterID) {
			return
		}

		written := first.Marshal(release.V4_3, now)
		again, err := metaprops.Parse(written)
		if err != nil {
			t.Fatalf("Parse(%q): %v", written, err)
		}
		if again.String() != first.String() {
			t.Fatalf("Parse(%q) = %s, want %s", written, again, first)
		}
	})
}

func isASCII(text string) bool {
	for i := range len(text) {
		if text[i] >= utf8.RuneSelf {
			return false
		}
	}
	return true
}
