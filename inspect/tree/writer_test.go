package tree_test

import (
	"testing"

	"github.com/kraftctl/kraftctl/inspect/tree"
)

func TestBookkeepingIsShownIfNothingElseChanged(t *testing.T) {
	epoch := tree.FieldChange{Name: "partitionEpoch", Old: int64(1), New: int64(2)}
	directories := tree.FieldChange{Name: "directories", Old: []string{"a"}, New: []string{"b"}}
	leader := tree.FieldChange{Name: "leader", Old: int64(1), New: int64(2)}
	changed := func(path string, fields ...tree.FieldChange) tree.Change {
		return tree.Change{Path: path, Operation: tree.Changed, Fields: fields}
	}

	tests := map[string]tree.Change{
		"~ /topics/byName/a/0: leader 1 → 2\n": changed("/topics/byName/a/0", leader, epoch, directories),
		"~ /topics/byName/a/1: partitionEpoch 1 → 2, directories [a] → [b]\n": changed(
			"/topics/byName/a/1", epoch, directories),
		"~ /brokers/1: leader 1 → 2, directories [a] → [b]\n": changed("/brokers/1", leader, directories),
	}
	var writer tree.Writer
	for want, change := range tests {
		if got := string(writer.AppendChange(nil, &change)); got != want {
			t.Errorf("AppendChange(%+v) = %q, want %q", change, got, want)
		}
	}
}
