package timeline

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// This file derives the events for controllers: registrations, elections and voter changes.

// reportControllerRegistration reports a RegisterControllerRecord. Each controller process has
// its own incarnation ID, so a new ID means a restart.
func (o *observer) reportControllerRegistration(r *metadata.RegisterControllerRecord) {
	action := "registered"
	old := o.state().Controllers[r.ControllerId]
	if old != nil && old.Incarnation != r.IncarnationId {
		action = "re-registered after a restart"
		current := process{incarnation: r.IncarnationId}
		for _, endpoint := range r.EndPoints {
			current.endpoints = append(current.endpoints, image.Endpoint{Host: endpoint.Host, Port: endpoint.Port})
		}
		o.observeTakeover(r.ControllerId, process{old.Incarnation, old.Endpoints}, current)
	}

	note := ""
	if r.ZkMigrationReady {
		note = " (ready for ZooKeeper migration)"
	}
	o.emit(ControllerRegistered, []int32{r.ControllerId}, "controller %d %s%s", r.ControllerId, action, note)
}

// observeControl applies and reports a control record of the Raft layer.
func (o *observer) observeControl() {
	state := o.state()
	oldLeader := state.Leader
	oldVersion := state.KRaftVersion
	oldVoters := state.Voters
	o.apply()

	switch r := o.step.Control.(type) {
	case *metadata.LeaderChangeMessage:
		o.emit(ControllerElected, []int32{r.LeaderId}, "%s", describeElection(r, o.step.Epoch, oldLeader))
	case *metadata.KRaftVersionRecord:
		if o.older.IsPreviousUnknown {
			o.emit(FeatureChanged, nil, "kraft.version was set to %d", r.KRaftVersion)
		} else if r.KRaftVersion != oldVersion {
			o.emit(FeatureChanged, nil, "kraft.version changed from %d to %d", oldVersion, r.KRaftVersion)
		}
	case *metadata.VotersRecord:
		o.reportVoterChanges(oldVoters)
	}
}

// describeElection describes the election for epoch. The ID and epoch of previous are
// negative if no earlier leader is known.
func describeElection(r *metadata.LeaderChangeMessage, epoch int32, previous image.Leader) string {
	voters := sortedVoterIDs(r.Voters)
	votes := sortedVoterIDs(r.GrantingVoters)
	description := fmt.Sprintf("controller %d was elected leader for epoch %d (votes from %s of voters %s",
		r.LeaderId, epoch, text.IDList(votes), text.IDList(voters))
	switch {
	case previous.ID < 0:
		// No earlier leader is known.
	case previous.ID == r.LeaderId:
		description += "; re-elected"
	default:
		description += fmt.Sprintf("; previous leader: controller %d", previous.ID)
	}

	// A failed election uses up an epoch without writing a record.
	skippedEpochs := epoch - previous.Epoch - 1
	if previous.Epoch >= 0 && skippedEpochs > 0 {
		description += fmt.Sprintf("; %s in between had no leader", text.Count(int(skippedEpochs), "epoch"))
	}
	return description + ")"
}

func sortedVoterIDs(voters []metadata.LeaderChangeVoter) []int32 {
	var ids []int32
	for _, voter := range voters {
		ids = append(ids, voter.VoterId)
	}
	slices.Sort(ids)
	return ids
}

// reportVoterChanges reports the differences between old and the current voter set.
func (o *observer) reportVoterChanges(old map[int32]*image.Voter) {
	voters := o.state().Voters
	ids := sliceutil.SortedKeys(voters)
	if o.older.IsPreviousUnknown {
		e := o.startEvent(VoterUpdated, VoterAdded, VoterRemoved)
		e.Nodes = append(e.Nodes, ids...)
		e.Text = "the voters were set to " + text.IDList(ids) + "; the previous voters are unknown"
		return
	}

	for _, id := range ids {
		before := old[id]
		after := voters[id]
		switch {
		case before == nil:
			o.emit(VoterAdded, []int32{id}, "voter %d was added with directory ID %s; the voters are now %s",
				id, after.Directory, text.IDList(ids))
		case before.Directory != after.Directory:
			o.emit(VoterUpdated, []int32{id}, "the directory ID of voter %d changed from %s to %s",
				id, before.Directory, after.Directory)
		case !slices.Equal(before.Endpoints, after.Endpoints) || before.Versions != after.Versions:
			o.emit(VoterUpdated, []int32{id}, "voter %d was updated (endpoints: %s; supported kraft.version: %s)",
				id, strings.Join(text.Strings(after.Endpoints), ", "), after.Versions)
		}
	}

	for _, id := range sliceutil.SortedKeys(old) {
		if voters[id] == nil {
			o.emit(VoterRemoved, []int32{id}, "voter %d was removed; the voters are now %s", id, text.IDList(ids))
		}
	}
}
