package recovery

import (
	"errors"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/fault"
)

// checkErrorContains checks that the named call failed with an error that contains want.
func checkErrorContains(t *testing.T, call string, err error, want string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("%s error = %v, want it to contain %q", call, err, want)
	}
}

// checkWarns checks that a warning of the plan contains want.
func checkWarns(t *testing.T, p *Plan, want string) {
	t.Helper()
	if warnings := strings.Join(p.Warnings, "\n"); !strings.Contains(warnings, want) {
		t.Errorf("the warnings lack %q:\n%s", want, warnings)
	}
}

// mustRefusal returns the *fault.Error in err, and fails the test if there is none.
func mustRefusal(t *testing.T, err error) *fault.Error {
	t.Helper()
	refusal, ok := errors.AsType[*fault.Error](err)
	if !ok {
		t.Fatalf("error = %v, want a *fault.Error", err)
	}
	return refusal
}
