package cli

// This file keeps the secrets on a command line out of the output. Any argument can appear in an
// error, a report or a trace, so a secret is accepted only where a command expects one.

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/kraft/release"
)

var (
	settingFlags = []string{"--set", "--override"} // take KEY=VALUE
	scramFlags   = []string{"--add-scram", "-S"}   // take a user with its password

	// patternFlags take an expression or a host name, which may resemble the assignment of a
	// secret, as in --resolve kafka.private.example=10.0.0.1.
	patternFlags = []string{"--grep", "--jq", "--resolve"}
)

// AcceptsSecrets is the annotation of a command whose arguments are free text, and that masks
// the text itself.
const AcceptsSecrets = "accepts-secrets"

// maskArgument returns the value of a flag, such as "--set", as it may be printed. flag is empty for
// any other word of a command line.
func maskArgument(flag, value string) string {
	switch {
	case slices.Contains(patternFlags, flag):
		return value
	case slices.Contains(scramFlags, flag):
		return release.Redacted
	case slices.Contains(settingFlags, flag):
		key, setting, isValid := splitSetting(value)
		if !isValid {
			return release.Redacted
		}
		return key + "=" + release.HideValue(key, setting)
	}

	// An address such as ssh://secrets:/data resembles an assignment, so a colon counts as a
	// separator only after one of Kafka's keys.
	key, _, hasEqualsSign := strings.Cut(value, "=")
	isAssignment := hasEqualsSign || release.AssignsSecret(value)
	if !isAssignment || !release.ContainsSecret(value) || exists(value) {
		return value
	}
	if release.ContainsSecret(key) {
		return release.Redacted
	}
	return key + "=" + release.Redacted
}

// exists reports whether a file may have this path.
func exists(path string) bool {
	_, err := fsx.OS{}.Lstat(path)
	return err == nil || errors.Is(err, fs.ErrPermission)
}

// A secretArgument is an argument, or the value of a flag, that must not be printed.
type secretArgument struct {
	flag          string // the word before the value, which may be a flag
	value, masked string
	isSplit       bool // the value seems to be the rest of the previous secret
}

// isFlagName reports whether name has the form --flag or -f.
func isFlagName(name string) bool {
	isLong := strings.HasPrefix(name, "--") && !strings.HasPrefix(name, "---")
	return isLong || strings.HasPrefix(name, "-") && len(name) == len("-f")
}

// findSecrets returns the secrets in the words of a command line, which has not been parsed.
func findSecrets(words []string) []secretArgument {
	var secrets []secretArgument
	for i, word := range words {
		arg := secretArgument{value: word}
		switch name, value, _ := strings.Cut(word, "="); {
		case isFlagName(name):
			arg = secretArgument{flag: name, value: value}
		case strings.HasPrefix(word, "-SSCRAM"):
			arg = secretArgument{flag: "-S", value: strings.TrimPrefix(word, "-S")}
		case i > 0:
			arg.flag = words[i-1]
		}

		arg.masked = maskArgument(arg.flag, arg.value)
		if arg.value == "" || arg.masked == arg.value {
			continue
		}
		secrets = append(secrets, arg)

		for _, next := range words[i+1:] {
			if !arg.continuesIn(next) {
				break
			}
			secrets = append(secrets, secretArgument{value: next, masked: release.Redacted, isSplit: true})
		}
	}
	return secrets
}

// continuesIn reports whether next, a word that follows a, is probably a part of a that the shell
// has split off at a space.
func (a secretArgument) continuesIn(next string) bool {
	if strings.HasPrefix(next, "-") || exists(next) {
		return false
	}

	// A dot or an at sign inside a word is too common in a password to mark a path or an address.
	isSavedCluster := strings.HasPrefix(next, "@")
	looksLikePath := strings.Contains(next, "/") || strings.HasSuffix(next, ".properties")
	looksLikeTarget := isSavedCluster || looksLikePath || source.MayBeSource(next)
	switch {
	case slices.Contains(scramFlags, a.flag):
		return !strings.HasSuffix(a.value, "]")
	case slices.Contains(settingFlags, a.flag):
		key, value, _ := strings.Cut(a.value, "=")
		return release.LooksSecret(key) && (value == "" || !looksLikeTarget)
	}
	return false
}

// RejectStraySecrets returns a usage error if words, the arguments and flags of cmd, have a secret
// in a place where cmd does not expect one.
func RejectStraySecrets(cmd *cobra.Command, words []string) error {
	secrets := findSecrets(words)
	if len(secrets) == 0 {
		return nil
	}
	if err := rejectConsumedFlag(cmd, words); err != nil {
		return err
	}

	for _, arg := range secrets {
		// The content of a client file in place of its path has a more specific error.
		isClientFile := source.PrintableFlagValue(arg.flag, arg.value) != arg.value
		if isClientFile || slices.Contains(settingFlags, arg.flag) || slices.Contains(scramFlags, arg.flag) {
			continue
		}
		if err := straySecretError(cmd, words, arg); err != nil {
			return err
		}
	}
	return nil
}

// rejectConsumedFlag returns a usage error if a flag that takes a secret has become the value of
// another flag, as in "-t $UNSET --set KEY=VALUE". Its secret would then be an ordinary argument.
func rejectConsumedFlag(cmd *cobra.Command, words []string) error {
	var consumed error

	// The command reports any other error when it parses the flags.
	_ = cmd.Flags().ParseAll(words, func(flag *pflag.Flag, value string) error {
		name, _, _ := strings.Cut(value, "=")
		if strings.HasPrefix(name, "-SSCRAM") {
			name = "-S"
		}
		if slices.Contains(settingFlags, name) || slices.Contains(scramFlags, name) {
			consumed = missingValueError(cmd, flag, name)
		}
		return consumed
	})
	return consumed
}

// straySecretError returns the error for an unexpected secret, or nil if it belongs to free text.
func straySecretError(cmd *cobra.Command, words []string, arg secretArgument) error {
	// An unknown flag explains why its value is unexpected, and its error does not quote the value.
	cmd.InitDefaultHelpFlag()
	err := cmd.Flags().ParseAll(words, func(*pflag.Flag, string) error { return nil })
	if _, isUnknown := errors.AsType[*pflag.NotExistError](err); isUnknown {
		return ExplainFlagError(cmd, err)
	}

	if _, isFreeText := cmd.Annotations[AcceptsSecrets]; isFreeText && slices.Contains(cmd.Flags().Args(), arg.value) {
		return nil
	}
	if arg.isSplit {
		return UsageError(errors.New("unexpected argument after a secret, of which it may be a part"),
			"put quotes around a value that contains spaces, and pass other arguments before the flags")
	}

	hint := seeHelp(cmd)
	if cmd.Flag("set") != nil {
		hint = "to override a setting, use --set 'KEY=VALUE'"
	}
	return UsageError(fmt.Errorf("unexpected secret in the argument %q", arg.masked), hint)
}

// MaskArguments returns message without the secrets of the command line that it quotes.
func MaskArguments(message string, words []string) string {
	for _, arg := range findSecrets(words) {
		message = strings.ReplaceAll(message, strconv.Quote(arg.value), strconv.Quote(arg.masked))
		if strings.Contains(arg.value, "=") { // any other word may occur by chance
			message = strings.ReplaceAll(message, arg.value, arg.masked)
		}
	}
	return message
}
