package online

import (
	"context"

	"github.com/kraftctl/kraftctl/cluster/collect/facts"
	"github.com/kraftctl/kraftctl/cluster/quorum"
	"github.com/kraftctl/kraftctl/cluster/remote"
)

// probeOtherProcess queries the leader for [facts.Node.IsBehindFollower], and waits at most [promptTimeout].
func probeOtherProcess(n *facts.Node, connector Connector, options remote.Options) bool {
	cluster, err := connector.Connect(options)
	if err != nil {
		return false
	}
	defer cluster.Close()

	ctx, cancel := context.WithTimeout(context.Background(), promptTimeout)
	defer cancel()
	status, err := quorum.Describe(ctx, cluster, cluster.Servers()...)
	return err == nil && n.IsBehindFollower(status)
}
