// This file checks the quorum-state file, and determines the voters that a node knows.

package survey

import (
	"encoding/json"
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// quorumStateName is the name of the file in which a node stores its election state.
const quorumStateName = "quorum-state"

// checkQuorumState checks whether the release accepts the version and the voters of the
// quorum-state file, if there is one. It stores the file's content in c.quorum.
func (c *surveyor) checkQuorumState() error {
	exists := slices.ContainsFunc(c.log.Files, func(n metalog.Name) bool { return n.Kind == metalog.QuorumState })
	if !exists {
		return nil
	}
	data, err := c.log.ReadFile(quorumStateName)
	if err != nil {
		return err
	}

	path := c.log.Path(quorumStateName)
	quorum, parseErr := metalog.ParseQuorum(data)
	version, hasVersion := quorumDataVersion(data)
	switch {
	case hasVersion && version > maxQuorumDataVersion(c.rel):
		// The release cannot read the file. If ParseQuorum fails too, the reason is the
		// version, so checkDamage must not report the file as corrupt.
		c.quorum = &quorum
		c.quorumIsTooNewToParse = parseErr != nil
		c.addObstacles(c.quorumVersionObstacle(path, version))
	case parseErr == nil:
		c.quorum = &quorum
		c.checkStaticVoters(path)
	default:
		// The file is corrupt, which checkDamage reports.
	}
	return nil
}

// quorumDataVersion returns the data_version of a quorum-state file, and whether it could be
// decoded. Unlike [metalog.ParseQuorum], it accepts versions that are newer than kraftctl.
func quorumDataVersion(data []byte) (version int16, ok bool) {
	var header struct {
		Version int16 `json:"data_version"`
	}
	err := json.Unmarshal(data, &header)
	return header.Version, err == nil
}

// maxQuorumDataVersion returns the highest data_version of quorum-state that rel reads.
func maxQuorumDataVersion(rel release.Release) int16 {
	if rel >= release.V3_8 {
		return 1
	}
	return 0
}

// quorumVersionObstacle describes a quorum-state file that is too new for the release.
func (c *surveyor) quorumVersionObstacle(path string, version int16) Obstacle {
	o := QuorumVersion.in(path)
	o.RecordVersion = &version
	o.Highest = maxQuorumDataVersion(c.rel)
	o.Log = []string{fmt.Sprintf(quorumVersionMessage.forRelease(c.rel), version), noVotersMessage}
	return o
}

// checkStaticVoters compares controller.quorum.voters with the quorum-state file at path,
// as org.apache.kafka.raft.QuorumState.initialize does in older releases.
func (c *surveyor) checkStaticVoters(path string) {
	configured := c.node.VoterIDs()
	recorded := slices.Sorted(slices.Values(c.quorum.Voters))
	if len(configured) == 0 || len(recorded) == 0 {
		return // there is nothing to compare
	}
	if slices.Equal(configured, recorded) || !comparesVoters.Contains(c.rel) {
		return
	}

	c.result.ConfiguredVoters = configured
	c.result.RecordedVoters = recorded
	o := VotersDiffer.in(path)
	o.Log = []string{"is different from the voter set read from the state file"}
	c.addObstacles(o)
}

// joinsDynamicQuorum reports whether the node belongs to a dynamic quorum but knows no
// voters, as after formatting with --no-initial-controllers.
func (c *surveyor) joinsDynamicQuorum() bool {
	_, hasKRaftVersion := c.loaded.levels[release.KRaftVersionFeature]
	usesBootstrapServers := len(c.node.Voters) == 0 && len(c.node.BootstrapServers) > 0
	isDynamic := hasKRaftVersion || usesBootstrapServers
	return isDynamic && len(c.recordedVoters()) == 0
}

// recordedVoters returns the voters according to the log, or else to quorum-state.
func (c *surveyor) recordedVoters() []int32 {
	if len(c.loaded.voters) == 0 && c.quorum != nil {
		return c.quorum.Voters
	}
	return c.loaded.voters
}

// hasSeveralVoters reports whether the log, the configuration or quorum-state lists more
// than one voter.
func (c *surveyor) hasSeveralVoters() bool {
	if len(c.loaded.voters) > 1 || len(c.node.Voters) > 1 {
		return true
	}
	return c.quorum != nil && len(c.quorum.Voters) > 1
}
