package doctor

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/forecast"
	"github.com/kraftctl/kraftctl/forecast/disks"
	"github.com/kraftctl/kraftctl/forecast/impact"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// effects say in words what partitions have lost, the worst first.
var effects = []struct {
	impact.Effect
	words string
}{
	{impact.Offline, "without a leader"},
	{impact.LosesRecords, "that may lose records"},
	{impact.RefusesWrites, "that can refuse writes with acks=all"},
	{impact.LastCopy, "with a single replica in sync"},
}

// brokers reports the brokers that are down, with what does not work because of them, and those that run and whose replicas do not catch up.
// name is where the state is from.
func (c *cluster) brokers(state *image.Image, name string, live bool) {
	cluster := impact.Cluster{State: state, Defaults: map[string]string{}}
	for _, n := range c.nodes {
		cluster.Configure(n.Node)
	}
	silent := map[int32]bool{}
	if live {
		silent = c.reach(state)
	}
	gone := func(id int32) bool { return state.Brokers[id] == nil || state.Brokers[id].Fenced || silent[id] }
	lost, stuck := map[int32][]impact.Partition{}, map[int32][]impact.Partition{}
	for id := range state.Brokers {
		if gone(id) {
			lost[id] = nil
		}
	}
	for _, id := range slices.Sorted(maps.Keys(disks.WithFailedDisk(state))) {
		if gone(id) {
			continue
		}
		if f := disks.Failed(state.Brokers[id], state); f != nil {
			f.Place = c.placeOf(id, name)
			c.add(*f)
		}
	}
	for _, p := range cluster.Now() {
		partition, _ := state.Topics.ByName(p.Topic).Partition(p.Partition)
		for _, id := range partition.Replicas {
			if gone(id) {
				lost[id] = append(lost[id], p)
			} else if p.Effect == impact.Offline && slices.Contains(p.WaitsFor, id) {
				stuck[id] = append(stuck[id], p)
			}
		}
	}
	for _, id := range slices.Sorted(maps.Keys(lost)) {
		if !silent[id] {
			c.brokerDown(state, name, id, lost[id])
		}
	}
	c.add(forecast.Untiered(starts(c.nodes...), state)...)
	if f := disks.TakenBack(state); f != nil {
		f.File = name
		c.add(*f)
	}
	if behind := notInSync(state, gone); len(behind) > 0 {
		c.behind(state, name, behind, stuck, gone, live)
	}
	c.internalTopics(state)
}

// placeOf returns the configuration of a broker, or else the name of what the state is from.
func (c *cluster) placeOf(id int32, name string) finding.Place {
	if n := c.withID(id); n != nil {
		return n.Place()
	}
	return finding.Place{File: name}
}

func (c *cluster) brokerDown(state *image.Image, name string, id int32, lost []impact.Partition) {
	f := brokerDown.At(c.placeOf(id, name), "")
	f.Why = fmt.Sprintf("The metadata says so at offset %d, of %s.", state.Provenance.Offset, image.Time(state.Provenance.Timestamp))
	gone := "move its partitions to other brokers"
	if f.Message = fmt.Sprintf("broker %d is not registered", id); state.Brokers[id] != nil {
		f.Message = fmt.Sprintf("broker %d is down", id)
		gone = fmt.Sprintf("move its partitions, then: kafka-cluster.sh unregister --bootstrap-server %s --id %d", disks.BootstrapServer(state, "--config"), id)
	}
	f.Fix = "start it; if it is gone for good, " + cmp.Or(disks.Gone(id, state), gone)
	if hurt := losses(lost); len(hurt) > 0 {
		f.Message += ": " + strings.Join(hurt, ", ")
		if lost[0].Effect > impact.LastCopy {
			f.Severity = finding.Error
		}
	}
	c.add(f)
}

func losses(partitions []impact.Partition) []string {
	var hurt []string
	for _, effect := range effects {
		var names []string
		for _, p := range partitions {
			if p.Effect == effect.Effect {
				names = append(names, fmt.Sprintf("%s-%d", p.Topic, p.Partition))
			}
		}
		if len(names) > 0 {
			hurt = append(hurt, fmt.Sprintf("%s %s (%s)", text.Count(len(names), "partition"), effect.words, text.Some(names)))
		}
	}
	return hurt
}

// notInSync returns the partitions whose replicas are not in sync, by the broker that has these and runs. Those that are being moved are on their way,
// and without a leader there is nothing to catch up with.
func notInSync(state *image.Image, gone func(int32) bool) map[int32][]string {
	behind := map[int32][]string{}
	for topic, p := range state.Topics.All() {
		for _, id := range p.Replicas {
			if !slices.Contains(p.ISR, id) && !slices.Contains(p.Adding, id) && !gone(id) && (!p.Offline() || slices.Contains(p.Candidates(), id)) {
				behind[id] = append(behind[id], topic.Name+"-"+strconv.Itoa(int(p.ID)))
			}
		}
	}
	return behind
}

// behind reports brokers that run, and whose replicas do not catch up, with the reason if it is known. stuck are the partitions that wait for them.
func (c *cluster) behind(state *image.Image, name string, behind map[int32][]string, stuck map[int32][]impact.Partition, gone func(int32) bool, live bool) {
	if live { // a broker that has just started catches up in a moment
		time.Sleep(patience)
		if later, err := cli.StateOf(c.app, c.leads().Options); err == nil {
			state, behind = later, notInSync(later, gone)
		}
	}
	refused := forecast.Strangers(starts(c.nodes...), state)
	throttle := throttled(state)
	for _, id := range slices.Sorted(maps.Keys(behind)) {
		f := replicasBehind.At(c.placeOf(id, name), "broker %d runs, and its replicas of %s are not in sync: %s", id, text.Count(len(behind[id]), "partition"), text.Some(behind[id]))
		if offline := losses(stuck[id]); len(offline) > 0 {
			f.Severity, f.Why = finding.Error, brokerDown.Why
			f.Message = fmt.Sprintf("broker %d runs, and its replicas are not in sync: %s", id, offline[0])
		}
		n := c.withID(id)
		switch {
		case throttle != "":
			f.Why, f.Fix = "A replication throttle was left behind, and no partition is being moved.", "take it away: "+throttle
		case len(refused) > 0:
			f.Why, f.Fix = refused[0].Message, refused[0].Fix
			f.Place = refused[0].Place
		case n != nil && n.log != nil:
			c.explainLog(nodeLog, n.log, n.Title())
		}
		c.add(f)
	}
}

// throttled returns the command that takes away a replication throttle that is set although no partition is being moved; "" when there is none.
func throttled(state *image.Image) string {
	command := unset(state, func(string) bool { return true }, "leader.replication.throttled.rate", "follower.replication.throttled.rate")
	if command == "" {
		return ""
	}
	for _, p := range state.Topics.All() {
		if p.Reassigning() {
			return ""
		}
	}
	return command
}

// unset returns the command that takes values of brokers out of the cluster; "" when none is set there. The name of the default for all is "".
func unset(state *image.Image, broker func(name string) bool, keys ...string) string {
	var commands []string
	for resource, values := range state.Configs {
		if resource.Type != image.BrokerConfig || !broker(resource.Name) {
			continue
		}
		set := slices.DeleteFunc(slices.Clone(keys), func(key string) bool { _, ok := values[key]; return !ok })
		if len(set) == 0 {
			continue
		}
		entity := "--entity-name " + resource.Name
		if resource.Name == "" {
			entity = "--entity-default"
		}
		commands = append(commands, fmt.Sprintf("kafka-configs.sh --bootstrap-server %s --alter --entity-type brokers %s --delete-config %s",
			disks.BootstrapServer(state, "--command-config"), entity, strings.Join(set, ",")))
	}
	slices.Sort(commands)
	return strings.Join(commands, " && ")
}

// internalTopics reports that consumer groups or transactions cannot work, because their topic needs more brokers than there are.
func (c *cluster) internalTopics(state *image.Image) {
	for _, one := range []struct{ topic, key, what string }{
		{"__consumer_offsets", "offsets.topic.replication.factor", "consumer group"},
		{"__transaction_state", "transaction.state.log.replication.factor", "transaction"},
	} {
		for _, n := range c.nodes {
			factor, ok := n.Int(one.key)
			if !ok || !n.IsBroker() || state.Topics.ByName(one.topic) != nil || len(state.Brokers) == 0 || int(factor) <= len(state.Brokers) {
				continue
			}
			f := tooFewBrokers.At(n.Place(one.key), "no %s can work: %s needs %d brokers, and the cluster has %d", one.what, one.topic, factor, len(state.Brokers))
			f.Key, f.Fix = one.key, fmt.Sprintf("set %s=%d on all brokers and restart them, or start more brokers", one.key, len(state.Brokers))
			c.add(f)
			break
		}
	}
}

// disks compares the log directories of brokers that run with the metadata. A broker needs time for many new partitions: what changes while one
// looks is no finding.
func (c *cluster) disks(state *image.Image) {
	var dirs []disks.Dir
	var found [][]string
	for _, n := range c.nodes {
		if !n.IsBroker() || !n.ready {
			continue
		}
		c.failedDisks(n, state)
		for _, dir := range disks.Open(n.Disk, n.LogDirs...) {
			if wrong := c.compareDisk(dir, state); len(wrong) > 0 {
				dirs, found = append(dirs, dir), append(found, wrong)
			}
		}
	}
	if len(dirs) == 0 {
		return
	}
	time.Sleep(patience)
	if later, err := cli.StateOf(c.app, c.leads().Options); err == nil {
		state = later
	}
	for i, dir := range dirs {
		if !slices.Equal(c.compareDisk(dir, state), found[i]) {
			continue
		}
		for _, message := range found[i] {
			c.find(replicas, finding.Place{File: dir.Name}, "see all: kraftctl inspect disks "+text.ShellQuote(dir.Name), "%s", message)
		}
	}
}

// failedDisks reports that a broker runs without some of its log directories, and why, if that can still be seen.
func (c *cluster) failedDisks(n *node, state *image.Image) {
	b := state.Brokers[n.NodeID]
	if b == nil || len(b.Directories) == 0 || len(b.Directories) >= len(n.LogDirs) {
		return
	}
	seen := false
	r, err := forecast.Of(forecast.Facts{Release: c.release, Quick: true, JavaLogin: true, Running: state, Nodes: starts(n)})
	if err == nil {
		for _, f := range r.Findings {
			if slices.ContainsFunc(n.LogDirs, func(dir string) bool { return strings.HasPrefix(f.File, strings.TrimSuffix(dir, "/")+"/") }) {
				f.Fix = fmt.Sprintf("stop %s, and start it again in the end; %s", n.Title(), f.Fix)
				c.add(f)
				seen = true
			}
		}
	}
	if rule, ok := finding.Lookup("log-directory-offline"); ok && !seen {
		f := rule.At(n.Place("log.dirs", "log.dir"), "%s runs with %d of its %d log directories: the replicas in the others are offline", n.Title(), len(b.Directories), len(n.LogDirs))
		f.Severity, f.Fix = finding.Warning, "look for the error of the disk in its log and with dmesg, and restart the broker when the disk can be used again. A new disk begins empty"
		c.add(f)
	}
}

func (e *examination) compareDisk(dir disks.Dir, state *image.Image) (wrong []string) {
	r, err := disks.Examine([]disks.Dir{dir}, state)
	if err != nil {
		e.skip("the replicas in "+dir.Name, err)
		return nil
	}
	d := r.Directories[0]
	var strays []string
	for _, one := range d.Orphans {
		if one.Kind == "stray" {
			strays = append(strays, one.Name)
		}
	}
	wrong = d.Warnings()
	if len(d.Missing) > 0 {
		wrong = append(wrong, text.Count(len(d.Missing), "replica")+" that belong here are missing: "+text.Some(d.Missing))
	}
	if len(strays) > 0 {
		wrong = append(wrong, "the broker has put aside "+text.Some(strays)+", which may be the only copies")
	}
	return wrong
}
