// This file adds cautions to the fixes that are safe only before the first start. The linter cannot
// observe whether a node has run, so it assumes that it has.

package model

import (
	"slices"
	"strings"
	"unicode"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// VotersCaution belongs to a fix that changes the voters of a static quorum.
const VotersCaution = "Before you change the voters of a cluster that has already run, " +
	"read 'kraftctl help static-voters'."

// DataDirCaution belongs to a fix that changes the path of a log directory.
const DataDirCaution = "If the node has already run, first read 'kraftctl help move-log-directory', " +
	"because Kafka does not move its data."

const dynamicVotersCaution = "If the cluster has already run, the files do not decide the voters, so also add or " +
	"remove them as 'kraftctl help controllers' describes."

// keyCautions has the keys that decide where Kafka looks for records, or which ones it keeps.
var keyCautions = []struct {
	keys    []string
	caution string
}{
	{
		keys:    []string{config.LogDirsKey, config.LogDirKey, config.MetadataDirKey},
		caution: DataDirCaution,
	},
	{
		keys: []string{
			"log.retention.ms", "log.retention.minutes", "log.retention.hours", "log.retention.bytes",
			"log.cleanup.policy", "log.cleaner.delete.retention.ms", "log.cleaner.max.compaction.lag.ms",
			"log.cleaner.min.compaction.lag.ms", "offsets.retention.minutes", "unclean.leader.election.enable",
		},
		caution: "If the node has already run, check the value first, because a change can make Kafka " +
			"permanently delete records.",
	},
}

// WithCautions returns the fix of a finding, followed by the cautions that it lacks.
func (f *Draft) WithCautions(fix finding.Fix) finding.Fix {
	if f.NeedsNoCaution {
		return fix
	}
	if f.Origin.changesVoters {
		fix = withCaution(fix, VotersCaution)

		hasStaticVoters := func(n *Node) bool { return !n.IsSet(config.BootstrapKey) || n.IsSet(config.VotersKey) }
		if !hasStaticVoters(f.Node) && !slices.ContainsFunc(f.Compared, hasStaticVoters) {
			fix = fix.MapText(strings.NewReplacer(VotersCaution, dynamicVotersCaution).Replace)
		}
	}

	return WithKeyCautions(WithKeyCautions(fix, f.Key), f.IntendedKey)
}

// WithKeyCautions returns a fix for key, followed by the cautions for the keys that it can change.
func WithKeyCautions(fix finding.Fix, key string) finding.Fix {
	for _, caution := range cautionsFor(key, fix.Text) {
		fix = withCaution(fix, caution)
	}
	return fix
}

// withCaution ends fix with a caution, unless the fix already has it.
func withCaution(fix finding.Fix, caution string) finding.Fix {
	if slices.ContainsFunc(fix.Steps(), func(step finding.Step) bool { return step.Text == caution }) {
		return fix
	}
	return fix.Finally().Then(finding.Advice(caution))
}

// cautionsFor returns the cautions for a finding's key, and for the keys that its fix names, as
// properties or as variables.
func cautionsFor(key, fix string) []string {
	words := strings.FieldsFunc(key+" "+fix, func(r rune) bool {
		return !unicode.IsLetter(r) && r != '.' && r != '_'
	})
	isNamed := func(key string) bool {
		return slices.ContainsFunc(words, func(word string) bool {
			name := strings.TrimSuffix(word, ".") // the end of a sentence
			isVariable := strings.HasPrefix(name, "KAFKA_") && strings.HasSuffix(release.NormalizeName(name), "."+key)
			return name == key || isVariable
		})
	}

	var cautions []string
	for _, group := range keyCautions {
		if slices.ContainsFunc(group.keys, isNamed) {
			cautions = append(cautions, group.caution)
		}
	}
	return cautions
}
