package cli

import (
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// This file suggests a flag in place of a misspelled one. No suggestion is better than a doubtful one.

// suggestFlag returns the hint for a name that is not among flags, or "" if no flag is likely to
// be meant. typed has no leading dashes.
func suggestFlag(flags *pflag.FlagSet, typed string) string {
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
