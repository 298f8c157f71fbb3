package ensure

import (
	"encoding/json"
	"fmt"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/start"
	"github.com/kraftctl/kraftctl/internal/fsx"
)

// RecoveryMarkerName is the name of a [RecoveryMarker], next to the metadata log. Kafka ignores
// unknown files in a log directory.
const RecoveryMarkerName = "kraftctl-recovery.json"

// RecoveryMarker is what 'recover apply' leaves on a broker's disk for its first start. Without
// the marker, a loss that the operator has accepted would look like a disk that is not mounted.
type RecoveryMarker struct {
	// Epoch and EndOffset are the end of the recovered metadata log.
	Epoch     int32 `json:"epoch"`
	EndOffset int64 `json:"endOffset"`

	// AcceptedLosses is the value for [start.Policy.AcceptedLosses].
	AcceptedLosses []string `json:"acceptedLosses,omitempty"`
	// AcceptedStrays is the value for [start.Policy.AcceptedStrays].
	AcceptedStrays []string `json:"acceptedStrays,omitempty"`
}

// readRecoveryMarker returns the node's marker, or nil if there is no usable one.
func (r *Request) readRecoveryMarker() *RecoveryMarker {
	settings := r.Node.Settings()
	name := fsx.Join(settings.MetadataLogDir, RecoveryMarkerName)
	if _, err := settings.Disk.Lstat(name); err != nil {
		return nil // the checks report a directory that cannot be read
	}

	var marker RecoveryMarker
	data, err := settings.Disk.ReadFile(name)
	if err == nil {
		err = json.Unmarshal(data, &marker)
	}
	if err != nil {
		r.Env.Notes.Warn(fmt.Sprintf("ignoring %s: %v", name, err))
		return nil
	}
	return &marker
}

// isInEffect reports whether the only node of cluster has yet to register with the recovered
// cluster. Afterward, the marker must not excuse another loss. m may be nil.
func (m *RecoveryMarker) isInEffect(cluster *facts.Cluster) bool {
	node := cluster.Nodes[0]
	if m == nil {
		return false
	}
	if !node.MetadataLog.Known() {
		return false // the log may show that the node has registered
	}

	// A broker's epoch is the offset of its registration.
	hasRegistered := func(metadata *facts.Metadata) bool {
		broker := metadata.Brokers[node.Settings().NodeID]
		return broker != nil && broker.Epoch >= m.EndOffset
	}
	if cluster.LiveMetadata.Known() && hasRegistered(cluster.LiveMetadata.Value) {
		return false
	}

	log := node.MetadataLog.Value
	if log.EndOffset == 0 {
		return cluster.LiveMetadata.Known() // only the controllers can show that the node has not registered
	}
	if log.EndEpoch < m.Epoch {
		return false // the log has been replaced with one from before the recovery
	}
	return !hasRegistered(log.State)
}

// policy returns the operator's instructions, including those of a recovery. marker may be nil.
func (r *Request) policy(cluster *facts.Cluster, marker *RecoveryMarker) start.Policy {
	policy := start.Policy{Strict: r.Strict, Allow: r.Allow}
	if marker.isInEffect(cluster) {
		policy.IsRecovering = true
		policy.AcceptedLosses = marker.AcceptedLosses
		policy.AcceptedStrays = marker.AcceptedStrays
	}
	return policy
}
