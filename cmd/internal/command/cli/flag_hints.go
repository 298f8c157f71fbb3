package cli

import (
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// This file suggests a flag in place of an unknown one. Meaning takes precedence over spelling,
// and no suggestion is better than a doubtful one.

// A flagSynonym lists what users type when they mean one of kraftctl's flags.
type flagSynonym struct {
	flag  string // the entry applies only to the commands that have this flag
	typed string // names from other tools and earlier builds, and shorthands, separated by spaces
	hint  string // replaces the usual hint if it is not enough to change the name
}

// flagSynonyms is searched in order, so a name can mean different flags in different commands.
var flagSynonyms = []flagSynonym{
	// Output.
	{flag: "output", typed: "format output-format"},
	{flag: "output", typed: "json", hint: "use --output json"},
	{flag: "out", typed: "output-file output-dir out-dir out-file dest destination"},
	{
		flag:  "output",
		typed: "out output-file out-file output-dir output-path",
		hint:  "to write to a file, redirect standard output",
	},
	{flag: "verbose", typed: "v"},
	{flag: "trace", typed: "debug"},
	{flag: "show-secrets", typed: "reveal unmask"},
	{flag: "limit", typed: "count max max-records max-messages"},
	{flag: "count", typed: "n number limit"},
	{flag: "watch", typed: "follow f"},
	{flag: "all-types", typed: "types"},

	// Positions in the log.
	{flag: "from", typed: "since start after from-offset start-offset"},
	{flag: "to", typed: "until end before to-offset end-offset"},
	{flag: "at", typed: "offset time timestamp when as-of only-at until to"},
	{
		flag:  "only-at",
		typed: "at offset time timestamp",
		hint:  "use --only-at to show one offset or one second, or --to to show everything up to that position",
	},

	// Filters.
	{flag: "type", typed: "kind kinds record-type"},
	{flag: "kind", typed: "type types event events"},
	{flag: "broker", typed: "broker-id node node-id"},
	{flag: "under-replicated", typed: "urp out-of-sync"},
	{flag: "offline", typed: "unavailable leaderless"},
	{flag: "grep", typed: "search match regex"},

	// Configuration and versions.
	{flag: "config", typed: "properties server-properties config-file"},
	{flag: "set", typed: "override"},
	{flag: "kafka-version", typed: "kafka version release release-version target-version to-version"},
	{flag: "release-version", typed: "metadata-version"},
	{flag: "upgrade-from", typed: "from-version current-version"},
	{
		flag:  "upgrade-from",
		typed: "upgrade-to upgrade",
		hint:  "pass the new version as --kafka-version, and the current version as --upgrade-from",
	},
	{flag: "kafka-version", typed: "upgrade-to downgrade-to upgrade"},
	{flag: "tls", typed: "no-tls plaintext insecure", hint: "use --tls=false, but only for tests"},

	// Findings.
	{flag: "fail-level", typed: "fail-on severity fail-severity threshold"},
	{flag: "fail-level", typed: "strict fail-on-warning fail-on-warnings", hint: "use --fail-level warning"},
	{flag: "strict", typed: "fail-level fail-on fail-on-warning fail-on-warnings"},
	{flag: "ignore", typed: "disable suppress skip-rule"},
	{flag: "resolve-references", typed: "resolve"},

	// Changes. Nothing leads to a flag that overrides a refusal, or that declares a node dead.
	{flag: "dry-run", typed: "preview plan-only noop"},
	{flag: "yes", typed: "y assume-yes"},
	{flag: "down", typed: "dead stop stopped without broker brokers node nodes"},
	{flag: "keep", typed: "retain retention"},

	// Connections.
	{flag: "bootstrap-server", typed: "broker-list server"},
	{flag: "command-config", typed: "client-config"},
	{flag: "context", typed: "kube-context"},
}

// suggestFlag returns the hint for a name that is not among flags, or "" if no flag is likely to
// be meant. typed has no leading dashes.
func suggestFlag(flags *pflag.FlagSet, typed string) string {
	for _, synonym := range flagSynonyms {
		flag := flags.Lookup(synonym.flag)
		if flag == nil || !slices.Contains(strings.Fields(synonym.typed), typed) {
			continue
		}
		if synonym.hint != "" {
			return synonym.hint
		}
		return describeSuggestion(flag)
	}

	var names []string
	flags.VisitAll(func(f *pflag.Flag) { names = append(names, f.Name) })
	for _, resembles := range []func(typed, name string) bool{hasTypo, isEndOfName} {
		similar := sliceutil.Filter(names, func(name string) bool { return resembles(typed, name) })
		if len(similar) == 1 {
			return describeSuggestion(flags.Lookup(similar[0]))
		}
	}

	// The last word may describe the value of a flag, as in --at-offset.
	if i := strings.LastIndex(typed, "-"); i > 0 {
		if flag := flags.Lookup(typed[:i]); flag != nil && flag.NoOptDefVal == "" {
			return describeSuggestion(flag)
		}
	}
	return ""
}

// describeSuggestion returns a hint with the help of flag, so that users can tell whether the flag
// does what they want.
func describeSuggestion(flag *pflag.Flag) string {
	_, usage := pflag.UnquoteUsage(flag)
	return "did you mean --" + flag.Name + "? (" + usage + ")"
}

// isEndOfName reports whether typed consists of the last words of name, as "secrets" does for
// "show-secrets". It excludes the names that negate their other words or override a refusal.
func isEndOfName(typed, name string) bool {
	firstWord, _, _ := strings.Cut(name, "-")
	if slices.Contains([]string{"no", "without", "ignore", "accept", "allow", "abandon"}, firstWord) {
		return false
	}
	return strings.HasSuffix(name, "-"+typed)
}
