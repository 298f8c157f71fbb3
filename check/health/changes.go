// This file assesses the recent changes in the metadata log: whether each one is still in
// effect, and whether it should be reverted.

package health

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/check"
	"github.com/kraftctl/kraftctl/check/disks"
	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// recentChange is a change from the metadata log, together with its assessment.
type recentChange struct {
	timeline.Change

	// summary is the form that appears in findings. It holds the risk, the revert command,
	// and whether the change is superseded.
	summary finding.Change
	revert  finding.Command // the command line in summary.Revert, if any

	// restoresValue is true if the change reverts the preceding change of a configuration,
	// a quota or a broker's endpoints.
	restoresValue bool

	// correctsPassword is true if the change replaces a password that had itself just replaced
	// another. It may restore the original password, but a new salt makes that impossible to tell.
	correctsPassword bool

	// isOfDeletedTopics is true if the change concerns only topics that were deleted later.
	isOfDeletedTopics bool

	// isFirstACL is true if the change adds an ACL to a resource that had none.
	isFirstACL bool

	// withdrawsACL is true if the change removes the only ACL of a resource soon after that
	// ACL was added, which restores the earlier access.
	withdrawsACL bool

	// canFailClients is true if the change is in force, is not routine, and can make the
	// requests of clients fail while the cluster looks healthy.
	canFailClients bool
}

// isUnregistration reports whether the change unregistered a broker and is still in
// effect.
func (c *recentChange) isUnregistration() bool {
	return c.Kind == timeline.BrokerUnregistered && !c.summary.Superseded
}

// lastKnownMetadata returns the observed metadata, or else the most up-to-date copy on a
// node's disk. It is nil if there is neither.
func lastKnownMetadata(p *check.Pass) (*image.Image, finding.Place) {
	if metadata, place := p.ObservedMetadata(); metadata != nil {
		return metadata, place
	}
	if n := p.Cluster.NodeWithNewestLog(); n != nil {
		return n.MetadataLog.Value.State.Image, finding.Place{File: n.Settings().MetadataLogDir}
	}
	return nil, finding.Place{}
}

// recentChanges returns the recent changes to the cluster, newest first.
func recentChanges(p *check.Pass) []recentChange {
	return check.Cached(p, func() []recentChange {
		metadata, _ := lastKnownMetadata(p)
		if !p.Cluster.Recent.Known() || metadata == nil {
			return nil
		}
		return assessChanges(p.Cluster.Recent.Value.Changes, p.AdviceBasis(metadata, p.Cluster.LiveMetadata.Known()))
	})
}

// assessChanges rates the risk of each change and finds the command that reverts it. It
// takes the changes in log order and returns them newest first. Among simultaneous
// changes, the most harmful one comes first.
func assessChanges(changes []timeline.Change, cluster disks.Cluster) []recentChange {
	metadata := cluster.Metadata
	assessed := make([]recentChange, len(changes))
	for i, change := range withoutDeletedTopics(changes, metadata) {
		assessed[i] = recentChange{Change: change, summary: summarizeChange(change)}
		assessed[i].isOfDeletedTopics = len(change.Topics) == 0 && len(changes[i].Topics) > 0
	}
	markReplacedChanges(assessed)
	markACLChanges(assessed, metadata)

	for i := range assessed {
		change := &assessed[i]
		if change.isOfDeletedTopics || isUndoneCordon(change.Change, metadata) {
			change.summary.Superseded = true
		}
		if !change.summary.Superseded {
			change.assess(cluster)
		}
	}

	slices.Reverse(assessed)
	sortSimultaneousChanges(assessed)
	return assessed
}

// withoutDeletedTopics returns a copy of changes, which must be in log order, in which only a deletion
// lists a topic that has since been deleted. A change names a topic, but applies to the topic that had
// the name at that time. Deleting a topic also deletes its configurations, without a record for each.
func withoutDeletedTopics(changes []timeline.Change, metadata *image.Image) []timeline.Change {
	deletedLater := map[string]bool{}
	isDeleted := func(topic string) bool { return deletedLater[topic] || metadata.Topics.ByName(topic) == nil }

	result := slices.Clone(changes)
	for i, change := range slices.Backward(changes) {
		if change.Kind != timeline.TopicDeleted {
			result[i].Topics = sliceutil.Reject(change.Topics, isDeleted)
			continue
		}
		for _, topic := range change.Topics {
			deletedLater[topic] = true
		}
	}
	return result
}

// assess sets the risk, canFailClients and the revert command of a change that is in effect.
func (c *recentChange) assess(cluster disks.Cluster) {
	metadata := cluster.Metadata
	c.summary.Risk = riskOf(c, metadata)

	// A correction of a recent mistake does not harm clients, and must not be reverted.
	if c.withdrawsACL || c.correctsPassword {
		return
	}
	c.canFailClients = c.summary.Risk != "" && canFailClients(c.Change, metadata)

	// Reverting a repair would bring the fault back.
	if !isRepair(c, metadata) {
		c.revert = revertCommand(c.Change, cluster, connectionFor(c.Edit.Key, metadata))
		c.summary.Revert = c.revert.String()
		c.summary.RevertWarning = c.revert.Warning()
	}
}

// isRepair reports whether a change restores an earlier value, or lifts a restriction that
// can make clients fail. The risk of the change must already be set.
func isRepair(change *recentChange, metadata *image.Image) bool {
	edit := change.Edit
	switch change.Kind {
	case timeline.ACLRemoved:
		return edit.ACL != nil && edit.ACL.Permission == "DENY"
	case timeline.ConfigChanged, timeline.QuotaChanged:
		wasTooLow := edit.Before != nil && isTooLow(edit.Key, *edit.Before)
		removesRisk := change.summary.Risk == "" && canRevertFailClients(edit, metadata)
		return change.restoresValue || wasTooLow || removesRisk
	default:
		return change.restoresValue
	}
}

// canRevertFailClients reports whether reverting an edit of a configuration or a quota can
// make clients fail.
func canRevertFailClients(edit timeline.Edit, metadata *image.Image) bool {
	revert := edit
	revert.Before = edit.After
	revert.After = edit.Before
	return riskOfValue(revert, metadata) != "" && canValueFailClients(revert)
}

// replacesPassword reports whether a change replaces an existing SCRAM credential.
func replacesPassword(change timeline.Change) bool {
	return change.Kind == timeline.UserChanged && change.Edit.Before != nil && change.Edit.After != nil
}

// markReplacedChanges marks the changes that a later change of the same value has
// replaced, and those that restore the earlier value. changes must be in log order.
func markReplacedChanges(changes []recentChange) {
	// Both maps are keyed by the subject of an edit, which identifies the changed value.
	latest := map[string]*recentChange{}
	latestRestart := map[string]*recentChange{}

	for i := range changes {
		current := &changes[i]
		subject := current.Edit.Subject

		// A new topic has none of the values of a deleted topic with the same name.
		if subject == "" || current.isOfDeletedTopics {
			continue
		}
		if restart := latestRestart[subject]; restart != nil {
			restart.summary.Superseded = true
		}

		// A restart with the same endpoints leaves an earlier change of the endpoints in
		// effect, so it must not replace that change.
		previous := latest[subject]
		followsEndpointChange := previous != nil && hasNewEndpoints(previous.Change)
		if followsEndpointChange && isPlainRestart(current.Change) {
			latestRestart[subject] = current
			continue
		}

		if previous != nil {
			current.supersede(previous)
		}
		latest[subject] = current
	}
}

// supersede records that c replaces previous, which is the last change of the same subject.
func (c *recentChange) supersede(previous *recentChange) {
	previous.summary.Superseded = true

	// If previous was itself a correction, reverting it brings the fault back. c then counts
	// neither as restoring a value nor as correcting a password.
	changesValue := c.Kind == timeline.ConfigChanged || c.Kind == timeline.QuotaChanged || hasNewEndpoints(c.Change)
	isInverse := !c.Edit.IsSecret && sameValue(previous.Edit.Before, c.Edit.After)
	c.restoresValue = changesValue && isInverse && !previous.restoresValue

	isSecondPassword := replacesPassword(previous.Change) && replacesPassword(c.Change)
	followsClosely := timeBetween(previous.Time, c.Time) <= maxClientChangeAge
	c.correctsPassword = isSecondPassword && followsClosely && !previous.correctsPassword
}

// isUndoneCordon reports whether a change cordoned log directories that are no longer cordoned.
// No later change has the same subject in that case.
func isUndoneCordon(change timeline.Change, metadata *image.Image) bool {
	if change.Kind != timeline.DirectoryCordoned || len(change.Nodes) == 0 || change.Edit.After == nil {
		return false
	}
	broker := metadata.Brokers[change.Nodes[0]]
	if broker == nil {
		return true
	}
	cordonedByChange := strings.Split(*change.Edit.After, ",")
	isFromChange := func(directoryID string) bool { return slices.Contains(cordonedByChange, directoryID) }
	return !slices.ContainsFunc(text.Strings(broker.Cordoned), isFromChange)
}

// sortSimultaneousChanges orders each run of changes with the same time by their harm.
func sortSimultaneousChanges(changes []recentChange) {
	mostHarmfulFirst := func(a, b recentChange) int {
		return cmp.Or(
			sliceutil.CompareTrueFirst(a.canFailClients, b.canFailClients),
			sliceutil.CompareTrueFirst(a.summary.Risk != "", b.summary.Risk != ""),
		)
	}
	for start := 0; start < len(changes); {
		end := start + 1
		for end < len(changes) && changes[end].Time == changes[start].Time {
			end++
		}
		slices.SortStableFunc(changes[start:end], mostHarmfulFirst)
		start = end
	}
}

// summarizeChange converts a change to the form that appears in findings.
func summarizeChange(change timeline.Change) finding.Change {
	summary := finding.Change{
		Time:   change.Time.String(),
		Offset: change.Offset,
		Kind:   string(change.Kind),
		Text:   change.Text,
	}
	if hasNewEndpoints(change) {
		const maxLength = 400
		summary.Text = text.Truncate(strings.Join(change.Edit.DescribeEndpointChanges(), "; "), maxLength)
		if len(change.Nodes) > 0 {
			summary.Text = fmt.Sprintf("broker %d: %s", change.Nodes[0], summary.Text)
		}
	}
	return summary
}

// sameValue reports whether two optional values are equal. nil equals only nil.
func sameValue(a, b *string) bool {
	if a == nil || b == nil {
		return a == b
	}
	return *a == *b
}

func timeBetween(earlier, later image.Timestamp) time.Duration {
	return time.Duration(later-earlier) * time.Millisecond
}
