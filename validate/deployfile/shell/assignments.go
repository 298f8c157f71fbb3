package shell

// This file interprets the assignment and declaration of variables, including arrays.

import (
	"strings"

	"mvdan.cc/sh/v3/expand"
	"mvdan.cc/sh/v3/syntax"
)

// assignments interprets assignments without a command. An unknown value may come from a
// command substitution, whose status is unknown too.
func (in *interpreter) assignments(list []*syntax.Assign) status {
	result := success
	for _, assignment := range list {
		in.assignment(assignment)
		if !IsKnown(in.variables[assignment.Name.Value].value) {
			result = eitherStatus
		}
	}
	return result
}

// assignment interprets NAME=VALUE and NAME+=VALUE. Assigning to one element of an array
// is not supported and makes the whole variable unknown.
func (in *interpreter) assignment(assignment *syntax.Assign) {
	if assignment.Array != nil {
		in.arrayAssignment(assignment)
		return
	}
	name := assignment.Name.Value
	value := in.expandWord(assignment.Value, expand.AssignValue)
	switch {
	case assignment.Index != nil || in.variables[name].isArray:
		value = Computed
	case assignment.Append:
		value = in.variables[name].value + value
	}
	in.assign(name, value)
}

// declaration holds the options of a command such as declare.
type declaration struct {
	isLocal bool
	exports bool
	// hasUnsupportedOption is true after an option such as -i, which can change the values.
	hasUnsupportedOption bool
}

// declare interprets export, local, readonly and declare.
func (in *interpreter) declare(clause *syntax.DeclClause) status {
	options := declaration{
		isLocal: clause.Variant.Value == "local",
		exports: clause.Variant.Value == "export",
	}
	for _, arg := range clause.Args {
		if arg.Name != nil {
			in.declareVariable(arg, options)
			continue
		}

		// Any other argument expands to options or assignments.
		for _, field := range in.fields([]*syntax.Word{arg.Value}) {
			switch {
			case field == "-x":
				options.exports = true
			case field == "-r" || field == "-a":
				// These options do not change the values.
			case strings.HasPrefix(field, "-"):
				options.hasUnsupportedOption = true
			case options.exports:
				in.exportField(field)
			default:
				in.assignField(field)
			}
		}
	}
	return success
}

// declareVariable interprets one NAME or NAME=VALUE of a command such as declare.
func (in *interpreter) declareVariable(arg *syntax.Assign, options declaration) {
	name := arg.Name.Value
	isInFunction := in.shadowed != nil
	if options.isLocal && isInFunction {
		if _, isSaved := in.shadowed[name]; !isSaved {
			in.shadowed[name] = in.variables[name]
		}
	}

	if !arg.Naked {
		in.assignment(arg)
	}
	if options.hasUnsupportedOption {
		in.assign(name, Computed)
	}
	if options.exports {
		// The variable is created even if it is unset, so that a later assignment is exported.
		v := in.variables[name]
		v.export = exported
		in.variables[name] = v
	}
}

// assignField interprets an expanded NAME or NAME=VALUE, as in declare "NAME=$VALUE".
// If the name is unknown, any variable may have been set.
func (in *interpreter) assignField(field string) {
	name, value, hasValue := strings.Cut(field, "=")
	if !IsKnown(name) {
		in.hasMoreEnv = true
		in.effects = append(in.effects, []string{SetsUnknownVariables})
		return
	}
	if hasValue {
		in.assign(name, value)
	}
}

// exportField is like assignField, but also exports the variable.
func (in *interpreter) exportField(field string) {
	in.assignField(field)
	if name, _, _ := strings.Cut(field, "="); IsKnown(name) {
		in.export(name)
	}
}

// elementEnd follows each element in the value of an array.
const elementEnd = "\x00"

// elements returns the elements of an array variable.
func (v variable) elements() []string {
	elements := strings.Split(v.value, elementEnd)
	return elements[:len(elements)-1]
}

// assignArray sets an array variable. An array that is too large becomes unknown.
func (s *state) assignArray(name string, elements []string) {
	value := strings.Join(elements, elementEnd)
	if len(elements) > 0 {
		value += elementEnd
	}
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
		// Elements of the form [INDEX]=VALUE are not supported.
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
