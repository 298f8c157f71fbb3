// Package majority defines how many voters a quorum needs to elect a leader or to commit a
// record (KIP-595).
package majority

// Of returns the smallest number of voters that is more than half of voterCount.
func Of(voterCount int) int { return voterCount/2 + 1 }

// Reached reports whether count voters are a majority of voterCount.
func Reached(count, voterCount int) bool { return count >= Of(voterCount) }

// Needs reports whether voterCount voters have no majority without count of them.
func Needs(count, voterCount int) bool { return !Reached(voterCount-count, voterCount) }
