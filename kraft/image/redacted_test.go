package image

import (
	"testing"

	"github.com/kraftctl/kraftctl/kraft/release"
)

// TestRedacted checks that Image.Redacted names the first entry whose secret was replaced
// by the redaction marker.
func TestRedacted(t *testing.T) {
	type users = map[User]*Credential
	marker := []byte(release.Redacted)
	alice := User{Name: "alice"}
	bob := User{Name: "bob"}
	config := func(name, value string) map[Resource]map[string]string {
		return map[Resource]map[string]string{{Type: BrokerConfig, Name: "1"}: {name: value}}
	}

	tests := []struct {
		name string
		img  Image
		want string
	}{
		{name: "empty"},
		{name: "intact user", img: Image{Users: users{alice: {Salt: []byte("salt"), StoredKey: []byte("key")}}}},
		{name: "intact config", img: Image{Configs: config("retention.ms", "1")}},
		{
			name: "stored key",
			img:  Image{Users: users{alice: {Salt: []byte("salt"), StoredKey: marker}}},
			want: "SCRAM user alice",
		},
		{
			name: "two users",
			img:  Image{Users: users{bob: {Salt: marker}, alice: {Salt: marker}}},
			want: "SCRAM user alice",
		},
		{
			name: "config",
			img:  Image{Configs: config("ssl.key.password", release.Redacted)},
			want: "configuration ssl.key.password",
		},
		{
			name: "config and user",
			img:  Image{Configs: config("a", release.Redacted), Users: users{bob: {Salt: marker}}},
			want: "SCRAM user bob",
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			if got := test.img.Redacted(); got != test.want {
				t.Errorf("Redacted() = %q, want %q", got, test.want)
			}
		})
	}
}

func TestRedactedValue(t *testing.T) {
	tests := map[string]bool{
		"":               false,
		"redacted":       false,
		release.Redacted: true,
		"https://joe:" + release.Redacted + "@host": true,
	}
	for value, want := range tests {
		if got := IsRedactedValue(value); got != want {
			t.Errorf("RedactedValue(%q) = %t, want %t", value, got, want)
		}
	}
}
