package command

import (
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/cmd/internal/command/inspection"
	"github.com/kraftctl/kraftctl/inspect/dump"
	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate/rules"
)

// flagValues maps the name of a flag to a function that lists the values that the shell
// offers for it. The lists are computed only when a completion is requested.
var flagValues = map[string]func() []string{
	"kafka-version":   kafkaVersions,
	"release-version": kafkaVersions,
	"upgrade-from":    kafkaVersions,
	"type":            recordTypes,
	"kind":            eventKinds,
	"ignore":          rules.Slugs,
}

func kafkaVersions() []string { return text.Strings(release.All()) }

func eventKinds() []string { return text.Strings(timeline.Kinds()) }

// recordTypes returns the record types in their short form, such as "partition-change".
func recordTypes() []string {
	names := dump.TypeNames()
	for i, name := range names {
		short := strings.TrimSuffix(name, "_RECORD")
		names[i] = strings.ToLower(strings.ReplaceAll(short, "_", "-"))
	}
	return names
}

// registerFlagCompletions lets the shell complete flag values in cmd and its subcommands.
func registerFlagCompletions(app *cli.App, cmd *cobra.Command) {
	cmd.Flags().VisitAll(func(flag *pflag.Flag) {
		if complete := flagCompletion(app, flag); complete != nil {
			// Registration fails only for an unknown flag, or for a flag that already has
			// its own completion, which is then kept.
			_ = cmd.RegisterFlagCompletionFunc(flag.Name, complete)
		}
	})
	for _, sub := range cmd.Commands() {
		registerFlagCompletions(app, sub)
	}
}

// flagCompletion returns the completion for the values of flag, or nil if there is none.
func flagCompletion(app *cli.App, flag *pflag.Flag) cobra.CompletionFunc {
	if choice, ok := flag.Value.(*cli.Value); ok && choice.Choices != nil {
		return cobra.FixedCompletions(choice.Choices, cobra.ShellCompDirectiveNoFileComp)
	}
	if listValues := flagValues[flag.Name]; listValues != nil {
		return cobra.FixedCompletions(listValues(), cobra.ShellCompDirectiveNoFileComp)
	}

	switch flag.Name {
	case "topic":
		return inspection.CompleteTopic(app)
	case "namespace":
		return func(_ *cobra.Command, _ []string, typed string) ([]string, cobra.ShellCompDirective) {
			return offer(app.Opener.Kubernetes.NamespaceNames(), typed)
		}
	case "bootstrap-server", "bootstrap-controller":
		return func(_ *cobra.Command, _ []string, typed string) ([]string, cobra.ShellCompDirective) {
			return offer(app.Opener.SavedNames(), typed)
		}
	default:
		return nil
	}
}

// registerPathCompletions lets the shell complete kafka:// in the arguments of cmd and its
// subcommands if they can read a running cluster. Such commands have the flag --resolve.
func registerPathCompletions(cmd *cobra.Command) {
	readsCluster := cmd.Flag("resolve") != nil
	if readsCluster && cmd.ValidArgsFunction == nil {
		cmd.ValidArgsFunction = cli.CompletePath
	}
	for _, sub := range cmd.Commands() {
		registerPathCompletions(sub)
	}
}
