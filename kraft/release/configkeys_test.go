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

func mustLookup(t *testing.T, r Release, name string) *ConfigKey {
	t.Helper()
	key, ok := LookupConfigKey(r, name)
	if !ok {
		t.Fatalf("LookupConfigKey(%s, %q) found no key", r, name)
	}
	return key
}

func TestLookupConfigKey(t *testing.T) {
	t.Run("number with a range", func(t *testing.T) {
		key := mustLookup(t, V4_0, "log.segment.bytes")
		if key.Type != TypeInt {
			t.Errorf("Type = %v, want %v", key.Type, TypeInt)
		}
		if key.Check != CheckRange {
			t.Errorf("Check = %v, want %v", key.Check, CheckRange)
		}
		if want := "1048576"; key.Min != want {
			t.Errorf("Min = %s, want %s", key.Min, want)
		}
	})

	t.Run("different range in an older release", func(t *testing.T) {
		key := mustLookup(t, V3_9, "log.segment.bytes")
		if want := "14"; key.Min != want {
			t.Errorf("Min = %s, want %s", key.Min, want)
		}
	})

	t.Run("list that must not be empty", func(t *testing.T) {
		key := mustLookup(t, V4_2, "listeners")
		if key.Type != TypeList {
			t.Errorf("Type = %v, want %v", key.Type, TypeList)
		}
		if key.EmptyAllowed {
			t.Error("EmptyAllowed = true, want false")
		}
	})

	t.Run("undefined keys", func(t *testing.T) {
		for _, name := range []string{"", "zzz", "LOG.DIRS", "zookeeper.connect"} {
			if key, ok := LookupConfigKey(V4_0, name); ok {
				t.Errorf("LookupConfigKey(4.0, %q) = %+v, want no key", name, key)
			}
		}
	})
}

func TestConfigKeyReleases(t *testing.T) {
	tests := []struct {
		key    string
		want   Range
		wantOK bool
	}{
		{key: "node.id", want: Since(V3_3), wantOK: true},
		{key: "zookeeper.connect", want: Until(V3_9), wantOK: true},
		{key: "no.such.key", want: Range{}, wantOK: false},
	}
	for _, test := range tests {
		if got, ok := ConfigKeyReleases(test.key); got != test.want || ok != test.wantOK {
			t.Errorf("ConfigKeyReleases(%q) = %v, %t; want %v, %t", test.key, got, ok, test.want, test.wantOK)
		}
	}
}

func TestSimilarConfigKey(t *testing.T) {
	tests := map[string]string{
		"LOG_DIRS":            "log.dirs",
		"num.netwrok.threads": "num.network.threads",
		"super.user":          "super.users",
		"my.plugin.url":       "",

		// Another word is not a typo.
		"fetch.min.bytes":              "",
		"FETCH_MIN_BYTES":              "",
		"max.insync.replicas":          "",
		"message.min.bytes":            "",
		"clean.leader.election.enable": "",
		"node.ip":                      "",
		"log.retention.gb":             "",
		"log.segment.mbytes":           "",
		"log.retention.s":              "",
		"sasl.protocol":                "",
		"sasl.enabled.protocols":       "",
		"ssl.enabled.mechanisms":       "",

		// A plural, a long word or a separator is a slip, even if the result has only words of Kafka's keys.
		"controller.listener.name":        "controller.listener.names",
		"log.retention.check.internal.ms": "log.retention.check.interval.ms",
		"min.in.sync.replicas":            "min.insync.replicas",

		// A typo in or next to such a word is still found.
		"fetch.max.byte":          "fetch.max.bytes",
		"mni.insync.replicas":     "min.insync.replicas",
		"replica.fetch.min.byte":  "replica.fetch.min.bytes",
		"replica.fetch.mni.bytes": "replica.fetch.min.bytes",

		// The suggestion keeps the unit.
		"log.retention.mins": "log.retention.minutes",
		"log.retention.hr":   "log.retention.hours",
		"log.retention.sm":   "log.retention.ms",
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
	tests := map[ConfigType]string{TypeString: "STRING", TypeDouble: "DOUBLE", TypeClass: "CLASS"}
	for configType, want := range tests {
		if got := configType.String(); got != want {
			t.Errorf("ConfigType(%d).String() = %q, want %q", configType, got, want)
		}
	}
}

func BenchmarkLookupConfigKey(b *testing.B) {
	for b.Loop() {
		LookupConfigKey(V4_4, "listeners")
	}
}
