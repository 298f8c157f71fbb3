package shell

// This file emulates the tr command.

import (
	"strings"
)

// tr returns the output of "tr -d SET", "tr -dc SET" or "tr SET1 SET2". It returns false for
// any other arguments, and if the input is unknown.
func (in *interpreter) tr(args []string) (output string, ok bool) {
	if len(args) != 2 || !IsKnown(in.stdin) {
		return "", false
	}
	optionOrSet := args[0]
	set, ok := characterSet(args[1])
	if !ok {
		return "", false
	}

	switch optionOrSet {
	case "-d":
		return deleteRunes(in.stdin, func(r rune) bool { return strings.ContainsRune(set, r) }), true
	case "-dc", "-cd":
		return deleteRunes(in.stdin, func(r rune) bool { return !strings.ContainsRune(set, r) }), true
	}

	from, ok := characterSet(optionOrSet)
	isOtherOption := optionOrSet != "-" && strings.HasPrefix(optionOrSet, "-")
	if !ok || isOtherOption {
		return "", false
	}
	return translateRunes(in.stdin, from, set), true
}

// translateRunes replaces each character of input that occurs in from with the byte at the
// same position in to. If to is shorter than from, its last byte is repeated.
func translateRunes(input, from, to string) string {
	return strings.Map(func(r rune) rune {
		i := strings.LastIndex(from, string(r))
		if i < 0 {
			return r
		}
		return rune(to[min(i, len(to)-1)])
	}, input)
}

// deleteRunes returns input without the runes that shouldDelete selects.
func deleteRunes(input string, shouldDelete func(rune) bool) string {
	return strings.Map(func(r rune) rune {
		if shouldDelete(r) {
			return -1
		}
		return r
	}, input)
}

// characterSet expands the common ranges and classes in an argument of tr. It returns
// false if the argument uses any other syntax.
func characterSet(arg string) (characters string, ok bool) {
	const (
		digits = "0123456789"
		lower  = "abcdefghijklmnopqrstuvwxyz"
		upper  = "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
	)
	set := strings.NewReplacer(
		"0-9", digits, "[:digit:]", digits, "a-z", lower, "[:lower:]", lower, "A-Z", upper, "[:upper:]", upper,
		`\n`, "\n", `\r`, "\r",
	).Replace(arg)

	const maxSetLength = 127 // limits the work for each character of the input
	if set == "" || len(set) > maxSetLength {
		return "", false
	}

	// A hyphen at either end is literal. Elsewhere it forms a range.
	hasOtherRange := strings.Contains(strings.Trim(set, "-"), "-")
	hasOtherClassOrEscape := strings.ContainsAny(set, `[\`)
	if hasOtherRange || hasOtherClassOrEscape {
		return "", false
	}
	return set, true
}
