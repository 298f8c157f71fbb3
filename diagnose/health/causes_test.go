package health

import (
	"slices"
	"testing"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/diagnose/check/advice"
	"github.com/kraftctl/kraftctl/diagnose/check/clusterrules"
	"github.com/kraftctl/kraftctl/diagnose/check/loadrules"
	"github.com/kraftctl/kraftctl/diagnose/check/replicadiff"
	"github.com/kraftctl/kraftctl/diagnose/health/internal/logfindings"
	"github.com/kraftctl/kraftctl/diagnose/health/nodes"
	"github.com/kraftctl/kraftctl/diagnose/health/pods"
	"github.com/kraftctl/kraftctl/diagnose/start/election"
	"github.com/kraftctl/kraftctl/diagnose/start/partitions"
	"github.com/kraftctl/kraftctl/diagnose/start/replicas"
	"github.com/kraftctl/kraftctl/diagnose/start/storage"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/validate/rules"
)

func TestGroupByCause(t *testing.T) {
	newFinding := func(rule *finding.Rule, severity finding.Severity, file string) finding.Finding {
		f := rule.At(finding.Place{File: file}, "%s in %s", rule.Slug, file)
		f.Severity = severity
		return f
	}

	with := func(f finding.Finding, change func(*finding.Finding)) finding.Finding {
		change(&f)
		return f
	}
	sameWhy := func(f *finding.Finding) { f.Why = "The node will fail to start." }
	otherFix := func(f *finding.Finding) { f.Fix = finding.Advice("Do something else.") }
	withKey := func(key string) func(*finding.Finding) { return func(f *finding.Finding) { f.Key = key } }
	onNode := func(id int32) func(*finding.Finding) { return func(f *finding.Finding) { f.NodeID = &id } }

	tests := []struct {
		name     string
		findings []finding.Finding
		want     []string // the messages; effects are indented
	}{
		{
			name: "the rank comes first, then the file",
			findings: []finding.Finding{
				newFinding(replicadiff.LastReplica, finding.Warning, "a"),
				newFinding(clusterrules.NotReady, finding.Error, "b"),
				newFinding(clusterrules.NotReady, finding.Error, "a"),
				newFinding(&rules.ClusterIDDiffers.Rule, finding.Error, "b"),
			},
			want: []string{
				"cluster-id-differs in b", "node-not-ready in a", "node-not-ready in b", "last-replica-lost in a",
			},
		},
		{
			name: "a missing leader explains why a node is not ready",
			findings: []finding.Finding{
				newFinding(clusterrules.NotReady, finding.Error, "a"),
				newFinding(clusterrules.ControllersUnavailable, finding.Error, "b"),
			},
			want: []string{"quorum-unavailable in b", "  node-not-ready in a"},
		},
		{
			name: "an unreachable leader precedes log errors, and explains its followers",
			findings: []finding.Finding{
				newFinding(clusterrules.ReplicasNotInSync, finding.Error, "a"),
				newFinding(clusterrules.ServerLogError, finding.Error, "b"),
				newFinding(clusterrules.LeaderUnreachable, finding.Error, "c"),
			},
			want: []string{"partition-leader-unreachable in c", "  replicas-not-in-sync in a", "server-log-error in b"},
		},
		{
			name: "independent faults with the same consequence",
			findings: []finding.Finding{
				with(newFinding(storage.FileOwner, finding.Error, "a"), sameWhy),
				with(newFinding(clusterrules.Certificate, finding.Error, "a"), sameWhy),
			},
			want: []string{clusterrules.Certificate.Slug + " in a", storage.FileOwner.Slug + " in a"},
		},
		{
			name: "a repetition is grouped only if it has the same fix",
			findings: []finding.Finding{
				newFinding(clusterrules.ControllersUnavailable, finding.Error, "a"),
				with(newFinding(clusterrules.ControllersUnavailable, finding.Error, "a"), otherFix),
				newFinding(clusterrules.ControllersUnavailable, finding.Error, "b"),
			},
			want: []string{"quorum-unavailable in a", "  quorum-unavailable in b", "quorum-unavailable in a"},
		},
		{
			name: "the problems of different controllers",
			findings: []finding.Finding{
				with(newFinding(quorum.VoterRules[1], finding.Warning, "a"), onNode(1)),
				with(newFinding(quorum.VoterRules[2], finding.Warning, "a"), onNode(2)),
			},
			want: []string{quorum.VoterRules[2].Slug + " in a", quorum.VoterRules[1].Slug + " in a"},
		},
		{
			name: "the linter's finding replaces only a finding about the same key",
			findings: []finding.Finding{
				with(newFinding(clusterrules.Certificate, finding.Error, "a"), func(f *finding.Finding) {
					f.Place = finding.Place{File: "a", Line: 1, Excerpt: "x=1"}
					f.Key = "x"
				}),
				with(newFinding(clusterrules.Certificate, finding.Error, "a"),
					func(f *finding.Finding) { f.Key = "x" }),
				with(newFinding(clusterrules.Certificate, finding.Error, "a"),
					func(f *finding.Finding) { f.Key = "y" }),
			},
			want: []string{clusterrules.Certificate.Slug + " in a", "  " + clusterrules.Certificate.Slug + " in a"},
		},
		{
			name: "too few brokers, found by a check and by the linter",
			findings: []finding.Finding{
				with(newFinding(clusterrules.TooFewBrokersRules[1], finding.Warning, "a"), withKey("x")),
				with(newFinding(clusterrules.TooFewBrokersRules[1], finding.Warning, "b"), withKey("y")),
				with(newFinding(clusterrules.TooFewBrokersRules[0], finding.Error, "a"), withKey("x")),
			},
			want: []string{
				"consumer-groups-cannot-work in a",
				"  replication-factor-exceeds-brokers in a",
				"replication-factor-exceeds-brokers in b",
			},
		},
		{
			name: "the address of one broker does not explain why another is down",
			findings: []finding.Finding{
				with(newFinding(clusterrules.BrokerDown, finding.Error, "a"), onNode(1)),
				with(newFinding(clusterrules.AdvertisedAddress, finding.Error, "b"), onNode(3)),
			},
			want: []string{"advertised-address-unreachable in b", "broker-down in a"},
		},
		{
			name: "an error in a server log precedes a broker that is down",
			findings: []finding.Finding{
				newFinding(clusterrules.BrokerDown, finding.Error, "a"),
				newFinding(clusterrules.ServerLogError, finding.Error, "b"),
			},
			want: []string{"server-log-error in b", "broker-down in a"},
		},
		{
			name: "an effect that prohibits a step of its cause is not hidden",
			findings: []finding.Finding{
				with(newFinding(clusterrules.BrokerDown, finding.Error, "a"), func(f *finding.Finding) {
					f.Fix = advice.StartNodesFix("broker", 1)
				}),
				with(newFinding(clusterrules.PartitionUnavailable, finding.Error, "b"), func(f *finding.Finding) {
					f.Fix = finding.Forbidf(finding.Start(1), "Do not start broker 1.")
				}),
			},
			want: []string{"broker-down in a", "partition-unavailable in b"},
		},
		{
			name: "a missing leader does not hide a recognized error",
			findings: []finding.Finding{
				newFinding(clusterrules.ControllersUnavailable, finding.Error, "a"),
				newFinding(clusterrules.ServerLogError, finding.Error, "b"),
			},
			want: []string{"server-log-error in b", "quorum-unavailable in a"},
		},
		{
			name: "a warning explains no error",
			findings: []finding.Finding{
				newFinding(clusterrules.NotReady, finding.Error, "a"),
				newFinding(clusterrules.ControllersUnavailable, finding.Warning, "b"),
			},
			want: []string{"node-not-ready in a", "quorum-unavailable in b"},
		},
		{
			name: "a symptom follows its cause into a group, but a finding with its own fix does not",
			findings: []finding.Finding{
				newFinding(clusterrules.PartitionUnavailable, finding.Error, "a"),
				with(newFinding(clusterrules.BrokerDown, finding.Error, "b"), onNode(1)),
				with(newFinding(clusterrules.AdvertisedAddress, finding.Error, "c"), onNode(1)),
				newFinding(logfindings.LastingFault, finding.Error, "d"),
				newFinding(clusterrules.ControllersUnavailable, finding.Error, "e"),
				newFinding(clusterrules.StrimziClusterID, finding.Error, "f"),
			},
			want: []string{
				"advertised-address-unreachable in c", "  broker-down in b", "  partition-unavailable in a",
				"strimzi-cluster-id-differs in f", "  quorum-unavailable in e",
				"server-log-lasting-fault in d",
			},
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			var got []string
			for _, cause := range (causeAnalysis{}).groupByCause(test.findings) {
				got = append(got, cause.Message)
				for _, effect := range cause.Related {
					got = append(got, "  "+effect.Message)
				}
			}

			if !slices.Equal(got, test.want) {
				t.Errorf("groupByCause() = %q, want %q", got, test.want)
			}
		})
	}
}

// The usual fixes of these effects start a node or change the voters, which would make the loss permanent.
func TestLossHidesHarmfulFixes(t *testing.T) {
	stoppedNodes := []*finding.Rule{clusterrules.NodeDown, clusterrules.BrokerDown, clusterrules.NotReady}
	effectsByCause := map[*finding.Rule][]*finding.Rule{
		clusterrules.MetadataLost: slices.Concat(stoppedNodes, quorum.VoterRules, clusterrules.TooFewBrokersRules,
			[]*finding.Rule{
				clusterrules.NodeStopped, clusterrules.ControllersUnavailable, pods.PodNotReady, replicas.StrayReplica,
				election.QuorumStateContradicts,
			}),
		quorum.TwoLeaders: append([]*finding.Rule{quorum.SecondCluster, loadrules.VotersChanged},
			stoppedNodes...),
		clusterrules.StaleLeader: append([]*finding.Rule{replicas.StrayReplica}, stoppedNodes...),
		loadrules.VotersChanged:  {clusterrules.MetadataLost, clusterrules.StaleLeader},
	}
	errorOf := func(rule *finding.Rule) finding.Finding {
		f := rule.At(finding.Place{File: rule.Slug}, "%s", rule.Slug)
		f.Severity = finding.Error
		f.NodeID = new(int32(1))
		if rule == loadrules.VotersChanged {
			f.Key = config.VotersKey
		}
		return f
	}

	for cause, effects := range effectsByCause {
		for _, effect := range effects {
			got := causeAnalysis{}.group([]finding.Finding{errorOf(effect), errorOf(cause)})
			if len(got) != 1 || got[0].Rule != cause.Slug {
				t.Errorf("%s and %s are grouped as %v, want only the first", cause.Slug, effect.Slug, got)
			}
		}
	}
}

// A warning about data loss keeps its fix in a short report, and is never left out.
func TestWarningsAboutLossProtectData(t *testing.T) {
	for _, rule := range []*finding.Rule{
		quorum.TwoLeaders, clusterrules.MetadataLost, clusterrules.StaleLeader, clusterrules.NodeReplaced,
		clusterrules.SnapshotDiverged,
		replicas.StrayReplica, partitions.TieredReplicaLost, replicadiff.LastReplica, replicadiff.UntrimmedIndex,
		nodes.NodeRunsTwice,
	} {
		f := rule.At(finding.Place{}, "suspected")
		f.Severity = finding.Warning
		f.Fix = finding.Advice("Check.")
		if !new(Diagnosis).threatensData(f) {
			t.Errorf("a warning of %s does not count as a danger", rule.Slug)
		}
	}
}

func TestOrder(t *testing.T) {
	at := func(rule *finding.Rule, severity finding.Severity) finding.Finding {
		f := rule.At(finding.Place{}, "%s", rule.Slug)
		f.Severity = severity
		return f
	}
	want := []finding.Finding{
		at(clusterrules.MetadataLost, finding.Warning),
		at(replicas.StrayReplica, finding.Error),
		at(pods.ServiceMissing, finding.Error),
		at(clusterrules.ServerLogError, finding.Error),
		at(clusterrules.ControllersUnavailable, finding.Error),
		at(clusterrules.BrokerDown, finding.Error),
		at(quorum.VoterBehind, finding.Warning),
		at(quorum.OtherDisk, finding.Warning),
		at(clusterrules.PartitionUnavailable, finding.Error),
		at(clusterrules.ReplicasNotInSync, finding.Warning),
		at(clusterrules.RepeatedISRChanges, finding.Warning),
		at(clusterrules.Certificate, finding.Warning),
	}

	got := slices.Clone(want)
	slices.Reverse(got)
	slices.SortStableFunc(got, causeAnalysis{}.compare)
	if !slices.EqualFunc(got, want, finding.Finding.Duplicates) {
		t.Errorf("the order is %v, want %v", got, want)
	}
}

// The linter compares a node's cluster ID with the other disks, and a check compares it with the
// controllers. Their fixes differ, but the fault is the same.
func TestClusterIDOfNodeIsReportedOnce(t *testing.T) {
	settings := facts.ParseConfig([]byte("node.id=1\nlog.dirs=/data\n"), config.Options{File: "a"})
	n := &facts.Node{Config: facts.Observe(settings), Directories: []*facts.Directory{{Path: "/data"}}}

	observed := rules.ClusterIDDiffers.Finding(finding.Place{File: "/data"}, "observed")
	observed.Fix = finding.Advice("Mount the correct disk.")
	linted := rules.ClusterIDDiffers.Finding(finding.Place{File: "/data/meta.properties"}, "linted")

	got := (causeAnalysis{nodes: []*facts.Node{n}}).group([]finding.Finding{linted, observed})
	if len(got) != 1 || got[0].Message != "observed" {
		t.Errorf("GroupByCause() = %v, want only the observed finding", got)
	}
}

// Another fault of a node that has lost its last replica keeps its fix, which must come second.
func TestFaultNextToLastReplicaKeepsItsFix(t *testing.T) {
	settings := facts.ParseConfig([]byte("node.id=1\nlog.dirs=/data\n"), config.Options{File: "a"})
	n := &facts.Node{Config: facts.Observe(settings), Directories: []*facts.Directory{{Path: "/data"}}}
	analysis := causeAnalysis{nodes: []*facts.Node{n}}

	got := analysis.group([]finding.Finding{
		clusterrules.Certificate.At(finding.Place{File: "a"}, "expired"),
		loadrules.NotFormatted.At(finding.Place{File: "/data"}, "empty"),
		replicadiff.LastReplica.At(finding.Place{File: "a"}, "lost"),
	})

	if len(got) != 2 || got[0].Message != "lost" || len(got[0].Related) != 1 {
		t.Fatalf("findings = %v, want the loss with the empty directory, and then the certificate", got)
	}
	want := clusterrules.Certificate.FixGiven(nil).Text
	if got[1].Fix.Text != want {
		t.Errorf("fix = %q, want %q", got[1].Fix, want)
	}
}

func TestObservedFaultsAreGrouped(t *testing.T) {
	broker := int32(3)
	at := func(rule *finding.Rule, file string) finding.Finding {
		f := rule.At(finding.Place{File: file}, "%s", rule.Slug)
		f.NodeID = &broker
		return f
	}
	unknown := at(logfindings.RepeatedMessage, "1.log")
	unknown.IsSymptom = true
	unknown.Impact = finding.Latent
	collision := at(&rules.AdvertisedCollision.Rule, "node1")
	collision.Severity = finding.Error

	tests := []struct {
		name     string
		findings []finding.Finding
		want     []string // the rules of the findings that remain
	}{
		{
			name: "failed writes follow from a broker that is down",
			findings: []finding.Finding{
				at(logfindings.WritesNotReplicated, "1.log"),
				at(clusterrules.BrokerDown, "kafka"),
			},
			want: []string{"broker-down"},
		},
		{
			name:     "followers reach the wrong broker",
			findings: []finding.Finding{at(clusterrules.ReplicasNotInSync, "node3"), collision},
			want:     []string{"advertised-collision"},
		},
		{
			name: "two nodes log the same fault",
			findings: []finding.Finding{
				at(logfindings.RepeatedMessage, "1.log"),
				at(logfindings.RepeatedMessage, "2.log"),
			},
			want: []string{"repeated-log-message"},
		},
		{
			name: "an unknown message comes last",
			findings: []finding.Finding{
				unknown, at(clusterrules.ReplicasNotInSync, "node3"),
				at(clusterrules.RepeatedISRChanges, "kafka"),
			},
			want: []string{"repeated-isr-changes", "repeated-log-message"},
		},
	}
	for _, test := range tests {
		var got []string
		for _, f := range (causeAnalysis{}).group(test.findings) {
			got = append(got, f.Rule)
		}
		if !slices.Equal(got, test.want) {
			t.Errorf("%s: the findings are %q, want %q", test.name, got, test.want)
		}
	}
}

func TestRepairWaitsForLastReplica(t *testing.T) {
	settings := facts.ParseConfig([]byte("node.id=1\nlog.dirs=/data\n"), config.Options{File: "a"})
	analysis := causeAnalysis{nodes: []*facts.Node{{Config: facts.Observe(settings)}}}
	hold := finding.Forbidf(finding.Start(1), "Do not start node 1.")
	search := finding.Advice("Look for the records.")

	tests := []struct {
		name    string
		lossFix finding.Fix
		inPods  bool
		want    string
	}{
		{"host", hold, false, "Renew."},
		{"pod", hold, true, "Resolve the last-replica-lost finding, then run this check again."},
		{"only replica", search, true, "Resolve the node's last-replica-lost finding first. Renew."},
	}
	for _, test := range tests {
		place := finding.Place{File: "a"}
		findings := []finding.Finding{
			replicadiff.LastReplica.At(place, "lost"),
			clusterrules.Certificate.At(place, "expired"),
		}
		findings[0].Fix = test.lossFix
		findings[1].Fix = finding.Advice("Renew.")

		precondition := analysis.resolveLossFirst(findings[0], test.inPods)
		if got := finding.ApplyProhibitions(findings, precondition)[1].Fix.Text; got != test.want {
			t.Errorf("%s: fix = %q, want %q", test.name, got, test.want)
		}
	}
}
