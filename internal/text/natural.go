package text

import "strings"

// CompareNatural is a comparison function that sorts numbers first, by value, and then other
// names lexically.
func CompareNatural(a, b string) int {
	aIsNumber := isNumber(a)
	bIsNumber := isNumber(b)
	switch {
	case aIsNumber && bIsNumber && len(a) != len(b):
		// Without leading zeros, the longer number is the larger one.
		return len(a) - len(b)
	case aIsNumber && !bIsNumber:
		return -1
	case bIsNumber && !aIsNumber:
		return 1
	}
	return strings.Compare(a, b)
}

// isNumber reports whether s is a decimal number without a sign or leading zeros.
func isNumber(s string) bool {
	// Most names start with a letter, and are rejected without a scan.
	if s == "" || s[0] > '9' {
		return false
	}
	hasLeadingZero := s[0] == '0' && s != "0"
	return !hasLeadingZero && strings.Trim(s, "0123456789") == ""
}
