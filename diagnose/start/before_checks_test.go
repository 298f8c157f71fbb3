package start

import (
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/testkit/scenario"
)

const (
	duringFirstDeployment = `intent: {firstDeploymentUntil: "2026-06-01T13:00:00Z"}` + "\n"
	withEmptyDisk         = "nodes: {1: {disk: empty}}\n"
	withoutMetaProperties = "nodes: {1: {directories: {/data/1: " +
		"{meta: {state: unformatted, clusterId: null, nodeId: null, directoryId: null}}}}}\n"
	withOnlyPartitions = "nodes: {1: {disk: empty, directories: {/data/1: " +
		"{hasData: true, usedByBroker: true, contents: {replicas: {orders-0: {}}}}}}}\n"
	asOnlyVoter = "voters: [1]\nmetadata: {brokers: {2: null, 3: null}}\n"
)

// earlyDecisionTest is a node that cannot be formatted, and the decision that precedes the checks.
type earlyDecisionTest struct {
	name     string
	facts    string // facts.yaml
	settings string // node1.properties

	want     Action // empty if the checks decide
	wantText string // a part of the blocker's headline or fix
	omitText string // must not be in that text; may be empty
}

func (test earlyDecisionTest) cluster(t *testing.T) *facts.Cluster {
	t.Helper()
	cluster := scenario.Files{"facts.yaml": test.facts, "node1.properties": test.settings}.Cluster(t)
	scenario.LimitToEnsure(cluster)
	return cluster
}

func (test earlyDecisionTest) verify(t *testing.T, decision Decision, isDecided bool) {
	t.Helper()
	if decision.Action != test.want || isDecided != (test.want != "") {
		t.Fatalf("action is %q (decided: %t), want %q", decision.Action, isDecided, test.want)
	}
	if !isDecided {
		return
	}

	blocker := decision.Blockers[0]
	if blocker.Token != "" {
		t.Errorf("token is %q, want no override", blocker.Token)
	}
	text := blocker.Message + "\n" + blocker.Fix.Text
	if !strings.Contains(text, test.wantText) {
		t.Errorf("blocker is:\n%s\nwant it to contain %q", text, test.wantText)
	}
	if test.omitText != "" && strings.Contains(text, test.omitText) {
		t.Errorf("blocker is:\n%s\nwant it to omit %q", text, test.omitText)
	}
}

func TestRefuseDefaultDirectory(t *testing.T) {
	const unset = "# unset log.dirs\n"
	for _, test := range []earlyDecisionTest{
		{name: "chosen directory", facts: withEmptyDisk},
		{name: "default directory in use", facts: "nodes: {1: {}}", settings: unset},
		{name: "default directory in a new cluster", facts: duringFirstDeployment + withEmptyDisk, settings: unset},
		{
			name: "default directory in an existing cluster", facts: withEmptyDisk, settings: unset,
			want: Refuse, wantText: "log.dirs is not set",
		},
		{
			name:  "misspelled key in a new cluster",
			facts: duringFirstDeployment + withEmptyDisk, settings: unset + "log.dris=/data/1\n",
			want: Refuse, wantText: "log.dris",
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			decision, isRefused := RefuseDefaultDirectory(test.cluster(t))
			test.verify(t, decision, isRefused)
		})
	}
}

func TestRefuseLostLog(t *testing.T) {
	for _, test := range []earlyDecisionTest{
		{name: "one of three voters", facts: withOnlyPartitions},
		{name: "only voter without replicas", facts: asOnlyVoter + withEmptyDisk},
		{
			name: "only voter with replicas", facts: asOnlyVoter + withOnlyPartitions,
			want: Refuse, wantText: "node 1 is the only voter and has lost its metadata log",
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			decision, isLost := RefuseLostLog(test.cluster(t))
			test.verify(t, decision, isLost)
		})
	}
}

func TestAwaitCluster(t *testing.T) {
	reason := facts.Reason{Cause: facts.Unreachable, Message: "connection refused", Hint: "pass --cluster-id"}
	for _, test := range []earlyDecisionTest{
		{
			name: "empty disk in an existing cluster", facts: withEmptyDisk,
			want: Wait, wantText: "Do not start node 1 yet. Pass --cluster-id. If this cluster has never run",
		},
		{
			name: "empty disk in a new cluster", facts: duringFirstDeployment + withEmptyDisk,
			want: Wait, wantText: "Start the controller that bootstraps the cluster",
		},
		{
			name: "metadata log without meta.properties", facts: withoutMetaProperties,
			want: Wait, wantText: "until a quorum leader confirms the metadata log",
		},
		{
			name: "empty disk next to a metadata log", settings: "log.dirs=/data/1,/extra/1\n",
			facts: "nodes: {1: {directories: {/extra/1: {disk: empty}}}}",
			want:  Wait, wantText: "has lost its meta.properties",
		},
		{
			name: "only voter with an empty disk", facts: asOnlyVoter + withEmptyDisk,
			want: Refuse, wantText: "pass --first-voter 1",
		},
		{
			name: "only voter with replicas", facts: asOnlyVoter + withOnlyPartitions,
			want: Refuse, wantText: "kraftctl recover plan", omitText: "--first-voter",
		},
		{
			name: "only voter without meta.properties", facts: asOnlyVoter + withoutMetaProperties,
			want: Refuse, wantText: "Recreate meta.properties", omitText: "--first-voter",
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			test.verify(t, AwaitCluster(test.cluster(t), reason), true)
		})
	}
}
