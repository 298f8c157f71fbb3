// This file knows the configs that decide which records Kafka keeps.

package health

import (
	"strings"

	"github.com/kraftctl/kraftctl/cluster/collect/facts"
)

// decidesRetention reports whether a change of a topic or broker config can make Kafka delete records.
func decidesRetention(key string) bool {
	return strings.HasSuffix(key, "retention.ms") ||
		strings.HasSuffix(key, "retention.bytes") ||
		strings.HasSuffix(key, "cleanup.policy") ||
		strings.HasSuffix(key, "compaction.lag.ms") ||
		key == "remote.storage.enable" ||
		key == "remote.log.delete.on.disable" ||
		key == facts.Unclean
}
