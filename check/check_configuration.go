package check

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate"
)

func init() {
	// This check does not need collect.KindVersion. If kraftctl has to guess the version, it
	// picks one that accepts the file, so a rejection means that every version rejects it.
	register(check{
		subject:  "the configuration",
		stage:    stageConfiguration,
		needs:    collect.KindConfig,
		linted:   true,
		eachNode: checkConfigurationIsAccepted,
	})
	register(check{
		subject:  "the configuration",
		stage:    stageConfiguration,
		needs:    collect.KindConfig | collect.KindVersion,
		eachNode: checkDuplicateLogDirs,
	})
	register(check{
		subject:  "the configuration",
		stage:    stageComponentSettings,
		needs:    collect.KindConfig,
		eachNode: checkSettingsRejectedLater,
	})
}

// checkConfigurationIsAccepted predicts an exit if KafkaConfig rejects the node's file.
func checkConfigurationIsAccepted(p *pass, n *node) {
	problem := n.facts.Config.Value.Refusal
	if problem == nil {
		return
	}

	f := finding.Finding{
		Rule:     cmp.Or(string(problem.Code), validate.KafkaRejects.Slug),
		Severity: finding.Error,
		Key:      problem.Key,
		Place:    finding.Place{File: n.File, Line: problem.Pos.Line, Column: problem.Pos.Column},
		Message:  problem.Message,
		Why: fmt.Sprintf("Kafka %s will reject the configuration and exit before it reads any log directory.",
			p.version),
		Fix: cmp.Or(problem.Hint, "Fix the errors reported by: kraftctl validate "+text.ShellQuote(n.File)),
	}
	p.exit(n, f, problem.Message)
}

// checkDuplicateLogDirs predicts an exit if log.dirs lists a directory twice. This affects
// Kafka 4.1 and earlier; later versions drop the duplicate.
func checkDuplicateLogDirs(p *pass, n *node) {
	distinct := slices.Compact(slices.Sorted(slices.Values(n.LogDirs)))
	hasDuplicate := len(distinct) < len(n.LogDirs)
	if !hasDuplicate || p.version > release.V4_1 {
		return
	}

	f := validate.LogDirOverlap.Finding(n.Place("log.dirs"), "log.dirs lists the same directory twice")
	f.Why = fmt.Sprintf("Kafka %s will fail to start.", p.version)
	f.Fix = "Remove the duplicate entry from log.dirs."
	p.exit(n, f, "Duplicate log directory found: "+strings.Join(n.LogDirs, ", "))
}

// checkSettingsRejectedLater covers the settings that KafkaConfig accepts, but that a
// component rejects when it starts.
func checkSettingsRejectedLater(p *pass, n *node) {
	for _, problem := range n.LateFailures() {
		f := validate.RefusedAtStart.Finding(n.Place(problem.Key), "%s", problem.Message)
		f.Key = problem.Key
		f.Fix = problem.Hint
		if problem.Stops {
			p.exit(n, f, problem.Message)
			continue
		}
		f.Why = "Clients and other nodes will be unable to connect to listener " + problem.Listener + "."
		p.report(f)
	}
}
