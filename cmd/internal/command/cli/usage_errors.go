package cli

import (
	"cmp"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kraftctl/kraftctl/internal/text"
)

// This file converts the errors of cobra and pflag to usage errors with hints.

// SeeHelp returns a hint that refers to the flags in the help of cmd.
func SeeHelp(cmd *cobra.Command) string {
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
		return UsageError(fmt.Errorf("--%s requires a value", noValue.GetFlag().Name), SeeHelp(cmd))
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
	return UsageError(err, SeeHelp(cmd))
}

// missingFlagsError returns the usage error for required flags that were not passed.
func missingFlagsError(cmd *cobra.Command, missing []string) error {
	verb := "are"
	if len(missing) == 1 {
		verb = "is"
	}
	return UsageError(fmt.Errorf("%s %s required", text.And(missing), verb), SeeHelp(cmd))
}

// flagGroupError returns the usage error for a group of flags that violates a constraint:
// "is required" if none of the flags was passed, or "were all set" if they are exclusive.
func flagGroupError(cmd *cobra.Command, names []string, constraint string) error {
	if constraint == "is required" {
		return UsageError(fmt.Errorf("--%s is required", strings.Join(names, " or --")), SeeHelp(cmd))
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
	hint := cmp.Or(findEquivalent(cmd, typed, nil), suggestFlag(cmd.Flags(), e.GetSpecifiedName()), SeeHelp(cmd))
	return UsageError(fmt.Errorf("unknown flag %s", typed), hint)
}

// invalidValueError returns the usage error for a flag value that cannot be parsed.
func invalidValueError(cmd *cobra.Command, e *pflag.InvalidValueError) error {
	name := e.GetFlag().Name

	// An invalid --output format is probably a file name that was meant for --out.
	hint := ""
	if name == "output" && cmd.Flags().Lookup("out") != nil {
		hint = "to write to a file, use --out " + text.ShellQuote(e.GetValue())
	}
	return UsageError(fmt.Errorf("invalid value %q for --%s: %s", e.GetValue(), name, describeInvalidValue(e)), hint)
}

// describeInvalidValue returns what is wrong with a value, without strconv's terminology.
func describeInvalidValue(e *pflag.InvalidValueError) string {
	numErr, ok := errors.AsType[*strconv.NumError](e)
	if !ok {
		return errors.Unwrap(e).Error()
	}

	kind := e.GetFlag().Value.Type()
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
