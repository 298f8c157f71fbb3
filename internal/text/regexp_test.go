package text_test

import (
	"sync"
	"testing"

	"github.com/kraftctl/kraftctl/internal/text"
)

// TestLazyRegexp checks that an expression is compiled once, on first use.
func TestLazyRegexp(t *testing.T) {
	digits := text.LazyRegexp(`^\d+$`)
	if !digits().MatchString("42") || digits().MatchString("x") {
		t.Error("the expression must match 42 and must not match x")
	}

	var wg sync.WaitGroup
	first := digits()
	for range 8 {
		wg.Go(func() {
			if digits() != first {
				t.Error("the expression was compiled more than once")
			}
		})
	}
	wg.Wait()

	bad := text.LazyRegexp(`(`)
	defer func() {
		if recover() == nil {
			t.Error("a bad expression does not panic when it is used")
		}
	}()
	bad()
}
