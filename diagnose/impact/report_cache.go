package impact

import "slices"

// A reportCache holds the reports for the candidate steps of a rolling restart. It requires a cluster in
// which no replica is missing, so that every step begins with the same state and a report stays valid.
// Without the cache, 'restart-order --parallel' takes over 7 times as long in 'make bench-large'.
type reportCache struct {
	cluster *Cluster
	byName  map[string]*Report // by the name of the step
	outlook *outlook           // created on first use
}

func newReportCache(cluster *Cluster) *reportCache {
	return &reportCache{cluster: cluster, byName: map[string]*Report{}}
}

// reportFor returns the report for the named step, which stops the given nodes.
func (c *reportCache) reportFor(name string, nodes []int32) *Report {
	// The step for a rack keeps its name when some of its brokers have restarted.
	if cached := c.byName[name]; cached != nil && slices.Equal(cached.Down, nodes) {
		return cached
	}

	report := c.predict(nodes)
	c.byName[name] = report
	return report
}

// predict computes the report for an outage of the given nodes.
func (c *reportCache) predict(nodes []int32) *Report {
	// The first candidate is usually harmless, and one pass over the partitions is cheaper
	// than building an outlook. If there is a second, every node may have to be tried.
	isFirstCandidate := len(c.byName) == 0
	if isFirstCandidate || len(nodes) != 1 {
		return c.cluster.PredictOutage(nodes)
	}

	if c.outlook == nil {
		c.outlook = c.cluster.newOutlook()
	}
	return c.outlook.reportIfStopped(nodes[0])
}
