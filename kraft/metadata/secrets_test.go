package metadata

import (
	"slices"
	"testing"
)

func TestSecrets(t *testing.T) {
	tests := []struct {
		name string
		rec  Record
		want []string
	}{
		{
			name: "sensitive config",
			rec:  &ConfigRecord{Name: "ssl.key.password", Value: Str("hunter2")},
			want: []string{"value"},
		},
		{
			name: "SCRAM credential",
			rec:  &UserScramCredentialRecord{Name: "alice"},
			want: []string{"salt", "storedKey", "serverKey"},
		},
		{name: "sensitive config with a null value", rec: &ConfigRecord{Name: "ssl.key.password"}, want: nil},
		{name: "ordinary config", rec: &ConfigRecord{Name: "retention.ms", Value: Str("1")}, want: nil},
		{name: "delegation token", rec: &DelegationTokenRecord{TokenId: "t"}, want: nil},
		{name: "topic", rec: &TopicRecord{Name: "t"}, want: nil},
		{name: "unknown type", rec: &Unknown{Key: 9999}, want: nil},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			if got := Secrets(test.rec); !slices.Equal(got, test.want) {
				t.Errorf("Secrets(%+v) = %q, want %q", test.rec, got, test.want)
			}
		})
	}
}
