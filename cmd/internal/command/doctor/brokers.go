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
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/forecast"
	"github.com/kraftctl/kraftctl/forecast/disks"
	"github.com/kraftctl/kraftctl/forecast/impact"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// effects say in words what partitions have lost, the worst first.
var effects = []struct {
	impact.Effect
	words string
}{
	{impact.Offline, "without a leader"},
	{impact.LosesRecords, "at risk of losing records"},
	{impact.RefusesWrites, "below min.insync.replicas"},
	{impact.LastCopy, "with only 1 in-sync replica"},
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
	for _, id := range slices.Sorted(maps.Keys(disks.BrokersWithFailedDisk(state))) {
		if gone(id) {
			continue
		}
		if f := disks.FindLastReplicasOnFailedDisk(state.Brokers[id], state); f != nil {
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
	if f := disks.FindEndlessReassignments(state); f != nil {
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
	f.Why = fmt.Sprintf("Replicas on broker %d are unavailable, according to the metadata at offset %d (%s).",
		id, state.Provenance.Offset, image.Time(state.Provenance.Timestamp))
	f.Message = fmt.Sprintf("broker %d is not registered", id)
	gone := "reassign its partitions to other brokers."
	if state.Brokers[id] != nil {
		f.Message = fmt.Sprintf("broker %d is down", id)
		gone = fmt.Sprintf("reassign its partitions, then run: kafka-cluster.sh unregister --bootstrap-server %s --id %d",
			disks.BootstrapServer(state, "--config"), id)
	}
	f.Fix = fmt.Sprintf("Start broker %d. If the broker is permanently lost, %s", id, cmp.Or(disks.LostBrokerAdvice(id, state), gone))
	if hurt := losses(lost); len(hurt) > 0 {
		f = f.WithEvidence(hurt...)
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
	refused := c.refusedLogins(state)
	throttle := throttled(state)
	for _, id := range slices.Sorted(maps.Keys(behind)) {
		f := replicasBehind.At(c.placeOf(id, name), "broker %d is running but is not in the ISR of %s", id, text.Count(len(behind[id]), "partition"))
		f = f.WithEvidence("partitions: " + text.Some(behind[id]))
		f.Fix = fmt.Sprintf("If broker %d has just started, wait. Otherwise, check its server log for disk and authentication errors.", id)
		if offline := losses(stuck[id]); len(offline) > 0 {
			f.Severity, f.Why = finding.Error, brokerDown.Why
			f = f.WithEvidence(offline[0])
		}
		n := c.withID(id)
		switch {
		case throttle != "":
			f.Why = "A replication throttle is still set, although no reassignment is in progress."
			f.Fix = "Remove the replication throttle: " + throttle
		case len(refused) > 0:
			f.Why, f.Fix = refused[0].MessageWithEvidence(), refused[0].Fix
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
		{"__consumer_offsets", "offsets.topic.replication.factor", "Consumer groups"},
		{"__transaction_state", "transaction.state.log.replication.factor", "Transactions"},
	} {
		for _, n := range c.nodes {
			factor, ok := n.Int(one.key)
			if !ok || !n.IsBroker() || state.Topics.ByName(one.topic) != nil || len(state.Brokers) == 0 || int(factor) <= len(state.Brokers) {
				continue
			}
			f := tooFewBrokers.At(n.Place(one.key), "%s is %d, but the cluster has only %s", one.key, factor, text.Count(len(state.Brokers), "broker"))
			f.Key = one.key
			f.Why = fmt.Sprintf("%s will not work, because Kafka cannot create the topic %s.", one.what, one.topic)
			f.Fix = fmt.Sprintf("Set %s=%d on all brokers and restart them, or add more brokers.", one.key, len(state.Brokers))
			c.add(f)
			break
		}
	}
}

// disks compares the log directories of brokers that run with the metadata. A broker needs time for many new partitions: what changes while one
// looks is no finding.
func (c *cluster) disks(state *image.Image) {
	var dirs []logDirectory
	var found [][]string
	for _, n := range c.nodes {
		if !n.IsBroker() || !n.ready {
			continue
		}
		c.failedDisks(n, state)
		for _, path := range n.LogDirs {
			dir := logDirectory{disk: n.Disk, path: path}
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
			headline, details, hasDetails := strings.Cut(message, ". ")
			f := replicas.At(finding.Place{File: dir.path}, "%s", headline)
			if hasDetails {
				f = f.WithEvidence(details)
			}
			f.Fix = "List the affected replicas: kraftctl inspect disks " + text.ShellQuote(dir.path)
			c.add(f)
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
	for _, f := range c.simulate(state, func(other *node) bool { return other != n }).Findings {
		if slices.ContainsFunc(n.LogDirs, func(dir string) bool { return strings.HasPrefix(f.File, strings.TrimSuffix(dir, "/")+"/") }) {
			f.Fix = fmt.Sprintf("Stop %s first, and restart it after the repair. %s", n.Title(), f.Fix)
			c.add(f)
			seen = true
		}
	}
	if !seen {
		f := forecast.LogDirectoryOffline.At(n.Place("log.dirs", "log.dir"), "%s is running with only %d of its %d log directories", n.Title(), len(b.Directories), len(n.LogDirs))
		f.Severity = finding.Warning
		f.Why = "Replicas in a failed log directory are offline."
		f.Fix = "Look for disk errors in the broker's server log and in dmesg, then restart the broker once the disk is " +
			"usable. A replacement disk starts empty."
		c.add(f)
	}
}

// logDirectory locates a log directory, so that it can be read more than once.
type logDirectory struct {
	disk fsx.FS
	path string
}

func (e *examination) compareDisk(dir logDirectory, state *image.Image) (wrong []string) {
	d, err := disks.TakeInventory(collect.ReadDirectory(dir.disk, dir.path, true), state)
	if err != nil {
		e.skip("the replicas in "+dir.path, err)
		return nil
	}
	var strays []string
	for _, one := range d.Orphans {
		if one.Kind == "stray" {
			strays = append(strays, one.Name)
		}
	}
	wrong = d.Warnings()
	if len(d.Missing) > 0 {
		wrong = append(wrong, text.Are("assigned replica", len(d.Missing))+" missing from this log directory. Missing: "+text.Some(d.Missing))
	}
	if len(strays) > 0 {
		wrong = append(wrong, text.Are("replica", len(strays))+" marked as stray. These may be the only replicas that have the records: "+text.Some(strays))
	}
	return wrong
}
