package recovery

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// Endpoint is the address of one listener of a voter.
type Endpoint struct {
	Voter    int32  `json:"-"`        // the voter's node ID
	Listener string `json:"listener"` // the listener's name, in upper case
	Host     string `json:"host"`
	Port     uint16 `json:"port"`
}

// Address returns the endpoint in the form HOST:PORT.
func (e Endpoint) Address() string { return config.HostPort{Host: e.Host, Port: int(e.Port)}.String() }

// String returns the endpoint in the form LISTENER://HOST:PORT.
func (e Endpoint) String() string { return e.Listener + "://" + e.Address() }

// endpointSyntax matches ID=LISTENER://host:port, such as 1=CONTROLLER://kafka1:9093 or
// 1=CONTROLLER://[::1]:9093. Its groups are the ID, the listener, the host and the port.
var endpointSyntax = text.LazyRegexp(
	`^(\d{1,9})=([A-Za-z0-9_.-]+)://(\[[0-9A-Fa-f:.%]+\]|[0-9A-Za-z%._-]+):(\d{1,5})$`)

// The indexes of the groups of endpointSyntax.
const (
	endpointIDGroup = iota + 1
	endpointListenerGroup
	endpointHostGroup
	endpointPortGroup
)

// ParseEndpoint parses a value of --set-endpoint, which has the form ID=LISTENER://host:port.
func ParseEndpoint(value string) (Endpoint, error) {
	match := endpointSyntax().FindStringSubmatch(value)
	if match == nil {
		return Endpoint{}, fmt.Errorf("invalid endpoint %q for --set-endpoint: must have the form "+
			"ID=LISTENER://host:port", value)
	}

	id, _ := strconv.ParseInt(match[endpointIDGroup], 10, 32) // cannot fail: it has at most nine digits
	port, err := strconv.ParseUint(match[endpointPortGroup], 10, 16)
	if err != nil || port == 0 {
		return Endpoint{}, fmt.Errorf("invalid endpoint %q for --set-endpoint: port %s is not between 1 and 65535",
			value, match[endpointPortGroup])
	}
	return Endpoint{
		Voter:    int32(id),
		Listener: strings.ToUpper(match[endpointListenerGroup]),
		Host:     strings.Trim(match[endpointHostGroup], "[]"),
		Port:     uint16(port),
	}, nil
}

// checkEndpoints refuses new addresses that the recovery would not use.
func checkEndpoints(endpoints []Endpoint, quorum newQuorum, voters []int32) error {
	for i, endpoint := range endpoints {
		id := endpoint.Voter
		isRepeated := slices.ContainsFunc(endpoints[:i], func(earlier Endpoint) bool {
			return earlier.Voter == id && earlier.Listener == endpoint.Listener
		})

		switch {
		case isRepeated:
			return usageError("pass --set-endpoint only once for each listener of a voter",
				"--set-endpoint %d=%s sets a second address for listener %s of node %d",
				id, endpoint, endpoint.Listener, id)
		case quorum.mode == Standalone && id != quorum.seedNode:
			return usageError(
				"remove that --set-endpoint flag; the other controllers report their addresses when they rejoin",
				"cannot use --set-endpoint %d=%s because node %d will be the only voter", id, endpoint, quorum.seedNode)
		case !slices.Contains(voters, id) && id != quorum.seedNode:
			return usageError("pass the ID of one of the voters "+text.IDList(voters),
				"cannot use --set-endpoint %d=%s because node %d is not a voter", id, endpoint, id)
		}
	}
	return nil
}

// endpointsOf returns the endpoints that belong to one voter. The result is never nil.
func endpointsOf(endpoints []Endpoint, voter int32) []Endpoint {
	own := []Endpoint{}
	for _, endpoint := range endpoints {
		if endpoint.Voter == voter {
			own = append(own, endpoint)
		}
	}
	return own
}

// recordedEndpoints returns a controller's addresses from the voter set, or else from its
// registration. The result is never nil.
func recordedEndpoints(state *image.Image, id int32) []Endpoint {
	var recorded []image.Endpoint
	if controller := state.Controllers[id]; controller != nil {
		recorded = controller.Endpoints
	}
	if voter := state.Voters[id]; voter != nil && len(voter.Endpoints) > 0 {
		recorded = voter.Endpoints
	}

	endpoints := []Endpoint{}
	for _, listener := range recorded {
		endpoints = append(endpoints, Endpoint{
			Voter:    id,
			Listener: listener.Name,
			Host:     listener.Host,
			Port:     listener.Port,
		})
	}
	return endpoints
}
