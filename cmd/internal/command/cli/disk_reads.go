package cli

import "runtime"

// minProcsForDiskReads is the lowest GOMAXPROCS with which many small reads overlap well.
const minProcsForDiskReads = 16

// OverlapDiskReads prepares the process for thousands of small, concurrent reads. It has no
// effect if GOMAXPROCS is set, or if the command does not own the process. The caller must
// call stop.
//
// A goroutine that waits for the disk keeps its scheduler slot until the Go runtime notices,
// which can take as long as the read itself. With the two slots of a small machine or
// container, few reads are therefore in progress at once.
func (app *App) OverlapDiskReads() (stop func()) {
	setting, _ := app.LookupEnv("GOMAXPROCS")
	if setting != "" || !app.OwnsProcess || runtime.GOMAXPROCS(0) >= minProcsForDiskReads {
		return func() {}
	}

	runtime.GOMAXPROCS(minProcsForDiskReads)
	return runtime.SetDefaultGOMAXPROCS
}
