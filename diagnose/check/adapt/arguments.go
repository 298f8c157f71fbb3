package adapt

import (
	"slices"

	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// configCommands are the kraftctl commands that read a node's configuration and have the flag --set.
var configCommands = []string{
	"backup", "doctor", "ensure", "format", "info", "preflight", "quorum", "ready", "validate",
}

// CompleteCommands makes the kraftctl commands in the fixes see the nodes as the checks did. A command
// for one of files gets the overrides, without which it could format other directories.
func CompleteCommands(findings []finding.Finding, files []string, overrides []config.Property) {
	var flags []string
	hasSecret := false
	for _, override := range overrides {
		value := release.HideValue(override.Key, override.Value)
		if value != override.Value {
			hasSecret = true
		}
		flags = append(flags, "--set", override.Key+"="+value)
	}

	for i := range findings {
		fix := explainPlaceholder(findings[i].Fix, []string{check.ConfigPlaceholder},
			"On the node's host, replace "+check.ConfigPlaceholder+" with the node's configuration file.")
		if hasSecret {
			fix = explainPlaceholder(fix, files, "Replace "+release.Redacted+" with the value that you passed.")
		}
		if len(flags) > 0 {
			fix = fix.MapCommands(func(c finding.Command) finding.Command { return withFlags(c, files, flags) })
		}
		findings[i].Fix = fix
	}
}

// explainPlaceholder inserts an instruction before the first command that reads one of files.
func explainPlaceholder(fix finding.Fix, files []string, instruction string) finding.Fix {
	return fix.InsertBefore(func(step finding.Step) bool {
		for part := &step.Command; part != nil; part = part.OnSuccess {
			if readsConfig(part.Args, files) {
				return true
			}
		}
		return false
	}, finding.Step{Text: instruction})
}

// withFlags appends flags to each part of a command line that reads one of files.
func withFlags(command finding.Command, files, flags []string) finding.Command {
	if readsConfig(command.Args, files) {
		command.Args = slices.Concat(command.Args, flags)
	}
	if command.OnSuccess != nil {
		command.OnSuccess = new(withFlags(*command.OnSuccess, files, flags))
	}
	return command
}

// readsConfig reports whether args run one of the configCommands on one of files.
func readsConfig(args, files []string) bool {
	if len(args) < 2 || args[0] != "kraftctl" || !slices.Contains(configCommands, args[1]) {
		return false
	}
	return slices.ContainsFunc(args[2:], func(arg string) bool { return slices.Contains(files, arg) })
}
