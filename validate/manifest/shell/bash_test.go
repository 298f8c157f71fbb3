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

	// Text filters
	`hostname | cut -d- -f3; hostname | cut -d '-' -f 2-; hostname | cut -c1-2; echo a | cut -d- -f2`,
	`hostname | rev | cut -d- -f1 | rev`,
	`hostname | awk -F- '{print $NF}'; hostname | awk -F '-' '{ print $3 + 1 }'; echo a b | awk '{print $2}'`,
	`hostname | sed 's/.*-//'; hostname | sed -E 's/^.*-([0-9]+)$/\1/'; hostname | sed 's/[^0-9]*//g'`,
	`hostname | sed -n 's/.*-\([[:digit:]]\{1,\}\)/<&|\1>/p'; echo 'a+b(c)$d' | sed 's/+b(c)$d/\/\&$1/'`,
	`hostname | grep -o '[0-9]*$'; hostname | grep -oE '[a-z]+' | tail -1; hostname | grep -Eo '[^-]+' | head -n 1`,
	`hostname | tr -dc 0-9; hostname | tr a-z A-Z; hostname | tr - '\n' | tail -n1; hostname | tr -d '-'`,

	// Regular expressions in Bash
	`[[ $(hostname) =~ -([0-9]+)$ ]] || exit 1; echo ${BASH_REMATCH[1]}`,
	`R='^(.*)-([0-9]+)$'; if [[ $HOSTNAME =~ $R && -n $R ]]; then echo "${BASH_REMATCH[@]}"; fi`,

	// Arithmetic
	`expr ${HOSTNAME##*-} + 1; expr $HOSTNAME : '.*-\([0-9]*\)'; expr 2 \* 3`,
	`N=1; ((N += 2)); let N++ "M = N * 2"; if ((M > 7)); then echo $N $M; fi`,

	// Loops and arrays
	`V=; for i in $(seq 0 2); do V="$V$i@k-$i:9093,"; done; echo ${V%,}; seq -s, 3; seq 1 0`,
	`i=0; while [ $i -lt 3 ]; do [ -n "$V" ] && V=$V,; V=$V$i; i=$((i + 1)); done; echo $V`,
	`i=3; until [ $i -eq 0 ]; do printf '%s ' $i; i=$(expr $i - 1); done; echo`,
	`V=(); for ((i = 0; i < 3; i++)); do V+=("$i@k $i"); done; echo ${#V[@]} ${V[1]}; IFS=,; echo "${V[*]}"`,

	// Files
	`printf 'a=1\n#b=2\nc=3\n' > f; sed -i -e 's|^a=.*|a=x/y|' -e '/^c/d;s/^#//' f; cat f; grep -v ^a f`,
	`printf 'a=1\nb=1' > f; sed '/b/s/1/2/' f > g; mv g f; tee -a f <<< c; cat f`,
	`echo 'export A=1' > f; . ./f; printenv A; basename /a/b; dirname /a/b`,
}

// TestAgainstBash checks that the interpreter predicts the output of the real programs.
func TestAgainstBash(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("the interpreter emulates the Linux versions of the utilities")
	}
	for _, program := range []string{"bash", "awk", "rev"} {
		if _, err := exec.LookPath(program); err != nil {
			t.Skipf("%s is not installed", program)
		}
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
