package source

import (
	"slices"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/config"
)

func TestParseOverridesAcceptsBothForms(t *testing.T) {
	args := []string{"--override", "node.id=3", "--override=log.dirs=/data/a=b", "other=1", "--override"}
	want := []config.Property{{Key: "node.id", Value: "3"}, {Key: "log.dirs", Value: "/data/a=b"}}
	if got := parseOverrides(args); !slices.Equal(got, want) {
		t.Errorf("parseOverrides(%q) = %v, want %v", args, got, want)
	}
}
