package health

import (
	"fmt"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/source/podstatus"
)

func TestUnexplainedWarningIsQuotedOnlyWithoutCause(t *testing.T) {
	var log strings.Builder
	log.WriteString("[2026-01-31 12:00:00,000] WARN [RaftManager id=3] A rare warning (logger)\n")
	for second := range 4 {
		stamp := fmt.Sprintf("[2026-01-31 12:00:0%d,000] ", second)
		log.WriteString(stamp + "INFO [RaftManager id=3] Disconnecting from node 1 due to request timeout. (logger)\n")
		log.WriteString(strings.Repeat(stamp+"WARN A warning of another thread (logger)\n", 2))
	}
	pod := podWithLog(t, podstatus.Status{}, log.String())
	cluster := &collect.Cluster{}
	cluster.Pods = []*collect.Pod{pod}

	for rule, want := range map[*finding.Rule]bool{podNotReady: true, podFailed: false} {
		findings := []finding.Finding{rule.At(finding.Place{}, "a problem")}
		quoteUnexplainedWarning(findings, []*collect.Cluster{cluster})
		got := findings[0].MessageWithEvidence()
		if isQuoted := strings.Contains(got, "4 times") && strings.Contains(got, "request timeout"); isQuoted != want {
			t.Errorf("%s: got %q, want a quote: %t", rule.Slug, got, want)
		}
	}
}
