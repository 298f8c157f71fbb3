package history

import (
	"fmt"

	"github.com/kraftctl/kraftctl/inspect/tree"
	"github.com/kraftctl/kraftctl/internal/encode"
	"github.com/kraftctl/kraftctl/internal/text"
)

// Writer prints the results of [Replay].
type Writer tree.Writer

// Text writes a heading with the time and offset of a change, and then a line for each path.
func (w *Writer) Text(change *Change) error {
	out := fmt.Appendf(nil, "%s  offset %d", change.Timestamp, change.Offset)
	if change.Committed != change.Offset {
		out = fmt.Appendf(out, " (committed at offset %d)", change.Committed)
	}
	out = fmt.Appendf(out, "  epoch %d", change.Epoch)
	if change.Controller >= 0 {
		out = fmt.Appendf(out, "  controller %d", change.Controller)
	}
	out = fmt.Appendf(out, "  %s\n", change.Record)
	if change.Initial {
		out = append(out, "  this is the state in the snapshot, not a change\n"...)
	}

	for i := range change.Paths {
		out = append(out, "  "...)
		out = (*tree.Writer)(w).AppendChange(out, &change.Paths[i])
	}
	if topic := change.deletedTopic; topic != nil {
		out = fmt.Appendf(out, "  topic %s (ID %s) was deleted; a later topic with this name is a different topic\n",
			text.Escape(topic.Name), topic.ID)
	}
	_, err := w.Out.Write(out)
	return err
}

// JSONLine writes a change as a JSON object on one line. It does not modify change.
func (w *Writer) JSONLine(change *Change) error {
	masked := *change
	masked.Paths = tree.Masked(change.Paths, w.ShowSecrets)
	const noIndent = ""
	return encode.JSON(w.Out, noIndent).Encode(masked)
}
