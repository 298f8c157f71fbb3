package shell

// This file interprets loops. A loop is unrolled if its iterations are known. Otherwise,
// the values that it changes become unknown.

import (
	"slices"
	"strings"

	"mvdan.cc/sh/v3/syntax"
)

// maxIterations limits how often a loop is followed before its results become unknown.
const maxIterations = 128

// unroll interprets a loop one iteration at a time while its condition is known. It reports
// whether it reached the end of the loop. If not, the caller must account for an unknown
// number of further iterations.
func (in *interpreter) unroll(clause syntax.Node, condition func() status, body func()) bool {
	// Jumps are not followed, so the iterations of a loop with a jump are unknown.
	if in.containsCall(clause, "break", "continue", "return") {
		return false
	}
	startsBefore := len(in.starts)
	for range maxIterations {
		if result := condition(); result != success {
			return result == failure
		}
		body()

		startedTarget := len(in.starts) > startsBefore
		if in.ended || startedTarget {
			return true
		}
	}
	return false
}

// whileClause interprets a while or until loop.
func (in *interpreter) whileClause(clause *syntax.WhileClause) status {
	condition := func() status {
		result := in.statements(clause.Cond)
		if clause.Until {
			return result.negate()
		}
		return result
	}
	body := func() { in.statements(clause.Do) }

	finished := in.unroll(clause, condition, body)
	if !finished {
		in.repeat(slices.Concat(clause.Cond, clause.Do))
	}
	return eitherStatus
}

// countingLoop interprets "for ((INIT; CONDITION; POST))".
func (in *interpreter) countingLoop(clause *syntax.ForClause, header *syntax.CStyleLoop) status {
	in.arithmetic(header.Init)
	condition := func() status { return in.arithmetic(header.Cond) }
	body := func() {
		in.statements(clause.Do)
		in.arithmetic(header.Post)
	}

	finished := in.unroll(clause, condition, body)
	if !finished {
		if header.Post != nil {
			in.forgetVariablesIn(header.Post)
		}
		in.repeat(clause.Do)
	}
	return eitherStatus
}

// forClause unrolls a for loop if its items are known, and treats it as repeating an
// unknown number of times otherwise.
func (in *interpreter) forClause(clause *syntax.ForClause) status {
	if header, ok := clause.Loop.(*syntax.CStyleLoop); ok {
		return in.countingLoop(clause, header)
	}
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
