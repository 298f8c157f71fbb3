package fault_test

import (
	"errors"
	"fmt"
	"testing"

	"github.com/kraftctl/kraftctl/internal/fault"
)

// diskFullError is an error type that converts itself to a *fault.Error with fault.As.
type diskFullError struct{ dir string }

func (e *diskFullError) Error() string { return e.dir + " is full" }

func (e *diskFullError) As(target any) bool {
	return fault.As(target, fault.Conflict, e, "empty "+e.dir)
}

func TestAsFindsErrorsOfOtherTypes(t *testing.T) {
	err := fmt.Errorf("nothing was written: %w", &diskFullError{dir: "/d"})
	var found *fault.Error
	if !errors.As(err, &found) {
		t.Fatalf("errors.As found no *fault.Error in %v", err)
	}
	if found.Code != fault.Conflict {
		t.Errorf("Code = %d, want %d", found.Code, fault.Conflict)
	}
	if want := "empty /d"; found.Hint != want {
		t.Errorf("Hint = %q, want %q", found.Hint, want)
	}
	if got, want := found.Error(), "/d is full"; got != want {
		t.Errorf("Error() = %q, want %q", got, want)
	}

	var original *diskFullError
	if !errors.As(found, &original) || original.dir != "/d" {
		t.Errorf("unwrapped %+v, want the original error for /d", original)
	}
}
