// This file reads which machines have had a node's ID since the latest recovery. The current
// registration cannot tell, because it belongs to whichever machine has started last.

package collect

import (
	"errors"
	"slices"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// A Machine is what a registration shows about the machine that runs a node.
type Machine struct {
	// Directories is empty for a dedicated controller, and before metadata.version 3.7-IV2.
	Directories []clusterid.ID `json:"directories,omitempty"`
	Addresses   []string       `json:"addresses,omitempty"` // as HOST:PORT
}

// Is reports whether two machines have a disk in common or, if the disks of either are unknown, an address.
func (m Machine) Is(other Machine) bool {
	if len(m.Directories) > 0 && len(other.Directories) > 0 {
		return haveCommonElement(m.Directories, other.Directories)
	}
	return haveCommonElement(m.Addresses, other.Addresses)
}

func haveCommonElement[T comparable](a, b []T) bool {
	return slices.ContainsFunc(a, func(element T) bool { return slices.Contains(b, element) })
}

// RegisteredMachine returns the machine in the node's registration, or the zero Machine if state has none.
// The registration as a broker takes precedence, because only it has directory IDs.
func RegisteredMachine(state *image.Image, nodeID int32) Machine {
	if broker := state.Brokers[nodeID]; broker != nil {
		return Machine{
			Directories: broker.Directories,
			Addresses:   sliceutil.Map(broker.Endpoints, image.Endpoint.Address),
		}
	}
	if controller := state.Controllers[nodeID]; controller != nil {
		return Machine{Addresses: sliceutil.Map(controller.Endpoints, image.Endpoint.Address)}
	}
	return Machine{}
}

// A Succession lists the machines that have registered with one node ID since the latest recovery.
type Succession struct {
	// Original had the ID at the time of the recovery. It includes the disks that it has added since.
	Original Machine `json:"original,omitzero"`

	// Successors are the other machines, in the order of their first registration.
	Successors []Machine `json:"successors,omitempty"`
}

// maxSuccessors bounds the memory for a hostile log.
const maxSuccessors = 100

// add records a registration that follows the recovery.
func (s *Succession) add(machine Machine) {
	switch {
	case machine.Is(s.Original):
		isKnown := func(id clusterid.ID) bool { return slices.Contains(s.Original.Directories, id) }
		s.Original.Directories = slices.Concat(s.Original.Directories, sliceutil.Reject(machine.Directories, isKnown))
	case !slices.ContainsFunc(s.Successors, machine.Is) && len(s.Successors) < maxSuccessors:
		s.Successors = append(s.Successors, machine)
	}
}

// addSuccession sets Succession. It skips damage, which the survey of the log reports.
func (l *MetadataLog) addSuccession(log *metalog.Log, node *Node) error {
	recoveryEpoch := l.EndEpoch - l.EndEpoch%timeline.RecoveryEpochStep
	from, reachesRecovery := offsetBeforeEpochEnds(log, recoveryEpoch)
	if recoveryEpoch <= 0 || !reachesRecovery {
		return nil
	}

	span := metalog.Since(from)
	span.Skip = metadata.SkipAllExcept((*metadata.RegisterBrokerRecord)(nil), (*metadata.RegisterControllerRecord)(nil))
	nodeID := node.Settings().NodeID
	var succession Succession
	isBroker := false
	for record, err := range log.Records(span) {
		if _, isDamage := errors.AsType[*metalog.Damage](err); isDamage {
			continue
		}
		if err != nil {
			return err
		}

		var machine Machine
		switch r := record.Record.(type) {
		case *metadata.RegisterBrokerRecord:
			if r.BrokerId != nodeID {
				continue
			}
			isBroker = true
			machine.Directories = slices.Clone(r.LogDirs)
			for _, e := range r.EndPoints {
				machine.Addresses = append(machine.Addresses, image.Endpoint{Host: e.Host, Port: e.Port}.Address())
			}
		case *metadata.RegisterControllerRecord:
			if r.ControllerId != nodeID || isBroker { // as in RegisteredMachine
				continue
			}
			for _, e := range r.EndPoints {
				machine.Addresses = append(machine.Addresses, image.Endpoint{Host: e.Host, Port: e.Port}.Address())
			}
		default:
			continue
		}

		if record.Epoch <= recoveryEpoch {
			succession.Original = machine
		} else {
			succession.add(machine)
		}
	}

	// A node that was added after the recovery has replaced nothing.
	if len(succession.Original.Addresses)+len(succession.Original.Directories) > 0 {
		l.Succession = succession
	}
	return nil
}

// offsetBeforeEpochEnds returns the latest offset from which a replay of log passes the end of epoch.
func offsetBeforeEpochEnds(log *metalog.Log, epoch int32) (offset int64, found bool) {
	for _, snapshot := range slices.Backward(log.Snapshots) {
		if snapshot.Epoch <= epoch && snapshot.Offset > 0 {
			return snapshot.Offset, true
		}
	}
	return 0, len(log.Segments) > 0 && log.Segments[0].Offset == 0
}
