package recovery

import (
	"errors"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/inspect/verify"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/record"
)

// checkSeedSnapshot checks that a seed replays without a fatal record, and that a node which has
// only the seed's newest snapshot has the same metadata as one that replays the log.
func checkSeedSnapshot(tb testing.TB, p *Plan) {
	tb.Helper()
	log := seedLog(tb, p)
	state, snapshots, err := verify.CheckSnapshots(log, image.Options{OnProblem: func(problem image.Problem) {
		if isFatalProblem(problem) {
			tb.Errorf("the seed cannot be replayed: %v", &problem)
		}
	}})
	if err != nil {
		tb.Fatal(err)
	}
	if isUninitialized(state) {
		return
	}

	want := metalog.SnapshotName(p.Seed.EndOffset, p.Seed.Epoch)
	if len(snapshots) == 0 {
		tb.Fatalf("the seed has no snapshot, want %s", want)
	}
	if got := snapshots[len(snapshots)-1]; got.Name != want || !got.Compared || len(got.Changes) > 0 {
		tb.Errorf("the newest snapshot is %+v, want %s without changes", got, want)
	}
}

var labMetadataVersion = &metadata.FeatureLevelRecord{Name: image.MetadataVersionFeature, FeatureLevel: 21}

// initializedVoter returns voter 1 of three, whose log has offsets 0 and 1.
func initializedVoter() *node {
	return newNode(1).elect(1, 1, 1, 2, 3).add(1, labMetadataVersion)
}

func lostMajority() Options { return Options{Node: defaultSeedNode, Dead: []int32{2, 3}} }

// snapshotOf adds a snapshot with the given records.
func (n *node) snapshotOf(offset int64, epoch int32, records ...metadata.Record) *node {
	content := new(node).control(epoch, &metadata.SnapshotHeaderRecord{}).add(epoch, records...).
		control(epoch, &metadata.SnapshotFooterRecord{})
	return n.file(metadataFolder+metalog.SnapshotName(offset, epoch), content.log)
}

func TestSnapshotEndsOutsideTransaction(t *testing.T) {
	n := initializedVoter().add(1, &metadata.BeginTransactionRecord{})
	checkSeedSnapshot(t, mustPlan(t, lostMajority(), n))
}

func TestSnapshotOmitsUnusedBootstrapRecords(t *testing.T) {
	user := &metadata.UserScramCredentialRecord{Name: "unused", Mechanism: image.ScramSHA256}
	n := initializedVoter().snapshotOf(0, 0, labMetadataVersion, user)

	p := mustPlanCopies(t, copiesOf(t, n), lostMajority())
	checkSeedSnapshot(t, p)
	state, _, err := image.LoadSkippingDamage(seedLog(t, p), image.End)
	if err != nil {
		t.Fatal(err)
	}
	if len(state.Users) > 0 {
		t.Errorf("the seed has the users %v, want none", state.Users)
	}
}

func TestFatalRecord(t *testing.T) {
	change := metadata.NewPartitionChangeRecord()
	change.TopicId = clusterid.ID{9}
	values := map[string][]byte{
		"unknown broker":    metadata.AppendFramed(nil, &metadata.FenceBrokerRecord{Id: 3}, 0),
		"unknown partition": metadata.AppendFramed(nil, change, 0),
		"unknown type":      {1, 120, 0, 0},
		"undecodable":       {1, 2, 0},
	}
	for name, value := range values {
		t.Run(name, func(t *testing.T) {
			// The batch has offsets 2 and 3.
			noOp := metadata.AppendFramed(nil, &metadata.NoOpRecord{}, 0)
			n := initializedVoter().batch(1, 0, record.Record{Value: noOp}, record.Record{Value: value}).addNoOps(1, 5)

			opts := lostMajority()
			_, err := NewPlan(copiesOf(t, n), opts)
			refusal, isRefusal := errors.AsType[*fault.Error](err)
			if !isRefusal || !strings.HasSuffix(refusal.Hint, "--end-offset 3") {
				t.Fatalf("NewPlan returned %#v, want a refusal that suggests --end-offset 3", err)
			}

			opts.EndOffset = new(int64(3))
			if p := mustPlan(t, opts, n); p.Loss.Kept != 2 || p.Loss.Safe {
				t.Errorf("with --end-offset 3, the loss is %+v, want a loss from offset 2", p.Loss)
			}

			// A broker skips the record, and later writes a valid snapshot.
			for _, end := range []int64{6, n.next} {
				p := mustPlan(t, lostMajority(), n.snapshotOf(end, 1, labMetadataVersion))
				if p.Seed.StartOffset != end || p.Loss.Kept != n.next || !verify.Log(seedLog(t, p)).Valid {
					t.Errorf("the seed keeps offsets %d to %d, want a valid log with %d to %d",
						p.Seed.StartOffset, p.Loss.Kept, end, n.next)
				}
			}
		})
	}
}
