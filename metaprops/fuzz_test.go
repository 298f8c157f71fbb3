package metaprops_test

import (
	"testing"

	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
)

// Any file is either refused with a reason or understood; what is understood in version 1 and written again is understood
// the same, as long as it is ASCII: Kafka writes UTF-8 and reads Latin-1.
func FuzzParse(f *testing.F) {
	f.Add([]byte("#\n#x\nnode.id=1\ndirectory.id=MvDxzVmcRsaTz33buURU6A\nversion=1\ncluster.id=XcZZOzUqS4yHOjhMQB6JLQ\n"))
	f.Add([]byte("version=0\nbroker.id=5\ncluster.id=a\\u0062c"))
	f.Add([]byte("version: +1\r\nnode.id 7\r\ncluster.id=\\\r\n  x"))
	f.Add([]byte("version=2"))
	f.Fuzz(func(t *testing.T, data []byte) {
		first, err := metaprops.Parse(data)
		if err != nil {
			if err.Error() == "" {
				t.Fatalf("refused without a reason: %#v", err)
			}
			return
		}
		if first.Version != 1 || !ascii(first.ClusterID) {
			return
		}
		again, err := metaprops.Parse(first.Marshal(release.V4_3, now))
		if err != nil || again.String() != first.String() {
			t.Fatalf("%s became %s, %v", first.String(), again.String(), err)
		}
	})
}

func ascii(text string) bool {
	for i := range len(text) {
		if text[i] >= 0x80 {
			return false
		}
	}
	return true
}
