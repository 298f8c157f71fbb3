package export

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/kafkatool"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// This file writes the kafka-acls.sh commands. One command creates an ACL for every
// combination of its operations, hosts, resources and principals, so similar ACLs are
// merged into few commands.
//
// Each ACL starts as a group of its own. The groups are then merged by one field at a time.
// For example, Read and Write on topics a and b first become the groups {Read, Write} on a
// and {Read, Write} on b, and then the single group {Read, Write} on {a, b}.

// An aclField is an attribute of which one command can have several values. ACLs are
// merged by each field in this order.
type aclField int

const (
	operationField aclField = iota
	hostField
	resourceNameField
	principalField
	aclFieldCount
)

// clusterResourceName is the name of the only resource of type CLUSTER
// (org.apache.kafka.common.resource.Resource.CLUSTER_NAME).
const clusterResourceName = "kafka-cluster"

// flagOverhead estimates the bytes that a flag and quotes add to each value in a command.
const flagOverhead = len(" --delegation-token ''")

// An aclGroup is the set of ACLs that one command creates.
type aclGroup struct {
	*image.ACL // the first ACL; all share its permission, resource type and pattern type

	values      [aclFieldCount][]string // the distinct values of each field
	addedLength int                     // approximate bytes that merging has added to the command
}

// addTo queues the ACL for writeACLGroups.
func (a *acl) addTo(s *script) {
	spec := a.Spec
	if why := aclRejection(spec, s.options.Release); why != "" {
		s.recordLossBecause(lostACL, describeACL(spec), why)
		return
	}

	s.aclGroups = append(s.aclGroups, &aclGroup{
		ACL: spec,
		values: [aclFieldCount][]string{
			operationField:    {spec.Operation},
			hostField:         {spec.Host},
			resourceNameField: {spec.ResourceName},
			principalField:    {spec.Principal},
		},
	})
}

// describeACL returns a description of a for a comment in the script.
func describeACL(a *image.ACL) string {
	return fmt.Sprintf("ACL %s %s on %s %s %q to %q from %q",
		a.Permission, a.Operation, a.PatternType, a.ResourceType, a.ResourceName, a.Principal, a.Host)
}

// writeACLGroups merges the queued ACLs and writes their commands.
func (s *script) writeACLGroups() {
	for field := range aclFieldCount {
		s.aclGroups = mergeGroups(s.aclGroups, field)
	}
	if len(s.aclGroups) > 0 {
		s.writeComment("Warning: " + finding.FirstACLWarning + ".")
	}
	for _, group := range s.aclGroups {
		s.writeCommand(kafkatool.AddACLs(group.set()))
	}
}

// mergeGroups merges the groups that differ only in the given field into the first of
// them. Once that group has grown by maxCommandLength, the next one takes its place.
func mergeGroups(groups []*aclGroup, field aclField) []*aclGroup {
	targets := make(map[string]*aclGroup, len(groups)) // the group to merge into, by key
	merged := make([]*aclGroup, 0, len(groups))
	for _, group := range groups {
		key := group.keyWithout(field)
		target, ok := targets[key]
		if !ok || target.addedLength > maxCommandLength {
			targets[key] = group
			merged = append(merged, group)
			continue
		}

		for _, value := range group.values[field] {
			if !slices.Contains(target.values[field], value) {
				target.values[field] = append(target.values[field], value)
				target.addedLength += len(value) + flagOverhead
			}
		}
	}
	return merged
}

// keyWithout returns a string that is equal for groups that differ only in excluded.
func (g *aclGroup) keyWithout(excluded aclField) string {
	// aclRejection ensures that no value contains a NUL byte.
	const (
		valueSeparator = "\x00"
		fieldSeparator = "\x01"
	)

	key := g.Permission + " " + g.ResourceType + " " + g.PatternType
	for field, values := range g.values {
		if aclField(field) != excluded {
			key += fieldSeparator + strings.Join(values, valueSeparator)
		}
	}
	return key
}

// set returns the ACLs of the group.
func (g *aclGroup) set() kafkatool.ACLSet {
	return kafkatool.ACLSet{
		ResourceType:  g.ResourceType,
		PatternType:   g.PatternType,
		Permission:    g.Permission,
		ResourceNames: g.values[resourceNameField],
		Principals:    g.values[principalField],
		Hosts:         g.values[hostField],
		Operations:    g.values[operationField],
	}
}

// aclRejection explains why kafka-acls.sh of the given version cannot create a. It returns
// "" if the tool can.
func aclRejection(a *image.ACL, version release.Release) string {
	operations, isKnownType := release.ACLOperations[a.ResourceType]
	isLiteralClusterName := a.ResourceName == clusterResourceName && a.PatternType == "LITERAL"

	switch {
	case a.Permission != "ALLOW" && a.Permission != "DENY":
		return "the permission type is neither ALLOW nor DENY"
	case !isKnownType:
		return "kafka-acls.sh does not support the resource type"
	case a.PatternType != "LITERAL" && a.PatternType != "PREFIXED":
		return "kafka-acls.sh cannot add ACLs with this pattern type"
	case a.ResourceType == "CLUSTER" && !isLiteralClusterName:
		return "kafka-acls.sh requires the literal name " + clusterResourceName + " for the cluster resource"
	case a.Operation != "ALL" && !operations.Knows(version, a.Operation):
		return "kafka-acls.sh in Kafka " + version.String() +
			" does not support this operation for resource type " + a.ResourceType
	case !strings.Contains(a.Principal, ":"):
		return "kafka-acls.sh requires a principal in the form type:name"
	case !canPassNames(a):
		return "kafka-acls.sh does not support empty values or leading and trailing spaces"
	default:
		return ""
	}
}

// canPassNames reports whether the resource name, principal and host of a are valid
// arguments that kafka-acls.sh leaves unchanged.
func canPassNames(a *image.ACL) bool {
	if !isValidArgument(a.ResourceName) || !isValidArgument(a.Principal) || !isValidArgument(a.Host) {
		return false
	}

	// kafka-acls.sh trims all of its arguments, except for transactional IDs.
	if hasOuterSpace(a.Principal) || hasOuterSpace(a.Host) {
		return false
	}
	return a.ResourceType == "TRANSACTIONAL_ID" || !hasOuterSpace(a.ResourceName)
}
