package rules

import (
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/validate/model"
)

// exactEntry matches an entry that equals want.
func exactEntry(want string) func(string) bool {
	return func(entry string) bool { return entry == want }
}

// listenerEntry matches NAME://host:port in a list of listeners, and NAME:PROTOCOL in the
// protocol map.
func listenerEntry(listener string) func(string) bool {
	return func(entry string) bool {
		name, _, _ := strings.Cut(entry, ":")
		return strings.EqualFold(name, listener)
	}
}

// portEntry matches an entry that ends in the given port.
func portEntry(port int) func(string) bool {
	return func(entry string) bool { return strings.HasSuffix(entry, ":"+strconv.Itoa(port)) }
}

// addressEntry matches a bootstrap server or a voter by its host:port.
func addressEntry(address string) func(string) bool {
	return func(entry string) bool {
		if _, withoutID, isVoter := strings.Cut(entry, "@"); isVoter {
			entry = withoutID
		}
		parsed, ok := model.ParseHostPort(entry)
		return ok && parsed.String() == address
	}
}

// voterEntry matches the id@host:port entry of a voter.
func voterEntry(voter config.Voter) func(string) bool {
	prefix := strconv.Itoa(int(voter.ID)) + "@"
	hasAddress := addressEntry(voter.HostPort.String())
	return func(entry string) bool { return strings.HasPrefix(entry, prefix) && hasAddress(entry) }
}
