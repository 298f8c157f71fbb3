package verdict_test

import (
	"slices"
	"testing"

	"github.com/kraftctl/kraftctl/check/verdict"
	"github.com/kraftctl/kraftctl/collect/facts"
)

var required = []verdict.Type{verdict.QuorumAdvances, verdict.PartitionsOnline, verdict.NodesUp}

func proved(t verdict.Type) verdict.Condition { return verdict.Condition{Type: t, IsProved: true} }

func refuted(t verdict.Type) verdict.Condition {
	return verdict.Condition{Type: t, IsProved: true, Problems: []string{"not " + string(t)}}
}

func doubted(t verdict.Type) verdict.Condition {
	gap := verdict.GapFor(string(t), facts.Reason{Message: "timed out"})
	return verdict.Condition{Type: t, IsProved: true, Gaps: []verdict.Gap{gap}}
}

func TestDecide(t *testing.T) {
	const unknown = "cannot tell whether the cluster is healthy: "
	quorum, online, up := proved(required[0]), proved(required[1]), proved(required[2])
	limited := verdict.Condition{Type: verdict.NodesUp, Caveats: []string{"ACLs were hidden"}}

	tests := []struct {
		name     string
		observed []verdict.Condition
		want     string
	}{
		{"all proved", []verdict.Condition{quorum, online, up}, "the cluster is healthy"},
		{"caveat", []verdict.Condition{quorum, online, up, limited}, "the cluster is healthy, but ACLs were hidden"},
		{"no evidence", nil, unknown + "no check could examine it"},
		{"one check has not run", []verdict.Condition{quorum, online}, unknown + "no check could examine it"},
		{"a gap outweighs a proof", []verdict.Condition{quorum, online, up, doubted(up.Type)}, unknown + "timed out"},
		{
			"reduced redundancy",
			[]verdict.Condition{quorum, online, refuted(up.Type)},
			"the cluster is degraded: not NodesUp",
		},
		{
			"clients may not work",
			[]verdict.Condition{quorum, doubted(online.Type), refuted(up.Type)},
			unknown + "timed out",
		},
		{
			"an outage outweighs a gap",
			[]verdict.Condition{refuted(up.Type), refuted(online.Type)},
			"the cluster is unhealthy: not PartitionsOnline; not NodesUp",
		},
		{
			"a condition that is not required",
			[]verdict.Condition{quorum, online, up, refuted(verdict.PartitionsWritable)},
			"the cluster is healthy",
		},
	}
	for _, tt := range tests {
		if got := verdict.Decide(required, tt.observed).Conclusion(); got != tt.want {
			t.Errorf("%s: got %q, want %q", tt.name, got, tt.want)
		}
	}
	if got := verdict.Decide(nil, nil).Verdict; got != verdict.Unknown {
		t.Errorf("without conditions, the verdict is %s, want unknown", got)
	}
}

// TestLessEvidenceIsNeverBetter tries every combination of results, and loses each result in turn.
func TestLessEvidenceIsNeverBetter(t *testing.T) {
	bestFirst := []verdict.Verdict{verdict.Healthy, verdict.Degraded}
	results := []func(verdict.Type) verdict.Condition{proved, refuted, doubted}

	for combination := range 27 {
		observed := []verdict.Condition{
			results[combination%3](required[0]),
			results[combination/3%3](required[1]),
			results[combination/9](required[2]),
		}
		full := verdict.Decide(required, observed).Verdict
		for lost := range observed {
			got := verdict.Decide(required, slices.Delete(slices.Clone(observed), lost, lost+1)).Verdict
			if slices.Contains(bestFirst, got) && got != full {
				t.Errorf("%+v is %s, but is %s without %s", observed, full, got, required[lost])
			}
		}
	}
}
