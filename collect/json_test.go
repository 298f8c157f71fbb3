package collect

import (
	"encoding/json"
	"reflect"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

func TestFactJSON(t *testing.T) {
	tests := map[string]Fact[bool]{
		`false`:                             Observe(false),
		`{"assumed":true,"assumption":"a"}`: Assume(true, "a"),
		`{"unknown":{"cause":"no-answer"}}`: NotKnown[bool](Reason{Cause: NoAnswer}),
	}
	for text, fact := range tests {
		if got, err := json.Marshal(fact); err != nil || string(got) != text {
			t.Errorf("%+v is encoded as %s (error: %v), want %s", fact, got, err, text)
		}

		var got Fact[bool]
		if err := json.Unmarshal([]byte(text), &got); err != nil || !reflect.DeepEqual(got, fact) {
			t.Errorf("%s is decoded as %+v (error: %v), want %+v", text, got, err, fact)
		}
	}
}

func TestInvalidClusterJSON(t *testing.T) {
	const node = `{"nodes":[{"config":{"kafkaVersion":"4.3"},`
	for _, text := range []string{
		`{"nodse":[]}`,
		`{"nodes":[null]}`,
		`{"nodes":[{"config":{"unknown":{}}}]}`,
		`{"nodes":[{"config":{}}]}`,
		`{"kafkaVersion":"0.8"}`,
		`{"kafkaVersion":{"assumed":"4.3","unknown":{}}}`,
		`{"liveMetadata":null}`,
		`{"liveMetadata":{"topics":{"a":{},"b":{}}}}`,
		`{"logComparison":{"diverged":true}}`,
		node + `"directories":[null]}]}`,
		node + `"directories":[{"contents":{"replicas":[null]}}]}]}`,
		node + `"metadataLog":{}}]}`,
		node + `"stores":{"SSL":{"chain":["AAAA"]}}}]}`,
	} {
		if json.Unmarshal([]byte(text), new(Cluster)) == nil {
			t.Errorf("Unmarshal(%s) succeeded, want an error", text)
		}
	}
}

// TestConfigJSONReplaysProviders checks that a decoded configuration has the values and
// errors of its config providers without reading their files, and that text which is not
// UTF-8 survives.
func TestConfigJSONReplaysProviders(t *testing.T) {
	const text = "# Latin-1: \xe4\nconfig.providers=file\n" +
		"config.providers.file.class=org.apache.kafka.common.config.provider.FileConfigProvider\n" +
		"node.id=${file:/data/ids:node}\nbroker.rack=${file:/data/ids:rack}\n" +
		"ssl.key.password=${file:/data/missing:key}\n"
	original := ParseConfig([]byte(text), config.Options{
		File:      "server.properties",
		Release:   release.V4_3,
		Overrides: []config.Property{{Key: "log.dirs", Value: "/data"}},
		Disk:      newTestDisk(map[string]string{"ids": "node=7\n"}),
	})
	data, err := json.Marshal(original)
	if err != nil {
		t.Fatal(err)
	}

	var got Config
	if err := json.Unmarshal(data, &got); err != nil {
		t.Fatal(err)
	}
	if got.Node.NodeID != 7 || got.Node.MetadataLogDir != "/data" || string(got.Text) != text {
		t.Errorf("%s is decoded as %+v, want node 7 in /data", data, got.Node)
	}
	if !reflect.DeepEqual(got.Problems, original.Problems) || !reflect.DeepEqual(got.Unresolved, original.Unresolved) {
		t.Errorf("%s is decoded as %+v, want %+v", data, got.Verdict, original.Verdict)
	}
}
