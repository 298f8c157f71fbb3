package shell

// This file emulates the expr command.

import (
	"strconv"
	"strings"
)

// expr returns the output of "expr LEFT OPERATOR RIGHT" for the operators +, -, * and ":".
// It returns false for any other arguments.
func (in *interpreter) expr(args []string) (output string, ok bool) {
	if len(args) != 3 {
		return "", false
	}
	left := args[0]
	operator := args[1]
	right := args[2]
	if operator == ":" {
		return in.exprMatch(left, right)
	}

	a, leftErr := strconv.ParseInt(left, 10, 32)
	b, rightErr := strconv.ParseInt(right, 10, 32)
	if leftErr != nil || rightErr != nil {
		return "", false
	}

	var result int64
	switch operator {
	case "+":
		result = a + b
	case "-":
		result = a - b
	case "*":
		result = a * b
	default:
		return "", false
	}
	return strconv.FormatInt(result, 10) + "\n", true
}

// exprMatch returns the output of "expr SUBJECT : EXPRESSION", which is the first group of
// a match at the start of subject. An expression without a group is not supported.
func (in *interpreter) exprMatch(subject, expression string) (output string, ok bool) {
	pattern := in.compile("^"+strings.TrimPrefix(expression, "^"), basicRegexp)
	if pattern == nil || pattern.NumSubexp() == 0 {
		return "", false
	}
	matches := in.find(pattern, subject, 1)
	if len(matches) == 0 {
		return "\n", true
	}
	return string(pattern.ExpandString(nil, "${1}", subject, matches[0])) + "\n", true
}
