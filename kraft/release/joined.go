package release

import (
	"bytes"
	"iter"
	"strings"

	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/internal/text"
)

// This file finds a secret whose line has become part of another setting's value, as in
// log.dirs=/datassl.key.password=SECRET. A missing line break, a trailing backslash, a space or a
// comma can join the two. Such a value is used and printed as a path, a class name or an address,
// so the secret is cut off where the value is read.
//
// The name of the secret remains, followed by Redacted. A value that was cut is therefore
// recognized again when it is passed on.

// A JoinedSecret is a secret that is part of the value of another setting.
type JoinedSecret struct {
	Key  string // the setting whose value includes the secret
	Line int    // the line that has the secret's name

	// FollowsBackslash is true if the secret has a line of its own, but the previous line is continued.
	FollowsBackslash bool
}

// CutJoinedSecret returns the value of a setting with [Redacted] in place of a joined secret and
// all that follows it.
//
// isMistake is false if nothing was cut, or if the secret may be intended, because it is in the
// value of a plugin and does not have one of Kafka's keys.
func CutJoinedSecret(key, value string) (kept string, isMistake bool) {
	secret, found := findJoinedSecret(key, value)
	if !found {
		return value, false
	}
	return value[:secret.valueStart] + Redacted, secret.isMistakeIn(key)
}

// CutJoinedVariable is like [CutJoinedSecret] for a variable that does not set one of Kafka's keys.
// Such a variable may hold options or a script, so only another variable on its first line counts.
func CutJoinedVariable(value string) (kept string, isMistake bool) {
	firstLine, _, _ := strings.Cut(value, "\n")
	secret, found := firstSecret(firstLine, assignment.isVariable)
	if !found {
		return value, false
	}
	return value[:secret.valueStart] + Redacted, true
}

// HideJoinedSecrets applies [CutJoinedSecret] to each entry of a properties file, and lists the
// mistakes. Every line keeps its number.
func HideJoinedSecrets(file []byte) (hidden []byte, mistakes []JoinedSecret) {
	lines := java.Lines(file)
	hidden = make([]byte, 0, len(file))
	for first := 0; first < len(lines); {
		end := first + 1
		for end < len(lines) && lines[end].Continued {
			end++
		}

		entry := lines[first:end]
		if mistake, isMistake := cutEntry(entry); isMistake {
			mistakes = append(mistakes, mistake)
		}
		for _, line := range entry {
			hidden = append(append(hidden, line.Text...), line.End...)
		}
		first = end
	}
	return hidden, mistakes
}

// cutEntry replaces the text of those lines of an entry that have a joined secret.
func cutEntry(lines []java.Line) (mistake JoinedSecret, isMistake bool) {
	if lines[0].Comment {
		return JoinedSecret{}, false
	}

	parts := make([]string, len(lines))
	for i, line := range lines {
		parts[i] = string(line.Value())
		if line.Continues {
			parts[i] = strings.TrimSuffix(parts[i], `\`)
		}
	}
	key := lines[0].Key
	value := strings.Join(parts, "\n")
	secret, found := findJoinedSecret(key, value)
	if !found {
		return JoinedSecret{}, false
	}

	// Nothing is kept of the later lines, because the secret may continue there.
	kept := strings.Split(value[:secret.valueStart], "\n")
	last := len(kept) - 1
	for i := last; i < len(lines); i++ {
		replacement := ""
		if i == last {
			keyOrIndent := bytes.TrimSuffix(lines[i].Text, lines[i].Value())
			replacement = string(keyOrIndent) + kept[last] + Redacted
		}
		if lines[i].Continues {
			replacement += `\`
		}
		lines[i].Text = []byte(replacement)
	}

	followsBackslash := strings.HasSuffix(secret.before, "\n") && secret.isWholeName()
	mistake = JoinedSecret{Key: key, Line: lines[0].First + last, FollowsBackslash: followsBackslash}
	return mistake, secret.isMistakeIn(key)
}

// AssignsSecret reports whether a text includes a line of a properties file that sets a secret.
func AssignsSecret(content string) bool {
	_, found := findJoinedSecret("", content)
	return found
}

// findJoinedSecret returns the first assignment of a secret in the value of key.
func findJoinedSecret(key, value string) (secret assignment, found bool) {
	if !strings.ContainsAny(value, "=: \t") {
		return assignment{}, false // most values end here, and LooksSecret is slow
	}
	if LooksSecret(key) {
		return findSecondSecret(key, value)
	}
	return firstSecret(value, func(assignment) bool { return true })
}

// firstSecret returns the first of the candidates in value that assigns a secret.
func firstSecret(value string, isCandidate func(assignment) bool) (secret assignment, found bool) {
	hasSearchedRest := false
	for a := range assignmentsIn(value) {
		if !isCandidate(a) {
			continue
		}
		if a.setsSecret() {
			return a, true
		}

		// The value of another setting can include a secret, such as the password in a URL. The
		// first search covers the later settings too.
		if a.isPlausible() && strings.ContainsAny(a.name, "._") && !hasSearchedRest {
			hasSearchedRest = true
			if rest := value[a.valueStart:]; rest == Redacted || len(FindSecrets(rest)) > 0 {
				return a, true
			}
		}
	}
	return assignment{}, false
}

// findSecondSecret is [findJoinedSecret] for a key that is itself a secret. Its value can be any
// text, so only Kafka's keys count.
func findSecondSecret(key, value string) (secret assignment, found bool) {
	isLogin := strings.Contains(strings.ToLower(key), "jaas")
	for a := range assignmentsIn(value) {
		isLoginOption := isLogin && !a.follows(";") // such as ssl.truststore.password for OAuth
		if a.separator == '=' && !isLoginOption && a.setsKafkaSecret() {
			return a, true
		}
	}
	return assignment{}, false
}

// An assignment is a name and a separator inside a value.
type assignment struct {
	before     string // the value up to the name
	name       string // may begin with the end of the intended value
	separator  byte   // '=', ':' or ' ', all of which Java accepts
	valueStart int    // the offset after the separator
	rest       string // the text from valueStart on
}

// placeholder matches a reference or a template expression, which may name a secret.
var placeholder = text.LazyRegexp(`\$\{[^}]*\}|\{\{.*?\}\}`)

// assignmentsIn returns the assignments in a value, except for those in placeholders.
func assignmentsIn(value string) iter.Seq[assignment] {
	if strings.Contains(value, "{") {
		value = placeholder().ReplaceAllStringFunc(value, func(s string) string { return strings.Repeat("$", len(s)) })
	}

	return func(yield func(assignment) bool) {
		start := 0
		for end := range len(value) {
			if isNameByte(value[end]) {
				continue
			}
			a := assignment{before: value[:start], name: value[start:end]}
			start = end + 1
			if a.name == "" {
				continue
			}

			// Java escapes the separators in a value when it writes a file.
			rest := strings.TrimPrefix(strings.TrimLeft(value[end:], " \t"), `\`)
			switch {
			case strings.HasPrefix(rest, "=") || strings.HasPrefix(rest, ":"):
				a.separator = rest[0]
				a.valueStart = len(value) - len(rest) + 1
			case value[end] == ' ' || value[end] == '\t':
				a.separator = ' '
				a.valueStart = end + 1
			default:
				continue
			}
			a.rest = value[a.valueStart:]
			if !yield(a) {
				return
			}
		}
	}
}

func isNameByte(c byte) bool {
	return 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' || '0' <= c && c <= '9' || c == '.' || c == '_' || c == '-'
}

// continuesAddress matches what follows the colon after a host or a listener, such as
// kafka.private:9092 or VPC_PRIVATE:SSL. assignmentsIn turns a placeholder into dollar signs.
var continuesAddress = text.LazyRegexp(`(?i)^(?://|\$|(?:-?\d+|(?:sasl_)?(?:ssl|plaintext)|)(?:[,;/]|\s*$|\s+\S*[#:]))`)

// The values of a label whose name resembles that of a secret.
var (
	trivialValue = text.LazyRegexp(`^(?:[a-z0-9]|true|false)(?:,?/[a-z]|\s*$)`)      // as in env_private=1
	restOfPath   = text.LazyRegexp(`^[a-z0-9-]+(?:/[a-z][a-z0-9._-]*)+/?(?:,|\s*$)`) // as in /mnt/zone.key=eu1/kafka
)

// setsSecret reports whether the name is that of a secret, of Kafka or of a plugin.
func (a assignment) setsSecret() bool {
	if key, isKafkaKey := a.kafkaKey(); isKafkaKey {
		// A key between spaces is a word in a comment.
		isMentioned := a.separator == ' ' && (strings.HasSuffix(a.before, " ") || strings.TrimSpace(a.rest) == "")
		return isPassword(key.Type) && !isMentioned
	}

	firstSeparator := strings.IndexAny(a.name, "._")
	if a.separator == ':' && firstSeparator >= 0 {
		// A host name can have a secret word anywhere.
		return endsWithSecretWord(a.name) && !continuesAddress().MatchString(a.rest)
	}
	if !a.isPlausible() {
		return false
	}

	// A short name may be a label in a path or a rack. Cutting that would stop a healthy node.
	if firstSeparator == strings.LastIndexAny(a.name, "._") {
		isLabel := trivialValue().MatchString(a.rest) || a.follows("/") && restOfPath().MatchString(a.rest)
		return LooksSecret(a.name) && !isLabel
	}

	// The first segment may be the end of a path, as in /mnt/private.disk.id=1.
	if a.follows("/") {
		return LooksSecret(a.name[firstSeparator:])
	}
	return LooksSecret(a.name)
}

// setsKafkaSecret reports whether the name ends with one of Kafka's keys for a secret.
func (a assignment) setsKafkaSecret() bool {
	key, isKafkaKey := a.kafkaKey()
	return isKafkaKey && isPassword(key.Type)
}

// isMistakeIn reports whether a secret cannot be an intended part of the value of key.
func (a assignment) isMistakeIn(key string) bool { return !Sensitive(key) || a.setsKafkaSecret() }

// isPlausible reports whether a name that need not be a key of Kafka is assigned a value. That
// excludes the address b.private.example:9093, the parameters of a URL, and the padding of Base64.
func (a assignment) isPlausible() bool {
	return a.separator == '=' && !a.follows("?&") && strings.TrimLeft(a.rest, "=") != ""
}

// variableName matches a name that ends like that of an environment variable.
var variableName = text.LazyRegexp(`[A-Z][A-Z0-9_]+$`)

// isVariable reports whether the assignment is that of an environment variable.
func (a assignment) isVariable() bool {
	if a.separator != '=' {
		return false
	}
	name := variableName().FindString(a.name)
	isJavaOption := a.name == "-"+name && strings.HasPrefix(name, "D")
	return name != "" && !isJavaOption
}

// isWholeName reports whether no other text precedes one of Kafka's keys in the name.
func (a assignment) isWholeName() bool {
	_, endsWithKey := a.kafkaKey()
	isKey, _ := classifyConfig(a.name)
	return isKey || !endsWithKey
}

// follows reports whether the last character before the name, except for white space, is in chars.
func (a assignment) follows(chars string) bool {
	before := strings.TrimRight(a.before, " \t\n")
	return before != "" && strings.IndexByte(chars, before[len(before)-1]) >= 0
}

// kafkaKey returns the longest key of server.properties with which the name ends. The name may be
// spelled like a variable, and may have any prefix.
func (a assignment) kafkaKey() (longest *ConfigKey, found bool) {
	if !strings.ContainsAny(a.name, "._") {
		return nil, false
	}
	name := NormalizeName(a.name)
	for i := range configKeys {
		key := &configKeys[i]
		if strings.HasSuffix(name, key.Name) && (longest == nil || len(key.Name) > len(longest.Name)) {
			longest = key
		}
	}
	return longest, longest != nil
}
