package text_test

import (
	"strconv"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/text"
)

func TestMemoizeKeepsOnlyRecentShortTexts(t *testing.T) {
	calls := 0
	length := text.Memoize(func(s string) int {
		calls++
		return len(s)
	})
	check := func(s string, wantCalls int) {
		t.Helper()
		calls = 0
		if got := length(s); got != len(s) || calls != wantCalls {
			t.Errorf("length(%q) = %d after %d calls, want %d after %d", s, got, calls, len(s), wantCalls)
		}
	}

	check("abc", 1)
	check("abc", 0)

	long := strings.Repeat("x", 1000)
	check(long, 1)
	check(long, 1)

	for i := range 2000 {
		check(strconv.Itoa(i), 1)
	}
	check("abc", 1)
}
