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

// parse sets the flags of cmd and of the subcommand that args select, if any. It returns the
// selected command and the operands, which are the arguments that are not flags.
//
// With an error, selected is the command that the error concerns. The error is
// [pflag.ErrHelp] if help was requested.
func (p argParser) parse(cmd *cobra.Command, args []string) (selected *cobra.Command, operands []string, err error) {
	cmd.InitDefaultHelpFlag()
	unparsed, err := p.parseFlags(cmd, args)
	if err != nil {
		return cmd, nil, err
	}
	if !cmd.HasSubCommands() {
		return cmd, unparsed, validateFlags(cmd)
	}

	subcommand, err := findSubcommand(cmd, unparsed)
	if err != nil {
		return cmd, nil, err
	}
	selected, operands, err = p.parse(subcommand, unparsed[1:])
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
func (p argParser) parseFlags(cmd *cobra.Command, args []string) ([]string, error) {
	var operands []string
	for pending := args; len(pending) > 0; {
		switch arg := pending[0]; {
		case p.looksLikeFlag(arg):
			consumed, err := p.parseFlag(cmd, pending)
			if err != nil {
				return nil, err
			}
			pending = pending[consumed:]
		case cmd.HasSubCommands():
			return pending, nil
		case arg == "--": // All further arguments are operands.
			operands = append(operands, pending[1:]...)
			pending = nil
		default:
			operands = append(operands, arg)
			pending = pending[1:]
		}

		// No subcommand takes operands. The check is inside the loop so that the first
		// mistake in the command line is the one that is reported.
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
	if p == joptSimple {
		return true
	}
	isNegativeNumber := strings.Trim(afterDash, "0123456789") == ""
	return !isNegativeNumber
}

// parseFlag sets the flag in args[0]. It returns the number of arguments that it consumed,
// which is 2 if args[1] is the flag's value, and otherwise 1.
func (p argParser) parseFlag(cmd *cobra.Command, args []string) (consumed int, err error) {
	arg, err := p.splitFlagArg(cmd, args[0])
	if err != nil {
		return 0, err
	}
	flag := arg.flag

	switch {
	case isBoolFlag(flag):
		// argparse4j rejects a value, and joptSimple ignores it.
		if arg.hasValue && p == argparse4j {
			return 0, fmt.Errorf("--%s takes no value, but has %q", flag.Name, arg.value)
		}
		return 1, p.setFlag(cmd, flag, "true")
	case arg.hasValue:
		return 1, p.setFlag(cmd, flag, arg.value)
	case len(args) > 1 && p.acceptsValue(flag, args[1]):
		return 2, p.setFlag(cmd, flag, args[1])
	case requiresValue(flag):
		return 0, fmt.Errorf("--%s needs a value", flag.Name)
	default:
		return 1, p.setFlag(cmd, flag, flag.NoOptDefVal)
	}
}

// A flagArg is an argument that names a flag. It may include a value, as in --config=FILE
// or -cFILE.
type flagArg struct {
	flag     *pflag.Flag
	value    string
	hasValue bool // distinguishes "--config=" from "--config"
}

// splitFlagArg splits arg into a flag of cmd and a value. If arg combines several short
// flags, splitFlagArg sets all but the last one, which it returns.
func (p argParser) splitFlagArg(cmd *cobra.Command, arg string) (flagArg, error) {
	name, value, hasValue := strings.Cut(arg, "=")
	flag, err := p.lookupFlag(cmd.Flags(), name)
	if err != nil {
		return flagArg{}, err
	}
	if flag != nil {
		return flagArg{flag: flag, value: value, hasValue: hasValue}, nil
	}

	if p == joptSimple || strings.HasPrefix(arg, "--") {
		return flagArg{}, unknownOptionError(arg)
	}
	return p.parseShortFlags(cmd, arg)
}

func unknownOptionError(arg string) error {
	name, _, _ := strings.Cut(arg, "=") // the value may be a password
	return fmt.Errorf("there is no option %s", name)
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
	hasValueAlready := flag.Changed && !isBoolFlag(flag)
	if hasValueAlready && p == joptSimple {
		return fmt.Errorf("--%s is given twice", flag.Name)
	}
	return cli.ExplainFlagError(cmd, cmd.Flags().Set(flag.Name, value))
}

// parseShortFlags parses combined short flags, such as -gcFILE. It sets all but the last
// flag, which it returns with the remainder of arg as its value.
func (p argParser) parseShortFlags(cmd *cobra.Command, arg string) (flagArg, error) {
	letters := strings.TrimPrefix(arg, "-")
	for {
		flag := cmd.Flags().ShorthandLookup(letters[:1])
		if flag == nil {
			return flagArg{}, unknownOptionError(arg)
		}

		letters = letters[1:]
		if letters == "" {
			return flagArg{flag: flag}, nil
		}
		if !isBoolFlag(flag) {
			return flagArg{flag: flag, value: letters, hasValue: true}, nil
		}
		if err := p.setFlag(cmd, flag, "true"); err != nil {
			return flagArg{}, err
		}
	}
}

// lookupFlag returns the flag that name refers to, or nil if there is none. name includes
// its dashes. An ambiguous prefix is an error.
func (p argParser) lookupFlag(flags *pflag.FlagSet, name string) (*pflag.Flag, error) {
	afterDash := strings.TrimPrefix(name, "-")
	bareName, isLong := strings.CutPrefix(afterDash, "-")
	if p == joptSimple {
		return flags.Lookup(bareName), nil
	}

	if len(afterDash) == 1 {
		return flags.ShorthandLookup(afterDash), nil
	}

	// A complete name takes precedence over the longer names that start with it.
	if flag := flags.Lookup(bareName); isLong && flag != nil {
		return flag, nil
	}
	return lookupByPrefix(flags, name)
}

// lookupByPrefix returns the flag whose name starts with prefix, such as "--conf", or nil if
// there is none. It returns an error if there are several.
func lookupByPrefix(flags *pflag.FlagSet, prefix string) (*pflag.Flag, error) {
	var matches []*pflag.Flag
	flags.VisitAll(func(flag *pflag.Flag) {
		fullName := "--" + flag.Name
		if strings.HasPrefix(fullName, prefix) {
			matches = append(matches, flag)
		}
	})
	switch len(matches) {
	case 0:
		return nil, nil
	case 1:
		return matches[0], nil
	default:
		return nil, fmt.Errorf("%s can mean --%s or --%s", prefix, matches[0].Name, matches[len(matches)-1].Name)
	}
}
