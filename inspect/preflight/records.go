package preflight

import (
	"fmt"
	"slices"
	"strings"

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

	findings []Finding
	levels   map[string]int16
	// controllers and brokers are the highest levels of metadata.version that nodes have registered, by their IDs.
	controllers, brokers map[int32]int16
	voters               []int32 // those that the log names

	// The highest versions that the release reads. They are looked up once, because nearly
	// all records have one of these two types.
	partitionVersion, partitionChangeVersion int16

	records  int64
	end      int64
	base     int64
	position int64
	file     *metalog.File
	// batch counts the batches; passed means that the present one is skipped.
	batch   int64
	passed  bool
	damaged bool // records may be missing

	sawInvalidTopicConfig bool
	snapshotConfigs       map[string]map[string]string // see Report.SnapshotConfigs
}

func (c *checker) newScan() *scan {
	return &scan{
		rel:                    c.rel,
		unstable:               c.node.UnstableFeatureVersions,
		levels:                 map[string]int16{},
		controllers:            map[int32]int16{},
		brokers:                map[int32]int16{},
		partitionVersion:       highestVersion(&metadata.PartitionRecord{}, c.rel),
		partitionChangeVersion: highestVersion(&metadata.PartitionChangeRecord{}, c.rel),
	}
}

// highestVersion returns -1 if the release does not support the record's type.
func highestVersion(record metadata.Record, rel release.Release) int16 {
	t, _ := metadata.TypeOf(record.APIKey())
	if highest, ok := t.HighestIn(rel); ok {
		return highest
	}
	return -1
}

// isSupportedPartition reports whether value has the header of a PartitionRecord or
// PartitionChangeRecord in a version that the release reads.
func (s *scan) isSupportedPartition(value []byte) bool {
	if _, _, ok := metadata.PartitionOf(value); !ok {
		return false
	}
	key, version := int16(value[1]), int16(value[2])
	if key == new(metadata.PartitionRecord).APIKey() {
		return version <= s.partitionVersion
	}
	return version <= s.partitionChangeVersion
}

// plain passes over partitions in versions that the release reads, which are most of a log.
func (s *scan) plain(value []byte) bool {
	if !s.isSupportedPartition(value) || !metadata.Plain(value) {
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
	if r.Record == nil && !r.Encoded {
		return
	}
	s.records++
	if s.isSupportedPartition(r.Value) || !s.decodable(r) {
		return
	}
	switch rec := r.Record.(type) {
	case *metadata.FeatureLevelRecord:
		s.level(r, rec)
	case *metadata.ConfigRecord:
		s.config(r, rec)
	case *metadata.ZkMigrationStateRecord:
		s.migration(r, rec.ZkMigrationState)
	case *metadata.RegisterControllerRecord:
		for _, f := range rec.Features {
			if f.Name == release.MetadataVersionFeature {
				s.controllers[rec.ControllerId] = f.MaxSupportedVersion
			}
		}
	case *metadata.UnregisterControllerRecord:
		delete(s.controllers, rec.ControllerId)
	case *metadata.RegisterBrokerRecord:
		for _, f := range rec.Features {
			if f.Name == release.MetadataVersionFeature {
				s.brokers[rec.BrokerId] = f.MaxSupportedVersion
			}
		}
		if rec.IsMigratingZkBroker && !release.Migrating.Contains(s.rel) {
			f := zkBroker.at("", "a broker registered in ZooKeeper mode during a migration; Kafka %s supports only KRaft mode", s.rel)
			f.Evidence = []string{"the record is harmless; no action is needed if the broker now runs in KRaft mode"}
			s.add(r, "RegisterBrokerRecord", f)
		}
	}
}

// decodable reports whether the release makes of a record what was meant.
func (s *scan) decodable(r *metalog.Record) bool {
	key, version := r.Record.APIKey(), r.Version
	t, ok := metadata.TypeOf(key)
	var name string
	highest := int16(-1)
	if ok {
		name = t.Name
		highest, ok = t.HighestIn(s.rel)
	} else {
		name = fmt.Sprintf("type %d", key)
	}
	var f Finding
	switch {
	case !ok:
		f = recordType.at("", "Kafka %s does not support %s records", s.rel, name)
		f.RecordVersion, f.Log = new(version), []string{fmt.Sprintf("Unknown metadata id %d", key)}
	case name == "UserScramCredentialRecord" && s.rel <= release.V3_4: // its layout changed without a new version
		f = recordLayout.at("", "Kafka %s and earlier cannot read the current format of %s", release.V3_4, name)
		f.Log = []string{"Failed to deserialize record with type 11"}
	case version > highest:
		return s.laterVersion(r, name, highest)
	default:
		return true
	}
	if passesOver.Contains(s.rel) && !s.bootstrap {
		f.Effect, f.Evidence = Hides, []string{"Kafka will log a fault and skip the whole batch"}
		s.passed = true // no level in the batch is applied either
		s.findings = slices.DeleteFunc(s.findings, func(f Finding) bool { return f.applied() > 0 && f.batch == s.batch })
	}
	s.add(r, name, f)
	return false
}

func (s *scan) laterVersion(r *metalog.Record, name string, highest int16) bool {
	f := recordVersion.at("", "%s has version %d, but Kafka %s supports at most version %d", name, r.Version, s.rel, highest)
	f.RecordVersion = new(r.Version)
	if refusal, ok := refusals[name]; ok {
		f.Log = []string{strings.Replace(refusal, "VERSION", fmt.Sprint(r.Version), 1)}
	} else if fields, ok := unseen[name]; ok {
		f.Effect, f.Evidence = Hides, []string{"Kafka will read the record but ignore " + fields}
	}
	s.add(r, name, f)
	return f.Effect == Hides
}

// applied is 1 for a finding about a level, else 0: a batch is decoded before any of it is applied.
func (f *Finding) applied() int {
	if f.rule == featureLevel || f.rule == bootstrapLevel {
		return 1
	}
	return 0
}

// level checks a feature level. Each one counts, not only the last: they are applied one after the other.
func (s *scan) level(r *metalog.Record, rec *metadata.FeatureLevelRecord) {
	name, level := strings.Clone(rec.Name), rec.FeatureLevel
	can := supported(s.rel, name, s.unstable)
	add := func(f Finding) {
		f.Feature, f.Level = name, &level
		s.add(r, "FeatureLevelRecord", f)
	}
	if name == release.KRaftVersionFeature && can.Has(level) {
		// 3.9 and 4.0 answer that kraft.version was raised, and later releases take it for 0 (seen on 3.9.2 and 4.0.2, then 4.1.2 and 4.4.0).
		add(kraftVersionRecord.at("", "an upgrade to kraft.version %d on Kafka 3.9 or 4.0 had no effect; the quorum is still static", level))
		return
	}
	if s.levels[name] = level; level == 0 {
		delete(s.levels, name)
	}
	if can.Has(level) || s.passed {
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
	f := rule.at("", "%s is set to %s, but Kafka %s supports %s", name, levelText(name, level), s.rel, levelsText(can))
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
	add(f)
}

func levelText(feature string, level int16) string {
	if name := release.MetadataVersionName(level); feature == release.MetadataVersionFeature && name != "" {
		return fmt.Sprintf("%d (%s)", level, name)
	}
	return fmt.Sprint(level)
}

// levelsText describes the feature levels that a Kafka version supports.
func levelsText(levels image.Range) string {
	if levels.Min == levels.Max {
		return fmt.Sprintf("only level %d", levels.Min)
	}
	return fmt.Sprintf("levels %d to %d", levels.Min, levels.Max)
}

// inSnapshot is the place of what a snapshot has: it comes first.
const inSnapshot = -1

// add files a finding about a record of a type with those that say the same.
func (s *scan) add(r *metalog.Record, recordType string, f Finding) {
	i := slices.IndexFunc(s.findings, func(known Finding) bool {
		return known.MessageWithEvidence() == f.MessageWithEvidence() && (known.place == inSnapshot) == r.InSnapshot() &&
			(known.RecordVersion == nil || *known.RecordVersion == r.Version)
	})
	if i < 0 {
		f.Type, f.File, f.batch, f.place, f.phase = recordType, r.File.Path, s.batch, s.base, s.phase(&f)
		if !r.InSnapshot() || s.bootstrap {
			f.Offset = new(r.Offset)
		}
		if r.InSnapshot() {
			f.place = inSnapshot
		}
		i, s.findings = len(s.findings), append(s.findings, f)
	}
	known := &s.findings[i]
	known.Count++
	if known.Offset != nil {
		known.LastOffset = new(r.Offset)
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

// control checks a control record: those of dynamic quorums (KIP-853) are all that releases differ in.
func (s *scan) control(r *metalog.Record) {
	var name string
	switch rec := r.Control.(type) {
	case *metadata.KRaftVersionRecord:
		if rec.KRaftVersion == 0 {
			delete(s.levels, release.KRaftVersionFeature)
			return
		}
		s.levels[release.KRaftVersionFeature], name = rec.KRaftVersion, "KRaftVersionRecord"
	case *metadata.VotersRecord:
		s.voters, name = nil, "VotersRecord"
		for _, v := range rec.Voters {
			s.voters = append(s.voters, v.VoterId)
		}
	default:
		return
	}
	if dynamic.Contains(s.rel) {
		return
	}
	f := dynamicQuorum.at("", "the quorum is dynamic (kraft.version 1), but Kafka %s supports only static quorums", s.rel)
	f.Feature, f.Level, f.Log = release.KRaftVersionFeature, new(int16(1)), []string{noVoters}
	if scansFirst.Contains(s.rel) {
		f.Log = []string{"Next offset -1 must be greater than or equal to 0", noVoters}
	}
	f.Fix = "Use Kafka 3.9 or later for this quorum, because kraft.version cannot be downgraded."
	s.add(r, name, f)
}

// The states of a migration from ZooKeeper that are not its end (org.apache.kafka.metadata.migration.ZkMigrationState).
const (
	migrationRuns  int8 = 1
	migrationWaits int8 = 2
)

// migration checks a state of the migration from ZooKeeper: 4.x reads it and does nothing about it. Only the last one counts.
func (s *scan) migration(r *metalog.Record, state int8) {
	s.findings = slices.DeleteFunc(s.findings, func(f Finding) bool { return f.rule == zkMigration })
	if (state == migrationRuns || state == migrationWaits) && !release.Migrating.Contains(s.rel) {
		f := zkMigration.at("", "the ZooKeeper migration is not finished (state %s)", image.Name(image.MigrationStates, state))
		f.Evidence = []string{
			fmt.Sprintf("Kafka %s will ignore the migration and continue in KRaft mode", s.rel),
			"the cluster will lose the brokers that are still in ZooKeeper mode, and you cannot roll back to ZooKeeper",
		}
		f.Fix = "Finish the ZooKeeper migration on Kafka 3.9 first. Run 'kraftctl migrate DIR' to see the remaining steps."
		s.add(r, "ZkMigrationStateRecord", f)
	}
}
