package config

import (
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// TestEffective compares the Node of each accepted file with what Kafka's configuration object held.
func TestEffective(t *testing.T) {
	compared := 0
	for _, path := range oracleFiles() {
		for _, row := range readRows(t, path) {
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
			if want != got {
				t.Errorf("%s:\n got: %s\nwant: %s", row.ID, got, want)
			}
		}
	}

	if compared == 0 {
		t.Error("compared no configurations, want at least one")
	}
}

// summary formats the values for comparison, with the roles and voters sorted.
func (e *effectiveRow) summary() string {
	var voters []string
	for id, address := range e.QuorumVoters {
		if strings.HasPrefix(address, "unknown:") {
			address = "0.0.0.0:0" // up to 3.7 this address means unknown
		}
		voters = append(voters, id+"@"+normalizeAddress(address))
	}
	slices.Sort(voters)
	roles := slices.Clone(e.Roles)
	slices.Sort(roles)

	return fmt.Sprint(
		"roles ", roles,
		" id ", e.NodeID,
		" listeners ", e.Listeners,
		" advertised ", e.Advertised,
		" controllers ", strings.Join(e.Controllers, ","),
		" inter-broker ", e.InterBroker,
		" dirs ", strings.Join(e.LogDirs, ","),
		" metadata ", e.MetadataDir,
		" map ", e.ProtocolMap,
		" voters ", voters,
	)
}

// normalizeAddress writes a numeric host in the canonical form that Java resolves it to.
func normalizeAddress(address string) string {
	colon := strings.LastIndex(address, ":")
	host := address[:colon]
	if n, err := strconv.ParseUint(host, 10, 32); err == nil {
		host = netip.AddrFrom4([4]byte{byte(n >> 24), byte(n >> 16), byte(n >> 8), byte(n)}).String()
	}
	if ip, err := netip.ParseAddr(host); err == nil {
		host = ip.String()
	}
	return host + address[colon:]
}

// summarizeNode formats n in the same way as effectiveRow.summary.
func summarizeNode(n *Node) string {
	e := effectiveRow{
		Roles:        n.Roles.Names(),
		NodeID:       n.NodeID,
		Controllers:  n.ControllerListenerNames,
		InterBroker:  n.InterBrokerListenerName,
		LogDirs:      n.LogDirs,
		MetadataDir:  n.MetadataLogDir,
		ProtocolMap:  n.ProtocolMap,
		QuorumVoters: map[string]string{},
	}

	address := func(p Endpoint) effectiveAddress {
		return effectiveAddress{Name: p.Name, Host: p.Host, Protocol: p.Protocol, Port: p.Port}
	}
	for _, p := range n.Listeners {
		e.Listeners = append(e.Listeners, address(p))
	}
	for _, p := range n.AdvertisedListeners {
		e.Advertised = append(e.Advertised, address(p))
	}
	for _, v := range n.Voters {
		e.QuorumVoters[fmt.Sprint(v.ID)] = fmt.Sprintf("%s:%d", v.Host, v.Port)
	}
	return e.summary()
}
