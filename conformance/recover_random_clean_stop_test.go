//go:build conformance

package conformance

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// This file contains what differs if a random disaster strikes after a clean stop. Every broker is then
// fenced, and only the last one remains in the ISRs. The metadata thus looks as if no replica needed
// protection, but an unclean election can still choose a broker that returns with an empty disk.

// uncleanTopic allows unclean elections. It is created at the end of the history, whose failures would
// otherwise cost it acknowledged records.
const uncleanTopic = "unclean"

// uncleanElectionInterval is how often the controller attempts unclean elections. The default is 5 minutes.
const uncleanElectionInterval = time.Second

// endsWithCleanStop selects every tenth history. Those have dedicated controllers: the last combined
// nodes to stop would have no quorum for their controlled shutdown.
func endsWithCleanStop(history int) bool { return history%10 == 0 }

// addUncleanTopic starts the nodes that are down, and writes to a new topic on all brokers.
func (c *randomCluster) addUncleanTopic(t *testing.T) {
	t.Helper()
	c.supervise(t, 0, c.nodes...)
	c.awaitStartup(t, c.nodes...)
	c.awaitHealth(t)

	topic := ackedTopic{factor: len(c.brokers), minISR: 1}
	configs := map[string]string{"min.insync.replicas": "1", "unclean.leader.election.enable": "true"}
	if err := c.createTopic(t, uncleanTopic, topic, configs, brokerNodeIDs(c.brokers)); err != nil {
		c.fatalf(t, "create %s: %v", uncleanTopic, err)
	}
	partitions := sliceutil.Filter(c.ledgerPartitions(t), func(p partitionView) bool { return p.topic == uncleanTopic })
	if err := c.write(t, slices.Repeat(partitions, 20), noTransaction); err != nil {
		c.fatalf(t, "write to %s: %v", uncleanTopic, err)
	}
}

// stopCleanly shuts down the brokers one at a time, and then the controllers. The disks become crashImage.
func (c *randomCluster) stopCleanly(t *testing.T) {
	t.Helper()
	for _, n := range c.brokers {
		c.stop(t, "shutdown", n)
	}
	c.stop(t, "shutdown", c.controllers...)
	c.captureDisks(t, crashImage)
	c.ledgerAtCrash = c.ledger.clone()
}

// startBeforeOtherBrokers runs one broker alone with the controllers, for long enough to be elected.
func (c *randomCluster) startBeforeOtherBrokers(t *testing.T, n *node) {
	t.Helper()
	c.destroyedf(t, "lost broker %d starts first", n.id)
	for _, controller := range c.controllers {
		controller.set("unclean.leader.election.interval.ms", fmt.Sprint(uncleanElectionInterval.Milliseconds()))
		controller.writeConf(t)
	}
	c.supervise(t, 0, append(slices.Clone(c.controllers), n)...)
	c.awaitStartup(t, n)

	// The broker can be elected only after it has reported the new directories of its replicas.
	time.Sleep(10 * uncleanElectionInterval)
}
