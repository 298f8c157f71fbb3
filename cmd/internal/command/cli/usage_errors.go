package cli

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/text"
)

// This file converts the errors of cobra and pflag to usage errors with hints.

// seeHelp returns a hint that refers to the flags in the help of cmd.
func seeHelp(cmd *cobra.Command) string {
	return fmt.Sprintf("run '%s --help' for the available flags", cmd.CommandPath())
}

// flagGroupPattern matches cobra's untyped errors about groups of flags, which end in
// "[a b] is required" or "[a b] were all set". The submatches are the flag names and the
// violated constraint.
var flagGroupPattern = text.LazyRegexp(`\[([\w -]+)\] (is required|were all set)$`)

// ExplainFlagError converts an error from cobra or pflag to a usage error with a hint. It
// returns nil and any [ExitError] unchanged.
func ExplainFlagError(cmd *cobra.Command, err error) error {
	if err == nil {
		return nil
	}
	if _, hasCode := errors.AsType[*ExitError](err); hasCode {
		return err
	}

	if unknown, ok := errors.AsType[*pflag.NotExistError](err); ok {
		return unknownFlagError(cmd, unknown)
	}
	if noValue, ok := errors.AsType[*pflag.ValueRequiredError](err); ok {
		return UsageError(fmt.Errorf("--%s %w", noValue.GetFlag().Name, ErrMissingValue), seeHelp(cmd))
	}
	if invalid, ok := errors.AsType[*pflag.InvalidValueError](err); ok {
		return invalidValueError(cmd, invalid)
	}

	// cobra's own errors have no types, so they are recognized by other means.
	if missing := missingFlags(cmd); len(missing) > 0 {
		return missingFlagsError(cmd, missing)
	}
	if match := flagGroupPattern().FindStringSubmatch(err.Error()); match != nil {
		names := strings.Fields(match[1])
		constraint := match[2]
		return flagGroupError(cmd, names, constraint)
	}
	return UsageError(err, seeHelp(cmd))
}

// missingFlagsError returns the usage error for required flags that were not passed.
func missingFlagsError(cmd *cobra.Command, missing []string) error {
	verb := "are"
	if len(missing) == 1 {
		verb = "is"
	}
	return UsageError(fmt.Errorf("%s %s required", text.And(missing), verb), seeHelp(cmd))
}

// flagGroupError returns the usage error for a group of flags that violates a constraint:
// "is required" if none of the flags was passed, or "were all set" if they are exclusive.
func flagGroupError(cmd *cobra.Command, names []string, constraint string) error {
	if constraint == "is required" {
		return UsageError(fmt.Errorf("--%s is required", strings.Join(names, " or --")), seeHelp(cmd))
	}
	return UsageError(fmt.Errorf("--%s cannot be used together", strings.Join(names, " and --")),
		"specify only one of these flags")
}

// missingFlags returns the required flags of cmd that were not passed.
func missingFlags(cmd *cobra.Command) []string {
	var missing []string
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		if f.Annotations[cobra.BashCompOneRequiredFlag] != nil && !f.Changed {
			missing = append(missing, "--"+f.Name)
		}
	})
	return missing
}

// unknownFlagError returns the usage error for an unknown flag, and suggests a similar one.
func unknownFlagError(cmd *cobra.Command, e *pflag.NotExistError) error {
	dashes := "--"
	if e.GetSpecifiedShortnames() != "" {
		dashes = "-"
	}

	typed := dashes + e.GetSpecifiedName()
	hint := cmp.Or(findEquivalent(cmd, typed, nil), suggestFlag(cmd.Flags(), e.GetSpecifiedName()), listFlags(cmd))
	return UsageError(fmt.Errorf("unknown flag %s", typed), hint)
}

// maxListedFlags is the largest number of flags that a hint lists.
const maxListedFlags = 10

// listFlags returns [seeHelp], followed by the names of the flags if cmd has only a few of its own.
func listFlags(cmd *cobra.Command) string {
	var names []string
	cmd.LocalFlags().VisitAll(func(f *pflag.Flag) {
		isCommon := slices.Contains([]string{"help", "trace", "verbose"}, f.Name) ||
			slices.Contains(ConnectionFlags, f.Name)
		if !f.Hidden && !isCommon {
			names = append(names, "--"+f.Name)
		}
	})

	if len(names) == 0 || len(names) > maxListedFlags {
		return seeHelp(cmd)
	}
	return seeHelp(cmd) + ", which include " + text.And(names)
}

// ErrMissingValue is wrapped by the errors for a flag without a value. Its text follows the flag's name.
var ErrMissingValue = errors.New("requires a value")

// ExplainMissingValue replaces a usage error about a flag's value if that value is the next flag,
// as in "--dead --output json". It returns other errors unchanged. Such values cannot be rejected
// in advance, because some are valid, such as a search pattern.
func ExplainMissingValue(cmd *cobra.Command, err error) error {
	// The check of --cluster-id reports a missing value itself, with a more specific hint.
	if fault.KindOf(err) != ExitUsage || errors.Is(err, ErrMissingValue) {
		return err
	}

	explained := err
	cmd.Flags().Visit(func(f *pflag.Flag) {
		for _, value := range flagValues(f) {
			if IsFlag(cmd, value) && strings.Contains(err.Error(), value) {
				explained = missingValueError(cmd, f, value)
			}
		}
	})
	return explained
}

// IsFlag reports whether arg is one of cmd's flags, as in --name, --name=value or -n. A
// leading dash is not enough, because a cluster ID can also start with one.
func IsFlag(cmd *cobra.Command, arg string) bool {
	if long, ok := strings.CutPrefix(arg, "--"); ok && long != "" {
		name, _, _ := strings.Cut(long, "=")
		return cmd.Flags().Lookup(name) != nil
	}
	shorthand, ok := strings.CutPrefix(arg, "-")
	return ok && len(shorthand) == 1 && cmd.Flags().ShorthandLookup(shorthand) != nil
}

// missingValueError returns the usage error for a flag that took the next flag as its value.
func missingValueError(cmd *cobra.Command, flag *pflag.Flag, next string) error {
	return UsageError(fmt.Errorf("--%s %w, but is followed by the flag %s", flag.Name, ErrMissingValue, next),
		fmt.Sprintf("pass a value, as in --%s %s", flag.Name, exampleValue(cmd, flag)))
}

// exampleValue returns a value for flag from the examples of cmd, or else a typical value or
// a placeholder.
func exampleValue(cmd *cobra.Command, flag *pflag.Flag) string {
	words := strings.Fields(cmd.Example)
	if i := slices.Index(words, "--"+flag.Name); i >= 0 && i+1 < len(words) {
		// A quoted value may continue in the next word.
		if value := words[i+1]; !strings.ContainsAny(value, `'"$\`) {
			return value
		}
	}

	placeholder, _ := pflag.UnquoteUsage(flag)
	switch {
	case flag.Value.Type() == "duration":
		return "30s"
	case !slices.Contains([]string{"", "[]", "0", "-1"}, flag.DefValue):
		return flag.DefValue
	default:
		return strings.ToUpper(placeholder)
	}
}

// invalidValueError returns the usage error for a flag value that cannot be parsed.
func invalidValueError(cmd *cobra.Command, e *pflag.InvalidValueError) error {
	name := e.GetFlag().Name
	if value := e.GetValue(); strings.HasPrefix(value, "--") || IsFlag(cmd, value) {
		return missingValueError(cmd, e.GetFlag(), value)
	}

	// An invalid --output format is probably a file name that was meant for --out.
	hint := ""
	if name == "output" && cmd.Flags().Lookup("out") != nil {
		hint = "to write to a file, use --out " + text.ShellQuote(e.GetValue())
	}
	if (name == "controllers" || name == "brokers") && cmd.Flags().Lookup("host-pattern") != nil {
		hint = fmt.Sprintf("pass the number of nodes, as in --%s %d, and set their host names with a pattern, "+
			"as in --host-pattern '{role}{n}.example.com'", name, len(strings.Split(e.GetValue(), ",")))
	}
	return UsageError(parseError(e.GetFlag(), e.GetValue(), errors.Unwrap(e)), hint)
}

// parseError returns the error for a value that the parser of flag has rejected with cause.
func parseError(flag *pflag.Flag, value string, cause error) error {
	return fmt.Errorf("invalid value %q for --%s: %s", value, flag.Name, describeInvalidValue(flag, cause))
}

// describeInvalidValue returns what is wrong with a value, without strconv's terminology.
func describeInvalidValue(flag *pflag.Flag, cause error) string {
	numErr, ok := errors.AsType[*strconv.NumError](cause)
	if !ok {
		return cause.Error()
	}

	kind := flag.Value.Type()
	switch {
	case kind == "bool":
		return "must be true or false"
	case errors.Is(numErr, strconv.ErrRange):
		return "the number is out of range"
	case strings.HasPrefix(kind, "float"):
		return "must be a number"
	}
	return "must be an integer"
}
