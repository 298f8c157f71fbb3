package collect

import (
	"context"
	"sync"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/collect/ondisk"
	"github.com/kraftctl/kraftctl/access/collect/online"
)

// examine collects the facts about a cluster that findClusters has not, and sets cluster.Facts.
func (c *collector) examine(cluster *online.Cluster) {
	// The queries may wait for a silent server until the timeout expires, so the files are read
	// without waiting for them.
	c.QueryAll(cluster, func() {
		var group sync.WaitGroup
		group.Go(func() { online.ForEachQuery(cluster.Nodes, c.readServerLog) })
		defer group.Wait()

		c.readFiles(cluster)
		cluster.CompleteFromFiles()
	})
}

// readServerLog collects the errors in a node's server log.
func (c *collector) readServerLog(node *online.Node) {
	if node.Log == nil {
		return
	}

	// A node that has recovered may log nothing afterwards, so only the age of the file shows
	// that a message has stopped.
	node.ServerLog = c.newServerLog(node.Log, node.Log.IdleTime(c.needs.now()))
	node.ServerLog.IsArgument = node.IsLogArgument
	node.ServerLog.PredatesConfig = node.WasEditedAfterLog(c.needs.now())
	for _, log := range node.Log.Companions() {
		companion := &facts.ServerLog{Path: log.Path, Recurring: c.findRecurring(log, log.IdleTime(c.needs.now()))}
		node.ServerLog.Companions = append(node.ServerLog.Companions, companion)
	}

	// Searching a log is expensive, and the errors of a ready node matter only if the user has
	// passed the log, or if [Result.LookAgain] confirms a problem.
	if !node.Ready || node.IsLogArgument {
		node.ServerLog.Errors = c.findErrors(node.Log)
	}
}

// LookAgain pauses, and then sets [facts.ClusterRuntime.SecondLook] for each running cluster. It
// also searches the server logs of the ready brokers.
func (r *Result) LookAgain(ctx context.Context) {
	c := r.collector

	// A long wait for an unreachable server has already served as a pause.
	const shortPause = facts.SettlingTime / 4
	pause := facts.SettlingTime
	if c.examineTime > facts.SettlingTime {
		pause = shortPause
	}
	if !c.queriesQuorum() || !online.Sleep(ctx, pause) {
		return
	}

	c.Opener.Kafka.RefreshSession()
	online.ForEachQuery(c.clusters, func(cluster *online.Cluster) {
		c.TakeSecondLook(cluster, func(look *facts.SecondLook) { c.readReadyBrokers(cluster, look) })
	})
}

// readReadyBrokers adds the log directories of the ready brokers to look, and searches their server logs.
func (c *collector) readReadyBrokers(cluster *online.Cluster, look *facts.SecondLook) {
	for _, node := range cluster.Nodes {
		if !node.IsReadyBroker() {
			continue
		}
		for _, path := range node.Settings().LogDirs {
			look.Directories = append(look.Directories, ondisk.ReadDirectory(node.Settings().Disk, path))
		}
		if node.Log != nil {
			node.ServerLog.Errors = c.findErrors(node.Log)
		}
	}
}
