package preflight

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// What becomes of records in later versions than a release knows. Kafka's generated code looks at the version only inside nested structures; else it
// reads the fields it knows and wants to be at the end then. Seen with records appended to logs of 3.6.2 and 4.2.1, and in logs of 4.3.1 on older releases.
var (
	// refusals are Kafka's messages: a structure in the record refuses the version, or bytes are left behind the fields that are known.
	refusals = map[string]string{"RegisterBrokerRecord": "Can't read version VERSION of BrokerEndpoint", "PartitionRecord": "byte(s) of garbage after 3"}
	// unseen is what the release does not see, because the new fields are tagged.
	unseen = map[string]string{"PartitionChangeRecord": "the directories of the replicas", "BrokerRegistrationChangeRecord": "the log directories of the broker"}
)

type scan struct {
	rel      release.Release
	unstable bool
	// bootstrap means that the records are those of a file that begins a log; first, that the log is empty, so that they count.
	bootstrap, first bool

	findings []*Finding
	levels   map[string]int16
	registrations
	records  int64
	end      int64
	base     int64
	position int64
	file     *metalog.File
	// batch counts the batches; passed means that the present one is skipped.
	batch   int64
	passed  bool
	damaged bool // records may be missing
}

type group struct {
	id, name   string
	number     int16
	inSnapshot bool
}

func (c *checker) newScan() *scan {
	known := registrations{controllers: map[int32]int16{}, brokers: map[int32]int16{}}
	return &scan{rel: c.rel, unstable: c.node.UnstableFeatureVersions, levels: map[string]int16{}, position: -1, registrations: known}
}

// plain passes over partitions in versions that the release reads, which are most of a log.
func (s *scan) plain(value []byte) bool {
	if !metadata.OfPartition(value) {
		return false
	}
	t, _ := metadata.TypeOf(int16(value[1]))
	if highest, ok := t.HighestIn(s.rel); !ok || int16(value[2]) > highest {
		return false
	}
	s.records++
	return true
}

func (s *scan) record(r *metalog.Record) {
	if r.File != s.file || r.Position != s.position {
		s.file, s.position, s.base, s.passed = r.File, r.Position, r.Offset, false
		s.batch++
	}
	if !r.InSnapshot() {
		s.end = r.Offset + 1
	}
	if r.Control != nil {
		s.control(r)
	}
	if r.Record == nil {
		return
	}
	s.records++
	if !s.decodable(r) {
		return
	}
	s.registrations.take(r.Record)
	switch rec := r.Record.(type) {
	case *metadata.FeatureLevelRecord:
		s.level(r, rec)
	case *metadata.ZkMigrationStateRecord:
		s.migration(r, rec.ZkMigrationState)
	case *metadata.RegisterBrokerRecord:
		if rec.IsMigratingZkBroker && !release.Migrating.Contains(s.rel) {
			s.add(r, 0, Finding{
				Finding: at(zkBroker, finding.Place{}, "a broker registered in ZooKeeper mode; %s loads the record, but does not support such brokers", s.rel),
				Effect:  Note, Role: ControllerRole, Type: "RegisterBrokerRecord",
			})
		}
	}
}

// decodable reports whether the release makes of a record what was meant.
func (s *scan) decodable(r *metalog.Record) bool {
	key, version := r.Record.APIKey(), r.Version
	f := Finding{Effect: Stops, Role: AnyRole}
	t, ok := metadata.TypeOf(key)
	highest := int16(-1)
	if ok {
		f.Type = t.Name
		highest, ok = t.HighestIn(s.rel)
	} else {
		f.Type = fmt.Sprintf("type %d", key)
	}
	switch {
	case !ok:
		f.RecordVersion, f.Log = &version, []string{fmt.Sprintf("Unknown metadata id %d", key)}
		f.Finding = at(recordType, finding.Place{}, "%s is a record type that %s does not know", f.Type, s.rel)
	case f.Type == "UserScramCredentialRecord" && s.rel <= release.V3_4: // its layout changed without a new version
		f.Log = []string{"Failed to deserialize record with type 11"}
		f.Finding = at(recordLayout, finding.Place{}, "%s had another layout up to %s, which cannot read this one", f.Type, release.V3_4)
	case version > highest:
		f.RecordVersion = &version
		return s.laterVersion(r, f, highest)
	default:
		return true
	}
	if passesOver.Contains(s.rel) && !s.bootstrap {
		f.Effect, f.Message = Hides, f.Message+"; it logs a fault and skips the whole batch"
		s.passed = true // no level in the batch is applied either
		s.findings = slices.DeleteFunc(s.findings, func(f *Finding) bool { return f.applied() > 0 && f.batch == s.batch })
	}
	s.add(r, r.Version, f)
	return false
}

func (s *scan) laterVersion(r *metalog.Record, f Finding, highest int16) bool {
	f.Finding = at(recordVersion, finding.Place{}, "version %d of %s; %s knows versions up to %d", r.Version, f.Type, s.rel, highest)
	if refusal, ok := refusals[f.Type]; ok {
		f.Log = []string{strings.Replace(refusal, "VERSION", fmt.Sprint(r.Version), 1)}
	} else if fields, ok := unseen[f.Type]; ok {
		f.Effect, f.Message = Hides, f.Message+" and reads it without "+fields
	}
	s.add(r, r.Version, f)
	return f.Effect == Hides
}

// applied is 1 for a finding about a level, else 0: a batch is decoded before any of it is applied.
func (f *Finding) applied() int {
	if f.Rule == featureLevel.Slug || f.Rule == bootstrapLevel.Slug {
		return 1
	}
	return 0
}

// level checks a feature level. Each one counts, not only the last: they are applied one after the other.
func (s *scan) level(r *metalog.Record, rec *metadata.FeatureLevelRecord) {
	name, level := strings.Clone(rec.Name), rec.FeatureLevel
	can := supported(s.rel, name, s.unstable)
	f := Finding{Effect: Stops, Role: ControllerRole, Feature: name, Level: &level, Type: "FeatureLevelRecord"}
	if name == release.KRaftVersionFeature && can.has(level) {
		// 3.9 and 4.0 answer that kraft.version was raised, and later releases take it for 0 (seen on 3.9.2 and 4.0.2, then 4.1.2 and 4.4.0).
		f.Effect = Note
		f.Finding = at(kraftVersionRecord, finding.Place{}, "somebody asked Kafka 3.9 or 4.0 to raise kraft.version to %d: this record is all that they write, "+
			"and the quorum stays static", level)
		s.add(r, level, f)
		return
	}
	if s.levels[name] = level; level == 0 {
		delete(s.levels, name)
	}
	if can.has(level) || s.passed {
		return
	}
	known := true
	if name == release.MetadataVersionFeature {
		_, known = s.rel.MetadataVersionAt(level)
	}
	rule := featureLevel
	if s.first {
		rule = bootstrapLevel
	}
	f.Finding = at(rule, finding.Place{}, "%s is set to %s; %s supports %s", name, levelText(name, level), s.rel, can)
	unknown := fmt.Sprintf(unknownLevel.of(s.rel), level, s.rel.LatestMetadataVersion().Level)
	refusal := fmt.Sprintf("Tried to apply FeatureLevelRecord FeatureLevelRecord(name='%s', featureLevel=%d), but this controller only supports versions %s", name, level, can)
	switch {
	case s.bootstrap && !s.first: // the log has long taken the record over; the file is only looked at
		if known || !looksUp.Contains(s.rel) {
			return
		}
		f.Role, f.Log = AnyRole, []string{unknown}
	case known:
		f.Log = []string{refusal}
	default:
		f.Log = []string{refusal, unknown}
	}
	s.add(r, level, f)
}

func levelText(feature string, level int16) string {
	if name := release.MetadataVersionName(level); feature == release.MetadataVersionFeature && name != "" {
		return fmt.Sprintf("%d (%s)", level, name)
	}
	return fmt.Sprint(level)
}

// add files a finding about a record with those about the same version or level of the same thing.
func (s *scan) add(r *metalog.Record, number int16, f Finding) {
	f.group = group{f.Rule, cmp.Or(f.Feature, f.Type), number, r.InSnapshot()}
	offset := r.Offset
	i := slices.IndexFunc(s.findings, func(known *Finding) bool { return known.group == f.group })
	if i < 0 {
		i = len(s.findings)
		s.findings = append(s.findings, &f)
		f.File, f.batch, f.place, f.phase = r.File.Path, s.batch, s.base, s.phase(&f)
		if !r.InSnapshot() || s.bootstrap {
			f.Offset = &offset
		}
		if r.InSnapshot() {
			f.place = -1 // a snapshot comes first
		}
	}
	known := s.findings[i]
	known.Count++
	if known.Offset != nil {
		known.LastOffset = &offset
	}
}

func (s *scan) phase(f *Finding) phase {
	switch {
	case s.bootstrap && (f.applied() == 0 || !s.first || looksUp.Contains(s.rel)):
		return atBootstrap
	case scansFirst.Contains(s.rel) && f.applied() == 0 && f.Effect == Stops:
		return atScan
	}
	return atReplay
}

func (c *checker) take(s *scan) {
	for _, f := range s.findings {
		c.find(*f)
	}
}

// control checks a control record: those of dynamic quorums (KIP-853) are all that releases differ in.
func (s *scan) control(r *metalog.Record) {
	f := Finding{Finding: at(dynamicQuorum, finding.Place{}, ""), Effect: Stops, Role: AnyRole, Feature: release.KRaftVersionFeature, Level: new(int16(1)), Log: []string{noVoters}}
	switch rec := r.Control.(type) {
	case *metadata.KRaftVersionRecord:
		if rec.KRaftVersion == 0 {
			delete(s.levels, release.KRaftVersionFeature)
			return
		}
		s.levels[release.KRaftVersionFeature], f.Type = rec.KRaftVersion, "KRaftVersionRecord"
	case *metadata.VotersRecord:
		s.voters, f.Type = nil, "VotersRecord"
		for _, v := range rec.Voters {
			s.voters = append(s.voters, v.VoterId)
		}
	default:
		return
	}
	if dynamic.Contains(s.rel) {
		return
	}
	if scansFirst.Contains(s.rel) {
		f.Log = []string{"Next offset -1 must be greater than or equal to 0", noVoters}
	}
	f.Message = fmt.Sprintf("the voters are in the log (kraft.version 1); %s knows only controller.quorum.voters", s.rel)
	f.Fix = "kraft.version cannot be lowered: this quorum needs Kafka 3.9 or later"
	s.add(r, 1, f)
}

// The states of a migration from ZooKeeper that are not its end (org.apache.kafka.metadata.migration.ZkMigrationState).
const (
	migrationRuns  int8 = 1
	migrationWaits int8 = 2
)

// migration checks a state of the migration from ZooKeeper: 4.x reads it and does nothing about it. Only the last one counts.
func (s *scan) migration(r *metalog.Record, state int8) {
	s.findings = slices.DeleteFunc(s.findings, func(f *Finding) bool { return f.Rule == zkMigration.Slug })
	if (state == migrationRuns || state == migrationWaits) && !release.Migrating.Contains(s.rel) {
		f := Finding{
			Effect: Hides, Role: ControllerRole, Type: "ZkMigrationStateRecord",
			Finding: at(zkMigration, finding.Place{}, "the migration from ZooKeeper is not finished (%s); %s ignores that and continues in KRaft mode: the cluster loses the brokers that still run on ZooKeeper, and cannot go back",
				image.Name(image.MigrationStates, state), s.rel),
		}
		f.Fix = "finish the migration on 3.9 first: kraftctl migrate DIR shows what is missing"
		s.add(r, 0, f)
	}
}
