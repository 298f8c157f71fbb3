package release

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/text"
)

// This file is the only detector of secrets in free text, such as a log line, an error
// message or the value of a setting whose name is not sensitive.

// ProviderReference returns the pattern of a reference to a config provider (KIP-297), such as
// ${provider:path:key}. A reference shows only where a secret is stored, so it is kept.
// A shell default such as ${PASSWORD:-hunter2} contains the secret, and does not match.
var ProviderReference = text.LazyRegexp(`\$\{[A-Za-z][\w.-]*:[^-}][^}]*\}`)

// The parts of the regular expressions for the assignment of a secret.
const (
	nameWords = `password|passphrase|passwd|pwd|secret|credential|private|` +
		`(?:api|access|account|shared|storage|subscription|master|signing|encryption)[._-]?key`

	// secretName matches a name whose value is certainly a secret.
	secretName = `(?:[\w.\-]*(?:` + nameWords + `)[\w.\-]*` + // db.password.1
		`|(?:\b|\\[nt])user_[^\s="]+` + // user_alice, which sets a password in JAAS
		`|\b[\w.\-]*token` + // access_token
		`|\bpass)`

	// suspectName matches further names that often have a secret value.
	suspectName = `[\w.\-]*(?:token|jaas[._-]config|keystore[._-]key|user[._-]info)[\w.\-]*` +
		`|[\w.\-]*(?:[._-]|store|key)pass|[\w.\-]*[._-](?:license|creds)`

	// exactValue captures a value without its quotes.
	exactValue = `(?:"(?P<secret>(?:[^"\\]|\\.)*)"` + // "SECRET", which may have escapes
		`|'(?P<secret>[^']*)'` + // 'SECRET'
		`|(?P<secret>[^\s;,"'&\\][^\s;,"'&]*))` // SECRET, up to a delimiter

	// generousValue captures everything on the line that may be part of a value.
	generousValue = `(?P<secret>"(?:[^"\\\n]|\\.)*"(?:\w\S*)?` + // "SECRET", or "SEC"RET" by mistake
		`|'[^'\n]*'(?:\w\S*)?` +
		`|\\+"[^\n]*?\\+"` + // \"SECRET\", inside another string
		`|["'][^\n]*` + // the closing quote is missing
		`|\S+)`

	// separator matches = or :, including the closing quote of a JSON name.
	separator = `\\*["']?[ \t]*[=:][ \t]*`

	// continuedLines matches the rest of a line, and the lines that backslashes join to it.
	continuedLines = `(?:[^\n]*\\\r?\n)*[^\r\n]*`

	// afterHostOrListener matches what follows a name that only resembles that of a secret, as
	// in PRIVATE://kafka.private.example:9092 or PRIVATE:SSL.
	afterHostOrListener = `:(?://|(?:\d{2,5}|(?:sasl_)?(?:ssl|plaintext))(?:[,/\s]|$))`

	urlScheme = `[a-z][a-z0-9+.\-]*://`

	// bareLogin matches USER:SECRET@HOST without a scheme. Its first alternatives skip a principal such as
	// User:kafka@EXAMPLE.COM, and voters that lack a comma, as in 1@a:9093;2@b:9093.
	bareLogin = `(?:(?:User|Group|RULE):[^\s,]*|\d+@[\w.\-]+:\d+(?:[;|/:][^\s,@]*)?@[\w.\-]+` +
		`|(?:\d+@)?[\w.\-]+:(?P<secret>/?[^\s,/][^\s,]*)@(?:[A-Za-z][\w.\-]*|\d+(?:\.\d+){3}|\[[\w:]+\]))`
)

// A secretPattern finds one form of secret.
type secretPattern struct {
	// clues are lowercase texts of which every match contains one. They spare most texts the
	// slow regular expression.
	clues []string

	// isAssignment is true if every match also contains = or :. Clues such as "key" are in many
	// messages that assign nothing.
	isAssignment bool

	// expression captures the secret in a group called "secret". If it also has a group
	// called "name", a Kafka setting of that name that is not a secret does not count.
	expression func() *regexp.Regexp

	// isExact is true if the group is exactly a secret. The other patterns rather cover too
	// much, which is right for hiding text, but not for searching for the secret elsewhere.
	isExact bool

	// continues is true if the group is only the first word of a secret that may have spaces.
	continues bool
}

// nameClues are the clues for secretName and suspectName.
var nameClues = []string{"pass", "pwd", "secret", "cred", "private", "key", "user", "token", "jaas", "license"}

var secretPatterns = []secretPattern{
	{
		// An assignment in JAAS, a URL query or JSON: password="SECRET" or "token": "SECRET".
		clues:        nameClues,
		expression:   text.LazyRegexp(`(?i)(?P<name>` + secretName + `)(?:\s*=|["']\s*[=:])\s*` + exactValue),
		isExact:      true,
		isAssignment: true,
	},
	{
		// The signature that makes a URL or a connection string a credential, as in a shared
		// access signature of Azure or a presigned URL of AWS: ?sv=2024&sig=SECRET.
		clues:      []string{"sig"},
		expression: text.LazyRegexp(`(?i)(?:\bsig|\\u0026sig|(?:access|amz-|goog-|[?&])signature)=` + exactValue),
		isExact:    true,
	},
	{
		// The password in a URL: https://user:SECRET@host.
		clues:      []string{"@"},
		expression: text.LazyRegexp(`(?i)` + urlScheme + `[^/\s:@]*:(?P<secret>[^/\s]+)@`),
		isExact:    true,
	},
	{
		// A token in place of the user name in a URL: https://a8d71k@host. It must contain a
		// digit and a letter, so that a name as in ssh://git@host or a node ID does not match.
		clues: []string{"@"},
		expression: text.LazyRegexp(`(?i)` + urlScheme +
			`(?P<secret>[^/\s:@]*(?:[0-9][^/\s:@]*[a-z]|[a-z][^/\s:@]*[0-9])[^/\s:@]*)@`),
		isExact: true,
	},
	{
		// The credentials in an HTTP Authorization header: Basic SECRET or Bearer SECRET. The
		// first alternative skips the words that follow in an English sentence.
		clues: []string{"basic", "bearer"},
		expression: text.LazyRegexp(`(?i)\b(?:basic|bearer)\s+` +
			`(?:(?:authentication|authorization|credentials)\b|(?P<secret>[\w+/=.~\-]{8,}))`),
		isExact: true,
	},
	{
		// A JSON Web Token: eyJhbGciOiJI.eyJzdWIiOiIx.SflKxw.
		clues:      []string{"eyj"},
		expression: text.LazyRegexp(`\b(?P<secret>eyJ[\w\-]{8,}\.[\w\-]{8,}(?:\.[\w\-]*)?)`),
		isExact:    true,
	},
	{
		// An AWS access key: AKIAABCDEFGHIJKLMNOP.
		clues:      []string{"akia", "asia"},
		expression: text.LazyRegexp(`\b(?P<secret>(?:AKIA|ASIA)[0-9A-Z]{16})\b`),
		isExact:    true,
	},
	{
		// A private key in PEM format, whose end may be missing.
		clues:      []string{"-----begin"},
		expression: text.LazyRegexp(`(?s)-----BEGIN [A-Z ]*PRIVATE KEY-----(?P<secret>.*?)(?:-----END |$)`),
		isExact:    true,
	},
	{
		// An assignment in any syntax, such as YAML or a shell trace: passphrase: SECRET.
		clues: nameClues,
		expression: text.LazyRegexp(`(?i)(?P<name>` + secretName + `|` + suspectName + `)` +
			`(?:` + afterHostOrListener + `|` + separator + generousValue + `)`),
		isAssignment: true,
	},
	{
		// An unquoted password anywhere in a line, which can have spaces: user=a;Password=A SECRET;x=1.
		// After "secret:", a sentence usually follows. A variable such as $PASSWORD is one word.
		clues: []string{"pass", "pwd", "secret"},
		expression: text.LazyRegexp(`(?i)(?:(?P<name>[\w.\-]*(?:password|passwd|pwd|[._-]pass))` + separator +
			`|(?P<name>[\w.\-]*secret)[ \t]*=[ \t]*)(?P<secret>[^\s"'\\$=:][^\s;,&]*)`),
		continues: true,
	},
	{
		// A line of a properties file, whose unquoted value can have spaces: #password=A SECRET.
		clues: []string{"pass"},
		expression: text.LazyRegexp(`(?im)^[ \t#!+\-]*(?P<name>[\w.\-]*pass(?:word|phrase))[ \t]*=[ \t]*` +
			`(?P<secret>[^\s"']` + continuedLines + `)`),
	},
	{
		// An unquoted passphrase, which usually has several words: passphrase: A SECRET.
		clues:      []string{"passphrase"},
		expression: text.LazyRegexp(`(?i)passphrase` + separator + `(?P<secret>[^\s"'\\][^\r\n]*)`),
	},
	{
		// A password with a slash in a URL, as Base64 produces: https://user:SEC/RET@host. Digits
		// before a delimiter are a port.
		clues: []string{"@"},
		expression: text.LazyRegexp(`(?i)` + urlScheme +
			`[^/\s:@\[]*:(?P<secret>[0-9]*[^0-9/\s,;@"'$][^\s,@]*)@`),
		isExact: true,
	},
	{
		// A password with an at sign in a URL, which may also have slashes: https://user:S@EC/RET@host.
		clues:      []string{"@"},
		expression: text.LazyRegexp(`(?i)` + urlScheme + `[^/\s:@\[]*:(?P<secret>[^\s,"@]*@[^\s,"]*)@`),
		isExact:    true,
	},
	{
		// The password in an address without a scheme: user:SECRET@host:9093.
		clues:      []string{"@"},
		expression: text.LazyRegexp(`(?:^|[\s,="'\[(])` + bareLogin + `:\d{1,5}\b`),
		isExact:    true,
	},
	{
		// The same without a port. Other text has that form too, so it must be a whole entry of a list.
		clues:      []string{"@"},
		expression: text.LazyRegexp(`(?m)(?:^|[,=] ?)` + bareLogin + `(?:,|[ \r]*$)`),
		isExact:    true,
	},
	{
		// The credentials of a curl command: curl -u user:SECRET.
		clues: []string{"curl"},
		expression: text.LazyRegexp(`\bcurl\b[^\n]*?\s(?:-[a-zA-Z]*u|--user)[ =]*` +
			`(?:'[^\s:']*:(?P<secret>[^'\n]*)|"[^\s:"]*:(?P<secret>[^"\n]*)|[^\s:]*:(?P<secret>[^\s/]\S*))`),
	},
	{
		// The whole value of a JAAS setting, because any option of a login module can be secret.
		// After a colon, a sentence about the setting may follow instead.
		clues: []string{"jaas"},
		expression: text.LazyRegexp(`(?i)jaas[._-]config\\*["']?[ \t]*(?:` +
			`=[ \t]*(?P<secret>` + continuedLines + `)` +
			`|:[ \t]*(?P<secret>\S+\s+(?:required|requisite|sufficient|optional)\b` + continuedLines + `))`),
	},
	{
		// The option of a command: --password SECRET or -storepass SECRET.
		clues: []string{"pass", "secret", "token"},
		expression: text.LazyRegexp(
			`(?i)(?:^|\s)--?[\w\-]*(?:password|passphrase|storepass|keypass|secret|token)[ \t]+(?:-|` +
				generousValue + `)`),
	},
	{
		// An Authorization header whose credentials are too short to be recognized alone.
		clues:      []string{"authorization"},
		expression: text.LazyRegexp(`(?i)authorization` + separator + `["']?(?:basic|bearer|token) +(?P<secret>\S+)`),
	},
	{
		// The token that an error of Kafka's JAAS parser quotes. After a misplaced quotation
		// mark, that token is often the password.
		clues: []string{"value not specified", "control flag"},
		expression: text.LazyRegexp(
			`(?:Value not specified for key|Invalid login module control flag) '(?:(?P<secret>.*)'|(?P<secret>.*))`),
	},
}

// A span is the range of bytes [start, end) in a text.
type span struct{ start, end int }

// find returns the secrets in content, whose lowercase form is lower.
func (p *secretPattern) find(content, lower string) []span {
	if p.isAssignment && !strings.ContainsAny(content, "=:") {
		return nil
	}
	if !slices.ContainsFunc(p.clues, func(clue string) bool { return strings.Contains(lower, clue) }) {
		return nil
	}

	var secrets []span
	for _, match := range p.expression().FindAllStringSubmatchIndex(content, -1) {
		groups := map[string]span{}
		for i, group := range p.expression().SubexpNames() {
			if start := match[2*i]; start >= 0 {
				groups[group] = span{start: start, end: match[2*i+1]}
			}
		}

		name := groups["name"]
		isKnown, isSecret := classifyConfig(content[name.start:name.end])
		isHarmlessSetting := isKnown && !isSecret // such as password.encoder.iterations

		// Kafka logs the type of a request as its API key: RequestHeader(apiKey=FETCH, ...).
		isRequestType := strings.HasSuffix(content[:name.end], "RequestHeader(apiKey")

		secret := groups["secret"]
		value := content[secret.start:secret.end]

		// PasswordAuthentication=no is a switch, but a password of several words can begin with "no".
		isSwitch := !p.continues && slices.Contains([]string{"yes", "no", "true", "false"}, value)

		if isHarmlessSetting || isRequestType || isSwitch || revealsNothing(value) {
			continue
		}
		if p.continues {
			secret.end += valueEnd().FindStringIndex(content[secret.end:])[0]
		}
		secrets = append(secrets, secret)
	}
	return secrets
}

// valueEnd matches what certainly follows an unquoted value: the next assignment, or the end of the line.
var valueEnd = text.LazyRegexp(`[;,& \t]+[\w.\-]+=|[ \t]*(?:[\r\n]|$)`)

// revealsNothing reports whether a value is empty, already redacted, or only refers to
// config providers.
func revealsNothing(value string) bool {
	rest := ProviderReference().ReplaceAllString(strings.ReplaceAll(value, Redacted, ""), "")
	isPlaceholder := rest != value && strings.Trim(rest, `"';,}`) == ""
	return value == "" || isPlaceholder
}

// FindSecrets returns the secrets inside a text, such as the passwords in a JAAS
// configuration, without their quotes.
func FindSecrets(content string) []string {
	var secrets []string
	lower := strings.ToLower(content)
	for i := range secretPatterns {
		if pattern := &secretPatterns[i]; pattern.isExact {
			for _, secret := range pattern.find(content, lower) {
				secrets = append(secrets, content[secret.start:secret.end])
			}
		}
	}
	return secrets
}

// HideSecrets replaces the secrets in free text, such as an error message or a log, with
// [Redacted]. It hides all that [FindSecrets] finds, and also what is only likely to be a
// secret. Call it before shortening a text, because a part of a secret may not be recognized.
func HideSecrets(content string) string {
	var secrets []span
	lower := strings.ToLower(content)
	for i := range secretPatterns {
		secrets = append(secrets, secretPatterns[i].find(content, lower)...)
	}
	if len(secrets) == 0 {
		return content
	}

	// Secrets that overlap are replaced together.
	slices.SortFunc(secrets, func(a, b span) int { return cmp.Compare(a.start, b.start) })
	var hidden strings.Builder
	handled := 0
	for i, secret := range secrets {
		if i == 0 || secret.start > handled {
			hidden.WriteString(content[handled:secret.start])
			hidden.WriteString(Redacted)
		}
		handled = max(handled, secret.end)
	}
	return hidden.String() + content[handled:]
}

// ContainsSecret reports whether [HideSecrets] hides any part of a text.
func ContainsSecret(content string) bool { return HideSecrets(content) != content }

// HideValue returns the value of a setting as it may be printed. It hides the whole value if the
// name is [Sensitive], and otherwise the secrets in the value, such as the password in a URL or
// a joined line.
//
// For other text, use [HideSecrets]. For lines that are misplaced, see [HideJoinedSecrets] and
// [SecretFragments].
func HideValue(name, value string) string {
	if Sensitive(name) {
		return Redacted
	}
	kept, _ := CutJoinedSecret(name, value)
	return HideSecrets(kept)
}

// SensitiveValue reports whether [HideValue] hides any part of a value.
func SensitiveValue(name, value string) bool {
	return Sensitive(name) || HideValue(name, value) != value
}
