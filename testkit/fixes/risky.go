package fixes

import (
	"regexp"
	"strings"
)

const (
	// clauseStart matches the place of an imperative verb. It excludes "Do not delete" and "Kafka
	// will delete", which warn and do not advise.
	clauseStart = `(?:^|[.:;] |, (?:and |or |then )?|\b(?:then|first|so|otherwise) )`

	// storedData matches the names of the things in which Kafka keeps records or identity.
	storedData = `(?:(?:sub)?director(?:y|ies)|disks?|volumes?|segments?|snapshots?|replicas?|metadata logs?|` +
		`meta\.properties|quorum-state|[a-z.-]*checkpoint|index files|the (?:corrupt )?files?)\b`
)

// riskyAdvice matches the common ways to word advice that can lose data. It is a safety net
// for a forgotten mark, and cannot recognize every such sentence.
var riskyAdvice = regexp.MustCompile(`(?i)` + strings.Join([]string{
	clauseStart + `(?:delete|rename|move|wipe|empty|overwrite) (?:[\w%'.-]+ ){0,3}` + storedData,
	clauseStart + `(?:re)?format (?:it|them|the|an?|every|each)\b`,
	clauseStart + `unregister\b`,
	`\b(?:is|are) safe to (?:start|delete|lose)\b`,
	`\bno (?:topic |metadata )?records (?:are|were|will be) lost\b`,
}, "|"))

// riskyCommand matches a command line that changes stored data or the voters.
var riskyCommand = regexp.MustCompile(`(?m)(?:^|&& |; do |-exec )\s*(?:sudo )?(?:` + strings.Join([]string{
	`(?:rm|mv) `,
	`kraftctl (?:quorum (?:add-controller|remove-controller|make-dynamic)|recover (?:apply|continue))\b`,
	`kafka-transactions\.sh .* abort\b`,
	`kafka-cluster\.sh unregister`,
	`kafka-leader-election\.sh .*(?i:unclean)`,
	`kubectl .*delete (?:pvc|persistentvolumeclaim)`,
}, "|") + `).*`)

// FindRiskyAdvice returns the first phrase of a fix's text that recommends a risky procedure, or ""
// if it recognizes none. See package risky.
func FindRiskyAdvice(sentence string) string {
	return riskyAdvice.FindString(sentence)
}

// FindRiskyCommand returns the first command of a script that belongs to a risky procedure, or "" if
// it recognizes none.
func FindRiskyCommand(script string) string {
	return strings.TrimSpace(riskyCommand.FindString(script))
}
