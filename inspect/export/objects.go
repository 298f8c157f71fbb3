package export

import (
	"slices"

	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// This file defines what all exported documents share. The objects_*.go files define the
// documents of each kind and build them from an image. JSON tags determine the keys in
// both JSON and YAML.

// An object is an exported document that can also be added to a script.
type object interface {
	// addTo adds the commands that recreate the object, or records it as lost.
	addTo(s *script)
}

// sections lists the kinds of objects in output order. Topics come first because other
// objects refer to them. Quotas and ACLs come late so that they cannot throttle or lock out
// the script that creates them.
var sections = []struct {
	kind  Kind
	title string
	// visit calls yield for each object, in an order that depends only on the image. The
	// object is valid only until yield returns.
	visit func(img *image.Image, opts *Options, yield func(object))
}{
	{kind: KindTopic, title: "Topics", visit: visitTopics},
	{kind: KindConfig, title: "Configurations", visit: visitResources},
	{kind: KindQuota, title: "Quotas", visit: visitQuotas},
	{kind: KindUser, title: "SCRAM users", visit: visitUsers},
	{kind: KindToken, title: "Delegation tokens", visit: visitTokens},
	{kind: KindACL, title: "ACLs", visit: visitACLs},
}

// header holds the fields with which every document starts.
type header struct {
	APIVersion string `json:"apiVersion"`
	Kind       Kind   `json:"kind"`
}

func newHeader(kind Kind) header {
	return header{APIVersion: APIVersion, Kind: kind}
}

// objectID is the metadata of a document that has an ID instead of a name.
type objectID struct {
	ID string `json:"id"`
}

// origin is the first document of an export. It describes the source of the others.
type origin struct {
	header
	Spec struct {
		Tool     string           `json:"tool"`
		Source   string           `json:"source"`
		Offset   int64            `json:"offset"` // of the last metadata record in the image
		Epoch    int32            `json:"epoch"`
		Time     string           `json:"time"`
		Complete bool             `json:"complete"` // the metadata log has no damaged parts
		Kinds    []Kind           `json:"kinds"`
		Features map[string]int16 `json:"features"`
	} `json:"spec"`
}

// newOrigin returns the document that describes img and how it was exported.
func newOrigin(img *image.Image, opts *Options) *origin {
	doc := &origin{header: newHeader(KindExport)}
	doc.Spec.Tool = opts.Tool
	doc.Spec.Source = opts.Origin
	doc.Spec.Offset = img.Provenance.Offset
	doc.Spec.Epoch = img.Provenance.Epoch
	doc.Spec.Time = text.FormatTime(img.Provenance.Timestamp)
	doc.Spec.Complete = opts.IsComplete()
	doc.Spec.Kinds = slices.Sorted(slices.Values(opts.Kinds))
	doc.Spec.Features = img.Features
	return doc
}
