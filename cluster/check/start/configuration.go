package start

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/cluster/check"
	"github.com/kraftctl/kraftctl/cluster/collect/facts"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate/rules"
)

// This check does not need facts.KindVersion. If kraftctl has to guess the version, it
// picks one that accepts the file, so a rejection means that every version rejects it.
var configurationIsAcceptedCheck = &check.Check{
	Subject:  "the configuration",
	Rules:    []*finding.Rule{&rules.KafkaRejects.Rule, &rules.ZooKeeperUnsupported.Rule},
	Needs:    facts.KindConfig,
	Optional: facts.KindVersion,
	Linted:   true,
	EachNode: checkConfigurationIsAccepted,
}

var duplicateLogDirsCheck = &check.Check{
	Subject:  "the configuration",
	Needs:    facts.KindConfig | facts.KindVersion,
	EachNode: checkDuplicateLogDirs,
}

var settingsRejectedLaterCheck = &check.Check{
	Subject:  "the configuration",
	Needs:    facts.KindConfig,
	EachNode: checkSettingsRejectedLater,
}

// validateFix returns the advice to run the linter on the source of a node's configuration.
func validateFix(n *check.Node) finding.Fix {
	if n.Pod != nil {
		return finding.Fixf("Fix the errors reported by:").Run(n.DoctorCommand())
	}
	if n.FromVariables {
		return finding.Advice("Run 'kraftctl validate' on the Compose file or manifest that sets the variables, " +
			"and fix the errors.")
	}
	return finding.Fixf("Fix the errors reported by:").Run(finding.NewCommand("kraftctl", "validate", n.File))
}

// checkConfigurationIsAccepted predicts an exit if KafkaConfig rejects the node's file.
func checkConfigurationIsAccepted(p *check.Pass, n *check.Node) {
	for _, uncertain := range n.Facts.Config.Value.Uncertain {
		p.Skip(fmt.Sprintf("whether Kafka %s accepts %s in %s", n.Release, uncertain.Key, n.File), uncertain.Headline)
	}

	problem := n.Facts.Config.Value.Refusal
	if problem == nil {
		return
	}

	f := finding.Finding{
		Rule:     problem.Rule(),
		Severity: finding.Error,
		Key:      problem.Key,
		Place:    finding.Place{File: n.File, Line: problem.Pos.Line, Column: problem.Pos.Column},
		Message:  problem.Headline,
		Evidence: []string{"Kafka's error: " + problem.Message},
		Why: fmt.Sprintf("Kafka %s will reject the configuration and exit before it reads any log directory.",
			p.Version),
		Fix: finding.Advice(problem.Hint).Or(validateFix(n)),
	}
	if problem.Code == config.ZooKeeperUnsupported {
		f = rules.ZooKeeperUnsupported.Finding(n.Place("zookeeper.connect"), "%s", problem.Headline).
			WithEvidence(f.Evidence...)
		f.Key = "zookeeper.connect"
	}
	p.Exit(n, f, problem.Message)

	// The disks can still be examined, if the file says whose they are and where.
	n.MarkFaulty(facts.KindConfig)
	namesDisks := n.NodeID >= 0 && (n.IsBroker() || n.IsController()) && (n.IsSet("log.dirs") || n.IsSet("log.dir"))
	if !namesDisks {
		n.MarkFaulty(check.DiskFacts)
	}
}

// checkDuplicateLogDirs predicts an exit if log.dirs lists a directory twice. This affects
// Kafka 4.1 and earlier; later versions drop the duplicate.
func checkDuplicateLogDirs(p *check.Pass, n *check.Node) {
	distinct := slices.Compact(slices.Sorted(slices.Values(n.LogDirs)))
	hasDuplicate := len(distinct) < len(n.LogDirs)
	if !hasDuplicate || p.Version > release.V4_1 {
		return
	}

	f := rules.LogDirOverlap.Finding(n.Place("log.dirs"), "log.dirs lists the same directory twice")
	f.Why = fmt.Sprintf("Kafka %s will fail to start.", p.Version)
	f.Fix = finding.Advice("Remove the duplicate entry from log.dirs.")
	p.Exit(n, f, "Duplicate log directory found: "+strings.Join(n.LogDirs, ", "))
	n.MarkFaulty(check.DiskFacts)
}

// checkSettingsRejectedLater covers the settings that KafkaConfig accepts, but that a
// component rejects when it starts.
func checkSettingsRejectedLater(p *check.Pass, n *check.Node) {
	for _, problem := range n.LateFailures() {
		f := rules.RefusedAtStart.Finding(n.Place(problem.Key), "%s", problem.Headline).
			WithEvidence("Kafka's error: " + problem.Message)
		f.Key = problem.Key
		f.Fix = finding.Advice(problem.Hint)
		if problem.Stops {
			p.Exit(n, f, problem.Message)
			continue
		}
		f.Why = "Clients and other nodes will be unable to connect to listener " + problem.Listener + "."
		p.Report(f)
	}
}
