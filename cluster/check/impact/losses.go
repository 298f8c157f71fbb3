package impact

// losses summarizes a [Report], so that outages can be ranked. The zero value means that
// everything keeps working.
type losses struct {
	losesMajority bool   // the remaining voters cannot elect a leader
	worst         Effect // None unless a partition stops working or loses records
	partitions    int    // the number of affected partitions, or 0 if worst is None
}

// newLosses summarizes an outage that affects the given number of partitions. worst is the
// worst effect on any of them. quorum is nil if the voters are unknown.
func newLosses(quorum *Quorum, worst Effect, partitions int) losses {
	result := losses{losesMajority: quorum != nil && !quorum.Majority}

	// A partition with a single in-sync replica still serves reads and writes.
	if worst > LastCopy {
		result.worst = worst
		result.partitions = partitions
	}
	return result
}

func (r *Report) losses() losses { return newLosses(r.Quorum, r.worst, len(r.Partitions)) }

// isZero reports whether everything keeps working.
func (l losses) isZero() bool { return l == losses{} }

// isLessThan reports whether l is less severe than other. The quorum matters most, then
// the worst effect, and then the number of partitions.
func (l losses) isLessThan(other losses) bool {
	if l.losesMajority != other.losesMajority {
		return other.losesMajority
	}
	if l.worst != other.worst {
		return l.worst < other.worst
	}
	return l.partitions < other.partitions
}
