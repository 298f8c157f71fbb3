package recovery

import (
	"github.com/kraftctl/kraftctl/diagnose/check/replicadiff"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/recovery/reconcile"
)

// Consent holds the risks that the operator has accepted. It affects only the steps of a
// plan, and not its decisions or its hash.
type Consent struct {
	DataLoss      bool // --accept-data-loss
	UnseenBrokers bool // --allow-unseen-brokers
}

// Flags returns the command-line flags that express the consent.
func (c Consent) Flags() []string {
	var flags []string
	if c.DataLoss {
		flags = append(flags, "--accept-data-loss")
	}
	if c.UnseenBrokers {
		flags = append(flags, "--allow-unseen-brokers")
	}
	return flags
}

// RequiredConsent returns the risks that the operator must accept to apply the plan.
func (p *Plan) RequiredConsent() Consent {
	return Consent{
		DataLoss: p.TopicData.RequiresLossConsent() || len(p.DroppedFields) > 0 || p.Loss.DropsTail,
		// In Endpoints mode no metadata is lost, so the brokers' disks need not be examined.
		UnseenBrokers: len(p.TopicData.UnseenBrokers) > 0 && p.Mode != Endpoints,
	}
}

// CheckApplicable returns an error if the plan must not be applied: a controller is running,
// the plan differs from the one that the operator reviewed (identified by hash), a decision
// is still open, or the given consent does not cover the plan's risks.
func (p *Plan) CheckApplicable(hash string, given Consent) error {
	const reviewLosses = `review the section "What is lost" of the plan; to proceed, add --accept-data-loss`
	required := p.RequiredConsent()
	undecidedCount := p.Replicas.CountUndecided()
	running := p.ControllerLogsInUse()

	switch {
	case len(running) > 0:
		return conflictError("stop the controller, then run 'kraftctl recover plan' to create a new plan",
			"cannot apply the recovery plan while a controller is running (%s); nothing was written", text.And(running))
	case p.Hash != hash:
		return conflictError("run 'kraftctl recover plan' with the same arguments to review the new plan",
			"the plan hash changed from %.16s... to %.16s... because the disks or the arguments changed, more "+
				"topic records are about to expire, or another version of kraftctl created the plan and decided "+
				"differently; nothing was written", hash, p.Hash)
	case p.Chosen.Undecided:
		return conflictError("run 'kraftctl recover plan' to review the diverged logs, then select "+
			"one with --copy NODE",
			"the metadata logs have diverged, so you must select one with --copy; nothing was written")
	case undecidedCount > 0:
		return conflictError("pass the disks of the surviving brokers to 'kraftctl recover plan'",
			"cannot choose a leader for %s without the disks of all surviving replicas; nothing was written",
			text.Count(undecidedCount, "partition"))
	case len(p.DroppedFields) > 0 && !given.DataLoss:
		return conflictError(reviewLosses,
			"the recovery drops tagged fields that kraftctl does not support; nothing was written")
	case p.Loss.DropsTail && !given.DataLoss:
		return conflictError(reviewLosses,
			"the recovery drops the metadata records that follow a corrupt batch; nothing was written")
	case required.DataLoss && !given.DataLoss:
		return conflictError(reviewLosses, "the recovery can lose topic records; nothing was written")
	case required.UnseenBrokers && !given.UnseenBrokers:
		return conflictError("create a new plan with the disks of these brokers, as the plan's steps describe; "+
			"if you cannot read the disks and accept that their topic records may be deleted, add "+
			"--allow-unseen-brokers",
			"the plan was created without the disks of %s; nothing was written",
			text.Nodes("broker", p.TopicData.UnseenBrokers))
	}
	return nil
}

// AcceptedLosses returns the partitions, as TOPIC-PARTITION, whose leaders lack records
// according to the plan. The operator accepted those losses by applying the plan, so they must
// not keep the broker from starting.
func (p *Plan) AcceptedLosses() []string {
	var partitions []string
	for _, loss := range p.TopicData.Losses {
		if loss.Cause.KeepsLogEnd() {
			continue
		}
		if loss.RequiresConsent || loss.Cause == reconcile.NoReplica {
			partitions = append(partitions, loss.Partitions...)
		}
	}
	return partitions
}

// AcceptedStrays returns the replicas of a broker, as TOPIC-PARTITION, that belong to deleted topics
// according to the plan. The recovered metadata log may not show those deletions.
func (p *Plan) AcceptedStrays(brokerID int32) []string {
	var partitions []string
	for _, dir := range p.Brokers {
		for _, replica := range dir.Endangered {
			isDeleted := replica.Danger == replicadiff.UnknownTopic || replica.Danger == replicadiff.OtherTopicID
			if dir.NodeID == brokerID && isDeleted {
				partitions = append(partitions, replica.Partition)
			}
		}
	}
	return partitions
}
