package golden_test

import (
	"testing"

	"github.com/kraftctl/kraftctl/testkit/golden"
)

// failureCounter is a testing.TB that counts failures instead of reporting them.
type failureCounter struct {
	testing.TB
	errors, fatals int
}

func (c *failureCounter) Helper()               {}
func (c *failureCounter) Errorf(string, ...any) { c.errors++ }

// Fatal counts the call. Unlike the real method, it returns.
func (c *failureCounter) Fatal(...any) { c.fatals++ }

func TestCheckAcceptsEqualOutput(t *testing.T) {
	counter := &failureCounter{TB: t}
	golden.Check(counter, "greeting.txt", "hello\n")
	if counter.errors != 0 || counter.fatals != 0 {
		t.Errorf("Check reported %d errors and %d fatal errors, want none", counter.errors, counter.fatals)
	}
}

func TestCheckRejectsDifferentOutput(t *testing.T) {
	counter := &failureCounter{TB: t}
	golden.Check(counter, "greeting.txt", "hullo\n")
	if counter.errors != 1 {
		t.Errorf("Check reported %d errors, want 1", counter.errors)
	}
}

func TestCheckFailsWithoutFile(t *testing.T) {
	counter := &failureCounter{TB: t}
	golden.Check(counter, "no-such.txt", "hello\n")
	if counter.fatals != 1 {
		t.Errorf("Check reported %d fatal errors, want 1", counter.fatals)
	}
}
