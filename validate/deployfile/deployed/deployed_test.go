package deployed

import (
	"testing"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/release"
)

func TestLocationsMayEqual(t *testing.T) {
	inProject := Location{Kind: DockerVolume, Name: "data", Scope: "shop", InProject: true}
	tests := []struct {
		a, b Location
		want bool
	}{
		{NewLocation(Claim, "data", "prod"), NewLocation(Claim, "data", ""), true},
		{NewLocation(Claim, "data", "prod"), NewLocation(Claim, "data", "test"), false},
		{NewLocation(Claim, "data", ""), NewLocation(Claim, "data", "").Below("kraft"), false},
		{NewLocation(Claim, "data", ""), NewLocation(DockerVolume, "data", ""), false},
		{NewLocation(Claim, "${NAME}", ""), NewLocation(DockerVolume, "data", ""), true},
		{NewLocation(HostDirectory, "./data", ""), NewLocation(HostDirectory, "/srv/data", ""), true},
		{NewLocation(HostDirectory, "./data", ""), NewLocation(HostDirectory, "/srv/metadata", ""), false},
		{inProject, NewLocation(DockerVolume, "shop_data", ""), true},
		{inProject, NewLocation(DockerVolume, "other_data", ""), false},
	}
	for _, test := range tests {
		if forth, back := test.a.MayEqual(test.b), test.b.MayEqual(test.a); forth != test.want || back != test.want {
			t.Errorf("%s and %s: MayEqual = %t and %t, want %t", test.a, test.b, forth, back, test.want)
		}
	}
}

func TestPortMappingsOverlap(t *testing.T) {
	m := PortMapping{Host: 9092, Address: "127.0.0.1"}
	for other, want := range map[PortMapping]bool{
		{Host: 9092}:                      true,
		{Host: 9093}:                      false,
		{Host: 9092, IsUDP: true}:         false,
		{Host: 9092, Address: "10.0.0.1"}: false,
	} {
		if got := m.Overlaps(other); got != want {
			t.Errorf("Overlaps(%+v) = %t, want %t", other, got, want)
		}
	}
}

func TestRedactSecrets(t *testing.T) {
	for excerpt, want := range map[string]string{
		"{A: 1, B: hunter2}":      "{A: 1, B: " + release.Redacted + "}",
		`{A: 1, B: "hunte\x722"}`: "", // the value cannot be located
	} {
		at := finding.Place{File: "a.yaml", Line: 1, Excerpt: excerpt}
		n := Node{
			Text:   []byte("node.id=1\nssl.key.password=hunter2\n"),
			Lines:  []finding.Place{at, at},
			Faults: []finding.Finding{{Place: at}},
		}
		n.RedactSecrets()
		for _, got := range append(n.Lines, n.Faults[0].Place) {
			if got.Excerpt != want {
				t.Errorf("%s became %q, want %q", excerpt, got.Excerpt, want)
			}
		}
	}
}
