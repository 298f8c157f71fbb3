package recovery

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/forecast/disks"
	"github.com/kraftctl/kraftctl/forecast/impact"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// replayed is the state at the end of a log: what a node that starts from the seed loads.
type replayed struct {
	state *image.Image
	open  int64 // the offset at which a transaction begins that does not end, -1 for none
	// left are the brokers that were the last to leave the in-sync replicas of a partition because they were being stopped.
	left        map[partitionKey]int32
	stopping    []int32 // the brokers that are being stopped
	undecodable int     // counts records that cannot be read, although the batch checks out
}

type partitionKey struct {
	topic metadata.UUID
	id    int32
}

// replay applies the records of a log: those of its newest snapshot, and what follows.
func replay(log *metalog.Log) (*replayed, error) {
	out := &replayed{open: -1, left: map[partitionKey]int32{}}
	b := image.NewBuilder(image.Options{})
	for s, err := range log.Replay(metalog.Span{From: metalog.End, To: metalog.End, AsKafka: true, LeaveEncoded: b.Repeated}) {
		if err != nil {
			d, ok := errors.AsType[*metalog.Damage](err)
			if !ok {
				return nil, err
			}
			if d.Kind == metalog.Undecodable {
				out.undecodable++
			}
			continue
		}
		if change, ok := s.Record.Record.(*metadata.PartitionChangeRecord); ok && change.Isr != nil && len(out.stopping) > 0 {
			out.watchShutdown(b.Image(), change)
		}
		b.Step(s)
		switch s.Record.Record.(type) {
		case *metadata.RegisterBrokerRecord, *metadata.UnregisterBrokerRecord, *metadata.BrokerRegistrationChangeRecord:
			out.stopping = out.stopping[:0]
			for id, broker := range b.Image().Brokers {
				if broker.InControlledShutdown {
					out.stopping = append(out.stopping, id)
				}
			}
		}
	}
	if at, ok := b.InTransaction(); ok {
		out.open = at
	}
	b.Finish()
	out.state = b.Image()
	return out, nil
}

// watchShutdown notes who leaves the in-sync replicas of a partition while it is being stopped.
func (out *replayed) watchShutdown(state *image.Image, change *metadata.PartitionChangeRecord) {
	topic := state.Topics.ByID(change.TopicId)
	if topic == nil {
		return
	}
	part, _ := topic.Partition(change.PartitionId)
	for _, id := range part.ISR {
		if slices.Contains(out.stopping, id) && !slices.Contains(change.Isr, id) {
			out.left[partitionKey{change.TopicId, change.PartitionId}] = id
		}
	}
}

// Replicas is what the seed's metadata says of the replicas that are lost. Without it Kafka believes that all brokers run, fences
// one after the other, and ends with the last one as the only in-sync replica of each partition: if that one returns with an
// empty disk, it becomes the leader, and the replicas that have the data are truncated to nothing.
type Replicas struct {
	// DeadBrokers are the brokers that the seed fences, DeadDirectories the IDs of the lost log directories of other brokers.
	DeadBrokers     []int32  `json:"deadNodeIds"`
	DeadDirectories []string `json:"deadDirectoryIds"`
	// Changed is how many partitions had a lost replica in sync, and have only surviving ones in the seed.
	Changed int `json:"changedPartitionCount"`
	// Stopped are the partitions whose last surviving in-sync replica left because its broker was being stopped when the others were
	// gone. It leads.
	Stopped []string `json:"stoppedPartitions"`
	// Stale are the partitions of which only lost replicas were in sync, and others survive.
	Stale []StalePartition `json:"stalePartitions"`
	Lost  []string         `json:"lostPartitions"` // the partitions without a surviving replica
	// Unclean are the topics and brokers for which the seed forbids unclean elections, as kafka-configs.sh takes them.
	Unclean []string `json:"uncleanElections,omitempty"`
}

// StalePartition is a partition whose surviving replicas were not in sync.
type StalePartition struct {
	Partition string             `json:"topicPartition"`
	InSync    []int32            `json:"isr"`
	Surviving []int32            `json:"survivingNodeIds"`
	Ends      []disks.ReplicaEnd `json:"replicaEnds"` // the survivors whose logs were passed, most up to date first
	Leader    int32              `json:"leader"`      // the surviving replica that the seed makes the leader, -1 for none
}

// elrFeature is the feature with which Kafka keeps eligible leader replicas (KIP-966).
const elrFeature = "eligible.leader.replicas.version"

// lost reports whether a replica of a partition is in a lost log directory, or on a dead broker and not in a directory that is left of it.
func (p *planner) lost(part *image.Partition, broker int32) bool {
	if i := slices.Index(part.Replicas, broker); i >= 0 && i < len(part.Directories) {
		switch dir := part.Directories[i]; {
		case slices.Contains(p.opts.DeadDirectories, dir):
			return true
		case p.kept[dir]:
			return false
		}
	}
	return slices.Contains(p.opts.Dead, broker)
}

// fencing returns the records that an active controller writes when it fences the dead brokers and hears of the lost directories.
func (p *planner) fencing() (values [][]byte) {
	out := &p.plan.Replicas
	*out = Replicas{DeadBrokers: []int32{}, DeadDirectories: []string{}, Stopped: []string{}, Stale: []StalePartition{}, Lost: []string{}}
	p.restarts = map[int32]bool{}
	for id := range p.state.Brokers {
		p.restarts[id] = !p.apart() && slices.Contains(p.roles(id), roleController)
	}
	for topic, part := range p.state.Topics.All() {
		if r := p.change(topic, &part); r != nil {
			values = append(values, framed(r, r.EligibleLeaderReplicas != nil || r.LastKnownElr != nil))
		}
	}
	for _, id := range sortedKeys(p.state.Brokers) {
		if r := p.registration(p.state.Brokers[id]); r != nil {
			values = append(values, framed(r, len(r.LogDirs) > 0))
		}
	}
	if len(values) > 0 {
		values = append(values, p.forbidUnclean()...)
	}
	return values
}

// framed returns a record in the oldest version that has all its fields: 0, or 2 for those that came later.
func framed(r metadata.Record, later bool) []byte {
	if later {
		return metadata.AppendFramed(nil, r, 2)
	}
	return metadata.AppendFramed(nil, r, 0)
}

// forbidUnclean returns the records that forbid unclean elections where they are allowed. Otherwise a replica on an empty disk leads if its broker is
// back before those that have the records.
func (p *planner) forbidUnclean() (values [][]byte) {
	resources := slices.SortedFunc(maps.Keys(p.state.Configs), func(a, b image.Resource) int { return cmp.Or(cmp.Compare(a.Type, b.Type), cmp.Compare(a.Name, b.Name)) })
	for _, r := range resources {
		if !strings.EqualFold(p.state.Configs[r][impact.Unclean], "true") {
			continue
		}
		record := &metadata.ConfigRecord{ResourceType: r.Type, ResourceName: r.Name, Name: impact.Unclean, Value: metadata.Str("false")}
		values = append(values, metadata.AppendFramed(nil, record, 0))
		entity := "--topic " + text.ShellQuote(r.Name)
		if r.Type == image.BrokerConfig {
			entity = "--broker " + r.Name
		}
		if r.Name == "" {
			entity = "--broker-defaults"
		}
		p.plan.Replicas.Unclean = append(p.plan.Replicas.Unclean, entity)
	}
	return values
}

// change returns the record that takes the lost replicas of a partition out of sync; nil when none is.
func (p *planner) change(topic *image.Topic, part *image.Partition) *metadata.PartitionChangeRecord {
	lost := func(id int32) bool { return p.lost(part, id) }
	if !p.restarts[part.Leader] && !slices.ContainsFunc(part.Replicas, lost) {
		return nil
	}
	now := *part
	for _, list := range []*[]int32{&now.ISR, &now.ELR, &now.LastKnownELR} {
		*list = slices.DeleteFunc(append([]int32{}, *list...), lost)
	}
	if len(now.Candidates()) < len(part.Candidates()) || p.lost(part, part.Leader) {
		p.plan.Replicas.Changed++
	} else if !p.restarts[part.Leader] {
		return nil
	}
	r := metadata.NewPartitionChangeRecord()
	r.TopicId, r.PartitionId = topic.ID, part.ID
	if len(now.InSync()) == 0 && p.replace(topic, part, &now) {
		r.LeaderRecoveryState = image.Recovering
	}
	p.elect(&now)
	r.Leader, r.Isr = now.Leader, now.ISR
	if p.hasELR() || len(part.ELR)+len(part.LastKnownELR) > 0 {
		r.EligibleLeaderReplicas, r.LastKnownElr = now.ELR, now.LastKnownELR
	}
	return r
}

func (p *planner) hasELR() bool { return p.state.Features[elrFeature] > 0 }

// replace finds who is in sync from now on, where only lost replicas were, and reports whether that one may lack records.
func (p *planner) replace(topic *image.Topic, part, now *image.Partition) (stale bool) {
	out, name := &p.plan.Replicas, fmt.Sprintf("%s-%d", topic.Name, part.ID)
	left := slices.DeleteFunc(slices.Clone(part.Replicas), func(id int32) bool { return p.lost(part, id) })
	// The last one in sync, but for the dead, may have left only because its broker was being stopped. That was not finished: those who had to
	// confirm it were gone.
	if id, ok := p.left[partitionKey{topic.ID, part.ID}]; ok && p.unfenced(id) && p.state.Brokers[id].InControlledShutdown && !p.lost(part, id) {
		now.ISR = []int32{id}
		out.Stopped = append(out.Stopped, name)
	} else if len(left) == 0 { // whoever returns first starts again; there is nothing that it could truncate
		if now.ISR = part.InSync(); p.hasELR() { // all of them would have to return
			now.ISR = now.ISR[:min(1, len(now.ISR))]
		}
		out.Lost = append(out.Lost, name)
	} else {
		one := p.stale(name, part, left)
		if stale = one.Leader >= 0; stale {
			now.ISR = []int32{one.Leader}
		}
		out.Stale = append(out.Stale, one)
	}
	return stale
}

// elect lets a replica in sync lead whose broker runs, as Kafka does: an eligible one is the only one in sync then. If none runs, all wait, and with
// eligible replicas the last leader leads should all have been killed.
func (p *planner) elect(now *image.Partition) {
	before, inSync, running := now.Leader, now.InSync(), *now
	running.ISR = slices.DeleteFunc(slices.Clone(now.ISR), func(id int32) bool { return p.restarts[id] || p.lost(now, id) })
	now.Leader = running.Elect(p.runs)
	switch {
	case now.Leader >= 0:
		now.LastKnownELR = []int32{}
		if !slices.Contains(now.ISR, now.Leader) {
			now.ISR, now.ELR = []int32{now.Leader}, slices.DeleteFunc(inSync, func(id int32) bool { return id == now.Leader })
		}
	case p.hasELR() && len(inSync) > 0:
		if now.ISR, now.ELR, now.LastKnownELR = []int32{}, inSync, inSync[:1]; slices.Contains(inSync, before) {
			now.LastKnownELR = []int32{before}
		}
	}
}

// unfenced reports whether the metadata takes a broker for running.
func (p *planner) unfenced(broker int32) bool {
	b := p.state.Brokers[broker]
	return b != nil && !b.Fenced
}

// runs reports whether a broker keeps running during the recovery, as far as the metadata knows.
func (p *planner) runs(broker int32) bool { return p.unfenced(broker) && !p.restarts[broker] }

// stale returns a partition whose surviving replicas were not in sync. If a loss is accepted, the one that goes furthest leads, as far as
// that is known.
func (p *planner) stale(name string, part *image.Partition, left []int32) StalePartition {
	s := StalePartition{Partition: name, InSync: part.InSync(), Surviving: left, Leader: image.NoLeader}
	s.Ends = disks.RankReplicas(p.opts.Brokers, name, left)
	switch {
	case !p.opts.AcceptLoss:
	case len(left) == 1:
		s.Leader = left[0]
	case len(s.Ends) == len(left):
		s.Leader = s.Ends[0].Broker
	}
	return s
}

// registration returns the record that fences a broker that does not run, or takes away its lost log directories; nil when there is nothing to change.
func (p *planner) registration(b *image.Broker) *metadata.BrokerRegistrationChangeRecord {
	r, out := metadata.NewBrokerRegistrationChangeRecord(), &p.plan.Replicas
	r.BrokerId, r.BrokerEpoch = b.ID, b.Epoch
	dead := slices.Contains(p.opts.Dead, b.ID)
	if !b.Fenced && (dead || p.restarts[b.ID]) {
		r.Fenced = 1
	}
	if dead {
		out.DeadBrokers = append(out.DeadBrokers, b.ID)
	} else {
		for _, dir := range b.Directories {
			if slices.Contains(p.opts.DeadDirectories, dir) {
				out.DeadDirectories = append(out.DeadDirectories, dir.String())
			} else {
				r.LogDirs = append(r.LogDirs, dir)
			}
		}
	}
	if len(r.LogDirs) == len(b.Directories) {
		r.LogDirs = nil
	}
	if r.Fenced == 0 && len(r.LogDirs) == 0 {
		return nil
	}
	return r
}

// checkBrokers compares the partitions on brokers' disks with the recovered state, and finds the log directories that are left of dead brokers.
func (p *planner) checkBrokers() error {
	p.kept = map[metadata.UUID]bool{}
	for _, dir := range p.opts.Brokers {
		check, err := disks.Compare(dir, p.state)
		if err != nil {
			return err
		}
		p.plan.Brokers = append(p.plan.Brokers, check)
		if id, err := clusterid.Parse(check.DirectoryID); err == nil && slices.Contains(p.opts.Dead, check.NodeID) && p.ownerOf(id) == check.NodeID {
			p.kept[id] = true
		}
	}
	return nil
}

// chooseStale refuses to make a replica the leader while another survivor may go further.
func (p *planner) chooseStale() error {
	for _, one := range p.plan.Replicas.Stale {
		if one.Leader < 0 && p.opts.AcceptLoss {
			return refuse("pass the log directories of these brokers (or copies of the directories that contain the "+
				"partition) with --broker-dir, or remove --accept-data-loss to leave the partition offline and "+
				"unchanged",
				"cannot determine which surviving replica of %s has the most recent records (brokers %s)",
				one.Partition, text.IDList(one.Surviving))
		}
	}
	return nil
}
