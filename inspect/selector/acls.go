package selector

import (
	"slices"

	"github.com/kraftctl/kraftctl/kraft/image"
)

// ACLsFor returns a function that reports whether an ACL of img applies to name. The name is a
// principal, the name of a resource, or a glob for topics.
//
// A wildcard ACL applies to any name, including a host or a typo. It is therefore selected only if
// img shows that name is a resource of its type: a topic has that name, or another ACL applies to it.
func ACLsFor(img *image.Image, name string) func(*image.ACL) bool {
	isTopic := slices.ContainsFunc(img.Topics.Names(), func(topic string) bool { return MatchName(name, topic) })
	resourceTypes := map[string]bool{topicResource: isTopic}
	if !IsGlob(name) {
		for _, acl := range img.ACLs {
			if !IsWildcard(acl) && CoversName(acl, name) {
				resourceTypes[acl.ResourceType] = true
			}
		}
	}

	return func(acl *image.ACL) bool {
		return CoversPrincipal(acl.Principal, name) || (resourceTypes[acl.ResourceType] && CoversName(acl, name))
	}
}
