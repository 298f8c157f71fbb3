package java_test

import (
	"encoding/base64"
	"testing"

	"github.com/kraftctl/kraftctl/internal/java"
)

// TestDecodeBase64 uses the results of Base64.getDecoder().decode on OpenJDK 17.0.15.
func TestDecodeBase64(t *testing.T) {
	valid := map[string]string{
		"":     "",
		"QQ==": "A",
		"QQ":   "A",
		"QR":   "A",
		"QUI=": "AB",
		"QUI":  "AB",
		"QUJD": "ABC",
	}
	for text, want := range valid {
		if got, err := java.DecodeBase64(text, base64.StdEncoding); err != nil || string(got) != want {
			t.Errorf("DecodeBase64(%q) = %q, %v; want %q", text, got, err, want)
		}
	}

	invalid := []string{
		"Q",
		"QUJDQ",
		"Q===",
		"QQ=",
		"QQ=x",
		"====",
		"QQ==QQ==",
		"Q Q=",
		"Qé==",
		"Q_==",
		"QU\nI=",
	}
	for _, text := range invalid {
		if got, err := java.DecodeBase64(text, base64.StdEncoding); err == nil {
			t.Errorf("DecodeBase64(%q) = %q; want an error", text, got)
		}
	}
}
