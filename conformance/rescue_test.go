//go:build conformance

package conformance

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

// rescue is a cluster of several servers in few JVMs that loses nodes, and an operator who follows the printed plan to its last step.
type rescue struct {
	kafka *kafka
	nodes map[int]*node
	// hosts are the JVMs by the nodes that run in them; those that a step starts run in later.
	hosts map[int]*host
	later *host
	// dir is where the operator works, bin has Kafka's scripts.
	dir, bin string
	// full is a file that fills the disk of the survivor; "" for none.
	full string
	// absent are the nodes that nobody brings back yet.
	absent []int
	// struck is when the recovery began.
	struck time.Time
	// configs are those of new topics.
	configs map[string]*string
	// written are the values of each topic, by partition.
	written map[string]map[int32][]string
}

// disasterCase is a row of the table in docs/contributing/recovery-proof.md.
type disasterCase struct {
	name string
	// roles are the roles of the nodes by ID; lost are the nodes that lose all disks, survivors the controllers that are left.
	roles           map[int]string
	lost, survivors []int
	// lostDisk is a broker that loses one of its two log directories: the second one, or the first one with its metadata log.
	lostDisk int
	first    bool
	tls      bool
	// behind means that the surviving controller stops first, and misses a topic.
	behind bool
	// outage means that all other nodes fail, too, and keep their disks.
	outage bool
	// pods means that nobody types anything after the seed is made: ensure runs before each start, as in an init container.
	pods bool
	// full means that the disk of the survivor has no room for the seed.
	full bool
	// unclean means that the topics allow unclean elections.
	unclean bool
	// next is a second disaster: after the first recovery, or in the middle of it, when the absent nodes have not returned yet.
	next   *disasterCase
	absent []int
}

const both = "broker,controller"

var (
	apart    = map[int]string{1: "controller", 2: "controller", 3: "controller", 4: "broker", 5: "broker", 6: "broker"}
	together = map[int]string{1: both, 2: both, 3: both}
	five     = map[int]string{1: both, 2: both, 3: both, 4: both, 5: both}
)

var disasterCases = []disasterCase{
	{name: "controllers and a broker", roles: apart, lost: []int{2, 3, 5}, survivors: []int{1}},
	{name: "combined and 1 survives", roles: together, lost: []int{2, 3}, survivors: []int{1}},
	{name: "combined and 2 survives", roles: together, lost: []int{1, 3}, survivors: []int{2}},
	{name: "combined and 3 survives", roles: together, lost: []int{1, 2}, survivors: []int{3}},
	{name: "five combined and two survive", roles: five, lost: []int{3, 4, 5}, survivors: []int{1, 2}},
	{name: "controllers and a disk of a broker", roles: apart, lost: []int{2, 3}, survivors: []int{1}, lostDisk: 5},
	{name: "controllers and the first disk of a broker", roles: apart, lost: []int{2, 3}, survivors: []int{1}, lostDisk: 5, first: true},
	{name: "TLS and combined", roles: together, lost: []int{2, 3}, survivors: []int{1}, tls: true},
	{name: "the surviving controller was behind", roles: apart, lost: []int{2, 3}, survivors: []int{1}, behind: true},
	{name: "pods", roles: together, lost: []int{2, 3}, survivors: []int{1}, pods: true},
	{name: "a second disaster", roles: together, lost: []int{2, 3}, survivors: []int{1}, next: &disasterCase{lost: []int{1, 3}, survivors: []int{2}, outage: true}},
	{
		name: "the survivor is lost in the middle", roles: together, lost: []int{2, 3}, survivors: []int{1}, absent: []int{3},
		next: &disasterCase{lost: []int{1, 3}, survivors: []int{2}, outage: true},
	},
	{name: "all controllers are lost in the middle", roles: apart, lost: []int{2, 3}, survivors: []int{1}, absent: []int{3}, next: &disasterCase{lost: []int{1, 2, 3}}},
	{name: "a full disk", roles: together, lost: []int{2, 3}, survivors: []int{1}, full: true},
	{name: "unclean elections", roles: together, lost: []int{2, 3}, survivors: []int{1}, unclean: true},
	{name: "power failure", roles: apart, lost: []int{2, 3, 5}, survivors: []int{1}, outage: true},
}

// everyDisaster is the variable that makes the whole table run, which takes hours on a small machine.
const everyDisaster = "KRAFTCTL_CONFORMANCE_ALL"

// onlyInFull skips what takes long unless everything is to run.
func onlyInFull(t *testing.T) {
	t.Helper()
	if os.Getenv(everyDisaster) == "" {
		t.Skip("only with " + everyDisaster)
	}
}

// always are the rows that always run.
var always = map[string][]string{
	"3.9.2": {"controllers and a broker"},
	"4.3.1": {"combined and 3 survives", "the surviving controller was behind"},
}

// TestNoRecordIsLost destroys most of a cluster, follows the printed plan to its end, command by command, and reads every record again.
func TestNoRecordIsLost(t *testing.T) {
	for _, version := range []string{"3.6.2", "3.9.2", "4.1.2", "4.3.1", "4.4.0"} {
		for _, c := range disasterCases {
			t.Run(version+" "+c.name, func(t *testing.T) {
				if os.Getenv(everyDisaster) == "" && !slices.Contains(always[version], c.name) {
					t.Skip("runs with make conformance-all")
				}
				begin(t)
				begun := time.Now()
				r := newRescue(t, theKafka(t, version), &c)
				r.write(t, "precious", 3000)
				r.absent = c.absent
				if c.behind {
					r.hosts[c.survivors[0]].proc.stop(0)
					r.write(t, "late", 600)
				}
				r.strike(t, &c)
				r.later = newHost(t, r.kafka)
				r.later.ask(t, "list") // a JVM listens
				r.struck = time.Now()
				r.follow(t, &c)
				t.Logf("from the first command to the last check: %v", time.Since(r.struck).Round(100*time.Millisecond))
				if c.next != nil {
					r.mustBeInSync(t)
					r.absent = nil
					r.strike(t, c.next)
					r.follow(t, c.next)
				}
				r.mustBeWhole(t)
				t.Logf("SAVED in %v", time.Since(begun).Round(time.Second))
			})
		}
	}
}

// newRescue starts a cluster: the nodes that will be lost in one JVM, each surviving controller in another, the surviving brokers in a third.
func newRescue(t *testing.T, k *kafka, c *disasterCase) *rescue {
	t.Helper()
	minimum, unclean := "2", fmt.Sprint(c.unclean)
	r := &rescue{
		kafka: k, struck: time.Now(), nodes: map[int]*node{}, hosts: map[int]*host{}, dir: t.TempDir(), written: map[string]map[int32][]string{},
		configs: map[string]*string{"min.insync.replicas": &minimum, "unclean.leader.election.enable": &unclean},
	}
	var all, controllers []*node
	for _, id := range sortedIDs(c.roles) {
		n := newNode(t, k, id, c.roles[id])
		r.nodes[id], all = n, append(all, n)
		if n.isController() {
			controllers = append(controllers, n)
		}
		if id == c.lostDisk {
			n.set("log.dirs", n.logDir+","+n.logDir+"-2")
		}
		if c.pods {
			n.set("controller.quorum.auto.join.enable", "true")
		}
	}
	if c.tls {
		useTLS(t, all)
	}
	var args []string
	if k.major() == "3" {
		staticQuorum(t, all...)
	} else {
		dynamicQuorum(t, all...)
		args = []string{"--initial-controllers", initialControllers(controllers...)}
	}
	doomed, others := newHost(t, k), newHost(t, k)
	for _, n := range all {
		more := args
		if !n.isController() {
			more = nil
		}
		if c.full && slices.Contains(c.survivors, n.id) {
			mountSmallDisk(t, n.logDir)
			r.full = filepath.Join(n.logDir, "filler")
		}
		n.format(t, more...)
		switch {
		case slices.Contains(c.lost, n.id) || n.id == c.lostDisk:
			r.hosts[n.id] = doomed
		case n.isController():
			r.hosts[n.id] = newHost(t, k)
		default:
			r.hosts[n.id] = others
		}
	}
	for _, n := range controllers {
		r.hosts[n.id].start(t, n)
	}
	eventually(t, "a controller leads", func() error { return leads(r.allHosts()...) })
	for _, n := range all {
		if !n.isController() {
			r.hosts[n.id].start(t, n)
		}
	}
	for _, n := range all {
		if n.isBroker() {
			eventually(t, fmt.Sprintf("broker %d answers", n.id), func() error { return answers(n.address()) })
		}
	}
	r.writeScripts(t)
	return r
}

func (r *rescue) allHosts() []*host {
	var out []*host
	for _, h := range r.hosts {
		if !slices.Contains(out, h) {
			out = append(out, h)
		}
	}
	return out
}

func sortedIDs[V any](m map[int]V) []int {
	var ids []int
	for id := range m {
		ids = append(ids, id)
	}
	slices.Sort(ids)
	return ids
}

// brokers are the addresses of the brokers.
func (r *rescue) brokers() kgo.Opt {
	var seeds []string
	for _, n := range r.nodes {
		if n.isBroker() {
			seeds = append(seeds, n.address())
		}
	}
	return kgo.SeedBrokers(seeds...)
}

// write creates a topic with a replica on every broker, and writes records that two of them have acknowledged at least.
func (r *rescue) write(t *testing.T, topic string, count int) {
	t.Helper()
	client := connect(t, "", r.brokers(), kgo.RecordPartitioner(kgo.RoundRobinPartitioner()))
	eventually(t, "the topic is created", func() error {
		_, err := kadm.NewClient(client).CreateTopic(limited(t), 6, int16(r.replicas()), r.configs, topic)
		if errors.Is(err, kerr.TopicAlreadyExists) {
			return nil
		}
		return err
	})
	var records []*kgo.Record
	for i := range count {
		records = append(records, &kgo.Record{Topic: topic, Value: fmt.Appendf(nil, "record %d", i)})
	}
	results := client.ProduceSync(limited(t), records...)
	if err := results.FirstErr(); err != nil {
		t.Fatal(err)
	}
	r.written[topic] = map[int32][]string{}
	for _, one := range records {
		r.written[topic][one.Partition] = append(r.written[topic][one.Partition], string(one.Value))
	}
	r.mustBeInSync(t)
}

// replicas is how many brokers there are by now.
func (r *rescue) replicas() (count int) {
	for id, n := range r.nodes {
		if n.isBroker() && !slices.Contains(r.absent, id) {
			count++
		}
	}
	return count
}

// strike kills the nodes that are lost, and deletes their disks.
func (r *rescue) strike(t *testing.T, c *disasterCase) {
	t.Helper()
	for _, id := range sortedIDs(r.nodes) {
		if n := r.nodes[id]; slices.Contains(c.lost, id) || id == c.lostDisk {
			r.hosts[id].proc.stop(0)
			dir := n.logDir
			if id == c.lostDisk && !c.first {
				dir += "-2"
			}
			if err := os.RemoveAll(dir); err != nil {
				t.Fatal(err)
			}
		}
	}
	for _, h := range r.allHosts() {
		if c.outage {
			h.proc.stop(0)
		}
	}
}

// dead is what --dead takes.
func (r *rescue) dead(c *disasterCase, disk string) string {
	var words []string
	for _, id := range c.lost {
		words = append(words, fmt.Sprint(id))
	}
	if disk != "" {
		words = append(words, disk)
	}
	return strings.Join(words, ",")
}

// planned asks for the plan as JSON.
func (r *rescue) planned(t *testing.T, args []string) recoveryPlan {
	t.Helper()
	said := runCommand(t, r.dir, kraftctl(t), append([]string{"recover", "--output", "json"}, args...)...)
	var plan recoveryPlan
	if err := json.Unmarshal([]byte(said.stdout), &plan); err != nil || said.code > 1 {
		t.Fatalf("recover: exit %d, %v\n%s%s", said.code, err, said.stdout, said.stderr)
	}
	return plan
}

// follow makes the plan and runs every command as it is printed.
func (r *rescue) follow(t *testing.T, c *disasterCase) {
	t.Helper()
	var args []string
	if len(c.survivors) == 0 { // a broker has the best copy
		args = []string{r.nodes[4].logDir, "--as-node", "1", "--out", filepath.Join(r.nodes[4].dir, "seed")}
	}
	for _, id := range c.survivors {
		args = append(args, r.nodes[id].logDir, "--out", filepath.Join(r.nodes[id].dir, "seed"))
	}
	for _, id := range sortedIDs(r.nodes) {
		args = append(args, "--config", r.nodes[id].conf)
		if n := r.nodes[id]; !n.isController() && !slices.Contains(c.lost, id) {
			dir := n.logDir
			if id == c.lostDisk && c.first {
				dir += "-2"
			}
			args = append(args, "--broker-dir", dir)
		}
	}
	if r.kafka.major() != "3" {
		args = append(args, "--force-standalone")
	}
	disk := ""
	if c.lostDisk > 0 {
		for _, n := range r.planned(t, append(slices.Clone(args), "--dead", r.dead(c, ""))).Nodes {
			if n.ID == c.lostDisk && len(n.UnseenDirectories) == 1 {
				disk = n.UnseenDirectories[0]
			}
		}
		if disk == "" {
			t.Fatalf("the plan does not name the lost log directory of broker %d", c.lostDisk)
		}
	}
	args = append(args, "--dead", r.dead(c, disk))
	plan := r.planned(t, args)
	if len(plan.Steps) == 2 { // the controller still runs
		for _, command := range plan.Steps[0].Commands {
			r.run(t, command)
		}
		eventually(t, "the controller is stopped and the plan is complete", func() error {
			if plan = r.planned(t, args); len(plan.Steps) == 2 {
				return fmt.Errorf("it says %q", plan.Steps[0].Title)
			}
			return nil
		})
	}

	// Before Kafka 3.7, a leader without a majority keeps appending metadata records, and can
	// remove its own broker from the ISRs. On later versions, no row puts topic records at risk.
	if line := applyCommand(t, plan).Line; r.kafka.atLeast("3.7") && strings.Contains(line, acceptDataLoss) {
		t.Errorf("the plan requires %s, although no topic records are lost: %s", acceptDataLoss, line)
	}

	if c.pods {
		r.startPods(t, plan)
		return
	}
	r.carryOut(t, plan)
}

// mustBeInSync waits until every replica is in sync.
func (r *rescue) mustBeInSync(t *testing.T) {
	t.Helper()
	client := kadm.NewClient(connect(t, "", r.brokers()))
	eventually(t, "every replica is in sync", func() error {
		topics, err := client.ListTopics(limited(t), slices.Collect(maps.Keys(r.written))...)
		if err != nil {
			return err
		}
		for _, topic := range topics {
			for _, p := range topic.Partitions.Sorted() {
				if p.Leader < 0 || len(p.ISR) != r.replicas() {
					return fmt.Errorf("%s-%d has leader %d and in-sync replicas %v", topic.Topic, p.Partition, p.Leader, p.ISR)
				}
			}
		}
		return topics.Error()
	})
}

// mustBeWhole reads every record again, from every partition in order.
func (r *rescue) mustBeWhole(t *testing.T) {
	t.Helper()
	r.mustBeInSync(t)
	for topic, written := range r.written {
		client := connect(t, "", r.brokers(), kgo.ConsumeTopics(topic), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
		left, got := 0, map[int32][]string{}
		for _, values := range written {
			left += len(values)
		}
		for ctx := limited(t); left > 0; {
			fetches := client.PollFetches(ctx)
			if err := fetches.Err0(); err != nil {
				t.Fatalf("LOST: %d records of %s are missing: %v", left, topic, err)
			}
			fetches.EachRecord(func(one *kgo.Record) {
				got[one.Partition] = append(got[one.Partition], string(one.Value))
				left--
			})
		}
		for partition, values := range written {
			if !slices.Equal(got[partition], values) {
				t.Errorf("LOST: %s-%d has %d records, other than the %d that were written", topic, partition, len(got[partition]), len(values))
			}
		}
		produce(t, client, topic, "after")
	}
}
