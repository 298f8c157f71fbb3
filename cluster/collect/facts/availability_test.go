package facts

import (
	"testing"

	"github.com/kraftctl/kraftctl/kraft/image"
)

// The controller reads the value with Java's Boolean.parseBoolean.
func TestAllowsUncleanElectionIgnoresCase(t *testing.T) {
	for value, want := range map[string]bool{"true": true, "True": true, "False": false} {
		state := image.New()
		state.Configs[image.Resource{Type: image.TopicConfig, Name: "orders"}] = map[string]string{Unclean: value}
		resolver := NewConfigResolver(state, StaticConfigs{})
		if got, _ := resolver.AllowsUncleanElection("orders"); got != want {
			t.Errorf("%s=%s: AllowsUncleanElection() = %t, want %t", Unclean, value, got, want)
		}
	}
}
