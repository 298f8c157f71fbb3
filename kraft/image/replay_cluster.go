package image

import (
	"cmp"
	"encoding/binary"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// This file replays the records that describe the nodes of a cluster: broker and
// controller registrations, and the control records of the quorum.

// The values of the Fenced and InControlledShutdown fields of a
// BrokerRegistrationChangeRecord.
const (
	flagCleared   = -1 // valid only for Fenced
	flagUnchanged = 0
	flagSet       = 1
)

// unknownProtocol is the Endpoint.Protocol of a voter. A VotersRecord has no protocols.
const unknownProtocol = -1

// registerBroker adds a broker or replaces its registration.
func (b *Builder) registerBroker(r *metadata.RegisterBrokerRecord) {
	path := brokerPath(r.BrokerId)
	old := b.img.Brokers[r.BrokerId]
	if old != nil && old.Epoch > r.BrokerEpoch {
		b.reportApplied(BrokerEpochBack, path,
			"broker %d registered with epoch %d, but its previous epoch was %d", r.BrokerId, r.BrokerEpoch, old.Epoch)
	}

	broker := &Broker{
		ID:                   r.BrokerId,
		Epoch:                r.BrokerEpoch,
		Incarnation:          r.IncarnationId,
		Rack:                 r.Rack,
		Fenced:               r.Fenced,
		InControlledShutdown: r.InControlledShutdown,
		MigratingZK:          r.IsMigratingZkBroker,
		Directories:          sortedIDs(r.LogDirs),
		Cordoned:             slices.Clone(r.CordonedLogDirs),
		Features:             map[string]Range{},
	}
	broker.Rack.String = b.intern(r.Rack.String)
	for _, e := range r.EndPoints {
		broker.Endpoints = append(broker.Endpoints, Endpoint{
			Name:     b.intern(e.Name),
			Host:     b.intern(e.Host),
			Port:     e.Port,
			Protocol: e.SecurityProtocol,
		})
	}
	for _, f := range r.Features {
		broker.Features[b.intern(f.Name)] = Range{Min: f.MinSupportedVersion, Max: f.MaxSupportedVersion}
	}

	// A process can also amend its registration, and then keeps its incarnation ID.
	isNewProcess := old == nil || old.Incarnation != r.IncarnationId
	broker.IsNew = r.Fenced && !b.inSnapshot() && (isNewProcess || old.IsNew)

	b.img.Brokers[r.BrokerId] = broker
}

func (b *Builder) unregisterBroker(r *metadata.UnregisterBrokerRecord) {
	if b.img.Brokers[r.BrokerId] == nil {
		b.reportApplied(UnknownBroker, brokerPath(r.BrokerId),
			"tried to unregister broker %d, which is not registered", r.BrokerId)
	}
	delete(b.img.Brokers, r.BrokerId)
}

// brokerToChange returns the broker with the given ID and epoch. If there is none, it
// reports the failed action and returns nil.
func (b *Builder) brokerToChange(id int32, epoch int64, action string) *Broker {
	broker := b.img.Brokers[id]
	switch {
	case broker == nil:
		b.reportSkipped(UnknownBroker, brokerPath(id), "tried to %s broker %d, which is not registered", action, id)
		return nil
	case broker.Epoch != epoch:
		b.reportSkipped(WrongBrokerEpoch, brokerPath(id),
			"tried to %s broker %d with epoch %d, but the broker is registered with epoch %d",
			action, id, epoch, broker.Epoch)
		return nil
	}
	return broker
}

func (b *Builder) fenceBroker(id int32, epoch int64) {
	if broker := b.brokerToChange(id, epoch, "fence"); broker != nil {
		broker.Fenced = true
	}
}

func (b *Builder) unfenceBroker(id int32, epoch int64) {
	if broker := b.brokerToChange(id, epoch, "unfence"); broker != nil {
		broker.Fenced = false
		broker.IsNew = false
	}
}

// replayBrokerChange applies the fields that are set in r to a registered broker. It
// follows org.apache.kafka.image.ClusterDelta.
func (b *Builder) replayBrokerChange(r *metadata.BrokerRegistrationChangeRecord) {
	broker := b.brokerToChange(r.BrokerId, r.BrokerEpoch, "change")
	if broker == nil {
		return
	}

	isValidFencing := flagCleared <= r.Fenced && r.Fenced <= flagSet
	isValidShutdown := r.InControlledShutdown == flagUnchanged || r.InControlledShutdown == flagSet
	if !isValidFencing || !isValidShutdown {
		b.reportSkipped(BadRegistration, brokerPath(r.BrokerId),
			"registration change for broker %d has an invalid value (fenced=%d, inControlledShutdown=%d)",
			r.BrokerId, r.Fenced, r.InControlledShutdown)
		return
	}

	if r.Fenced != flagUnchanged {
		broker.Fenced = r.Fenced == flagSet
		broker.IsNew = broker.IsNew && broker.Fenced
	}
	if r.InControlledShutdown == flagSet {
		broker.InControlledShutdown = true
	}
	if len(r.LogDirs) > 0 {
		broker.Directories = sortedIDs(r.LogDirs)
	}
	if r.CordonedLogDirs != nil {
		broker.Cordoned = slices.Clone(r.CordonedLogDirs)
	}
}

// registerController adds a controller or replaces its registration.
func (b *Builder) registerController(r *metadata.RegisterControllerRecord) {
	controller := &Controller{
		ID:             r.ControllerId,
		Incarnation:    r.IncarnationId,
		MigrationReady: r.ZkMigrationReady,
		Features:       map[string]Range{},
	}
	for _, e := range r.EndPoints {
		if e.SecurityProtocol < 0 || int(e.SecurityProtocol) >= len(securityProtocols) {
			b.reportSkipped(BadRegistration, controllerPath(r.ControllerId),
				"controller %d registered a listener with unknown security protocol %d",
				r.ControllerId, e.SecurityProtocol)
			return
		}
		controller.Endpoints = append(controller.Endpoints, Endpoint{
			Name:     b.intern(e.Name),
			Host:     b.intern(e.Host),
			Port:     e.Port,
			Protocol: e.SecurityProtocol,
		})
	}
	for _, f := range r.Features {
		controller.Features[b.intern(f.Name)] = Range{Min: f.MinSupportedVersion, Max: f.MaxSupportedVersion}
	}

	b.img.Controllers[r.ControllerId] = controller
}

func (b *Builder) unregisterController(r *metadata.UnregisterControllerRecord) {
	if b.img.Controllers[r.ControllerId] == nil {
		b.reportApplied(UnknownController, controllerPath(r.ControllerId),
			"tried to unregister controller %d, which is not registered", r.ControllerId)
	}
	delete(b.img.Controllers, r.ControllerId)
}

// replayControl applies a control record. In Kafka, this state belongs to the Raft layer
// and not to the MetadataImage.
func (b *Builder) replayControl(body metadata.Control) {
	switch c := body.(type) {
	case *metadata.LeaderChangeMessage:
		if b.current.Epoch < b.img.Leader.Epoch {
			b.reportApplied(LeaderEpochBack, "/quorum",
				"node %d became leader in epoch %d, but the log had already reached epoch %d",
				c.LeaderId, b.current.Epoch, b.img.Leader.Epoch)
		}
		b.img.Leader = Leader{ID: c.LeaderId, Epoch: b.current.Epoch, Offset: b.current.Offset}
		b.img.ElectionVoters = metalog.ElectionVoters(c)
	case *metadata.KRaftVersionRecord:
		b.img.KRaftVersion = c.KRaftVersion
	case *metadata.SnapshotHeaderRecord:
		b.snapshotTime = new(c.LastContainedLogTimestamp)
	case *metadata.VotersRecord:
		b.img.replaceVoters(c)
	}
}

// CorrectVoters replaces the voters of a state that was loaded from a snapshot with the wrong ones; see
// [metalog.WrongVoters]. It returns false if fault is nil or does not know the right voters.
func (img *Image) CorrectVoters(fault *metalog.SnapshotFault) bool {
	if fault == nil || fault.Voters == nil {
		return false
	}
	img.replaceVoters(fault.Voters)
	img.KRaftVersion = max(img.KRaftVersion, 1) // only a dynamic quorum records its voters
	return true
}

// replaceVoters replaces the whole voter set. It does not retain the strings of record.
func (img *Image) replaceVoters(record *metadata.VotersRecord) {
	img.Voters = make(map[int32]*Voter, len(record.Voters))
	for _, v := range record.Voters {
		versions := Range{
			Min: v.KRaftVersionFeature.MinSupportedVersion,
			Max: v.KRaftVersionFeature.MaxSupportedVersion,
		}
		voter := &Voter{ID: v.VoterId, Directory: v.VoterDirectoryId, Versions: versions}
		for _, e := range v.Endpoints {
			voter.Endpoints = append(voter.Endpoints, Endpoint{
				Name:     strings.Clone(e.Name),
				Host:     strings.Clone(e.Host),
				Port:     e.Port,
				Protocol: unknownProtocol,
			})
		}
		img.Voters[v.VoterId] = voter
	}
}

// sortedIDs returns a copy of ids in the order of org.apache.kafka.common.Uuid, which
// compares the two halves as signed 64-bit numbers.
func sortedIDs(ids []metadata.UUID) []metadata.UUID {
	return slices.SortedFunc(slices.Values(ids), func(a, b metadata.UUID) int {
		aHigh, aLow := signedHalves(a)
		bHigh, bLow := signedHalves(b)
		return cmp.Or(cmp.Compare(aHigh, bHigh), cmp.Compare(aLow, bLow))
	})
}

// signedHalves returns the most and the least significant 64 bits of id.
func signedHalves(id metadata.UUID) (high, low int64) {
	return int64(binary.BigEndian.Uint64(id[:8])), int64(binary.BigEndian.Uint64(id[8:]))
}
