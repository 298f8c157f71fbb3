// This file has the steps that move replicas, and that restore their topic IDs.

package advice

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/infer"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// TieredRunbook is the help topic for the repairs that need more than one command.
const TieredRunbook = "tiered-topics"

// AsideAffixes returns the text that precedes and follows the name of a replica of dir in the path to
// which it is set aside.
func AsideAffixes(p *check.Pass, dir *facts.Directory, label string) (prefix, suffix string) {
	// Kafka 3.6.0 and earlier cannot parse the suffix -stray and fail to start, and they delete or
	// use a directory with any suffix that they can parse. Only a later metadata.version rules out
	// such a broker.
	metadata := p.BestMetadata()
	if metadata == nil || metadata.Features[image.MetadataVersionFeature] < release.LevelStray {
		return filepath.Clean(dir.Path) + ".", "." + label
	}

	// The label is numbered if an earlier repair has used it.
	suffix = fmt.Sprintf(".%s-stray", label)
	hasSuffix := func(other facts.InactiveReplica) bool { return strings.HasSuffix(other.Directory, suffix) }
	for number := 2; slices.ContainsFunc(dir.Contents.Value.Inactive, hasSuffix); number++ {
		suffix = fmt.Sprintf(".%s%d-stray", label, number)
	}
	return filepath.Clean(dir.Path) + "/", suffix
}

// MoveReplicasFix returns the step that moves partition directories out of the log directories. The
// directories must have different names. instruction is the first sentence of the step.
func MoveReplicasFix(instruction string, paths []string) finding.Fix {
	return finding.Fixf("%s Replace SAVE_DIR with an empty directory outside the log directories.", instruction).
		Run(finding.NewCommand("mv", "-n").With(paths...).With("SAVE_DIR/."))
}

// WriteTopicIDsFix returns one step that gives each of n's replicas the ID of its own topic. If some
// of the IDs are in doubt, the step omits those replicas, and the fix explains how to find their IDs.
func WriteTopicIDsFix(p *check.Pass, n *check.Node, replicas []check.StoredReplica) finding.Fix {
	var rows [][]string
	var omitted []string
	var proof, doubt risky.Observed
	for _, r := range replicas {
		id, observed := infer.TopicIDFor(p, n, r)
		if risky.WriteTopicID.Unobserved(observed) != nil {
			doubt = observed
			omitted = append(omitted, r.Name)
			continue
		}
		proof = observed
		rows = append(rows, []string{id.String(), filepath.Join(r.Path(), facts.TopicIDFile)})
	}

	var fix finding.Fix
	if len(rows) > 0 {
		fix = WriteTopicIDsStep(rows).Risky(risky.WriteTopicID, proof)
	}

	if len(omitted) == 0 {
		return fix
	}
	if len(rows) > 0 {
		fix = fix.Thenf("That command does not repair %s.", text.JoinFirstTen(omitted))
	}
	return fix.Then(finding.Fix{}.Risky(risky.WriteTopicID, doubt))
}

// WriteTopicIDsStep returns the step that writes partition.metadata files. Each row has a topic ID and
// the path of a file.
func WriteTopicIDsStep(rows [][]string) finding.Fix {
	if len(rows) == 1 {
		id, file := rows[0][0], rows[0][1]
		return finding.Fixf("Write the topic ID to partition.metadata.").
			Run(finding.NewCommand("printf", `version: 0\ntopic_id: `+id+`\n`).WriteTo(file))
	}
	return finding.Fixf("Write each replica's own topic ID to its partition.metadata.").
		Run(finding.ForEach(rows, `printf "version: 0\ntopic_id: %s\n" "$1" > "$2"`))
}
