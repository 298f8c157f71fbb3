package export

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/inspect/tree"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// This file builds the documents for ACLs.

// acl is the document for an ACL.
type acl struct {
	header
	Metadata objectID   `json:"metadata"`
	Spec     *image.ACL `json:"spec"`
}

// visitACLs yields the ACLs in the order of compareACLs.
func visitACLs(img *image.Image, _ *Options, yield func(object)) {
	list := slices.AppendSeq(make([]*image.ACL, 0, len(img.ACLs)), maps.Values(img.ACLs))
	slices.SortFunc(list, compareACLs)

	// A cluster can have very many ACLs, so all of them reuse one document.
	doc := &acl{header: newHeader(KindACL)}
	for _, a := range list {
		doc.Metadata.ID = a.ID.String()
		doc.Spec = a
		yield(doc)
	}
}

// compareACLs orders ACLs by resource, then by permission, principal, host and operation.
// The ID only breaks ties.
func compareACLs(a, b *image.ACL) int {
	// Most ACLs differ in their resource. Return early for them, because cmp.Or evaluates
	// all of its arguments, and comparing enum names is slow.
	if a.ResourceType != b.ResourceType {
		return tree.CompareEnumNames(image.ResourceTypes, a.ResourceType, b.ResourceType)
	}
	if a.PatternType != b.PatternType {
		return tree.CompareEnumNames(image.PatternTypes, a.PatternType, b.PatternType)
	}
	if a.ResourceName != b.ResourceName {
		return strings.Compare(a.ResourceName, b.ResourceName)
	}
	return cmp.Or(
		// The operands are swapped to put ALLOW before DENY.
		tree.CompareEnumNames(image.Permissions, b.Permission, a.Permission),
		strings.Compare(a.Principal, b.Principal),
		strings.Compare(a.Host, b.Host),
		tree.CompareEnumNames(image.Operations, a.Operation, b.Operation),
		slices.Compare(a.ID[:], b.ID[:]),
	)
}
