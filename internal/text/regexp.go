package text

import (
	"regexp"
	"sync"
)

// LazyRegexp returns a function that compiles expr on its first call, which keeps the
// cost out of program start-up. That function panics if expr is invalid.
func LazyRegexp(expr string) func() *regexp.Regexp {
	return sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(expr) })
}
