package kafka

import (
	"errors"
	"io"
	"testing"
)

func TestServerFailureWithIPv6Zone(t *testing.T) {
	const server = "[fe80::1%eth0]:9092"
	err := serverFailure(server, "", "is unreachable: %w", io.EOF)

	const want = "[fe80::1%eth0]:9092 is unreachable: EOF"
	if got := err.Error(); got != want {
		t.Errorf("serverFailure(%q) = %q, want %q", server, got, want)
	}
	if !errors.Is(err, io.EOF) {
		t.Errorf("serverFailure(%q) = %v, want an error that wraps io.EOF", server, err)
	}
}
