package command_test

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/kraftctl/kraftctl/cmd/internal/command"
	"github.com/kraftctl/kraftctl/docs"
	"github.com/kraftctl/kraftctl/inspect/explain"
	"github.com/kraftctl/kraftctl/internal/finding"
)

// Users have only the binary, so a message must refer to a help topic or a URL.
func TestPrintedTextsNameNoRepositoryPath(t *testing.T) {
	var (
		repositoryPath  = regexp.MustCompile(`(?:^|[^/\w.-])(?:docs/\S+|deploy/\S+|[a-z][\w/-]*\.md\b)`)
		isCompiledIn    = regexp.MustCompile(`\.go:\d|/(cmd|validate)/`)
		isForDevelopers = regexp.MustCompile(`/(conformance|docs|gen|bench|testkit|testdata)/|\.md$`)
	)
	for _, source := range repositoryTexts(t) {
		location := filepath.ToSlash(source.location)
		if !isCompiledIn.MatchString(location) || isForDevelopers.MatchString(location) {
			continue
		}
		if path := repositoryPath.FindString(source.text); path != "" {
			t.Errorf("%s names %q; refer to 'kraftctl help TOPIC' instead", location, path)
		}
	}
}

// TestPrintedCommandsExist covers the topics in Go code. This test covers those in data files.
func TestHelpTopicsOfCatalogsExist(t *testing.T) {
	userByTopic := map[string]string{}
	for _, rule := range finding.Rules() {
		userByTopic[rule.HelpTopic] = rule.Slug
	}
	for _, message := range explain.Messages() {
		userByTopic[message.HelpTopic] = message.Text
	}

	root := command.Tree()
	for topic, user := range userByTopic {
		if err := checkMention(root, mention{args: "help " + topic}); err != nil {
			t.Errorf("%s: %v", user, err)
		}
	}
}

func TestHelpTopicsAreReadable(t *testing.T) {
	markup := regexp.MustCompile(`.*(\]\(|\x60{3}|<!--|\*\*\w|\|---).*`)
	shellBlock := regexp.MustCompile("(?s)```sh\n(.*?) *```")
	root := command.Tree()

	for _, topic := range docs.Topics {
		if cmd, _, _ := root.Find([]string{topic.Name}); cmd != root {
			t.Errorf("topic %s hides the help of a command", topic.Name)
		}
		if topic.Title() == "" {
			t.Errorf("the page or section of %+v does not exist", topic)
		}

		got := runLine("kraftctl help " + topic.Name)
		if line := markup.FindString(got); line != "" {
			t.Errorf("topic %s has Markdown in %q", topic.Name, line)
		}
		for _, block := range shellBlock.FindAllStringSubmatch(topic.Markdown(), -1) {
			for line := range strings.Lines(block[1]) {
				if !strings.Contains(got, line) {
					t.Errorf("topic %s lacks the command %q", topic.Name, line)
				}
			}
		}
	}
}

func TestHelpTopicsIncludeEveryRunbook(t *testing.T) {
	pages, err := filepath.Glob(repoPath("docs/runbooks/*.md"))
	if err != nil {
		t.Fatal(err)
	}
	for _, page := range pages {
		if _, exists := docs.Lookup(strings.TrimSuffix(filepath.Base(page), ".md")); !exists {
			t.Errorf("%s is missing from docs.Topics", page)
		}
	}
}

// Operators keep these names in their own runbooks, so a name must survive when its text moves
// to another page.
func TestHelpKeepsItsTopicNames(t *testing.T) {
	const names = `
		topics triage investigate full-disk lost-disk corrupt-replica stray-replicas tiered-topics static-voters
		lost-quorum special-cases clients-after-recovery lost-metadata-log lost-nodes cluster-crash returned-nodes
		roll-back-recovery strimzi-recovery controllers lost-controller-disk move-metadata-log copy-metadata-log
		deploy move-log-directory lost-meta-properties two-metadata-logs override-refusal images backups upgrade
		cloned-broker
		strimzi connect ci review-change verdicts glossary guarantees limitations inputs metadata-logs
		kafka-version ansible environment exit-codes kubernetes ssh terraform
		power-failure log-directories recover-kubernetes after-recovery refusals readiness migrate`

	for name := range strings.FieldsSeq(names) {
		got := runLine("kraftctl help " + name)
		if strings.TrimSpace(got) == "" || strings.Contains(got, "unknown command or help topic") {
			t.Errorf("kraftctl help %s printed %q, want the topic", name, got)
		}
	}
}

// TestHelpFitsTheWidth checks that only commands exceed the width of the help, and that no
// example is broken across lines.
func TestHelpFitsTheWidth(t *testing.T) {
	const width = 80
	for _, cmd := range allCommands(command.Tree()) {
		if strings.HasPrefix(commandName(cmd), "completion") {
			continue // cobra writes this help
		}

		words := strings.Fields(cmd.CommandPath())
		brief := slices.Concat(words, []string{"--help"})
		full := slices.Insert(words, 1, "help")
		for _, argv := range [][]string{brief, full} {
			invocation := strings.Join(argv, " ")
			got := runOffline(argv...)
			if !strings.Contains(got, cmd.Example) {
				t.Errorf("%s changes the examples:\n%s", invocation, got)
				continue
			}

			for line := range strings.SplitSeq(strings.Replace(got, cmd.Example, "", 1), "\n") {
				isCommand := strings.HasPrefix(line, "  ") && strings.HasPrefix(strings.TrimSpace(line), "kraftctl ")
				if utf8.RuneCountInString(line) > width && !isCommand {
					t.Errorf("%s has a line of more than %d columns:\n%s", invocation, width, line)
				}
			}
		}
	}
}
