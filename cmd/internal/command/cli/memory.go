package cli

import (
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"slices"
	"sync/atomic"
	"time"

	"github.com/kraftctl/kraftctl/access/source"
)

const (
	// softMemoryLimit is the limit of the Go runtime, in bytes. The process should stay within
	// 256 MiB, and the difference is left for the pages of the executable and for what is
	// allocated while the garbage collector runs.
	softMemoryLimit = 208 << 20

	// heapCheckInterval is the least time between two adjustments of the limit to the size of the live heap.
	heapCheckInterval = 100 * time.Millisecond

	// relaxedGCPercent is the value of GOGC that [App.CollectLessOften] sets.
	relaxedGCPercent = 300

	// readingGCPercent is the value of GOGC while logs are read. It is low enough for two
	// copies of the metadata of a cluster with a million partitions to fit in 256 MiB.
	readingGCPercent = 40

	// diagnosingGCPercent is the value of GOGC for a diagnosis that leaves much garbage.
	diagnosingGCPercent = 30
)

// hasOwnGCPercent records that [App.CollectAt] has set GOGC, so that opening a log does not
// change it again. The variable is global because GOGC applies to the whole process.
var hasOwnGCPercent atomic.Bool

// LimitMemory makes the garbage collector keep the process within 256 MiB, for as long as the
// memory that it cannot free allows that. It has no effect if GOMEMLIMIT is set, or if the command
// does not own the process. The caller must call stop.
func (app *App) LimitMemory() (stop func()) {
	if !app.controlsMemory() {
		return func() {}
	}

	done := make(chan struct{})
	go adjustMemoryLimit(done)
	return func() { close(done) }
}

// adjustMemoryLimit maintains the runtime's memory limit until done is closed, and then
// restores the previous limit.
func adjustMemoryLimit(done <-chan struct{}) {
	previous := setMemoryLimit(softMemoryLimit)
	defer setMemoryLimit(previous)

	// The live heap is measured only by a collection, so an idle process need not wake up.
	for {
		collected := nextCollection()
		select {
		case <-done:
			return
		case <-time.After(heapCheckInterval):
		}
		select {
		case <-done:
			return
		case <-collected:
		}
		setMemoryLimit(max(softMemoryLimit, leastUsefulLimit()))
	}
}

// nextCollection returns a channel that is closed after the next garbage collection.
func nextCollection() <-chan struct{} {
	collected := make(chan struct{})
	garbage := new(*int) // an object with a pointer does not share its allocation with others
	runtime.AddCleanup(garbage, func(c chan struct{}) { close(c) }, collected)
	return collected
}

// leastUsefulLimit returns the lowest memory limit, in bytes, that leaves room for allocations
// between two collections. With a lower limit, the collector would run continuously.
func leastUsefulLimit() int64 {
	samples := []metrics.Sample{
		{Name: "/gc/heap/live:bytes"},

		// The limit also covers memory that a collection cannot free, such as the gaps between
		// live objects and the runtime's own data.
		{Name: "/memory/classes/heap/unused:bytes"},
		{Name: "/memory/classes/metadata/mspan/inuse:bytes"},
		{Name: "/memory/classes/metadata/other:bytes"},
	}
	metrics.Read(samples)

	var needed int64
	for _, sample := range samples {
		needed += int64(sample.Value.Uint64()) //nolint:gosec // a memory size fits in an int64
	}

	// Each collection scans the whole heap, so little room costs much time. That pays only while it can
	// keep the process within 256 MiB.
	if needed <= softMemoryLimit {
		return needed + needed/8
	}
	return needed + needed/3
}

// CollectLessOften is like [App.LimitMemory], but also skips most garbage collections until
// the heap nears the limit. It is for commands in which frequent collections would free
// little, because they keep most of what they allocate or have a small heap.
func (app *App) CollectLessOften() (stop func()) {
	return app.CollectAt(relaxedGCPercent)
}

// TuneForDiagnosis is like [App.LimitMemory], but also chooses GOGC for the checks of set.
//
// Most allocations are cluster metadata that stays in use, so frequent garbage collection would
// free little. The replicas in archives are different: the checks create garbage for each of them,
// and the collector does not have to scan their packed lists. A leader's log is different too:
// every response and every replay leaves megabytes of garbage.
func (app *App) TuneForDiagnosis(set *source.Set) (stop func()) {
	hasArchives := slices.ContainsFunc(set.Nodes, func(node *source.Node) bool { return node.Backup != nil })
	mayFetchLog := len(set.Clusters) > 0 || len(set.Configs()) > 0
	if hasArchives || mayFetchLog {
		return app.CollectAt(diagnosingGCPercent)
	}
	return app.CollectLessOften()
}

// CollectAt is like [App.LimitMemory], but also sets GOGC for the rest of the process.
func (app *App) CollectAt(percent int) (stop func()) {
	if app.controlsMemory() {
		hasOwnGCPercent.Store(true)
		debug.SetGCPercent(percent)
	}
	return app.LimitMemory()
}

// collectMoreOften lowers GOGC for reading logs, unless [App.CollectAt] has set it.
func collectMoreOften() {
	if !hasOwnGCPercent.Load() {
		debug.SetGCPercent(readingGCPercent)
	}
}

// controlsMemory reports whether the command may change the garbage collector's settings.
func (app *App) controlsMemory() bool {
	limit, _ := app.LookupEnv("GOMEMLIMIT")
	return limit == "" && app.OwnsProcess
}
