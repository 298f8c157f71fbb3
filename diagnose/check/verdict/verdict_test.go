package verdict_test

import (
	"slices"
	"testing"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check/verdict"
)

var required = []verdict.Type{verdict.Quorum, verdict.Nodes, verdict.Partitions}

func proved(t verdict.Type) verdict.Condition { return verdict.Condition{Type: t, IsProved: true} }

// refuted returns an outage for any condition but that of the nodes.
func refuted(t verdict.Type) verdict.Condition {
	c := proved(t)
	if t == verdict.Nodes {
		c.Refute(verdict.Degradation, "not Nodes")
	} else {
		c.Refute(verdict.Outage, "not "+string(t))
	}
	return c
}

func doubted(t verdict.Type) verdict.Condition {
	gap := verdict.GapFor(string(t), facts.Reason{Message: "timed out"})
	return verdict.Condition{Type: t, IsProved: true, Gaps: []verdict.Gap{gap}}
}

func TestDecide(t *testing.T) {
	const unknown = "cannot tell whether the cluster is healthy: "
	quorum, up, online := proved(required[0]), proved(required[1]), proved(required[2])

	tests := []struct {
		name     string
		observed []verdict.Condition
		want     string
	}{
		{"all proved", []verdict.Condition{quorum, online, up}, "the cluster is healthy"},
		{"no evidence", nil, unknown + "no check could examine it"},
		{"one check has not run", []verdict.Condition{quorum, online}, unknown + "no check could examine it"},
		{"a gap outweighs a proof", []verdict.Condition{quorum, online, up, doubted(up.Type)}, unknown + "timed out"},
		{
			"reduced redundancy",
			[]verdict.Condition{quorum, online, refuted(up.Type)},
			"the cluster is degraded: not Nodes",
		},
		{
			"a problem outweighs a gap",
			[]verdict.Condition{quorum, doubted(online.Type), refuted(up.Type)},
			"the cluster is degraded: not Nodes",
		},
		{
			"an outage outweighs a gap",
			[]verdict.Condition{refuted(up.Type), refuted(online.Type)},
			"the cluster is unhealthy: not Partitions; not Nodes",
		},
		{
			"a condition that is not required",
			[]verdict.Condition{quorum, online, up, refuted(verdict.Groups)},
			"the cluster is healthy",
		},
	}
	for _, tt := range tests {
		if got := verdict.Decide(required, tt.observed).Conclusion(); got != tt.want {
			t.Errorf("%s: got %q, want %q", tt.name, got, tt.want)
		}
	}
	gap := verdict.GapFor("an argument", facts.Reason{Message: "unreadable"})
	if got := verdict.Decide(required, []verdict.Condition{quorum, up, online}, gap).Verdict; got != verdict.Unknown {
		t.Errorf("with a gap outside the conditions, the verdict is %s, want unknown", got)
	}
	if got := verdict.Decide(nil, nil).Verdict; got != verdict.Unknown {
		t.Errorf("without conditions, the verdict is %s, want unknown", got)
	}
}

// TestLessEvidenceIsNeverHealthy tries every combination of results, and loses each result in turn.
func TestLessEvidenceIsNeverHealthy(t *testing.T) {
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
			if got == verdict.Healthy {
				t.Errorf("%+v is %s, but is %s without %s", observed, full, got, required[lost])
			}
		}
	}
}

func TestEvidenceBelongsToFirstProblem(t *testing.T) {
	nodes := verdict.Condition{Type: verdict.Nodes, Evidence: []string{"the certificate has expired"}}
	nodes.Refute(verdict.Degradation, "the TLS handshake with broker 6 fails")

	for effect, want := range map[verdict.Effect][]string{verdict.Degradation: nodes.Evidence, verdict.Outage: nil} {
		partitions := verdict.Condition{Type: verdict.Partitions}
		partitions.Refute(effect, "a partition has a problem")
		got := verdict.Decide(required, []verdict.Condition{nodes, partitions}).Reasons
		if !slices.Equal(got.Evidence, want) {
			t.Errorf("the evidence for %q is %q, want %q", got.Clauses(), got.Evidence, want)
		}
	}
}
