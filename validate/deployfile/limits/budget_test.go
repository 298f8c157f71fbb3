package limits

import (
	"errors"
	"fmt"
	"strings"
	"testing"
)

func TestNodeCostLimitsUnknownKeys(t *testing.T) {
	tests := []struct {
		line         string
		lines, files int
		fits         bool
	}{
		{line: "listener.name.l%d.ssl.protocol=TLS\n", lines: 90, files: 2000, fits: true},
		{line: "plugin.setting%d=1\n", lines: 50, files: 1000, fits: true},
		{line: "confluent.metadata.server.option%d=a\n", lines: 170, files: 600, fits: true},
		{line: "listener.name.l%d.ssl.protocol=TLS\n", lines: 170, files: 600, fits: true},
		{line: "confluent.metadata.server.option%d=a\n", lines: 170, files: 1000},
		{line: "nun.io.threads%d=1\n", lines: 10, files: 8000},
		{line: "KAFKA_OPTION%d=1\n", lines: 170, files: 600},
		{line: "listener.name.l%d.ssl.protocol=\"TLS\"\n", lines: 170, files: 600},
		{line: "num.io.threads%d=1\n", lines: 90, files: 2000},
		{line: "num.io.threads=%d\n", lines: 90, files: 2000},
		{line: "plugin.setting%d=1\n", lines: 25_000, files: 1},
	}
	for _, test := range tests {
		var properties []byte
		for i := range test.lines {
			properties = fmt.Appendf(properties, test.line, i)
		}
		if cost := test.files * NodeCost(properties); (cost <= MaxRunBytes) != test.fits {
			t.Errorf("%+v costs %d bytes, and the budget is %d", test, cost, MaxRunBytes)
		}
	}
}

func TestBudgetKeepsFirstError(t *testing.T) {
	var budget Budget
	if err := budget.Spend("a.yaml", MaxRunBytes, MaxRunNodes); err != nil {
		t.Fatalf("spending exactly the limits failed: %v", err)
	}
	first := budget.Spend("b.yaml", 1, 0)
	if !errors.Is(first, ErrOverBudget) || !strings.HasSuffix(first.Error(), "b.yaml") {
		t.Fatalf("one more byte: error = %v, want %v at b.yaml", first, ErrOverBudget)
	}
	if got := budget.Spend("c.yaml", 0, 1); !errors.Is(got, first) {
		t.Errorf("a later file: error = %v, want %v", got, first)
	}
}

func TestRejectedSubstitutionCostsNothing(t *testing.T) {
	var budget Budget
	for _, step := range []struct {
		bytes int
		want  bool
	}{{MaxSubstituted - 1, true}, {2, false}, {1, true}, {1, false}} {
		if got := budget.SpendOnSubstitution(step.bytes); got != step.want {
			t.Fatalf("SpendOnSubstitution(%d) = %t, want %t", step.bytes, got, step.want)
		}
	}
}
