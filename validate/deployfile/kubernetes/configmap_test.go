package kubernetes

import (
	"testing"

	"github.com/kraftctl/kraftctl/validate/deployfile/yamltree"
)

func TestIsServerProperties(t *testing.T) {
	tests := map[string]bool{
		"xprocess.roles=\nprocess.rolesx=\n": false,
		" process.roles":                     true,
	}
	for value, want := range tests {
		scalar := &yamltree.Node{Value: value}
		if got := IsServerProperties(scalar); got != want {
			t.Errorf("IsServerProperties(%q) = %t, want %t", value, got, want)
		}
	}
}
