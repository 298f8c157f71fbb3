// Package docs embeds the runbooks and guides, which "kraftctl help TOPIC" prints. A page is not
// read until it is needed, so the package adds no work to the start of the program.
// It also assigns each rule to a page.
package docs

import (
	"embed"
	"strings"
	"unicode"
)

//go:embed runbooks/*.md how-to/*.md reference/*.md
var pages embed.FS

// A Topic is a page, or a section with its subsections.
type Topic struct {
	Name   string // must differ from the name of every command
	Page   string // the path below this directory
	Anchor string // the fragment of a link to the section, or "" for the whole page
}

// Topics lists the topics in the order of "kraftctl help topics". A section follows its page.
var Topics = []Topic{
	{Name: "triage", Page: "runbooks/triage.md"},
	{Name: "investigate", Page: "runbooks/investigate.md"},
	{Name: "full-disk", Page: "runbooks/full-disk.md"},
	{Name: "lost-disk", Page: "runbooks/lost-disk.md"},
	{Name: "power-failure", Page: "runbooks/power-failure.md"},
	{Name: "cluster-crash", Page: "runbooks/power-failure.md"},
	{Name: "log-directories", Page: "runbooks/log-directories.md"},
	{Name: "move-log-directory", Page: "runbooks/log-directories.md", Anchor: "move-a-log-directory"},
	{Name: "lost-meta-properties", Page: "runbooks/log-directories.md", Anchor: "recreate-a-lost-metaproperties"},
	{Name: "cloned-broker", Page: "runbooks/log-directories.md", Anchor: "add-a-broker-from-a-cloned-host"},
	{Name: "two-metadata-logs", Page: "runbooks/log-directories.md", Anchor: "return-the-metadata-log-to-its-disk"},
	{Name: "move-metadata-log", Page: "runbooks/log-directories.md", Anchor: "move-a-metadata-log-aside"},
	{Name: "copy-metadata-log", Page: "runbooks/log-directories.md", Anchor: "copy-the-leaders-metadata-log"},
	{Name: "corrupt-replica", Page: "runbooks/corrupt-replica.md"},
	{Name: "stray-replicas", Page: "runbooks/stray-replicas.md"},
	{Name: "tiered-topics", Page: "runbooks/tiered-topics.md"},
	{Name: "static-voters", Page: "runbooks/static-voters.md"},
	{Name: "lost-quorum", Page: "runbooks/lost-quorum.md"},
	{Name: "special-cases", Page: "runbooks/special-cases.md"},
	{Name: "lost-nodes", Page: "runbooks/special-cases.md", Anchor: "list-every-lost-node-in---dead"},
	{Name: "lost-metadata-log", Page: "runbooks/special-cases.md", Anchor: "recover-the-only-controller"},
	{Name: "recover-kubernetes", Page: "runbooks/recover-kubernetes.md"},
	{Name: "strimzi-recovery", Page: "runbooks/recover-kubernetes.md", Anchor: "recover-a-strimzi-cluster"},
	{Name: "after-recovery", Page: "runbooks/after-recovery.md"},
	{Name: "clients-after-recovery", Page: "runbooks/after-recovery.md", Anchor: "resume-the-clients"},
	{Name: "returned-nodes", Page: "runbooks/after-recovery.md", Anchor: "if-a-lost-disk-returns"},
	{Name: "roll-back-recovery", Page: "runbooks/after-recovery.md", Anchor: "roll-back-a-recovery"},
	{Name: "controllers", Page: "how-to/quorum.md"},
	{Name: "lost-controller-disk", Page: "how-to/quorum.md", Anchor: "replace-a-lost-disk"},
	{Name: "deploy", Page: "how-to/deploy.md"},
	{Name: "refusals", Page: "reference/ensure.md"},
	{Name: "override-refusal", Page: "reference/ensure.md", Anchor: "override-a-refusal"},
	{Name: "readiness", Page: "how-to/readiness.md"},
	{Name: "images", Page: "how-to/images.md"},
	{Name: "backups", Page: "how-to/backup.md"},
	{Name: "upgrade", Page: "how-to/upgrade.md"},
	{Name: "migrate", Page: "how-to/migrate.md"},
	{Name: "strimzi", Page: "how-to/strimzi.md"},
	{Name: "connect", Page: "how-to/connect.md"},
	{Name: "ci", Page: "how-to/ci.md"},
	{Name: "review-change", Page: "how-to/ci.md", Anchor: "review-a-change-to-a-running-cluster"},
	{Name: "verdicts", Page: "reference/health.md"},
	{Name: "glossary", Page: "reference/glossary.md"},
	{Name: "guarantees", Page: "reference/guarantees.md"},
	{Name: "limitations", Page: "reference/limitations.md"},
	{Name: "inputs", Page: "reference/inputs.md"},
	{Name: "metadata-logs", Page: "reference/metadata-logs.md"},
	{Name: "kafka-version", Page: "reference/kafka-version.md"},
}

// Lookup finds a topic by its name.
func Lookup(name string) (Topic, bool) {
	for _, topic := range Topics {
		if topic.Name == name {
			return topic, true
		}
	}
	return Topic{}, false
}

// Markdown returns the text of the topic, beginning with its heading. It returns "" if the page or
// the section does not exist.
func (t Topic) Markdown() string {
	page, err := pages.ReadFile(t.Page)
	if err != nil {
		return ""
	}

	var section strings.Builder
	sectionLevel := 0 // 0 until the section begins
	isCode := false   // in a code block, # begins a comment
	for line := range strings.Lines(string(page)) {
		if strings.HasPrefix(strings.TrimSpace(line), "```") {
			isCode = !isCode
		}
		if title := strings.TrimLeft(line, "#"); title != line && !isCode {
			level := len(line) - len(title)
			if level <= sectionLevel {
				break
			}
			if sectionLevel == 0 && (t.Anchor == "" || t.Anchor == anchorOf(title)) {
				sectionLevel = level
			}
		}
		if sectionLevel > 0 {
			section.WriteString(line)
		}
	}
	return section.String()
}

// Title returns the heading of the topic as plain text.
func (t Topic) Title() string {
	heading, _, _ := strings.Cut(t.Markdown(), "\n")
	return strings.ReplaceAll(strings.Trim(heading, "# \r"), "`", "")
}

// Contains reports whether other is t or one of its sections.
func (t Topic) Contains(other Topic) bool {
	return t.Page == other.Page && strings.Contains(t.Markdown(), other.Markdown())
}

// anchorOf returns the fragment with which GitHub links to a heading.
func anchorOf(title string) string {
	return strings.Map(func(r rune) rune {
		switch {
		case r == ' ' || r == '-':
			return '-'
		case r == '_' || unicode.IsLetter(r) || unicode.IsDigit(r):
			return unicode.ToLower(r)
		}
		return -1
	}, strings.TrimSpace(title))
}
