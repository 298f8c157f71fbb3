package config

import (
	"encoding/binary"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// TestNodeMatchesKafkaConfig replays the files that a real Kafka accepted in KRaft mode,
// and compares each Node with the recorded fields of Kafka's KafkaConfig.
func TestNodeMatchesKafkaConfig(t *testing.T) {
	compared := 0
	for _, row := range readRecordedVerdicts(t) {
		if row.Effective == nil || row.Effective.Mode != "kraft" {
			continue
		}
		node, problem := load([]byte(row.Text), row.options(t))
		if problem != nil {
			continue // reported by TestVerdicts
		}

		compared++
		want := row.Effective.summary()
		got := summarizeNode(node)
		if got != want {
			t.Errorf("values for %s:\n got: %s\nwant: %s", row.ID, got, want)
		}
	}

	if compared == 0 {
		t.Error("compared no configurations, want at least one")
	}
}

// summary formats the values for comparison. It sorts the roles and voters, and does not
// distinguish a nil list from an empty one.
func (e *effectiveRow) summary() string {
	var voters []string
	for id, address := range e.QuorumVoters {
		if strings.HasPrefix(address, "unknown:") {
			address = "0.0.0.0:0" // Kafka up to 3.7 reports this address as unknown
		}
		voters = append(voters, id+"@"+normalizeAddress(address))
	}
	slices.Sort(voters)
	roles := slices.Clone(e.Roles)
	slices.Sort(roles)

	normalized := *e
	normalized.Mode = "" // a Node has no such field
	normalized.Roles = roles
	normalized.QuorumVoters = nil // replaced by voters
	return fmt.Sprintf("%+v voters:%v", normalized, voters)
}

// normalizeAddress returns a host:port with a numeric host in its canonical form.
func normalizeAddress(address string) string {
	colon := strings.LastIndex(address, ":")
	host := address[:colon]
	if n, err := strconv.ParseUint(host, 10, 32); err == nil {
		// Java reads a plain number as a 32-bit IPv4 address, so 0 is 0.0.0.0.
		var octets [4]byte
		binary.BigEndian.PutUint32(octets[:], uint32(n))
		host = netip.AddrFrom4(octets).String()
	}
	if ip, err := netip.ParseAddr(host); err == nil {
		host = ip.String()
	}
	return host + address[colon:]
}

// summarizeNode formats n in the same way as effectiveRow.summary.
func summarizeNode(n *Node) string {
	row := effectiveRow{
		Roles:        n.Roles.Names(),
		NodeID:       n.NodeID,
		Controllers:  n.ControllerListenerNames,
		InterBroker:  n.InterBrokerListenerName,
		LogDirs:      n.LogDirs,
		MetadataDir:  n.MetadataLogDir,
		ProtocolMap:  n.ProtocolMap,
		QuorumVoters: map[string]string{},
	}

	for _, listener := range n.Listeners {
		row.Listeners = append(row.Listeners, toEffectiveAddress(listener))
	}
	for _, listener := range n.AdvertisedListeners {
		row.Advertised = append(row.Advertised, toEffectiveAddress(listener))
	}
	for _, voter := range n.Voters {
		row.QuorumVoters[fmt.Sprint(voter.ID)] = fmt.Sprintf("%s:%d", voter.Host, voter.Port)
	}
	return row.summary()
}

func toEffectiveAddress(e Endpoint) effectiveAddress {
	return effectiveAddress{Name: e.Name, Host: e.Host, Protocol: e.Protocol, Port: e.Port}
}
