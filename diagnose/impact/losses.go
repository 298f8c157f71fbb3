package impact

// losses summarizes a [Report], so that outages can be ranked. The zero value means that
// everything keeps working.
type losses struct {
	losesMajority bool   // the remaining voters cannot elect a leader
	worst         Effect // None unless a partition stops working or loses records
	partitions    int    // the number of affected partitions, or 0 if worst is None

	// mayRejectWrites is true if there is no other loss, but a partition would be down to one in-sync
	// replica while its min.insync.replicas is unknown. The usual value is 2.
	mayRejectWrites bool
}

// newLosses summarizes an outage that affects the given number of partitions. worst is the worst
// effect on any of them, and doubtful counts those for which [isDoubtful] is true.
func newLosses(losesMajority bool, worst Effect, partitions, doubtful int) losses {
	result := losses{losesMajority: losesMajority}

	// A partition with a single in-sync replica still serves reads and writes.
	if worst > LastCopy {
		result.worst = worst
		result.partitions = partitions
	}
	result.mayRejectWrites = doubtful > 0 && !result.isCertain()
	return result
}

// isDoubtful reports whether an effect is harmless only if min.insync.replicas has Kafka's default.
func isDoubtful(effect Effect, isMinISRAssumed bool) bool {
	return effect == LastCopy && isMinISRAssumed
}

func (r *Report) losses() losses {
	return newLosses(r.Quorum != nil && !r.Quorum.Majority, r.worst, len(r.Partitions), r.doubtful)
}

// isZero reports whether everything is known to keep working.
func (l losses) isZero() bool { return l == losses{} }

// isCertain reports whether something stops working or loses records.
func (l losses) isCertain() bool { return l.losesMajority || l.worst > None }

// isLessThan reports whether l is less severe than other. The quorum matters most, then
// the worst effect, then the number of partitions, and last a doubt.
func (l losses) isLessThan(other losses) bool {
	switch {
	case l.losesMajority != other.losesMajority:
		return other.losesMajority
	case l.worst != other.worst:
		return l.worst < other.worst
	case l.partitions != other.partitions:
		return l.partitions < other.partitions
	default:
		return !l.mayRejectWrites && other.mayRejectWrites
	}
}
