// Package copies answers one question about the copies that several nodes have of one metadata log: what is committed, and which
// copy can be trusted? `inspect compare` and `recover` both ask it, so that they never contradict each other.
//
//	logs ──► Read: a Copy each, valid up to its first damage ──► Assess ──► Assessment: best copy, committed offsets, missing voters
//
// # What is certain
//
// Kafka's Raft (KIP-595) commits an offset when a majority of the voters has it and the leader of the batch's own epoch knows.
// No file says so; the log of a node goes on beyond what is committed. Three kinds of evidence remain:
//
//   - A finished snapshot: nodes write them of committed records only. Everything before its end offset is committed.
//   - A majority of voters that have the same batch of epoch E and had heard of no later epoch (quorum-state): they took it from
//     the leader of E, which is what committing means.
//   - Copies of all voters: a batch that less than a majority has cannot have been committed.
//
// # Which copy
//
// The one whose valid part ends in the largest epoch, and of those at the largest offset, whoever has it: a leader has every
// record that was committed in earlier epochs, and everybody's log of an epoch is a beginning of its leader's. So whatever
// committed record one of the copies has, that one has too. This holds for copies of observers, of dead voters, and for the valid
// beginning of a damaged copy.
//
// # When not to trust any
//
// All of this rests on voters that keep what they have written. A voter whose directory was put back to an older state votes
// again in epochs it has voted in, and two histories can be committed. The files often prove it (see [Conflict]); then no copy is
// trusted, and a person has to choose.
package copies

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// An Assessment holds the conclusions from several copies of one log.
type Assessment struct {
	ClusterID string // the cluster they belong to, empty when no copy says it
	// Ranked are the copies, the one that goes furthest first. Their order does not depend on that of the arguments.
	Ranked []*Copy
	// Voters are the voters as the best copy names them, Dead those that will not vote again, Surviving the others. InLog is set
	// when records decide who votes (kraft.version 1).
	Voters, Dead, Surviving []int32
	InLog                   bool
	Majority                int     // how many voters decide
	Missing                 []int32 // the voters of which no whole copy is here
	// Earlier are the voters before the last change, which decide as well when it is not certain that the change was committed;
	// EarlierMissing are those of them of which no whole copy is here.
	Earlier, EarlierMissing []int32
	Committed               Committed // what can be said of the high watermark
	Conflict                *Conflict // proof that the copies cannot all be trusted; nil when there is none
	Complete                bool      // set when every committed record is certain to be in the best copy
	CompleteWithoutDead     bool      // set when that holds without the copies of the dead voters, too
	// Start are the surviving voters that elect a leader without losing a committed record when they are started now; empty when
	// they are too few. Hold are the surviving voters that must not be started, or not before the others.
	Start, Hold []int32

	agreements map[[2]*Copy]Agreement
}

// agree is Agree, each pair of copies being compared once.
func (a *Assessment) agree(ref, c *Copy) *Agreement {
	g, ok := a.agreements[[2]*Copy{ref, c}]
	if !ok {
		g = Agree(ref, c)
		a.agreements[[2]*Copy{ref, c}] = g
	}
	return &g
}

// AssessLogs reads logs and assesses what is in them, when no node is said to be dead. The error is [ErrForeign], or one of reading.
func AssessLogs(logs []*metalog.Log) (*Assessment, error) {
	copies, err := Read(logs)
	if err != nil {
		return nil, err
	}
	return Assess(copies, nil)
}

// ErrForeign is returned for copies of different clusters.
var ErrForeign error = fault.New(fault.Usage, "pass only log directories or archives from the same cluster",
	"the metadata logs belong to different clusters")

// Assess compares copies that were read together. dead are the nodes that will not run again; what their copies hold counts all the
// same, and those that do not vote decide nothing. The error is [ErrForeign].
func Assess(copies []*Copy, dead []int32) (*Assessment, error) {
	a := &Assessment{Ranked: slices.Clone(copies), Dead: sorted(dead), agreements: map[[2]*Copy]Agreement{}}
	for _, c := range copies {
		if a.ClusterID != "" && c.ClusterID != "" && c.ClusterID != a.ClusterID {
			return nil, fmt.Errorf("%w (cluster ID %s, but %s in %s)", ErrForeign, a.ClusterID, c.ClusterID, c.Name)
		}
		a.ClusterID = cmp.Or(a.ClusterID, c.ClusterID)
	}
	a.rank()
	a.checkCopies()
	a.findVoters()
	a.Dead = slices.DeleteFunc(a.Dead, func(id int32) bool { return !slices.Contains(a.Voters, id) })
	if a.Missing = a.missing(a.Voters); a.enough(a.Voters, a.Missing) {
		// The others are enough, so that what only a copy with an unconfirmed epoch has was not committed.
		slices.SortStableFunc(a.Ranked, func(a, b *Copy) int { return order(a.has(Unconfirmed), b.has(Unconfirmed)) })
	}
	a.findConflict()
	a.findCommitted()
	a.findEarlier()
	best := a.Best()
	a.Complete = len(a.Voters) > 0 && a.Conflict == nil && a.unseenVote() == "" && best.Prefix != nil && !best.has(Unconfirmed) && a.Committed.Certain <= best.End &&
		a.enough(a.Voters, a.Missing) && (len(a.Earlier) == 0 || a.enough(a.Earlier, a.EarlierMissing))
	a.CompleteWithoutDead = a.Complete && a.enough(a.Voters, sorted(append(slices.Clone(a.Missing), a.Dead...)))
	a.findStart()
	return a, nil
}

// Best returns the copy that goes furthest.
func (a *Assessment) Best() *Copy { return a.Ranked[0] }

// Has reports whether one of the copies is that of a node.
func (a *Assessment) Has(node int32) bool {
	return slices.ContainsFunc(a.Ranked, func(c *Copy) bool { return c.NodeID == node })
}

func sorted(list []int32) []int32 {
	list = append([]int32{}, list...)
	slices.Sort(list)
	return slices.Compact(list)
}

// without returns a copy of a list without some items.
func without[T any](list []T, drop func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(list), drop)
}

func order(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return 1
	}
	return -1
}

// Further is positive when the valid part of a goes further than that of b.
func Further(a, b *Copy) int {
	return cmp.Or(order(b.Prefix == nil, a.Prefix == nil), a.logEnd().Compare(b.logEnd()))
}

// rank puts the copy first that goes furthest; of equal ones an undamaged one, then that of a surviving voter, then of a voter.
func (a *Assessment) rank() {
	slices.SortStableFunc(a.Ranked, func(x, y *Copy) int { return Further(y, x) })
	a.findVoters()
	slices.SortFunc(a.Ranked, func(x, y *Copy) int {
		return cmp.Or(
			Further(y, x),
			order(x.Damage != nil || x.truncated(), y.Damage != nil || y.truncated()),
			order(!slices.Contains(a.Voters, x.NodeID), !slices.Contains(a.Voters, y.NodeID)),
			order(slices.Contains(a.Dead, x.NodeID), slices.Contains(a.Dead, y.NodeID)),
			cmp.Compare(x.NodeID, y.NodeID),
			cmp.Compare(x.Name, y.Name),
		)
	})
}

func (c *Copy) truncated() bool { return c.Prefix != nil && c.Prefix.Truncated }

// findVoters takes the voters from the best copy that names any, if possible one whose epochs are right.
func (a *Assessment) findVoters() {
	a.Voters, a.InLog = []int32{}, false
	var from *Copy
	for _, c := range a.Ranked {
		if len(c.Voters) > 0 && (from == nil || from.has(Unconfirmed) && !c.has(Unconfirmed)) {
			from = c
		}
	}
	if from != nil {
		a.Voters, a.InLog = sorted(from.Voters), from.InLog
	}
	a.Majority = len(a.Voters)/2 + 1
	a.Surviving = without(a.Voters, func(id int32) bool { return slices.Contains(a.Dead, id) })
}

// enough reports whether whatever these voters committed is in a whole copy, when of some there is none. Configured voters need a
// majority to commit. Where the voters are in the log, half of an even number is enough: one of them that leads adds a voter or
// removes one, and commits that by the majority of the new set (KIP-853), which the others need not have heard of. Of 1 and 2, for
// example, 2 removes 1.
func (a *Assessment) enough(voters, missing []int32) bool {
	if a.InLog {
		return len(missing) < (len(voters)+1)/2
	}
	return len(missing) < len(voters)/2+1
}

func (a *Assessment) missing(voters []int32) []int32 {
	return without(voters, func(v int32) bool {
		return slices.ContainsFunc(a.Ranked, func(c *Copy) bool { return c.NodeID == v && c.Whole() })
	})
}

// findEarlier finds the voters before the last change, if it is not certain that it was committed: then they decide as well
// (KIP-853 changes one voter at a time).
func (a *Assessment) findEarlier() {
	sets := a.Best().sets
	if n := len(sets); n > 1 && sets[n-1].offset >= a.Committed.Certain && !slices.Equal(sets[n-1].ids, sets[n-2].ids) {
		a.Earlier = sets[n-2].ids
		a.EarlierMissing = a.missing(a.Earlier)
	}
}

// voterCopies returns the copies of voters' disks: of each voter the one that goes furthest.
func (a *Assessment) voterCopies() map[int32]*Copy {
	copies := map[int32]*Copy{}
	for _, c := range a.Ranked {
		if slices.Contains(a.Voters, c.NodeID) && copies[c.NodeID] == nil && !c.has(Replaced) {
			copies[c.NodeID] = c
		}
	}
	return copies
}

// Loss is what a node that starts from a copy may lack of what was committed.
type Loss struct {
	// From is the first offset at which a committed record may be missing, -1 when none is. Until is the end of these offsets,
	// exclusive; -1 when there may be any number.
	From, Until int64
}

// Loss weighs what a node lacks that starts from the valid part of a copy.
func (a *Assessment) Loss(c *Copy) Loss {
	best := a.Best()
	agrees := a.agree(best, c).Until
	switch same := c == best || Further(best, c) == 0 && agrees >= c.End; {
	case a.Conflict != nil:
		return Loss{From: min(a.Conflict.Offset, a.undisputed(c), c.End), Until: -1}
	case a.Complete && same:
		return Loss{From: -1, Until: -1}
	case a.Complete:
		return Loss{From: agrees, Until: best.End}
	case same:
		return Loss{From: min(a.Committed.Certain, c.End, a.undisputed(c)), Until: -1}
	}
	return Loss{From: min(agrees, a.Committed.Certain, a.undisputed(c)), Until: -1}
}

// undisputed returns the offset up to which no copy has anything else than the given one, or its snapshot proves that this was
// committed.
func (a *Assessment) undisputed(c *Copy) int64 {
	until := int64(math.MaxInt64)
	for _, other := range a.Ranked {
		if agrees := a.agree(c, other).Until; other != c && other.Prefix != nil && agrees < other.End {
			until = min(until, agrees)
		}
	}
	if a.Conflict == nil {
		until = max(until, c.snapshotEnd())
	}
	return until
}

// Words answer whether every committed record is in the best copy, and why. Both compare and recover print them.
func (a *Assessment) Words() []string {
	if len(a.Voters) == 0 {
		return []string{"None of the metadata logs lists the voters, so it is unknown which records are committed."}
	}
	if a.Conflict != nil {
		return a.Conflict.Words()
	}
	words := []string{}
	say := func(format string, args ...any) { words = append(words, fmt.Sprintf(format, args...)) }
	n, best := len(a.Voters), a.Best()
	switch {
	case a.Complete && n == 1:
		say("No committed records are missing: the metadata log of the only voter is complete. This assumes that the " +
			"log was not modified or restored after the node stopped.")
	case a.Complete && len(a.Missing) == 0:
		say("No committed records are missing: the metadata logs of all %d voters are complete. This assumes that no "+
			"log was modified or restored after its node stopped.", n)
	case a.Complete:
		say("No committed records are missing: every committed record is on at least %[2]d of %[3]d voters, and "+
			"complete metadata logs were provided for all voters except %[1]s. This assumes that no log was modified "+
			"or restored after its node stopped.",
			text.Nodes("node", a.Missing), a.Majority, n)
	case a.unseenVote() != "":
		say("Committed records may be missing: %s. That vote may have elected another leader, and metadata logs that "+
			"have no offsets in common cannot be checked for divergence.", a.unseenVote())
	case !a.enough(a.Voters, a.Missing):
		say("Committed records may be missing: no complete metadata log was provided for %s, and %s.",
			text.Nodes("voter", a.Missing), a.sayEnough(a.Voters, a.Missing))
	case len(a.Earlier) > 0 && !a.enough(a.Earlier, a.EarlierMissing):
		say("Committed records may be missing. The last voter change may not have been committed, so the previous "+
			"voters %s also count. No complete metadata log was provided for %s, and %s.",
			text.IDList(a.Earlier), text.Nodes("voter", a.EarlierMissing), a.sayEnough(a.Earlier, a.EarlierMissing))
	case a.Committed.Certain > best.End:
		say("Committed records are missing: all records before offset %d were committed (%s), but the most recent "+
			"metadata log ends before offset %d.", a.Committed.Certain, a.Committed.Why, best.End)
	default:
		say("Committed records may be missing: the metadata log of %s may not be the most recent, because the node's "+
			"quorum-state file does not confirm the last epoch in the log.", best.Title())
	}
	words = append(append(words, a.sayOverruled()...), a.sayLost()...)
	if end := a.votersEnd(); end < best.End && !slices.Contains(a.Voters, best.NodeID) {
		say("The metadata log of %s, an observer, contains offsets %d to %d, which are not in the provided log of "+
			"any voter. Either the log of the leader that wrote those records was not provided, or that leader has "+
			"lost them.",
			best.Title(), end, best.End-1)
	}
	if c := a.Committed; c.Certain > 0 {
		say("All records before offset %d are known to be committed: %s.", c.Certain, c.Why)
	} else {
		say("The provided logs do not show which records were committed. They contain neither a usable snapshot "+
			"nor proof that a majority (%s) replicated the records.", text.Count(a.Majority, "voter"))
	}
	if unseen := a.sayUnseen(); unseen != "" {
		words = append(words, unseen)
	}
	return words
}

// Span returns what a log has, from its first offset up to the one after its last.
func Span(start, end int64) string {
	switch {
	case end <= 0:
		return "none"
	case end <= start:
		return fmt.Sprintf("snapshot at offset %d", end)
	}
	return fmt.Sprintf("%d-%d", start, end-1)
}

// votersEnd returns where the best copy of a voter ends; 0 when there is none.
func (a *Assessment) votersEnd() int64 {
	for _, c := range a.Ranked {
		if slices.Contains(a.Voters, c.NodeID) {
			return c.End
		}
	}
	return 0
}

// CurrentEpoch returns the latest epoch that any copy has heard of.
func (a *Assessment) CurrentEpoch() int32 {
	epoch := int32(-1)
	for _, c := range a.Ranked {
		epoch = max(epoch, c.CurrentEpoch())
	}
	return epoch
}

// sayUnseen reports an epoch that was heard of and of which no copy has a record; empty when there is none.
func (a *Assessment) sayUnseen() string {
	epoch := a.CurrentEpoch()
	if epoch <= a.Best().LastEpoch {
		return ""
	}
	fate := "Any records written in that epoch are missing."
	if a.Complete {
		fate = "Any records written in that epoch are missing, but they were not committed."
	}

	var hearer, stood *Copy
	for _, c := range a.Ranked {
		q := c.Quorum
		switch {
		case q == nil || q.LeaderEpoch != epoch:
		case q.LeaderID >= 0:
			return fmt.Sprintf("According to %s, the leader of epoch %d was node %d, but no provided log contains "+
				"records from that epoch. %s", c.Title(), epoch, q.LeaderID, fate)
		case q.VotedID == c.NodeID && c.NodeID >= 0:
			stood = c
		case hearer == nil:
			hearer = c
		}
	}
	switch {
	case stood != nil:
		return fmt.Sprintf("No provided log contains records from epoch %[2]d, in which %[1]s was a candidate. This "+
			"alone does not indicate data loss: before Kafka 4.0, a node without a majority starts a new epoch about "+
			"once per second.", stood.Title(), epoch)
	case hearer != nil:
		return fmt.Sprintf("No provided log contains records from epoch %d, which %s reached without learning who "+
			"the leader was. %s", epoch, hearer.Title(), fate)
	}
	return ""
}

// sayEnough returns why the voters that are missing can have committed records without the others.
func (a *Assessment) sayEnough(list, missing []int32) string {
	n := len(list)
	switch {
	case n == 1:
		return "a single voter commits records on its own"
	case len(missing) <= n/2:
		return fmt.Sprintf("half of %d voters can add or remove a voter on their own and then commit records with "+
			"the new voter set", n)
	}
	return fmt.Sprintf("%d of %d voters are enough to commit records", n/2+1, n)
}

// sayOverruled names the copies that prove that something else was committed than what the best copy has.
func (a *Assessment) sayOverruled() []string {
	var list []string
	best := a.Best()
	for _, c := range a.Histories()[1:] {
		if g, proof := a.agree(best, c), a.certain(c, math.MaxInt32); g.Diverged && proof.Certain > g.At {
			list = append(list, fmt.Sprintf("The metadata log of %s is the most recent but lacks committed records. "+
				"The log of %s is committed up to offset %d (%s), but %s has different records starting at offset "+
				"%d. Compare the logs with 'kraftctl inspect diff', then select the log to keep with 'kraftctl "+
				"recover --copy'.",
				best.Title(), c.Title(), proof.Certain-1, proof.Why, best.Title(), g.At))
		}
	}
	return list
}

// sayLost names what is readable behind the damage of a copy and in no other: it is lost.
func (a *Assessment) sayLost() []string {
	var list []string
	for _, c := range a.Ranked {
		if c.Tail == nil || c.Tail.Until <= a.Best().End {
			continue
		}
		b := c.Tail
		one := fmt.Sprintf("Records are lost: %s had records up to offset %d, but the most recent usable metadata "+
			"log ends at offset %d.", c.Title(), b.Until-1, a.Best().End-1)
		if len(b.Created) > 0 {
			one += fmt.Sprintf(" The lost records include the creation of %s.", topics(b.Created))
		}
		if len(b.Topics) > 0 {
			one += fmt.Sprintf(" Some lost records can still be decoded, and they affect %s. To list those records, "+
				"run 'kraftctl inspect dump --from %d'.", topics(b.Topics), a.Best().End)
		}
		list = append(list, one)
	}
	return list
}

// SayStart says who of the surviving voters can be started now, and what to do with the others.
func (a *Assessment) SayStart() string {
	n := len(a.Voters)
	survivors := "any voter"
	if len(a.Surviving) > 0 {
		survivors = text.Nodes("node", a.Surviving)
	}

	switch {
	case a.Conflict != nil:
		return fmt.Sprintf("Do not start %s. The metadata logs have diverged, and more than one version of "+
			"the log may contain committed records.", survivors)
	case len(a.Surviving) < a.Majority:
		return fmt.Sprintf("No leader can be elected: only %d of %s survived, and a majority requires %d.",
			len(a.Surviving), text.Count(n, "voter"), a.Majority)
	case len(a.Start) == 0 && len(a.Surviving)-len(a.Hold) >= a.Majority:
		return fmt.Sprintf("Do not start %s: %s. The elected leader could lack committed "+
			"records, and the followers would then delete those records.", survivors, a.unseenVote())
	case len(a.Start) == 0 && n == 1:
		return fmt.Sprintf("Do not start %[1]s: its metadata log is incomplete. As the only voter, %[1]s would "+
			"become the leader even if it lacks committed records.", survivors)
	case len(a.Start) == 0:
		return fmt.Sprintf("Do not start %s: the metadata log is incomplete on %s, and a safe "+
			"election requires %s. The voters could elect a leader that lacks committed records, and the followers "+
			"would then delete those records.",
			survivors, text.Nodes("node", a.Hold), text.Count(a.Majority, "complete log"))
	}
	words := fmt.Sprintf("It is safe to start %s. Whichever node is elected leader will have every committed record.",
		text.Nodes("node", a.Start))
	if len(a.Start) == 1 {
		words = fmt.Sprintf("It is safe to start %s, which has every committed record.", text.Nodes("node", a.Start))
	}
	if len(a.Hold) > 0 {
		words = fmt.Sprintf("Start %s first, so that the elected leader has every committed record. "+
			"Start %s only after a leader is elected.", text.Nodes("node", a.Start), text.Nodes("node", a.Hold))
	}
	if unseen := without(a.Start, a.Has); len(unseen) > 0 {
		words += fmt.Sprintf(" This advice assumes a complete metadata log on %s, which kraftctl could not check "+
			"because no log was provided.",
			text.Nodes("node", unseen))
	}
	return strings.Join(append([]string{words}, a.SayBroken()...), " ")
}

// SayBroken says of each voter to start what to do about its newest snapshot when that is damaged: with it the node does not start.
func (a *Assessment) SayBroken() []string {
	var list []string
	copies := a.voterCopies()
	for _, id := range a.Start {
		if c := copies[id]; c != nil && c.broken.Offset > 0 {
			list = append(list, fmt.Sprintf("Before you start node %d, move its corrupt snapshot %s out of the log "+
				"directory. The log segments contain the same metadata.", id, c.Log.Path(c.broken.Base)))
		}
	}
	return list
}
