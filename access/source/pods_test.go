package source

import (
	"slices"
	"testing"
)

// promptRecorder is a [Console] that gives a fixed answer, and records the details of notes and the prompts.
type promptRecorder struct {
	noConsole
	isInteractive, answer bool
	events                []string
}

func (r *promptRecorder) IsInteractive() bool { return r.isInteractive }

func (r *promptRecorder) Note(_ string, details ...string) { r.events = append(r.events, details...) }

func (r *promptRecorder) Confirm(<-chan struct{}, string) bool {
	r.events = append(r.events, "prompt")
	return r.answer
}

func TestConsentToHelpersOutlastsItsScope(t *testing.T) {
	tests := []struct {
		name       string
		hasFlag    bool
		console    promptRecorder
		want       bool
		wantEvents []string
	}{
		{name: "no terminal", console: promptRecorder{answer: true}},
		{name: "flag", hasFlag: true, want: true, wantEvents: []string{"- a", "- b"}},
		{
			name: "yes", console: promptRecorder{isInteractive: true, answer: true},
			want: true, wantEvents: []string{"- a", "prompt", "- b"},
		},
		{
			name: "no", console: promptRecorder{isInteractive: true},
			wantEvents: []string{"- a", "prompt", "- a", "- b", "prompt"},
		},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			opener, end := NewOpener(Env{})
			defer end()
			opener.Kubernetes.AllowsHelpers = test.hasFlag

			for _, changes := range [][]string{{"a"}, {"a", "b"}} {
				scope, endScope := opener.Scope(Env{Console: &test.console})
				if got := scope.Kubernetes.confirmHelpers(t.Context(), changes); got != test.want {
					t.Errorf("confirmHelpers(%q) = %t, want %t", changes, got, test.want)
				}
				endScope()
			}
			if !slices.Equal(test.console.events, test.wantEvents) {
				t.Errorf("the console received %q, want %q", test.console.events, test.wantEvents)
			}
		})
	}
}
