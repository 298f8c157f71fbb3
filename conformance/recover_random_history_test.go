//go:build conformance

package conformance

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// This file generates the life of a cluster before a random disaster.

const (
	randomOperationCount = 18

	// agedTopic is backdated, and soleTopic has its only replica on the last broker. Like
	// mainTopic, they are never deleted.
	agedTopic = "aged"
	soleTopic = "sole"

	// initialRetention is the retention with which a backdated topic is created.
	initialRetention = 24 * time.Hour
)

var permanentTopics = []string{mainTopic, agedTopic, soleTopic}

var errNoCandidate = errors.New("skipped, because there is no candidate")

// randomHistory performs operations on a cluster. An operation may fail, since nodes may be down.
type randomHistory struct {
	*randomCluster
	random *rand.Rand
}

// historyOperations are the operations by name. Those without a weight are never drawn at random.
var historyOperations = map[string]struct {
	weight int
	run    func(randomHistory, *testing.T) error
}{
	"produce":     {7, randomHistory.produce},
	"transaction": {2, randomHistory.transact},
	"commit":      {2, randomHistory.commitOffsets},
	"create":      {2, randomHistory.addTopic},
	"delete":      {1, randomHistory.deleteAnyTopic},
	"recreate":    {1, randomHistory.recreateTopic},
	"grow":        {1, randomHistory.addPartition},
	"retention":   {2, randomHistory.raiseAnyRetention},
	"reassign":    {2, randomHistory.reassign},
	"move":        {1, randomHistory.moveReplica},
	"acl":         {1, randomHistory.addACL},
	"elect":       {1, randomHistory.electPreferredLeaders},
	"kill":        {2, randomHistory.killNode},
	"stop":        {1, randomHistory.stopNode},
	"restart":     {3, randomHistory.restartNode},
	"snapshot":    {1, randomHistory.writeSnapshots},
	"kill broker": {0, randomHistory.killAnotherBroker},
	"backup":      {0, randomHistory.backUpController},
	"disk image":  {0, randomHistory.takeDiskImage},

	"raise the retention of aged": {0, randomHistory.raiseAgedRetention},
	"restart the last broker":     {0, randomHistory.restartLastBroker},
}

// outdatedBackup are operations that every history has in this order. They make the backup lack a
// retention, a topic, leader epochs and a block of producer IDs.
var outdatedBackup = []string{"backup", "raise the retention of aged", "create", "restart the last broker", "produce"}

func planHistory(random *rand.Rand) []string {
	var weighted, names []string
	for _, name := range sliceutil.SortedKeys(historyOperations) {
		weighted = append(weighted, slices.Repeat([]string{name}, historyOperations[name].weight)...)
	}
	for range randomOperationCount {
		names = append(names, pickOne(random, weighted))
	}

	names = shuffled(random, append(names, "disk image"))
	position := 0
	for _, name := range outdatedBackup {
		position += random.IntN(len(names) - position + 1)
		names = slices.Insert(names, position, name)
		position++
	}

	opening := []string{"snapshot", "create", "produce", "commit", "transaction"}
	ending := pickOne(random, [][]string{
		{}, {"kill", "produce"}, {"stop", "create", "produce"}, {"kill", "produce", "kill broker", "produce"},
	})
	return slices.Concat(opening, names, ending)
}

// liveThroughHistory bootstraps the cluster and uses it. It creates historyBackup, earlierImage and
// crashImage, and leaves the cluster running unless it stops cleanly.
func (c *randomCluster) liveThroughHistory(t *testing.T, random *rand.Rand) {
	t.Helper()
	c.format(t)
	c.bootstrap(t, c.nodes...)
	for _, name := range permanentTopics {
		if err := (randomHistory{c, random}).create(t, name, nil); err != nil {
			c.fatalf(t, "create %s: %v", name, err)
		}
	}

	for _, name := range planHistory(random) {
		c.logf(t, "--- %s", name)
		h := randomHistory{c, randomStream(random.Int(), historyStream)}
		if err := historyOperations[name].run(h, t); err != nil {
			c.logf(t, "%s: %v", name, err)
		}
	}
	if c.shape.stopsCleanly {
		c.addUncleanTopic(t)
	}
	c.mustNotHaveCrashed(t)
	for _, id := range c.newProducerIDs(t) {
		c.ledger.producerIDs[id] = true
	}
	for _, p := range c.ledgerPartitions(t) {
		c.ledger.leaderEpochs[p.partitionName] = p.leaderEpoch
	}
	if c.shape.stopsCleanly {
		c.stopCleanly(t)
		return
	}

	// The crash happens with writes in flight.
	partitions := c.writablePartitions(t)
	ctx, client := c.client(t)
	producer := &ledgerProducer{cluster: c, client: client}
	defer producer.close()
	for range 30 {
		time.Sleep(20 * time.Millisecond)
		producer.send(ctx, partitions)
	}
	c.host.whileFrozen(t, func() {
		copyDisks(t, c.path(currentDisks), c.path(crashImage))
		c.ledgerAtCrash = c.ledger.clone()
	})
}

func (h randomHistory) produce(t *testing.T) error {
	return h.write(t, slices.Repeat(h.writablePartitions(t), 3+h.random.IntN(13)), noTransaction)
}

func (h randomHistory) transact(t *testing.T) error {
	end := pickOne(h.random, []transactionEnd{endsCommitted, endsCommitted, endsAborted, endsUnknown})

	// A transaction marker has the current time, which would keep the segment from expiring.
	partitions := sliceutil.Reject(h.writablePartitions(t), func(p partitionView) bool { return p.topic == agedTopic })
	return h.write(t, slices.Repeat(partitions, 2), end)
}

func (h randomHistory) commitOffsets(t *testing.T) error {
	ends := map[partitionName]int64{}
	for _, record := range h.ledger.records {
		ends[record.partition] = max(ends[record.partition], record.offset+1)
	}
	percent := pickOne(h.random, []int64{50, 80, 100})
	var offsets kadm.Offsets
	for p, end := range ends {
		offsets.AddOffset(p.topic, p.index, end*percent/100, -1)
	}

	ctx, client := h.client(t)
	defer client.Close()
	err := kadm.NewClient(client).CommitAllOffsets(ctx, consumerGroup, offsets)
	for p := range ends {
		offset := offsets[p.topic][p.index].At
		if err == nil {
			h.ledger.offsets[p] = []int64{offset}
		} else if h.ledger.offsets[p] != nil {
			h.ledger.offsets[p] = append(h.ledger.offsets[p], offset)
		}
	}
	return err
}

func (h randomHistory) pickReplicas(count int) []int32 {
	return shuffled(h.random, brokerNodeIDs(h.brokers))[:count]
}

func (h randomHistory) addTopic(t *testing.T) error {
	h.sequence++
	return h.create(t, fmt.Sprint("t", h.sequence), nil)
}

// create creates a random topic. It has the configs in explicit, unless it draws other values for them.
func (h randomHistory) create(t *testing.T, name string, explicit map[string]string) error {
	topic := ackedTopic{factor: replicationFactor, minISR: 1, backdated: name == agedTopic}
	if name == soleTopic {
		topic.factor = 1
		configs := map[string]string{"min.insync.replicas": "1"}
		return h.createTopic(t, name, topic, configs, brokerNodeIDs(h.brokers)[len(h.brokers)-1:])
	}
	if !slices.Contains(permanentTopics, name) {
		topic.factor = pickOne(h.random, []int{3, 3, 3, 2, 2, 1})
		topic.backdated = happens(h.random, 25)
	}
	if topic.factor == replicationFactor {
		topic.minISR = pickOne(h.random, []int{1, 2, 2})
	}

	configs := map[string]string{"min.insync.replicas": fmt.Sprint(topic.minISR)}
	maps.Copy(configs, explicit)
	if topic.backdated {
		configs["retention.ms"] = fmt.Sprint(initialRetention.Milliseconds())
	} else if happens(h.random, 33) {
		configs["cleanup.policy"] = "compact"
	}
	var replicas [][]int32
	for range 1 + h.random.IntN(3) {
		replicas = append(replicas, h.pickReplicas(topic.factor))
	}
	return h.createTopic(t, name, topic, configs, replicas...)
}

func (h randomHistory) deleteAnyTopic(t *testing.T) error {
	_, err := h.deleteTopic(t)
	return err
}

// deleteTopic deletes a topic other than the permanentTopics, and returns its name.
func (h randomHistory) deleteTopic(t *testing.T) (string, error) {
	names := sliceutil.Reject(sliceutil.SortedKeys(h.ledger.topics), func(name string) bool {
		return slices.Contains(permanentTopics, name)
	})
	if len(names) == 0 {
		return "", errNoCandidate
	}
	name := pickOne(h.random, names)
	h.logf(t, "delete %s", name)
	delete(h.ledger.topics, name)
	maps.DeleteFunc(h.ledger.records, func(_ string, r ackedRecord) bool { return r.partition.topic == name })
	maps.DeleteFunc(h.ledger.offsets, func(p partitionName, _ []int64) bool { return p.topic == name })

	ctx, client := h.client(t)
	defer client.Close()
	_, err := kadm.NewClient(client).DeleteTopic(ctx, name)
	return name, err
}

// recreateTopic sets Kafka's defaults explicitly, as the rule deleted-config-returns advises. Otherwise, a restart
// gives the topic the values of the deleted one, and ensure rightly refuses it; see TestRevivedRetention.
func (h randomHistory) recreateTopic(t *testing.T) error {
	name, err := h.deleteTopic(t)
	if err != nil {
		return err
	}
	defaults := map[string]string{"cleanup.policy": "delete", "retention.ms": "604800000"}
	return errors.Join(h.create(t, name, defaults), h.produce(t))
}

func (h randomHistory) addPartition(t *testing.T) error {
	name := pickOne(h.random, sliceutil.SortedKeys(h.ledger.topics))
	existing := sliceutil.Filter(h.ledgerPartitions(t), func(p partitionView) bool { return p.topic == name })
	if len(existing) == 0 {
		return errNoCandidate
	}
	replicas := h.pickReplicas(len(existing[0].replicas))
	h.logf(t, "add %s-%d on %v", name, len(existing), replicas)

	request := kmsg.NewPtrCreatePartitionsRequest()
	request.Topics = []kmsg.CreatePartitionsRequestTopic{{
		Topic:      name,
		Count:      int32(len(existing) + 1),
		Assignment: []kmsg.CreatePartitionsRequestTopicAssignment{{Replicas: replicas}},
	}}
	ctx, client := h.client(t)
	defer client.Close()
	response, err := request.RequestWith(ctx, client)
	if err != nil {
		return err
	}
	return responseError(response.Topics[0].ErrorCode, response.Topics[0].ErrorMessage)
}

func (h randomHistory) raiseAnyRetention(t *testing.T) error {
	names := shuffled(h.random, sliceutil.SortedKeys(h.ledger.topics))
	names = sliceutil.Reject(names, func(name string) bool { return name == agedTopic })
	return h.raiseRetention(t, names[max(0, slices.IndexFunc(names, func(name string) bool {
		return h.ledger.topics[name].backdated && !h.ledger.topics[name].retentionRaised
	}))])
}

func (h randomHistory) raiseAgedRetention(t *testing.T) error {
	return h.raiseRetention(t, agedTopic)
}

func (h randomHistory) raiseRetention(t *testing.T, name string) error {
	h.logf(t, "raise the retention of %s", name)

	ctx, client := h.client(t)
	defer client.Close()
	change := kadm.AlterConfig{Name: "retention.ms", Value: new(fmt.Sprint(30 * initialRetention.Milliseconds()))}
	responses, err := kadm.NewClient(client).AlterTopicConfigs(ctx, []kadm.AlterConfig{change}, name)
	if err != nil {
		return err
	}
	if responses[0].Err != nil {
		return responses[0].Err
	}

	topic := h.ledger.topics[name]
	if topic.backdated {
		time.Sleep(2 * time.Second) // the brokers apply the change asynchronously
	}
	topic.retentionRaised = true
	topic.configs = maps.Clone(topic.configs)
	topic.configs[change.Name] = *change.Value
	h.ledger.topics[name] = topic
	return nil
}

func (h randomHistory) reassign(t *testing.T) error {
	partitions := h.ledgerPartitions(t)
	if len(partitions) == 0 {
		return errNoCandidate
	}
	p := pickOne(h.random, partitions)
	count := len(p.replicas)
	if happens(h.random, 20) {
		count++
	}
	var request kadm.AlterPartitionAssignmentsReq
	request.Assign(p.topic, p.index, h.pickReplicas(min(count, replicationFactor)))
	h.logf(t, "reassign from %v: %v", p.replicas, request)

	ctx, client := h.client(t)
	defer client.Close()
	responses, err := kadm.NewClient(client).AlterPartitionAssignments(ctx, request)
	return errors.Join(err, responses.Error())
}

func (h randomHistory) moveReplica(t *testing.T) error {
	partitions := h.writablePartitions(t)
	if len(partitions) == 0 || h.shape.logDirs == 1 {
		return errNoCandidate
	}
	p := pickOne(h.random, partitions)
	broker := pickOne(h.random, p.isr)
	disk := pickOne(h.random, h.nodes[broker-1].dataDisks())
	h.logf(t, "move %v to %s", p, disk)

	ctx, client := h.client(t)
	defer client.Close()
	request := kadm.AlterReplicaLogDirsReq{disk: {p.topic: {p.index: {}}}}
	_, err := kadm.NewClient(client).AlterBrokerReplicaLogDirs(ctx, broker, request)
	return err
}

func (h randomHistory) addACL(t *testing.T) error {
	user := fmt.Sprint("User:reader", len(h.ledger.users))
	acl := kadm.NewACLs().Allow(user).AllowHosts("*").Topics(mainTopic).
		ResourcePatternType(kadm.ACLPatternLiteral).Operations(kadm.OpRead)
	ctx, client := h.client(t)
	defer client.Close()
	results, err := kadm.NewClient(client).CreateACLs(ctx, acl)
	if err != nil {
		return err
	}
	if results[0].Err == nil {
		h.ledger.users = append(h.ledger.users, user)
	}
	return results[0].Err
}

func (h randomHistory) electPreferredLeaders(t *testing.T) error {
	ctx, client := h.client(t)
	defer client.Close()
	_, err := kadm.NewClient(client).ElectLeaders(ctx, kadm.ElectPreferredReplica, nil)
	return err
}

// dispensableNodes returns the nodes that can stop so that at most one broker and a minority of
// the voters are down.
func (h randomHistory) dispensableNodes() []*node {
	stoppedVoters := len(sliceutil.Reject(h.controllers, h.isRunning))
	stoppedBrokers := len(sliceutil.Reject(h.brokers, h.isRunning))
	return sliceutil.Filter(sliceutil.Filter(h.nodes, h.isRunning), func(n *node) bool {
		if n.isBroker() {
			return stoppedBrokers == 0
		}
		return stoppedVoters < h.shape.voters/2
	})
}

func (h randomHistory) killNode(t *testing.T) error {
	return h.killOneOf(t, h.dispensableNodes())
}

func (h randomHistory) killAnotherBroker(t *testing.T) error {
	if h.shape.combined && h.shape.voters == 3 {
		return errNoCandidate
	}
	return h.killOneOf(t, sliceutil.Filter(h.brokers, h.isRunning))
}

func (h randomHistory) killOneOf(t *testing.T, candidates []*node) error {
	if len(candidates) == 0 {
		return errNoCandidate
	}
	n := pickOne(h.random, candidates)
	h.kill(t, n)
	return retryFor(clientPatience, func() error {
		views, err := h.describe(t)
		for _, p := range views {
			if p.leader >= 0 && slices.Contains(p.isr, int32(n.id)) {
				return fmt.Errorf("broker %d is still in the ISR of %v", n.id, p)
			}
		}
		return err
	})
}

func (h randomHistory) stopNode(t *testing.T) error {
	candidates := h.dispensableNodes()
	if len(candidates) == 0 {
		return errNoCandidate
	}
	h.stop(t, "shutdown", pickOne(h.random, candidates))
	return nil
}

func (h randomHistory) restartNode(t *testing.T) error {
	stopped := sliceutil.Reject(h.nodes, h.isRunning)
	if len(stopped) == 0 {
		return errNoCandidate
	}
	n := pickOne(h.random, stopped)
	h.supervise(t, 0, n)
	h.awaitStartup(t, n)
	return nil
}

// restartLastBroker raises the leader epoch of soleTopic, and makes the broker take new producer IDs.
func (h randomHistory) restartLastBroker(t *testing.T) error {
	h.supervise(t, 0, h.brokers...)
	h.awaitStartup(t, h.brokers...)
	h.restart(t, h.brokers[len(h.brokers)-1])
	return nil
}

func (h randomHistory) writeSnapshots(t *testing.T) error {
	_, client := h.client(t)
	defer client.Close()
	forceSnapshot(t, client, sliceutil.Filter(h.nodes, h.isRunning)...)
	return nil
}

func (h randomHistory) backUpController(t *testing.T) error {
	n := pickOne(h.random, sliceutil.Filter(h.controllers, h.isRunning))
	h.run(t, "backup", n.conf, "--out", h.path(historyBackup)).mustSucceed(t, "backup")
	return nil
}

func (h randomHistory) takeDiskImage(t *testing.T) error {
	h.captureDisks(t, earlierImage)
	return nil
}
