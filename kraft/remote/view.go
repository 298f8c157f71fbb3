package remote

import (
	"context"
	"errors"
	"io/fs"
	"math"
	"path"
	"sort"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/source"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/record"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
)

// View is what the leader of a running cluster has of the metadata, as the log directory of a node: a file system that package metalog reads
// like one on disk. Files are fetched when they are opened, and kept in spools until the view is closed. Only what is committed is
// there. The log grows whenever its directory is listed again.
//
//	meta.properties                     of the leader; the cluster ID is empty where the cluster does not say it
//	__cluster_metadata-0/
//	  quorum-state                      the leader and its epoch
//	  S-….checkpoint  E-….checkpoint    the snapshot that the log goes on from, and the newest one
//	  S.log                             the log up to the newest snapshot
//	  E.log                             the log after it
type View struct {
	Name string // how messages call it: the address of the leader

	leader leader
	now    time.Time
	files  map[string]source.Content
	tree   fs.FS
	first  point // where the log begins, as far as the leader has it
	// listed is how often the log's directory was read, and lost how often in a row something was gone before it was fetched.
	// expired means that something is gone since the files were listed.
	listed, lost int
	expired      bool
	spools       []*source.Spool
}

// OpenView looks at the metadata of a running cluster. Its files get the time now. Closing the view closes the cluster.
func OpenView(c *Cluster, now time.Time) (*View, error) {
	v := &View{leader: leader{cluster: c}, now: now}
	return v, v.list()
}

// Follow lets the view wait six times as long for a new leader from now on: whoever follows a log wants to see it go on.
func (v *View) Follow() { v.leader.followed = true }

// Close closes the connections and removes what was fetched.
func (v *View) Close() error {
	err := v.leader.cluster.Close()
	for _, f := range v.spools {
		err = errors.Join(err, f.Close())
	}
	return err
}

// Open opens a file, and fetches it.
func (v *View) Open(name string) (fs.File, error) { return v.tree.Open(name) }

// Stat describes a file and does not fetch it.
func (v *View) Stat(name string) (fs.FileInfo, error) { return fs.Stat(v.tree, name) }

// ReadDir lists a directory.
func (v *View) ReadDir(name string) ([]fs.DirEntry, error) {
	if name == metalog.PartitionDir {
		v.listed++
		if v.expired {
			if err := v.list(); err != nil {
				return nil, err
			}
		}
	}
	return fs.ReadDir(v.tree, name)
}

func (v *View) list() error {
	answer, err := v.leader.fetch(point{}, little)
	if err != nil {
		return err
	}
	v.Name, v.expired, v.first = v.leader.server, false, point{}
	v.files = v.identity()
	newest := point{answer.SnapshotID.EndOffset, answer.SnapshotID.Epoch}
	switch start := answer.LogStartOffset; {
	case newest.offset < 0:
		err = v.beginning(answer, math.MaxInt64)
	case start == 0:
		// Offset 0 is answered with the snapshot. A first batch that only says who led first is out of reach.
		v.first = point{1, current}
		if answer, err = v.leader.fetch(v.first, little); err == nil {
			err = v.beginning(answer, newest.offset)
		}
	case start < newest.offset:
		v.first, err = v.oldest(start)
		v.addFrom(v.first, newest.offset)
	default:
		v.first = newest
	}
	if err != nil {
		return err
	}
	if newest.offset >= 0 {
		v.addFrom(newest, math.MaxInt64)
	}
	v.tree = source.Files(v.files)
	return nil
}

// add lists a file that more fetches when it is opened.
func (v *View) add(name string, more func(*fetched) (bool, error)) *fetched {
	f := &fetched{Spool: source.NewSpool(""), view: v, more: more}
	v.spools = append(v.spools, f.Spool)
	v.files[path.Join(metalog.PartitionDir, name)] = source.Content{R: f, Grow: f.grow, Modified: v.now}
	return f
}

// addFrom lists the snapshot that ends at a point, and the log from there to an offset.
func (v *View) addFrom(at point, end int64) {
	v.add(metalog.SnapshotName(at.offset, at.epoch), at.snapshot)
	v.add(metalog.SegmentName(at.offset), (&part{next: at, end: end}).more)
}

// beginning adds the part of the log that begins with an answer. That is kept at once: as soon as there is a snapshot, it is out of reach.
func (v *View) beginning(answer *kmsg.FetchResponseTopicPartition, end int64) error {
	p := &part{end: end}
	if first, err := record.ParseHeader(answer.RecordBatches); err == nil {
		p.next.offset = first.BaseOffset
	}
	return v.add(metalog.SegmentName(p.next.offset), p.more).append(p.take(answer))
}

// oldest returns the snapshot that ends where the log starts. A leader that is asked for an offset after the end answers with its newest
// snapshot if the epoch before that offset is older than the one of its oldest snapshot, and else with no snapshot.
func (v *View) oldest(start int64) (point, error) {
	var failed error
	epoch := sort.Search(int(v.leader.epoch), func(epoch int) bool {
		p, err := v.leader.fetch(point{beyond, int32(epoch)}, little) //nolint:gosec // it is less than an epoch
		if err != nil {
			failed = err
			return true
		}
		return p.SnapshotID.EndOffset < 0
	})
	return point{start, int32(epoch)}, failed //nolint:gosec // the same
}

// identity is meta.properties and quorum-state of the leader. Before 3.7 a controller does not say the cluster's ID, and whoever may read the
// log may be refused the rest: it is left out then.
func (v *View) identity() map[string]source.Content {
	props := metaprops.Properties{Version: 1, NodeID: v.leader.id}
	quorum := metalog.Quorum{LeaderID: v.leader.id, LeaderEpoch: v.leader.epoch, VotedID: -1}
	if cluster, err := v.leader.cluster.DescribeCluster(context.Background(), v.leader.server); err == nil {
		props.ClusterID = cluster.ClusterID
	}
	if described, err := v.leader.cluster.DescribeQuorum(context.Background(), v.leader.server); err == nil {
		for _, voter := range described.Topics[0].Partitions[0].CurrentVoters {
			quorum.Voters = append(quorum.Voters, voter.ReplicaID)
			if id := clusterid.ID(voter.ReplicaDirectoryID); voter.ReplicaID == v.leader.id && id != (clusterid.ID{}) {
				props.DirectoryID, quorum.DataVersion = &id, 1
			}
		}
	}
	files := map[string]source.Content{}
	for name, data := range map[string][]byte{
		metaprops.Name: props.Marshal(release.Newest(), v.now),
		path.Join(metalog.PartitionDir, "quorum-state"): quorum.Marshal(),
	} {
		files[name] = source.Bytes(data, v.now)
	}
	return files
}
