package settings_test

import (
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/source/podstatus"
	"github.com/kraftctl/kraftctl/diagnose/health"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/validate/rules"
)

func TestWarnsBeforeReplacingPodsWithEphemeralData(t *testing.T) {
	const (
		deployed = "k8s://prod/statefulset/kafka"
		local    = "staging.yaml"
	)
	tests := []struct {
		file        string
		state       podstatus.State
		wantWarning bool
	}{
		{file: deployed, state: podstatus.Ready, wantWarning: true},
		{file: deployed, state: podstatus.Exited},
		{file: local, state: podstatus.Ready},
	}
	for _, test := range tests {
		lint := facts.Lint{Files: []string{deployed, local}, FromKubernetes: []string{deployed}}
		place := finding.Place{File: test.file}
		lint.Findings = []finding.Finding{rules.LogDirInTmp.At(place, "log.dirs is in /tmp")}
		cluster := &facts.Cluster{}
		cluster.Lint = facts.Observe(lint)
		cluster.Pods = []*facts.Pod{{Status: podstatus.Status{Name: "kafka-0", State: test.state}}}

		hasWarning := false
		for _, f := range health.Diagnose([]*facts.Cluster{cluster}).Findings {
			hasWarning = hasWarning || strings.Contains(f.Fix.Text, "Save the data first")
		}
		if hasWarning != test.wantWarning {
			t.Errorf("%s, pod %s: warns = %t, want %t", test.file, test.state, hasWarning, test.wantWarning)
		}
	}
}
