package ondisk

import (
	"encoding/json"
	"reflect"
	"testing"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// TestConfigJSONReplaysProviders checks that a decoded configuration has the values and
// errors of its config providers without reading their files, and that text which is not
// UTF-8 survives.
func TestConfigJSONReplaysProviders(t *testing.T) {
	const text = "# Latin-1: \xe4\nconfig.providers=file\n" +
		"config.providers.file.class=org.apache.kafka.common.config.provider.FileConfigProvider\n" +
		"node.id=${file:/data/ids:node}\nbroker.rack=${file:/data/ids:rack}\n" +
		"ssl.key.password=${file:/data/missing:key}\n"
	original := facts.ParseConfig([]byte(text), config.Options{
		File:      "server.properties",
		Release:   release.V4_3,
		Overrides: []config.Property{{Key: "log.dirs", Value: "/data"}},
		Disk:      newTestDisk(map[string]string{"ids": "node=7\n"}),
	})
	data, err := json.Marshal(original)
	if err != nil {
		t.Fatal(err)
	}

	var got facts.Config
	if err := json.Unmarshal(data, &got); err != nil {
		t.Fatal(err)
	}
	if want := int32(7); got.Node.NodeID != want {
		t.Errorf("NodeID = %d, want %d from the provider", got.Node.NodeID, want)
	}
	if want := "/data"; got.Node.MetadataLogDir != want {
		t.Errorf("MetadataLogDir = %q, want %q from the override", got.Node.MetadataLogDir, want)
	}
	if string(got.Text) != text {
		t.Errorf("Text = %q, want %q", got.Text, text)
	}
	if !reflect.DeepEqual(got.Problems, original.Problems) {
		t.Errorf("Problems = %+v, want %+v", got.Problems, original.Problems)
	}
	if !reflect.DeepEqual(got.Unresolved, original.Unresolved) {
		t.Errorf("Unresolved = %+v, want %+v", got.Unresolved, original.Unresolved)
	}
}
