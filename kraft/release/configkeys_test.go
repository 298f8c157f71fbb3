package release

import (
	"slices"
	"strings"
	"testing"
)

func TestConfigKeysAreInOrder(t *testing.T) {
	for _, r := range All() {
		keys := ConfigKeys(r)
		for i := range configKeys {
			if key := &configKeys[i]; key.Contains(r) != slices.Contains(keys, key) {
				t.Errorf("%s: row %d, %s, is missing or does not belong there", r, i, key.Name)
			}
		}

		for _, key := range keys {
			if found, ok := LookupConfigKey(r, key.Name); !ok || found != key {
				t.Errorf("%s: %s is not found by its name", r, key.Name)
			}
		}
	}
}

func TestConfigKeysAreSorted(t *testing.T) {
	if !slices.IsSortedFunc(configKeys[:], func(a, b ConfigKey) int {
		if c := strings.Compare(a.Name, b.Name); c != 0 {
			return c
		}
		return int(a.Since) - int(b.Since)
	}) {
		t.Error("a binary search needs the rows sorted by name and release")
	}

	for i, key := range configKeys {
		if key.Until < key.Since {
			t.Errorf("row %d is %+v", i, key)
		}
	}
}

func TestLookupConfigKey(t *testing.T) {
	key, ok := LookupConfigKey(V4_0, "log.segment.bytes")
	if !ok || key.Type != TypeInt || key.Check != CheckRange || key.Min != "1048576" {
		t.Errorf("log.segment.bytes in 4.0 is %+v, want an INT of at least 1048576", key)
	}
	if key, _ := LookupConfigKey(V3_9, "log.segment.bytes"); key.Min != "14" {
		t.Errorf("log.segment.bytes in 3.9 is %+v, want the minimum 14", key)
	}

	for _, name := range []string{"", "zzz", "LOG.DIRS", "zookeeper.connect"} {
		if key, ok := LookupConfigKey(V4_0, name); ok {
			t.Errorf("4.0 knows %q: %+v", name, key)
		}
	}
	if key, _ := LookupConfigKey(V4_2, "listeners"); key.Type != TypeList || key.EmptyAllowed {
		t.Errorf("listeners in 4.2 is %+v, want a list that must not be empty", key)
	}
}

func TestConfigKeyReleases(t *testing.T) {
	tests := map[string]Range{
		"node.id":           Since(V3_3),
		"zookeeper.connect": Until(V3_9),
		"no.such.key":       {},
	}
	for name, want := range tests {
		if got, known := ConfigKeyReleases(name); got != want || known != (want != Range{}) {
			t.Errorf("ConfigKeyReleases(%q) = %v, %t; want %v", name, got, known, want)
		}
	}
}

func TestSimilarConfigKey(t *testing.T) {
	tests := map[string]string{
		"LOG_DIRS":            "log.dirs",
		"num.netwrok.threads": "num.network.threads",
		"super.user":          "super.users",
		"my.plugin.url":       "",
	}
	for name, want := range tests {
		if got, _ := SimilarConfigKey(V4_4, name); got != want {
			t.Errorf("SimilarConfigKey(%q) = %q, want %q", name, got, want)
		}
	}
}

func TestRequiredConfigKeys(t *testing.T) {
	tests := map[Release]string{
		V3_9: "",
		V4_0: "process.roles node.id",
		V4_2: "process.roles node.id controller.listener.names",
	}
	for r, want := range tests {
		var names []string
		for _, key := range ConfigKeys(r) {
			if key.Kind == DefaultRequired {
				names = append(names, key.Name)
			}
		}
		if have := strings.Join(names, " "); have != want {
			t.Errorf("%s requires %q, want %q", r, have, want)
		}
	}
}

func TestConfigTypeNames(t *testing.T) {
	if TypeString.String() != "STRING" || TypeClass.String() != "CLASS" || TypeDouble.String() != "DOUBLE" {
		t.Errorf("got %s, %s and %s; want STRING, CLASS and DOUBLE", TypeString, TypeClass, TypeDouble)
	}
}

func BenchmarkLookupConfigKey(b *testing.B) {
	for b.Loop() {
		LookupConfigKey(V4_4, "listeners")
	}
}
