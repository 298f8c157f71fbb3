package shell

// This file interprets the arithmetic commands of Bash.

import (
	"strconv"

	"mvdan.cc/sh/v3/expand"
	"mvdan.cc/sh/v3/syntax"
)

// arithmetic interprets ((EXPRESSION)), which succeeds if the result is not 0.
func (in *interpreter) arithmetic(expression syntax.ArithmExpr) status {
	if expression == nil {
		return eitherStatus
	}
	if !in.spend(workPerStep + sourceLength(expression)) {
		return eitherStatus
	}

	// Package expand reads the target of an assignment, which must not make the result unknown.
	target, operand := splitAssignment(expression)
	e := in.newExpansion()
	value, err := expand.Arithm(e.config(), operand)
	if err != nil {
		e.placeholder = Computed
		in.forgetVariablesIn(operand)
	}

	if target != "" {
		in.assign(target, e.placeholderOr(strconv.Itoa(value)))
	}
	if e.placeholder != "" {
		return eitherStatus
	}
	return statusOf(value != 0)
}

// splitAssignment returns the two sides of NAME=EXPRESSION. For any other expression,
// target is empty and operand is the whole expression.
func splitAssignment(expression syntax.ArithmExpr) (target string, operand syntax.ArithmExpr) {
	binary, ok := expression.(*syntax.BinaryArithm)
	if !ok || binary.Op != syntax.Assgn {
		return "", expression
	}
	word, ok := binary.X.(*syntax.Word)
	if !ok || word.Lit() == "" {
		return "", expression
	}
	return word.Lit(), binary.Y
}

// letClause interprets "let EXPRESSION...".
func (in *interpreter) letClause(clause *syntax.LetClause) status {
	for _, expression := range clause.Exprs {
		// The parser leaves a quoted expression as a word, so it must be parsed again.
		if word, isQuoted := expression.(*syntax.Word); isQuoted {
			in.script("((" + in.literal(word) + "))")
		} else {
			in.arithmetic(expression)
		}
	}
	return eitherStatus
}
