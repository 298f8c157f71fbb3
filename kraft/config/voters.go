package config

import (
	"fmt"
	"math"
	"strings"

	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// Voter is one entry of controller.quorum.voters.
type Voter struct {
	ID int32

	// HostPort is the address as Kafka parses it. Kafka up to 3.7, and also 3.9, discards
	// invalid text before the host, which can leave the host empty.
	HostPort

	Text string   // the host:port as written
	Pos  Position // the position of the entry
}

// parseVoter parses an entry of controller.quorum.voters, which has the form id@host:port.
//
// Source: QuorumConfig.parseVoterConnections (RaftConfig up to 3.6).
func (c *checker) parseVoter(entry string, pos Position) (Voter, *Problem) {
	const expectedForm = ". Each entry should be in the form `{id}@{host}:{port}`."

	parts := java.Split(entry, "@")
	if len(parts) != 2 {
		return Voter{}, newProblem("Invalid configuration value for "+VotersKey+expectedForm,
			fmt.Sprintf("write %q as id@host:port in controller.quorum.voters, with commas between entries", entry))
	}
	writtenID := parts[0]
	writtenAddress := parts[1]

	id, ok := parseInteger(writtenID, 32)
	if !ok {
		return Voter{}, newProblem("Failed to parse voter ID as an integer from "+writtenID,
			"start each entry of controller.quorum.voters with the controller's numeric node.id, as in 1@host:9093")
	}

	malformed := newProblem(
		"Failed to parse host name from entry "+entry+" for the configuration "+VotersKey+expectedForm,
		fmt.Sprintf("write %q as id@host:port in controller.quorum.voters", entry))
	address, problem := c.parseAddress(VotersKey, writtenAddress, malformed)
	if problem != nil {
		return Voter{}, problem
	}

	// InetSocketAddress resolves an empty host to localhost.
	if address.Host == "" && c.until(release.V4_1) {
		address.Host = "localhost"
	}
	return Voter{ID: int32(id), HostPort: address, Text: writtenAddress, Pos: pos}, nil
}

// parseBootstrapServer checks an entry of controller.quorum.bootstrap.servers and returns
// it unchanged.
//
// Source: QuorumConfig.parseBootstrapServer.
func (c *checker) parseBootstrapServer(entry string, _ Position) (string, *Problem) {
	subject := entry + " for the configuration " + BootstrapKey
	if c.until(release.V3_8) {
		// Kafka 3.8 does not fill in the placeholders of its message.
		subject = "{} for the configuration {}"
	}

	hint := fmt.Sprintf("write %q as host:port in %s, with commas between entries", entry, BootstrapKey)
	if strings.Contains(entry, "@") {
		hint = "remove the node ID and the @ from each entry of " + BootstrapKey
	}
	malformed := newProblem(
		"Failed to parse host name from "+subject+`. Each entry should be in the form "{host}:{port}"`, hint)
	_, problem := c.parseAddress(BootstrapKey, entry, malformed)
	return entry, problem
}

// These are the patterns of Kafka's Utils.getHost and Utils.getPort. Versions up to 3.7,
// and 3.9, ignore any text before the host. The other versions allow only a URI scheme,
// as in PLAINTEXT://host:9093. The groups are the host and the port.
var (
	addressAfterText   = text.LazyRegexp(`^` + javaDot + `*?\[?(` + hostChars + `)\]?:([0-9]+)$`)
	addressAfterScheme = text.LazyRegexp(`^(?:[0-9a-zA-Z\-%._]*://)?\[?(` + hostChars + `)\]?:([0-9]+)$`)
)

// parseAddress parses a host:port from the value of key. It returns malformed if the
// address does not have that form, and another problem if the port is out of range.
func (c *checker) parseAddress(key, address string, malformed *Problem) (HostPort, *Problem) {
	pattern := addressAfterScheme
	if c.until(release.V3_7) || c.Release == release.V3_9 {
		pattern = addressAfterText
	}
	match := pattern().FindStringSubmatch(address)
	if match == nil {
		return HostPort{}, malformed
	}
	host := match[1]
	writtenPort := match[2]

	hint := "use a port from 1 to 65535 in " + key
	port, err := java.ParseInt(writtenPort, 32)
	if err != nil {
		return HostPort{}, newProblem(err.Error(), hint)
	}
	if port > math.MaxUint16 {
		message := fmt.Sprintf("port out of range:%d", port)
		return HostPort{}, &Problem{Code: PortOutOfRange, Message: message, Hint: hint}
	}
	return HostPort{Host: host, Port: int(port)}, nil
}
