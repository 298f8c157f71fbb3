package recovery

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/internal/text"
)

// decideVoters returns the voters of the new quorum. directoryID belongs to the seed node,
// which receives the recovered metadata log.
func decideVoters(e *evidence, quorum newQuorum, directoryID string) ([]Voter, error) {
	// A standalone recovery makes the seed node the only voter.
	ids := []int32{quorum.seedNode}
	if quorum.mode != Standalone {
		ids = union(ids, e.logs.Voters)
	}

	var voters []Voter
	for _, id := range ids {
		voter := Voter{ID: id, Endpoints: endpointsOf(e.opts.Endpoints, id)}
		if id == quorum.seedNode {
			voter.DirectoryID = directoryID
		}

		// If only the addresses change, every voter keeps its directory ID.
		if quorum.mode == Endpoints {
			old := e.state.Voters[id]
			if old == nil {
				return nil, conflictError("treat voters with corrupt disks as dead: list them in --dead",
					"the valid part of the metadata log in %s does not list voter %d, but other metadata logs do",
					e.source.Name, id)
			}
			voter.DirectoryID = old.Directory.String()
		}

		if len(voter.Endpoints) == 0 && quorum.mode != Static {
			voter.Endpoints = recordedEndpoints(e.state, id)
		}
		if err := checkVoter(voter, quorum.mode); err != nil {
			return nil, err
		}
		voters = append(voters, voter)
	}
	return voters, nil
}

// checkVoter refuses a voter that cannot be written to the voter set of a dynamic quorum.
func checkVoter(voter Voter, mode Mode) error {
	flag := fmt.Sprintf("--set-endpoint %d=CONTROLLER://host:port", voter.ID)
	invalid := slices.IndexFunc(voter.Endpoints, hasInvalidAddress)

	switch {
	case mode != Static && invalid >= 0:
		return usageError("pass the correct address with "+flag,
			"the metadata log contains an invalid listener address for node %d: %q",
			voter.ID, voter.Endpoints[invalid].Address())
	case mode == Standalone && voter.DirectoryID == "":
		return conflictError("start the node once with Kafka 3.7 or later, which adds a directory ID to "+
			"meta.properties",
			"node %d cannot become a voter because it has no directory ID", voter.ID)
	case mode == Standalone && len(voter.Endpoints) == 0:
		return usageError("pass the address with "+flag,
			"the controller address of the new voter (node %d) is unknown", voter.ID)
	}
	return nil
}

// hasInvalidAddress reports whether the address of endpoint is not a valid HOST:PORT.
func hasInvalidAddress(endpoint Endpoint) bool {
	address := endpoint.Address()
	return text.AddressOrPlaceholder(address, "") != address
}
