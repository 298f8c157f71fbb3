// This file assesses the recent changes in the metadata log: whether each one is still in
// effect, and whether it should be reverted.

package forecast

import (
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

	earlierACLs := countEarlierACLs(assessed, metadata)
	addedACLs := map[string]image.Timestamp{}
	currentACLs := countEarlierACLs(nil, metadata)
	for i := range assessed {
		change := &assessed[i]
		if change.Kind == timeline.ACLAdded {
			addedACLs[change.Edit.Subject] = change.Time
		}
		if change.summary.Superseded || isUndone(change.Change, metadata) {
			change.summary.Superseded = true
			continue
		}

		isFirstACL := false
		if change.Kind == timeline.ACLAdded && change.Edit.ACL != nil {
			isFirstACL = earlierACLs[resourceOf(change.Edit.ACL)] == 0
			earlierACLs[resourceOf(change.Edit.ACL)]++
		}
		change.summary.Risk = riskOf(change, isFirstACL, metadata)

		// Removing the only ACL of a resource soon after adding it restores the earlier access.
		addedAt, wasAdded := addedACLs[change.Edit.Subject]
		removesAddedACL := change.Kind == timeline.ACLRemoved && change.Edit.ACL != nil && wasAdded
		isRecent := timeBetween(addedAt, change.Time) <= maxClientChangeAge
		isWithdrawnACL := removesAddedACL && isRecent && currentACLs[resourceOf(change.Edit.ACL)] == 0
		isCorrection := isWithdrawnACL || change.correctsPassword
		change.canFailClients = change.summary.Risk != "" && !isCorrection && canFailClients(change.Change, metadata)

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
	latest := map[string]*recentChange{}
	for i := range changes {
		current := &changes[i]
		edit := current.Edit
		if edit.Subject == "" {
			continue
		}

		// A restart with the same endpoints leaves an earlier change of the endpoints in force.
		subject := edit.Subject
		isReregistration := current.Kind == timeline.BrokerRegistered && edit.Before != nil
		if isReregistration && !hasNewEndpoints(current.Change) {
			if previous := latest[subject]; previous != nil && hasNewEndpoints(previous.Change) {
				subject += " restart"
			}
		} else if restart := latest[subject+" restart"]; restart != nil {
			restart.summary.Superseded = true
		}

		if previous := latest[subject]; previous != nil {
			previous.summary.Superseded = true
			isValue := current.Kind == timeline.ConfigChanged || current.Kind == timeline.QuotaChanged ||
				hasNewEndpoints(current.Change)
			isInverse := !edit.IsSecret && sameValue(previous.Edit.Before, edit.After)
			current.restoresValue = isValue && isInverse && !previous.restoresValue

			isSecondPassword := replacesPassword(previous.Change) && replacesPassword(current.Change)
			followsClosely := timeBetween(previous.Time, current.Time) <= maxClientChangeAge
			current.correctsPassword = isSecondPassword && followsClosely && !previous.correctsPassword
		}
		latest[subject] = current
	}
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
		return broker == nil || !slices.ContainsFunc(text.Strings(broker.Cordoned), func(id string) bool {
			return slices.Contains(strings.Split(*change.Edit.After, ","), id)
		})
	default:
		return false
	}
}

// sortSimultaneousChanges orders each run of changes with the same time by their harm.
func sortSimultaneousChanges(changes []recentChange) {
	harm := func(change recentChange) int {
		switch {
		case change.canFailClients:
			return 2
		case change.summary.Risk != "":
			return 1
		default:
			return 0
		}
	}
	for start := 0; start < len(changes); {
		end := start + 1
		for end < len(changes) && changes[end].Time == changes[start].Time {
			end++
		}
		slices.SortStableFunc(changes[start:end], func(a, b recentChange) int { return harm(b) - harm(a) })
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

// endpointsByListener parses the endpoints in the edit of a registration.
func endpointsByListener(list *string) map[string]string {
	endpoints := map[string]string{}
	for endpoint := range strings.SplitSeq(*list, ",") {
		if listener, address, isValid := strings.Cut(endpoint, "://"); isValid {
			endpoints[listener] = address
		}
	}
	return endpoints
}

// describeEndpointChanges returns a clause for each listener that a registration changes.
func describeEndpointChanges(change timeline.Change) []string {
	before := endpointsByListener(change.Edit.Before)
	after := endpointsByListener(change.Edit.After)

	var clauses []string
	for _, name := range slices.Sorted(maps.Keys(before)) {
		if address, exists := after[name]; !exists {
			clauses = append(clauses, fmt.Sprintf("listener %s at %s was removed", name, before[name]))
		} else if address != before[name] {
			clauses = append(clauses, fmt.Sprintf("listener %s changed from %s to %s", name, before[name], address))
		}
	}
	for _, name := range slices.Sorted(maps.Keys(after)) {
		if _, existed := before[name]; !existed {
			clauses = append(clauses, fmt.Sprintf("listener %s was added at %s", name, after[name]))
		}
	}
	return clauses
}

// dropsEndpoint reports whether a registration with new endpoints changes or removes a listener.
func dropsEndpoint(change timeline.Change) bool {
	after := endpointsByListener(change.Edit.After)
	for name, address := range endpointsByListener(change.Edit.Before) {
		if after[name] != address {
			return true
		}
	}
	return false
}

// hasNewEndpoints reports whether a broker registered with other endpoints than before.
func hasNewEndpoints(change timeline.Change) bool {
	before := change.Edit.Before
	after := change.Edit.After
	return change.Kind == timeline.BrokerRegistered && before != nil && after != nil &&
		!maps.Equal(endpointsByListener(before), endpointsByListener(after))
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

// countEarlierACLs counts, for each resource, the current ACLs that none of the changes
// added.
func countEarlierACLs(changes []recentChange, metadata *image.Image) map[aclResource]int {
	counts := map[aclResource]int{}
	for _, acl := range metadata.ACLs {
		counts[resourceOf(acl)]++
	}
	for _, change := range changes {
		if change.Kind == timeline.ACLAdded && change.Edit.ACL != nil && !change.summary.Superseded {
			counts[resourceOf(change.Edit.ACL)]--
		}
	}
	return counts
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
