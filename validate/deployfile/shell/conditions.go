package shell

// This file interprets the test command, [[ ... ]] and patterns. A condition that depends on
// an unknown value has the status eitherStatus.

import (
	"regexp"
	"strconv"
	"strings"

	"mvdan.cc/sh/v3/expand"
	"mvdan.cc/sh/v3/pattern"
	"mvdan.cc/sh/v3/syntax"
)

// testExpression interprets the expression in [[ ... ]].
func (in *interpreter) testExpression(expression syntax.TestExpr) status {
	switch test := expression.(type) {
	case *syntax.ParenTest:
		return in.testExpression(test.X)
	case *syntax.UnaryTest:
		if test.Op == syntax.TsNot {
			return in.testExpression(test.X).negate()
		}
		if word, ok := test.X.(*syntax.Word); ok {
			return in.test([]string{test.Op.String(), in.literal(word)})
		}
	case *syntax.BinaryTest:
		return in.binaryTest(test)
	}
	return eitherStatus
}

// binaryTest interprets &&, || and the comparisons in [[ ... ]].
func (in *interpreter) binaryTest(test *syntax.BinaryTest) status {
	second := func() status { return in.testExpression(test.Y) }
	if test.Op == syntax.AndTest {
		return in.branch(in.testExpression(test.X), second, fail)
	}
	if test.Op == syntax.OrTest {
		return in.branch(in.testExpression(test.X), succeed, second)
	}

	left, leftIsWord := test.X.(*syntax.Word)
	right, rightIsWord := test.Y.(*syntax.Word)
	if !leftIsWord || !rightIsWord {
		return eitherStatus
	}
	switch operator := test.Op.String(); operator {
	case "=", "==":
		return in.match(in.literal(left), right)
	case "=~":
		in.assign("BASH_REMATCH", Computed) // regular expressions are not evaluated
		return eitherStatus
	case "!=":
		return in.match(in.literal(left), right).negate()
	default:
		return evaluateTest([]string{in.literal(left), operator, in.literal(right)})
	}
}

// match succeeds if value matches the glob pattern in word.
func (in *interpreter) match(value string, word *syntax.Word) status {
	glob := in.expandWord(word, expand.Pattern)
	if glob == "*" {
		return success // even an unknown value matches
	}
	if !IsKnown(value) || !IsKnown(glob) {
		return eitherStatus
	}
	if !in.spend(len(glob) * (len(value) + workPerStep)) {
		return eitherStatus
	}

	expression, err := pattern.Regexp(glob, pattern.EntireString)
	if err != nil {
		return eitherStatus
	}
	matches, err := regexp.MatchString(expression, value)
	if err != nil {
		return eitherStatus
	}
	return statusOf(matches)
}

// The number of arguments in the expressions of the test command.
const (
	unaryTestArgs  = 2 // OPERATOR OPERAND
	binaryTestArgs = 3 // LEFT OPERATOR RIGHT
)

// test interprets the test command. It decides the unary tests that need the container's
// files or have a partly unknown operand, and leaves all others to evaluateTest.
func (in *interpreter) test(args []string) status {
	isNegatedUnary := len(args) == 1+unaryTestArgs && args[0] == "!"
	if isNegatedUnary {
		return in.test(args[1:]).negate()
	}
	if len(args) != unaryTestArgs {
		return evaluateTest(args)
	}

	operator := args[0]
	operand := args[1]
	switch operator {
	case "-e", "-f", "-s":
		// A file with known content exists. Any other file may exist in the image.
		if content := in.read(operand); content != "" && IsKnown(content) {
			return success
		}
	case "-z", "-n":
		// A text with a known part is not empty.
		if strings.TrimFunc(operand, isPlaceholder) != "" {
			return statusOf(operator == "-n")
		}
	}
	return evaluateTest(args)
}

// evaluateTest interprets the string and number comparisons of the test command. The
// status is unknown unless all arguments are known.
func evaluateTest(args []string) status {
	if len(args) < unaryTestArgs || !IsKnown(strings.Join(args, "")) {
		return eitherStatus
	}

	switch {
	case args[0] == "!" && len(args) <= 1+binaryTestArgs:
		return evaluateTest(args[1:]).negate()
	case args[0] == "-z" && len(args) == unaryTestArgs:
		return statusOf(args[1] == "")
	case args[0] == "-n" && len(args) == unaryTestArgs:
		return statusOf(args[1] != "")
	case len(args) == binaryTestArgs:
		return compare(args[0], args[1], args[2])
	}
	return eitherStatus
}

// compare evaluates a binary operator of the test command.
func compare(left, operator, right string) status {
	switch operator {
	case "=", "==":
		return statusOf(left == right)
	case "!=":
		return statusOf(left != right)
	}

	a, leftErr := strconv.Atoi(left)
	b, rightErr := strconv.Atoi(right)
	if leftErr != nil || rightErr != nil {
		return eitherStatus
	}
	switch operator {
	case "-eq":
		return statusOf(a == b)
	case "-ne":
		return statusOf(a != b)
	case "-lt":
		return statusOf(a < b)
	case "-le":
		return statusOf(a <= b)
	case "-gt":
		return statusOf(a > b)
	case "-ge":
		return statusOf(a >= b)
	}
	return eitherStatus
}
