package transport

import (
	"slices"
	"strings"
	"testing"
	"time"
)

func TestSSHCommandLine(t *testing.T) {
	options := Options{Command: "sudo -u kafka kraftctl", ConnectTimeout: 1500 * time.Millisecond}
	// Each address maps to the expected end of its command line.
	tests := map[string][]string{
		"ssh://kafka1/var/lib/kafka": {"--", "kafka1", "sudo -u kafka kraftctl collect /var/lib/kafka"},
		"ssh://a@corp@[::1]:2222/data": {
			"-l", "a@corp", "-p", "2222", "--", "::1", "sudo -u kafka kraftctl collect /data",
		},
		"ssh://h/it's $(id); a": {"--", "h", `sudo -u kafka kraftctl collect '/it'\''s $(id); a'`},
	}

	for address, want := range tests {
		endpoint, err := Parse(address)
		if err != nil {
			t.Errorf("%s: %v", address, err)
			continue
		}

		want = append([]string{"ConnectTimeout=2", "-o", "BatchMode=yes"}, want...)
		if got := endpoint.CommandLine(options); !slices.Equal(got[len(got)-len(want):], want) {
			t.Errorf("%s: got %q, want it to end in %q", address, got, want)
		}
		if got := endpoint.CommandLine(Options{Interactive: true}); slices.Contains(got, "BatchMode=yes") {
			t.Errorf("%s: got %q, want no BatchMode on a terminal", address, got)
		}
	}
}

func TestInvalidSSHAddresses(t *testing.T) {
	for _, address := range []string{
		"ssh://", "ssh:///data", "ssh://h", "ssh://h/", "ssh://@h/data", "ssh://h:/data", "ssh://h:0/data",
		"ssh://h:65536/data", "ssh://-oProxyCommand=id/data", "ssh://-l@h/data", "ssh://u@-h/data",
		"ssh://`id`/data", "ssh://$(id)@h/data", "ssh://h h/data", "ssh://[-h]/data", "ssh://[::1%`id`]/data",
		"ssh://::1/data", "ssh://h/a\nb", "ssh://u:hunter2@h/data",
	} {
		if _, err := Parse(address); err == nil || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%q: got the error %v, want one that does not contain a password", address, err)
		}
	}
}

// TestOutputIsBounded checks that only the end of standard error is kept, and that too
// much standard output stops the transfer.
func TestOutputIsBounded(t *testing.T) {
	var stderr tailWriter
	for range 1000 {
		_, _ = stderr.Write([]byte(strings.Repeat("banner\n", 100)))
	}
	_, _ = stderr.Write([]byte("the error\n"))
	lines := LastLines(string(stderr.tail))
	if len(stderr.tail) > maxStderrBytes || len(lines) != maxStderrLines || lines[len(lines)-1] != "the error" {
		t.Errorf("kept %d bytes and the lines %q, want only the end", len(stderr.tail), lines)
	}

	var stored strings.Builder
	isStopped := false
	stdout := limitedWriter{out: &stored, remaining: 3, stop: func() { isStopped = true }}
	if _, err := stdout.Write([]byte("four")); err == nil || !isStopped || stored.Len() > 0 {
		t.Errorf("got error %v, stopped=%t and %q; want the transfer to stop", err, isStopped, stored.String())
	}
}
