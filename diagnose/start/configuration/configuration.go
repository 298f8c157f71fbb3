package configuration

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate/model"
	"github.com/kraftctl/kraftctl/validate/rules"
)

// IsAcceptedCheck predicts an exit if Kafka rejects the configuration.
//
// This check does not need facts.KindVersion. If kraftctl has to guess the version, it
// picks one that accepts the file, so a rejection means that every version rejects it.
var IsAcceptedCheck = &check.Check{
	Subject:  "the configuration",
	Rules:    []*finding.Rule{&rules.KafkaRejects.Rule, &rules.ZooKeeperUnsupported.Rule, &rules.JoinedSecret.Rule},
	Needs:    facts.KindConfig,
	Linted:   true,
	EachNode: checkConfigurationIsAccepted,
}

// OverlappingLogDirsCheck finds log directories that overlap.
//
// Kafka versions differ in the overlaps that they accept, so a guessed version is an assumption.
var OverlappingLogDirsCheck = &check.Check{
	Subject:  "the configuration",
	Needs:    facts.KindConfig | facts.KindVersion,
	EachNode: checkOverlappingLogDirs,
}

// SettingsRejectedLaterCheck covers the settings that KafkaConfig accepts, but that a
// component rejects when it starts.
var SettingsRejectedLaterCheck = &check.Check{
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

	warnAboutJoinedSecrets(p, n)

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
	isJoined := func(secret config.JoinedSecret) bool { return secret.Key == problem.Key }
	if slices.ContainsFunc(n.Facts.Config.Value.Joined, isJoined) {
		f.Fix = validateFix(n) // the hint would replace the secret together with the value
	}
	if problem.Code == config.ZooKeeperUnsupported {
		f = rules.ZooKeeperUnsupported.Finding(n.Place("zookeeper.connect"), "%s", problem.Headline).
			WithEvidence(f.Evidence...)
		f.Key = "zookeeper.connect"
	}
	f.Fix = model.WithKeyCautions(f.Fix, f.Key)
	p.Exit(n, f, problem.Message)

	// The disks can still be examined, if the file says whose they are and where.
	n.MarkFaulty(facts.KindConfig)
	namesDisks := n.NodeID >= 0 && (n.IsBroker() || n.IsController()) && (n.IsSet("log.dirs") || n.IsSet("log.dir"))
	if !namesDisks {
		n.MarkFaulty(check.DiskFacts)
	}
}

// warnAboutJoinedSecrets reports the secrets that Kafka will take for a part of another value, which
// it may then publish.
func warnAboutJoinedSecrets(p *check.Pass, n *check.Node) {
	for _, secret := range n.Facts.Config.Value.Joined {
		if release.IsUnknownConfigKey(secret.Key) {
			continue // the key may be a part of another secret
		}
		f := rules.JoinedSecret.Finding(n.Place(secret.Key), "a secret is joined to the value of %s", secret.Key)
		f.Key = secret.Key
		f.Fix = model.WithKeyCautions(f.Fix, f.Key)
		p.Report(f)
	}
}

// checkOverlappingLogDirs predicts an exit if two log directories are the same, or if one is
// inside the other.
func checkOverlappingLogDirs(p *check.Pass, n *check.Node) {
	for _, overlap := range n.DirectoryOverlaps(nil) {
		if !overlap.Stops {
			continue
		}
		f := rules.LogDirOverlap.Finding(n.Place(overlap.Key), "%s", overlap.Headline)
		f.Key = overlap.Key
		f.Why = fmt.Sprintf("Kafka %s will fail to start.", p.Version)
		f.Fix = model.WithKeyCautions(finding.Advice(text.Sentence(overlap.Hint)), f.Key)

		// Kafka's other errors depend on the content of the directories.
		var kafkaMessage string
		if overlap.Dir == overlap.Other {
			kafkaMessage = "Duplicate log directory found: " + strings.Join(n.LogDirs, ", ")
		}
		p.Exit(n, f, kafkaMessage)

		// The other checks would mistake the two paths for a disk and its copy.
		if !overlap.IsNested {
			n.MarkFaulty(check.DiskFacts)
		}
	}
}

func checkSettingsRejectedLater(p *check.Pass, n *check.Node) {
	for _, problem := range n.LateFailures() {
		f := rules.RuleOfLateFailure(problem).Finding(n.Place(problem.Key), "%s", problem.Headline)
		if problem.Message != "" {
			f = f.WithEvidence("Kafka's error: " + problem.Message)
		}
		f.Key = problem.Key
		f.Fix = model.WithKeyCautions(finding.Advice(problem.Hint), f.Key)

		switch {
		case problem.Stops:
			if problem.Code == config.VoterUnroutable {
				f.Why = "The node will fail to start." // the rule's explanation covers only wildcard addresses
			}
			p.Exit(n, f, problem.Message)
		case problem.HasOtherMechanisms:
			f.Severity = finding.Warning
			f.Why = "Clients will be unable to use this mechanism."
			p.Report(f)
		case problem.Listener != "":
			f.Why = "Clients and other nodes will be unable to connect to listener " + problem.Listener + "."
			p.Report(f)
		default:
			// A wildcard or empty host leads to this machine, which is enough for a single node.
			f.Severity = finding.Warning
			f.Why = "The node cannot reach a controller on another machine at " + problem.Address.String() + "."
			p.Report(f)
		}
	}
}
