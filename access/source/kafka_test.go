package source

import (
	"testing"

	"github.com/kraftctl/kraftctl/access/kafka"
)

// The concurrent queries of a local broker share its options.
func TestResolveFlagsDoNotModifySharedMap(t *testing.T) {
	shared := map[string]string{"broker1:9092": "localhost:9092"}
	options := kafka.Options{Resolve: shared}
	opener := Kafka{Resolve: []string{"broker2:9092=localhost:19092"}}
	if err := opener.applyResolveFlags(&options); err != nil {
		t.Fatal(err)
	}
	if len(shared) != 1 || len(options.Resolve) != 2 {
		t.Errorf("got the shared map %v and the result %v, want 1 and 2 entries", shared, options.Resolve)
	}
}
