package command_test

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/cmd/internal/command"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/testkit/lab"
)

func TestClockCorrectionIsMentionedOnce(t *testing.T) {
	const epoch = 1
	id := metadata.UUID{0: 1}
	node := lab.NewNode(1).Append(epoch, &metadata.TopicRecord{Name: "orders", TopicId: id})
	node.DelayMillis = -time.Hour.Milliseconds()
	node.Append(epoch, &metadata.RemoveTopicRecord{TopicId: id})
	dir := t.TempDir()
	for path, file := range node.Files() {
		writeFile(t, filepath.Join(dir, path), file.Data)
	}

	for _, args := range [][]string{{"timeline", dir}, {"timeline", dir, "-o", "jsonl"}} {
		app, stdout, stderr := newCapturingApp()
		command.Main(append([]string{"kraftctl", "inspect"}, args...), app)
		if got := stdout.String() + stderr.String(); strings.Count(got, "the time goes back") != 1 {
			t.Errorf("%q: got\n%s\nwant one note about the time", args, got)
		}
	}
}
