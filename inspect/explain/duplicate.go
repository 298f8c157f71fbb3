package explain

import (
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

const (
	duplicateRegistration = "DUPLICATE_BROKER_REGISTRATION"

	// maxSessionSeconds is how long the session of a dead process is assumed to last. It is well above
	// the default broker.session.timeout.ms of 9 seconds, because a new active controller renews all sessions.
	maxSessionSeconds = 30
)

// withLastingDuplicate changes the advice for a rejected registration if the rejections have lasted
// too long to be due to the broker's previous process. entries are those of the node's last run.
func withLastingDuplicate(blame Blame, entries []entry) Blame {
	if blame.Known == nil || !strings.Contains(blame.entry.line, duplicateRegistration) {
		return blame
	}
	rejections := sliceutil.Filter(entries, lineContains(duplicateRegistration))
	if rejections[0].secondsUntil(rejections[len(rejections)-1]) <= maxSessionSeconds {
		return blame
	}

	message := *blame.Known
	message.Fix = finding.Fixf("Give each node a unique node.id. The rejections have lasted more than %d seconds, "+
		"so another broker is probably running with this ID.", maxSessionSeconds).
		Thenf("If the IDs are unique, check whether broker.session.timeout.ms is that long on the controllers.")
	blame.Known = &message
	return blame
}
