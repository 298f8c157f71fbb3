package check_test

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/txtar"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/health"
	"github.com/kraftctl/kraftctl/diagnose/health/controllers"
	"github.com/kraftctl/kraftctl/diagnose/health/nodes"
	"github.com/kraftctl/kraftctl/diagnose/migration"
	"github.com/kraftctl/kraftctl/diagnose/start"
	"github.com/kraftctl/kraftctl/inspect/zkmigration"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/testkit/sampling"
	"github.com/kraftctl/kraftctl/testkit/scenario"
)

// kindNames names each kind of fact in the messages of the tests.
var kindNames = map[facts.Kinds]string{
	facts.KindVersion:            "KindVersion",
	facts.KindConfig:             "KindConfig",
	facts.KindVoters:             "KindVoters",
	facts.KindDisks:              "KindDisks",
	facts.KindDirectories:        "KindDirectories",
	facts.KindReplicas:           "KindReplicas",
	facts.KindMetadataLog:        "KindMetadataLog",
	facts.KindLogComparison:      "KindLogComparison",
	facts.KindLeaderComparison:   "KindLeaderComparison",
	facts.KindStores:             "KindStores",
	facts.KindNetwork:            "KindNetwork",
	facts.KindPlugins:            "KindPlugins",
	facts.KindIntent:             "KindIntent",
	facts.KindLiveMetadata:       "KindLiveMetadata",
	facts.KindLint:               "KindLint",
	facts.KindQuorum:             "KindQuorum",
	facts.KindLeader:             "KindLeader",
	facts.KindAdvertised:         "KindAdvertised",
	facts.KindAdvertisedHosts:    "KindAdvertisedHosts",
	facts.KindContacts:           "KindContacts",
	facts.KindReadiness:          "KindReadiness",
	facts.KindRunningConfig:      "KindRunningConfig",
	facts.KindRemoteConfigs:      "KindRemoteConfigs",
	facts.KindBrokerProbes:       "KindBrokerProbes",
	facts.KindServedCertificates: "KindServedCertificates",
	facts.KindRecentChanges:      "KindRecentChanges",
	facts.KindSecondLook:         "KindSecondLook",
	facts.KindServerLogs:         "KindServerLogs",
	facts.KindMigration:          "KindMigration",
	facts.KindStoredMetadata:     "KindStoredMetadata",
	facts.KindDiskOwners:         "KindDiskOwners",
	facts.KindPods:               "KindPods",
}

// guards is built once, because observe calls isGuard after every check.
var guards = slices.Concat(health.Checks().Guards, start.ClusterChecks().Guards)

func isGuard(c *check.Check) bool { return slices.Contains(guards, c) }

// sourcesOf returns the checks that are listed as not checked in place of c, which can use the facts
// of any of them. It returns nil for most checks.
func sourcesOf(c *check.Check) check.List {
	if c != nodes.DownNodesCheck {
		return nil
	}
	return check.List{nodes.ReadinessCheck, nodes.BrokersCheck, controllers.QuorumHealthCheck}
}

func TestEveryCheckDeclaresFacts(t *testing.T) {
	checks := allChecks()
	for _, stage := range zkmigration.Stages {
		checks = append(checks, migration.Checks(stage).All()...)
	}
	for _, c := range checks {
		if c.Needs == 0 && c.Metadata == check.NoMetadata && !isGuard(c) && sourcesOf(c) == nil {
			t.Errorf("%s sets neither Needs nor Metadata", functionName(c))
		}
		if c.Needs&c.Wants != 0 {
			t.Errorf("%s has a kind of fact in both Needs and Wants", functionName(c))
		}
	}

	var named facts.Kinds
	for kind := range kindNames {
		named |= kind
	}
	if named != facts.AllKinds {
		t.Errorf("kindNames lacks the kinds %b; add them there and to scenario.Forgetter", facts.AllKinds&^named)
	}
}

// selectableKinds are the facts that package collect reads only on request.
const selectableKinds = check.DiskFacts | facts.KindLogComparison | facts.KindStores | facts.KindNetwork |
	facts.KindPlugins | facts.KindLint | facts.KindRemoteConfigs

// TestSuitesRequestTheirFacts hides the facts that a command does not request. Its checks must
// report exactly what they report with all facts.
func TestSuitesRequestTheirFacts(t *testing.T) {
	forEachRun(t, func(t *testing.T, cluster *facts.Cluster, checks check.Suite) {
		want := observe(cluster, checks)
		got := observe(scenario.NewForgetter(cluster).Forget(selectableKinds&^checks.Needs(), facts.Reason{}), checks)
		for _, c := range want.order {
			if got.text(c) != want.text(c) {
				t.Fatalf("%s reads facts that no check needs or wants; without them, it reports:\n%s\nwant:\n%s",
					functionName(c), got.text(c), want.text(c))
			}
		}
	})
}

// TestUnknownFacts makes each kind of fact unknown in turn. Every check must then report the
// same problems as before, or be listed as not checked. There are two exceptions:
//
//   - An unknown item of a list is named once, instead of each check that reads the list.
//   - If no active controller provides the metadata, a start is simulated from the disks. That
//     is the normal case, and the absence of a controller is itself a finding.
func TestUnknownFacts(t *testing.T) {
	const interval = 5
	reason := facts.Reason{Cause: facts.NotAvailable, Message: "the test has hidden a fact"}

	forEachRun(t, func(t *testing.T, cluster *facts.Cluster, checks check.Suite) {
		checks.Guards = nil // they follow from the other checks, and can withdraw what those have listed
		forgetter := scenario.NewForgetter(cluster)
		want := observe(cluster, checks)

		shift := len(t.Name()) // so that the scenarios hide different kinds
		for i, kind := range slices.Sorted(maps.Keys(kindNames)) {
			if !sampling.Includes(i+shift, interval) {
				continue
			}

			name := kindNames[kind]
			partial := forgetter.Forget(withRelated(kind), reason)
			got := observe(partial, checks)
			mentionsReason := func(skipped finding.Skipped) bool { return skipped.Because == reason.Message }
			namesItem := listKinds.Has(kind) && slices.ContainsFunc(got.report.NotChecked, mentionsReason)

			for _, c := range checks.All() {
				isSame := slices.Equal(got.problems(c), want.problems(c))
				usesFallback := kind == facts.KindLiveMetadata && !slices.Contains(checks.Health, c)
				isListed := !isSame && slices.ContainsFunc(append(sourcesOf(c), c), func(c *check.Check) bool {
					return got.isListed(c, kind, want) || isListedInSummary(c, partial, got.report)
				})
				if !isSame && !isListed && !namesItem && !usesFallback {
					t.Errorf("without %s, %s reports %q and is not listed as not checked; want %q",
						name, functionName(c), got.problems(c), want.problems(c))
				}
				if !isSame && want.stopsNode[c] {
					break // the later checks simulate another course of events
				}
			}
			for _, skipped := range got.report.NotChecked {
				if strings.Contains(skipped.Because, "internal error") {
					t.Errorf("without %s, the check of %s panics: %s", name, skipped.What, skipped.Because)
				}
			}
		}
	})
}

// isListedInSummary reports whether c lacks a fact whose reason has one entry in the report
// for all checks; see [facts.Reason.Subject].
func isListedInSummary(c *check.Check, cluster *facts.Cluster, report *check.Report) bool {
	kinds := c.Needs | c.Wants
	if c.Metadata == check.ObservedMetadata {
		kinds |= facts.KindLeader
	}
	return slices.ContainsFunc(kinds.Each(), func(kind facts.Kinds) bool {
		certainty, reason := cluster.Certainty(nil, kind)
		isSummary := func(skipped finding.Skipped) bool { return skipped.What == reason.Subject }
		return certainty == facts.Unknown && slices.ContainsFunc(report.NotChecked, isSummary)
	})
}

// listKinds are the lists whose items several checks read.
const listKinds = facts.KindStores | facts.KindBrokerProbes | facts.KindRemoteConfigs

// withRelated adds to a kind the one of which it is a part, or that is a part of it.
func withRelated(kind facts.Kinds) facts.Kinds {
	for _, pair := range []facts.Kinds{
		facts.KindConfig | facts.KindVoters, facts.KindQuorum | facts.KindLeader,
	} {
		if pair.Has(kind) {
			return pair
		}
	}
	return kind
}

// forEachRun calls test with the facts and the checks of each command in each scenario.
func forEachRun(t *testing.T, test func(*testing.T, *facts.Cluster, check.Suite)) {
	for _, s := range loadScenarios(t) {
		for command, checks := range scenarioCommands {
			hasSection := slices.ContainsFunc(s.archive.Files, func(section txtar.File) bool {
				return strings.HasPrefix(section.Name, command)
			})
			if hasSection {
				t.Run(strings.TrimSuffix(filepath.Base(s.path), ".txtar")+"/"+command, func(t *testing.T) {
					t.Parallel()
					test(t, s.facts(t, command), checks())
				})
			}
		}
	}
}

// observation records what each check did in one call of [check.Run].
type observation struct {
	report *check.Report
	order  check.List // the checks whose function was called

	findings  map[*check.Check][]finding.Finding
	skipCount map[*check.Check]int
	doubts    map[*check.Check]bool // the check has kept a condition from being true, or a guard has acted
	stopsNode map[*check.Check]bool
	effects   map[*check.Check]string // the state of the simulation after the check
}

// observe runs checks.
func observe(cluster *facts.Cluster, checks check.Suite) observation {
	o := observation{
		findings:  map[*check.Check][]finding.Finding{},
		skipCount: map[*check.Check]int{},
		doubts:    map[*check.Check]bool{},
		stopsNode: map[*check.Check]bool{},
		effects:   map[*check.Check]string{},
	}
	isStopped := func(n *check.Node) bool { return n.Exits() || n.LostLog != nil }
	call := func(p *check.Pass, c *check.Check, run func()) {
		o.order = append(o.order, c)
		findingsBefore := len(p.Reported())
		doubtsBefore := p.DoubtCount()
		skipsBefore := p.SkipCount()
		stoppedBefore := sliceutil.Filter(p.AllNodes, isStopped)
		run()

		if reported := p.Reported()[findingsBefore:]; len(reported) > 0 {
			o.findings[c] = append(o.findings[c], reported...)
		}
		o.doubts[c] = o.doubts[c] || p.DoubtCount() > doubtsBefore
		o.skipCount[c] += p.SkipCount() - skipsBefore
		o.doubts[c] = o.doubts[c] || isGuard(c) && p.SkipCount() != skipsBefore
		if len(sliceutil.Filter(p.AllNodes, isStopped)) > len(stoppedBefore) {
			o.stopsNode[c] = true
		}
		o.effects[c] = fmt.Sprintf("%d hazards, %d candidates, metadata %t",
			len(p.Hazards), len(p.Election.Candidates), p.Metadata != nil)
	}

	watch := func(original *check.Check) *check.Check {
		c := *original
		if c.Cluster != nil {
			c.Cluster = func(p *check.Pass) { call(p, original, func() { original.Cluster(p) }) }
		} else {
			c.EachNode = func(p *check.Pass, n *check.Node) { call(p, original, func() { original.EachNode(p, n) }) }
		}
		return &c
	}
	watched := check.Suite{Health: sliceutil.Map(checks.Health, watch), Guards: sliceutil.Map(checks.Guards, watch)}
	for _, phase := range checks.Start {
		phase.Checks = sliceutil.Map(phase.Checks, watch)
		watched.Start = append(watched.Start, phase)
	}
	o.report = check.Run(cluster, watched)
	return o
}

// text describes everything that a check did. It omits line numbers, because any check may
// point to a line of the configuration file if there is one.
func (o observation) text(c *check.Check) string {
	var out strings.Builder
	for _, f := range o.findings[c] {
		f.Place = finding.Place{File: f.File}
		fmt.Fprintf(&out, "%s  why: %s\n", describeFinding(f), f.Why)
	}
	fmt.Fprintf(&out, "%d skipped, %s", o.skipCount[c], o.effects[c])
	return out.String()
}

// problems returns the rules and files of a check's warnings and errors.
func (o observation) problems(c *check.Check) []string {
	var problems []string
	for _, f := range o.findings[c] {
		if f.Severity == finding.Info {
			continue
		}
		problems = append(problems, f.Rule+" in "+f.File)
		if len(f.NodeIDs) > 0 {
			for _, member := range f.Related {
				problems = append(problems, f.Rule+" in "+member.File)
			}
		}
	}
	slices.Sort(problems)
	return slices.Compact(problems)
}

// isListed reports whether a check, or an item that it examines, is listed as not checked for
// lack of a kind of fact. Many checks share a subject, so the entry counts only if the framework
// can have listed it for this check. complete is the observation with all facts.
func (o observation) isListed(c *check.Check, kind facts.Kinds, complete observation) bool {
	namesCheck := func(skipped finding.Skipped) bool { return strings.Contains(skipped.What, c.Subject) }

	// Without the voters, no election is predicted, and a node's own log replaces the leader's.
	lacksLeader := withRelated(kind).Has(facts.KindVoters)
	lacksMetadata := c.Metadata != check.NoMetadata && (lacksLeader || o.callCount(c) < complete.callCount(c))
	requiresKind := (c.Needs|c.Wants)&withRelated(kind) != 0 || lacksMetadata
	return o.skipCount[c] > 0 || requiresKind && slices.ContainsFunc(o.report.NotChecked, namesCheck)
}

// callCount returns how often a check's function was called.
func (o observation) callCount(c *check.Check) int {
	return len(sliceutil.Filter(o.order, func(called *check.Check) bool { return called == c }))
}
