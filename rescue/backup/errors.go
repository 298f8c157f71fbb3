package backup

import (
	"errors"
	"fmt"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// noOffset takes the place of an end offset when a log has no usable records.
const noOffset int64 = -1

// changedError reports that the node changed a file during the backup. [Take] retries
// after such an error.
type changedError string

func (e changedError) Error() string { return string(e) }

// isChanged reports whether err is or wraps a changedError.
func isChanged(err error) bool {
	_, ok := errors.AsType[changedError](err)
	return ok
}

// corruptionError wraps a [metalog.Damage] without repeating it in the message.
type corruptionError struct {
	headline string
	damage   *metalog.Damage
}

func (e corruptionError) Error() string { return e.headline }
func (e corruptionError) Unwrap() error { return e.damage }

// corruptLogError returns the error for damage before the end of the log. validEnd is the
// exclusive end offset of the records that could still be backed up, or noOffset.
func corruptLogError(damage *metalog.Damage, validEnd int64) error {
	var headline, hint string
	if validEnd == noOffset {
		headline = "cannot create a backup because the metadata log is corrupt"
		hint = "back up another node; to list the problems in this node's metadata log, " +
			"run 'kraftctl inspect verify' on its log directory"
	} else {
		headline = fmt.Sprintf("the metadata log is corrupt after offset %d", validEnd-1)
		hint = "back up another node, or pass --until-damage to back up only the valid records"
	}

	return &fault.Error{
		Code:    fault.Findings,
		Err:     corruptionError{headline: headline, damage: damage},
		Details: []string{describeDamage(damage)},
		Hint:    hint,
	}
}

// describeDamage returns a clause that locates the damage. A missing segment has no
// corrupt bytes, so no byte position is given for it.
func describeDamage(damage *metalog.Damage) string {
	if damage.Position == 0 && damage.Length == 0 {
		return fmt.Sprintf("%s: %v", damage.File, damage.Err)
	}
	return damage.Describe()
}

// unusablePathError returns the usage error for a file or directory that cannot be backed
// up because of err. The hint tells the user what to do instead, and may be empty.
func unusablePathError(displayPath, hint string, err error) error {
	return fault.New(fault.Usage, hint, "%s: %w", displayPath, err)
}
