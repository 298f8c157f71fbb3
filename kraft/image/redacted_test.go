package image

import (
	"testing"

	"github.com/kraftctl/kraftctl/kraft/release"
)

// TestRedacted checks that Image.Redacted names an entry whose secret was replaced by the
// redaction marker. Of several such entries, it names the first in byte order.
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

func TestIsRedactedValue(t *testing.T) {
	tests := []struct {
		name  string
		value string
		want  bool
	}{
		{name: "empty", value: "", want: false},
		{name: "word similar to the marker", value: "redacted", want: false},
		{name: "only the marker", value: release.Redacted, want: true},
		{name: "marker inside a URL", value: "https://joe:" + release.Redacted + "@host", want: true},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			if got := IsRedactedValue(test.value); got != test.want {
				t.Errorf("IsRedactedValue(%q) = %t, want %t", test.value, got, test.want)
			}
		})
	}
}
