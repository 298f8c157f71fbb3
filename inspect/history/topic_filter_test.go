package history

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/testkit/sampling"
	"github.com/kraftctl/kraftctl/internal/testkit/topiclog"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

func TestSkippingChangesNoOutput(t *testing.T) {
	paths := []string{
		"/topics/byName/orders",
		"/topics/byName/payments/1",
		"/topics/byId/" + topiclog.ID(1).String(),
		"/topics/byId/" + topiclog.ID(5).String(),
		"/topics/byName",
		"/configs/topic/orders",
		"/acls",
	}

	var outputs strings.Builder
	for seed := range uint64(100) {
		if !sampling.Includes(int(seed), 7) {
			continue
		}
		log := topiclog.New(t, seed)
		for _, path := range paths {
			got := describeHistory(t, log, path, topiclog.Range(seed), true)
			want := describeHistory(t, log, path, topiclog.Range(seed), false)
			if got != want {
				t.Fatalf("seed %d, path %s: got\n%s\nwant\n%s", seed, path, got, want)
			}
			outputs.WriteString(got)
		}
	}

	for _, want := range []string{
		"PARTITION_CHANGE_RECORD", "REMOVE_TOPIC_RECORD", "CONFIG_RECORD", "ACCESS_CONTROL_ENTRY_RECORD",
		`"initial":true`, "CRC mismatch", "cannot decode the batch",
	} {
		if !strings.Contains(outputs.String(), want) {
			t.Errorf("no history of a random log contains %q", want)
		}
	}
}

// describeHistory returns the changes at path, the damage and the extensions that a replay finds.
func describeHistory(t *testing.T, log *metalog.Log, path string, within metalog.Range, skipsRecords bool) string {
	t.Helper()
	var out strings.Builder
	onDamage := func(d *metalog.Damage) { fmt.Fprintln(&out, d) }
	onChange := func(change *Change) error { return json.NewEncoder(&out).Encode(change) }
	extensions, err := replay(log, path, within, skipsRecords, onDamage, onChange)
	if err != nil {
		t.Fatal(err)
	}
	fmt.Fprintf(&out, "extensions: %+v\n", extensions)
	return out.String()
}
