package quorum

import "time"

// Auto is the value of --cluster-id that leaves the choice to ensure.
const Auto = "auto"

// Past is the value of --first-deployment-until which states that the cluster already exists.
const Past = "past"

// PastDeadline returns the time that [Past] stands for. It is not the zero time, which means
// that there is no deadline, and it has passed even on a machine whose clock was never set.
func PastDeadline() time.Time {
	return time.Unix(0, 0).UTC()
}
