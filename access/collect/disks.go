package collect

import (
	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/collect/ondisk"
	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// findDisks returns the nodes in the set that have no configuration file. It records an
// invalid archive as unusable. A directory that one of the configuration files names is not a
// node of its own.
func (c *collector) findDisks() []*ondisk.Disks {
	var all []*ondisk.Disks
	for _, node := range c.set.Nodes {
		switch {
		case node.Backup != nil:
			disks, err := ondisk.DecodeDisks(node)
			if err != nil {
				c.unattributed.AddUnusable(node.Name, facts.ReasonOf(facts.NotAvailable, err))
			} else if earlier, found := sliceutil.Find(all, disks.BelongsWith); found {
				earlier.Merge(disks)
			} else {
				disks.IsStrimzi = c.isStrimziPod(disks.Name)
				all = append(all, disks)
			}
		case node.Config == nil:
			if dirs := c.claimDirectories(node.Dirs); len(dirs) > 0 {
				all = append(all, ondisk.BareDisks(dirs, node.CopiedConfig))
			}
		}
	}
	return all
}

// claimDirectories attributes directories to the configured nodes that name them, and returns
// the others.
func (c *collector) claimDirectories(dirs []source.Dir) (unclaimed []source.Dir) {
	for _, dir := range dirs {
		isClaimed := false
		for _, node := range c.nodes {
			if dir.IsOneOf(node.Settings()) {
				node.IsPassedAsDirectory = true
				isClaimed = true
			}
		}
		if !isClaimed {
			unclaimed = append(unclaimed, dir)
		}
	}
	return unclaimed
}
