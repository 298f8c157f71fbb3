package text_test

import (
	"sync"
	"testing"

	"github.com/kraftctl/kraftctl/internal/text"
)

func TestLazyRegexpUsesTheExpression(t *testing.T) {
	digits := text.LazyRegexp(`^\d+$`)
	if !digits().MatchString("42") {
		t.Error(`MatchString("42") = false, want true`)
	}
	if digits().MatchString("x") {
		t.Error(`MatchString("x") = true, want false`)
	}
}

func TestLazyRegexpCompilesOnce(t *testing.T) {
	const goroutines = 8
	digits := text.LazyRegexp(`^\d+$`)
	first := digits()

	var wg sync.WaitGroup
	for range goroutines {
		wg.Go(func() {
			if got := digits(); got != first {
				t.Errorf("later call returned %p, want the first result %p", got, first)
			}
		})
	}
	wg.Wait()
}

func TestLazyRegexpPanicsOnFirstUseIfInvalid(t *testing.T) {
	invalid := text.LazyRegexp(`(`)
	defer func() {
		if recover() == nil {
			t.Error("using an invalid expression succeeded, want a panic")
		}
	}()
	invalid()
}
