package java_test

import (
	"encoding/base64"
	"testing"

	"github.com/kraftctl/kraftctl/internal/java"
)

// The expected results in this file are those of Base64.getDecoder().decode on OpenJDK
// 17.0.15.

func TestDecodeBase64AcceptsValidInput(t *testing.T) {
	tests := []struct{ name, input, want string }{
		{name: "empty", input: "", want: ""},
		{name: "one byte with padding", input: "QQ==", want: "A"},
		{name: "one byte without padding", input: "QQ", want: "A"},
		{name: "unused bits are set", input: "QR", want: "A"},
		{name: "two bytes with padding", input: "QUI=", want: "AB"},
		{name: "two bytes without padding", input: "QUI", want: "AB"},
		{name: "three bytes", input: "QUJD", want: "ABC"},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			got, err := java.DecodeBase64(test.input, base64.StdEncoding)
			if err != nil {
				t.Fatalf("DecodeBase64(%q): %v", test.input, err)
			}
			if string(got) != test.want {
				t.Errorf("DecodeBase64(%q) = %q, want %q", test.input, got, test.want)
			}
		})
	}
}

func TestDecodeBase64RejectsInvalidInput(t *testing.T) {
	inputs := map[string]string{
		"single character":       "Q",
		"single last character":  "QUJDQ",
		"too much padding":       "Q===",
		"too little padding":     "QQ=",
		"letter in the padding":  "QQ=x",
		"only padding":           "====",
		"data after the padding": "QQ==QQ==",
		"space":                  "Q Q=",
		"non-ASCII character":    "Qé==",
		"character of base64url": "Q_==",
		"line break":             "QU\nI=",
	}

	for name, input := range inputs {
		t.Run(name, func(t *testing.T) {
			if got, err := java.DecodeBase64(input, base64.StdEncoding); err == nil {
				t.Errorf("DecodeBase64(%q) = %q, want an error", input, got)
			}
		})
	}
}
