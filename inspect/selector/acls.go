package selector

import (
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/kraft/image"
)

// ACLsFor returns a function that reports whether an ACL of img applies to name. The name is a user,
// a principal, the name of a resource, or a glob.
//
// A wildcard ACL applies to any name, including a host or an operation. If img shows what name stands
// for, only the wildcards for that kind of name are selected. Otherwise name can be any user or
// resource, such as a topic that does not exist yet, and all wildcards are selected.
func ACLsFor(img *image.Image, name string) func(*image.ACL) bool {
	isUser := isKnownUser(img, name)
	resourceTypes := resourceTypesOf(img, name)
	isUnknown := !isUser && len(resourceTypes) == 0 && !isValueOfACL(img, name)

	return func(acl *image.ACL) bool {
		appliesToUser := (isUser || isUnknown) && CoversUser(acl.Principal, name)
		appliesToResource := (resourceTypes[acl.ResourceType] || isUnknown) && CoversName(acl, name)
		return appliesToUser || appliesToResource
	}
}

// isKnownUser reports whether name is the principal of a user, or has a credential or its own ACL.
func isKnownUser(img *image.Image, name string) bool {
	for user := range img.Users {
		if MatchUser(name, user.Name) {
			return true
		}
	}
	for _, acl := range img.ACLs {
		if strings.HasPrefix(acl.Principal, userPrefix) && MatchUser(name, acl.Principal) {
			return true
		}
	}
	return strings.HasPrefix(name, userPrefix)
}

// resourceTypesOf returns the types of the resources that have the given name: an existing topic, or a
// resource that an ACL other than a wildcard applies to.
func resourceTypesOf(img *image.Image, name string) map[string]bool {
	types := map[string]bool{}
	if slices.ContainsFunc(img.Topics.Names(), func(topic string) bool { return MatchName(name, topic) }) {
		types[topicResource] = true
	}
	if IsGlob(name) {
		return types // a glob such as *-eu overlaps with every prefix
	}

	for _, acl := range img.ACLs {
		if !IsWildcard(acl) && CoversName(acl, name) {
			types[acl.ResourceType] = true
		}
	}
	return types
}

// isValueOfACL reports whether name matches a field of an ACL, or is a keyword such as DENY.
func isValueOfACL(img *image.Image, name string) bool {
	matches := func(value string) bool { return MatchName(name, value) }
	for id, acl := range img.ACLs {
		if slices.ContainsFunc([]string{acl.Principal, acl.Host, acl.ResourceName, id.String()}, matches) {
			return true
		}
	}
	keywords := slices.Concat(image.Permissions, image.Operations, image.ResourceTypes, image.PatternTypes)
	return slices.Contains(keywords, name)
}
