package shell

// This file interprets the control flow of scripts. Where a condition is unknown, both
// paths are interpreted and their states are merged.

import (
	"mvdan.cc/sh/v3/syntax"
)

// statements interprets a list of statements and returns the status of the last one.
func (in *interpreter) statements(list []*syntax.Stmt) status {
	result := success
	for _, stmt := range list {
		result = in.statement(stmt)
	}
	return result
}

// statement interprets a command with its redirections and negation.
func (in *interpreter) statement(stmt *syntax.Stmt) status {
	in.depth++
	defer func() { in.depth-- }()
	if !in.spend(workPerStep) || in.ended {
		return eitherStatus
	}

	result := in.redirect(stmt.Redirs, func() status { return in.command(stmt.Cmd) })
	if stmt.Negated {
		return result.negate()
	}
	return result
}

// command interprets any kind of command. For an unsupported kind, the variables that
// it mentions become unknown.
func (in *interpreter) command(command syntax.Command) status {
	switch command := command.(type) {
	case nil:
		return success
	case *syntax.CallExpr:
		return in.simpleCommand(command)
	case *syntax.DeclClause:
		return in.declare(command)
	case *syntax.BinaryCmd:
		return in.binaryCommand(command)
	case *syntax.Block:
		return in.statements(command.Stmts)
	case *syntax.Subshell:
		return in.subshell(func() status { return in.statements(command.Stmts) })
	case *syntax.IfClause:
		return in.ifClause(command)
	case *syntax.CaseClause:
		return in.caseClause(in.literal(command.Word), command.Items)
	case *syntax.ForClause:
		return in.forClause(command)
	case *syntax.WhileClause:
		return in.whileClause(command)
	case *syntax.ArithmCmd:
		return in.arithmetic(command.X)
	case *syntax.LetClause:
		return in.letClause(command)
	case *syntax.TestClause:
		return in.testExpression(command.X)
	case *syntax.FuncDecl:
		if command.Name != nil {
			in.functions[command.Name.Value] = command.Body
		}
		return success
	default:
		in.forgetVariablesIn(command)
		return eitherStatus
	}
}

// forgetVariablesIn marks every variable that node mentions as unknown, because a command
// such as ((i++)) may assign it.
func (in *interpreter) forgetVariablesIn(node syntax.Node) {
	syntax.Walk(node, func(child syntax.Node) bool {
		if literal, ok := child.(*syntax.Lit); ok && syntax.ValidName(literal.Value) {
			in.assign(literal.Value, Computed)
		}
		return in.spend(1)
	})
}

// branch interprets onSuccess or onFailure, or both if the condition is unknown.
func (in *interpreter) branch(condition status, onSuccess, onFailure func() status) status {
	if condition == success {
		return onSuccess()
	}
	if condition == failure {
		return onFailure()
	}
	if in.ended || in.err != nil {
		return eitherStatus
	}

	before := in.snapshot()
	onSuccess()
	afterSuccess := in.state
	in.state = before
	onFailure()
	in.state = in.container.merge(afterSuccess, in.state)
	return eitherStatus
}

// succeed and fail are branches that do nothing but return a status.
func succeed() status { return success }
func fail() status    { return failure }

// maybe interprets statements that may each be skipped.
func (in *interpreter) maybe(list []*syntax.Stmt) status {
	for _, stmt := range list {
		in.branch(eitherStatus, func() status { return in.statement(stmt) }, succeed)
	}
	return eitherStatus
}

// subshell interprets run as a child process. Its changes to files and its output remain,
// but its other changes to the state do not.
func (in *interpreter) subshell(run func() status) status {
	parent := in.snapshot()
	parentExits := in.exits
	startsBefore := len(in.starts)

	// The child ends after its last statement, or on any of the paths that exited earlier.
	in.exits = nil
	result := run()
	child := in.state
	for _, exited := range in.exits {
		child = in.container.merge(child, exited)
		result = eitherStatus
	}
	in.exits = parentExits

	in.state = parent
	in.files = child.files
	in.stdout = child.stdout
	if child.ended {
		// Each path through the child has failed or has started the target. The parent
		// continues only after a failure.
		startedTarget := len(in.starts) > startsBefore
		in.ended = parent.ended || startedTarget
		return failure
	}
	return result
}

// binaryCommand interprets &&, || and pipes.
func (in *interpreter) binaryCommand(command *syntax.BinaryCmd) status {
	right := func() status { return in.statement(command.Y) }
	switch command.Op {
	case syntax.AndStmt:
		return in.andThen(command.X, right)
	case syntax.OrStmt:
		return in.branch(in.statement(command.X), succeed, right)
	default:
		return in.pipe(command.X, command.Y)
	}
}

// pipe interprets "producer | consumer". Each side runs in a subshell.
func (in *interpreter) pipe(producer, consumer *syntax.Stmt) status {
	output := in.capture(func() {
		in.subshell(func() status { return in.statement(producer) })
	})

	outerStdin := in.stdin
	defer func() { in.stdin = outerStdin }()
	in.stdin = output
	return in.subshell(func() status { return in.statement(consumer) })
}

// andThen interprets "first && next". It treats "a && b && c" as "a && { b && c; }", so that
// c sees the assignments of b even if the status of a is unknown.
func (in *interpreter) andThen(first *syntax.Stmt, next func() status) status {
	chain, isBinary := first.Cmd.(*syntax.BinaryCmd)
	isAndChain := isBinary && chain.Op == syntax.AndStmt
	isPlain := !first.Negated && len(first.Redirs) == 0
	if isAndChain && isPlain {
		return in.andThen(chain.X, func() status { return in.andThen(chain.Y, next) })
	}
	return in.branch(in.statement(first), next, fail)
}

// ifClause interprets an if, elif or else clause. clause is nil for a missing else.
func (in *interpreter) ifClause(clause *syntax.IfClause) status {
	if clause == nil {
		return success
	}
	// An else clause has no condition, and an empty list of statements succeeds.
	return in.branch(in.statements(clause.Cond),
		func() status { return in.statements(clause.Then) },
		func() status { return in.ifClause(clause.Else) })
}

// caseClause interprets the first item that matches value. If a match is unknown, it
// interprets both that item and the remaining ones.
func (in *interpreter) caseClause(value string, items []*syntax.CaseItem) status {
	if len(items) == 0 {
		return success
	}
	item := items[0]
	laterItems := items[1:]

	matches := in.matchAny(value, item.Patterns)
	body := func() status {
		result := in.statements(item.Stmts)
		if item.Op != syntax.Break { // ;& and ;;& continue with later items
			for _, later := range laterItems {
				result = in.maybe(later.Stmts)
			}
		}
		return result
	}
	return in.branch(matches, body, func() status { return in.caseClause(value, laterItems) })
}

// matchAny succeeds if value certainly matches one of the patterns, and fails if it certainly
// matches none. It expands all patterns, even after a match.
func (in *interpreter) matchAny(value string, patterns []*syntax.Word) status {
	overall := failure
	for _, word := range patterns {
		result := in.match(value, word)
		if result != failure && overall != success {
			overall = result
		}
	}
	return overall
}
