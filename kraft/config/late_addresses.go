package config

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/kraft/release"
)

// This file finds the addresses that KafkaConfig accepts, but that cannot be used.

// addressFailures returns a failure for each unusable port and each unusable quorum address.
func (n *Node) addressFailures() []LateFailure {
	var failures []LateFailure

	// Port 0 selects any free port, and Kafka advertises the port that it has bound instead.
	isInvalid := func(e Endpoint) bool { return e.Port != 0 && !IsPort(e.Port) }
	outOfRange := func(e Endpoint) string { return fmt.Sprintf("port out of range:%d", e.Port) }
	for _, e := range n.Listeners {
		if isInvalid(e) {
			failures = append(failures, portFailure(ListenersKey, e.HostPort, outOfRange(e)))
		}
	}
	for _, e := range n.Advertised {
		if isInvalid(e) && n.IsSet(AdvertisedKey) {
			message := fmt.Sprintf("Cannot serialize invalid port number %d in ListenerInfo.", e.Port)
			if n.IsControllerListener(e.Name) {
				message = outOfRange(e)
			}
			failures = append(failures, portFailure(AdvertisedKey, e.HostPort, message))
		}
	}

	for _, voter := range n.Voters {
		failures = append(failures, n.quorumAddressFailures(VotersKey, voter.Text)...)
	}
	if n.Release >= release.V3_9 { // earlier versions have no bootstrap servers (KIP-853)
		for _, server := range n.BootstrapServers {
			failures = append(failures, n.quorumAddressFailures(BootstrapKey, server)...)
		}
	}
	return failures
}

// portFailure returns the failure for an address with an invalid port. message is the error with
// which Kafka exits, or empty if Kafka keeps running.
func portFailure(key string, address HostPort, message string) LateFailure {
	return LateFailure{Address: address, Stops: message != "", Problem: &Problem{
		Key:      key,
		Code:     PortOutOfRange,
		Headline: fmt.Sprintf("invalid port %d in %s", address.Port, key),
		Message:  message,
		Hint:     "use a port from 1 to 65535 in " + key,
	}}
}

// quorumAddressFailures returns the failure, if any, for the host:port of a voter or a bootstrap server.
func (n *Node) quorumAddressFailures(key, written string) []LateFailure {
	// The host must be the one that is written, because some versions replace an empty one.
	match := addressAfterScheme().FindStringSubmatch(strings.TrimSpace(written))
	if match == nil {
		return nil
	}
	port, err := strconv.Atoi(match[2])
	if err != nil {
		return nil // KafkaConfig rejects the entry
	}
	address := HostPort{Host: match[1], Port: port}

	problem := &Problem{Key: key, Code: VoterUnroutable, Hint: "use the controller's host name in " + key}
	isPlaceholder := n.Release < release.V3_8 && port == 0 // 0.0.0.0:0 is an address that is filled in later
	switch {
	case address.Host == "":
		// Earlier versions connect to the local host. A controller that leads never uses its bootstrap servers.
		problem.Headline = "an entry in " + key + " has no host"
		stopsAsVoter := key == VotersKey && n.Release >= release.V4_2
		stopsAsServer := key == BootstrapKey && n.Release >= release.V4_0 && !n.IsController()
		if stopsAsVoter || stopsAsServer {
			problem.Message = "Cannot connect to empty node " + address.String()
		}
	case IsWildcard(address.Host) && isPlaceholder:
		return nil
	case IsWildcard(address.Host):
		problem.Headline = fmt.Sprintf("%s contains the wildcard address %s", key, address)
		if address.Host == nonRoutableHost && key == VotersKey && n.Release >= release.V3_8 {
			problem.Message = "Host string (0.0.0.0) is not routeable"
		}
	case !IsPort(port):
		return []LateFailure{portFailure(key, address, "")}
	default:
		return nil
	}
	return []LateFailure{{Problem: problem, Address: address, Stops: problem.Message != ""}}
}
