package images

import (
	"strings"
	"testing"
)

func TestWhyIncomplete(t *testing.T) {
	// The values are prefixes of the reason, or empty for a complete configuration.
	tests := map[string]string{
		"process.roles=broker\nnode.id=1\n":                  "",
		"process.roles: broker\nbroker.id 1\n# ${x}\n":       "",
		"process.roles=broker\n":                             "the file has no node.id",
		"process.roles=broker\nnode.id=@@ID@@\n":             "the file is a template that contains @@",
		"process.roles=broker\nnode.id=1\nlog.dirs=$(D)/x\n": "the file is a template that contains $(",
	}
	for properties, want := range tests {
		got := WhyIncomplete((&ConfigFile{Text: []byte(properties)}).Properties())
		if want == "" && got != "" {
			t.Errorf("WhyIncomplete(%q) = %q, want no reason", properties, got)
		}
		if !strings.HasPrefix(got, want) {
			t.Errorf("WhyIncomplete(%q) = %q, want prefix %q", properties, got, want)
		}
	}
}
