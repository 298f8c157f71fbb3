package java

import (
	"slices"
	"testing"
)

// formatEntries returns each entry as "key=value".
func formatEntries(entries []Entry) []string {
	var formatted []string
	for _, entry := range entries {
		formatted = append(formatted, entry.Key+"="+entry.Value)
	}
	return formatted
}

// sampleProperties returns properties in which line 3 overrides line 1.
func sampleProperties(t *testing.T) *Properties {
	t.Helper()
	const text = "a=1\nb=${c}\na=2\n=empty\n"
	props, err := ParseProperties([]byte(text))
	if err != nil {
		t.Fatalf("ParseProperties(%q): %v", text, err)
	}
	return props
}

func TestGetAndLookup(t *testing.T) {
	tests := []struct {
		name      string
		key       string
		wantFound bool
		wantValue string
		wantLine  int
	}{
		{name: "last value wins", key: "a", wantFound: true, wantValue: "2", wantLine: 3},
		{name: "variables are not expanded", key: "b", wantFound: true, wantValue: "${c}", wantLine: 2},
		{name: "missing key", key: "x", wantFound: false},
	}

	props := sampleProperties(t)
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			value, found := props.Get(test.key)
			if value != test.wantValue || found != test.wantFound {
				t.Errorf("Get(%q) = %q, %t; want %q, %t", test.key, value, found, test.wantValue, test.wantFound)
			}

			entry, found := props.Lookup(test.key)
			if found != test.wantFound {
				t.Errorf("Lookup(%q) found = %t, want %t", test.key, found, test.wantFound)
			}
			if entry.KeyPos.Line != test.wantLine {
				t.Errorf("Lookup(%q) line = %d, want %d", test.key, entry.KeyPos.Line, test.wantLine)
			}
		})
	}
}

func TestEntryLists(t *testing.T) {
	props := sampleProperties(t)
	tests := []struct {
		method  string
		entries []Entry
		want    []string
	}{
		{method: "Entries", entries: props.Entries(), want: []string{"a=1", "b=${c}", "a=2", "=empty"}},
		{method: "EffectiveEntries", entries: props.EffectiveEntries(), want: []string{"b=${c}", "a=2", "=empty"}},
		{method: "OverriddenEntries", entries: props.OverriddenEntries(), want: []string{"a=1"}},
	}

	for _, test := range tests {
		if got := formatEntries(test.entries); !slices.Equal(got, test.want) {
			t.Errorf("%s() = %q, want %q", test.method, got, test.want)
		}
	}
}

func TestAddOverridesEarlierValue(t *testing.T) {
	props := sampleProperties(t)
	added := Entry{Key: "b", Value: "over"}
	props.Add(added)
	if got, _ := props.Get(added.Key); got != added.Value {
		t.Errorf("Get(%q) after Add = %q, want %q", added.Key, got, added.Value)
	}
}
