// Package recoveryepoch recognizes a recovery in the Raft epochs of a metadata log.
//
// 'kraftctl recover' writes its records, the seed, in an epoch that is a multiple of [Step]. Kafka
// continues such a log in the following epochs.
package recoveryepoch

// Step is the distance between the Raft epochs of successive seeds.
const Step = 1_000_000

// IsSeed reports whether a recovery has written the records of epoch.
func IsSeed(epoch int32) bool { return epoch > 0 && epoch%Step == 0 }

// LatestSeed returns the epoch of the last seed in a log that has reached epoch, or 0 if it has none.
func LatestSeed(epoch int32) int32 { return epoch - epoch%Step }

// IsBetween reports whether a log that has reached the epoch later has been through a recovery
// that a log in the epoch earlier lacks.
func IsBetween(earlier, later int32) bool { return LatestSeed(earlier) < LatestSeed(later) }
