package release

import (
	"slices"
	"strings"
	"testing"
)

func TestConfigKeysMatchTable(t *testing.T) {
	for _, r := range All() {
		keys := ConfigKeys(r)
		for i := range configKeys {
			key := &configKeys[i]
			got := slices.Contains(keys, key)
			if want := key.Contains(r); got != want {
				t.Errorf("ConfigKeys(%s) contains row %d (%s) = %t, want %t", r, i, key.Name, got, want)
			}
		}

		for _, key := range keys {
			if found, ok := LookupConfigKey(r, key.Name); !ok || found != key {
				t.Errorf("LookupConfigKey(%s, %q) = %+v, %t; want %+v, true", r, key.Name, found, ok, key)
			}
		}
	}
}

func TestConfigKeysAreSorted(t *testing.T) {
	byNameAndRelease := func(a, b ConfigKey) int {
		if c := strings.Compare(a.Name, b.Name); c != 0 {
			return c
		}
		return int(a.Since) - int(b.Since)
	}
	if !slices.IsSortedFunc(configKeys[:], byNameAndRelease) {
		t.Error("configKeys is not sorted by name and release, which the binary search requires")
	}

	for i, key := range configKeys {
		if key.Until < key.Since {
			t.Errorf("row %d (%s): Until = %s, want at least %s", i, key.Name, key.Until, key.Since)
		}
	}
}

func TestLookupConfigKey(t *testing.T) {
	key, ok := LookupConfigKey(V4_0, "log.segment.bytes")
	if !ok {
		t.Fatalf("LookupConfigKey(%s, log.segment.bytes) found no key", V4_0)
	}
	if key.Type != TypeInt {
		t.Errorf("log.segment.bytes in 4.0: Type = %v, want TypeInt", key.Type)
	}
	if key.Check != CheckRange {
		t.Errorf("log.segment.bytes in 4.0: Check = %v, want CheckRange", key.Check)
	}
	if key.Min != "1048576" {
		t.Errorf("log.segment.bytes in 4.0: Min = %v, want 1048576", key.Min)
	}
	if key, _ := LookupConfigKey(V3_9, "log.segment.bytes"); key.Min != "14" {
		t.Errorf("log.segment.bytes in 3.9 is %+v, want the minimum 14", key)
	}

	for _, name := range []string{"", "zzz", "LOG.DIRS", "zookeeper.connect"} {
		if key, ok := LookupConfigKey(V4_0, name); ok {
			t.Errorf("LookupConfigKey(4.0, %q) = %+v, want no key", name, key)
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
		if got := strings.Join(names, " "); got != want {
			t.Errorf("%s requires %q, want %q", r, got, want)
		}
	}
}

func TestConfigTypeNames(t *testing.T) {
	if got := TypeString.String(); got != "STRING" {
		t.Errorf("TypeString.String() = %v, want STRING", got)
	}
	if got := TypeClass.String(); got != "CLASS" {
		t.Errorf("TypeClass.String() = %v, want CLASS", got)
	}
	if got := TypeDouble.String(); got != "DOUBLE" {
		t.Errorf("TypeDouble.String() = %v, want DOUBLE", got)
	}
}

func BenchmarkLookupConfigKey(b *testing.B) {
	for b.Loop() {
		LookupConfigKey(V4_4, "listeners")
	}
}
