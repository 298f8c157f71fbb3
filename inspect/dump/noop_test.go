package dump_test

import (
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/inspect/dump"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// A pattern that matches every line selects the same records, but disables the skipping of no-op
// batches.
func TestCompactDumpIsSameWhenNoOpsAreSkipped(t *testing.T) {
	const (
		name        = "00000000000000000000.log"
		recordCount = 600
		startTime   = 1767225600000
	)
	noOp := metadata.AppendFramed(nil, &metadata.NoOpRecord{}, 0)
	other := metadata.AppendFramed(nil, &metadata.UnfenceBrokerRecord{}, 0)
	types, err := dump.ParseTypes([]string{"no-op", "unfence-broker"})
	if err != nil {
		t.Fatal(err)
	}

	for seed := range uint64(200) {
		random := rand.New(rand.NewPCG(seed, 0))
		builder := metalog.BatchBuilder{Epoch: 1}
		now := int64(startTime)
		for range recordCount {
			now++
			switch random.IntN(200) {
			case 0:
				builder.Values(now, other)
			case 1:
				now -= random.Int64N(100)
			case 2:
				builder.Next++
			}
			builder.Values(now, noOp)
		}
		builder.Data[random.IntN(len(builder.Data))] ^= 1 << random.IntN(8)

		selected := metalog.Whole()
		switch bound := random.Int64N(recordCount); seed % 3 {
		case 0:
			selected.From = bound / 2
			selected.To = bound
		case 1:
			selected.FromTime = startTime + bound/2
			selected.ToTime = startTime + bound
		}

		file := openFile(t, fstest.MapFS{name: {Data: builder.Data}}, name)
		run := func(grep *regexp.Regexp) string {
			var out, damage strings.Builder
			filter := dump.Filter{Range: &selected, Types: types, Grep: grep}
			opts := dump.Options{Compact: true, Reverse: seed%2 == 0, Filter: filter}
			err := dump.Run(sequenceOf(file), opts, &out, func(d *metalog.Damage) { damage.WriteString(d.Error()) })
			if err != nil {
				t.Fatal(err)
			}
			return out.String() + damage.String()
		}
		if got, want := run(nil), run(regexp.MustCompile("")); got != want {
			t.Fatalf("seed %d, range %+v: got:\n%s\nwant:\n%s", seed, selected, got, want)
		}
	}
}

func TestOnlyValidNoOpsAreOmitted(t *testing.T) {
	const name = "00000000000000000000.log"
	noOp := metadata.AppendFramed(nil, &metadata.NoOpRecord{}, 0)
	other := metadata.AppendFramed(nil, &metadata.UnfenceBrokerRecord{}, 0)

	builder := metalog.BatchBuilder{Epoch: 1}
	builder.Values(1, noOp, other, noOp) // offsets 0 to 2
	builder.Values(1, noOp, noOp)
	builder.Values(1, noOp[:len(noOp)-1]) // offset 5 is malformed
	corruptBatch := len(builder.Data)
	for range 3 {
		builder.Values(1, noOp)
	}
	const timestampPos = 34
	builder.Data[corruptBatch+timestampPos]++ // offset 6 has a wrong CRC

	query, err := dump.NewQuery(".offset")
	if err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	var damaged []int64
	file := openFile(t, fstest.MapFS{name: {Data: builder.Data}}, name)
	opts := dump.Options{Compact: true, Filter: dump.Filter{Query: query}}
	err = dump.Run(sequenceOf(file), opts, &out, func(d *metalog.Damage) { damaged = append(damaged, d.FirstOffset) })
	if err != nil {
		t.Fatal(err)
	}

	printed := regexp.MustCompile(`(?m)^ +\d+`).FindAllString(out.String(), -1)
	if got, want := strings.Fields(strings.Join(printed, "")), []string{"1", "5", "6"}; !slices.Equal(got, want) {
		t.Errorf("printed offsets %v, want %v:\n%s", got, want, &out)
	}
	if want := []int64{5, 6}; !slices.Equal(damaged, want) {
		t.Errorf("damage at offsets %v, want %v", damaged, want)
	}
}

func TestCompactDumpKeepsPunctuationInStrings(t *testing.T) {
	const name = "00000000000000000000.log"
	var builder metalog.BatchBuilder
	feature := &metadata.FeatureLevelRecord{Name: `a","b":[{\`, FeatureLevel: 7}
	builder.Values(1, metadata.AppendFramed(nil, feature, 0))

	got := dumpText(t, fstest.MapFS{name: {Data: builder.Data}}, dump.Options{Compact: true}, name)
	if want := ` name="a\",\"b\":[{\\" featureLevel=7` + "\n"; !strings.HasSuffix(got, want) {
		t.Errorf("feature %q: got %q, want the suffix %q", feature.Name, got, want)
	}
}
