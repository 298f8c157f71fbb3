package quorum

import "time"

// Auto is the value of --cluster-id that leaves the choice to ensure.
const Auto = "auto"

// Past is the default of --first-deployment-until. It states that the cluster already exists.
const Past = "past"

// PastDeadline returns the time that [Past] stands for. It is not the zero time, which means
// that the deadline is unknown, and it has passed even on a machine whose clock was never set.
func PastDeadline() time.Time {
	return time.Unix(0, 0).UTC()
}
