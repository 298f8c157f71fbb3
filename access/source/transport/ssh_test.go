package transport

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestSSHCommandLine(t *testing.T) {
	tests := []struct {
		name    string
		address string
		wantEnd []string // the words after the options that all addresses share
	}{
		{
			name:    "host only",
			address: "ssh://kafka1/var/lib/kafka",
			wantEnd: []string{"--", "kafka1", "sudo -u kafka kraftctl backup --all --out - /var/lib/kafka"},
		},
		{
			name:    "user, IPv6 address and port",
			address: "ssh://a@corp@[::1]:2222/data",
			wantEnd: []string{
				"-l", "a@corp", "-p", "2222", "--", "::1", "sudo -u kafka kraftctl backup --all --out - /data",
			},
		},
		{
			name:    "shell characters in the path",
			address: "ssh://h/it's $(id); a",
			wantEnd: []string{"--", "h", `sudo -u kafka kraftctl backup --all --out - '/it'\''s $(id); a'`},
		},
	}

	options := Options{Command: "sudo -u kafka kraftctl", ConnectTimeout: 1500 * time.Millisecond}
	sharedOptions := []string{"ConnectTimeout=2", "-o", "BatchMode=yes"} // the timeout is rounded up
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			endpoint, err := Parse(test.address)
			if err != nil {
				t.Fatalf("Parse(%q) failed: %v", test.address, err)
			}

			got := endpoint.CommandLine(options)
			want := slices.Concat(sharedOptions, test.wantEnd)
			if gotEnd := got[max(0, len(got)-len(want)):]; !slices.Equal(gotEnd, want) {
				t.Errorf("CommandLine() = %q, want it to end in %q", got, want)
			}

			interactive := endpoint.CommandLine(Options{Interactive: true})
			if slices.Contains(interactive, "BatchMode=yes") {
				t.Errorf("interactive CommandLine() = %q, want no BatchMode", interactive)
			}
		})
	}
}

func TestInvalidSSHAddresses(t *testing.T) {
	const password = "hunter2"
	tests := []struct{ name, address string }{
		{name: "empty", address: "ssh://"},
		{name: "no host", address: "ssh:///data"},
		{name: "no path", address: "ssh://h"},
		{name: "only a slash as path", address: "ssh://h/"},
		{name: "empty user", address: "ssh://@h/data"},
		{name: "empty port", address: "ssh://h:/data"},
		{name: "port zero", address: "ssh://h:0/data"},
		{name: "port too large", address: "ssh://h:65536/data"},
		{name: "host is an option", address: "ssh://-oProxyCommand=id/data"},
		{name: "user is an option", address: "ssh://-l@h/data"},
		{name: "host after a user is an option", address: "ssh://u@-h/data"},
		{name: "command in host", address: "ssh://`id`/data"},
		{name: "command in user", address: "ssh://$(id)@h/data"},
		{name: "space in host", address: "ssh://h h/data"},
		{name: "option in brackets", address: "ssh://[-h]/data"},
		{name: "command in IPv6 zone", address: "ssh://[::1%`id`]/data"},
		{name: "IPv6 without brackets", address: "ssh://::1/data"},
		{name: "line break in path", address: "ssh://h/a\nb"},
		{name: "password", address: "ssh://u:" + password + "@h/data"},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			_, err := Parse(test.address)
			if err == nil {
				t.Fatalf("Parse(%q) succeeded, want an error", test.address)
			}
			if strings.Contains(err.Error(), password) {
				t.Errorf("Parse(%q) = %v, want an error without the password", test.address, err)
			}
		})
	}
}

func TestOnlyEndOfStderrIsKept(t *testing.T) {
	var stderr tailWriter
	for range 1000 {
		fmt.Fprint(&stderr, strings.Repeat("banner\n", 100))
	}
	const lastLine = "the error"
	fmt.Fprintln(&stderr, lastLine)

	if len(stderr.tail) > maxStderrBytes {
		t.Errorf("kept %d bytes, want at most %d", len(stderr.tail), maxStderrBytes)
	}
	lines := LastLines(string(stderr.tail))
	if len(lines) != maxStderrLines {
		t.Fatalf("LastLines() = %q, want %d lines", lines, maxStderrLines)
	}
	if got := lines[len(lines)-1]; got != lastLine {
		t.Errorf("last line = %q, want %q", got, lastLine)
	}
}

func TestTooMuchOutputStopsTransfer(t *testing.T) {
	const input = "four"
	var stored strings.Builder
	isStopped := false
	stdout := limitedWriter{out: &stored, remaining: int64(len(input)) - 1, stop: func() { isStopped = true }}

	if _, err := stdout.Write([]byte(input)); err == nil {
		t.Error("Write() beyond the limit succeeded, want an error")
	}
	if !isStopped {
		t.Error("Write() beyond the limit did not stop the transfer")
	}
	if stored.Len() > 0 {
		t.Errorf("Write() beyond the limit stored %q, want nothing", stored.String())
	}
}
