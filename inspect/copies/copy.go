package copies

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"sort"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/inspect/verify"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// Copy is what one node keeps of the metadata log.
type Copy struct {
	Log  *metalog.Log
	Name string
	// NodeID is the node it belongs to, -1 when meta.properties does not say; ClusterID and DirectoryID are then empty.
	NodeID                 int32
	ClusterID, DirectoryID string
	// The caller sets the next two. Backup is for a backup: the node may have written more since. InUse says which process holds the
	// directory; empty when none is known to.
	Backup bool
	InUse  string
	// Run is its valid part. Prefix is nil when that is nothing that a node could start from.
	Run
	Prefix *Prefix
	// Voters are the voters at its end: as the last record about them says, else as quorum-state does. InLog is set when
	// records decide who votes (kraft.version 1), and not the configuration.
	Voters []int32
	InLog  bool
	Quorum *metalog.Quorum // the node's quorum-state; nil when there is none that can be read
	// Damage is the first damage in the log, nil when there is none; an unfinished batch at the end is Prefix.Truncated instead.
	Damage *metalog.Damage
	Tail   *Tail // what can be read behind the valid part; nil when there is nothing
	// Findings are the reasons why the copy may lack something its node once had. Assess finds them.
	Findings []finding.Finding
	// Notes are what is wrong with the files. Damages counts those places that no crash explains; not all of them are listed.
	Notes   []string
	Damages int

	broken  metalog.Name           // the newest snapshot when that is damaged: a node reads it when it starts
	missing *metalog.Damage        // evidence that the newest segments were deleted; nil if there is none
	reached int64                  // where the log ended when all copies had been read, damaged or not
	keeps   metalog.OffsetAndEpoch // where the log ends once Kafka has started on it
}

// maxNotes bounds how many damaged places of a copy are listed.
const maxNotes = 20

// Read reads the copies in the given logs.
func Read(logs []*metalog.Log) ([]*Copy, error) {
	copies := make([]*Copy, len(logs))
	for i, log := range logs {
		c := &Copy{Log: log, Name: log.LogDir().Path, NodeID: -1, keeps: metalog.OffsetAndEpoch{Epoch: -1}}
		c.readProperties()
		c.readQuorum()
		if err := c.read(); err != nil {
			return nil, err
		}
		copies[i] = c
	}
	// A node that runs may have voted while the logs were read. It writes its quorum-state before its vote shows in any log, so that what
	// the file says now is not older than the logs.
	for _, c := range copies {
		if q, err := c.Log.Quorum(); err == nil {
			c.Quorum = &q
		}
		c.reached = c.End
		if logEnd, err := c.Log.End(); err == nil {
			c.reached = max(c.End, logEnd.Offset)
		}
		if c.Damage == nil && c.Prefix != nil && !c.Prefix.Truncated {
			c.missing = verify.FindMissingSegments(c.Log, c.reached)
		}
	}
	return copies, nil
}

// Title returns how sentences call the copy's owner: its node, or its directory.
func (c *Copy) Title() string {
	if c.NodeID >= 0 {
		return fmt.Sprintf("node %d", c.NodeID)
	}
	return c.Name
}

func (c *Copy) read() error {
	var s scan
	if err := s.read(c); err != nil {
		return err
	}
	valid, sets, err := c.readSnapshots()
	if err != nil {
		return err
	}
	best, prefix := s.start(valid)
	c.Run, c.Prefix = *best, prefix
	if prefix == nil {
		c.readVoters(valid, sets, s.voters())
		return nil
	}
	if newest := prefix.Snapshots; c.LastTime < 0 && len(newest) > 0 && newest[0].Offset > 0 { // there is nothing but a snapshot
		if c.LastTime, err = c.Log.SnapshotTime(newest[0]); err != nil {
			return err
		}
	}
	c.keeps = s.kept.Resumed(valid)
	c.readVoters(prefix.Snapshots, sets, s.voters())
	return c.readTail()
}

// readVoters finds who votes at the end of the valid part. The newest snapshot may be the only place that says it; where nothing does,
// the voters are those of the last election in the whole log.
func (c *Copy) readVoters(snapshots []metalog.Name, named map[metalog.Name][]voterSet, elected []int32) {
	for _, s := range snapshots {
		c.sets = append(c.sets, named[s]...)
	}
	slices.SortStableFunc(c.sets, func(a, b voterSet) int { return cmp.Compare(a.offset, b.offset) })
	switch n, m := len(c.sets), len(c.elections); {
	case n > 0:
		c.Voters, c.InLog = c.sets[n-1].ids, true
	case m > 0:
		c.Voters = c.elections[m-1].voters
	case c.Quorum != nil && len(c.Quorum.Voters) > 0:
		c.Voters = c.Quorum.Voters
	default:
		c.Voters = elected
	}
}

func (c *Copy) readProperties() {
	p, err := c.Log.LogDir().Properties()
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return
	case err != nil:
		c.Notes = append(c.Notes, err.Error())
		return
	}
	c.ClusterID = p.ClusterID
	if !p.NoNodeID {
		c.NodeID = p.NodeID
	}
	c.DirectoryID = p.Directory()
}

func (c *Copy) readQuorum() {
	q, err := c.Log.Quorum()
	switch {
	case err == nil:
		c.Quorum = &q
	case !errors.Is(err, fs.ErrNotExist):
		c.Notes = append(c.Notes, fmt.Sprintf("quorum-state: %v", err))
	}
}

// CurrentEpoch returns the latest epoch the node is known to have heard of.
func (c *Copy) CurrentEpoch() int32 {
	if c.Quorum != nil {
		return max(c.Quorum.LeaderEpoch, c.LastEpoch)
	}
	return c.LastEpoch
}

// directoryOf returns the directory that the log names for a voter; empty when it names none.
func (c *Copy) directoryOf(voter int32) string {
	if n := len(c.sets); n > 0 && c.sets[n-1].directories[voter] != (clusterid.ID{}) {
		return c.sets[n-1].directories[voter].String()
	}
	return ""
}

// print is what is remembered of some batches of one epoch that follow each other: enough to see whether another copy has the same.
type print struct {
	base, next int64
	sum        uint64 // made of the offsets and checksums of the batches, in any order
	epoch      int32
	batches    int32
}

func printOf(b *metalog.Batch) print {
	one := print{base: b.BaseOffset, next: b.NextOffset(), epoch: b.LeaderEpoch, batches: 1}
	// The finaliser of splitmix64 spreads what differs over all bits, so that sums of different batches differ.
	h := uint64(b.BaseOffset)*0x9e3779b97f4a7c15 ^ uint64(b.NextOffset()-b.BaseOffset)<<32 ^ uint64(b.CRC)
	h = (h ^ h>>30) * 0xbf58476d1ce4e5b9
	h = (h ^ h>>27) * 0x94d049bb133111eb
	one.sum = h ^ h>>31
	return one
}

// prints are those of a run. They are as many for a large log as for a small one: batches whose first offsets lie in the same window
// share a print, and the windows, of 1<<shift offsets, grow with the log. Equal logs have equal prints at the same shift.
type prints struct {
	list  []print
	shift uint
	most  int
}

// fewPrints is how many prints a run has before its windows grow; tests make it smaller.
var fewPrints = 1 << 14

func (p *prints) add(one print) {
	if k := len(p.list); k > 0 && p.list[k-1].join(&one, p.shift) {
		return
	}
	p.list = append(p.list, one)
	if p.most = max(p.most, fewPrints); len(p.list) < p.most {
		return
	}
	for len(p.list) > p.most/2 && p.shift < 40 {
		p.list, p.shift = p.at(p.shift+1), p.shift+1
	}
	p.most = max(fewPrints, 2*len(p.list)) // epochs do not share prints
}

// join takes in what follows, if it belongs to the same window.
func (p *print) join(next *print, shift uint) bool {
	if p.epoch != next.epoch || p.next != next.base || p.base>>shift != next.base>>shift {
		return false
	}
	p.next, p.sum, p.batches = next.next, p.sum+next.sum, p.batches+next.batches
	return true
}

// at returns the prints with larger windows; those of the run stay.
func (p *prints) at(shift uint) []print {
	if shift == p.shift {
		return p.list
	}
	var list []print
	for _, one := range p.list {
		if k := len(list); k == 0 || !list[k-1].join(&one, shift) {
			list = append(list, one)
		}
	}
	return list
}

// printsFrom returns the prints from the batch with an offset on, or after it.
func (c *Copy) printsFrom(offset int64, shift uint) []print {
	list := ending(c.prints.at(shift), offset)
	if len(list) > 0 && list[0].base < offset {
		list = ending(c.refine(list), offset)
	}
	return list
}

// ending returns those prints that end after an offset.
func ending(list []print, offset int64) []print {
	return list[sort.Search(len(list), func(i int) bool { return list[i].next > offset }):]
}

// refine replaces the first of some prints by those of its batches. It stays when it is one batch, and when the batches cannot be read
// again, as when a running node has removed them.
func (c *Copy) refine(list []print) []print {
	if list[0].batches > 1 {
		for _, from := range []int64{list[0].base, 0} { // damage before it may mislead a search
			if fine := c.batches(list[0], from); len(fine) > 0 {
				return append(fine, list[1:]...)
			}
		}
	}
	return list
}

func count(list []print) int {
	n := 0
	for _, p := range list {
		n += int(p.batches)
	}
	return n
}

// batches reads the batches of a print again; nil when they are no longer the same.
func (c *Copy) batches(of print, from int64) []print {
	var found []print
	sum := uint64(0)
	for b, err := range c.Log.Batches(from) {
		if notDamage(err) != nil || b.Data != nil && b.BaseOffset >= of.next && c.valid(&b) {
			break
		}
		if b.Data != nil && b.BaseOffset >= of.base && b.LeaderEpoch == of.epoch && c.valid(&b) {
			one := printOf(&b)
			found, sum = append(found, one), sum+one.sum
		}
	}
	if sum != of.sum {
		return nil
	}
	return found
}

// valid reports whether a batch is one of those that have prints; another one may have the same offset because of damage.
func (c *Copy) valid(b *metalog.Batch) bool {
	return slices.ContainsFunc(c.Pieces, func(p Piece) bool {
		return p.Segment == b.File.Name && b.Position >= p.From && b.Position < p.To
	})
}
