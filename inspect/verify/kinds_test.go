package verify_test

import (
	"encoding/binary"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/inspect/verify"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/record"
	"github.com/kraftctl/kraftctl/testkit/lab"
)

// The files of a sampleLog.
const (
	sampleDir         = "node1/" + metalog.PartitionDir
	sampleSegment     = sampleDir + "/00000000000000000000.log"
	sampleIndex       = sampleDir + "/00000000000000000000.index"
	sampleTimeIndex   = sampleDir + "/00000000000000000000.timeindex"
	sampleLastSegment = sampleDir + "/00000000000000000007.log"
	sampleSnapshot    = sampleDir + "/00000000000000000006-0000000002.checkpoint"
	sampleEpochs      = sampleDir + "/leader-epoch-checkpoint"
	sampleQuorumState = sampleDir + "/quorum-state"
	sampleTopicID     = sampleDir + "/partition.metadata"
	sampleProperties  = "node1/meta.properties"
)

// A sampleLog is a valid log that is small enough to damage at an exact place:
//
//	offset   0        1       2-3     4        5      6      | 7      8
//	epoch    1        1       1       2        2      2      | 2      2
//	records  election voters  no-ops  election no-op  no-op  | no-op  no-op
//
// The second segment begins at offset 7, and the snapshot ends before offset 6.
type sampleLog struct {
	files    fstest.MapFS
	position map[int64]int // of each batch in the first segment, by base offset
}

var sampleNoOp = &metadata.NoOpRecord{}

func newSampleLog() *sampleLog {
	node := lab.NewNode(nodeID).SetQuorumState(secondEpoch, nodeID, nodeID)
	position := map[int64]int{0: 0}
	position[1] = node.Elect(firstEpoch, nodeID, nodeID).Size()
	position[2] = node.Control(firstEpoch, onlyVoter(nodeID)).Size()
	position[4] = node.Append(firstEpoch, sampleNoOp, sampleNoOp).Size()
	position[5] = node.Elect(secondEpoch, nodeID, nodeID).Size()
	position[6] = node.Append(secondEpoch, sampleNoOp).Size()
	position[7] = node.Append(secondEpoch, sampleNoOp).Size()

	s := &sampleLog{files: node.Snapshot(6, secondEpoch, onlyVoter(nodeID)).Files(), position: position}
	s.setLastSegment(7, secondEpoch, sampleNoOp)
	s.setIndex(indexEntry{2, position[2]}, indexEntry{5, position[5]})
	s.setTimeIndex(timeEntry{timestampOf(2), 3}, timeEntry{timestampOf(5), 5})
	s.write(sampleEpochs, "0\n2\n1 0\n2 4\n")
	s.write(sampleTopicID, "version: 0\ntopic_id: "+metalog.TopicID.String())
	return s
}

func onlyVoter(id int32) *metadata.VotersRecord {
	return &metadata.VotersRecord{Voters: []metadata.Voter{{VoterId: id, VoterDirectoryId: metadata.UUID{1}}}}
}

// timestampOf returns the timestamp of the batch that begins at offset.
func timestampOf(offset int64) int64 { return lab.BaseTimestamp + 1000*offset }

func (s *sampleLog) write(name, content string) { overwrite(name, content)(s.files) }

// flip inverts the bits of mask in the batch that begins at offset. field is the position in that batch.
func (s *sampleLog) flip(offset int64, field int, mask byte) {
	flipBits(sampleSegment, s.position[offset]+field, mask)(s.files)
}

// setLastSegment replaces the second segment with one that has a batch with first, and then a no-op.
func (s *sampleLog) setLastSegment(base int64, epoch int32, first metadata.Record) {
	name := segmentAt(base)
	delete(s.files, sampleLastSegment)
	s.files[name] = lab.NewNode(nodeID).StartAt(base).Append(epoch, first).Append(epoch, sampleNoOp).Files()[name]
}

func segmentAt(base int64) string { return sampleDir + "/" + metalog.SegmentName(base) }

// setSnapshot replaces the snapshot with one that has exactly the given records.
func (s *sampleLog) setSnapshot(controls ...metadata.Control) {
	content := lab.NewNode(nodeID)
	for _, control := range controls {
		content.Control(secondEpoch, control)
	}
	s.files[sampleSnapshot] = content.Files()[sampleSegment]
}

type indexEntry struct{ offset, position int }

func (s *sampleLog) setIndex(entries ...indexEntry) {
	var data []byte
	for _, e := range entries {
		data = binary.BigEndian.AppendUint32(data, uint32(e.offset))
		data = binary.BigEndian.AppendUint32(data, uint32(e.position))
	}
	s.write(sampleIndex, string(data))
}

type timeEntry struct{ timestamp, offset int64 }

func (s *sampleLog) setTimeIndex(entries ...timeEntry) {
	var data []byte
	for _, e := range entries {
		data = binary.BigEndian.AppendUint64(data, uint64(e.timestamp))
		data = binary.BigEndian.AppendUint32(data, uint32(e.offset))
	}
	s.write(sampleTimeIndex, string(data))
}

// A kindTest damages a sampleLog, and names a problem that must be reported.
type kindTest struct {
	kind    metalog.DamageKind
	file    string
	message string // a part of the problem's message
	damage  func(s *sampleLog)
}

// kindTests has at least one test for each kind of damage. Where a value can be too high or too low,
// there is a test for each, and the value is off by the smallest possible amount.
var kindTests = slices.Concat(batchTests(), segmentTests(), indexTests(), snapshotTests(), stateFileTests())

func batchTests() []kindTest {
	// Positions in the header of a batch. Its numbers are big-endian.
	const (
		offsetLowByte  = 7
		lengthHighByte = 8
		epochLowByte   = 15
		magicByte      = 16
		crcByte        = 17
	)
	return []kindTest{
		{metalog.BadCRC, sampleSegment, "CRC mismatch", func(s *sampleLog) { s.flip(2, crcByte, 1) }},
		{metalog.BadLength, sampleSegment, "below the minimum", func(s *sampleLog) { s.flip(2, lengthHighByte, 0x80) }},
		{metalog.BadMagic, sampleSegment, "invalid magic byte 3", func(s *sampleLog) { s.flip(2, magicByte, 1) }},
		{metalog.BadOffset, sampleSegment, "base offset 3", func(s *sampleLog) { s.flip(2, offsetLowByte, 1) }},
		{metalog.EpochBack, sampleSegment, "from 1 to 0", func(s *sampleLog) { s.flip(2, epochLowByte, 1) }},
		{metalog.Truncated, sampleSegment, "", func(s *sampleLog) { truncateBy(sampleSegment, 1)(s.files) }},
		{metalog.ZeroTail, sampleSegment, "100 zero bytes", func(s *sampleLog) {
			s.write(sampleSegment, string(s.files[sampleSegment].Data)+strings.Repeat("\x00", 100))
		}},
		{metalog.Undecodable, sampleLastSegment, "frame version 5", func(s *sampleLog) {
			header := record.NewBatch(7, secondEpoch, timestampOf(7))
			batch := record.AppendBatch(nil, header, []record.Record{{Value: []byte{5, 20, 0, 0}}})
			s.write(sampleLastSegment, string(batch))
		}},
		{verify.InvalidText, sampleLastSegment, "not valid UTF-8", func(s *sampleLog) {
			s.setLastSegment(7, secondEpoch, &metadata.TopicRecord{Name: "\xff"})
		}},
	}
}

func segmentTests() []kindTest {
	return []kindTest{
		{metalog.Gap, segmentAt(8), "offsets 7 to 7 are missing", func(s *sampleLog) {
			s.setLastSegment(8, secondEpoch, sampleNoOp)
		}},
		{metalog.Overlap, segmentAt(6), "this segment starts at offset 6", func(s *sampleLog) {
			s.setLastSegment(6, secondEpoch, sampleNoOp)
		}},
		{metalog.EpochBack, sampleLastSegment, "lower than epoch 2 in the previous segment", func(s *sampleLog) {
			s.setLastSegment(7, firstEpoch, sampleNoOp)
		}},
		{verify.NoLeaderChange, sampleLastSegment, "epoch 3, which begins at offset 7", func(s *sampleLog) {
			s.setLastSegment(7, secondEpoch+1, sampleNoOp)
		}},
		{verify.MissingStart, sampleLastSegment, "starts at offset 7", func(s *sampleLog) {
			delete(s.files, sampleSegment)
		}},
	}
}

func indexTests() []kindTest {
	const kind = verify.BadIndexEntry
	return []kindTest{
		{kind, sampleTimeIndex, "for offset 3, but the batch has timestamp", func(s *sampleLog) {
			s.setTimeIndex(timeEntry{timestampOf(2) - 1, 3})
		}},
		{kind, sampleTimeIndex, "for offset 2, but the batch has timestamp", func(s *sampleLog) {
			s.setTimeIndex(timeEntry{timestampOf(2) + 1, 2})
		}},
		{kind, sampleTimeIndex, "entry 1: timestamp", func(s *sampleLog) {
			s.setTimeIndex(timeEntry{timestampOf(2), 3}, timeEntry{timestampOf(2) - 1, 5})
		}},
		{kind, sampleIndex, "points inside the batch", func(s *sampleLog) {
			s.setIndex(indexEntry{2, s.position[2] + 1})
		}},
		{kind, sampleIndex, "but that batch starts at offset 2", func(s *sampleLog) {
			s.setIndex(indexEntry{1, s.position[2]})
		}},
		{kind, sampleIndex, "offset 7 is outside the segment", func(s *sampleLog) {
			s.setIndex(indexEntry{7, s.position[6]})
		}},
		{kind, sampleIndex, "is outside the segment (", func(s *sampleLog) {
			s.setIndex(indexEntry{6, s.position[7]})
		}},
		{kind, sampleIndex, "entry 1: offset 2 is out of order", func(s *sampleLog) {
			s.setIndex(indexEntry{3, s.position[1]}, indexEntry{2, s.position[2]})
		}},
		{kind, sampleIndex, "out of order (the previous entry has position", func(s *sampleLog) {
			s.setIndex(indexEntry{2, s.position[2]}, indexEntry{3, s.position[2]})
		}},
		{verify.Unreadable, sampleIndex, "7 of 8 bytes", func(s *sampleLog) {
			s.write(sampleIndex, "\x00\x00\x00\x02\x00\x00\x01")
		}},
	}
}

func snapshotTests() []kindTest {
	header := &metadata.SnapshotHeaderRecord{LastContainedLogTimestamp: timestampOf(5)}
	footer := &metadata.SnapshotFooterRecord{}
	voters := onlyVoter(nodeID)
	renamed := func(kind metalog.DamageKind, end int64, epoch int32, message string) kindTest {
		name := sampleDir + "/" + metalog.SnapshotName(end, epoch)
		return kindTest{kind, name, message, func(s *sampleLog) { rename(sampleSnapshot, name)(s.files) }}
	}
	return []kindTest{
		{verify.NoHeader, sampleSnapshot, "the first record is KRAFT_VOTERS", func(s *sampleLog) {
			s.setSnapshot(voters, footer)
		}},
		{verify.NoFooter, sampleSnapshot, "the last record is KRAFT_VOTERS", func(s *sampleLog) {
			s.setSnapshot(header, voters)
		}},
		{verify.NoFooter, sampleSnapshot, "2 SNAPSHOT_HEADER records", func(s *sampleLog) {
			s.setSnapshot(header, header, voters, footer)
		}},
		{verify.NoFooter, sampleSnapshot, "2 SNAPSHOT_FOOTER records", func(s *sampleLog) {
			s.setSnapshot(header, voters, footer, footer)
		}},
		{metalog.WrongVoters, sampleSnapshot, "has voters [2], but the log sets voters [1]", func(s *sampleLog) {
			s.setSnapshot(header, onlyVoter(2), footer)
		}},
		renamed(metalog.OtherHistory, 5, firstEpoch, "has epoch 1, but offset 4 in the log has epoch 2"),
		renamed(verify.WrongSnapshotID, 5, secondEpoch+1, "has epoch 3, but offset 4 in the log has epoch 2"),
		renamed(verify.WrongSnapshotID, 10, secondEpoch+1, "the log ends earlier, at offset 9"),
	}
}

func stateFileTests() []kindTest {
	written := func(kind metalog.DamageKind, file, content, message string) kindTest {
		return kindTest{kind, file, message, func(s *sampleLog) { s.write(file, content) }}
	}
	staleState := lab.NewNode(nodeID).SetQuorumState(firstEpoch, nodeID, nodeID).QuorumState

	// leader-epoch-checkpoint has a version, a count and one "EPOCH OFFSET" line per entry.
	return []kindTest{
		written(verify.WrongEpochs, sampleEpochs, "0\n2\n1 0\n2 3\n", "but at offset 3 in this file"),
		written(verify.WrongEpochs, sampleEpochs, "0\n2\n1 0\n2 5\n", "but at offset 5 in this file"),
		written(verify.WrongEpochs, sampleEpochs, "0\n1\n1 0\n", "the entry for epoch 2 is missing"),
		written(verify.WrongEpochs, sampleEpochs, "0\n3\n1 0\n2 4\n3 8\n", "does not contain that epoch"),
		written(verify.WrongEpochs, sampleEpochs, "0\n3\n1 0\n2 4\n2 4\n", "epoch 2 (offset 4) follows epoch 2"),
		written(verify.WrongEpochs, sampleEpochs, "0\n3\n1 0\n2 4\n3 3\n", "epoch 3 (offset 3) follows epoch 2"),
		written(verify.Unreadable, sampleEpochs, "0\n2\n1 0\n", ""),
		written(verify.StaleQuorumEpoch, sampleQuorumState, staleState, "has epoch 1, but the log contains"),
		written(verify.WrongTopicID, sampleTopicID, "version: 0\ntopic_id: "+lab.ClusterID, "invalid topic ID"),
		written(verify.BadIdentity, sampleProperties, "version=0\n", "does not contain a node ID"),
	}
}

// Otherwise, the tests of kindTests could pass without their damage.
func TestSampleLogIsValid(t *testing.T) {
	for _, f := range verifyDir(t, newSampleLog().files, sampleDir).Files {
		if f.Verdict != verify.Valid {
			t.Errorf("%s is %s, want valid; problems: %s", f.Path, f.Verdict, describeProblems(f))
		}
	}
}

func TestEachKindOfDamageIsReported(t *testing.T) {
	for _, test := range kindTests {
		t.Run(test.kind.String()+"/"+test.message, func(t *testing.T) {
			sample := newSampleLog()
			test.damage(sample)
			report := verifyDir(t, sample.files, sampleDir)
			if report.Valid {
				t.Error("the report is valid")
			}

			i := slices.IndexFunc(report.Files, func(f *verify.File) bool { return f.Path == test.file })
			if i < 0 {
				t.Fatalf("the report lacks %s", test.file)
			}
			f := report.Files[i]
			isExpected := func(p *verify.Problem) bool {
				return p.Kind == test.kind && strings.Contains(p.Message, test.message)
			}
			if f.Verdict != verify.Damaged || !slices.ContainsFunc(f.Problems, isExpected) {
				t.Errorf("%s is %s, want damaged by %s with %q; problems: %s",
					f.Path, f.Verdict, test.kind, test.message, describeProblems(f))
			}
			for _, p := range f.Problems {
				if p.Kafka == "" {
					t.Errorf("problem %s has no consequence", p.Kind)
				}
			}
		})
	}
}

func describeProblems(f *verify.File) string {
	var b strings.Builder
	for _, p := range f.Problems {
		fmt.Fprintf(&b, "\n%s: %s", p.Kind, p.Message)
	}
	return b.String()
}

func TestEachKindOfDamageHasATest(t *testing.T) {
	// A log that has lost its end needs evidence from several files, and has its own tests.
	tested := []metalog.DamageKind{"missing-segment"}
	for _, test := range kindTests {
		tested = append(tested, test.kind)
	}

	declared := slices.Concat(declaredKinds(t, "."), declaredKinds(t, "../../kraft/metalog"))
	for _, kind := range declared {
		if !slices.Contains(tested, kind) {
			t.Errorf("kindTests has no test for %q", kind)
		}
	}

	// This also fails if declaredKinds no longer finds the constants.
	for _, kind := range tested {
		if !slices.Contains(declared, kind) {
			t.Errorf("%q is not a constant of type DamageKind", kind)
		}
	}
}

// declaredKinds returns the values of the constants of type DamageKind in the package in dir. It
// includes an untyped constant in the same block, which the compiler also accepts as a kind.
func declaredKinds(t *testing.T, dir string) []metalog.DamageKind {
	t.Helper()
	names, err := filepath.Glob(filepath.Join(dir, "*.go"))
	if err != nil {
		t.Fatal(err)
	}

	var kinds []metalog.DamageKind
	for _, name := range names {
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for _, decl := range file.Decls {
			block, ok := decl.(*ast.GenDecl)
			if !ok || block.Tok != token.CONST || !slices.ContainsFunc(block.Specs, hasKindType) {
				continue
			}
			ast.Inspect(block, func(node ast.Node) bool {
				if literal, ok := node.(*ast.BasicLit); ok && literal.Kind == token.STRING {
					kinds = append(kinds, metalog.DamageKind(strings.Trim(literal.Value, `"`)))
				}
				return true
			})
		}
	}
	return kinds
}

func hasKindType(spec ast.Spec) bool {
	constant, ok := spec.(*ast.ValueSpec)
	return ok && constant.Type != nil && strings.HasSuffix(types.ExprString(constant.Type), "DamageKind")
}
