package finding

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/risky"
)

// Fix tells the operator what to do about a finding. Most fixes are one sentence:
//
//	finding.Fixf("Set %s to %d.", key, value)
//
// A procedure is built from left to right. Every method returns a new value:
//
//	finding.Forbidf(finding.Start(1), "Do not start node 1 yet.").
//		Casef("If the disk is not mounted").
//		Thenf("Mount the disk.").
//		Thenf("Start node 1.").Does(finding.Start(1)).
//		Casef("Otherwise").
//		Thenf("Examine the node.").Run(doctor).
//		See("replace-disk")
//
// Change a Fix only through its methods, which keep Text consistent with the other fields.
type Fix struct {
	// Text is the whole fix on one line, for the formats that have a single field for it.
	Text string `json:"fix,omitempty"`

	// Forbids are printed first. They suppress the contrary steps of the other findings in a
	// report, but the fix's own steps may lift them. See [ApplyProhibitions].
	Forbids []Prohibition `json:"prohibitions,omitempty"`

	// Options are groups of steps, in the order in which the operator reads them.
	Options []Option `json:"fixOptions,omitempty"`

	// HelpTopic is the page of "kraftctl help" that has the background, if there is one.
	HelpTopic string `json:"helpTopic,omitempty"`

	// Procedures are the names of the risky procedures that the steps follow. See [Fix.Risky].
	Procedures []string `json:"riskyProcedures,omitempty"`
}

// Option is a group of ordered steps.
type Option struct {
	// If says when the steps apply, as in "If node 1 is lost", "To keep the records" or
	// "Otherwise". It has no final punctuation, and is empty if the steps always apply.
	If    string `json:"condition,omitempty"`
	Steps []Step `json:"steps"`
}

// Step is one instruction of at most [MaxStepWords] words.
type Step struct {
	Text    string  `json:"text"`
	Command Command `json:"commandLine,omitzero"` // optional
	Action  Action  `json:"nodeAction,omitzero"`  // optional; what the step does to nodes
}

// MaxStepWords is the limit that the tests apply to steps, conditions and prohibitions.
const MaxStepWords = 35

// Instruction returns the text of the step, which ends with a colon if a command follows.
func (s Step) Instruction() string {
	if s.Command.IsZero() || s.Text == "" {
		return s.Text
	}
	return strings.TrimRight(s.Text, ".:") + ":"
}

// Advice returns a fix with one step for each sentence that is not empty.
func Advice(sentences ...string) Fix {
	var fix Fix
	for _, sentence := range sentences {
		if sentence != "" {
			fix = fix.thenSteps(Step{Text: sentence})
		}
	}
	return fix
}

// Fixf returns a fix with one step, which is formatted like [fmt.Sprintf]. Do not pass a
// [Command] or a Fix as an argument; use [Fix.Run] or [Fix.Then].
func Fixf(format string, args ...any) Fix { return Advice(fmt.Sprintf(format, args...)) }

// Forbidf returns a fix that has only a prohibition.
func Forbidf(action Action, format string, args ...any) Fix {
	return Fix{Forbids: []Prohibition{{Text: fmt.Sprintf(format, args...), Action: action}}}.withText()
}

// Casef returns a fix that begins with a condition. See [Fix.Casef].
func Casef(format string, args ...any) Fix { return Fix{}.Casef(format, args...) }

// Casef begins an option. The steps that are added next apply only under this condition.
func (f Fix) Casef(format string, args ...any) Fix {
	return f.beginOption(fmt.Sprintf(format, args...))
}

// Finally ends the current option. The steps that are added next apply in every case.
func (f Fix) Finally() Fix {
	if f.currentCondition() == "" {
		return f
	}
	return f.beginOption("")
}

// beginOption appends an option without steps, which replaces any such option at the end.
func (f Fix) beginOption(condition string) Fix {
	f.Options = append(f.optionsWithSteps(), Option{If: condition})
	return f
}

func (f Fix) optionsWithSteps() []Option {
	return slices.DeleteFunc(slices.Clone(f.Options), func(o Option) bool { return len(o.Steps) == 0 })
}

func (f Fix) currentCondition() string {
	if len(f.Options) == 0 {
		return ""
	}
	return f.Options[len(f.Options)-1].If
}

// Thenf adds a step to the current option.
func (f Fix) Thenf(format string, args ...any) Fix {
	return f.thenSteps(Step{Text: fmt.Sprintf(format, args...)})
}

func (f Fix) thenSteps(steps ...Step) Fix {
	f.Options = slices.Clone(f.Options)
	if len(f.Options) == 0 {
		f.Options = []Option{{}}
	}
	current := &f.Options[len(f.Options)-1]
	current.Steps = slices.Concat(current.Steps, steps)
	return f.withText()
}

// Then adds all of next to the current option. Options are not nested, so a condition of next is
// joined to the current one: "If node 1 is lost, if its disk remains". Avoid that where possible.
func (f Fix) Then(next Fix) Fix {
	outer := f.currentCondition()
	for _, option := range next.optionsWithSteps() {
		if condition := joinConditions(outer, option.If); condition != f.currentCondition() {
			f = f.beginOption(condition)
		}
		f = f.thenSteps(option.Steps...)
	}

	for _, prohibition := range next.Forbids {
		if !slices.ContainsFunc(f.Forbids, func(p Prohibition) bool { return p.Text == prohibition.Text }) {
			f.Forbids = append(slices.Clip(f.Forbids), prohibition)
		}
	}
	f.HelpTopic = cmp.Or(f.HelpTopic, next.HelpTopic)
	f.Procedures = union(f.Procedures, next.Procedures)
	return f.withText()
}

func joinConditions(outer, inner string) string {
	if outer == "" || inner == "" {
		return outer + inner
	}
	return outer + ", " + strings.ToLower(inner[:1]) + inner[1:]
}

// Run sets the command of the last step. If the command has a [Command.Warning] that the fix
// lacks, the warning becomes the preceding step.
func (f Fix) Run(command Command) Fix {
	warning := command.Warning()
	lacksWarning := warning != "" && !strings.Contains(f.Text, strings.TrimSuffix(warning, "."))
	if lacksWarning && len(f.Steps()) > 0 {
		f.Options = f.optionsWithSteps()
		last := &f.Options[len(f.Options)-1]
		last.Steps = slices.Insert(slices.Clone(last.Steps), len(last.Steps)-1, Step{Text: warning})
	}
	return f.changeLastStep(func(step *Step) { step.Command = command })
}

// Does records what the last step does to nodes, so that another finding can prohibit the step.
// Call it before [Fix.Risky], which may replace the steps.
func (f Fix) Does(action Action) Fix {
	return f.changeLastStep(func(step *Step) { step.Action = action })
}

func (f Fix) changeLastStep(change func(*Step)) Fix {
	remaining := len(f.Steps())
	return f.MapSteps(func(step Step) Step {
		remaining--
		if remaining == 0 {
			change(&step)
		}
		return step
	})
}

// See refers to the page of "kraftctl help" that has the background.
func (f Fix) See(helpTopic string) Fix {
	f.HelpTopic = helpTopic
	return f.withText()
}

// HelpCommand returns the command that prints the fix's help topic, or else the zero Command.
func (f Fix) HelpCommand() Command {
	if f.HelpTopic == "" {
		return Command{}
	}
	return NewCommand("kraftctl", "help", f.HelpTopic)
}

// QueryController is the command that diagnoses a cluster through its active controller. The
// framework of the checks replaces the placeholder if it can; see [Fix.WithController].
var QueryController = NewCommand("kraftctl", "doctor", "kafka://CONTROLLER:PORT")

// WithController returns f with arguments in place of the placeholder of [QueryController].
func (f Fix) WithController(arguments []string) Fix {
	isQuery := func(command Command) bool { return slices.Equal(command.Args, QueryController.Args) }
	if len(arguments) == 0 || !slices.ContainsFunc(f.Commands(), isQuery) {
		return f
	}
	return f.MapCommands(func(command Command) Command {
		if isQuery(command) {
			return NewCommand("kraftctl", "doctor").With(arguments...)
		}
		return command
	})
}

// Risky marks f as advice to follow a procedure that can lose data. If a fact on which the
// procedure relies has not been observed, Risky replaces the steps with one that explains how to find
// out that fact. The prohibitions remain.
func (f Fix) Risky(procedure *risky.Procedure, observed risky.Observed) Fix {
	if fact := procedure.Unobserved(observed); fact != nil {
		findOut := Fix{Forbids: f.Forbids}.Then(Lines(fact.HowToFindOut))
		if fact.NeedsController {
			return findOut.Run(QueryController)
		}
		return findOut
	}
	f.Procedures = union(f.Procedures, []string{procedure.Name})
	return f
}

// Lines returns a fix with one step for each line of a constant, such as [Rule.Fix].
func Lines(steps string) Fix { return Advice(strings.Split(steps, "\n")...) }

// union returns the sorted names that are in a or b.
func union(a, b []string) []string {
	all := slices.Concat(a, b)
	slices.Sort(all)
	return slices.Compact(all)
}

// withText returns f with the Text that its other fields imply.
func (f Fix) withText() Fix {
	var parts []string
	for _, prohibition := range f.Forbids {
		parts = append(parts, prohibition.Text)
	}
	for i, option := range f.optionsWithSteps() {
		parts = append(parts, f.Heading(i))
		for _, step := range option.Steps {
			parts = append(parts, step.Instruction(), step.Command.String())
		}
	}
	if f.HelpTopic != "" {
		parts = append(parts, "See '"+f.HelpCommand().String()+"'.")
	}

	f.Text = strings.Join(slices.DeleteFunc(parts, func(part string) bool { return part == "" }), " ")
	return f
}

// Heading returns the line that introduces f.Options[i], or "" if the option does not need one.
func (f Fix) Heading(i int) string {
	switch {
	case f.Options[i].If != "":
		return f.Options[i].If + ":"
	case i > 0:
		return "Then:"
	}
	return ""
}

// String returns the fix on one line.
func (f Fix) String() string { return f.Text }

// IsEmpty reports whether there is no advice.
func (f Fix) IsEmpty() bool { return f.Text == "" }

// Equal reports whether two fixes give the same advice.
func (f Fix) Equal(other Fix) bool { return f.Text == other.Text }

// Or returns f, or fallback if f has no advice.
func (f Fix) Or(fallback Fix) Fix {
	if f.IsEmpty() {
		return fallback
	}
	return f
}

// Steps returns the steps of all options.
func (f Fix) Steps() []Step {
	var steps []Step
	for _, option := range f.Options {
		steps = append(steps, option.Steps...)
	}
	return steps
}

// Commands returns the commands of all options.
func (f Fix) Commands() []Command {
	var commands []Command
	for _, step := range f.Steps() {
		if !step.Command.IsZero() {
			commands = append(commands, step.Command)
		}
	}
	return commands
}

// WithoutRepeatedSteps returns a copy of f in which each step occurs only once under each condition. It keeps
// the last occurrence, so that a caution stays below all the steps that it concerns. It is meant for a
// fix that was joined from edits, and not for a procedure.
func (f Fix) WithoutRepeatedSteps() Fix {
	type identity struct{ condition, text, command string }
	seen := map[identity]bool{}

	f.Options = slices.Clone(f.Options)
	for i, option := range slices.Backward(f.Options) {
		var kept []Step
		for _, step := range slices.Backward(option.Steps) {
			id := identity{option.If, step.Text, step.Command.String()}
			if !seen[id] {
				kept = slices.Insert(kept, 0, step)
			}
			seen[id] = true
		}
		f.Options[i].Steps = kept
	}
	f.Options = f.optionsWithSteps()
	return f.withText()
}

// MapSteps returns a copy of f in which change was applied to each step, in order.
func (f Fix) MapSteps(change func(Step) Step) Fix {
	f.Options = slices.Clone(f.Options)
	for i, option := range f.Options {
		steps := make([]Step, len(option.Steps))
		for j, step := range option.Steps {
			steps[j] = change(step)
		}
		f.Options[i].Steps = steps
	}
	return f.withText()
}

// InsertBefore returns a copy of f with more steps before the first matching step of each option.
func (f Fix) InsertBefore(matches func(Step) bool, steps ...Step) Fix {
	f.Options = slices.Clone(f.Options)
	for i, option := range f.Options {
		if j := slices.IndexFunc(option.Steps, matches); j >= 0 {
			f.Options[i].Steps = slices.Concat(option.Steps[:j], steps, option.Steps[j:])
			f = f.withText()
		}
	}
	return f
}

// MapCommands returns a copy of f in which change was applied to each command.
func (f Fix) MapCommands(change func(Command) Command) Fix {
	return f.MapSteps(func(step Step) Step {
		if !step.Command.IsZero() {
			step.Command = change(step.Command)
		}
		return step
	})
}

// MapText returns a copy of f in which change was applied to each prohibition, condition and
// instruction.
func (f Fix) MapText(change func(string) string) Fix {
	f.Forbids = slices.Clone(f.Forbids)
	for i, prohibition := range f.Forbids {
		f.Forbids[i].Text = change(prohibition.Text)
	}
	f.Options = slices.Clone(f.Options)
	for i, option := range f.Options {
		f.Options[i].If = change(option.If)
	}
	return f.MapSteps(func(step Step) Step {
		step.Text = change(step.Text)
		return step
	})
}

// ForOriginalOf returns f for a log directory of which only a copy was read, such as one in an
// archive. A placeholder replaces the name of the copy in the commands that need the node's own
// files. kraftctl can read the copy, so its commands are unchanged.
func (f Fix) ForOriginalOf(copiedDir string) Fix {
	const placeholder = "LOG_DIR"
	withPlaceholder := func(argument string) string {
		if file, isInCopy := strings.CutPrefix(argument, copiedDir+"/"); isInCopy {
			return placeholder + "/" + file
		}
		return argument
	}
	rewritten := f.MapCommands(func(command Command) Command {
		if command.Args[0] == "kraftctl" {
			return command
		}
		return command.MapArguments(withPlaceholder)
	})
	if rewritten.Equal(f) {
		return f
	}
	return Fixf("On the node's host, replace %s with the path of the log directory.", placeholder).Then(rewritten)
}

// Mask returns a copy of f in which mask was applied to the text and to every argument. mask
// sees the arguments before they are quoted, so that quoting cannot disguise a secret.
func (f Fix) Mask(mask func(string) string) Fix {
	return f.MapText(mask).MapCommands(func(command Command) Command { return command.MapArguments(mask) })
}
