package collect

import (
	"context"
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/ondisk"
)

// contactHosts queries the quorum of each cluster that runs on hosts, and has no other route.
func (c *collector) contactHosts(ctx context.Context) {
	for _, cluster := range c.clusters {
		if len(cluster.Routes) > 0 || !slices.ContainsFunc(cluster.Disks, (*ondisk.Disks).RunsOnHost) {
			continue
		}
		if failure := c.ContactRecordedControllers(ctx, cluster); failure != nil {
			failure.Hint = "also pass a broker or a controller as kafka://HOST:PORT, or run 'kraftctl doctor' on " +
				"a node's host"
			c.unattributed.AddUnusable("the controller quorum of the running nodes", *failure)
		}
	}
}
