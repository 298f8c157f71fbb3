package facts

import (
	"time"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/inspect/revival"
)

// LaterRecords is what the quorum leader's metadata log shows after the end of a stopped broker's own log.
type LaterRecords struct {
	// RevivedTopicConfigs replaces [MetadataLog.RevivedTopicConfigs], because the broker replays its own
	// records and these in one step.
	RevivedTopicConfigs revival.Configs `json:"revivedTopicConfigs,omitempty"`

	// DeletedTopics has the IDs of the topics in the broker's own metadata that these records delete.
	DeletedTopics map[clusterid.ID]bool `json:"deletedTopics,omitempty"`

	// UnfencedEpoch is the highest broker epoch with which the broker was unfenced, or 0. A snapshot does
	// not show whether a fenced broker ever was, so a registration in it counts if the own log lacks it.
	UnfencedEpoch int64 `json:"unfencedEpoch,omitempty"`

	// MissedTime is a lower bound for how long the broker remained unfenced after the end of its own log.
	// After a crash, that is about one session timeout.
	MissedTime time.Duration `json:"missedTime,omitempty"`
}
