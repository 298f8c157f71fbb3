package copies

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/identity"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// An Assessment holds the conclusions from several nodes' copies of one metadata log.
//
// The best copy is the most recent one. A copy is complete if nothing suggests that its
// node once had more records.
type Assessment struct {
	// ClusterID is empty if no copy records a cluster ID.
	ClusterID string
	// Ranked lists the copies, most recent first, regardless of the order of the input.
	Ranked []*Copy

	Voters           []int32 // voters according to the best copy that lists any
	Dead             []int32 // voters that will not vote again
	Surviving        []int32 // voters that are not dead
	Missing          []int32 // voters that are dead or have no complete copy
	Majority         int     // number of voters that form a majority
	HasDynamicQuorum bool    // whether the log defines the voters (kraft.version 1)

	// Earlier is the voter set that preceded Voters, or nil if the change to Voters is known
	// to be committed. Until then, either voter set can have committed records.
	Earlier []int32
	// EarlierMissing lists the voters in Earlier without a complete copy.
	EarlierMissing []int32

	// Committed bounds the high watermark.
	Committed Committed
	// Conflict is proof of a split brain, or nil if there is none.
	Conflict *Conflict
	// Complete reports whether the best copy certainly contains every committed record.
	Complete bool

	// Start lists the surviving voters that can be started now to elect a leader without
	// losing a committed record. It is empty if there are too few of them. It never includes
	// a voter whose log was not read.
	Start []int32
	// Hold lists the surviving voters that must not start before those in Start.
	Hold []int32
	// Unread lists the surviving voters without a copy. It is unknown whether they can start.
	Unread []int32

	agreements map[copyPair]Agreement // cached results of Agree
}

// A copyPair holds the arguments of a call to [Agree].
type copyPair struct{ ref, other *Copy }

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
// be at least one copy. dead lists the nodes that will not run again, and may include
// brokers. Their copies show which records were committed, but never that no others were.
// The only error wraps [ErrDifferentClusters].
func Assess(copies []*Copy, dead []int32) (*Assessment, error) {
	clusterID, err := commonClusterID(copies)
	if err != nil {
		return nil, err
	}
	a := &Assessment{
		ClusterID:  clusterID,
		Ranked:     slices.Clone(copies),
		Dead:       sortedSet(dead),
		agreements: map[copyPair]Agreement{},
	}

	correctVoters(copies)

	// Rank the copies, which also selects preliminary voters, and find the incomplete ones.
	a.rank()
	a.checkCopies()

	// The checks may have discredited the copy that listed the voters, so select them again.
	a.selectVoters()
	a.Missing = a.withoutCompleteCopy(a.Voters)
	a.demoteUnconfirmed()

	// The ranking and the voters are now final. Determine what was committed.
	a.Conflict = a.findConflict()
	a.Committed = a.findCommitted()
	a.Earlier = a.earlierVoters()
	a.EarlierMissing = a.withoutCompleteCopy(a.Earlier)
	a.Dead = sliceutil.Filter(a.Dead, a.isVoter)

	// Decide whether the copies contain all of it, and which voters are safe to start.
	a.Complete = a.bestHasAllCommitted()
	a.Unread = sliceutil.Reject(a.Surviving, a.HasCopyOf)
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
		if identity.ClustersDiffer(c.ClusterID, id) {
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
	epoch := int32(unknownEpoch)
	for _, c := range a.Ranked {
		epoch = max(epoch, c.CurrentEpoch())
	}
	return epoch
}

// agree is like [Agree], but compares each pair of copies only once.
func (a *Assessment) agree(ref, c *Copy) Agreement {
	pair := copyPair{ref: ref, other: c}
	agreement, ok := a.agreements[pair]
	if !ok {
		agreement = Agree(ref, c)
		a.agreements[pair] = agreement
	}
	return agreement
}

// isPrefixOf reports whether ref contains all records of c.
func (a *Assessment) isPrefixOf(c, ref *Copy) bool {
	return a.agree(ref, c).Until >= c.End
}

// bestHasAllCommitted reports whether the best copy certainly has every committed record.
func (a *Assessment) bestHasAllCommitted() bool {
	if len(a.Voters) == 0 || a.mayHaveSplitBrain() {
		return false
	}

	best := a.Best()
	isReliable := best.isUsable() && !best.hasFinding(Unconfirmed)
	if !isReliable || best.End < a.Committed.Certain {
		return false
	}

	// The voters without a complete copy must be too few to have committed further records.
	return !a.canCommitAlone(a.Missing, a.Voters) && !a.earlierVotersCanHaveMore()
}

// mayHaveSplitBrain reports whether a split brain is proven, or a node was rolled back and
// the logs cannot be checked for one.
func (a *Assessment) mayHaveSplitBrain() bool {
	return a.Conflict != nil || a.unverifiableRollback() != ""
}
