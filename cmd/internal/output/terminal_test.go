package output_test

import (
	"bytes"
	"testing"

	"github.com/kraftctl/kraftctl/cmd/internal/output"
)

func TestColored(t *testing.T) {
	tests := []struct {
		name string
		env  map[string]string
		want bool
	}{
		{
			name: "not a terminal",
			env:  nil,
			want: false,
		},
		{
			name: "forced",
			env:  map[string]string{"CLICOLOR_FORCE": "1"},
			want: true,
		},
		{
			name: "not forced",
			env:  map[string]string{"CLICOLOR_FORCE": "0"},
			want: false,
		},
		{
			name: "NO_COLOR overrides force",
			env:  map[string]string{"CLICOLOR_FORCE": "1", "NO_COLOR": "1"},
			want: false,
		},
		{
			name: "force overrides dumb terminal",
			env:  map[string]string{"CLICOLOR_FORCE": "1", "TERM": "dumb"},
			want: true,
		},
		{
			name: "disabled",
			env:  map[string]string{"CLICOLOR": "0"},
			want: false,
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			lookupEnv := func(key string) (string, bool) {
				value, ok := test.env[key]
				return value, ok
			}
			if got := output.Colored(&bytes.Buffer{}, lookupEnv); got != test.want {
				t.Errorf("Colored with environment %v = %t, want %t", test.env, got, test.want)
			}
		})
	}
}
