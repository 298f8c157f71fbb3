package migration_test

import (
	"slices"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
	"github.com/kraftctl/kraftctl/rescue/migration"
)

// A situation is an input against which a rule is tested, once for each of its stages.
type situation struct {
	name   string
	stages []migration.Stage
	// log modifies the standard log of the stage. At stage None, the input has a log only
	// if this field is set.
	log func(l *logBuilder)
	// copies returns further copies of the log.
	copies func(l *logBuilder) []*metalog.Log
	// formattedLevel, if not 0, replaces the log with a directory that was formatted with
	// this metadata.version and has never run.
	formattedLevel int16
	configs        []configSpec
	dirs           []metaprops.Directory
	release        release.Release // defaults to Kafka 3.9
}

// ruleCases lists situations that raise a rule, and similar ones that must not.
type ruleCases struct {
	raised    []situation
	notRaised []situation
}

// Sets of stages for situations.
var (
	atNone          = []migration.Stage{migration.None}
	atPreMigration  = []migration.Stage{migration.PreMigration}
	atDualWrite     = []migration.Stage{migration.DualWrite}
	atFinalised     = []migration.Stage{migration.Finalised}
	duringMigration = slices.Concat(atPreMigration, atDualWrite)
	afterCopy       = slices.Concat(atDualWrite, atFinalised)
	onceStarted     = slices.Concat(atPreMigration, atDualWrite, atFinalised)
	anyStage        = slices.Concat(atNone, onceStarted)
)

// warningRules lists the rules whose findings do not block the migration.
var warningRules = []string{
	"config-unresolved",
	"copy-given-up",
	"copy-unfinished",
	"replicas-on-unknown-broker",
	"broker-fenced",
	"finalising-has-begun",
	"encoder-secret-missing",
	"controller-authorizer-missing",
	"zookeeper-leftover",
}

// TestEveryRule checks each rule against its cases, and that every rule has cases.
func TestEveryRule(t *testing.T) {
	fsys := migrationCorpus(t)
	facts := migration.RuleFacts()
	tables := []map[string]ruleCases{evidenceCases, clusterCases, brokerCases, brokerModeCases, controllerCases}

	tested := map[string]bool{}
	for _, table := range tables {
		for rule, cases := range table {
			fact, exists := facts[rule]
			if !exists || tested[rule] {
				t.Fatalf("rule %s does not exist or is in two tables", rule)
			}
			tested[rule] = true
			t.Run(rule, func(t *testing.T) { testRule(t, fsys, rule, fact, cases) })
		}
	}

	for rule := range facts {
		if !tested[rule] {
			t.Errorf("rule %s has no cases", rule)
		}
	}
}

// testRule checks a rule against its cases, which must raise it at each of its stages.
func testRule(t *testing.T, fsys fstest.MapFS, rule string, fact migration.RuleFact, cases ruleCases) {
	assertEqual(t, "Blocks", fact.Blocks, !slices.Contains(warningRules, rule))

	var covered []migration.Stage
	for _, s := range cases.raised {
		covered = append(covered, s.stages...)
		for _, stage := range s.stages {
			if !isRaised(t, s.examine(t, fsys, stage), rule, fact) {
				t.Errorf("%s at stage %s: got no finding, want one", s.name, stage)
			}
		}
	}
	for _, s := range cases.notRaised {
		for _, stage := range s.stages {
			if isRaised(t, s.examine(t, fsys, stage), rule, fact) {
				t.Errorf("%s at stage %s: got a finding, want none", s.name, stage)
			}
		}
	}

	for _, stage := range fact.Stages {
		if !slices.Contains(covered, stage) {
			t.Errorf("no case raises the rule at stage %s", stage)
		}
	}
	if len(cases.notRaised) == 0 {
		t.Error("the rule has no negative cases")
	}
}

// isRaised reports whether report has a finding of the rule. It fails the test if a blocker
// is listed as a warning, or vice versa.
func isRaised(t *testing.T, report *migration.Report, rule string, fact migration.RuleFact) bool {
	t.Helper()
	isBlocker := slices.Contains(rulesOf(report.Blockers), rule)
	isWarning := slices.Contains(rulesOf(report.Warnings), rule)
	if (fact.Blocks && isWarning) || (!fact.Blocks && isBlocker) {
		t.Errorf("listed as blocker = %t and as warning = %t, but Blocks = %t", isBlocker, isWarning, fact.Blocks)
	}
	return isBlocker || isWarning
}

// examine returns the report for the situation at the given stage.
func (s situation) examine(t *testing.T, fsys fstest.MapFS, stage migration.Stage) *migration.Report {
	t.Helper()
	in := migration.Input{Directories: s.dirs, Release: s.release}
	if in.Release == 0 {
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
	case stage != migration.None || s.log != nil:
		in.Logs = l.logs()
	}
	if s.copies != nil {
		in.Logs = append(in.Logs, s.copies(l)...)
	}

	report := examine(t, in)
	if report.Stage != stage {
		t.Fatalf("%s: stage = %s, want %s", s.name, report.Stage, stage)
	}
	assertActionable(t, report)
	return report
}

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
	l.segment[position] ^= 1
}

// tearLastBatch appends an incomplete batch, as in the directory of a running node.
func tearLastBatch(l *logBuilder) {
	l.topic("zz", 1)
	l.segment = l.segment[:len(l.segment)-3]

	const state = `{"leaderId":3000,"leaderEpoch":1,"votedId":-1,"data_version":0,"currentVoters":[{"voterId":3000}]}`
	l.extraFiles[partitionDir+"quorum-state"] = &fstest.MapFile{Data: []byte(state)}
}

// divergedCopies returns two copies that continue l with different records.
func divergedCopies(l *logBuilder) []*metalog.Log {
	other := l.clone().topic("other", 1)
	l.topic("mine", 1).topic("more", 1)
	return slices.Concat(l.openAt("mine"), other.openAt("fork"))
}

// laggingCopies returns two copies of l, of which one lacks the last batch.
func laggingCopies(l *logBuilder) []*metalog.Log {
	behind := l.clone()
	l.topic("mine", 1)
	return slices.Concat(l.openAt("longer"), behind.openAt("behind"))
}
