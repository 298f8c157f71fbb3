package cli

import (
	"testing"
	"time"
)

func TestMemoryCeiling(t *testing.T) {
	const mib = 1 << 20
	tests := []struct {
		name    string
		ceiling memoryCeiling
		use     memoryUse
		want    bool
	}{
		{"a large cluster", memoryCeiling{bytes: 256 * mib}, memoryUse{total: 234 * mib, live: 208 * mib}, false},
		{"a small container", memoryCeiling{bytes: 32 * mib}, memoryUse{total: 20 * mib, live: 10 * mib}, false},
		{"garbage fills the reserve", memoryCeiling{bytes: 1024 * mib}, memoryUse{total: 970 * mib}, true},
		{"no room for garbage", memoryCeiling{bytes: 1024 * mib}, memoryUse{total: 920 * mib, live: 900 * mib}, true},
		{"mappings", memoryCeiling{bytes: 256 * mib, outsideRuntime: 64 * mib}, memoryUse{total: 190 * mib}, true},
	}
	for _, test := range tests {
		if got := test.ceiling.isReached(test.use); got != test.want {
			t.Errorf("%s: %+v.isReached(%+v) = %t, want %t", test.name, test.ceiling, test.use, got, test.want)
		}
	}
}

func TestSafePause(t *testing.T) {
	const mib = 1 << 20
	tests := []struct {
		name           string
		ceiling, total int64
		want           time.Duration
	}{
		{"an idle process", 8192 * mib, 20 * mib, maxGuardInterval},
		{"a container", 256 * mib, 96 * mib, 62500 * time.Microsecond},
		{"close to the ceiling", 256 * mib, 220 * mib, minGuardInterval},
		{"within the reserve", 256 * mib, 230 * mib, minGuardInterval},
	}
	for _, test := range tests {
		if got := (memoryCeiling{bytes: test.ceiling}).safePause(memoryUse{total: test.total}); got != test.want {
			t.Errorf("%s: safePause(%d) below %d = %v, want %v", test.name, test.total, test.ceiling, got, test.want)
		}
	}
}
