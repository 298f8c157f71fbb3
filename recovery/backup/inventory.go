package backup

import (
	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/collect/ondisk"
	"github.com/kraftctl/kraftctl/diagnose/check/replicadiff"
)

// Inventory lists the log directories of a broker whose replicas could be read.
type Inventory struct {
	// Directories are the log directories whose replicas are known.
	Directories []*facts.Directory

	// Unusable has one error for each directory that is not in Directories.
	Unusable []error
}

// InventoryOf returns the directories whose replicas are known. A directory that is missing or
// unformatted is not evidence that its replicas are lost, because its disk may only be
// unmounted. It is therefore unusable.
func InventoryOf(c *ondisk.Backup) Inventory {
	var inventory Inventory
	for _, dir := range c.Node.BrokerDirectories() {
		if err := replicadiff.CheckComparable(dir); err != nil {
			inventory.Unusable = append(inventory.Unusable, err)
			continue
		}
		inventory.Directories = append(inventory.Directories, dir)
	}
	return inventory
}
