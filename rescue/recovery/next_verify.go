package recovery

// This file decides the last steps of a recovery, which check that the partitions are
// available and still have the records that the plan found on the surviving disks.

// verifyCluster checks the cluster after all nodes have rejoined.
func (s *situation) verifyCluster() nextStep {
	// Until this delay has passed, a partition's leader may be a broker that is down.
	delay := s.livenessDelay()

	switch {
	case len(s.health.offline) > 0:
		return nextStep{task: Wait, reason: PartitionsOffline, partitions: s.health.offline}
	case len(s.health.outOfSync) > 0:
		return nextStep{task: Wait, reason: ReplicasOutOfSync, partitions: s.health.outOfSync}
	case delay > 0:
		return nextStep{task: Wait, reason: LeaderJustElected, delay: delay}
	default:
		return s.verifyOffsets()
	}
}

// verifyWithout checks the cluster while only brokers with follower replicas are missing.
// The operator may never replace them, and still needs to know whether the records are there.
func (s *situation) verifyWithout(followers []int32) nextStep {
	proceed := nextStep{task: Continue, reason: OtherNodesPending, nodes: followers}
	if len(s.health.offline) > 0 || s.livenessDelay() > 0 {
		return proceed
	}

	result := s.verifyOffsets()
	if result.task == CheckOffsets || result.task == RecordsMissing {
		return result
	}
	proceed.reason = OnlyFollowersLeft
	proceed.offsets = result.offsets
	return proceed
}

// verifyOffsets compares the partitions' start and end offsets with those on the surviving disks.
func (s *situation) verifyOffsets() nextStep {
	queries := s.plan.OffsetQueries(s.cluster)
	switch {
	case len(queries) == 0:
		return nextStep{task: Finished, reason: RecoveryIsVerified}
	case !s.machine.Node.IsBroker():
		// A controller's configuration has no credentials for the brokers' listeners, so
		// report every partition as unchecked, and send the operator to a broker.
		unchecked := s.plan.compareOffsets(queries, &ReportedOffsets{})
		return nextStep{
			task:    Continue,
			reason:  OffsetsNeedBroker,
			nodes:   []int32{queries[0].Leader},
			offsets: unchecked,
		}
	case s.cluster.Offsets == nil:
		return nextStep{task: CheckOffsets, reason: OffsetsNotQueried}
	}

	check := s.plan.compareOffsets(queries, s.cluster.Offsets)
	switch {
	case len(check.short) > 0:
		return nextStep{task: RecordsMissing, reason: OffsetsBelowPlan, offsets: check}
	case len(check.trimmed) > 0:
		return nextStep{task: RecordsMissing, reason: StartsAbovePlan, offsets: check}
	case len(check.unchecked) > 0:
		return nextStep{task: Unverified, reason: OffsetQueryFailed, offsets: check}
	default:
		return nextStep{task: Finished, reason: RecoveryIsVerified, offsets: check}
	}
}
