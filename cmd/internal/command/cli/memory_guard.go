package cli

// This file ends the process with a message before it runs out of memory. A small compressed log
// can describe an arbitrarily large cluster. Go cannot recover from a failed allocation, and the
// kernel kills a process without a word, so the use of memory is watched from the side.

import (
	"cmp"
	"fmt"
	"math"
	"os"
	"runtime/debug"
	"runtime/metrics"
	"slices"
	"sync/atomic"
	"time"

	"github.com/KimMachineGun/automemlimit/memlimit"

	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/internal/text"
)

const (
	// defaultMemoryCeiling applies unless GOMEMLIMIT is higher. A million topics with configurations
	// need about a quarter of it.
	defaultMemoryCeiling = 8 << 30

	// minGuardInterval is so short that the process allocates only a few megabytes between two checks.
	minGuardInterval = 5 * time.Millisecond
	maxGuardInterval = 3 * time.Second

	// maxGrowthPerSecond is more than the bytes that a process can fill with decoded records in a second.
	maxGrowthPerSecond = 2 << 30

	// The ceiling is not even looked up for a command that stays below both of these.
	unguardedMemory = 16 << 20
	unguardedTime   = 100 * time.Millisecond
)

// A memoryCeiling is a limit on the memory of this process.
type memoryCeiling struct {
	bytes int64
	// outsideRuntime is the part of bytes that the Go runtime's statistics do not cover.
	outsideRuntime int64

	origin string // completes "the limit of 1.0 GiB, which ..."
	hint   string
}

// available returns the number of bytes that are left for the Go runtime.
func (c memoryCeiling) available() int64 { return c.bytes - c.outsideRuntime }

// reserve returns the part of the available bytes that is kept for the garbage of one collection
// and for the allocations between two checks.
func (c memoryCeiling) reserve() int64 {
	const usualMinimum = 32 << 20
	return min(max(c.available()/8, usualMinimum), c.available()/4)
}

// collectorLimit returns the highest memory limit that the garbage collector may have.
func (c memoryCeiling) collectorLimit() int64 { return c.available() - c.reserve() }

// isReached reports whether the garbage collector cannot keep the process below the ceiling.
func (c memoryCeiling) isReached(use memoryUse) bool {
	return use.live > c.collectorLimit() || use.total > c.available()-c.reserve()/2
}

// safePause returns how long the process cannot reach the ceiling, even if a log explodes at once. Each
// wakeup costs processor time, which adds up in a command that waits for hours.
func (c memoryCeiling) safePause(use memoryUse) time.Duration {
	seconds := min(float64(c.collectorLimit()-use.total)/maxGrowthPerSecond, maxGuardInterval.Seconds())
	return max(minGuardInterval, time.Duration(seconds*float64(time.Second)))
}

// memoryUse is the memory of the Go runtime, in bytes.
type memoryUse struct {
	total int64 // all that it has not returned to the operating system
	live  int64 // the objects that the last collection has kept
}

func readMemoryUse() memoryUse {
	samples := []metrics.Sample{
		{Name: "/memory/classes/total:bytes"},
		{Name: "/memory/classes/heap/released:bytes"},
		{Name: "/gc/heap/live:bytes"},
	}
	metrics.Read(samples)

	value := func(i int) int64 { return int64(samples[i].Value.Uint64()) } //nolint:gosec // a memory size fits
	return memoryUse{total: value(0) - value(1), live: value(2)}
}

// guardedLimit is the [memoryCeiling.collectorLimit] of the process, or 0 while that is unknown.
var guardedLimit atomic.Int64

// setMemoryLimit is like [debug.SetMemoryLimit], but stays below the ceiling.
func setMemoryLimit(limit int64) (previous int64) {
	return debug.SetMemoryLimit(min(limit, cmp.Or(guardedLimit.Load(), math.MaxInt64)))
}

// GuardMemory ends the process with an error message and the given exit code when it approaches the
// memory that it may use. It has no effect if the command does not own the process.
func (app *App) GuardMemory(exitCode int) {
	if !app.OwnsProcess {
		return
	}

	// Without the variable, the runtime's limit is not the user's.
	configured := int64(0)
	if !app.controlsMemory() {
		configured = debug.SetMemoryLimit(-1)
	}

	go func() {
		ceiling := waitForMemoryCeiling(func() memoryCeiling {
			ceiling := lowestMemoryCeiling(configured)
			guardedLimit.Store(ceiling.collectorLimit())
			setMemoryLimit(debug.SetMemoryLimit(-1))
			return ceiling
		})

		// The command is still running, and may be using app.Err.
		app.Progress.Stop()
		stage.RemoveDrafts()
		fmt.Fprintf(os.Stderr, "kraftctl: out of memory: the input needs more than the limit of %s, which %s\n"+
			"  hint: %s\n", text.ByteSize(ceiling.bytes), ceiling.origin, ceiling.hint)
		os.Exit(exitCode)
	}()
}

// waitForMemoryCeiling returns the ceiling once the process has reached it.
func waitForMemoryCeiling(lookUp func() memoryCeiling) memoryCeiling {
	for began := time.Now(); time.Since(began) < unguardedTime && readMemoryUse().total < unguardedMemory; {
		time.Sleep(minGuardInterval)
	}

	ceiling := lookUp()
	for use := readMemoryUse(); !ceiling.isReached(use); use = readMemoryUse() {
		time.Sleep(ceiling.safePause(use))
	}
	return ceiling
}

// lowestMemoryCeiling returns the limit that the process reaches first. configured is GOMEMLIMIT, or 0.
func lowestMemoryCeiling(configured int64) memoryCeiling {
	ceilings := append(resourceCeilings(), memoryCeiling{
		bytes:  max(defaultMemoryCeiling, configured),
		origin: "protects this machine",
		hint:   "if you trust the input, set GOMEMLIMIT to a higher limit, such as GOMEMLIMIT=32GiB",
	})

	// An error means that there is no such limit.
	if limit, err := memlimit.FromCgroup(); err == nil {
		ceilings = append(ceilings, memoryCeiling{
			bytes:  int64(min(limit, math.MaxInt64)), //nolint:gosec // bounded by min
			origin: "the container or cgroup sets",
			hint:   "if you trust the input, raise the memory limit of the container or service",
		})
	}
	if size, err := memlimit.FromSystem(); err == nil {
		ceilings = append(ceilings, memoryCeiling{
			bytes:  int64(min(size, math.MaxInt64)), //nolint:gosec // bounded by min
			origin: "is all memory of this machine",
			hint:   "if you trust the input, run the command on a machine with more memory",
		})
	}
	return slices.MinFunc(ceilings, func(a, b memoryCeiling) int { return cmp.Compare(a.available(), b.available()) })
}
