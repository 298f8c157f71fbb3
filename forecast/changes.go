// This file assesses the recent changes in the metadata log: whether each one is still in
// effect, and whether it should be reverted.

package forecast

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// recentChange is a change from the metadata log, together with its assessment.
type recentChange struct {
	timeline.Change
	summary finding.Change

	// restoresValue is true if the change reverts the preceding change of a configuration,
	// a quota or a broker's endpoints.
	restoresValue bool

	// correctsPassword is true if the change replaces a password that had itself just replaced
	// another. It may restore the original password, but a new salt makes that impossible to tell.
	correctsPassword bool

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
func (p *pass) lastKnownMetadata() (*image.Image, finding.Place) {
	if metadata, place := p.observedMetadata(); metadata != nil {
		return metadata, place
	}
	if n := p.cluster.NodeWithNewestLog(); n != nil {
		return n.MetadataLog.Value.State.Image, finding.Place{File: n.Settings().MetadataLogDir}
	}
	return nil, finding.Place{}
}

// recentChanges returns the recent changes to the cluster, newest first.
func (p *pass) recentChanges() []recentChange {
	if p.changes == nil && p.cluster.Recent.Known() {
		if metadata, _ := p.lastKnownMetadata(); metadata != nil {
			p.changes = assessChanges(p.cluster.Recent.Value.Changes, metadata)
		}
	}
	return p.changes
}

// assessChanges rates the risk of each change and finds the command that reverts it. It
// takes the changes in log order and returns them newest first. Among simultaneous
// changes, the most harmful one comes first.
func assessChanges(changes []timeline.Change, metadata *image.Image) []recentChange {
	assessed := make([]recentChange, len(changes))
	for i, change := range changes {
		assessed[i] = recentChange{Change: change, summary: summarizeChange(change)}
	}
	markReplacedChanges(assessed)

	acls := newACLHistory(assessed, metadata)
	for i := range assessed {
		change := &assessed[i]
		if change.Kind == timeline.ACLAdded {
			acls.addedAt[change.Edit.Subject] = change.Time
		}
		if change.summary.Superseded || isUndone(change.Change, metadata) {
			change.summary.Superseded = true
			continue
		}

		isFirstACL := false
		if change.Kind == timeline.ACLAdded && change.Edit.ACL != nil {
			resource := resourceOf(change.Edit.ACL)
			isFirstACL = acls.countSoFar[resource] == 0
			acls.countSoFar[resource]++
		}
		change.summary.Risk = riskOf(change, isFirstACL, metadata)

		isCorrection := acls.isWithdrawal(change.Change) || change.correctsPassword
		if change.summary.Risk != "" && !isCorrection {
			change.canFailClients = canFailClients(change.Change, metadata)
		}

		// Reverting a repair would bring the fault back.
		if !isCorrection && !isRepair(change, metadata) {
			change.summary.Revert = revertCommand(change.Change, metadata, connectionFor(change.Edit.Key, metadata))
		}
	}

	slices.Reverse(assessed)
	sortSimultaneousChanges(assessed)
	return assessed
}

// isRepair reports whether a change restores an earlier value, or lifts a restriction that
// can make clients fail. The risk of the change must already be set.
func isRepair(change *recentChange, metadata *image.Image) bool {
	edit := change.Edit
	switch change.Kind {
	case timeline.ACLRemoved:
		return edit.ACL != nil && edit.ACL.Permission == "DENY"
	case timeline.ConfigChanged, timeline.QuotaChanged:
		wasTooLow := edit.Before != nil && assessLimit(storedValue{key: edit.Key, value: *edit.Before}) != nil

		inverse := edit
		inverse.Before = edit.After
		inverse.After = edit.Before
		isRevertHarmful := riskOfValue(inverse, metadata) != "" && canValueFailClients(inverse)
		removesRisk := change.summary.Risk == "" && isRevertHarmful
		return change.restoresValue || wasTooLow || removesRisk
	default:
		return change.restoresValue
	}
}

// replacesPassword reports whether a change replaces an existing SCRAM credential.
func replacesPassword(change timeline.Change) bool {
	return change.Kind == timeline.UserChanged && change.Edit.Before != nil && change.Edit.After != nil
}

// markReplacedChanges marks the changes that a later change of the same value has
// replaced, and those that restore the earlier value. changes must be in log order.
func markReplacedChanges(changes []recentChange) {
	latest := map[string]*recentChange{} // by subject
	for i := range changes {
		current := &changes[i]
		subject := current.Edit.Subject
		if subject == "" {
			continue
		}

		// A restart with the same endpoints leaves an earlier change of the endpoints in
		// force. It is tracked under its own subject, so that it does not replace that change.
		restartSubject := subject + " restart"
		if isPlainRestart(current.Change) {
			if previous := latest[subject]; previous != nil && hasNewEndpoints(previous.Change) {
				subject = restartSubject
			}
		} else if restart := latest[restartSubject]; restart != nil {
			restart.summary.Superseded = true
		}

		if previous := latest[subject]; previous != nil {
			current.supersede(previous)
		}
		latest[subject] = current
	}
}

// supersede records that c replaces previous, which is the last change of the same subject.
func (c *recentChange) supersede(previous *recentChange) {
	previous.summary.Superseded = true

	// Reverting a correction brings the fault back, so two corrections never follow each other.
	isValue := c.Kind == timeline.ConfigChanged || c.Kind == timeline.QuotaChanged || hasNewEndpoints(c.Change)
	isInverse := !c.Edit.IsSecret && sameValue(previous.Edit.Before, c.Edit.After)
	c.restoresValue = isValue && isInverse && !previous.restoresValue

	isSecondPassword := replacesPassword(previous.Change) && replacesPassword(c.Change)
	followsClosely := timeBetween(previous.Time, c.Time) <= maxClientChangeAge
	c.correctsPassword = isSecondPassword && followsClosely && !previous.correctsPassword
}

// isUndone detects a change that is no longer in force although no later change has the
// same subject.
func isUndone(change timeline.Change, metadata *image.Image) bool {
	exists := func(topic string) bool { return metadata.Topics.ByName(topic) != nil }
	switch change.Kind {
	case timeline.ConfigChanged:
		// Deleting a topic also deletes its configurations, without a record for each.
		return change.Edit.Resource.Type == image.TopicConfig && !exists(change.Edit.Resource.Name)
	case timeline.PartitionsAdded:
		return len(change.Topics) == 1 && !exists(change.Topics[0])
	case timeline.DirectoryCordoned:
		if len(change.Nodes) == 0 || change.Edit.After == nil {
			return false
		}
		broker := metadata.Brokers[change.Nodes[0]]
		if broker == nil {
			return true
		}
		cordonedByChange := strings.Split(*change.Edit.After, ",")
		isFromChange := func(directoryID string) bool { return slices.Contains(cordonedByChange, directoryID) }
		return !slices.ContainsFunc(text.Strings(broker.Cordoned), isFromChange)
	default:
		return false
	}
}

// sortSimultaneousChanges orders each run of changes with the same time by their harm.
func sortSimultaneousChanges(changes []recentChange) {
	mostHarmfulFirst := func(a, b recentChange) int {
		return cmp.Or(
			compareTrueFirst(a.canFailClients, b.canFailClients),
			compareTrueFirst(a.summary.Risk != "", b.summary.Risk != ""),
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
		summary.Text = text.Truncate(strings.Join(describeEndpointChanges(change), "; "), maxLength)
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

// aclResource is the resource pattern of an ACL.
type aclResource struct{ resourceType, patternType, name string }

func resourceOf(acl *image.ACL) aclResource {
	return aclResource{resourceType: acl.ResourceType, patternType: acl.PatternType, name: acl.ResourceName}
}

// aclHistory tracks the ACLs while the recent changes are visited in log order.
type aclHistory struct {
	// currentCount is the number of ACLs on each resource after all changes.
	currentCount map[aclResource]int
	// countSoFar is the part of currentCount that existed before the change being visited.
	countSoFar map[aclResource]int
	// addedAt is when each ACL was last added, by the subject of its edit.
	addedAt map[string]image.Timestamp
}

// newACLHistory returns the state before the first of the changes.
func newACLHistory(changes []recentChange, metadata *image.Image) *aclHistory {
	currentCount := map[aclResource]int{}
	for _, acl := range metadata.ACLs {
		currentCount[resourceOf(acl)]++
	}

	countSoFar := maps.Clone(currentCount)
	for _, change := range changes {
		addsACL := change.Kind == timeline.ACLAdded && change.Edit.ACL != nil
		if addsACL && !change.summary.Superseded {
			countSoFar[resourceOf(change.Edit.ACL)]--
		}
	}
	return &aclHistory{currentCount: currentCount, countSoFar: countSoFar, addedAt: map[string]image.Timestamp{}}
}

// isWithdrawal reports whether a change removes the only ACL of a resource soon after that
// ACL was added. Such a change restores the earlier access.
func (h *aclHistory) isWithdrawal(change timeline.Change) bool {
	if change.Kind != timeline.ACLRemoved || change.Edit.ACL == nil {
		return false
	}
	addedAt, wasAdded := h.addedAt[change.Edit.Subject]
	wasJustAdded := wasAdded && timeBetween(addedAt, change.Time) <= maxClientChangeAge
	return wasJustAdded && h.currentCount[resourceOf(change.Edit.ACL)] == 0
}

// RecentChanges lists what was changed in one cluster.
type RecentChanges struct {
	// Source is the address or the directory from which the metadata was read.
	Source string `json:"source"`
	// Since is the time before which changes are not listed. It is empty if the list goes
	// back to the creation of the cluster.
	Since string `json:"sinceTime,omitempty"`
	// Changes are sorted newest first.
	Changes []finding.Change `json:"recentChanges"`
}

// listChanges returns the cluster's recent changes for the report, or nil if its history
// is unknown.
func (p *pass) listChanges() *RecentChanges {
	metadata, place := p.lastKnownMetadata()
	if !p.cluster.Recent.Known() || metadata == nil {
		return nil
	}

	list := &RecentChanges{Source: place.File, Changes: []finding.Change{}}
	if since := p.cluster.Recent.Value.Since; !since.IsZero() {
		list.Since = since.String()
	}
	for _, change := range p.recentChanges() {
		// The period is measured from the end of the log. That end can be long ago even in a
		// running cluster, if metadata.max.idle.interval.ms disables the no-op records.
		age := p.clusterTime().Sub(time.UnixMilli(int64(change.Time)))
		if p.cluster.LiveMetadata.Known() && age > timeline.RecentPeriod {
			continue
		}
		list.Changes = append(list.Changes, change.summary)
	}
	return list
}

func timeBetween(earlier, later image.Timestamp) time.Duration {
	return time.Duration(later-earlier) * time.Millisecond
}
