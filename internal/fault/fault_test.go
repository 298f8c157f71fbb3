package fault_test

import (
	"errors"
	"fmt"
	"testing"

	"github.com/kraftctl/kraftctl/internal/fault"
)

type diskFullError struct{ dir string }

func (e *diskFullError) Error() string { return e.dir + " is full" }
func (e *diskFullError) As(target any) bool {
	return fault.As(target, fault.Conflict, e, "empty "+e.dir)
}

func TestAsFindsErrorsOfOtherTypes(t *testing.T) {
	err := fmt.Errorf("nothing was written: %w", &diskFullError{"/d"})
	var found *fault.Error
	if !errors.As(err, &found) {
		t.Fatalf("errors.As found no *fault.Error in %v", err)
	}
	if found.Code != fault.Conflict || found.Hint != "empty /d" || found.Error() != "/d is full" {
		t.Errorf("got %#v, want a Conflict for /d with the hint 'empty /d'", found)
	}

	var other *diskFullError
	if !errors.As(found, &other) || other.dir != "/d" {
		t.Errorf("unwrapped %+v, want the original error for /d", other)
	}
}
