// Package text formats text for messages and terminals. It provides counts and lists for
// sentences, sizes and times, shell quoting, spelling suggestions, and the escaping of
// untrusted text. It also decodes the text files that users save.
package text

import (
	"strconv"
	"strings"
)

// Count returns n followed by noun in the singular or plural, such as "1 batch", "2
// batches" or "3 directories".
//
// The plural rules cover only the nouns that kraftctl counts: a final "y" after a consonant
// becomes "ies", a final "ch" becomes "ches", and any other noun gets an "s".
func Count[N int | int64](n N, noun string) string {
	if n == 1 {
		return "1 " + noun
	}

	stem, endsInY := strings.CutSuffix(noun, "y")
	switch {
	case endsInY && strings.TrimRight(stem, "aeiou") == stem:
		noun = stem + "ies"
	case strings.HasSuffix(noun, "ch") && noun != "epoch": // the plural of epoch is regular
		noun += "es"
	default:
		noun += "s"
	}
	return strconv.FormatInt(int64(n), 10) + " " + noun
}

// CountWithVerb is like [Count], but adds a verb: "1 partition is", "2 partitions are".
func CountWithVerb(noun string, n int) string {
	if n == 1 {
		return Count(n, noun) + " is"
	}
	return Count(n, noun) + " are"
}

// Truncate returns the first limit characters of s followed by an ellipsis, or s itself if
// it is not longer than that.
func Truncate(s string, limit int) string {
	if runes := []rune(s); len(runes) > limit {
		return string(runes[:limit]) + "…"
	}
	return s
}

// Sentence turns a clause that starts with an ASCII letter into a sentence.
func Sentence(clause string) string {
	return strings.ToUpper(clause[:1]) + clause[1:] + "."
}
