package command

// In tail and journalctl, -n is a number of lines. Here, as in kubectl, it is a namespace, whose name can
// also be a number. This file explains the failure that follows a mix-up.

import (
	"errors"
	"fmt"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/internal/fault"
)

// countHint returns the flags to use if -n has a number and the command can limit its output. Otherwise,
// it returns "".
func (r *targetResolver) countHint() string {
	count, err := strconv.ParseUint(r.namespace, 10, 64)
	switch tail := r.cmd.Flag("tail"); {
	case err != nil || r.cmd.Flag("limit") == nil:
		return ""
	case tail == nil || tail.Name != "tail": // a synonym resolves to another flag
		return fmt.Sprintf("pass --limit %d", count)
	default:
		return fmt.Sprintf("pass --limit %d for the first records, or --tail %[1]d for the last", count)
	}
}

// withCountHint returns a hook that adds the result of countHint to a failure of next, or nil if next is nil.
func (r *targetResolver) withCountHint(next commandHook) commandHook {
	if next == nil {
		return nil
	}
	return func(cmd *cobra.Command, args []string) error {
		err := next(cmd, args)
		failure, isFailure := errors.AsType[*fault.Error](err)
		hint := r.countHint()
		if hint == "" || !isFailure || failure.Err == nil || failure.Code == cli.ExitFindings {
			return err
		}

		explained := fault.New(failure.Code, hint, "-n is short for --namespace, and does not limit the output")
		explained.Details = append([]string{err.Error()}, failure.Details...)
		return explained
	}
}
