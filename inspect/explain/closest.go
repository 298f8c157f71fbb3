package explain

import (
	"cmp"
	"math"
	"slices"
	"strings"
	"unicode"
)

// minSimilarity is the share of a message's weight that a text must cover to count as close.
const minSimilarity = 0.2

// Closest returns up to limit messages that share the most words with text, the closest first.
// Rare words count more than frequent ones. It is the fallback when [Explain] finds nothing, for
// example because the user typed the message from memory.
func Closest(text string, limit int) []*Message {
	messages := Messages()
	vocabularies := make([]vocabulary, len(messages))
	for i := range messages {
		vocabularies[i] = vocabularyOf(&messages[i])
	}
	weights := wordWeights(vocabularies)
	query := significantWords(text)

	var found []*Message
	scores := map[*Message]float64{}
	for i := range messages {
		if score := vocabularies[i].similarity(query, weights); score >= minSimilarity {
			found = append(found, &messages[i])
			scores[&messages[i]] = score
		}
	}

	slices.SortStableFunc(found, func(a, b *Message) int { return cmp.Compare(scores[b], scores[a]) })
	return found[:min(limit, len(found))]
}

// vocabulary maps each word that is associated with a message to where the word comes from.
type vocabulary map[string]wordSource

// wordSource is the part of a [Message] in which a word occurs.
type wordSource int

const (
	fromText wordSource = iota
	fromRuleName
)

// vocabularyOf returns the words of a message's text and rule names. A word that occurs in
// both counts as part of the text.
func vocabularyOf(message *Message) vocabulary {
	words := vocabulary{}
	for word := range significantWords(strings.Join(message.Rules, " ")) {
		words[word] = fromRuleName
	}
	for word := range significantWords(message.Text) {
		words[word] = fromText
	}
	return words
}

// wordWeights returns the inverse document frequency of each word.
func wordWeights(vocabularies []vocabulary) map[string]float64 {
	messageCounts := map[string]int{}
	for _, words := range vocabularies {
		for word := range words {
			messageCounts[word]++
		}
	}

	weights := make(map[string]float64, len(messageCounts))
	for word, count := range messageCounts {
		weights[word] = math.Log(1 + float64(len(vocabularies))/float64(count))
	}
	return weights
}

// similarity returns the share of the vocabulary's weight that the query covers, from 0 to 1.
func (v vocabulary) similarity(query map[string]bool, weights map[string]float64) float64 {
	var shared, total float64
	for word, source := range v {
		if query[word] {
			shared += weights[word]
		}

		// The words of a rule name raise the score if the query has them, but never lower it.
		if query[word] || source == fromText {
			total += weights[word]
		}
	}
	return shared / max(total, 1) // total is 0 for a message without significant words
}

// significantWords returns the set of words in text that can distinguish messages. It omits short
// words and numbers, and treats a configuration key such as log.dirs as one word.
func significantWords(text string) map[string]bool {
	const minLength = 3
	isSeparator := func(r rune) bool { return isWordSeparator(r) && r != '.' && r != '_' }

	words := map[string]bool{}
	for word := range strings.FieldsFuncSeq(normalize(text), isSeparator) {
		word = strings.Trim(word, "._")
		if len(word) >= minLength && strings.ContainsFunc(word, unicode.IsLetter) {
			words[word] = true
		}
	}
	return words
}
