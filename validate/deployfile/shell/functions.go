package shell

// This file interprets simple commands and the calls of shell functions. Both can have
// variables that last only until the command returns.

import (
	"maps"
	"slices"

	"mvdan.cc/sh/v3/syntax"
)

// containsCall reports whether node contains a call of one of the named commands.
func (in *interpreter) containsCall(node syntax.Node, names ...string) bool {
	found := false
	syntax.Walk(node, func(child syntax.Node) bool {
		if call, ok := child.(*syntax.CallExpr); ok && len(call.Args) > 0 {
			found = found || slices.Contains(names, call.Args[0].Lit())
		}
		return in.spend(1)
	})
	return found
}

// callFunction interprets a function body, and then restores the caller's parameters and
// the variables that were declared local.
func (in *interpreter) callFunction(body *syntax.Stmt, args []string) status {
	callerParams := in.params
	callerShadowed := in.shadowed
	in.params = args
	in.shadowed = map[string]variable{}
	defer func() {
		maps.Copy(in.variables, in.shadowed)
		in.params = callerParams
		in.shadowed = callerShadowed
	}()

	// Any statement may be skipped by an earlier return.
	if block, ok := body.Cmd.(*syntax.Block); ok && in.containsCall(body, "return") {
		return in.redirect(body.Redirs, func() status { return in.maybe(block.Stmts) })
	}
	return in.statement(body)
}

// simpleCommand interprets assignments, followed by an optional command.
func (in *interpreter) simpleCommand(call *syntax.CallExpr) status {
	args := in.fields(call.Args)
	if len(args) == 0 {
		return in.assignments(call.Assigns)
	}

	// Assignments before a command apply only to that command, so they are undone on return.
	for _, assignment := range call.Assigns {
		name := assignment.Name.Value
		previous, existed := in.variables[name]
		defer in.restoreVariable(name, previous, existed)

		in.assignment(assignment)
		in.export(name)
	}
	return in.call(args)
}

// restoreVariable resets a variable to its previous value, or removes it if it did not exist.
func (in *interpreter) restoreVariable(name string, previous variable, existed bool) {
	if existed {
		in.variables[name] = previous
	} else {
		delete(in.variables, name)
	}
}
