package migration

import (
	"cmp"
	"maps"
	"slices"

	"github.com/kraftctl/kraftctl/inspect/compare"
	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
)

// Input is what a report is made of.
type Input struct {
	Logs        []*metalog.Log        // the metadata logs of nodes of one cluster
	Directories []metaprops.Directory // log directories without one: those of brokers on ZooKeeper
	Configs     []*Config             // the nodes' configurations
	Release     release.Release       // what the nodes run
	Backup      []*metalog.Log        // the metadata logs of an earlier time to compare with; none to leave that out
}

// Report is where a migration stands. Its JSON form is stable at version 1.
type Report struct {
	Version         int    `json:"version"`
	ClusterID       string `json:"clusterId,omitempty"`
	Release         string `json:"kafkaVersion"`
	MetadataVersion string `json:"metadataVersion,omitempty"` // the name of the finalised metadata.version; empty when no log has one
	Stage           Stage  `json:"stage"`
	Hybrid          bool   `json:"hybrid"`
	Origin          Origin `json:"origin"` // what the cluster began as
	Why             string `json:"why"`    // says in a sentence what the stage is read from
	// State is the name of the last ZkMigrationStateRecord's state; empty when there is none.
	State string `json:"migrationState,omitempty"`
	// Log is the copy of the metadata log all this was read from: the one that goes furthest; nil when none was given.
	Log      *LogRead          `json:"log,omitempty"`
	Copies   []CopyRead        `json:"copies"`
	Stages   []Transition      `json:"stages"`
	Transfer *Transfer         `json:"transfer,omitempty"` // the copy of the metadata from ZooKeeper; nil when no log has it
	Aborted  []Aborted         `json:"aborted"`
	Nodes    []Node            `json:"nodes"`
	Blockers []finding.Finding `json:"blockers"`
	Warnings []finding.Finding `json:"findings"`
	Next     Step              `json:"nextStage"`
	Back     Step              `json:"previousStage"`
	Done     bool              `json:"done"` // nothing is left to migrate: the cluster was born in KRaft, or runs Kafka 4
	Kafka4   Readiness         `json:"kafka4"`
	Compared *Comparison       `json:"comparison,omitempty"` // what changed since the backup; nil when none was given
}

// LogRead names the copy that was read, and where it ends.
type LogRead struct {
	Name       string `json:"name"`
	LastOffset int64  `json:"lastOffset"`
	LastEpoch  int32  `json:"lastEpoch"`
	Time       string `json:"time,omitempty"`
}

// CopyRead is how one of several copies stands to the one that was read.
type CopyRead struct {
	Name      string           `json:"name"`
	EndOffset int64            `json:"endOffset"`
	LastEpoch int32            `json:"lastEpoch"`
	Relation  compare.Relation `json:"relation"`
}

// Step is a way to another stage.
type Step struct {
	To       string   `json:"stage"`        // names where it leads; empty when there is nowhere to go
	Possible bool     `json:"possible"`     // there is such a way at all
	Final    bool     `json:"irreversible"` // there is no way back from there
	Steps    []string `json:"actions"`
	Notes    []string `json:"notes"`
}

// Valid reports whether nothing blocks, and nothing that should have survived since the backup is gone or different.
func (r *Report) Valid() bool {
	return len(r.Blockers) == 0 && (r.Compared == nil || len(r.Compared.Lost) == 0)
}

// Examine makes the report. The error is [copies.ErrForeign] or one of reading.
func Examine(in Input) (*Report, error) {
	f, err := gather(in)
	if err != nil {
		return nil, err
	}
	r := &Report{
		Version: 1, ClusterID: f.cluster, Release: in.Release.String(), Stage: f.stage, Hybrid: f.stage == DualWrite && len(f.remaining()) > 0,
		Origin: f.origin, Why: f.why, Copies: f.copies, Stages: append([]Transition{}, f.history...), Transfer: f.transfer,
		Aborted: append([]Aborted{}, f.aborted...), Nodes: f.nodes(), Done: f.done(), Next: f.next(), Back: f.back(),
	}
	if f.img.Migration != nil {
		r.State = image.MigrationStates[*f.img.Migration]
	}
	if f.level > 0 {
		r.MetadataVersion = versionName(f.level)
	}
	if f.log != nil {
		end := image.New().Provenance
		if !f.empty() {
			end = f.img.Provenance
		}
		r.Log = &LogRead{Name: f.log.LogDir().Path, LastOffset: end.Offset, LastEpoch: end.Epoch, Time: image.Time(end.Timestamp)}
	}
	r.Blockers, r.Warnings = f.check()
	if r.Kafka4, err = f.kafka4(len(r.Blockers)); err == nil && len(in.Backup) > 0 {
		r.Compared, err = f.since(in.Backup)
	}
	return r, err
}

type facts struct {
	*chronicle
	in      Input
	stage   Stage
	origin  Origin
	why     string
	cluster string                // the cluster's ID; empty when no meta.properties has it
	voters  []int32               // the IDs of the quorum's voters, sorted
	metas   []metaprops.Directory // the log directories with a meta.properties, those with a metadata log first
	// copies are those that were given, diverging those of them that contradict the one that was read.
	copies, diverging []CopyRead
}

// agreeing are the relations of copies that do not contradict each other. That the one that was read is damaged, log-damaged says.
var agreeing = []compare.Relation{compare.Reference, compare.Same, compare.Behind, compare.Empty, compare.NoOverlap, compare.Damaged}

func gather(in Input) (*facts, error) {
	f := &facts{in: in, chronicle: newChronicle(), copies: []CopyRead{}}
	if len(in.Logs) > 0 {
		read, report, err := furthest(in.Logs)
		if err != nil {
			return nil, err
		}
		if f.chronicle, err = readLog(read, in.Release); err != nil {
			return nil, err
		}
		f.cluster, f.voters = report.ClusterID, slices.Clone(report.Voters)
		for _, c := range report.Copies {
			one := CopyRead{Name: c.Name, EndOffset: c.EndOffset, LastEpoch: c.LastEpoch, Relation: c.Relation}
			damaged := c.Name != report.Reference && c.Damages > 0
			if damaged {
				one.Relation = compare.Damaged
			}
			if damaged || !slices.Contains(agreeing, c.Relation) {
				f.diverging = append(f.diverging, one)
			}
			f.copies = append(f.copies, one)
		}
	}
	for _, log := range in.Logs {
		if p, err := log.LogDir().Properties(); err == nil {
			f.metas = append(f.metas, metaprops.Directory{Path: log.LogDir().Path, Properties: p})
		}
	}
	f.metas = append(f.metas, in.Directories...)
	for _, d := range f.metas {
		f.cluster = cmp.Or(f.cluster, d.Properties.ClusterID)
	}
	f.elect()
	f.decide()
	return f, nil
}

// elect finds the voters: those the log names, and, where it holds no voter set of its own (kraft.version 0), those of the
// configurations, which are what Kafka goes by.
func (f *facts) elect() {
	f.voters = slices.AppendSeq(f.voters, maps.Keys(f.img.Voters))
	if len(f.img.Voters) == 0 {
		for _, c := range f.in.Configs {
			f.voters = append(f.voters, c.node().VoterIDs()...)
		}
	}
	slices.Sort(f.voters)
	f.voters = slices.Compact(f.voters)
}

func furthest(logs []*metalog.Log) (*metalog.Log, *compare.Report, error) {
	all, err := copies.Read(logs)
	if err != nil {
		return nil, nil, err
	}
	report, err := compare.Copies(all, compare.Options{NoStates: true})
	if err != nil {
		return nil, nil, err
	}
	at := slices.IndexFunc(report.Copies, func(c compare.CopyReport) bool { return c.Name == report.Reference })
	return all[at].Log, report, nil
}

func (f *facts) decide() {
	f.stage = f.chronicle.stage()
	f.origin = FromZooKeeper
	switch f.stage {
	case PreMigration:
		f.why = "the controllers are waiting for the brokers to register; nothing has been copied from ZooKeeper yet"
		if f.transfer != nil && f.transfer.Transaction && f.transfer.End == nil {
			f.why = "copying the metadata from ZooKeeper has started but has not finished"
		}
	case DualWrite:
		f.why = "the metadata was copied from ZooKeeper, and every change is written to both KRaft and ZooKeeper"
	case Finalised:
		f.why = "the metadata was copied from ZooKeeper, and changes are no longer written to ZooKeeper"
	case None:
		f.origin, f.why = f.unmigrated()
	}
}

// unmigrated shows what a cluster is whose log has nothing of a migration.
func (f *facts) unmigrated() (Origin, string) {
	zookeeper := len(f.configured(ZooKeeper, Migrating, Guiding)) > 0 ||
		slices.ContainsFunc(f.metas, func(d metaprops.Directory) bool { return d.Properties.Version == 0 })
	switch {
	case f.img.Migration == nil && len(f.problems) > 0 && !f.past4():
		return FromUnknown, "part of the metadata log is unreadable, and the rest shows no migration"
	case f.img.Migration != nil:
		return FromKRaft, "the cluster was created in KRaft mode, not migrated from ZooKeeper"
	case f.log != nil && !f.empty() && (len(f.log.Segments) == 0 || f.log.Segments[0].Offset > 0) && f.past4():
		return FromUnknown,
			"the cluster runs in KRaft mode; the metadata log no longer shows whether it was migrated"
	case f.log != nil && !f.empty():
		return FromKRaft, "the metadata log shows no migration, so the cluster was created in KRaft mode"
	case zookeeper && f.log != nil:
		return FromZooKeeper,
			"the brokers run in ZooKeeper mode; the controllers are formatted but have never started"
	case zookeeper:
		return FromZooKeeper, "the brokers run in ZooKeeper mode, and no metadata log was specified"
	case f.log != nil:
		return FromUnknown, "the node is formatted but has never started"
	}
	return FromKRaft, "no node is configured for ZooKeeper"
}

// past4 means that the metadata.version is one that no release before 4.0 has.
func (f *facts) past4() bool { return f.level > release.V3_9.LatestStableMetadataVersion().Level }

// done means that nothing is left to migrate: the cluster has got past it, or was born in KRaft and no node says otherwise.
func (f *facts) done() bool {
	return len(f.configured(ZooKeeper, Migrating, Guiding)) == 0 && (f.past4() || f.stage == None && f.origin == FromKRaft)
}

func versionName(level int16) string { return cmp.Or(release.MetadataVersionName(level), "unknown") }
