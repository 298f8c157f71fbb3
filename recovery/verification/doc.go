// Package verification decides whether a recovery has succeeded.
//
// An [Observer] gathers the facts (query.go), and [Verify] compares them with the plan. health.go adds
// the checks of doctor, and work.go lists the work that remains.
package verification
