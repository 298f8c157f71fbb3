package shell

// This file interprets loops. A for loop over known items is unrolled. The values that any
// other loop changes become unknown.

import (
	"slices"
	"strings"

	"mvdan.cc/sh/v3/syntax"
)

// whileClause interprets a while or until loop.
func (in *interpreter) whileClause(clause *syntax.WhileClause) status {
	return in.repeat(slices.Concat(clause.Cond, clause.Do))
}

// forClause unrolls a for loop if its items are known, and treats it as repeating an
// unknown number of times otherwise.
func (in *interpreter) forClause(clause *syntax.ForClause) status {
	loop, ok := clause.Loop.(*syntax.WordIter)
	if !ok {
		in.forgetVariablesIn(clause.Loop)
		return in.repeat(clause.Do)
	}

	items := in.params // without "in", the loop runs over the positional parameters
	if loop.InPos.IsValid() {
		items = in.fields(loop.Items)
	}
	itemText := strings.Join(items, " ")
	hasGlob := strings.ContainsAny(itemText, "*?[")
	if !IsKnown(itemText) || hasGlob || in.containsCall(clause, "break", "continue") {
		in.assign(loop.Name.Value, Computed)
		return in.repeat(clause.Do)
	}
	for _, item := range items {
		in.assign(loop.Name.Value, item)
		in.statements(clause.Do)
	}
	return eitherStatus
}

// repeat interprets a loop body that runs an unknown number of times. The second pass finds
// the values that depend on the previous iteration.
func (in *interpreter) repeat(body []*syntax.Stmt) status {
	startsBefore := len(in.starts)
	in.maybe(body)

	// If the body starts the target program, a second pass would record that start again.
	if len(in.starts) == startsBefore {
		in.maybe(body)
	}
	return eitherStatus
}
