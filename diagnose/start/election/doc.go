// Package election simulates the election of the quorum leader, and checks its result: no leader, a
// stale leader, or two leaders.
package election
