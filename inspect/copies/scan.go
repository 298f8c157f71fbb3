package copies

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/record"
)

// Run is a part of a log without damage.
type Run struct {
	Start, End int64
	// LastEpoch is the epoch in which it ends, and LastTime the time of its last batch in ms since 1970; -1 when there is none.
	LastEpoch int32
	LastTime  int64
	Epochs    []Epoch // its epochs, with their leaders as LeaderChange records name them
	Pieces    []Piece // the parts of the segments that hold its batches

	begins    []begin // the states before the first batch of each epoch: by them the run can be cut there
	elections []election
	sets      []voterSet
	reads     []hasRead
	prints    prints
}

// Epoch is a leader's term.
type Epoch struct {
	Epoch  int32 `json:"epoch"`       // counts the elections, also those that nobody won
	Leader int32 `json:"leaderId"`    // who won it, -1 when the LeaderChange record is not there
	Start  int64 `json:"firstOffset"` // its first offset
}

// Piece is a range of bytes of a segment that holds whole, undamaged batches without a gap.
type Piece struct {
	Segment  metalog.Name
	From, To int64
	Base     int64 // the offset of its first batch
}

// begin is where an epoch begins, and the time of the batch before it.
type begin struct {
	segment            metalog.Name
	position, lastTime int64
}

func (r *Run) logEnd() metalog.OffsetAndEpoch {
	return metalog.OffsetAndEpoch{Offset: r.End, Epoch: r.LastEpoch, Time: r.LastTime}
}

type election struct {
	offset          int64
	epoch, leader   int32
	voters, granted []int32
}

// hasRead is a record that proves how far a node had read the log: Kafka lets a broker serve when it has read up to its own registration, whose
// offset is its broker epoch (org.apache.kafka.controller.BrokerHeartbeatManager).
type hasRead struct {
	offset int64
	node   int32
	upTo   int64
	epoch  int32 // that a controller had heard of when it registered; 0 for brokers
}

type voterSet struct {
	offset      int64
	ids         []int32
	directories map[int32]clusterid.ID
}

type scan struct {
	runs        []Run
	total       int64 // the size of the segments in bytes, without the zeros of a preallocated end
	partialTail bool

	// kept is where the log ends once Kafka has recovered it, and truncated says that this is before its end.
	kept      metalog.OffsetAndEpoch
	truncated bool

	now      *Run
	controls controls
	before   *Run // the run up to a batch whose epoch goes back, as long as it is open which of the epochs is wrong
}

func (s *scan) read(c *Copy) error {
	for b, err := range c.Log.Batches(0) {
		joined := true
		if err != nil {
			var d *metalog.Damage
			if !errors.As(err, &d) {
				return err
			}
			c.damaged(d)
			s.truncated = s.truncated || d.Truncates()
			if d.Kind != metalog.EpochBack {
				s.close()
			}
			joined = d.Kind == metalog.Gap || d.Kind == metalog.Overlap || d.Kind == metalog.EpochBack
			if d.Kind != metalog.ZeroTail {
				s.partialTail = true
				if b.Data == nil {
					s.total += d.Length
				}
			}
		}
		if b.Data == nil {
			continue
		}
		s.total += int64(len(b.Data))
		if !s.truncated {
			s.kept = metalog.OffsetAndEpoch{Epoch: max(s.kept.Epoch, b.LeaderEpoch), Offset: b.NextOffset()}
		}
		if joined {
			if err := s.add(c.Log, &b); err != nil {
				return err
			}
			s.partialTail = false
		}
	}
	s.close()
	return nil
}

// damaged notes a damaged place. The end of a log that is being written, or was when the node died, is no damage.
func (c *Copy) damaged(d *metalog.Damage) {
	if d.Tail {
		c.Notes = append(c.Notes, fmt.Sprintf("%s (the batch is still being written, or was truncated when the "+
			"node crashed)", d.Describe()))
		return
	}
	if c.Damage == nil && d.Kind != metalog.ZeroTail {
		c.Damage = d
	}
	if c.Damages++; c.Damages <= maxNotes {
		c.Notes = append(c.Notes, d.Describe())
	}
}

// voters returns those that the last election of the whole log names, for a valid part that names none.
func (s *scan) voters() []int32 {
	for _, r := range slices.Backward(s.runs) {
		if n := len(r.elections); n > 0 {
			return r.elections[n-1].voters
		}
	}
	return nil
}

func (s *scan) close() {
	if s.now != nil {
		s.runs, s.now = append(s.runs, *s.now), nil
	}
}

// EpochStarts returns the epochs as a leader-epoch-checkpoint has them.
func (r *Run) EpochStarts() []metalog.EpochStart {
	starts := make([]metalog.EpochStart, len(r.Epochs))
	for i, e := range r.Epochs {
		starts[i] = metalog.EpochStart{Epoch: e.Epoch, Offset: e.Start}
	}
	return starts
}

// upTo returns what is left of a run without its epochs after the given one. Epochs never go back, and no checksum covers them: where a
// batch of that epoch follows, the batches of the later ones are as likely to be wrong.
func (r Run) upTo(epoch int32) *Run {
	at := slices.IndexFunc(r.Epochs, func(e Epoch) bool { return e.Epoch > epoch })
	if at == 0 {
		return nil
	}
	begin := r.begins[at]
	r.End, r.LastEpoch, r.LastTime, r.Epochs = r.Epochs[at].Start, r.Epochs[at-1].Epoch, begin.lastTime, r.Epochs[:at]
	r.Pieces = without(r.Pieces, func(p Piece) bool { return p.Base >= r.End })
	if last := &r.Pieces[len(r.Pieces)-1]; last.Segment == begin.segment {
		last.To = begin.position
	}
	r.prints.list = without(r.prints.list, func(p print) bool { return p.base >= r.End })
	r.sets = without(r.sets, func(v voterSet) bool { return v.offset >= r.End })
	r.elections = without(r.elections, func(e election) bool { return e.offset >= r.End })
	r.reads = without(r.reads, func(p hasRead) bool { return p.offset >= r.End })
	return &r
}

// hasLaterElection reports whether a LeaderChange record follows a batch in the same epoch.
// Kafka 3.3 and 3.5 can write a new controller's first metadata records before that record.
func hasLaterElection(log *metalog.Log, first *metalog.Batch) (bool, error) {
	var reader controls
	for b, err := range log.Batches(first.NextOffset()) {
		if err != nil || b.LeaderEpoch != first.LeaderEpoch {
			return false, notDamage(err)
		}
		if elections, _ := reader.read(&b); len(elections) > 0 {
			return true, nil
		}
	}
	return false, nil
}

// add appends a batch of log to the current run, or starts a new run with the batch.
// It returns an error only if the log cannot be read.
func (s *scan) add(log *metalog.Log, b *metalog.Batch) error {
	elections, sets := s.controls.read(b)
	s.restore(b, len(elections) > 0)
	if s.now != nil {
		switch last := s.now.LastEpoch; {
		case b.LeaderEpoch < last:
			s.before, s.now = s.now, s.now.upTo(b.LeaderEpoch)
			s.close()
		case b.LeaderEpoch > last && len(elections) == 0:
			// No checksum covers the epoch, so only an election shows that it is genuine.
			elected, err := hasLaterElection(log, b)
			if err != nil {
				return err
			}
			if !elected {
				s.close()
			}
		}
	}
	if s.now == nil {
		s.now = &Run{Start: b.BaseOffset, LastEpoch: -1, LastTime: -1}
	}
	n := s.now
	n.prints.add(printOf(b))
	if len(n.Epochs) == 0 || b.LeaderEpoch != n.LastEpoch {
		n.Epochs = append(n.Epochs, Epoch{Epoch: b.LeaderEpoch, Leader: -1, Start: b.BaseOffset})
		n.begins = append(n.begins, begin{b.File.Name, b.Position, n.LastTime})
	}
	for _, e := range elections {
		n.Epochs[len(n.Epochs)-1].Leader = e.leader
	}
	end := b.Position + int64(len(b.Data))
	if k := len(n.Pieces); k > 0 && n.Pieces[k-1].Segment == b.File.Name && n.Pieces[k-1].To == b.Position {
		n.Pieces[k-1].To = end
	} else {
		n.Pieces = append(n.Pieces, Piece{Segment: b.File.Name, From: b.Position, To: end, Base: b.BaseOffset})
	}
	n.End, n.LastEpoch, n.LastTime = b.NextOffset(), b.LeaderEpoch, b.MaxTimestamp
	n.elections, n.sets = append(n.elections, elections...), append(n.sets, sets...)
	n.reads = s.controls.appendReads(n.reads, b)
	return nil
}

// is reports whether two runs begin at the same batch.
func (r *Run) is(other *Run) bool {
	a, b := r.Pieces[0], other.Pieces[0]
	return a.Segment == b.Segment && a.From == b.From
}

// restore takes back the distrust when the epoch of the next batch is the old one again: then only the one batch is wrong.
func (s *scan) restore(b *metalog.Batch, elects bool) {
	old := s.before
	s.before = nil
	if old == nil || elects || s.now == nil || b.LeaderEpoch != old.LastEpoch {
		return
	}
	if n := len(s.runs); n > 0 && s.runs[n-1].is(old) {
		s.runs = s.runs[:n-1]
	}
	s.runs = append(s.runs, *old)
	s.close()
}

type controls struct {
	it  record.Iterator
	dec metadata.Decoder
}

// read returns the elections and voter sets that a batch reports.
func (r *controls) read(b *metalog.Batch) (elections []election, sets []voterSet) {
	if !b.Control() {
		return nil, nil
	}
	for r.it.Start(&b.Batch, b.Data); r.it.Next(); {
		rec := r.it.Record()
		body, err := r.dec.DecodeControl(rec.ControlType(), rec.Value)
		if err != nil {
			continue
		}
		switch body := body.(type) {
		case *metadata.LeaderChangeMessage:
			elections = append(elections, election{
				offset: b.Offset(rec), epoch: b.LeaderEpoch, leader: body.LeaderId, voters: voterIDs(body.Voters), granted: voterIDs(body.GrantingVoters),
			})
		case *metadata.VotersRecord:
			set := voterSet{offset: b.Offset(rec), directories: map[int32]clusterid.ID{}}
			for _, v := range body.Voters {
				set.directories[v.VoterId] = v.VoterDirectoryId
			}
			set.ids = sorted(slices.Collect(maps.Keys(set.directories)))
			sets = append(sets, set)
		}
	}
	return elections, sets
}

// appendReads adds what the batch says of brokers that may serve from now on, and of controllers that have found the leader.
func (r *controls) appendReads(list []hasRead, b *metalog.Batch) []hasRead {
	for r.it.Start(&b.Batch, b.Data); !b.Control() && r.it.Next(); {
		rec := r.it.Record()
		if len(rec.Value) < 2 || !slices.Contains(proofs, rec.Value[1]) {
			continue
		}
		body, _, err := r.dec.Decode(rec.Value)
		if err != nil {
			continue
		}
		switch body := body.(type) {
		case *metadata.UnfenceBrokerRecord:
			list = append(list, hasRead{offset: b.Offset(rec), node: body.Id, upTo: body.Epoch})
		case *metadata.RegisterControllerRecord:
			list = append(list, hasRead{offset: b.Offset(rec), node: body.ControllerId, upTo: -1, epoch: b.LeaderEpoch})
		case *metadata.BrokerRegistrationChangeRecord:
			if body.Fenced < 0 {
				list = append(list, hasRead{offset: b.Offset(rec), node: body.BrokerId, upTo: body.BrokerEpoch})
			}
		}
	}
	return list
}

// proofs are the types of these records: the second byte of a record's value.
var proofs = []byte{
	byte((&metadata.UnfenceBrokerRecord{}).APIKey()), byte((&metadata.BrokerRegistrationChangeRecord{}).APIKey()), byte((&metadata.RegisterControllerRecord{}).APIKey()),
}

func voterIDs(voters []metadata.LeaderChangeVoter) []int32 {
	var ids []int32
	for _, v := range voters {
		ids = append(ids, v.VoterId)
	}
	return sorted(ids)
}
