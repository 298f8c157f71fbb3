package cli

import (
	"runtime/debug"
	"runtime/metrics"
	"sync/atomic"
	"time"
)

// softMemoryLimit, in bytes, leaves room within 256 MiB for the pages of the executable and for
// what is allocated while the garbage collector runs.
const softMemoryLimit = 208 << 20

// relaxedGCPercent is the garbage collection target of [App.CollectLessOften].
const relaxedGCPercent = 300

// collectsLessOften keeps a log that is opened after [App.CollectLessOften] from lowering the
// garbage collection target. Like that target, it belongs to the process.
var collectsLessOften atomic.Bool

// LimitMemory makes the garbage collector keep the process within 256 MiB, for as long as the
// live data allows that. It has no effect if GOMEMLIMIT is set, or if the command does not own
// the process. The caller must call stop.
func (app *App) LimitMemory() (stop func()) {
	if !app.controlsMemory() {
		return func() {}
	}

	done := make(chan struct{})
	go func() {
		previous := debug.SetMemoryLimit(softMemoryLimit)
		defer debug.SetMemoryLimit(previous)

		sample := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
		ticks := time.Tick(100 * time.Millisecond)
		for {
			select {
			case <-done:
				return
			case <-ticks:
			}

			// With a fixed limit, the collector would run continuously for a larger cluster.
			// The limit therefore stays 20% above the live heap.
			metrics.Read(sample)
			live := int64(sample[0].Value.Uint64()) //nolint:gosec // a heap size
			debug.SetMemoryLimit(max(softMemoryLimit, live+live/5))
		}
	}()
	return func() { close(done) }
}

// CollectLessOften is [App.LimitMemory] for a command in which frequent garbage collections
// would free little, because it keeps most of what it allocates or has a small heap. Most
// collections are skipped until the heap nears the limit.
func (app *App) CollectLessOften() (stop func()) {
	if app.controlsMemory() {
		collectsLessOften.Store(true)
		debug.SetGCPercent(relaxedGCPercent)
	}
	return app.LimitMemory()
}

// controlsMemory reports whether the command may change the garbage collector's settings.
func (app *App) controlsMemory() bool {
	limit, _ := app.LookupEnv("GOMEMLIMIT")
	return limit == "" && app.OwnsProcess
}
