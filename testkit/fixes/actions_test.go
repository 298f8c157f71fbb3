package fixes

import (
	"testing"

	"github.com/kraftctl/kraftctl/internal/finding"
)

func TestFindAmbiguousRepetition(t *testing.T) {
	const again = "Run this command again."
	elect := finding.Advice("Elect a leader.").Run(finding.NewCommand("kafka-leader-election.sh"))
	tests := []struct {
		fix  finding.Fix
		want string
	}{
		{elect.Thenf(again), "this command again"},
		{elect.Thenf("Wait.").Thenf(again), "this command again"},
		{finding.Advice("Run 'kraftctl inspect impact'.", again), "this command again"},
		{elect.Thenf("Run 'kraftctl doctor' again."), ""},
		{finding.Advice("Mount the disk.", again).Then(elect), ""},
	}
	for _, test := range tests {
		if got := FindAmbiguousRepetition(test.fix); got != test.want {
			t.Errorf("FindAmbiguousRepetition(%q) = %q, want %q", test.fix, got, test.want)
		}
	}
}

func TestFindUnmarkedAction(t *testing.T) {
	tests := []struct {
		fix  finding.Fix
		want string
	}{
		{finding.Advice("Start the other brokers."), "Start the other brokers"},
		{finding.Advice("If the node is down, restart it."), ", restart it"},
		{finding.Advice("Keep nodes 1 and 2 stopped."), "Keep nodes 1 and 2 stopped"},
		{finding.Forbidf(finding.Action{}, "Do not format or start node 1."), "Do not format or start node"},
		{finding.Advice("Start node 1.").Does(finding.Start(1)), ""},
		{finding.Forbidf(finding.Start(1), "Do not start node 1."), ""},
		{finding.Advice("Stop the process that is using port 9092."), ""},
		{finding.Advice("Mount the disk before you start the broker."), ""},
	}
	for _, test := range tests {
		if got := FindUnmarkedAction(test.fix); got != test.want {
			t.Errorf("FindUnmarkedAction(%q) = %q, want %q", test.fix, got, test.want)
		}
	}
}
