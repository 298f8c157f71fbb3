//go:build conformance

package conformance

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// An operator follows the steps of a fix from a JSON report, in their order. Only kafka is required.
type operator struct {
	kafka *kafkaRelease

	// cases has a phrase from the condition of each option that applies. It may be nil if at most
	// one conditional option has a command. The options without a condition always apply.
	cases []string

	// placeholders has the values of words such as CLUSTER_ID in commands.
	placeholders map[string]string

	// byHand performs the steps that contain a phrase, such as edits. Each phrase must occur.
	byHand map[string]func()

	// start and stop perform the actions of the steps on these nodes. The test itself is
	// responsible for any other node.
	nodes       []*node
	start, stop func(*testing.T, ...*node)
}

// follow performs the steps of the options that apply. It fails if there is nothing to do.
func (o operator) follow(t *testing.T, options []finding.Option) {
	t.Helper()
	pending := maps.Clone(o.byHand)
	hasActed := false
	for _, step := range o.selectSteps(t, options) {
		t.Log("step:", step.Text)
		phrase, isManual := sliceutil.Find(sliceutil.SortedKeys(pending), func(phrase string) bool {
			return strings.Contains(step.Text, phrase)
		})
		nodes := sliceutil.Filter(o.nodes, func(n *node) bool {
			return slices.Contains(step.Action.NodeIDs, int32(n.id))
		})

		switch {
		case isManual:
			pending[phrase]()
			delete(pending, phrase)
		case !step.Command.IsZero():
			o.run(t, step.Command)
		case len(nodes) > 0:
			o.perform(t, step.Action.Verb, nodes)
		default:
			continue
		}
		hasActed = true
	}

	if len(pending) > 0 {
		t.Fatalf("no step contains %q in %+v", sliceutil.SortedKeys(pending), options)
	}
	if !hasActed {
		t.Fatalf("the fix has no step to perform: %+v", options)
	}
}

// selectSteps returns the steps of the options that apply.
func (o operator) selectSteps(t *testing.T, options []finding.Option) []finding.Step {
	t.Helper()
	var steps []finding.Step
	selected := 0
	for _, option := range options {
		isNamed := slices.ContainsFunc(o.cases, func(phrase string) bool { return strings.Contains(option.If, phrase) })
		isDefault := o.cases == nil && len(commandsOf(option)) > 0
		if option.If != "" {
			if !isNamed && !isDefault {
				continue
			}
			selected++
		}
		steps = append(steps, option.Steps...)
	}

	if selected < len(o.cases) || selected > max(1, len(o.cases)) {
		t.Fatalf("the cases %q select %d of the options %+v", o.cases, selected, options)
	}
	return steps
}

// run pastes a command into a shell that has kraftctl and Kafka's tools on its PATH.
func (o operator) run(t *testing.T, command finding.Command) {
	t.Helper()
	line := command.String()
	for placeholder, value := range o.placeholders {
		line = strings.ReplaceAll(line, placeholder, value)
	}

	// A fix refers to doctor for the next step, so doctor may well find a problem.
	if strings.HasPrefix(line, "kraftctl doctor") {
		line += fmt.Sprintf(" || test $? = %d", exitProblem)
	}
	runScript(t, o.kafka, fmt.Sprintf("PATH=%s:$PATH\n%s\n", filepath.Dir(kraftctl(t)), line), "")
}

func (o operator) perform(t *testing.T, verb finding.Verb, nodes []*node) {
	t.Helper()
	if o.stop != nil && (verb == finding.VerbStop || verb == finding.VerbRestart) {
		o.stop(t, nodes...)
	}
	if o.start != nil && (verb == finding.VerbStart || verb == finding.VerbRestart) {
		o.start(t, nodes...)
	}
}

func commandsOf(options ...finding.Option) []finding.Command {
	return finding.Fix{Options: options}.Commands()
}

// lastCommand returns the last command of a fix, for a test that examines the command's result.
func lastCommand(t *testing.T, options []finding.Option) finding.Command {
	t.Helper()
	commands := commandsOf(options...)
	if len(commands) == 0 {
		t.Fatalf("the fix has no command: %+v", options)
	}
	return commands[len(commands)-1]
}
