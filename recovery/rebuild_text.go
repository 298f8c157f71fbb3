package recovery

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// lostWithMetadata lists what only the metadata log stores.
var lostWithMetadata = []string{
	"All SCRAM users and delegation tokens are lost. Clients that authenticate with them cannot connect until you " +
		"create them again.",
	"All ACLs, client quotas, topic settings and dynamic broker settings are lost.",
	"Consumer group offsets and transaction state are lost unless a replica of their partition survives.",
}

// rebuildWarnings apply to every recovery in which no metadata log survived.
var rebuildWarnings = []string{
	"Do not apply this plan if a metadata log survives anywhere: on a controller, in a broker's metadata.log.dir, or " +
		"in a backup. Even an old log has users, ACLs and settings. To use it, pass it and remove --without-metadata.",
	"Check that you passed every log directory of every surviving broker, because kraftctl cannot tell whether one " +
		"is missing. A broker will mark replicas that the plan does not include as stray (Kafka 3.6 and earlier " +
		"deletes them).",
	"A topic that was deleted while a broker was down will exist again if that broker still has its directories.",
}

// foundMetadataHint is like replanHint for a node on which a newer metadata log has turned up.
// It replaces the flags of a recovery without metadata with the flags that they implied.
func (p Rollout) foundMetadataHint(machine *Machine) string {
	if p.Rebuild == nil {
		return p.replanHint(machine)
	}

	original := sliceutil.Reject(p.Arguments, func(argument string) bool { return argument == "--without-metadata" })
	if i := slices.Index(original, "--release-version"); i >= 0 {
		original = slices.Delete(original, i, min(i+2, len(original))) // the flag and its value
	}

	added := p.replanArguments(machine)
	if !slices.Contains(original, "--as-node") {
		added = append(added, "--as-node", fmt.Sprint(p.Seed.NodeID))
	}
	return describeReplan(original, added)
}
