package migration

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// transactionName is how Kafka calls the metadata transaction of the copy (KRaftMigrationDriver, since 3.6-IV1).
const transactionName = "ZK Migration"

// Moment is a record in time.
type Moment struct {
	Offset      int64  `json:"offset"`
	LeaderEpoch int32  `json:"epoch"`                // the epoch the record was written in
	Time        string `json:"time,omitempty"`       // RFC 3339 in UTC; empty when it is not known
	AtOrBefore  bool   `json:"atOrBefore,omitempty"` // only a snapshot has it, which ends behind Offset: it happened there or earlier
	File        string `json:"file"`                 // the segment or snapshot
}

func momentOf(r *metalog.Record) *Moment {
	return &Moment{
		Offset: r.Offset, LeaderEpoch: r.Epoch, Time: image.Time(r.Timestamp), AtOrBefore: r.InSnapshot(), File: r.File.Path,
	}
}

func (m *Moment) place() finding.Place { return finding.Place{File: m.File, Offset: &m.Offset} }

// Transition is the beginning of a stage.
type Transition struct {
	Stage Stage  `json:"stage"`
	State string `json:"migrationState"` // the name in org.apache.kafka.metadata.migration.ZkMigrationState
	Moment
}

// Transfer is the copy of the metadata from ZooKeeper.
type Transfer struct {
	Transaction bool `json:"transaction"` // it was one metadata transaction (KIP-868), as since metadata.version 3.6-IV1
	// Begin is its first record, End its last; nil while it is going on, or when the node died in it.
	Begin   Moment         `json:"begin"`
	End     *Moment        `json:"end"`
	Records int            `json:"recordCount"`
	Types   map[string]int `json:"types"`
}

// Aborted is a copy that was given up; none of its records took effect.
type Aborted struct {
	Begin  Moment `json:"begin"`
	Abort  Moment `json:"end"`
	Reason string `json:"reason"`
}

type chronicle struct {
	log      *metalog.Log
	img      *image.Image
	history  []Transition
	transfer *Transfer // the last copy that began and was not given up
	other    bool      // a transaction is open which is no copy
	aborted  []Aborted
	problems []string
	// brokers and controllers are the last registrations by ID, feature the last record of metadata.version.
	brokers, controllers map[int32]*Moment
	feature              *Moment
	level                int16 // metadata.version, whichever release knows it; 0 when no record says it
}

func newChronicle() *chronicle {
	return &chronicle{img: image.New(), brokers: map[int32]*Moment{}, controllers: map[int32]*Moment{}}
}

func readLog(log *metalog.Log, rel release.Release) (*chronicle, error) {
	c := newChronicle()
	b := image.NewBuilder(image.Options{Release: rel, OnProblem: func(p image.Problem) {
		if p.Kind != image.UnfinishedTransaction && p.Kind != image.UnknownFeatureLevel {
			c.problems = append(c.problems, fmt.Sprintf("offset %d: %s", p.Offset, p.Message))
		}
	}})
	c.log, c.img = log, b.Image()
	var order metalog.Transactions
	for r, err := range log.Records(metalog.Since(0)) {
		var damage *metalog.Damage
		switch {
		case errors.As(err, &damage):
			if !damage.Tail {
				c.problems = append(c.problems, damage.Describe())
			}
		case err != nil:
			return nil, err
		default:
			order.Take(r, func(s *metalog.Step) bool {
				b.Step(s)
				c.learn(s.Record)
				return true
			})
			if !r.InSnapshot() {
				c.copied(r)
			}
		}
	}
	b.Finish()
	if t := c.transfer; t != nil && !t.Transaction && t.End == nil && t.Records == 0 {
		c.transfer = nil // it has not begun
	}
	return c, nil
}

func (c *chronicle) learn(r *metalog.Record) {
	switch rec := r.Record.(type) {
	case *metadata.ZkMigrationStateRecord:
		c.state(r, rec.ZkMigrationState)
	case *metadata.RegisterBrokerRecord:
		c.brokers[rec.BrokerId] = momentOf(r)
	case *metadata.RegisterControllerRecord:
		c.controllers[rec.ControllerId] = momentOf(r)
	case *metadata.FeatureLevelRecord:
		if rec.Name == image.MetadataVersionFeature {
			c.feature, c.level = momentOf(r), rec.FeatureLevel
		}
	}
}

// state notes a stage that begins. A snapshot's record of the stage the log is in says nothing new.
func (c *chronicle) state(r *metalog.Record, state int8) {
	if c.img.Migration == nil || *c.img.Migration != state {
		return // the image refused it, and a problem says so
	}
	if n := len(c.history); n == 0 || c.history[n-1].State != image.MigrationStates[state] {
		c.history = append(c.history, Transition{Stage: c.stage(), State: image.MigrationStates[state], Moment: *momentOf(r)})
	}
}

// copied follows the copy from ZooKeeper in the order in which it was written: a transaction, or, before metadata.version 3.6-IV1, what is
// between PRE_MIGRATION and MIGRATION.
func (c *chronicle) copied(r *metalog.Record) {
	begin := func(transaction bool) {
		c.transfer = &Transfer{Transaction: transaction, Begin: *momentOf(r), Types: map[string]int{}}
	}
	open := c.transfer != nil && c.transfer.End == nil
	inTransaction := open && c.transfer.Transaction
	end := false
	switch rec := r.Record.(type) {
	case *metadata.BeginTransactionRecord:
		if c.other = rec.Name.String != transactionName; !c.other {
			begin(true)
		}
	case *metadata.EndTransactionRecord:
		end, c.other = inTransaction, false
	case *metadata.AbortTransactionRecord:
		if c.other = false; inTransaction {
			c.aborted = append(c.aborted, Aborted{Begin: c.transfer.Begin, Abort: *momentOf(r), Reason: strings.Clone(rec.Reason.String)})
			c.transfer = nil
		}
	case *metadata.ZkMigrationStateRecord:
		if rec.ZkMigrationState == statePre && !inTransaction {
			begin(false)
		}
		end = rec.ZkMigrationState == stateMigration && open && !inTransaction
	default:
		if open && !c.other && rec != nil && slices.Contains(copied, metadata.DumpName(rec.APIKey())) {
			c.transfer.Types[metadata.DumpName(rec.APIKey())]++
			c.transfer.Records++
		}
	}
	if end {
		c.transfer.End = momentOf(r)
	}
}

// stage returns the stage that the state of the migration stands for: in a log of Kafka 3.4, which wrote 1 when the controllers began to
// wait, it takes a topic to show that the copy was done.
func (c *chronicle) stage() Stage {
	switch state := c.img.Migration; {
	case state == nil:
	case *state == statePre, *state == stateMigration && c.level == release.LevelMigration && c.img.Topics.Len() == 0:
		return PreMigration
	case *state == stateMigration:
		return DualWrite
	case *state == statePost:
		return Finalised
	}
	return None
}

// empty means that the node was formatted and has not run.
func (c *chronicle) empty() bool {
	return c.img.Provenance.Offset < 0 || len(c.log.Segments)+len(c.log.Snapshots) == 0
}

// Comparison is what changed since a backup.
type Comparison struct {
	Backup     string `json:"backupName"`
	LastOffset int64  `json:"lastOffset"`
	Time       string `json:"time,omitempty"`
	Stage      Stage  `json:"stage"`
	Younger    bool   `json:"younger"` // the backup is of a later time than what it is compared with
	// Lost is what should have survived and is gone or different, New what there was none of, both by path and without secrets.
	Lost  []image.Change `json:"lostChanges"`
	New   []image.Change `json:"newChanges"`
	Usual int            `json:"usualChangeCount"` // counts the changes that every hour brings: leaders, ISRs, epochs, registrations
}

func (f *facts) since(backup []*metalog.Log) (*Comparison, error) {
	log, report, err := furthest(backup)
	if err != nil {
		return nil, err
	}
	if report.ClusterID != "" && f.cluster != "" && report.ClusterID != f.cluster {
		return nil, fmt.Errorf("%w: %s and %s (%s)", copies.ErrForeign, f.cluster, report.ClusterID, log.LogDir().Path)
	}
	then, err := readLog(log, f.in.Release)
	if err != nil {
		return nil, err
	}
	p := then.img.Provenance
	c := &Comparison{
		Backup: log.LogDir().Path, LastOffset: p.Offset, Time: image.Time(p.Timestamp), Stage: then.stage(),
		Younger: p.Timestamp > f.img.Provenance.Timestamp,
	}
	var lost, added []image.Change
	for _, change := range image.Diff(then.img, f.img) {
		switch {
		case strings.HasPrefix(change.Path, "/topics/") && strings.HasSuffix(change.Path, "/name"): // the ID says what became of the topic
		case change.Operation == image.Added:
			added = append(added, change)
		case usual(change):
			c.Usual++
		default:
			lost = append(lost, change)
		}
	}
	c.Lost, c.New = image.Masked(lost, false), image.Masked(added, false)
	return c, nil
}

// usual reports whether a removal or change is one that every hour brings.
func usual(c image.Change) bool {
	root, rest, _ := strings.Cut(strings.TrimPrefix(c.Path, "/"), "/")
	changed := c.Operation == image.Changed
	switch root {
	case "topics":
		moved := slices.ContainsFunc(c.Fields, func(f image.FieldChange) bool { return f.Name == "replicas" })
		return changed && !moved && !strings.HasSuffix(rest, "/id")
	case "brokers", "features":
		return changed
	}
	return !slices.Contains([]string{"configs", "quotas", "users", "acls"}, root)
}
