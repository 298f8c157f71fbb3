package validate

import (
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/kraftctl/kraftctl/kraft/config"
)

// pointAt narrows the place of a finding from a comma-separated value to the last entry
// that matches. The place is unchanged if no entry matches, for example because the value
// comes from a reference.
func (f *draft) pointAt(matches func(entry string) bool) *draft {
	property, ok := f.node.props.Lookup(f.Key)
	if !ok || property.KeyPos.IsZero() {
		return f // the key is not written in the file
	}
	if !strings.Contains(property.Value, ",") {
		return f // the value has only one entry
	}

	entry, start, found := lastEntry(property.Value, matches)
	if !found {
		return f
	}

	if f.node.src.isGenerated() {
		f.pointInExcerpt(entry)
		return f
	}

	position := property.PositionAt(start)
	place := f.node.placeAt(position.Line, position.Column)
	place.Length = utf8.RuneCountInString(entry)
	if place.Line == f.Line {
		f.Place = place
		return f
	}

	// The finding stays on the line of its key when the entry is on a continuation line.
	f.Column = property.KeyPos.Column
	f.addRelated(place, "the affected entry is on this continuation line")
	return f
}

// pointInExcerpt narrows the place of a finding to the last occurrence of entry in its
// excerpt. It is used for manifests, because a position in the generated properties does not
// correspond to a column of the YAML line.
func (f *draft) pointInExcerpt(entry string) {
	if i := strings.LastIndex(f.Excerpt, entry); i >= 0 {
		f.Column = utf8.RuneCountInString(f.Excerpt[:i]) + 1
		f.Length = utf8.RuneCountInString(entry)
	}
}

// lastEntry returns the last non-empty entry of a comma-separated list that matches, and its
// byte offset in the list.
func lastEntry(list string, matches func(entry string) bool) (last string, start int, found bool) {
	offset := 0
	for part := range strings.SplitSeq(list, ",") {
		if entry := strings.TrimSpace(part); entry != "" && matches(entry) {
			last = entry
			start = offset + strings.Index(part, entry)
			found = true
		}
		offset += len(part) + len(",")
	}
	return last, start, found
}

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
		parsed, ok := parseHostPort(entry)
		return ok && parsed.String() == address
	}
}

// voterEntry matches the id@host:port entry of a voter.
func voterEntry(voter config.Voter) func(string) bool {
	prefix := strconv.Itoa(int(voter.ID)) + "@"
	hasAddress := addressEntry(voter.HostPort.String())
	return func(entry string) bool { return strings.HasPrefix(entry, prefix) && hasAddress(entry) }
}
