// Package shells runs tests in the shells into which operators paste kraftctl's commands.
package shells

import (
	"os/exec"
	"testing"
)

// Each runs test as a subtest for bash, dash and zsh, and passes the path of the shell. It skips a
// shell that is not installed. "make test" warns about that, and .ci/run installs the shell.
func Each(t *testing.T, test func(t *testing.T, shell string)) {
	t.Helper()
	for _, name := range []string{"bash", "dash", "zsh"} {
		t.Run(name, func(t *testing.T) {
			path, err := exec.LookPath(name)
			if err != nil {
				t.Skipf("%s is not installed", name)
			}
			test(t, path)
		})
	}
}
