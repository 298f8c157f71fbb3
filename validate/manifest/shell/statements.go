package shell

// This file interprets the control flow of scripts. Simple commands are in commands.go,
// and loops are in loops.go.

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"mvdan.cc/sh/v3/expand"
	"mvdan.cc/sh/v3/pattern"
	"mvdan.cc/sh/v3/syntax"
)

// status is the exit status of a command.
type status int

const (
	eitherStatus status = iota // not known before the container runs
	success
	failure
)

func statusOf(ok bool) status {
	if ok {
		return success
	}
	return failure
}

func (s status) negate() status {
	if s == eitherStatus {
		return s
	}
	return statusOf(s == failure)
}

// interpreter follows one command. The embedded state belongs to the current path through
// the script, and the other fields are shared by all paths.
type interpreter struct {
	state
	container Container

	stdin    string
	exits    []state             // the paths on which the current subshell has exited
	shadowed map[string]variable // the variables that the current function has declared local
	effects  [][]string
	starts   []Start

	// intercept, if set, replaces the commands for which it returns true.
	intercept func(args []string) bool
	line      int // the line of the current simple command

	work  int
	depth int
	err   error
}

// spend accounts for work, and reports whether the interpreter may continue.
func (in *interpreter) spend(work int) bool {
	in.work += work
	if in.err == nil && (in.work > maxWork || in.depth > maxDepth) {
		in.err = ErrTooComplex
	}
	return in.err == nil
}

// snapshot returns a copy of the current state.
func (in *interpreter) snapshot() state {
	// The weights approximate the cost of copying and later merging the state.
	work := 10 * (len(in.variables) + len(in.functions) + len(in.files) + len(in.params))
	for _, content := range in.files {
		work += len(content) / 10
	}
	in.spend(work + len(in.stdout)/10)
	return in.clone()
}

// script interprets the text of a script in the current shell.
func (in *interpreter) script(text string) status {
	// The time for nested expansions grows with the square of their depth.
	brackets := strings.Count(text, "(") + strings.Count(text, "{") + strings.Count(text, "$[")
	if len(text) > maxScript || brackets > maxBrackets {
		in.err = ErrTooComplex
	}
	if !in.spend(4*len(text) + brackets*brackets) {
		return eitherStatus
	}
	file, err := syntax.NewParser().Parse(strings.NewReader(text), "")
	if err != nil {
		in.err = ErrSyntax
		return eitherStatus
	}
	return in.statements(file.Stmts)
}

func (in *interpreter) statements(list []*syntax.Stmt) status {
	result := success
	for _, stmt := range list {
		result = in.statement(stmt)
	}
	return result
}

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
		for _, expression := range command.Exprs {
			if word, isQuoted := expression.(*syntax.Word); isQuoted {
				in.script("((" + in.literal(word) + "))")
			} else {
				in.arithmetic(expression)
			}
		}
		return eitherStatus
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

// forgetVariablesIn makes the variables unknown that a command such as ((i++)) may assign.
func (in *interpreter) forgetVariablesIn(node syntax.Node) {
	syntax.Walk(node, func(node syntax.Node) bool {
		if literal, ok := node.(*syntax.Lit); ok && syntax.ValidName(literal.Value) {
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

func succeed() status { return success }
func fail() status    { return failure }

// maybe interprets statements of which each may or may not run.
func (in *interpreter) maybe(list []*syntax.Stmt) status {
	for _, stmt := range list {
		in.branch(eitherStatus, func() status { return in.statement(stmt) }, succeed)
	}
	return eitherStatus
}

// repeat interprets a loop body that runs an unknown number of times. The second pass finds
// the values that depend on the previous iteration.
func (in *interpreter) repeat(body []*syntax.Stmt) status {
	starts := len(in.starts)
	in.maybe(body)
	if len(in.starts) == starts {
		in.maybe(body)
	}
	return eitherStatus
}

// subshell interprets run in a child process, of which only files and output remain.
func (in *interpreter) subshell(run func() status) status {
	parent := in.snapshot()
	parentExits := in.exits
	starts := len(in.starts)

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
		in.ended = parent.ended || len(in.starts) > starts
		return failure
	}
	return result
}

// capture returns what run prints.
func (in *interpreter) capture(run func()) string {
	outer := in.stdout
	exits := len(in.exits)
	in.stdout = ""
	run()
	for i := exits; i < len(in.exits); i++ {
		in.exits[i].stdout = outer
	}
	output := in.stdout
	in.stdout = outer
	return output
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
		output := in.capture(func() {
			in.subshell(func() status { return in.statement(command.X) })
		})
		outer := in.stdin
		defer func() { in.stdin = outer }()
		in.stdin = output
		return in.subshell(right)
	}
}

// andThen interprets "first && next". It treats "a && b && c" as "a && { b && c; }", so that
// c sees the assignments of b even if the status of a is unknown.
func (in *interpreter) andThen(first *syntax.Stmt, next func() status) status {
	chain, ok := first.Cmd.(*syntax.BinaryCmd)
	if ok && chain.Op == syntax.AndStmt && !first.Negated && len(first.Redirs) == 0 {
		return in.andThen(chain.X, func() status { return in.andThen(chain.Y, next) })
	}
	return in.branch(in.statement(first), next, fail)
}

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
	matches := failure
	for _, word := range item.Patterns {
		if result := in.match(value, word); result != failure && matches != success {
			matches = result
		}
	}

	body := func() status {
		result := in.statements(item.Stmts)
		if item.Op != syntax.Break { // ;& and ;;& continue with later items
			for _, later := range items[1:] {
				result = in.maybe(later.Stmts)
			}
		}
		return result
	}
	return in.branch(matches, body, func() status { return in.caseClause(value, items[1:]) })
}

// match reports whether a value matches a glob pattern.
func (in *interpreter) match(value string, word *syntax.Word) status {
	glob := in.expandWord(word, expand.Pattern)
	if glob == "*" {
		return success
	}
	if !IsKnown(value+glob) || !in.spend(len(glob)*(len(value)+workPerStep)) {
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

	items := in.params
	if loop.InPos.IsValid() {
		items = in.fields(loop.Items)
	}
	all := strings.Join(items, " ")
	if !IsKnown(all) || strings.ContainsAny(all, "*?[") || in.calls(clause, "break", "continue") {
		in.assign(loop.Name.Value, Computed)
		return in.repeat(clause.Do)
	}
	for _, item := range items {
		in.assign(loop.Name.Value, item)
		in.statements(clause.Do)
	}
	return eitherStatus
}

// calls reports whether node contains a call of one of the named commands.
func (in *interpreter) calls(node syntax.Node, names ...string) bool {
	found := false
	syntax.Walk(node, func(node syntax.Node) bool {
		if call, ok := node.(*syntax.CallExpr); ok && len(call.Args) > 0 {
			found = found || slices.Contains(names, call.Args[0].Lit())
		}
		return in.spend(1)
	})
	return found
}

// callFunction interprets a function body, and then restores the caller's parameters and
// the variables that were declared local.
func (in *interpreter) callFunction(body *syntax.Stmt, args []string) status {
	params := in.params
	shadowed := in.shadowed
	in.params = args
	in.shadowed = map[string]variable{}
	defer func() {
		maps.Copy(in.variables, in.shadowed)
		in.params = params
		in.shadowed = shadowed
	}()

	// Any statement may be skipped by an earlier return.
	if block, ok := body.Cmd.(*syntax.Block); ok && in.calls(body, "return") {
		return in.redirect(body.Redirs, func() status { return in.maybe(block.Stmts) })
	}
	return in.statement(body)
}

// simpleCommand interprets assignments, followed by an optional command.
func (in *interpreter) simpleCommand(call *syntax.CallExpr) status {
	args := in.fields(call.Args)
	in.line = int(call.Pos().Line()) //nolint:gosec // bounded by maxScript
	if len(args) == 0 {
		result := success
		for _, assignment := range call.Assigns {
			in.assignment(assignment)
			if !IsKnown(in.variables[assignment.Name.Value].value) {
				result = eitherStatus // the status of a command substitution
			}
		}
		return result
	}

	// Assignments before a command apply only to that command.
	for _, assignment := range call.Assigns {
		name := assignment.Name.Value
		previous, existed := in.variables[name]
		defer func() {
			delete(in.variables, name)
			if existed {
				in.variables[name] = previous
			}
		}()
		in.assignment(assignment)
		in.export(name)
	}
	return in.call(args)
}

func (in *interpreter) assignment(assignment *syntax.Assign) {
	if assignment.Array != nil {
		in.arrayAssignment(assignment)
		return
	}
	name := assignment.Name.Value
	value := in.expandWord(assignment.Value, expand.AssignValue)
	switch {
	case assignment.Index != nil, in.variables[name].isArray:
		value = Computed
	case assignment.Append:
		value = in.variables[name].value + value
	}
	in.assign(name, value)
}

// declare interprets export, local, readonly and declare.
func (in *interpreter) declare(clause *syntax.DeclClause) status {
	exports := clause.Variant.Value == "export"
	hasOtherOption := false
	for _, arg := range clause.Args {
		if arg.Name == nil {
			for _, field := range in.fields([]*syntax.Word{arg.Value}) {
				switch {
				case field == "-x":
					exports = true
				case strings.HasPrefix(field, "-"):
					hasOtherOption = hasOtherOption || (field != "-r" && field != "-a")
				default:
					in.assignField(field, exports)
				}
			}
			continue
		}

		name := arg.Name.Value
		if _, saved := in.shadowed[name]; clause.Variant.Value == "local" && in.shadowed != nil && !saved {
			in.shadowed[name] = in.variables[name]
		}
		if !arg.Naked {
			in.assignment(arg)
		}
		if hasOtherOption {
			in.assign(name, Computed)
		}
		if _, found := in.variables[name]; exports && !found {
			in.variables[name] = variable{} // a later assignment is exported
		}
		if exports {
			in.export(name)
		}
	}
	return success
}

// assignField interprets an expanded NAME=VALUE, as in export "NAME=$VALUE".
func (in *interpreter) assignField(field string, exports bool) {
	name, value, hasValue := strings.Cut(field, "=")
	if !IsKnown(name) {
		in.hasMoreEnv = true
		in.effects = append(in.effects, []string{SetsUnknownVariables})
		return
	}
	if hasValue {
		in.assign(name, value)
	}
	if exports {
		in.export(name)
	}
}

// redirect interprets run with its standard input and output redirected.
func (in *interpreter) redirect(redirects []*syntax.Redirect, run func() status) status {
	outer := in.stdin
	defer func() { in.stdin = outer }()

	var target string
	var appends bool
	for _, r := range redirects {
		if r.N != nil && r.N.Value != "0" && r.N.Value != "1" {
			continue
		}
		switch r.Op {
		case syntax.Hdoc, syntax.DashHdoc:
			in.stdin = in.hereDocument(r)
		case syntax.WordHdoc:
			in.stdin = in.literal(r.Word) + "\n"
		case syntax.RdrIn:
			in.stdin = in.read(in.literal(r.Word))
		case syntax.DplOut:
			if r.Word.Lit() != "1" {
				target = "/dev/stderr"
			}
		case syntax.DplIn:
			in.stdin = Computed
		default:
			target = in.literal(r.Word)
			appends = r.Op == syntax.AppOut || r.Op == syntax.AppAll
		}
	}
	if target == "" {
		return run()
	}

	var result status
	output := in.capture(func() { result = run() })
	in.write(target, output, appends)
	return result
}

// hereDocument returns the text of a here-document. A quoted delimiter disables expansion.
func (in *interpreter) hereDocument(r *syntax.Redirect) string {
	if r.Hdoc == nil {
		return ""
	}
	delimiter := r.Word.Lit()
	text := r.Hdoc.Lit()
	isQuoted := delimiter == "" || strings.Contains(delimiter, `\`)
	if !isQuoted {
		text = in.expandWord(r.Hdoc, expand.Document)
	}
	in.spend(len(text))
	if r.Op != syntax.DashHdoc {
		return text
	}

	var stripped strings.Builder
	for line := range strings.Lines(text) {
		stripped.WriteString(strings.TrimLeft(line, "\t"))
	}
	return stripped.String()
}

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
			return in.matchRegexp(in.literal(left), right)
		case "!=":
			return in.match(in.literal(left), right).negate()
		default:
			return evaluateTest([]string{in.literal(left), operator, in.literal(right)})
		}
	}
	return eitherStatus
}
