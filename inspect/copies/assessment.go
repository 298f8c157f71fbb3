package copies

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// An Assessment holds the conclusions from several nodes' copies of one metadata log.
// A copy is complete if nothing suggests that its node once had more records.
type Assessment struct {
	// ClusterID is empty if no copy records a cluster ID.
	ClusterID string
	// Ranked lists the copies, most recent first, regardless of the order of the input.
	Ranked []*Copy

	Voters           []int32 // voters according to the best copy that lists any
	Dead             []int32 // voters that will not vote again
	Surviving        []int32 // voters that are not dead
	Missing          []int32 // voters without a complete copy
	Majority         int     // number of voters that form a majority
	HasDynamicQuorum bool    // whether the log defines the voters (kraft.version 1)

	// Earlier lists the voters before the last voter change if that change may not have
	// been committed. In that case, both voter sets can have committed records.
	Earlier []int32
	// EarlierMissing lists the voters in Earlier without a complete copy.
	EarlierMissing []int32

	// Committed bounds the high watermark.
	Committed Committed
	// Conflict is proof of a split brain, or nil if there is none.
	Conflict *Conflict
	// Complete reports whether the best copy certainly contains every committed record.
	Complete bool
	// CompleteWithoutDead is like Complete, but ignores the copies of dead voters.
	CompleteWithoutDead bool

	// Start lists the surviving voters that can be started now to elect a leader without
	// losing a committed record. It is empty if there are too few of them.
	Start []int32
	// Hold lists the surviving voters that must not start before those in Start.
	Hold []int32

	agreements map[[2]*Copy]Agreement // cached results of Agree
}

// ErrDifferentClusters is returned for copies that belong to different clusters.
var ErrDifferentClusters error = fault.New(fault.Usage, "pass only log directories or archives from the same cluster",
	"the metadata logs belong to different clusters")

// AssessLogs reads and assesses logs, assuming that no node is dead. It returns an error
// that wraps [ErrDifferentClusters], or an error from reading a log.
func AssessLogs(logs []*metalog.Log) (*Assessment, error) {
	copies, err := Read(logs)
	if err != nil {
		return nil, err
	}
	return Assess(copies, nil)
}

// Assess compares the copies from one call to [Read] and sets their Findings. There must
// be at least one copy. dead lists the nodes that will not run again; their copies still
// count as evidence, and IDs of non-voters are ignored. The only error wraps
// [ErrDifferentClusters].
func Assess(copies []*Copy, dead []int32) (*Assessment, error) {
	clusterID, err := commonClusterID(copies)
	if err != nil {
		return nil, err
	}
	a := &Assessment{
		ClusterID:  clusterID,
		Ranked:     slices.Clone(copies),
		Dead:       sortedSet(dead),
		agreements: map[[2]*Copy]Agreement{},
	}

	// First decide which copies to trust. The checks need the voters, but can also discredit
	// the copy that listed them, so the voters are selected again afterward.
	a.rank()
	a.checkCopies()
	a.selectVoters()
	a.Dead = sliceutil.Filter(a.Dead, a.isVoter)
	a.Missing = a.withoutCompleteCopy(a.Voters)
	a.demoteUnconfirmed()

	// The ranking is now final. Each conclusion builds on those before it.
	a.Conflict = a.findConflict()
	a.Committed = a.findCommitted()
	a.Earlier = a.earlierVoters()
	a.EarlierMissing = a.withoutCompleteCopy(a.Earlier)
	a.Complete = a.bestHasAllCommitted()

	missingOrDead := sortedSet(slices.Concat(a.Missing, a.Dead))
	a.CompleteWithoutDead = a.Complete && !a.canCommitAlone(missingOrDead, a.Voters)
	a.Start, a.Hold = a.planStart()
	return a, nil
}

// commonClusterID returns the cluster ID of the copies, or "" if none of them has one.
func commonClusterID(copies []*Copy) (string, error) {
	var id string
	for _, c := range copies {
		if id == "" {
			id = c.ClusterID
		}
		if c.ClusterID != "" && c.ClusterID != id {
			return "", fmt.Errorf("%w (cluster ID %s, but %s in %s)", ErrDifferentClusters, id, c.ClusterID, c.Name)
		}
	}
	return id, nil
}

// Best returns the most recent copy.
func (a *Assessment) Best() *Copy { return a.Ranked[0] }

// HasCopyOf reports whether one of the copies belongs to node.
func (a *Assessment) HasCopyOf(node int32) bool {
	return slices.ContainsFunc(a.Ranked, func(c *Copy) bool { return c.NodeID == node })
}

// CurrentEpoch returns the highest epoch that the node of any copy has reached, or -1 if
// no epoch is known.
func (a *Assessment) CurrentEpoch() int32 {
	epoch := int32(-1)
	for _, c := range a.Ranked {
		epoch = max(epoch, c.CurrentEpoch())
	}
	return epoch
}

func (a *Assessment) isVoter(id int32) bool { return slices.Contains(a.Voters, id) }

func (a *Assessment) isDead(id int32) bool { return slices.Contains(a.Dead, id) }

// agree is like [Agree], but compares each pair of copies only once.
func (a *Assessment) agree(ref, c *Copy) Agreement {
	pair := [2]*Copy{ref, c}
	agreement, ok := a.agreements[pair]
	if !ok {
		agreement = Agree(ref, c)
		a.agreements[pair] = agreement
	}
	return agreement
}

// CompareRecency compares the valid parts of two copies by last epoch and end offset. The
// result is positive if a is more recent than b, negative if it is older, and zero
// otherwise. A copy that no node could start from is older than any usable copy.
func CompareRecency(a, b *Copy) int {
	return cmp.Or(compareBools(a.Prefix != nil, b.Prefix != nil), a.logEnd().Compare(b.logEnd()))
}

// rank sorts the copies, most recent first. Among equally recent copies, it prefers
// undamaged copies, then voters, then surviving nodes.
func (a *Assessment) rank() {
	// The tie-breakers need the voters, which come from the most recent copy.
	slices.SortStableFunc(a.Ranked, func(x, y *Copy) int { return CompareRecency(y, x) })
	a.selectVoters()

	slices.SortFunc(a.Ranked, func(x, y *Copy) int {
		return cmp.Or(
			CompareRecency(y, x),
			compareBools(x.isDamagedOrTruncated(), y.isDamagedOrTruncated()),
			compareBools(!a.isVoter(x.NodeID), !a.isVoter(y.NodeID)),
			compareBools(a.isDead(x.NodeID), a.isDead(y.NodeID)),
			cmp.Compare(x.NodeID, y.NodeID),
			cmp.Compare(x.Name, y.Name),
		)
	})
}

// demoteUnconfirmed ranks the copies whose last epoch may be corrupt below all others,
// provided that the complete copies contain every committed record. In that case, records
// that exist only in a demoted copy were not committed.
func (a *Assessment) demoteUnconfirmed() {
	if a.canCommitAlone(a.Missing, a.Voters) {
		return
	}
	slices.SortStableFunc(a.Ranked, func(x, y *Copy) int {
		return compareBools(x.hasFinding(Unconfirmed), y.hasFinding(Unconfirmed))
	})
}

// selectVoters sets Voters, HasDynamicQuorum, Majority and Surviving from the best copy
// that lists any voters. It prefers copies whose epochs are confirmed.
func (a *Assessment) selectVoters() {
	listsVoters := func(c *Copy) bool { return len(c.Voters) > 0 }
	source, found := sliceutil.Find(a.Ranked, func(c *Copy) bool {
		return listsVoters(c) && !c.hasFinding(Unconfirmed)
	})
	if !found {
		source, found = sliceutil.Find(a.Ranked, listsVoters)
	}

	a.Voters = []int32{}
	if found {
		a.Voters = sortedSet(source.Voters)
		a.HasDynamicQuorum = source.HasDynamicQuorum
	}
	a.Majority = len(a.Voters)/2 + 1
	a.Surviving = sliceutil.Reject(a.Voters, a.isDead)
}

// canCommitAlone reports whether a subset of voters can have committed records without
// the other voters.
//
// A static quorum needs a majority. In a dynamic quorum, half of an even number of voters
// is enough: a leader among them can add or remove a voter and commit that change with a
// majority of the new set (KIP-853). For example, voter 2 of [1,2] can remove voter 1.
func (a *Assessment) canCommitAlone(subset, voters []int32) bool {
	if a.HasDynamicQuorum {
		return len(subset) >= (len(voters)+1)/2
	}
	return len(subset) >= len(voters)/2+1
}

// withoutCompleteCopy returns those voters for which there is no complete copy.
func (a *Assessment) withoutCompleteCopy(voters []int32) []int32 {
	return sliceutil.Reject(voters, func(id int32) bool {
		return slices.ContainsFunc(a.Ranked, func(c *Copy) bool { return c.NodeID == id && c.IsComplete() })
	})
}

// earlierVoters returns the voters before the last voter change, or nil if that change is
// known to be committed. KIP-853 changes one voter at a time, so older sets do not matter.
func (a *Assessment) earlierVoters() []int32 {
	sets := a.Best().voterSets
	if len(sets) < 2 {
		return nil
	}

	previous := sets[len(sets)-2]
	current := sets[len(sets)-1]
	if current.offset < a.Committed.Certain || slices.Equal(current.ids, previous.ids) {
		return nil
	}
	return previous.ids
}

// bestHasAllCommitted reports whether the best copy certainly has every committed record.
func (a *Assessment) bestHasAllCommitted() bool {
	if len(a.Voters) == 0 || a.Conflict != nil || a.unverifiableRollback() != "" {
		return false
	}

	best := a.Best()
	if best.Prefix == nil || best.hasFinding(Unconfirmed) || a.Committed.Certain > best.End {
		return false
	}
	return !a.canCommitAlone(a.Missing, a.Voters) && !a.earlierVotersCanHaveMore()
}

// earlierVotersCanHaveMore reports whether the missing members of the previous voter set
// can have committed records on their own.
func (a *Assessment) earlierVotersCanHaveMore() bool {
	return len(a.Earlier) > 0 && a.canCommitAlone(a.EarlierMissing, a.Earlier)
}

// voterCopies returns the most recent copy of each voter, excluding replacement disks.
func (a *Assessment) voterCopies() map[int32]*Copy {
	byVoter := map[int32]*Copy{}
	for _, c := range a.Ranked {
		if a.isVoter(c.NodeID) && byVoter[c.NodeID] == nil && !c.hasFinding(Replaced) {
			byVoter[c.NodeID] = c
		}
	}
	return byVoter
}

// sortedSet returns a sorted copy of ids without duplicates. The result is never nil.
func sortedSet(ids []int32) []int32 {
	set := append([]int32{}, ids...)
	slices.Sort(set)
	return slices.Compact(set)
}

// compareBools orders false before true.
func compareBools(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return 1
	}
	return -1
}
