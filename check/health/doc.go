// Package health examines what is wrong with running or stopped nodes now.
//
// Its [Checks] run after those of package start, which simulate the start of the nodes that
// are not ready, and can build on their findings. [Diagnose] runs all of them on each
// cluster, and groups each finding under the finding that causes it.
package health
