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

// isChanged reports whether err means that the node changed a file during the backup.
func isChanged(err error) bool {
	_, ok := errors.AsType[changedError](err)
	return ok || errors.Is(err, metalog.ErrTruncatedDuringRead)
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
