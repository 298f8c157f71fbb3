package dropin

import (
	"errors"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/text"
)

// mentionedFlag captures the name of a long flag in a sentence.
var mentionedFlag = text.LazyRegexp(`--([a-z][a-z-]*)`)

// hintsAtOwnFlags reports whether the hint of err names flags of cmd, as the messages of Kafka's
// tools do, and nothing that only kraftctl has.
func hintsAtOwnFlags(cmd *cobra.Command, err error) bool {
	explained, ok := errors.AsType[*fault.Error](err)
	if !ok || strings.Contains(explained.Hint, "kraftctl") {
		return false
	}

	mentions := mentionedFlag().FindAllStringSubmatch(explained.Hint, -1)
	for _, mention := range mentions {
		if cmd.Flags().Lookup(mention[1]) == nil {
			return false
		}
	}
	return len(mentions) > 0
}

// withHint appends the details and the hint of err to its message. A drop-in otherwise omits
// them, because most hints name flags and commands of kraftctl.
func withHint(err error) error {
	explained, ok := errors.AsType[*fault.Error](err)
	if !ok {
		return err
	}
	lines := append(slices.Clone(explained.Details), "hint: "+explained.Hint)

	// The result does not wrap err, so that the hint cannot be appended twice.
	return errors.New(err.Error() + "\n  " + strings.Join(lines, "\n  "))
}
