package health

import (
	"maps"

	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// aclResource is the resource pattern of an ACL.
type aclResource struct{ resourceType, patternType, name string }

func resourceOf(acl *image.ACL) aclResource {
	return aclResource{resourceType: acl.ResourceType, patternType: acl.PatternType, name: acl.ResourceName}
}

// markACLChanges sets isFirstACL and withdrawsACL on changes, which must be in log order
// and have their superseded entries marked. metadata is the state after all changes.
func markACLChanges(changes []recentChange, metadata *image.Image) {
	aclCounts := map[aclResource]int{}
	for _, acl := range metadata.ACLs {
		aclCounts[resourceOf(acl)]++
	}
	markFirstACLs(changes, aclCounts)
	markWithdrawnACLs(changes, aclCounts)
}

// markFirstACLs marks the change that added the oldest of a resource's current ACLs.
// aclCounts is the number of ACLs on each resource after all changes.
func markFirstACLs(changes []recentChange, aclCounts map[aclResource]int) {
	// Undo the additions, newest first. The first ACL is the one that leaves none behind.
	remaining := maps.Clone(aclCounts)
	for i := len(changes) - 1; i >= 0; i-- {
		change := &changes[i]
		addsACL := change.Kind == timeline.ACLAdded && change.Edit.ACL != nil
		if !addsACL || change.summary.Superseded {
			continue
		}
		resource := resourceOf(change.Edit.ACL)
		remaining[resource]--
		change.isFirstACL = remaining[resource] == 0
	}
}

// markWithdrawnACLs marks the changes that remove a recently added ACL from a resource that
// now has none. aclCounts is the number of ACLs on each resource after all changes.
func markWithdrawnACLs(changes []recentChange, aclCounts map[aclResource]int) {
	addedAt := map[string]image.Timestamp{} // by the subject of the edit, which identifies the ACL
	for i := range changes {
		change := &changes[i]
		edit := change.Edit
		switch {
		case change.Kind == timeline.ACLAdded:
			addedAt[edit.Subject] = change.Time
		case change.Kind == timeline.ACLRemoved && edit.ACL != nil:
			added, wasAdded := addedAt[edit.Subject]
			wasJustAdded := wasAdded && timeBetween(added, change.Time) <= maxClientChangeAge
			change.withdrawsACL = wasJustAdded && aclCounts[resourceOf(edit.ACL)] == 0
		}
	}
}
