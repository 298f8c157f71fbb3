package metadata

import (
	"slices"
	"testing"
)

func TestSecrets(t *testing.T) {
	for _, c := range []struct {
		rec  Record
		want []string
	}{
		{rec: &ConfigRecord{Name: "ssl.key.password", Value: Str("hunter2")}, want: []string{"value"}},
		{rec: &ConfigRecord{Name: "ssl.key.password"}, want: nil},
		{rec: &ConfigRecord{Name: "retention.ms", Value: Str("1")}, want: nil},
		{rec: &UserScramCredentialRecord{Name: "alice"}, want: []string{"salt", "storedKey", "serverKey"}},
		{rec: &DelegationTokenRecord{TokenId: "t"}, want: nil},
		{rec: &TopicRecord{Name: "t"}, want: nil},
		{rec: &Unknown{Key: 9999}, want: nil},
	} {
		if got := Secrets(c.rec); !slices.Equal(got, c.want) {
			t.Errorf("Secrets(%+v) = %v, want %v", c.rec, got, c.want)
		}
	}
}
