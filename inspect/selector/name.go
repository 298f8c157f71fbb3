package selector

import (
	"path"
	"strings"

	"github.com/kraftctl/kraftctl/kraft/image"
)

// wildcard is the resource name of an ACL for all resources, and the user name of one for all users.
const wildcard = "*"

// clusterDefaults is the resource of the configuration that all brokers share. It also has the defaults
// of all topics, under other keys: log.retention.ms is the default of retention.ms.
var clusterDefaults = image.Resource{Type: image.BrokerConfig}

// IsGlob reports whether pattern has a character with a special meaning in [path.Match].
func IsGlob(pattern string) bool { return strings.ContainsAny(pattern, `*?[\`) }

// MatchName reports whether pattern is name, or a glob that matches name. A malformed glob matches
// only itself.
func MatchName(pattern, name string) bool {
	if pattern == name {
		return true
	}
	if !IsGlob(pattern) {
		return false // much faster than path.Match
	}
	matches, err := path.Match(pattern, name)
	return err == nil && matches
}

// CoversTopic reports whether acl applies to a topic whose name matches pattern. The topic need not
// exist, and acl may be nil.
func CoversTopic(acl *image.ACL, pattern string) bool {
	return acl != nil && acl.ResourceType == topicResource && CoversName(acl, pattern)
}

// CoversName is like [CoversTopic] for a resource of the type that acl has.
func CoversName(acl *image.ACL, pattern string) bool {
	if acl.PatternType != "PREFIXED" {
		return IsWildcard(acl) || MatchName(pattern, acl.ResourceName)
	}
	if !IsGlob(pattern) {
		return strings.HasPrefix(pattern, acl.ResourceName)
	}

	// A name can have the prefix and match the glob if the prefix matches a leading part of the glob.
	for end := range len(pattern) {
		if MatchName(pattern[:end+1], acl.ResourceName) {
			return true
		}
	}
	return false
}

// IsWildcard reports whether acl applies to all resources of its type.
func IsWildcard(acl *image.ACL) bool {
	return acl.ResourceName == wildcard && acl.PatternType != "PREFIXED"
}
