package command_test

import (
	"path/filepath"
	"strings"
	"testing"

	"mvdan.cc/sh/v3/shell"

	"github.com/kraftctl/kraftctl/cmd/internal/command"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/testkit/lab"
)

// TestCommandForDeletedTopicCanBePasted splits the printed command as a shell would, and checks that
// it creates the deleted topic and no other.
func TestCommandForDeletedTopicCanBePasted(t *testing.T) {
	const epoch = 1
	deleted := metadata.UUID{0: 1}
	other := metadata.UUID{0: 2}
	names := []string{"-x", "__consumer_offsets", "*", "a'; $(b) `c`", "a\nb\x1b[2J", "kafka://localhost:1"}
	for _, name := range names {
		node := lab.NewNode(1).Append(epoch,
			&metadata.TopicRecord{Name: "other", TopicId: other},
			&metadata.PartitionRecord{TopicId: other, Replicas: []int32{1}, Isr: []int32{1}, Leader: 1},
			&metadata.TopicRecord{Name: name, TopicId: deleted},
			&metadata.PartitionRecord{TopicId: deleted, Replicas: []int32{7}, Isr: []int32{7}, Leader: 7},
			&metadata.RemoveTopicRecord{TopicId: deleted})
		dir := filepath.Join(t.TempDir(), "it's a dir")
		for path, file := range node.Files() {
			writeFile(t, filepath.Join(dir, path), file.Data)
		}

		app, _, stderr := newCapturingApp()
		command.Main([]string{"kraftctl", "inspect", "topics", dir, deleted.String()}, app)
		lines := strings.Split(strings.TrimSpace(stderr.String()), "\n")
		args, err := shell.Fields(lines[len(lines)-1], nil)
		if err != nil {
			t.Fatalf("topic %q: %v in:\n%s", name, err, stderr)
		}

		app, script, stderr := newCapturingApp()
		code := command.Main(args, app)
		createsOnlyDeleted := strings.Count(script.String(), "--replica-assignment") == 1 &&
			strings.Contains(script.String(), "--replica-assignment 7")
		if code != 0 || !createsOnlyDeleted {
			t.Errorf("topic %q: %q exited with %d, want a script for that topic:\n%s%s",
				name, args, code, script, stderr)
		}
	}
}
