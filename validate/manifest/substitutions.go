package manifest

import "strings"

// substitutions collects the values to insert into a string, some of which may be unknown.
//
// Insertion has two steps. First, each reference to a variable is replaced by the marker
// that add returns. Then apply replaces the markers with the values. This way, a value is
// never mistaken for another reference, and an unknown value matters only if its marker is
// still in the finished string.
type substitutions []setting

// substitutionMarker returns the character that stands for the value with the given index.
func substitutionMarker(index int) string {
	const privateUseArea = 0x100000 // a range of Unicode that real files do not use
	return string(rune(privateUseArea + index))
}

// add records a variable and returns its marker.
func (s *substitutions) add(variable setting) string {
	index := len(*s)
	*s = append(*s, variable)
	return substitutionMarker(index)
}

// apply replaces the markers in marked with their values. If a value is unknown, so is the
// whole result, and whyUnknown is the reason for the first such value.
//
// The exception is an unknown host of a listener or voter. It is replaced by a made-up
// name, so that the rest of the address can be checked.
func (s substitutions) apply(marked string) (value, whyUnknown string) {
	value = marked
	for i, variable := range s {
		before, after, found := strings.Cut(value, substitutionMarker(i))
		if !found {
			continue
		}

		switch {
		case variable.whyUnknown == "":
			value = before + variable.value + after
		case surroundsHost(before, after):
			value = before + madeUpHost(variable) + after
		default:
			value = before + after
			if whyUnknown == "" {
				whyUnknown = variable.whyUnknown
			}
		}
	}
	return value, whyUnknown
}

// surroundsHost reports whether the text between before and after is the HOST in a listener
// (NAME://HOST:PORT) or in a voter (ID@HOST:PORT).
func surroundsHost(before, after string) bool {
	startsAddress := strings.HasSuffix(before, "://") || strings.HasSuffix(before, "@")
	return startsAddress && strings.HasPrefix(after, ":")
}

// madeUpHost returns a host name for an unknown variable, such as pod-ip for POD_IP. The
// known part of the value is appended, which keeps the hosts of different pods distinct.
func madeUpHost(variable setting) string {
	return strings.ToLower(strings.ReplaceAll(variable.name, "_", "-")) + variable.value
}
