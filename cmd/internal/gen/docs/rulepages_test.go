package main

// This file provides the parts of a rule's page that pages.tmpl cannot compute: the commands
// that report the rule, and its example.

import (
	"fmt"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/diff"
	"github.com/rogpeppe/go-internal/txtar"

	"github.com/kraftctl/kraftctl/cmd/internal/output"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/health"
	"github.com/kraftctl/kraftctl/diagnose/migration"
	"github.com/kraftctl/kraftctl/diagnose/start"
	"github.com/kraftctl/kraftctl/docs"
	"github.com/kraftctl/kraftctl/inspect/zkmigration"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate/model"
	"github.com/kraftctl/kraftctl/validate/rules"
)

// reporters lists which commands report the rules outside package validate, and when.
// A rule must be listed either here or in the rules field of a check in package check.
var reporters = []struct {
	commands string
	rules    []string
}{
	{
		commands: "`kraftctl migration`, which checks the progress of a migration from ZooKeeper to KRaft",
		rules: []string{
			"migration-broker-fenced", "migration-broker-id-generated", "migration-broker-left-behind",
			"migration-broker-not-prepared", "migration-broker-not-registered", "migration-broker-on-zookeeper",
			"migration-broker-too-early", "migration-config-on-zookeeper", "migration-config-unresolved",
			"migration-controller-combined", "migration-controller-not-ready",
			"migration-controller-not-registered", "migration-copy-aborted", "migration-copy-unfinished",
			"migration-encoder-secret-missing", "migration-finalizing",
			"migration-ibp-differs", "migration-jbod-unsupported", "migration-logs-disagree",
			"migration-metadata-version-too-low", "migration-replicas-on-unknown-broker",
		},
	},
	{
		commands: "`kraftctl doctor`, when you pass a `k8s://NAMESPACE/NAME` address",
		rules:    []string{"pod-failed", "pod-not-ready", "service-missing"},
	},
	{
		commands: "`kraftctl inspect compare`, which compares the metadata logs of several nodes, " +
			"for example after an outage",
		rules: []string{
			"metadata-log-empty", "metadata-log-ends-in-batch", "metadata-log-epoch-unconfirmed",
			"metadata-log-from-backup", "metadata-log-on-replaced-disk", "metadata-log-outdated",
		},
	},
	{
		commands: "`kraftctl preflight`, `kraftctl ensure`, `kraftctl doctor`, `kraftctl inspect compare` and " +
			"`kraftctl migration`, when they read a metadata log",
		rules: []string{"metadata-file-corrupt"},
	},
	{
		commands: "`kraftctl quorum status` and `kraftctl doctor`, when they check a running cluster",
		rules: []string{
			"controller-is-observer", "controller-unreachable", "leader-loading", "no-spare-voter",
			"quorum-stalled", "two-leaders", "voter-behind", "voter-rejoined-with-new-disk",
		},
	},
	{
		commands: "`kraftctl quorum status` and `kraftctl doctor`, when they check a running cluster, and " +
			"`kraftctl preflight` and `kraftctl ensure`, before you start a node",
		rules: []string{"second-cluster"},
	},
	{
		commands: "`kraftctl doctor`, when it diagnoses a node or a cluster",
		rules: []string{
			"advertised-address-unreachable", "broker-down", "controller-address-is-broker",
			"leader-metadata-corrupt", "node-not-ready", "node-stopped",
			"quorum-unavailable", "reassignment-cannot-complete", "replica-assignment-mismatch",
			"replicas-not-in-sync", "server-log-error",
		},
	},
	{
		commands: "`kraftctl preflight` and `kraftctl ensure`, before you start a node, and `kraftctl doctor`",
		rules: []string{
			"bootstrap-checkpoint-incomplete", "feature-level-unsupported",
			"broker-authentication-failed", "certificate-invalid", "directory-not-formatted", "disk-full",
			"file-owner-differs", "foreign-directory", "foreign-file", "last-replica-lost",
			"leader-epoch-ahead", "leader-lacks-metadata", "log-directory-offline", "meta-properties-invalid",
			"metadata-log-elsewhere", "metadata-log-unidentified", "node-cannot-join", "partition-file-corrupt",
			"partition-in-two-directories",
			"quorum-cannot-elect-leader", "quorum-state-inconsistent", "quorum-without-voters", "replay-fails",
			"stray-replica", "time-index-untrimmed", "unflushed-records-lost", "voters-changed",
		},
	},
	{
		commands: "`kraftctl doctor` and `kraftctl preflight`, when they read a node's dynamic configuration",
		rules:    []string{"overridden-configuration"},
	},
	{
		commands: "`kraftctl ensure`, before a node starts",
		rules:    []string{"check-failed"},
	},
	{
		commands: "`kraftctl preflight` and `kraftctl doctor`, when they check whether a Kafka version can start " +
			"from a log directory",
		rules: []string{
			"bootstrap-level-unsupported", "bootstrap-records-ignored",
			"bootstrap-records-not-in-log", "dynamic-quorum-unsupported",
			"migration-unfinished", "no-metadata-version", "quorum-state-unsupported",
			"record-layout-unsupported", "record-type-unsupported", "record-version-unsupported",
		},
	},
	{
		commands: "`kraftctl preflight`, when it checks whether a Kafka version can start from a log directory",
		rules: []string{
			"kraft-version-upgrade-attempted",
			"share-groups-prevent-rollback", "metadata-version-outdated", "zookeeper-broker-registered",
		},
	},
}

// reportedBy returns a sentence that names the commands that report a rule, and says when
// they do.
func reportedBy(rule output.RuleInfo) (string, error) {
	// Only the rules of package validate have a scope.
	if rule.Scope != "" {
		return reportedByValidate(rule), nil
	}
	for _, reporter := range reporters {
		if slices.Contains(reporter.rules, rule.Slug) {
			return reporter.commands + ".", nil
		}
	}
	return reportedByChecks(rule.Slug)
}

// reportedByValidate is like reportedBy, for a rule of package validate.
func reportedByValidate(rule output.RuleInfo) string {
	switch rule.Slug {
	case "unsafe-change":
		return "`kraftctl validate --base`, which compares a configuration with its previous version."
	case "default-changed":
		return "`kraftctl validate --upgrade-from`, before an upgrade of Kafka."
	}

	text := "`kraftctl validate` and `kraftctl doctor`, when they check a node's configuration."
	if rule.Scope == model.ScopeCluster {
		text = "`kraftctl validate` and `kraftctl doctor`, when they check the configuration of a cluster."
	}
	if listsRule(start.NodeChecks(), rule.Slug) {
		text += " `kraftctl preflight` and `kraftctl ensure` also report it before you start a node."
	}
	isCheckedIn := func(stage zkmigration.Stage) bool { return listsRule(migration.Checks(stage), rule.Slug) }
	if slices.ContainsFunc(zkmigration.Stages, isCheckedIn) {
		text += " `kraftctl migration` also reports it."
	}
	if rule.Profile == model.Production {
		text += " The rule is enabled only in the production profile (`kraftctl validate --profile production`)."
	}

	switch {
	case rule.Until != release.Newest():
		text += fmt.Sprintf(" The rule applies to Kafka %s to %s.", rule.Since, rule.Until)
	case rule.Since != release.Oldest():
		text += fmt.Sprintf(" The rule applies to Kafka %s and later.", rule.Since)
	}
	return text
}

// reportedByChecks is like reportedBy, for a rule that a check in package check lists.
func reportedByChecks(slug string) (string, error) {
	var beforeStart []string
	if listsRule(start.ClusterChecks(), slug) {
		beforeStart = append(beforeStart, "`kraftctl preflight`")
	}
	if listsRule(start.NodeChecks(), slug) {
		beforeStart = append(beforeStart, "`kraftctl ensure`")
	}

	var phrases []string
	if len(beforeStart) > 0 {
		phrases = append(phrases, strings.Join(beforeStart, " and ")+", before you start a node")
	}
	if listsRule(health.Checks(), slug) {
		phrases = append(phrases, "`kraftctl doctor`")
	}

	if len(phrases) == 0 {
		return "", fmt.Errorf("rule %s is missing from reporters and from the rules of the checks", slug)
	}
	return strings.Join(phrases, ", and ") + ".", nil
}

// ruleExample is the example on a rule's page.
type ruleExample struct {
	Note    string      // what is wrong in Files
	Files   []codeBlock // the incorrect configuration
	Changes []codeBlock // a diff for each file that the fix changes or adds
}

// codeBlock is a fenced code block. Name is empty if the example is a single properties file.
type codeBlock struct {
	Name, Language, Text string
}

// newRuleExample returns the example of a rule, or nil if the rule has none.
func newRuleExample(info output.RuleInfo) *ruleExample {
	rule, ok := rules.Lookup(info.Slug)
	if !ok {
		return nil
	}

	example := &ruleExample{Note: rule.ExampleNote}
	incorrect := map[string][]byte{}
	for _, file := range exampleFiles(rule.Bad) {
		language := "properties"
		if path.Ext(file.Name) == ".yaml" {
			language = "yaml"
		}
		example.Files = append(example.Files, codeBlock{Name: file.Name, Language: language, Text: string(file.Data)})
		incorrect[file.Name] = file.Data
	}

	for _, file := range exampleFiles(rule.Good) {
		if changes := diffLines(incorrect[file.Name], file.Data); changes != "" {
			example.Changes = append(example.Changes, codeBlock{Name: file.Name, Language: "diff", Text: changes})
		}
	}
	return example
}

// exampleFiles splits an example, which is a txtar archive or the text of one unnamed file.
func exampleFiles(example string) []txtar.File {
	if files := txtar.Parse([]byte(example)).Files; len(files) > 0 {
		return files
	}
	return []txtar.File{{Data: []byte(example)}}
}

// diffLines returns a unified diff without its headers, or "" if the texts are equal.
func diffLines(before, after []byte) string {
	unified := string(diff.Diff("before", before, "after", after))

	// The file header precedes the first "@@" line, and each such line starts a hunk.
	sections := strings.Split(unified, "\n@@ ")
	var hunks []string
	for _, section := range sections[1:] {
		_, body, _ := strings.Cut(section, "\n")
		hunks = append(hunks, body)
	}
	return strings.Join(hunks, "\n ...\n")
}

func TestValidateRulePagesHaveExamples(t *testing.T) {
	pages := map[string][]byte{}
	if err := addRulePages(pages); err != nil {
		t.Fatal(err)
	}

	for _, rule := range rules.All() {
		if rule.ExampleNote == "" {
			t.Errorf("catalogue/%s.txtar has no \"Example:\" paragraph", rule.Slug)
		}

		_, section, _ := strings.Cut(string(pages[docs.PageOfRule(rule.Slug).Path]), "\n## "+rule.Slug+"\n")
		section, _, _ = strings.Cut(section, "\n## ")
		showsConfig := strings.Contains(section, "\n```properties\n") || strings.Contains(section, "\n```yaml\n")
		if !showsConfig {
			t.Errorf("the page of %s does not show the incorrect configuration", rule.Slug)
		}
		if !strings.Contains(section, "\n```diff\n") {
			t.Errorf("the page of %s does not show the fix", rule.Slug)
		}
	}
}

func TestReportersNameExistingRules(t *testing.T) {
	for _, reporter := range reporters {
		for _, slug := range reporter.rules {
			if _, ok := finding.Lookup(slug); !ok {
				t.Errorf("reporters lists the rule %s, which does not exist", slug)
			}
		}
	}
}

// listsRule reports whether one of the checks lists the rule with the given slug.
func listsRule(checks check.Suite, slug string) bool {
	hasSlug := func(rule *finding.Rule) bool { return rule.Slug == slug }
	return slices.ContainsFunc(checks.All(), func(c *check.Check) bool { return slices.ContainsFunc(c.Rules, hasSlug) })
}
