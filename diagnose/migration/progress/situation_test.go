package progress_test

import (
	"reflect"
	"slices"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	checks "github.com/kraftctl/kraftctl/diagnose/migration"
	"github.com/kraftctl/kraftctl/inspect/zkmigration"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
	"github.com/kraftctl/kraftctl/testkit/scenario"
)

// A situation is an input against which a rule is tested, once for each of its stages.
type situation struct {
	name   string
	stages []zkmigration.Stage
	// log appends to the log that atStage builds for the stage. At stage None, the input
	// has a log only if this field is set.
	log func(l *logBuilder)
	// copies returns other nodes' copies of the log.
	copies func(l *logBuilder) []*metalog.Log
	// formattedLevel, if not 0, replaces the log with a directory that was formatted with
	// this metadata.version and has never run.
	formattedLevel int16

	configs   []configSpec          // configuration files of the nodes
	dirs      []metaprops.Directory // log directories without a metadata log
	release   release.Release       // defaults to Kafka 3.9
	isKafka33 bool                  // release.V3_3 is the zero value, so the field release cannot select it
}

// ruleCases lists situations that raise a rule, and similar ones that must not.
type ruleCases struct {
	raised    []situation
	notRaised []situation
}

// Sets of stages for situations.
var (
	atNone          = []zkmigration.Stage{zkmigration.None}
	atPreMigration  = []zkmigration.Stage{zkmigration.PreMigration}
	atDualWrite     = []zkmigration.Stage{zkmigration.DualWrite}
	atFinalised     = []zkmigration.Stage{zkmigration.Finalised}
	duringMigration = slices.Concat(atPreMigration, atDualWrite)
	afterCopy       = slices.Concat(atDualWrite, atFinalised)
	onceStarted     = slices.Concat(atPreMigration, atDualWrite, atFinalised)
	anyStage        = slices.Concat(atNone, onceStarted)
)

// warningRules lists the rules whose findings do not block the migration.
var warningRules = []string{
	"migration-config-unresolved",
	"migration-copy-aborted",
	"migration-copy-unfinished",
	"migration-replicas-on-unknown-broker",
	"migration-broker-fenced",
	"migration-finalizing",
	"migration-encoder-secret-missing",
	"zookeeper-leftover",
}

// ruleInfo describes when a rule is checked and whether its findings are blockers.
type ruleInfo struct {
	stages []zkmigration.Stage
	blocks bool
}

// rulesBySlug returns all rules that Examine checks.
func rulesBySlug() map[string]ruleInfo {
	bySlug := map[string]ruleInfo{}
	for _, stage := range zkmigration.Stages {
		for _, c := range checks.Checks(stage).All() {
			rule := c.Rules[0]
			bySlug[rule.Slug] = ruleInfo{
				stages: append(bySlug[rule.Slug].stages, stage),
				blocks: rule.Severity == finding.Error,
			}
		}
	}
	return bySlug
}

// TestEveryRule checks each rule against its cases, and that every rule has cases.
func TestEveryRule(t *testing.T) {
	fsys := migrationCorpus(t)
	rules := rulesBySlug()
	tables := []map[string]ruleCases{inputCases, clusterCases, brokerCases, brokerModeCases, controllerCases}

	tested := map[string]bool{}
	for _, table := range tables {
		for rule, cases := range table {
			info, exists := rules[rule]
			if !exists {
				t.Fatalf("rule %s has cases but does not exist", rule)
			}
			if tested[rule] {
				t.Fatalf("rule %s is in two tables", rule)
			}
			tested[rule] = true
			t.Run(rule, func(t *testing.T) { testRule(t, fsys, rule, info, cases) })
		}
	}

	for rule := range rules {
		if !tested[rule] {
			t.Errorf("rule %s has no cases", rule)
		}
	}
}

// testRule checks a rule against its cases, which must raise it at each of its stages.
func testRule(t *testing.T, fsys fstest.MapFS, rule string, info ruleInfo, cases ruleCases) {
	assertEqual(t, "blocks", info.blocks, !slices.Contains(warningRules, rule))
	assertCasesAreComplete(t, info, cases)

	wantRaised := ruleListing{asBlocker: info.blocks, asWarning: !info.blocks}
	t.Run("raised", func(t *testing.T) { testSituations(t, fsys, rule, cases.raised, wantRaised) })
	t.Run("not raised", func(t *testing.T) { testSituations(t, fsys, rule, cases.notRaised, ruleListing{}) })
}

// assertCasesAreComplete checks that a rule has a positive case for each of its stages, and
// at least one negative case.
func assertCasesAreComplete(t *testing.T, info ruleInfo, cases ruleCases) {
	t.Helper()
	var covered []zkmigration.Stage
	for _, s := range cases.raised {
		covered = append(covered, s.stages...)
	}
	for _, stage := range info.stages {
		if !slices.Contains(covered, stage) {
			t.Errorf("no case raises the rule at stage %s", stage)
		}
	}
	if len(cases.notRaised) == 0 {
		t.Error("the rule has no negative cases")
	}
}

// A ruleListing is where a report lists the findings of a rule. The zero value is nowhere.
type ruleListing struct {
	asBlocker bool
	asWarning bool
}

// testSituations checks how the rule is listed in each situation, at each of its stages.
func testSituations(t *testing.T, fsys fstest.MapFS, rule string, situations []situation, want ruleListing) {
	for _, s := range situations {
		for _, stage := range s.stages {
			t.Run(s.name+"/"+string(stage), func(t *testing.T) {
				report, err := tryExamine(s.input(t, fsys, stage))
				if err != nil {
					t.Fatal(err)
				}
				if report.Stage != stage {
					t.Fatalf("Stage = %s, want %s", report.Stage, stage)
				}
				assertActionable(t, report)
				assertFactsAreDeclared(t, s.input(t, fsys, stage))

				got := ruleListing{
					asBlocker: slices.Contains(rulesOf(report.Blockers()), rule),
					asWarning: slices.Contains(rulesOf(report.Warnings()), rule),
				}
				if got != want {
					t.Errorf("rule %s is listed %+v, want %+v", rule, got, want)
				}
			})
		}
	}
}

// assertFactsAreDeclared verifies the two properties that package check tests with its scenarios,
// which cannot describe a migration: a check reads only the facts that it declares, and it is
// listed as not checked if one of them is unknown.
func assertFactsAreDeclared(t *testing.T, input zkmigration.Input) {
	t.Helper()
	cluster, err := factsOf(input)
	if err != nil {
		t.Fatal(err)
	}
	forgetter := scenario.NewForgetter(cluster)
	unknown := facts.Reason{Cause: facts.NotAvailable, Message: "the test has hidden a fact"}

	for _, c := range checks.Checks(cluster.Migration.Value.Stage).All() {
		alone := check.Suite{Start: []check.Phase{{Checks: check.List{c}}}}
		run := func(facts *facts.Cluster) finding.Report { return check.Run(facts, alone).Report }
		want := run(cluster)

		got := run(forgetter.Forget(facts.AllKinds&^alone.Needs(), facts.Reason{}))
		if !reflect.DeepEqual(got, want) {
			t.Errorf("with only its declared facts, the check of %s reports %v, want %v", c.Rules[0].Slug, got, want)
		}

		for _, kind := range alone.Needs().Each() {
			got := run(forgetter.Forget(kind, unknown))
			isListed := slices.ContainsFunc(got.NotChecked, func(skipped finding.Skipped) bool {
				return skipped.Because == unknown.Message
			})
			if !isListed && !reflect.DeepEqual(got, want) {
				t.Errorf("without the facts %b, the check of %s reports %v and is not listed as not checked; want %v",
					kind, c.Rules[0].Slug, got, want)
			}
		}
	}
}

// input builds the logs and configurations of the situation at the given stage.
func (s situation) input(t *testing.T, fsys fstest.MapFS, stage zkmigration.Stage) zkmigration.Input {
	t.Helper()
	in := zkmigration.Input{Directories: s.dirs, Release: s.release}
	if in.Release == 0 && !s.isKafka33 {
		in.Release = release.V3_9
	}
	in.Configs = readConfigsFor(t, fsys, in.Release, s.configs...)

	l := atStage(t, stage)
	if s.log != nil {
		s.log(l)
	}
	switch {
	case s.formattedLevel > 0:
		in.Logs = formattedLogs(t, s.formattedLevel)
	case stage != zkmigration.None || s.log != nil:
		in.Logs = l.logs()
	}
	if s.copies != nil {
		in.Logs = append(in.Logs, s.copies(l)...)
	}
	return in
}

// keepLog leaves the log unchanged. As a situation's log, it makes the input include a log
// at stage None.
func keepLog(*logBuilder) {}

// convertBroker registers broker 1 in KRaft mode, as its last restart does.
func convertBroker(l *logBuilder) {
	l.kraftBroker(1)
}

// bootstrapInKRaft initializes the log of a quorum that has the migration disabled.
func bootstrapInKRaft(l *logBuilder) {
	l.metadataVersion(level39).state(stateNone)
}

// corruptBatch appends a corrupt batch and a valid one.
func corruptBatch(l *logBuilder) {
	position := l.topic("xx", 1).lastBatchByte()
	l.topic("yy", 1)
	l.corruptAt(position)
}

// tearLastBatch appends an incomplete batch, as in the directory of a running node.
func tearLastBatch(l *logBuilder) {
	l.topic("zz", 1)
	const missingBytes = 3
	l.segment = l.segment[:len(l.segment)-missingBytes]

	// A node that has taken part in an election also has a quorum-state file.
	const state = `{"leaderId":3000,"leaderEpoch":1,"votedId":-1,"data_version":0,"currentVoters":[{"voterId":3000}]}`
	l.extraFiles[partitionDir+"quorum-state"] = &fstest.MapFile{Data: []byte(state)}
}

// divergedCopies returns two copies that continue l with different records. It also
// appends the records of the longer copy to l.
func divergedCopies(l *logBuilder) []*metalog.Log {
	other := l.clone().topic("other", 1)
	l.topic("mine", 1).topic("more", 1)
	return slices.Concat(l.openAt("mine"), other.openAt("fork"))
}

// laggingCopies returns two copies of l after appending a batch, which one copy lacks.
func laggingCopies(l *logBuilder) []*metalog.Log {
	behind := l.clone()
	l.topic("mine", 1)
	return slices.Concat(l.openAt("longer"), behind.openAt("behind"))
}
