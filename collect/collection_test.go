package collect

import (
	"strings"
	"testing"
	"testing/fstest"
	"time"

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
		files := fstest.MapFS{archive.FactsName: {Data: []byte(facts)}}
		_, err := ReadCollection(files, &archive.Manifest{}, "node.tar.zst")
		if err == nil || !strings.Contains(err.Error(), "has more than") {
			t.Errorf("ReadCollection with too many %s: error = %v, want an exceeded limit", name, err)
		}
	}

	inList := func(members string) string { return `{"version":1,"directories":[{"contents":{` + members + `}}]}` }
	lists := map[string]string{
		"directories": `{"directories":` + list("{}", jsonReplicasLimit.Items) + `}`,
		"replicas":    inList(`"replicas":` + list("{}", replicasLimit.Items)),
		"bad files":   inList(`"badFiles":` + list("{}", contentsLimit.Items)),
	}
	for name, replicas := range lists {
		err := addJSONReplicas(&Node{}, fstest.MapFS{jsonReplicasName: {Data: []byte(replicas)}})
		if err == nil || !strings.Contains(err.Error(), "has more than") {
			t.Errorf("addJSONReplicas with too many %s: error = %v, want an exceeded limit", name, err)
		}
	}
}

func TestStaleness(t *testing.T) {
	now := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	tests := []struct {
		age                  time.Duration
		isRunning, scheduled bool
		want                 Staleness
	}{
		{age: time.Hour, want: NotStale},
		{age: -time.Minute, want: NotStale},
		{age: time.Hour + time.Second, want: TooOld},
		{age: -time.Hour, want: FromFuture},
		{isRunning: true, want: WasRunning},
		{scheduled: true, want: WasScheduled},
	}
	for _, test := range tests {
		collection := &Collection{Time: now.Add(-test.age), Node: &Node{Running: test.isRunning}}
		collection.Scheduled = test.scheduled
		if got := collection.Staleness(now); got != test.want {
			t.Errorf("Staleness for %+v = %q", test, got)
		}
	}
}
