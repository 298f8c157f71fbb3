package dropin

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// argParser imitates one of the Java libraries that Kafka's tools parse arguments with.
// Flags are defined and stored with cobra, but cobra's own syntax is not used.
type argParser int

const (
	// argparse4j accepts any unique prefix of a flag or command (--conf) and combined short
	// flags (-gc FILE, -cFILE). A separate value must not look like a flag.
	argparse4j argParser = iota

	// joptSimple accepts only complete flag names, with one or two dashes.
	joptSimple
)

// parse sets the flags of cmd and of the selected subcommand. It returns that command, even
// with an error, and the operands. The error is [pflag.ErrHelp] if help was requested.
func (p argParser) parse(cmd *cobra.Command, args []string) (selected *cobra.Command, operands []string, err error) {
	cmd.InitDefaultHelpFlag()
	operands, err = p.parseFlags(cmd, args)
	if err != nil {
		return cmd, nil, err
	}
	if !cmd.HasSubCommands() {
		return cmd, operands, validateFlags(cmd)
	}

	subcommand, err := findSubcommand(cmd, operands)
	if err != nil {
		return cmd, nil, err
	}
	selected, operands, err = p.parse(subcommand, operands[1:])
	if err != nil {
		return selected, nil, err
	}

	// The parent's flags are validated last, so that "TOOL COMMAND --help" works without them.
	return selected, operands, validateFlags(cmd)
}

// validateFlags checks that the required flags of cmd are set, and that no flags conflict.
func validateFlags(cmd *cobra.Command) error {
	if err := cmd.ValidateRequiredFlags(); err != nil {
		return cli.ExplainFlagError(cmd, err)
	}
	return cli.ExplainFlagError(cmd, cmd.ValidateFlagGroups())
}

// findSubcommand returns the only subcommand whose name starts with the first operand.
func findSubcommand(cmd *cobra.Command, operands []string) (*cobra.Command, error) {
	if len(operands) > 0 && operands[0] != "" {
		matches := sliceutil.Filter(cmd.Commands(), func(sub *cobra.Command) bool {
			return strings.HasPrefix(sub.Name(), operands[0])
		})
		if len(matches) == 1 {
			return matches[0], nil
		}
	}

	names := sliceutil.Map(cmd.Commands(), (*cobra.Command).Name)
	return nil, fmt.Errorf("a command is needed: %s", strings.Join(names, ", "))
}

// parseFlags sets the flags of cmd and returns the other arguments. If cmd has subcommands,
// it stops at the first operand, because the remaining flags belong to the subcommand.
func (p argParser) parseFlags(cmd *cobra.Command, args []string) (operands []string, err error) {
	for len(args) > 0 {
		switch arg := args[0]; {
		case p.looksLikeFlag(arg):
			args, err = p.parseFlag(cmd, arg, args[1:])
			if err != nil {
				return nil, err
			}
		case cmd.HasSubCommands():
			return args, nil
		case arg == "--":
			operands = append(operands, args[1:]...)
			args = nil
		default:
			operands = append(operands, arg)
			args = args[1:]
		}

		// None of the subcommands takes operands.
		if len(operands) > 0 && cmd.HasParent() {
			return nil, fmt.Errorf("there is no place for the argument %q", operands[0])
		}
	}
	return operands, nil
}

// looksLikeFlag reports whether arg is parsed as a flag. "-" and "--" are not flags, and
// argparse4j also treats a negative number as a value.
func (p argParser) looksLikeFlag(arg string) bool {
	afterDash, hasDash := strings.CutPrefix(arg, "-")
	isOnlyDashes := strings.Trim(arg, "-") == ""
	if !hasDash || isOnlyDashes {
		return false
	}
	isNegativeNumber := strings.Trim(afterDash, "0123456789") == ""
	return p == joptSimple || !isNegativeNumber
}

// parseFlag sets the flag that arg names. following holds the arguments after arg, the first
// of which may be the flag's value. parseFlag returns those that it did not consume.
func (p argParser) parseFlag(cmd *cobra.Command, arg string, following []string) ([]string, error) {
	name, value, hasValue := strings.Cut(arg, "=")
	flag, err := p.lookupFlag(cmd.Flags(), name)
	if err != nil {
		return nil, err
	}
	if flag == nil {
		flag, value, err = p.parseShortFlags(cmd, arg)
		if err != nil {
			return nil, err
		}
		hasValue = value != ""
	}

	if isBoolFlag(flag) {
		if hasValue && p == argparse4j {
			return nil, fmt.Errorf("--%s takes no value, but has %q", flag.Name, value)
		}
		return following, p.setFlag(cmd, flag, "true")
	}

	switch {
	case hasValue:
		return following, p.setFlag(cmd, flag, value)
	case len(following) > 0 && p.acceptsValue(flag, following[0]):
		return following[1:], p.setFlag(cmd, flag, following[0])
	case requiresValue(flag):
		return nil, fmt.Errorf("--%s needs a value", flag.Name)
	default:
		return following, p.setFlag(cmd, flag, flag.NoOptDefVal)
	}
}

// acceptsValue reports whether the argument after flag is its value.
func (p argParser) acceptsValue(flag *pflag.Flag, next string) bool {
	if p == joptSimple && requiresValue(flag) {
		return true
	}
	return next != "--" && !p.looksLikeFlag(next)
}

// requiresValue reports whether flag has no default for the case that its value is omitted.
func requiresValue(flag *pflag.Flag) bool {
	return flag.NoOptDefVal == ""
}

func isBoolFlag(flag *pflag.Flag) bool {
	return flag.Value.Type() == "bool"
}

// setFlag stores the value of a flag. It returns [pflag.ErrHelp] for the help flag.
func (p argParser) setFlag(cmd *cobra.Command, flag *pflag.Flag, value string) error {
	if flag.Name == "help" {
		return pflag.ErrHelp
	}
	if p == joptSimple && !isBoolFlag(flag) && flag.Changed {
		return fmt.Errorf("--%s is given twice", flag.Name)
	}
	return cli.ExplainFlagError(cmd, cmd.Flags().Set(flag.Name, value))
}

// parseShortFlags parses combined short flags, such as -gcFILE. It sets all but the last
// flag, which it returns together with the remainder of arg.
func (p argParser) parseShortFlags(cmd *cobra.Command, arg string) (last *pflag.Flag, value string, err error) {
	canBeCombined := p == argparse4j && !strings.HasPrefix(arg, "--")
	letters := strings.TrimPrefix(arg, "-")
	for {
		flag := cmd.Flags().ShorthandLookup(letters[:1])
		if flag == nil || !canBeCombined {
			return nil, "", fmt.Errorf("there is no option %s", arg)
		}

		letters = letters[1:]
		if letters == "" || !isBoolFlag(flag) {
			return flag, letters, nil
		}
		if err := p.setFlag(cmd, flag, "true"); err != nil {
			return nil, "", err
		}
	}
}

// lookupFlag returns the flag that name refers to, or nil if there is none. name includes
// its dashes. An ambiguous prefix is an error.
func (p argParser) lookupFlag(flags *pflag.FlagSet, name string) (*pflag.Flag, error) {
	if p == joptSimple {
		afterFirstDash := strings.TrimPrefix(name, "-")
		return flags.Lookup(strings.TrimPrefix(afterFirstDash, "-")), nil
	}

	// A complete name takes precedence over the longer names that start with it.
	if longName, isLong := strings.CutPrefix(name, "--"); isLong {
		if flag := flags.Lookup(longName); flag != nil {
			return flag, nil
		}
	}
	if len(name) == len("-x") {
		return flags.ShorthandLookup(name[1:]), nil
	}

	var matches []*pflag.Flag
	flags.VisitAll(func(flag *pflag.Flag) {
		fullName := "--" + flag.Name
		if strings.HasPrefix(fullName, name) {
			matches = append(matches, flag)
		}
	})
	switch len(matches) {
	case 0:
		return nil, nil
	case 1:
		return matches[0], nil
	default:
		return nil, fmt.Errorf("%s can mean --%s or --%s", name, matches[0].Name, matches[len(matches)-1].Name)
	}
}
