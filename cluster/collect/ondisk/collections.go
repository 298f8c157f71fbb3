package ondisk

import (
	"github.com/kraftctl/kraftctl/cluster/source"
	"github.com/kraftctl/kraftctl/internal/archive"
	"github.com/kraftctl/kraftctl/internal/inputfs"
)

// Collections decodes the collections that a [source.Opener] opens. It decodes each one only
// once, so that a command sees a single state of each node.
type Collections struct {
	opener  *source.Opener
	decoded map[*archive.Archive]*Collection
	spool   *inputfs.Spool // nil unless SpillReplicas was called
}

// NewCollections returns a decoder that is valid until the scope of opener ends.
func NewCollections(opener *source.Opener) *Collections {
	return &Collections{opener: opener, decoded: map[*archive.Archive]*Collection{}}
}

// SpillReplicas keeps the replica lists of collections that are decoded from now on out of
// memory. The command must call [facts.Directory.Load] to read them.
func (c *Collections) SpillReplicas() {
	c.spool = inputfs.NewSpool("")
	c.opener.CloseWithScope(c.spool)
}

// Decode returns the facts in a verified archive; see [ReadCollection].
func (c *Collections) Decode(opened *archive.Archive) (*Collection, error) {
	if cached := c.decoded[opened]; cached != nil {
		return cached, nil
	}

	collection, err := ReadCollection(opened.Root, &opened.Manifest, opened.DisplayPath)
	if err != nil {
		return nil, err
	}
	if c.spool != nil {
		if err := collection.spill(c.spool); err != nil {
			return nil, err
		}
	}
	c.decoded[opened] = collection
	return collection, nil
}

// An OpenedCollection is a collection together with the files of its archive.
type OpenedCollection struct {
	*Collection
	Target *source.Target
}

// IsLive reports whether the command has read the node's disks itself, as opposed to a file that
// was saved earlier.
func (c *OpenedCollection) IsLive() bool {
	return c.Target.IsFetched()
}

// Open opens and decodes argument if it is a collection, or a path on another machine. For any
// other argument, it returns nil and no error.
func (c *Collections) Open(argument string) (*OpenedCollection, error) {
	target, err := c.opener.OpenCollection(argument)
	if target == nil {
		return nil, err
	}
	collection, err := c.Decode(target.Collection)
	if err != nil {
		return nil, err
	}
	return &OpenedCollection{Collection: collection, Target: target}, nil
}

// OpenLive is like [Collections.Open], but also returns nil for a file that was saved earlier.
func (c *Collections) OpenLive(argument string) (*OpenedCollection, error) {
	if !source.IsHost(argument) {
		return nil, nil
	}
	return c.Open(argument)
}

// HostError is like [source.Opener.HostError], but also reports a host whose facts are invalid.
func (c *Collections) HostError(argument string) error {
	if !source.IsHost(argument) {
		return nil
	}
	address, _ := source.SplitPoint(argument)
	_, err := c.Open(address)
	return err
}

// IsEmptyPod reports whether a pod that has been fetched is known to have no Kafka data.
func (c *Collections) IsEmptyPod(address string) bool {
	opened, err := c.Open(address)
	if err != nil {
		return c.opener.IsEmptyPod(address)
	}
	return opened.Node.IsUnformatted()
}
