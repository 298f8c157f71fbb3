package command

import (
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kraftctl/kraftctl/internal/text"
)

// canonicalFlagNames maps the flag names that users know from other tools to kraftctl's.
var canonicalFlagNames = map[string]string{
	"since":  "from",
	"until":  "to",
	"offset": "at",
	"format": "output",
}

// normalizeFlagName resolves the aliases in canonicalFlagNames for pflag.
func normalizeFlagName(_ *pflag.FlagSet, name string) pflag.NormalizedName {
	if canonical, ok := canonicalFlagNames[name]; ok {
		return pflag.NormalizedName(canonical)
	}
	return pflag.NormalizedName(name)
}

// flagAliases maps a flag, such as "--from", to the alias that the user typed for it.
type flagAliases map[string]string

// typedAliases returns the aliases in args that stand for flags of cmd.
func typedAliases(cmd *cobra.Command, args []string) flagAliases {
	aliases := flagAliases{}
	for _, arg := range args {
		typed, _, _ := strings.Cut(arg, "=")
		alias, isFlag := strings.CutPrefix(typed, "--")
		if !isFlag {
			continue
		}
		name, isAlias := canonicalFlagNames[alias]
		if isAlias && cmd.Flags().Lookup(name) != nil {
			aliases["--"+name] = typed
		}
	}
	return aliases
}

// flagInMessage matches a long flag, such as "--dry-run".
var flagInMessage = text.LazyRegexp(`--[a-z-]+`)

// respell replaces each flag in message with the alias that the user typed.
func (a flagAliases) respell(message string) string {
	if len(a) == 0 {
		return message
	}
	return flagInMessage().ReplaceAllStringFunc(message, func(flag string) string {
		if alias, ok := a[flag]; ok {
			return alias
		}
		return flag
	})
}
