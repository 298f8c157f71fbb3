package survey

import (
	"slices"

	"github.com/kraftctl/kraftctl/inspect/revival"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// A scanner checks a sequence of records against a release, and collects the state that
// later checks need. It implements [load.Observer].
type scanner struct {
	rel             release.Release
	node            *config.Node
	isBootstrapFile bool // whether the records come from the file with the initial records
	initializesLog  bool // whether the node would write those records to its empty log

	// The highest versions of PartitionRecord and PartitionChangeRecord that the release
	// reads. They are looked up once, because nearly all records have one of these types.
	maxPartitionVersion, maxPartitionChangeVersion int16

	// The batch that contains the current record.
	file         *metalog.File
	position     int64 // byte position in file
	batchOffset  int64 // offset of the batch's first scanned record
	batchNumber  int64 // counts the batches across files
	batchSkipped bool  // whether the release skips the batch

	// The results so far.
	obstacles []Obstacle
	records   int64            // number of metadata records
	endOffset int64            // offset after the last record in a segment
	levels    map[string]int16 // nonzero feature levels by name
	voters    []int32          // voters in the last VotersRecord

	// The highest metadata.version that each controller's registration supports, by node ID.
	controllerMaxLevels map[int32]int16

	snapshotConfigs map[string]map[string]string // see Result.SnapshotConfigs
	topicConfigs    *revival.Tracker
}

// newScanner returns a scanner for a node that runs rel.
func newScanner(rel release.Release, node *config.Node) *scanner {
	return &scanner{
		rel:                       rel,
		node:                      node,
		levels:                    map[string]int16{},
		controllerMaxLevels:       map[int32]int16{},
		snapshotConfigs:           map[string]map[string]string{},
		topicConfigs:              revival.NewTracker(),
		maxPartitionVersion:       highestVersion(&metadata.PartitionRecord{}, rel),
		maxPartitionChangeVersion: highestVersion(&metadata.PartitionChangeRecord{}, rel),
	}
}

// Reset discards the results so far.
func (s *scanner) Reset() { *s = *newScanner(s.rel, s.node) }

// highestVersion returns the highest version of the record's type that rel reads, or -1 if
// rel does not support the type.
func highestVersion(record metadata.Record, rel release.Release) int16 {
	t, _ := metadata.TypeOf(record.APIKey()) // callers pass only known types
	if highest, ok := t.HighestIn(rel); ok {
		return highest
	}
	return -1
}

func (s *scanner) hasMetadataVersion() bool {
	_, ok := s.levels[release.MetadataVersionFeature]
	return ok
}

// IsPlainPartition reports whether value has the header of a PartitionRecord or
// PartitionChangeRecord in a version that the release reads.
func (s *scanner) IsPlainPartition(value []byte) bool {
	if _, _, ok := metadata.PartitionOf(value); !ok {
		return false
	}

	// PartitionOf has validated the header, which has one byte each for the frame version,
	// the record type and the record version.
	const typeIndex, versionIndex = 1, 2
	key := int16(value[typeIndex])
	version := int16(value[versionIndex])
	if key == new(metadata.PartitionRecord).APIKey() {
		return version <= s.maxPartitionVersion
	}
	return version <= s.maxPartitionChangeVersion
}

// Partition counts a partition record that was not decoded.
func (s *scanner) Partition(r *metalog.Record) {
	s.advanceTo(r)
	s.records++
}

// advanceTo updates the current batch and the end offset for the next record.
func (s *scanner) advanceTo(r *metalog.Record) {
	startsBatch := r.File != s.file || r.Position != s.position
	if startsBatch {
		s.file = r.File
		s.position = r.Position
		s.batchOffset = r.Offset
		s.batchNumber++
		s.batchSkipped = false
	}
	if !r.InSnapshot() {
		s.endOffset = r.Offset + 1
	}
}

// Record checks the next record.
func (s *scanner) Record(r *metalog.Record) {
	s.advanceTo(r)
	if r.Control != nil {
		s.checkControlRecord(r)
	}
	if r.Record == nil {
		return // r is a control record, or was skipped
	}

	s.records += 1 + r.SkippedNoOps
	if s.checkDecodable(r) {
		s.applyRecord(r)
	}
}

// applyRecord updates the results for a metadata record that the release can decode.
func (s *scanner) applyRecord(r *metalog.Record) {
	switch record := r.Record.(type) {
	case *metadata.FeatureLevelRecord:
		s.checkFeatureLevel(r, record)
	case *metadata.ConfigRecord:
		s.noteConfig(r, record)
		s.topicConfigs.Apply(r)
	case *metadata.TopicRecord:
		s.topicConfigs.Apply(r)
	case *metadata.ZkMigrationStateRecord:
		s.checkMigrationState(r, record.ZkMigrationState)
	case *metadata.RegisterControllerRecord:
		for _, feature := range record.Features {
			if feature.Name == release.MetadataVersionFeature {
				s.controllerMaxLevels[record.ControllerId] = feature.MaxSupportedVersion
			}
		}
	case *metadata.UnregisterControllerRecord:
		delete(s.controllerMaxLevels, record.ControllerId)
	case *metadata.RegisterBrokerRecord:
		s.checkZkBroker(r, record)
	}
}

// addObstacle adds o for record r. If an earlier record caused the same obstacle, it extends
// that obstacle instead.
func (s *scanner) addObstacle(r *metalog.Record, typeName string, o Obstacle) {
	o.Type = typeName
	i := slices.IndexFunc(s.obstacles, func(earlier Obstacle) bool { return isRepetition(earlier, o, r) })
	if i < 0 {
		s.obstacles = append(s.obstacles, s.locate(o, r))
		i = len(s.obstacles) - 1
	}

	merged := &s.obstacles[i]
	merged.Count += 1 + r.SkippedNoOps
	if merged.Offset != nil {
		merged.LastOffset = new(r.Offset)
	}
}

// isRepetition reports whether o, which r caused, describes the same fault as earlier. Faults
// in a snapshot and in the segments are reported separately.
func isRepetition(earlier, o Obstacle, r *metalog.Record) bool {
	wasInSnapshot := earlier.batchOffset == inSnapshot
	if earlier.Kind != o.Kind || wasInSnapshot != r.InSnapshot() {
		return false
	}
	if earlier.RecordVersion != nil && *earlier.RecordVersion != r.Version {
		return false
	}
	if o.Level != nil {
		return earlier.Feature == o.Feature && *earlier.Level == *o.Level
	}
	return earlier.Type == o.Type
}

// locate returns o with the location of r, which belongs to the current batch.
func (s *scanner) locate(o Obstacle, r *metalog.Record) Obstacle {
	o.File = r.File.Path
	o.InBootstrapFile = s.isBootstrapFile
	o.phase = s.phaseOf(&o)
	o.batchNumber = s.batchNumber
	o.batchOffset = s.batchOffset
	if r.InSnapshot() {
		o.batchOffset = inSnapshot
	}

	// Offsets within a snapshot would be mistaken for log offsets, so they are shown only for
	// the file with the initial records.
	if !r.InSnapshot() || s.isBootstrapFile {
		o.Offset = new(r.Offset)
	}
	return o
}

// phaseOf returns the phase of startup in which the release encounters o.
func (s *scanner) phaseOf(o *Obstacle) phase {
	if s.isBootstrapFile {
		// A controller that initializes the log notices an unsupported level only when it
		// replays the record, unless the release validates levels while reading the file.
		checksLevelsOnReplay := s.initializesLog && !validatesCheckpointLevel.Contains(s.rel)
		if o.isAboutLevel() && checksLevelsOnReplay {
			return atReplay
		}
		return atBootstrap
	}

	failsWhenDecoded := o.Effect == Stops && !o.isAboutLevel()
	if failsWhenDecoded && decodesBeforeReplay.Contains(s.rel) {
		return atScan
	}
	return atReplay
}
