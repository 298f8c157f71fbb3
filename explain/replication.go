package explain

import (
	"slices"
	"time"

	"github.com/kraftctl/kraftctl/internal/text"
)

var (
	// replicationThread matches the prefixes and loggers of the Raft and replica fetcher threads.
	replicationThread = text.LazyRegexp(`RaftManager|ReplicaFetcher|raft-(io|outbound)|kafka\.raft\.`)

	// networkTimeout matches the timeouts that Kafka's NetworkClient logs as INFO.
	networkTimeout = text.LazyRegexp(`due to (request|socket connection setup) timeout`)
)

// ReadReplicationWarning returns the most frequent recent warning of the Raft and replica fetcher
// threads, or false if there is none. It has no threshold, so healthy nodes can have a result too.
// idle is as for [ReadRecurrences].
func ReadReplicationWarning(log string, idle time.Duration) (Recurrence, bool) {
	const maxAgeSeconds = 5 * 60
	isWarning := func(e entry) bool {
		return (e.level >= levelWarn || networkTimeout().MatchString(e.line)) && replicationThread().MatchString(e.line)
	}

	var best Recurrence
	for _, run := range splitByNode(log) {
		groups := groupByMessage(run.entriesWithout(nil), int(idle.Seconds()), isWarning)
		groups = slices.DeleteFunc(groups, func(r *repetitions) bool { return r.newestAge > maxAgeSeconds })
		for _, group := range groups {
			if group.count > best.Count {
				blame, _ := group.last.blame()
				blame.Source = run.source
				period := time.Duration(group.oldestAge-group.newestAge) * time.Second
				best = Recurrence{Blame: blame, Count: group.count, Period: period}
			}
		}
	}
	return best, best.Count > 0
}
