package collect

import (
	"strings"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/source/archive"
)

func TestReadCollectionLimitsEveryList(t *testing.T) {
	// Each list is just long enough to exceed its limit.
	list := func(element string, limit int) string {
		return "[" + strings.Repeat(element+",", limit) + element + "]"
	}
	inContents := func(members string) string { return `{"nodes":[{"directories":[{"contents":{` + members + `}}]}]}` }
	tests := map[string]string{
		"nodes":       `{"nodes":` + list("{}", factsLimit.Items) + `}`,
		"directories": `{"nodes":[{"directories":` + list("{}", factsLimit.Items) + `}]}`,
		"config":      `{"nodes":[{"config":{"text":"` + strings.Repeat(`a\n`, factsLimit.Bytes) + `"}}]}`,
		"replicas":    inContents(`"replicas":` + list("{}", replicasLimit.Items)),
		"bad files":   inContents(`"badFiles":` + list("{}", contentsLimit.Items)),
		"checkpoints": inContents(`"checkpoints":{` + strings.Repeat(`"a":{},`, contentsLimit.Items) + `"a":{}}`),
	}
	for name, facts := range tests {
		files := fstest.MapFS{CollectionFactsName: {Data: []byte(facts)}}
		_, err := ReadCollection(files, &archive.Manifest{}, "node.tar.zst")
		if err == nil || !strings.Contains(err.Error(), "has more than") {
			t.Errorf("ReadCollection with too many %s: error = %v, want an exceeded limit", name, err)
		}
	}
}
