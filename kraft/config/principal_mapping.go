// This file evaluates ssl.principal.mapping.rules. Source: SslPrincipalMapper.

package config

import (
	"regexp"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/internal/text"
)

var (
	// mappingRuleParts captures the pattern, the replacement and the case of a rule.
	mappingRuleParts = text.LazyRegexp(`^RULE:((?:\\.|[^\\/])*)/((?:\\.|[^\\/])*)/([LU]?)$`)

	// dialectSyntax matches what both Java and Go accept in a pattern, but with different meanings.
	dialectSyntax = text.LazyRegexp(`&&|\[[^\]]*\[|\\[v0-9]|\(\?[a-zA-Z-]*U`)

	// replacementToken matches an escaped character or a reference to a group.
	replacementToken = text.LazyRegexp(`\\.|\$\d*`)
)

// MapSubject returns the name that the rules of ssl.principal.mapping.rules give to the subject of a
// certificate, such as "CN=kafka1,O=Example". The name is empty if no rule matches, in which case Kafka
// rejects the client. isKnown is false if the result depends on a feature of Java's regular
// expressions that Go lacks, or if the rules are invalid.
func MapSubject(rules, subject string) (name string, isKnown bool) {
	for _, match := range mappingRulePattern().FindAllStringSubmatch(rules, -1) {
		rule := match[1]
		if rule == "" {
			continue
		}
		if rule == "DEFAULT" {
			return subject, true
		}

		parts := mappingRuleParts().FindStringSubmatch(rule)
		if parts == nil || dialectSyntax().MatchString(parts[1]) {
			return "", false
		}
		whole, err := regexp.Compile(`^(?:` + parts[1] + `)$`)
		if err != nil {
			return "", false
		}
		if whole.MatchString(subject) {
			return applyMappingRule(parts[1], parts[2], parts[3], subject)
		}
	}
	return "", true
}

// applyMappingRule returns the result of a rule whose pattern matches the whole subject.
func applyMappingRule(pattern, replacement, letterCase, subject string) (name string, isKnown bool) {
	// Kafka replaces every match. That is one match unless the pattern prefers a part of the subject,
	// or also matches the empty text at its end.
	search, err := regexp.Compile(pattern)
	if err != nil {
		return "", false
	}
	groups := search.FindStringSubmatch(subject)
	isAnchored := strings.HasPrefix(pattern, "^") && !strings.Contains(pattern, "|")
	if groups == nil || groups[0] != subject || search.MatchString("") && !isAnchored {
		return "", false
	}

	isKnown = true
	name = replacementToken().ReplaceAllStringFunc(replacement, func(token string) string {
		if token[0] == '\\' {
			return token[1:]
		}
		index, err := strconv.Atoi(token[1:])
		if err != nil || index >= len(groups) || strings.HasPrefix(token, "$0") && token != "$0" {
			isKnown = false
			return ""
		}
		return groups[index]
	})

	switch letterCase {
	case "L":
		name = strings.ToLower(name)
	case "U":
		name = strings.ToUpper(name)
	}
	if !isKnown || name == "" {
		return "", false
	}
	return name, true
}
