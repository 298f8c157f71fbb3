package format

import (
	"cmp"
	"math"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// quorumHint is the fix for a controller of a dynamic quorum that has no quorum flag.
const quorumHint = "for a new cluster, pass --standalone on one controller or --initial-controllers on every " +
	"initial controller; to join an existing quorum or to add a disk, pass --no-initial-controllers"

// initialVoters returns the voters selected by --standalone or --initial-controllers, or
// nil if the node is formatted without voters.
func (r *Request) initialVoters() ([]image.Voter, error) {
	if !r.hasBehavior(release.ChoosesLevels) {
		return nil, nil // Dynamic quorums were added in Kafka 3.9.
	}

	isStatic := len(r.Node.Voters) > 0
	isDynamicController := !isStatic && r.Node.IsController()
	switch {
	case isStatic && r.hasInitialVoters():
		return nil, r.configErrorf("controller.quorum.voters",
			"for a static quorum, remove the flag; for a dynamic quorum, replace controller.quorum.voters "+
				"with controller.quorum.bootstrap.servers",
			"--standalone and --initial-controllers require a dynamic quorum, but controller.quorum.voters "+
				"configures a static quorum")
	case r.InitialControllers != nil:
		return r.parseVoters(*r.InitialControllers)
	case r.Standalone:
		return r.standaloneVoters()
	case isDynamicController && !r.NoInitialControllers:
		return nil, usageErrorf(quorumHint, "the initial controllers of the dynamic quorum are not specified")
	default:
		return nil, nil
	}
}

// standaloneVoters returns this node as the only voter, with its advertised controller
// endpoint and a new directory ID.
func (r *Request) standaloneVoters() ([]image.Voter, error) {
	node := r.Node
	if !node.IsController() {
		return nil, r.configErrorf("process.roles", "remove --standalone when you format a broker",
			"--standalone requires the controller role in process.roles")
	}
	if len(node.AdvertisedControllerListeners) == 0 {
		return nil, r.configErrorf("listeners", "add a listener from controller.listener.names to listeners",
			"--standalone requires a controller listener, but none is configured")
	}

	// If there are several controller listeners, the voter is registered with the first.
	endpoint := node.AdvertisedControllerListeners[0]
	if endpoint.Host == "0.0.0.0" {
		endpoint.Host = "" // normalizeHost turns an empty host into localhost.
	}

	isValidPort := endpoint.Port >= 0 && endpoint.Port <= math.MaxUint16
	// Kafka's tool rejects an IPv6 listener. Only an exact request reproduces that failure.
	isRejectedIPv6 := r.Exact && strings.Contains(endpoint.Host, ":")
	if !isValidPort || isRejectedIPv6 {
		return nil, r.configErrorf("listeners", "correct the host and port of the controller listener",
			"cannot use %s as the controller's address", endpoint.HostPort)
	}

	directoryID, err := clusterid.New(r.Rand)
	if err != nil {
		return nil, err
	}
	return []image.Voter{r.newVoter(node.NodeID, directoryID, endpoint.Host, uint16(endpoint.Port))}, nil
}

// parseVoters parses the value of --initial-controllers and returns the voters sorted by
// ID.
//
// Source: org.apache.kafka.raft.DynamicVoters.parse.
func (r *Request) parseVoters(list string) ([]image.Voter, error) {
	const syntaxHint = "write each voter as ID@HOST:PORT:DIRECTORY-ID, " +
		"for example 1@kafka1:9093:MvDxzVmcRsaTz33bUuRU6A, " +
		"separated by commas; generate directory IDs with 'kraftctl random-uuid'"
	const duplicateHint = "give each voter in --initial-controllers a different ID " +
		"(the first part of ID@HOST:PORT:DIRECTORY-ID)"

	var voters []image.Voter
	for entry := range strings.SplitSeq(list, ",") {
		entry = java.Trim(entry)
		if entry == "" {
			continue
		}

		voter, ok := r.parseVoter(entry)
		if !ok {
			return nil, usageErrorf(syntaxHint, "invalid voter %q in --initial-controllers", entry)
		}
		if _, isDuplicate := findVoter(voters, voter.ID); isDuplicate {
			return nil, usageErrorf(duplicateHint, "voter %d is listed twice in --initial-controllers", voter.ID)
		}
		voters = append(voters, voter)
	}
	if len(voters) == 0 {
		return nil, usageErrorf(syntaxHint, "--initial-controllers must list at least one voter")
	}

	slices.SortFunc(voters, func(a, b image.Voter) int { return cmp.Compare(a.ID, b.ID) })
	return voters, nil
}

// parseVoter parses ID@HOST:PORT:DIRECTORY-ID and reports whether the entry is valid.
func (r *Request) parseVoter(entry string) (image.Voter, bool) {
	idText, location, _ := strings.Cut(entry, "@")
	id, err := java.ParseInt(idText, 32)
	if err != nil || id < 0 {
		return image.Voter{}, false
	}

	// An IPv6 host contains colons, so the directory ID is split off from the right.
	lastColon := strings.LastIndexByte(location, ':')
	if lastColon < 0 {
		return image.Voter{}, false
	}
	address := location[:lastColon]
	directoryID, err := clusterid.Parse(location[lastColon+1:])
	if err != nil {
		return image.Voter{}, false
	}

	host, portText, err := net.SplitHostPort(address)
	if err != nil {
		return image.Voter{}, false
	}
	port, err := strconv.ParseUint(portText, 10, 16)
	if err != nil {
		return image.Voter{}, false
	}

	return r.newVoter(int32(id), directoryID, host, uint16(port)), true
}

// newVoter returns an initial voter as Kafka records it. Its only endpoint is named after
// this node's first controller listener, even if the voter is another node.
func (r *Request) newVoter(id int32, directoryID clusterid.ID, host string, port uint16) image.Voter {
	const (
		maxKRaftVersion = 1
		unknownProtocol = -1
	)
	endpoint := image.Endpoint{
		Name:     strings.ToUpper(r.Node.ControllerListenerName()),
		Host:     normalizeHost(host),
		Port:     port,
		Protocol: unknownProtocol,
	}
	return image.Voter{
		ID:        id,
		Directory: directoryID,
		Endpoints: []image.Endpoint{endpoint},
		Versions:  image.Range{Max: maxKRaftVersion},
	}
}

// findVoter returns the voter with the given node ID and reports whether it exists.
func findVoter(voters []image.Voter, id int32) (image.Voter, bool) {
	return sliceutil.Find(voters, func(voter image.Voter) bool { return voter.ID == id })
}

// normalizeHost formats host like Java's InetSocketAddress.getHostString. An empty host
// becomes "localhost", and "::1" becomes "0:0:0:0:0:0:0:1".
func normalizeHost(host string) string {
	if host == "" {
		return "localhost"
	}
	addr, err := netip.ParseAddr(host)
	if err != nil || addr.Zone() != "" {
		return host
	}
	if addr.Unmap().Is4() {
		return addr.Unmap().String()
	}

	// Java writes all eight groups of an IPv6 address, without leading zeros.
	var groups []string
	for group := range strings.SplitSeq(addr.StringExpanded(), ":") {
		digits := strings.TrimLeft(group, "0")
		if digits == "" {
			digits = "0"
		}
		groups = append(groups, digits)
	}
	return strings.Join(groups, ":")
}
