package recovery

import (
	"fmt"
	"testing"
)

// flagValue formats an endpoint as a value of --set-endpoint.
func flagValue(endpoint Endpoint) string {
	return fmt.Sprintf("%d=%s", endpoint.Voter, endpoint)
}

func TestParseEndpoint(t *testing.T) {
	tests := []struct {
		name  string
		value string
		want  string
	}{
		{name: "host name", value: "1=CONTROLLER://host:9093", want: "1=CONTROLLER://host:9093"},
		{name: "lower-case listener", value: "12=controller://10.0.0.1:1", want: "12=CONTROLLER://10.0.0.1:1"},
		{name: "IPv6", value: "3=C-2.x_y://[2001:db8::1]:9093", want: "3=C-2.X_Y://[2001:db8::1]:9093"},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			endpoint, err := ParseEndpoint(test.value)
			if err != nil {
				t.Fatalf("ParseEndpoint(%q) failed: %v", test.value, err)
			}
			if got := flagValue(endpoint); got != test.want {
				t.Errorf("ParseEndpoint(%q) = %s, want %s", test.value, got, test.want)
			}
		})
	}
}

func TestParseEndpointErrors(t *testing.T) {
	const (
		badPort = "between 1 and 65535"
		badForm = "must have the form"
	)
	tests := []struct {
		name  string
		value string
		want  string
	}{
		{name: "port 0", value: "1=CONTROLLER://host:0", want: badPort},
		{name: "port too high", value: "1=CONTROLLER://host:65536", want: badPort},
		{name: "no port", value: "1=CONTROLLER://host", want: badForm},
		{name: "no ID", value: "CONTROLLER://host:1", want: badForm},
		{name: "colon in host", value: "1=CONTROLLER://a:b:1", want: badForm},
		{name: "no host", value: "1=CONTROLLER://:1", want: badForm},
		{name: "shell syntax in host", value: "1=C://$(id):1", want: badForm},
		{name: "ID too high", value: "4294967296=C://h:1", want: badForm},
		{name: "negative ID", value: "-1=C://h:1", want: badForm},
		{name: "empty", value: "", want: badForm},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			_, err := ParseEndpoint(test.value)
			checkErrorContains(t, fmt.Sprintf("ParseEndpoint(%q)", test.value), err, test.want)
		})
	}
}

// FuzzParseEndpoint checks that every valid endpoint survives formatting and parsing again.
func FuzzParseEndpoint(f *testing.F) {
	f.Add("1=CONTROLLER://host:9093")
	f.Add("3=C://[::1]:1")
	f.Fuzz(func(t *testing.T, value string) {
		want, err := ParseEndpoint(value)
		if err != nil {
			return
		}

		formatted := flagValue(want)
		got, err := ParseEndpoint(formatted)
		if err != nil {
			t.Fatalf("ParseEndpoint(%q) failed: %v", formatted, err)
		}
		if got != want {
			t.Errorf("ParseEndpoint(%q) = %+v, want %+v", formatted, got, want)
		}
	})
}
