package command_test

import (
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/pflag"

	"github.com/kraftctl/kraftctl/cmd/internal/command"
	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/docs"
)

// sharedMeanings has the one meaning of each flag whose help differs between commands, as a pattern
// that every help text of that flag must match. If a new flag does not fit, give it another name.
var sharedMeanings = map[string]string{
	"allow-unseen-brokers": "without the disks of some surviving brokers$",
	"broker":               "^show only .*the broker with this ID",
	"cluster-id":           "^cluster ID(, the same on every node| of the nodes)|^require this cluster ID",
	"config":               `configuration (file|FILE)|server\.properties|^check this file`,
	"dead":                 "IDs of permanently lost ",
	"digest":               "^fail unless .* has this digest",
	"dry-run":              "without (writing|applying|changing)|instead of writing",
	"feature":              "feature level.*, as NAME=LEVEL",
	"from":                 "^(start at|compare from) this|^time when .* began",
	"html":                 "^write .* as an HTML page",
	"kafka-version":        "^Kafka version (that (you|the nodes) run|to check against|of the target cluster)",
	"limit":                "^(maximum|list only this) number",
	"offline":              "^show only .*partitions without a leader",
	"out":                  "^write |file to create|^directory that .* creates",
	"output":               "^output format",
	"partition":            "^(select|show only .*) this partition",
	"reassigning":          "^show only .*partitions that are being reassigned",
	"release-version":      `metadata\.version|feature levels`,
	"show-secrets":         "^(print|include) .*secret",
	"to":                   "^(stop after|compare up to) this",
	"topic":                "^(select|show only .*) this topic",
	"under-min-isr":        "^show only .*partitions that are below min.insync.replicas",
	"under-replicated":     "^show only .*partitions with an out-of-sync replica",
	"user":                 "^show only .* this user",
	"wait":                 "^(maximum time|how long) to wait",
	"watch":                "^keep (running|printing)",
}

// synonyms maps flags to other names for the same meaning, which no command may declare.
var synonyms = map[string][]string{
	"at":            {"offset", "time", "when", "as-of"},
	"config":        {"properties", "server-properties"},
	"dry-run":       {"print", "preview", "plan-only"},
	"fail-level":    {"fail-on", "severity"},
	"from":          {"since", "start", "after"},
	"kafka-version": {"kafka", "upgrade-to", "target-version"},
	"out":           {"output-file", "file", "dest"},
	"output":        {"format", "json"},
	"parallel":      {"rack"},
	"set":           {"override"},
	"to":            {"until", "end", "before"},
	"topic":         {"topics"},
	"type":          {"types"},
	"watch":         {"follow"},
}

// A flagUse is a flag of one command.
type flagUse struct {
	*pflag.Flag
	command string
	help    string // without the backquotes around the placeholder
}

// flagsByName returns the flags of all commands, except for those that cobra defines.
func flagsByName() map[string][]flagUse {
	uses := map[string][]flagUse{}
	for _, cmd := range allCommands(command.Tree()) {
		if strings.HasPrefix(commandName(cmd), "completion") || cmd.Hidden {
			continue
		}
		cmd.LocalFlags().VisitAll(func(flag *pflag.Flag) {
			_, help := pflag.UnquoteUsage(flag)
			uses[flag.Name] = append(uses[flag.Name], flagUse{Flag: flag, command: cmd.CommandPath(), help: help})
		})
	}
	return uses
}

func TestFlagNameHasOneMeaning(t *testing.T) {
	flags := flagsByName()
	for name, uses := range flags {
		first := uses[0]
		pattern, isShared := sharedMeanings[name]
		meaning := regexp.MustCompile(pattern)
		for _, use := range uses {
			switch {
			case use.NoOptDefVal != first.NoOptDefVal:
				t.Errorf("--%s takes a value in only one of %s and %s", name, first.command, use.command)
			case !isShared && use.help != first.help:
				t.Errorf("--%s means %q in %s, but %q in %s; rename one, or add the flag to sharedMeanings",
					name, first.help, first.command, use.help, use.command)
			case !meaning.MatchString(use.help):
				t.Errorf("--%s means %q in %s, want a match for %q", name, use.help, use.command, pattern)
			}
		}
	}

	for name := range sharedMeanings {
		if len(flags[name]) < 2 {
			t.Errorf("sharedMeanings lists --%s, which fewer than two commands have", name)
		}
	}
}

func TestMeaningHasOneFlagName(t *testing.T) {
	flags := flagsByName()
	nameByHelp := map[string]string{}
	for name, uses := range flags {
		for _, use := range uses {
			if other, isTaken := nameByHelp[use.help]; isTaken && other != name {
				t.Errorf("--%s and --%s both mean %q", name, other, use.help)
			}
			nameByHelp[use.help] = name
		}
	}

	for name, others := range synonyms {
		for _, other := range others {
			for _, use := range flags[other] {
				t.Errorf("%s has the flag --%s, want --%s", use.command, other, name)
			}
		}
	}
}

func TestShorthandHasOneMeaning(t *testing.T) {
	alwaysShortened := map[string]string{"output": "o", "config": "c"}
	nameByShorthand := map[string]string{}
	for name, uses := range flagsByName() {
		for _, use := range uses {
			if want, ok := alwaysShortened[name]; ok && use.Shorthand != want {
				t.Errorf("%s: --%s has the shorthand %q, want %q", use.command, name, use.Shorthand, want)
			}
			if use.Shorthand == "" {
				continue
			}
			if other, isTaken := nameByShorthand[use.Shorthand]; isTaken && other != name {
				t.Errorf("-%s stands for both --%s and --%s", use.Shorthand, name, other)
			}
			nameByShorthand[use.Shorthand] = name
		}
	}
}

// TestHiddenFlagsAreInConnectionHelp checks that each flag is documented in exactly one place.
func TestHiddenFlagsAreInConnectionHelp(t *testing.T) {
	flags := flagsByName()
	var hidden []string
	for _, name := range slices.Sorted(maps.Keys(flags)) {
		if flags[name][0].Hidden {
			hidden = append(hidden, name)
		}
	}

	topic, _ := docs.Lookup("connect")
	var described []string
	for _, match := range regexp.MustCompile(`(?m)^  --([a-z-]+)`).FindAllStringSubmatch(topic.Markdown(), -1) {
		described = append(described, match[1])
	}
	slices.Sort(described)
	if !slices.Equal(described, hidden) {
		t.Errorf("'kraftctl help connect' describes %v, want the hidden flags %v", described, hidden)
	}
}

func TestOutputFlagsHaveStandardFormats(t *testing.T) {
	for _, use := range flagsByName()["output"] {
		if !hasStandardFormats(use.Flag) {
			t.Errorf("%s --output: register it with cli.RegisterOutput", use.command)
		}
	}
}

// hasStandardFormats reports whether an --output flag offers JSON, and text or YAML first.
func hasStandardFormats(flag *pflag.Flag) bool {
	choice, ok := flag.Value.(*cli.Value)
	if !ok || !slices.Contains(choice.Choices, cli.OutputJSON) {
		return false
	}
	first := choice.Choices[0]
	return first == cli.OutputText || first == cli.OutputYAML
}
