// This file determines the upgrade of metadata.version that a release makes possible.

package survey

import (
	"slices"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// possibleUpgrade returns the upgrade to the release's default metadata.version, or nil.
func (c *surveyor) possibleUpgrade() *Upgrade {
	current, hasVersion := c.loaded.levels[release.MetadataVersionFeature]
	target := defaultLevel(c.rel)
	isTargetKnown := !c.rel.IsFuture()
	if !isTargetKnown || c.result.Verdict != Loads || !hasVersion || current >= target {
		return nil
	}
	return &Upgrade{
		From:       current,
		To:         target,
		Reversible: LowestDowngrade(target) <= current,
		BlockedBy:  c.blockingControllers(target),
		OldBrokers: c.blockingBrokers(target),
	}
}

// blockingControllers returns the former voters whose registrations prevent an upgrade of
// metadata.version to level. Kafka checks every registration (observed on 4.3.1:
// "Controller 2 only supports versions 7-27").
func (c *surveyor) blockingControllers(level int16) []int32 {
	voters := c.recordedVoters()
	return sliceutil.Filter(sliceutil.SortedKeys(c.loaded.controllerMaxLevels), func(id int32) bool {
		isFormerVoter := len(voters) > 0 && !slices.Contains(voters, id)
		return isFormerVoter && c.loaded.controllerMaxLevels[id] < level
	})
}

// blockingBrokers returns the fenced brokers whose registrations prevent an upgrade of metadata.version to
// level. Unlike a running broker, such a broker may never register again (observed on 4.3.2: "Broker 3
// only supports versions 1-21").
func (c *surveyor) blockingBrokers(level int16) []int32 {
	brokers := c.prediction.State.Brokers
	ids := sliceutil.SortedKeys(brokers)
	supportsLevel := func(id int32) bool { return brokers[id].Features[release.MetadataVersionFeature].Max >= level }

	// Before any node runs the release, a stopped broker is no more of an obstacle than the others.
	hasBegun := slices.ContainsFunc(ids, supportsLevel)
	for _, highest := range c.loaded.controllerMaxLevels {
		hasBegun = hasBegun || highest >= level
	}
	return sliceutil.Filter(ids, func(id int32) bool { return hasBegun && brokers[id].Fenced && !supportsLevel(id) })
}
