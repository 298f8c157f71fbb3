package recovery

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/quorum"
	"github.com/kraftctl/kraftctl/kraft/record"
	"github.com/kraftctl/kraftctl/metaprops"
)

// Machine is what the machine of a node shows.
type Machine struct {
	Node        *config.Node // the node by its configuration
	FS          fsx.FS       // the file system, with the rights of the node's user
	Disk        Disk         // what its log directories are
	DirectoryID string       // that of the directory of the metadata log; "" when it has none
	Runs        bool         // a process holds one of them
	Bare        bool         // nothing is in any of them
}

// Disk is how far the disks of a node have come.
type Disk string

const (
	Blank       Disk = "blank"       // nothing of a node is in the directory of its metadata log
	Unformatted Disk = "unformatted" // that directory has a metadata log, and no meta.properties that can be read
	Unfinished  Disk = "unfinished"  // the metadata log is being replaced, and the node does not start
	Empty       Disk = "empty"       // there is no metadata log
	Before      Disk = "before"      // the metadata log is that of before the recovery
	Recovered   Disk = "recovered"   // the metadata log goes on from the seed, or becomes a copy of one that does
)

// Look finds out how far the machine of a node has come. It is refused when its disks are those of another node or cluster.
func (p *Plan) Look(node *config.Node, fsys fsx.FS) (*Machine, error) {
	m, dirs := &Machine{Node: node, FS: fsys}, node.Directories()
	for _, dir := range dirs {
		lock, err := fsys.LockNode(dir)
		switch _, held := errors.AsType[*fsx.HeldError](err); {
		case held:
			m.Runs = true
		case err == nil:
			_ = lock.Close() // it was only asked for
		case !errors.Is(err, fs.ErrNotExist):
			return nil, stage.Failed("look at", err)
		}
	}
	if _, err := fsys.Lstat(metaprops.FileIn(node.MetadataLogDir) + metaprops.Held); err == nil {
		m.Disk = Unfinished
		return m, nil
	}
	ensemble := metaprops.Load(fsys, dirs)
	for dir, conflict := range ensemble.Conflicts(p.ClusterID, node.NodeID) {
		return nil, refuse("mount the disks that belong to "+node.File+", or pass the correct configuration file with -c",
			"log directory %s %s", dir, conflict)
	}
	for _, dir := range dirs {
		if _, err := fsys.Lstat(fsx.Join(dir, metalog.PartitionDir)); err == nil && dir != node.MetadataLogDir {
			return nil, refuse("set metadata.log.dir="+dir,
				"the metadata log of node %d is in directory %q, but %s expects it in directory %q",
				node.NodeID, dir, node.File, node.MetadataLogDir)
		}
	}
	own := ensemble[slices.Index(dirs, node.MetadataLogDir)]
	m.DirectoryID = own.Properties.Directory()
	formatted := own.State == metaprops.Formatted
	log, err := metalog.OpenLog(fsx.Dir(fsys, node.MetadataLogDir), metalog.PartitionDir, path.Join(filepath.ToSlash(node.MetadataLogDir), metalog.PartitionDir))
	switch none := errors.Is(err, fs.ErrNotExist); {
	case none && formatted:
		m.Disk = Empty
	case none:
		m.Disk, m.Bare = Blank, !slices.ContainsFunc(dirs, m.holds)
	case err != nil:
		return nil, err
	case !formatted:
		m.Disk = Unformatted
	default:
		if m.Disk, err = p.reached(node, log); err != nil {
			return nil, err
		}
	}
	return m, nil
}

func (p *Plan) reached(node *config.Node, log *metalog.Log) (Disk, error) {
	logEnd, err := log.End()
	if err != nil || logEnd.Offset == 0 {
		return Empty, err
	}
	if node.NodeID != p.Seed.NodeID {
		if q, err := log.Quorum(); err == nil {
			logEnd.Epoch = max(logEnd.Epoch, q.LeaderEpoch) // a node that has begun to follow copies the old records first
		}
	}
	if logEnd.Epoch < p.Seed.Epoch {
		return Before, nil
	}
	if node.NodeID == p.Seed.NodeID {
		switch own, err := p.goesOn(log); {
		case err != nil:
			return "", err
		case !own && logEnd.Epoch > p.Seed.Epoch:
			return "", refuse("create a new recovery plan, and include this node's log directory in the arguments of "+
				"'kraftctl recover'",
				"node %d was already the leader after a different recovery, and %s contains that recovery's log",
				node.NodeID, node.MetadataLogDir)
		case !own:
			return Before, nil
		}
	}
	return Recovered, nil
}

// holds reports whether anything is in a directory but the lost+found of a mount point.
func (m *Machine) holds(dir string) bool {
	entries, err := m.FS.ReadDir(dir)
	return err == nil && slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return e.Name() != "lost+found" })
}

// Kept returns where the metadata log is kept that a node had before the recovery.
func (p *Plan) Kept(m *Machine) string { return filepath.Join(m.Node.MetadataLogDir, p.swap(m).Before) }

// Place puts the seed, which lies in a directory, in the place of the node's metadata log: wholly or not at all.
func (p *Plan) Place(ctx context.Context, m *Machine, seed string) error {
	var log, all, properties []stage.File
	for _, f := range p.Files {
		if len(f.SHA256) != 2*sha256.Size {
			return fmt.Errorf("the recovery plan is corrupt: %s has the invalid SHA-256 checksum %q", f.Path, f.SHA256)
		}
		file := f
		file.Mode, file.Open = stage.Secret, func() (io.ReadCloser, error) { return fsx.OS{}.Open(filepath.Join(seed, filepath.FromSlash(f.Path))) }
		all = append(all, file)
		if name, ok := strings.CutPrefix(f.Path, metadataFolder); ok {
			file.Path = name
			log = append(log, file)
		} else if f.Path == metaprops.Name {
			properties = append(properties, file)
		}
	}
	switch m.Disk {
	case Blank:
		return stage.Make(ctx, m.FS, stage.Work{Dir: m.Node.MetadataLogDir, Files: all})
	case Unformatted:
		if err := stage.Make(ctx, m.FS, stage.Work{Dir: m.Node.MetadataLogDir, Files: properties}); err != nil {
			return err
		}
	}
	swap := p.swap(m)
	swap.Files = log
	return swap.Run(ctx, m.FS)
}

// PutAside gives the metadata log of a node the name under which it is kept. The node then copies the log of the leader.
func (p *Plan) PutAside(m *Machine) error { return p.swap(m).PutAside(m.FS) }

// swap has names that Kafka ignores: it takes both for replicas that are out of use, and skips those of the metadata log
// (kafka.log.LogManager.loadLogs; seen on 3.6.2 to 4.4.0).
func (p *Plan) swap(m *Machine) *stage.Swap {
	return &stage.Swap{
		Dir: m.Node.MetadataLogDir, Name: metalog.PartitionDir, Guard: metaprops.Name, Held: metaprops.Name + metaprops.Held,
		Next: fmt.Sprintf("%s.%.8s-future", metalog.PartitionDir, p.Hash), Before: fmt.Sprintf("%s.%.8s-stray", metalog.PartitionDir, p.Hash),
	}
}

// Cluster is the running cluster as its leader sees it.
type Cluster struct {
	*quorum.Status
	State *image.Image
	Since time.Duration // how long the leader has led, by its own clock; a day when its log does not say
}

// See reads the log of a leader, and compares it with the plan. A leader whose log does not go on from the seed is refused: it leads another
// history, and whoever follows it deletes this one.
func (p *Plan) See(status *quorum.Status, log *metalog.Log) (*Cluster, error) {
	if status.ClusterID != "" && status.ClusterID != p.ClusterID {
		return nil, refuse("pass the configuration file of a node in the recovered cluster with -c",
			"the running controllers belong to cluster %s, but the recovery plan is for cluster %s",
			status.ClusterID, p.ClusterID)
	}
	state, err := image.Load(log, image.End, nil)
	if err != nil {
		return nil, err
	}
	before, err1 := batchAt(log, p.Loss.Kept-1)
	same, err2 := p.goesOn(log)
	elected, err3 := batchAt(log, state.Leader.Offset)
	if err := errors.Join(err1, err2, err3); err != nil {
		return nil, err
	}
	epoch := max(state.Leader.Epoch, state.Provenance.Epoch) // a snapshot does not say who leads
	if epoch <= p.Seed.Epoch || state.Provenance.Offset < p.Seed.EndOffset || !same {
		if status.LeaderID != p.Seed.NodeID && before != nil && before.LeaderEpoch == p.chosen().LastEpoch {
			return nil, refuse(fmt.Sprintf("abandon this recovery and start node %d with its old metadata log; "+
				"if the recovered log is already installed, first roll it back as described in the recovery runbook",
				p.Seed.NodeID),
				"recovery is no longer needed: the original quorum is running again, with node %d as its leader",
				status.LeaderID)
		}
		if epoch > p.Seed.Epoch {
			return nil, refuse("continue with the plan of the other recovery, or stop all controllers and create a "+
				"new plan from their metadata logs",
				"the quorum leader (node %d) uses the metadata log of a different recovery", status.LeaderID)
		}
		return nil, refuse(fmt.Sprintf("stop node %d and all other controllers immediately, then run this command on "+
			"node %d", status.LeaderID, p.Seed.NodeID),
			"node %d was elected leader without the recovered metadata log (its log ends in epoch %d at offset %d)",
			status.LeaderID, epoch, state.Provenance.Offset)
	}
	c := &Cluster{Status: status, State: state, Since: 24 * time.Hour}
	if elected != nil && status.Now > 0 {
		c.Since = time.Duration(status.Now-elected.MaxTimestamp) * time.Millisecond
	}
	return c, nil
}

// goesOn reports whether a log of the seed's epoch or a later one has the batches that the seed adds to the chosen copy, or begins after them. Two seeds
// of the same copies have the same epoch.
func (p *Plan) goesOn(log *metalog.Log) (bool, error) {
	sum := uint32(0)
	for b, err := range log.Batches(p.Loss.Kept) {
		if err != nil || sum == 0 && b.BaseOffset > p.Loss.Kept {
			return err == nil, err
		}
		if sum = addCRC(sum, &b.Batch); b.NextOffset() >= p.Seed.EndOffset {
			break
		}
	}
	return sum == p.Seed.CRC || sum == 0, nil
}

func addCRC(sum uint32, b *record.Batch) uint32 { return 31*sum + b.CRC }

// batchAt returns the batch with an offset; nil when the log has none.
func batchAt(log *metalog.Log, offset int64) (*metalog.Batch, error) {
	for b, err := range log.Batches(offset) {
		if err != nil || b.BaseOffset > offset {
			return nil, err
		}
		return &b, nil
	}
	return nil, nil
}

func (p *Plan) chosen() RankedCopy {
	for _, c := range p.Copies {
		if c.Name == p.Chosen.Name {
			return c
		}
	}
	return RankedCopy{LastEpoch: -1}
}

func (c *Cluster) votes(id int32) bool { v := c.Voter(id); return v != nil && v.Follows() }

func (c *Cluster) fenced(id int32) bool { b := c.State.Brokers[id]; return b == nil || b.Fenced }

// voted reports whether a node had a vote before the disaster. A controller without one was removed, unless the cluster has been recovered before:
// then it may have had no time to join again.
func (p *Plan) voted(n *Node) bool {
	return slices.Contains(n.Roles, roleController) && (slices.Contains(p.Quorum.Voters, n.ID) || p.Seed.Epoch > epochStep)
}

// back reports whether a node takes its part in the cluster again. A new leader takes some time to notice which brokers do not run, but only those
// that run copy its log.
func (p *Plan) back(c *Cluster, n *Node) bool {
	if p.voted(n) && !c.votes(n.ID) {
		return false
	}
	if !slices.Contains(n.Roles, roleBroker) {
		return true
	}
	restarted := n.Dead || slices.Contains(n.Roles, roleController)
	return !c.fenced(n.ID) && c.Follower(n.ID) != nil && (!restarted || p.registered(c, n.ID))
}

// registered reports whether a broker has registered since the recovery. It serves its partitions when it has read their logs.
func (p *Plan) registered(c *Cluster, broker int32) bool {
	b := c.State.Brokers[broker]
	return b != nil && b.Epoch >= p.Seed.EndOffset
}

const roleBroker, roleController = "broker", "controller"

// compare counts the partitions, and lists those without a leader, and those with fewer in-sync replicas than before the disaster.
func (p *Plan) compare(c *Cluster, t *Turn) {
	for topic, part := range c.State.Topics.All() {
		t.Partitions++
		id := fmt.Sprintf("%s-%d", topic.Name, part.ID)
		if part.Offline() || c.fenced(part.Leader) {
			t.Offline = append(t.Offline, id)
		}
		if before := p.InSync[topic.Name]; int(part.ID) < len(before) && len(part.ISR) < len(before[part.ID]) {
			t.Behind = append(t.Behind, id)
		}
	}
}

// young reports that the leader was elected a moment ago and may be wrong about who runs; "" when it is not. session is broker.session.timeout.ms, after
// which it is right. It is before, if all that it takes for running have registered since. That they copy its log proves less: a broker that was
// restarted does so, too, and is not registered until the leader has fenced its old process.
func (c *Cluster) young(session time.Duration) string {
	left := session - c.Since
	for id, b := range c.State.Brokers {
		if left > 0 && !c.fenced(id) && b.Epoch < c.State.Leader.Offset {
			return fmt.Sprintf("node %d was just elected leader and needs up to %v to detect which brokers are running",
				c.LeaderID, left.Round(time.Second)+time.Second)
		}
	}
	return ""
}

// unsettled returns why a broker may not start yet; nothing when it may. session is broker.session.timeout.ms.
// The brokers that have their disks come first, and of them that of the seed's node.
func (p *Plan) unsettled(c *Cluster, broker int32, session time.Duration) []string {
	has := func(n *Node) bool { return !n.Dead && slices.Contains(n.Roles, roleBroker) }
	survives := slices.ContainsFunc(p.Nodes, func(n Node) bool { return n.ID == broker && has(&n) })
	if reason := c.young(session); reason != "" && !survives {
		return []string{reason}
	}
	var reasons []string
	for i := range p.Nodes {
		n := &p.Nodes[i]
		comes := !survives && !slices.Contains(n.Roles, roleController) && !p.back(c, n)
		if n.ID == p.Seed.NodeID {
			comes = !p.registered(c, n.ID)
		}
		if comes && has(n) && n.ID != broker {
			reasons = append(reasons, fmt.Sprintf("broker %d must start first because it still has its data", n.ID))
		}
	}
	return reasons
}
