package shell

// This file interprets loops, and the arithmetic, arrays and regular expressions of Bash.

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"mvdan.cc/sh/v3/expand"
	"mvdan.cc/sh/v3/syntax"
)

// maxIterations limits how often a loop is followed before its results become unknown.
const maxIterations = 128

// loop interprets a loop one iteration at a time while its condition is known. It reports
// whether it reached the end of the loop.
func (in *interpreter) loop(clause syntax.Node, condition func() status, body func()) bool {
	if in.calls(clause, "break", "continue", "return") {
		return false
	}
	starts := len(in.starts)
	for range maxIterations {
		if result := condition(); result != success {
			return result == failure
		}
		body()
		if in.ended || len(in.starts) > starts {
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
	if !in.loop(clause, condition, func() { in.statements(clause.Do) }) {
		in.repeat(slices.Concat(clause.Cond, clause.Do))
	}
	return eitherStatus
}

// countingLoop interprets "for ((INIT; CONDITION; POST))".
func (in *interpreter) countingLoop(clause *syntax.ForClause, header *syntax.CStyleLoop) status {
	in.arithmetic(header.Init)
	body := func() {
		in.statements(clause.Do)
		in.arithmetic(header.Post)
	}
	if !in.loop(clause, func() status { return in.arithmetic(header.Cond) }, body) {
		if header.Post != nil {
			in.forgetVariablesIn(header.Post)
		}
		in.repeat(clause.Do)
	}
	return eitherStatus
}

// arithmetic interprets ((EXPRESSION)), which succeeds if the result is not 0.
func (in *interpreter) arithmetic(expression syntax.ArithmExpr) status {
	if expression == nil || !in.spend(workPerStep+int(expression.End().Offset()-expression.Pos().Offset())) {
		return eitherStatus
	}

	// Package expand reads the target of an assignment, which must not make the result unknown.
	target := ""
	if binary, ok := expression.(*syntax.BinaryArithm); ok && binary.Op == syntax.Assgn {
		if word, ok := binary.X.(*syntax.Word); ok && word.Lit() != "" {
			target = word.Lit()
			expression = binary.Y
		}
	}

	e := in.newExpansion()
	value, err := expand.Arithm(e.config(), expression)
	if err != nil {
		e.unknown = Computed
		in.forgetVariablesIn(expression)
	}
	if target != "" {
		in.assign(target, cmp.Or(e.unknown, strconv.Itoa(value)))
	}
	if e.unknown != "" {
		return eitherStatus
	}
	return statusOf(value != 0)
}

// elementEnd follows each element in the value of an array.
const elementEnd = "\x00"

// elements returns the elements of an array variable.
func (v variable) elements() []string {
	elements := strings.Split(v.value, elementEnd)
	return elements[:len(elements)-1]
}

func (s *state) assignArray(name string, elements []string) {
	value := strings.Join(append(slices.Clip(elements), ""), elementEnd)
	if len(value) > maxValue {
		s.assign(name, Computed)
		return
	}
	s.variables[name] = variable{value: value, set: true, isArray: true}
}

// arrayAssignment interprets NAME=(WORDS) and NAME+=(WORDS).
func (in *interpreter) arrayAssignment(assignment *syntax.Assign) {
	name := assignment.Name.Value
	var elements []string
	isKnown := true
	if old := in.variables[name]; assignment.Append && old.set {
		isKnown = old.isArray && in.spend(len(old.value))
		elements = old.elements()
	}
	for _, element := range assignment.Array.Elems {
		if element.Index != nil || element.Value == nil {
			isKnown = false
			break
		}
		elements = append(elements, in.fields([]*syntax.Word{element.Value})...)
	}
	if isKnown {
		in.assignArray(name, elements)
	} else {
		in.assign(name, Computed)
	}
}

// matchRegexp interprets [[ VALUE =~ PATTERN ]], which sets BASH_REMATCH.
func (in *interpreter) matchRegexp(value string, word *syntax.Word) status {
	const groups = "BASH_REMATCH"
	in.assign(groups, Computed)

	expression := ""
	for _, part := range word.Parts {
		switch part := part.(type) {
		case *syntax.Lit:
			expression += part.Value
		case *syntax.ParamExp:
			expression += in.literal(&syntax.Word{Parts: []syntax.WordPart{part}})
		default:
			return eitherStatus
		}
		if len(expression) > maxPattern {
			return eitherStatus
		}
	}
	pattern := in.compile(expression, true)
	if pattern == nil || !IsKnown(value) || !in.spend(len(value)*len(expression)) {
		return eitherStatus
	}
	match := pattern.FindStringSubmatch(value)
	in.assignArray(groups, match)
	return statusOf(match != nil)
}
