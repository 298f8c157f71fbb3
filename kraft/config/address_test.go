package config

import "testing"

// TestAddressOrPlaceholder checks that an address with shell metacharacters is replaced.
func TestAddressOrPlaceholder(t *testing.T) {
	tests := map[string]string{
		"host-1.example:9093":  "host-1.example:9093",
		"[2001:db8::1%eth0]:1": "[2001:db8::1%eth0]:1",
		"my_host:65535":        "my_host:65535",
		"$(id):1":              "HOST:PORT",
		"a b:1":                "HOST:PORT",
		"a|b:1":                "HOST:PORT",
		"a&b:1":                "HOST:PORT",
		":1":                   "HOST:PORT",
		"host":                 "HOST:PORT",
		"host:$x":              "HOST:PORT",
		"":                     "HOST:PORT",
	}
	for server, want := range tests {
		if got := AddressOrPlaceholder(server, "HOST:PORT"); got != want {
			t.Errorf("AddressOrPlaceholder(%q) = %q, want %q", server, got, want)
		}
	}
}
