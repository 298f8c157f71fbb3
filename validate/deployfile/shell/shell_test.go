package shell

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"
)

// testFiles are the files in the container of interpretScript, by path.
var testFiles = map[string]string{
	"/config/base":      "a=1\nb=2\n",
	"/scripts/start.sh": "#!/bin/bash\nexec target \"$@\" \"$EXPORTED\" \"$PRIVATE\"\n",
	"/scripts/env.sh":   "FROM_FILE=yes\n",
	"/scripts/loop.sh":  "/scripts/loop.sh\n",
}

// interpretScript interprets a Bash script until it runs the program "target". The
// variable GIVEN has a known value, and SECRET has an unknown one.
func interpretScript(script string) (Result, error) {
	return Interpret([]string{"bash", "-ec", script}, Container{
		Env:      map[string]string{"GIVEN": "given", "SECRET": Placeholder(0)},
		Hostname: "kafka-2",
		ReadFile: func(path string) (string, bool) {
			content, found := testFiles[path]
			return content, found
		},
		IsTarget: func(args []string) bool { return args[0] == "target" },
	})
}

// startOf returns the only start of a script.
func startOf(t *testing.T, script string) Start {
	t.Helper()
	result, err := interpretScript(script)
	if err != nil {
		t.Fatalf("script %q: %v", script, err)
	}
	if len(result.Starts) != 1 {
		t.Fatalf("script %q: got %d starts, want 1", script, len(result.Starts))
	}
	return result.Starts[0]
}

// showUnknown replaces each placeholder with a question mark.
func showUnknown(text string) string {
	return ReplacePlaceholders(text, func(string) string { return "?" })
}

// argumentTests are scripts with the arguments that the target gets, separated by "|".
// A "?" stands for text that is unknown without running the script.
var argumentTests = []struct{ script, want string }{
	// Expansion
	{`exec target a "b c" 'd $GIVEN' $GIVEN`, "a|b c|d $GIVEN|given"},
	{`ID=${HOSTNAME##*-}; target $((ID * 10 + 1)) $(hostname)`, "21|kafka-2"},
	{`ARGS="a b"; target $ARGS "$ARGS"`, "a|b|a b"},
	{`target id=$(cat /id) x=$SECRET:1 y=${SECRET##*-} z=$((SECRET + 1)) known`, "id=?|x=?:1|y=?|z=?|known"},
	{`target $FROM_IMAGE ${MISSING:-default} ${SECRET:-default} ~root`, "?|default|?|?"},
	{`. /unknown.sh; target ${MISSING:-default}`, "?"},
	{`. /scripts/env.sh; target $FROM_FILE`, "yes"},
	{`: ${A:=1}; unset GIVEN; target $A "$GIVEN"`, "1|"},
	{`A=1; (A=2); A=3 true; echo | A=4; target $A`, "1"},

	// Conditions
	{`if [ "${HOSTNAME##*-}" -lt 3 ]; then R=both; else R=broker; fi; target $R`, "both"},
	{`if [[ $HOSTNAME == *-1 ]]; then R=1; elif [[ -n $GIVEN ]]; then R=2; fi; target $R`, "2"},
	{`A=1 B=1; if [ -f /x ]; then A=2; fi; target $A $B`, "?|1"},
	{`A=1; check || { A=2; exit 1; }; target $A`, "1"},
	{`check && A=1 && target $A`, "1"},
	{`A=0; check && A=1; target $A`, "?"},
	{`case $HOSTNAME in *-1) R=a;; *-2|*-3) R=b;; *) R=c;; esac; target $R`, "b"},
	{`case $SECRET in a) R=a;; *) R=c;; esac; target $R`, "?"},

	// Loops and arithmetic
	{`V=; for i in 0 1; do V="$V${V:+,}$i@k-$i"; done; target $V`, "0@k-0,1@k-1"},
	{`for i in 0 1; do V=$i; break; done; target $V`, "?"},
	{`A=0 B=0 C=0; until check; do B=$A; A=1; done; target $A $B $C`, "?|?|0"},
	{`A=0; ((A++)); read B; target $A $B`, "1|?"},
	{`A=0; ((A += SECRET)); target $A`, "?"},
	{`i=0; while [ $i -lt $SECRET ]; do i=$((i + 1)); done; target $i $GIVEN`, "?|given"},
	{`for ((i = 0; i < SECRET; i++)); do V=$i; done; target $V`, "?"},
	{`i=0; while [ $i -lt 1000 ]; do sleep 1; i=$((i + 1)); done; target $i`, "?"},

	// Filters, arrays and files
	{`target $(echo $SECRET | sed 's/[^0-9]//g') $(echo a-$SECRET | cut -d- -f1)`, "?|?"},
	{`[[ $SECRET =~ ([0-9]+) ]]; target ${BASH_REMATCH[1]}`, "?"},
	{`A=(x "$SECRET"); target "${A[@]}" $(cat /etc/hostname)`, "x|?|kafka-2"},
	{`if [ -f /config/base ]; then A=1; fi; target $A`, "1"},

	// Functions and child processes
	{`A=1; f() { local A=2; B=$1$A; }; f x; target $A $B`, "1|x2"},
	{`A=1; f() { check && return; A=2; }; f; target $A`, "?"},
	{`export EXPORTED=1; PRIVATE=2; /scripts/start.sh a "b c"`, "a|b c|1|"},
	{`env EXPORTED=1 PRIVATE=2 sh /scripts/start.sh`, "1|2"},
	{`target a | tee /log`, "a"},
}

func TestInterpretExpandsArguments(t *testing.T) {
	for _, test := range argumentTests {
		got := showUnknown(strings.Join(startOf(t, test.script).Args[1:], "|"))
		if got != test.want {
			t.Errorf("script %q: got arguments %q, want %q", test.script, got, test.want)
		}
	}
}

// fileTests are scripts with the resulting content of the file /f. A "?" stands for
// unknown text.
var fileTests = []struct{ script, want string }{
	// Here-documents
	{"cat > /f <<EOF\nid=${HOSTNAME##*-}\nx=$SECRET \"q\" \\$y\nEOF", "id=2\nx=? \"q\" $y\n"},
	{"cat <<'EOF' > /f\nid=$GIVEN\nEOF", "id=$GIVEN\n"},
	{"cat <<-EOF | tee /f\n\ta=1\n\tEOF", "a=1\n"},

	// Copies and redirections
	{`cp /config/base /f; echo "c=$GIVEN" >> /f; echo ignored >&2`, "a=1\nb=2\nc=given\n"},
	{`cp /config/base /tmp; cd /tmp; { cat base; printf '%s=%d\n' c 3 d $SECRET; } > ../f`, "a=1\nb=2\nc=3\nd=?\n"},
	{`cp /config/base /f; if check; then echo b=3 >> /f; fi`, "a=1\nb=2\nb=?\n"},
	{`echo a=1 > /f; (check && exit 0; echo b=2 >> /f)`, "a=1\nb=?\n"},
	{`cp /config/base /f; chmod 600 /f; kafka-storage.sh format -c /f`, "a=1\nb=2\n"},

	// Programs that are not interpreted, and unknown files
	{`cp /config/base /f; sed -i s/a/b/ /f`, "?"},
	{`cp /config/base /f; sed -i -e s/a/b/ $SECRET`, "?"},
	{`cp /config/base /f; echo id=$(hostname | sed 's/.*-//') >> /f`, "a=1\nb=2\nid=?\n"},
	{`cp /config/base /f; echo c=3 >> $SECRET`, "?"},
	{`envsubst < /config/base > /f`, "?\n"},
	{`echo a=1 >> /f`, "?a=1\n"},
}

func TestInterpretTracksFileContent(t *testing.T) {
	for _, test := range fileTests {
		got := showUnknown(startOf(t, test.script+"\ntarget").ReadFile("/f"))
		if got != test.want {
			t.Errorf("script %q: got file %q, want %q", test.script, got, test.want)
		}
	}
}

func TestInterpretPassesOnlyExportedVariables(t *testing.T) {
	const script = `A=1; export B=2 "C=3"; unset SECRET; GIVEN=changed; set -a; D=4; E=5 target`
	env := startOf(t, script).Env

	// An empty value means that the target must not get the variable.
	want := map[string]string{"A": "", "B": "2", "C": "3", "D": "4", "E": "5", "SECRET": "", "GIVEN": "changed"}
	for name, value := range want {
		if env[name] != value {
			t.Errorf("script %q: got %s=%q, want %q", script, name, env[name], value)
		}
	}
}

func TestInterpretMergesAllExport(t *testing.T) {
	// want is the variable A in the environment of the target: "?" if unknown, and "" if absent.
	tests := []struct{ script, want string }{
		{`if check; then set -a; fi; A=1; target`, "?"},
		{`if check; then :; else set -a; fi; A=1; target`, "?"},
		{`set -a; check && set +a; A=1; target`, "?"},
		{`set -a; check || set +o allexport; A=1; target`, "?"},
		{`while check; do set -a; done; A=1; target`, "?"},
		{`check && set -a; if other; then :; fi; A=1; target`, "?"},
		{`check && set -a; A=1; A=2; target`, "?"},
		{`check && set -a; A=1; sh -c target`, "?"},
		{`check && export A=0; A=1; target`, "?"},
		{`check && set -a; A=1; export A; target`, "1"},
		{`check && set -a; export A=1; target`, "1"},
		{`check && set -a; A=1 target`, "1"},
		{`check && set -a; B=1; export A=$B; target`, "1"},
		{`export A=0; check && set -a; A=1; target`, "1"},
		{`check && set -a; set -a; A=1; target`, "1"},
		{`check && set -a; set +a; A=1; target`, ""},
		{`check && set -a; sh -c 'A=1; target'`, ""},
		{`if check; then set -a; else set -o allexport; fi; A=1; target`, "1"},
		{`if check; then set -a; B=1; set +a; fi; A=1; target`, ""},
	}
	for _, test := range tests {
		start := startOf(t, test.script)
		if got := showUnknown(start.Env["A"]); got != test.want {
			t.Errorf("script %q: got A=%q, want %q", test.script, got, test.want)
		}
		if test.want != "" && slices.Contains(start.Unset, "A") {
			t.Errorf("script %q: A is reported as certainly unset, want %q", test.script, test.want)
		}
	}
}

func TestInterpretRejectsHostileScripts(t *testing.T) {
	tests := []struct {
		name   string
		script string
		want   error
	}{
		{name: "syntax error", script: `if then`, want: ErrSyntax},
		{name: "recursive function", script: `f() { f; f; }; f`, want: ErrTooComplex},
		{name: "recursive script", script: `/scripts/loop.sh`, want: ErrTooComplex},
		{name: "recursive eval", script: `E='eval $E'; eval $E`, want: ErrTooComplex},
		{name: "large brace expansion", script: `echo {1..9999}{1..99}`, want: ErrTooComplex},
		{name: "long script", script: strings.Repeat("a;", 1<<20), want: ErrTooComplex},
		{
			name:   "exponential growth",
			script: `A=x; for i in {1..200}; do A=$A$A; echo $A >> /f; cat /f /f >> /f; done`,
			want:   ErrTooComplex,
		},
		{
			name:   "deeply nested expansions",
			script: strings.Repeat("${a:-", 15000) + strings.Repeat("}", 15000),
			want:   ErrTooComplex,
		},
		{
			name:   "deeply nested loops",
			script: strings.Repeat("while a; do ", 40) + "b" + strings.Repeat("; done", 40),
			want:   ErrTooComplex,
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			if _, err := interpretScript(test.script); !errors.Is(err, test.want) {
				t.Errorf("script %.80q: got error %v, want %v", test.script, err, test.want)
			}
		})
	}
}

// FuzzInterpret verifies that no script causes a panic or exceeds the limits on time and work.
func FuzzInterpret(f *testing.F) {
	const timeLimit = 5 * time.Second

	for _, test := range slices.Concat(argumentTests, fileTests) {
		f.Add(test.script)
	}
	for _, script := range comparedScripts {
		f.Add(script)
	}
	f.Fuzz(func(t *testing.T, script string) {
		started := time.Now()
		result, err := interpretScript(script)
		if elapsed := time.Since(started); elapsed > timeLimit {
			t.Errorf("script %q: took %s, want at most %s", script, elapsed, timeLimit)
		}
		if err == nil && result.Work > maxWork {
			t.Errorf("script %q: got no error after %d units of work, want at most %d", script, result.Work, maxWork)
		}
	})
}
