package tree_test

import (
	"testing"

	"github.com/kraftctl/kraftctl/inspect/tree"
)

func TestExpandPath(t *testing.T) {
	wantByInput := map[string]string{
		"/":                        "/",
		"/brokers":                 "/brokers",
		"/image/acls/byId/x":       "/acls/x",
		"/image/cluster/brokers/1": "/brokers/1",
		"/image/topics/byName/a":   "/topics/byName/a",
		"/topics/byName/a/":        "/topics/byName/a",
		"/topics/orders/0":         "/topics/byName/orders/0",
		"broker/3":                 "/brokers/3",
		"migration":                "/migration",
		"orders/0":                 "/topics/byName/orders/0",
		"partition/my-topic-12":    "/topics/byName/my-topic/12",
		"partition/orders/0":       "/topics/byName/orders/0",
		"topic/orders":             "/topics/byName/orders",
		"user":                     "/users",
	}
	for input, want := range wantByInput {
		if got := tree.ExpandPath(input); got != want {
			t.Errorf("ExpandPath(%q) = %q, want %q", input, got, want)
		}
	}
}
