package facts

import (
	"slices"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/image"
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

// Add records a registration that follows the recovery.
func (s *Succession) Add(machine Machine) {
	switch {
	case machine.Is(s.Original):
		isKnown := func(id clusterid.ID) bool { return slices.Contains(s.Original.Directories, id) }
		s.Original.Directories = slices.Concat(s.Original.Directories, sliceutil.Reject(machine.Directories, isKnown))
	case !slices.ContainsFunc(s.Successors, machine.Is) && len(s.Successors) < maxSuccessors:
		s.Successors = append(s.Successors, machine)
	}
}
