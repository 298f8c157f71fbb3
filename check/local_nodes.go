package check

import (
	"slices"

	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/metaprops"
	"github.com/kraftctl/kraftctl/validate"
)

// Locality describes whether the storage of a configured node can be examined on this
// machine.
type Locality int

const (
	// Local means that the node's log directories are on this machine.
	Local Locality = iota
	// ConfigRejected means that Kafka rejects the configuration, so it reads no directory.
	ConfigRejected
	// NotFormattedHere means that no log directory is formatted and readable. That is not
	// a fault of the configuration, because the node may run on another machine.
	NotFormattedHere
	// UsedByOtherNode means that several nodes use the same path, each on its own machine,
	// and the directory on this machine belongs to one of the others.
	UsedByOtherNode
)

// LocalityOf decides whether validate --disk examines a node. It needs only
// [collect.KindDirectories]. metas are the meta.properties files that the linter has
// attributed to configuration files.
func LocalityOf(node *collect.Node, metas []validate.Meta) Locality {
	settings := node.Settings()
	isFormatted := func(dir *collect.Directory) bool { return dir.Meta.Value.State == collect.Formatted }
	belongsToOtherNode := func(meta validate.Meta) bool {
		return meta.Path == metaprops.FileIn(settings.MetadataLogDir) && meta.Owner != "" && meta.Owner != settings.File
	}

	switch {
	case node.Config.Value.Refusal != nil:
		return ConfigRejected
	case !slices.ContainsFunc(node.Directories, isFormatted):
		return NotFormattedHere
	case slices.ContainsFunc(metas, belongsToOtherNode):
		return UsedByOtherNode
	default:
		return Local
	}
}

// SkipReason explains why a node's storage is not checked. It returns "" if the storage
// is checked, or if the linter already reports the cause.
func (l Locality) SkipReason() string {
	switch l {
	case NotFormattedHere:
		return "none of the node's log directories is formatted and readable on this machine"
	case UsedByOtherNode:
		return "the log directory on this machine belongs to another node"
	default:
		return ""
	}
}
