// This file handles the metadata of a Kafka version that is newer than kraftctl.

package survey

import (
	"slices"

	"github.com/kraftctl/kraftctl/kraft/release"
)

// tolerateFutureMetadata turns the obstacles that only show the age of kraftctl into notes, if the
// node runs a future release. Either the caller or the node's own registration can establish that.
func (c *surveyor) tolerateFutureMetadata(isTarget bool) {
	var registered map[string]int16
	if id := c.result.NodeID; id != nil {
		registered = c.prediction.State.RegisteredLevels(*id)
	}
	for feature, level := range registered {
		if level > SupportedLevels(release.Newest(), feature, c.node.UnstableFeatureVersions).Max {
			c.result.HasFutureRegistration = true
		}
	}

	trustsRegistration := c.result.HasFutureRegistration && c.rel == release.Newest() && !isTarget
	for i := range c.result.Obstacles {
		o := &c.result.Obstacles[i]

		// A registration describes the previous run, so it cannot limit a release that was specified.
		isRegistered := o.Level == nil || *o.Level <= registered[o.Feature]
		if o.isTooNew() && (c.rel.IsFuture() || trustsRegistration && isRegistered) {
			o.Effect = Note
			o.Log = nil
		}
	}
}

// isTooNew reports whether o is about a level or a format that a later release may support.
func (o Obstacle) isTooNew() bool {
	if o.isAboutLevel() {
		return *o.Level > o.Highest
	}
	return slices.Contains([]Kind{RecordType, RecordVersion, QuorumVersion}, o.Kind)
}

// IsFromFuture reports whether o is about metadata that kraftctl cannot check, because the node
// runs a future release.
func (o Obstacle) IsFromFuture() bool { return o.Effect == Note && o.isTooNew() }
