package sniff

import "testing"

func TestAnyPlaceholder(t *testing.T) {
	for value, want := range map[string]string{
		"a-${ID}": "${ID}", "${ID:-1}": "${ID:-1}", "$HOST:9092": "$HOST", "__ID__": "__ID__", "<HOST>": "<HOST>",
		"${env:ID}": "", "<nil>": "", "1@kafka:9093": "",
	} {
		if got := AnyPlaceholder().FindString(value); got != want {
			t.Errorf("the placeholder in %q is %q, want %q", value, got, want)
		}
	}
}

func TestWithDefaults(t *testing.T) {
	for value, want := range map[string]string{
		"${A:-1},${B:=2}": "1,2", `${A="x"}`: "x", "$${A:-1}": "$${A:-1}", "${A}": "${A}",
	} {
		if got := WithDefaults(value); got != want {
			t.Errorf("WithDefaults(%q) = %q, want %q", value, got, want)
		}
	}
}
