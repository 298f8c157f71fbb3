package shell

import (
	"bytes"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/testkit/lab"
)

// newSession opens a session at the end of a log with three records: broker 1 registers at
// offset 0 and is unfenced at offset 1, and the user alice is created at offset 2.
func newSession(t *testing.T) *Session {
	t.Helper()
	const (
		leaderEpoch = 1
		brokerEpoch = 7
		scramSHA256 = 1
	)
	registration := metadata.NewRegisterBrokerRecord()
	registration.BrokerId = 1
	registration.BrokerEpoch = brokerEpoch
	registration.Fenced = true
	log := lab.NewNode(1).Append(leaderEpoch,
		registration,
		&metadata.UnfenceBrokerRecord{Id: 1, Epoch: brokerEpoch},
		&metadata.UserScramCredentialRecord{
			Name:       "alice",
			Mechanism:  scramSHA256,
			Salt:       []byte("salt"),
			Iterations: 4096,
		},
	).Log(t)

	// A point names the last included record, whereas image.Load takes an exclusive offset.
	endOffsetByPoint := map[string]int64{"": image.End, "0": 1, "1": 2}
	session := &Session{
		Dir: "/",
		State: func(point string) (*image.Image, error) {
			endOffset, ok := endOffsetByPoint[point]
			if !ok {
				return nil, errors.New("no such point")
			}
			img, _, err := image.LoadSkippingDamage(log, endOffset)
			return img, err
		},
	}
	if err := session.Open(""); err != nil {
		t.Fatal(err)
	}
	return session
}

// enter runs a line that must not end the session, and returns the output.
func enter(t *testing.T, session *Session, line string) string {
	t.Helper()
	var out bytes.Buffer
	done, err := session.RunLine(&out, line)
	if err != nil {
		t.Fatalf("RunLine(%q): %v", line, err)
	}
	if done {
		t.Fatalf("RunLine(%q) ended the session, want it to continue", line)
	}
	return out.String()
}

func TestInteractiveSession(t *testing.T) {
	const (
		timestamp = "2026-11-18T11:06:40.000Z" // of every record in the test log
		offset0   = "offset 0, epoch 1, " + timestamp + "\n"
		offset2   = "offset 2, epoch 1, " + timestamp + "\n"
	)

	// A step is an entered line and its complete output.
	type step struct{ line, want string }
	tests := []struct {
		name  string
		steps []step // entered in order in a new session
	}{
		{
			name: "cd changes the working directory",
			steps: []step{
				{line: "pwd", want: "/\n"},
				{line: "cd brokers"},
				{line: "pwd", want: "/brokers\n"},
				{line: "ls", want: "1\n"},
				{line: "cd 1", want: "cd: 1: not a directory.\n"},
				{line: "cd nope", want: "cd: nope: no such directory.\n"},
				{line: "cd"},
				{line: "pwd", want: "/\n"},
			},
		},
		{
			name: "at switches the state",
			steps: []step{
				{line: "at 0", want: offset0},
				{line: "ls /users"}, // alice does not exist yet
				{line: "at", want: offset2},
				{line: "at noon", want: "no such point\n"},
			},
		},
		{
			name: "wrong number of arguments",
			steps: []step{
				{line: "cat", want: "cat: too few arguments; usage: cat PATH...\n"},
				{line: "pwd x", want: "pwd: too many arguments; usage: pwd \n"},
			},
		},
		{
			name: "man describes a command",
			steps: []step{
				{line: "man ls", want: "ls: List metadata nodes.\n\nusage: ls [PATH...]\n"},
				{line: "man frob", want: "man: unknown command frob. Type help to get a list of commands.\n"},
			},
		},
		{
			name: "history numbers the non-empty lines from 0",
			steps: []step{
				{line: ""},
				{line: "pwd", want: "/\n"},
				{line: "history x", want: "history: \"x\" is not a count\n"},
				{line: "history 1", want: "    2  history 1\n"},
			},
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			session := newSession(t)
			for _, step := range test.steps {
				if got := enter(t, session, step.line); got != step.want {
					t.Errorf("%q printed %q, want %q", step.line, got, step.want)
				}
			}
		})
	}
}

func TestExitEndsTheSession(t *testing.T) {
	const line = " exit "
	done, err := newSession(t).RunLine(io.Discard, line)
	if err != nil {
		t.Fatalf("RunLine(%q): %v", line, err)
	}
	if !done {
		t.Errorf("RunLine(%q) did not end the session", line)
	}
}

func TestHelpListsEveryCommand(t *testing.T) {
	help := enter(t, newSession(t), "help")
	for _, cmd := range allCommands() {
		if !strings.Contains(help, "\n  "+cmd.name+" ") {
			t.Errorf("the help does not list %s:\n%s", cmd.name, help)
		}
	}
}

func TestSessionWithoutLogHasOnlyKafkasCommands(t *testing.T) {
	names := (&Session{}).commandNames("")
	if slices.Contains(names, "at") {
		t.Errorf(`commands = %q, want a list without "at"`, names)
	}
	if !slices.Contains(names, "cat") {
		t.Errorf(`commands = %q, want a list with "cat"`, names)
	}
}

func TestSplitWords(t *testing.T) {
	wantByLine := map[string][]string{
		``:                nil,
		`  ls   /a  `:     {"ls", "/a"},
		`cat 'a b' "c d"`: {"cat", "a b", "c d"},
		`a\ b`:            {"a b"},
		`''`:              {""},
		`x"y"z`:           {"xyz"},
		`'a\b'`:           {`a\b`},
	}
	for line, want := range wantByLine {
		if got := splitWords(line); !slices.Equal(got, want) {
			t.Errorf("splitWords(%q) = %q, want %q", line, got, want)
		}
	}
}

func TestComplete(t *testing.T) {
	session := newSession(t)
	wantByLine := map[string][]string{
		"ca":               {"cat"},
		"h":                {"help", "history"},
		"man p":            {"pwd"},
		"ls /br":           {"/brokers/"},
		"ls /brokers/":     {"/brokers/1"},
		"cat us":           {"users/"},
		"ls /nope/x":       nil,
		"ls /features/zzz": nil,
	}
	for line, want := range wantByLine {
		if got := session.Complete(line); !slices.Equal(got, want) {
			t.Errorf("Complete(%q) = %q, want %q", line, got, want)
		}
	}

	got := session.Complete("ls ")
	for _, want := range []string{"topics/", "quorum"} {
		if !slices.Contains(got, want) {
			t.Errorf(`Complete("ls ") = %q, want a list with %q`, got, want)
		}
	}
}

func TestColoredOutput(t *testing.T) {
	session := newSession(t)
	session.Colored = true

	tests := []struct{ name, line, want string }{
		{name: "a directory is colored", line: "ls", want: directoryColor + "brokers" + resetColor + "\n"},
		{name: "a file is not colored", line: "ls", want: "\nquorum\n"},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			if got := enter(t, session, test.line); !strings.Contains(got, test.want) {
				t.Errorf("%q printed %q, want it to contain %q", test.line, got, test.want)
			}
		})
	}
}
