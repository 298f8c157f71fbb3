// Package history reports the faults that only the past shows: recurring elections and fencings,
// replicas that a broker has left behind, and metadata logs that have diverged.
package history
