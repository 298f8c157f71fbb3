package shell

import (
	"bytes"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/history"
	"github.com/kraftctl/kraftctl/internal/testkit/lab"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

func register(id int32, fenced bool) metadata.Record {
	r := metadata.NewRegisterBrokerRecord()
	r.BrokerId, r.BrokerEpoch, r.Fenced = id, 7, fenced
	return r
}

func newPrompt(t *testing.T) *Session {
	t.Helper()
	log := lab.NewNode(1).Append(1,
		register(1, true),
		&metadata.UnfenceBrokerRecord{Id: 1, Epoch: 7},
		&metadata.UserScramCredentialRecord{Name: "alice", Mechanism: 1, Salt: []byte("salt"), Iterations: 4096},
	).Log(t)
	p := &Session{Dir: "/"}
	p.State = func(point string) (*image.Image, error) {
		end, ok := map[string]int64{"": image.End, "0": 1, "1": 2}[point] // one record an offset
		if !ok {
			return nil, errors.New("no such point")
		}
		return image.Load(log, end, nil)
	}
	p.History = func(path string, found func(*history.Change) error) error {
		return history.Of(log, path, metalog.Whole(), func(d *metalog.Damage) { t.Error(d) }, found)
	}
	if err := p.Open(""); err != nil {
		t.Fatal(err)
	}
	return p
}

func TestPrompt(t *testing.T) {
	p := newPrompt(t)
	for _, step := range []struct{ line, want string }{
		{"", ""},
		{"pwd", "/\n"},
		{"cd brokers", ""},
		{"pwd", "/brokers\n"},
		{"ls", "1\n"},
		{"cd 1", "cd: 1: not a directory.\n"},
		{"cd nope", "cd: nope: no such directory.\n"},
		{"cd", ""},
		{"at 0", "offset 0, epoch 1, 2026-11-18T11:06:40.000Z\n"},
		{"ls /users", ""},
		{"diff 1", "from offset 1, epoch 1, 2026-11-18T11:06:40.000Z\n  to offset 0, epoch 1, 2026-11-18T11:06:40.000Z\n~ /brokers/1: state \"active\" → \"fenced\", fenced false → true\n"},
		{"at", "offset 2, epoch 1, 2026-11-18T11:06:40.000Z\n"},
		{"diff 0 1 /users", "from offset 0, epoch 1, 2026-11-18T11:06:40.000Z\n  to offset 1, epoch 1, 2026-11-18T11:06:40.000Z\nno differences\n"},
		{"diff /users", "diff: missing offset or time; usage: diff POINT [POINT] [PATH]\n"},
		{"at noon", "no such point\n"},
		{"log /users/alice", "2026-11-18T11:06:40.000Z  offset 2  epoch 1  USER_SCRAM_CREDENTIAL_RECORD\n  + /users/alice/SCRAM-SHA-256: iterations 4096, salt (redacted), storedKey (redacted), serverKey (redacted)\n"},
		{"log /topics", "log: /topics: no changes found\n"},
		{"cat", "cat: too few arguments; usage: cat PATH...\n"},
		{"pwd x", "pwd: too many arguments; usage: pwd \n"},
		{"man ls", "ls: List metadata nodes.\n\nusage: ls [PATH...]\n"},
		{"man frob", "man: unknown command frob. Type help to get a list of commands.\n"},
		{"history x", "history: \"x\" is not a count\n"},
		{"history 1", "   21  history 1\n"},
	} {
		var out bytes.Buffer
		if done, err := p.Line(&out, step.line); done || err != nil || out.String() != step.want {
			t.Errorf("%s: %t %v\n%q", step.line, done, err, out.String())
		}
	}
	if done, err := p.Line(&bytes.Buffer{}, " exit "); !done || err != nil {
		t.Error("exit does not end the shell")
	}
}

func TestHelpNamesEveryCommand(t *testing.T) {
	p := newPrompt(t)
	var out bytes.Buffer
	if _, err := p.Line(&out, "help"); err != nil {
		t.Fatal(err)
	}
	for _, name := range p.names("") {
		if !strings.Contains(out.String(), "\n  "+name+" ") {
			t.Errorf("%s is missing", name)
		}
	}
	p.State = nil
	if slices.Contains(p.names(""), "at") || !slices.Contains(p.names(""), "cat") {
		t.Error(p.names(""))
	}
}

func TestComplete(t *testing.T) {
	p := newPrompt(t)
	for line, want := range map[string][]string{
		"ca": {"cat"}, "h": {"help", "history"}, "ls /br": {"/brokers/"}, "ls /brokers/": {"/brokers/1"}, "cat us": {"users/"}, "man p": {"pwd"},
		"ls /nope/x": nil, "ls /features/zzz": nil,
	} {
		if got := p.Complete(line); !slices.Equal(got, want) {
			t.Errorf("%q: %q", line, got)
		}
	}
	if got := p.Complete("ls "); !slices.Contains(got, "topics/") || !slices.Contains(got, "quorum") {
		t.Error(got)
	}
}

func TestColours(t *testing.T) {
	p := newPrompt(t)
	p.Colored = true
	var out bytes.Buffer
	if _, err := p.Line(&out, "ls"); err != nil || !strings.Contains(out.String(), blue+"brokers"+plain+"\n") || !strings.Contains(out.String(), "\nquorum\n") {
		t.Errorf("%v %q", err, out.String())
	}
	out.Reset()
	if _, err := p.Line(&out, "diff 1"); err != nil || !strings.Contains(out.String(), "\x1b[32m+ /users/alice/SCRAM-SHA-256"+plain) {
		t.Errorf("%v %q", err, out.String())
	}
}
