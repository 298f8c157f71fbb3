package shell

import (
	"os/exec"
	"runtime"
	"testing"
)

// comparedScripts are run by both Bash and the interpreter. They must print only values
// that the interpreter can know, and write only to the working directory.
var comparedScripts = []string{
	// Parameter expansion
	`echo ${HOSTNAME##*-} ${HOSTNAME%-*} ${HOSTNAME//[!0-9]/} ${HOSTNAME: -1} ${HOSTNAME#my-kafka-}`,

	// tr
	`hostname | tr -dc 0-9; hostname | tr a-z A-Z; hostname | tr - '\n'; hostname | tr -d '-'`,

	// Arithmetic
	`N=1; ((N += 2)); let N++ "M = N * 2"; if ((M > 7)); then echo $N $M; fi`,

	// Loops and arrays
	`V=; for i in {0..2}; do V="$V$i@k-$i:9093,"; done; echo ${V%,}`,
	`V=(); for i in 0 1 2; do V+=("$i@k $i"); done; echo ${#V[@]} ${V[1]}; IFS=,; echo "${V[*]}"`,

	// Files
	`printf 'a=1\nb=1' > g; mv g f; tee -a f <<< c; cat f`,
	`echo 'export A=1' > f; . ./f; echo $A`,
}

// TestAgainstBash checks that the interpreter predicts the output of the real programs.
func TestAgainstBash(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("the interpreter emulates the Linux versions of the utilities")
	}
	if _, err := exec.LookPath("bash"); err != nil {
		t.Skip("bash is not installed")
	}

	const setup = "HOSTNAME=my-kafka-12; V=; hostname() { echo $HOSTNAME; }\n"
	for _, script := range comparedScripts {
		bash := exec.CommandContext(t.Context(), "bash", "-c", setup+script)
		bash.Dir = t.TempDir()
		bash.Env = append(bash.Environ(), "LC_ALL=C")
		want, err := bash.Output()
		if err != nil {
			t.Fatalf("script %q: bash failed: %v", script, err)
		}

		// The interpreter does not return its output, so redirect it to a file and read that
		// file when the program "target" starts.
		redirected := setup + "{\n" + script + "\n} > /out; target"
		got := startOf(t, redirected).ReadFile("/out")
		if got != string(want) {
			t.Errorf("script %q: got output %q, but bash prints %q", script, showUnknown(got), want)
		}
	}
}
