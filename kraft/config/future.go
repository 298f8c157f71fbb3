package config

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/internal/text"
)

// choiceName matches the names that Kafka gives to the choices of a setting. Quotes, spaces and
// comments are mistakes in every version.
var choiceName = text.LazyRegexp(`^[A-Za-z][\w-]*$`)

// tolerateNewChoice reports whether a future Kafka version may have added value to the choices
// of key. If so, it adds the key to [Verdict.Uncertain].
func (c *checker) tolerateNewChoice(key, value, hint string) bool {
	// Without its roles and its protocol, a node can be neither formatted nor checked.
	isEssential := key == RolesKey || key == InterBrokerProtocolKey
	if !c.Release.IsFuture() || isEssential || !choiceName().MatchString(value) {
		return false
	}
	if slices.ContainsFunc(c.uncertain, func(p *Problem) bool { return p.Key == key }) {
		return true
	}

	// The value is not quoted, because it may come from a config provider.
	headline := fmt.Sprintf("%s has a value that Kafka %s does not support", key, c.Release.Known())
	problem := &Problem{Key: key, Message: headline, Headline: headline, Single: true, Hint: hint}
	if !c.FromVariables {
		problem.Pos = c.valuePos(key)
	}
	c.uncertain = append(c.uncertain, problem)
	return true
}
