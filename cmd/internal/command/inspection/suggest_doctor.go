package inspection

import (
	"path/filepath"
	"slices"

	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/inspect/load/survey"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// suggestDoctor returns the last lines of a report that has found a problem. targets[i] must have been
// opened from paths[i]. The result is empty if doctor can examine none of them.
func suggestDoctor(app *cli.App, paths []string, targets []source.Target) string {
	var arguments []string
	for i, target := range targets {
		if argument := doctorArgument(paths[i], target); argument != "" && !slices.Contains(arguments, argument) {
			arguments = append(arguments, argument)
		}
	}
	if len(arguments) == 0 {
		return ""
	}
	command := finding.NewCommand("kraftctl", "doctor").With(arguments...).With(app.ConnectionArguments...)
	return "\nTo get the fix, run:\n  " + text.Escape(command.String()) + "\n"
}

// needsRepair reports whether doctor finds a fault in log. It does not report damage that has no effect
// on a startup, such as a corrupt index or a corrupt older snapshot.
func needsRepair(log *metalog.Log) bool {
	if log.IsTopic {
		return false
	}
	options := survey.Options{Release: release.Newest(), VerifyOnlyIfDamaged: true}
	surveyed, prediction, err := survey.Take(log, options)
	return err != nil || surveyed.HasFault() || prediction.SnapshotFault != nil
}

// doctorArgument returns the argument with which doctor examines target, or "" if there is none.
func doctorArgument(path string, target source.Target) string {
	logs := target.EnclosingLogs()
	switch {
	case slices.ContainsFunc(logs, func(log *metalog.Log) bool { return log.IsTopic }):
		return "" // doctor reads the directory of a node, but not the records of its topics
	case target.File == "":
		return path
	case len(logs) > 0 && target.IsLocal():
		return filepath.Dir(path) // doctor needs a complete log
	default:
		return ""
	}
}
