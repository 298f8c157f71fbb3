package forecast

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"path/filepath"
	"slices"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/forecast/disks"
	"github.com/kraftctl/kraftctl/forecast/preflight"
	"github.com/kraftctl/kraftctl/inspect/verify"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

func (n *node) metadataLog() (err error) {
	if n.MetadataLogDir == "" || n.fate != Starts {
		return nil
	}
	fsys, inner := fsx.Dir(n.Disk, n.MetadataLogDir), metalog.PartitionDir
	if _, err := fs.Stat(fsys, inner); err != nil {
		inner = "."
	}
	if n.log, err = metalog.OpenLog(fsys, inner, path.Join(filepath.ToSlash(n.MetadataLogDir), inner)); err != nil {
		return err
	}
	if n.logEnd, err = n.log.End(); err != nil {
		return err
	}
	whole := true
	if q, err := n.log.Quorum(); err == nil {
		n.quorum = &q
	} else {
		whole = errors.Is(err, fs.ErrNotExist)
	}
	if n.situation.Quick && whole {
		if n.state, err = image.Load(n.log, image.End, func(*metalog.Damage) { whole = false }); err == nil && whole {
			return nil
		}
	}
	return n.verify()
}

func (n *node) verify() error {
	verified := verify.Log(n.log)
	started, err := verify.Forecast(n.log, verified.Files)
	if err != nil {
		return err
	}
	n.state, n.logEnd.Offset = started.State, started.End
	report, err := preflight.Check(n.log, preflight.Options{Release: n.situation.Release, Config: n.Verdict, Verified: verified})
	if err != nil {
		return err
	}
	for _, f := range report.Findings {
		if f.Effect == preflight.Stops || f.Effect == preflight.Breaks && started.Stops != "" {
			one := f.WithLocation()
			one.Severity = finding.Error
			n.ends(one, cmp.Or(f.Log...))
		}
	}
	return nil
}

// erased finds brokers that do not start because their disks are empty, and that delete the last copies when somebody formats these.
func (s *situation) erased() {
	for _, n := range s.nodes {
		if !n.IsBroker() || !n.unformatted {
			continue
		}
		if e := disks.Erases(n.NodeID, disks.Open(n.Disk, n.LogDirs...), true, s.state); e != nil {
			f := disks.LastReplica.At(finding.Place{File: n.LogDirs[0]}, "starting broker %d on an empty disk can permanently delete topic records", n.NodeID)
			f = f.WithEvidence(e.String())
			f.Fix = fmt.Sprintf("Do not format the disk or start broker %d yet. To keep the records, %s", n.NodeID, e.Fix)
			s.find(f)
		}
	}
}

// Untiered finds brokers that serve topics with tiered storage without it.
func Untiered(brokers []Start, state *image.Image) []finding.Finding {
	s := newSituation(Facts{Nodes: brokers, Running: state})
	s.untiered()
	return s.findings
}

func (s *situation) untiered() {
	const topicKey, key = "remote.storage.enable", "remote.log.storage.system.enable"
	var topics []string
	for resource, values := range s.state.Configs {
		if resource.Type == image.TopicConfig && values[topicKey] == "true" {
			topics = append(topics, resource.Name)
		}
	}
	slices.Sort(topics)
	for _, n := range s.nodes {
		if len(topics) > 0 && n.IsBroker() && n.runs() && !n.Bool(key) {
			f := tieringOff.At(n.Place(key, "process.roles"), "%s is not true on %s, but tiered storage is enabled for %s", key, n.Title(), text.Count(len(topics), "topic"))
			f = f.WithEvidence("topics: " + text.Some(topics))
			f.Key = key
			s.find(f)
		}
	}
}

// strays finds the replicas that brokers put aside, because the metadata has no such topic, or has the replica elsewhere
// (kafka.log.LogManager.isStrayKraftReplica).
func (s *situation) strays() {
	for _, n := range s.nodes {
		var aside, unnamed []string
		for name, r := range n.replicas {
			if topic := s.state.Topics.ByID(r.TopicID); topic != nil {
				if p, _ := topic.Partition(r.Number); slices.Contains(p.Replicas, n.NodeID) {
					continue
				}
			}
			delete(n.replicas, name)
			if n.without(r) {
				continue
			}
			aside = append(aside, name)
			if r.TopicID == clusterid.Zero && s.state.Topics.ByName(r.Topic) != nil {
				unnamed = append(unnamed, n.topicIDAgain(filepath.Join(r.dir, name, "partition.metadata"), r.Topic))
			}
		}
		if slices.Sort(aside); len(aside) > 0 {
			f := strayReplica.At(finding.Place{File: n.File}, "%s will mark %s as stray", n.Title(), text.Count(len(aside), "replica"))
			f = f.WithEvidence("not assigned to this broker in the cluster metadata: " + text.Some(aside))
			if slices.Sort(unnamed); len(unnamed) == len(aside) {
				f.Fix = "The replica's partition.metadata file is missing. " + unnamed[0]
				if len(unnamed) > 1 {
					f.Fix = "The partition.metadata files are missing, so repeat this step for each partition. " + unnamed[0]
				}
			}
			s.find(f)
		}
	}
}

// foreign finds what brokers do with the replicas that they keep, if these come from another time or place.
func (s *situation) foreign() {
	for _, n := range s.nodes {
		names := slices.Sorted(maps.Keys(n.replicas))
		for _, dir := range disks.Open(n.Disk, n.LogDirs...) {
			var here []metalog.Partition
			var ahead []string
			for _, name := range names {
				r := n.replicas[name]
				if filepath.ToSlash(r.dir) != dir.Name {
					continue
				}
				here = append(here, r.Partition)
				if s.Partial && s.Running == nil {
					continue // the node's own copy of the metadata may be behind
				}
				p, _ := s.state.Topics.ByID(r.TopicID).Partition(r.Number) // strays has left no others
				if epoch := disks.LastEpoch(dir.FS, name); epoch > p.LeaderEpoch {
					ahead = append(ahead, fmt.Sprintf("%s (epoch %d on disk, epoch %d in the metadata)", name, epoch, p.LeaderEpoch))
				}
			}
			if f := disks.Expiring(dir, here, s.state); f != nil {
				s.find(*f)
			}
			if len(ahead) > 0 {
				f := disks.EpochAhead.At(finding.Place{File: dir.Name}, "%s has topic records with a newer leader epoch than the cluster metadata", n.Title())
				s.find(f.WithEvidence(text.Some(ahead)))
			}
		}
	}
}

// without reports whether a replica has no record, as one whose broker was killed just after it had been made: nothing is lost with it.
func (n *node) without(r replica) bool {
	log, err := metalog.OpenLog(fsx.Dir(n.Disk, r.dir), r.Name, path.Join(r.dir, r.Name))
	if err != nil {
		return false
	}
	logEnd, err := log.End()
	return err == nil && logEnd.Epoch < 0 && len(log.Segments) <= 1
}

// records finds the partitions whose leader will lack committed records: the other replicas delete them.
func (s *situation) records() {
	starting := map[int32]*node{}
	for _, n := range s.nodes {
		if n.IsBroker() && n.fate == Starts {
			starting[n.NodeID] = n
		}
	}
	up := func(id int32) bool { // it runs already, and has the disks that the metadata knows
		b := s.state.Brokers[id]
		return s.Running != nil && starting[id] == nil && b != nil && !b.Fenced
	}
	lost, atRisk := map[int32][]string{}, map[int32][]string{}
	for topic, p := range s.state.Topics.All() {
		candidates := p.Candidates()
		if !slices.ContainsFunc(candidates, func(id int32) bool { return starting[id] != nil }) || slices.ContainsFunc(candidates, up) {
			continue
		}
		name := fmt.Sprintf("%s-%d", topic.Name, p.ID)
		others := slices.ContainsFunc(candidates, func(id int32) bool { return starting[id] == nil })
		for _, id := range candidates {
			switch n := starting[id]; {
			case n == nil || !s.lacks(n, name, p.Replicas):
			case s.Partial && others:
				atRisk[id] = append(atRisk[id], name)
			default:
				lost[id] = append(lost[id], name)
			}
		}
	}
	for _, n := range s.nodes {
		if names := lost[n.NodeID]; starting[n.NodeID] == n && len(names) > 0 {
			f := disks.LastReplica.At(finding.Place{File: n.File}, "%s is missing committed topic records but could be elected leader of %s", n.Title(), text.Count(len(names), "partition"))
			f = f.WithEvidence("partitions: " + text.Some(names))
			e := disks.Without(n.NodeID, s.Running == nil, s.state, func(_ *image.Partition, name string) bool { return !slices.Contains(names, name) })
			if e != nil {
				f.Fix = fmt.Sprintf("Do not start %s yet. To keep the records, %s", n.Title(), e.Fix)
			} else {
				f.Why = "No other broker has a replica, so Kafka will continue without the missing records."
				f.Fix = fmt.Sprintf("Before you start %s, look for its missing topic records on another disk, in a "+
					"*-stray directory or in a backup. If you cannot find the records, starting the broker causes "+
					"no further loss.", n.Title())
			}
			s.find(f)
		}
		if names := atRisk[n.NodeID]; starting[n.NodeID] == n && len(names) > 0 {
			f := disks.LastReplica.At(finding.Place{File: n.File}, "%s is missing the records of %s and will become leader if it starts first",
				n.Title(), text.Count(len(names), "partition"))
			f = f.WithEvidence("partitions: " + text.Some(names))
			f.Severity, f.Fix = finding.Warning, "Start the other brokers before "+n.Title()+"."
			s.find(f)
		}
	}
}

// lacks reports whether a broker's log of a partition ends before the records that some broker knew to be committed.
func (s *situation) lacks(n *node, partition string, replicas []int32) bool {
	own, here := n.replicas[partition]
	if !here { // Kafka may not have made the directory yet, when nothing speaks for another disk
		return len(n.offline) == 0 && !(s.Partial && n.keepsDisks())
	}
	committed := own.highWatermark
	for _, other := range s.nodes {
		if slices.Contains(replicas, other.NodeID) {
			committed = max(committed, other.replicas[partition].highWatermark)
		}
	}
	if own.recovery >= committed {
		return false
	}
	log, err := metalog.OpenLog(fsx.Dir(n.Disk, own.dir), partition, path.Join(own.dir, partition))
	if err == nil {
		var logEnd metalog.OffsetAndEpoch
		if logEnd, err = log.End(); err == nil {
			return logEnd.Offset < committed
		}
	}
	s.skip(path.Join(own.dir, partition), err.Error())
	return false
}

// keepsDisks reports whether a broker has all the log directories that it has registered.
func (n *node) keepsDisks() bool {
	b := n.situation.state.Brokers[n.NodeID]
	if b != nil && len(b.Directories) == 0 { // up to 3.6 they have no IDs
		return len(n.replicas) > 0
	}
	return b != nil && !slices.ContainsFunc(b.Directories, func(id metadata.UUID) bool { return n.directories[id] == "" })
}

var (
	tieringOff = finding.Register(finding.Rule{
		Slug: "tiered-storage-off", Severity: finding.Error,
		What: "Tiered storage is disabled on a broker, but some topics have remote.storage.enable=true.",
		Why: "If the broker becomes a partition's leader, the log start offset moves to its oldest local record. " +
			"Other brokers then delete the older data from remote storage.",
		Fix: "Stop the broker if it is running. Set remote.log.storage.system.enable=true and copy the other " +
			"remote.log.* settings from the other brokers.",
	})
	strayReplica = finding.Register(finding.Rule{
		Slug: "replica-put-aside", Severity: finding.Error,
		What: "A broker's log directory contains a replica that the cluster metadata does not assign to the " +
			"broker, or whose topic does not exist.",
		Why: "At startup, the broker renames the replica's directory to *-stray. If no other replica has the " +
			"records, the partition starts empty.",
		Fix: "Do not start the broker until you know the cause. Run 'kraftctl inspect disks' to compare the topic " +
			"IDs. Before you rename a *-stray directory back, read docs/runbooks/stray-replicas.md.",
	})
)
