package image_test

import (
	"testing"

	"github.com/kraftctl/kraftctl/kraft/image"
)

func TestEndpointString(t *testing.T) {
	const unknownProtocol, ssl = -1, 1
	tests := []struct {
		host     string
		protocol int16
		want     string
	}{
		{host: "kafka1", protocol: unknownProtocol, want: "INTERNAL://kafka1:9092"},
		{host: "", protocol: unknownProtocol, want: "INTERNAL://:9092"},
		{host: "0:0:0:0:0:0:0:1", protocol: unknownProtocol, want: "INTERNAL://[0:0:0:0:0:0:0:1]:9092"},
		{host: "fe80::1%eth0", protocol: ssl, want: "INTERNAL://[fe80::1%eth0]:9092 (SSL)"},
	}
	for _, test := range tests {
		endpoint := image.Endpoint{Name: "INTERNAL", Host: test.host, Port: 9092, Protocol: test.protocol}
		if got := endpoint.String(); got != test.want {
			t.Errorf("%#v is formatted as %q, want %q", endpoint, got, test.want)
		}
	}
}
