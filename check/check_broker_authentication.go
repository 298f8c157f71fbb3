package check

import (
	"strings"

	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
)

// BrokerLoginRefused is the rule for a broker that other brokers do not accept.
var BrokerLoginRefused = finding.Register(finding.Rule{
	Slug:     "broker-login-refused",
	Severity: finding.Error,
	What:     "A broker cannot authenticate to other brokers on the inter-broker listener.",
	Why:      "The broker serves clients, but its replicas fall behind and the partitions become under-replicated.",
	Fix: "Configure the same credentials for the inter-broker listener on all brokers, then restart the " +
		"brokers that you changed.",
})

func init() {
	register(check{
		subject:  "authentication between brokers",
		stage:    stageReplicas,
		needs:    collect.KindConfig,
		metadata: currentMetadata,
		cluster:  checkBrokerAuthentication,
	})
}

// rejectedBroker is a broker that cannot connect to some of the other brokers.
type rejectedBroker struct {
	broker      *node
	rejectedBy  []int32            // the IDs of the brokers that it cannot connect to
	lastFailure *connectionFailure // why the connection to the last of them fails
}

// checkBrokerAuthentication reports the brokers that cannot authenticate to other brokers
// on the inter-broker listener.
//
// One wrong password breaks the connections in both directions, so the correctly configured
// brokers are rejected too. Only the brokers with the most rejections are reported.
func checkBrokerAuthentication(p *pass) {
	rejected := findRejectedBrokers(p)

	mostRejections := 0
	for _, r := range rejected {
		mostRejections = max(mostRejections, len(r.rejectedBy))
	}

	for _, r := range rejected {
		if len(r.rejectedBy) == mostRejections {
			headline := r.broker.Title() + " cannot replicate from " + text.Nodes("broker", r.rejectedBy)
			p.report(r.lastFailure.finding(BrokerLoginRefused, interBrokerLoginPlace(r.broker), headline))
		}
	}
}

// findRejectedBrokers checks the connection from each broker to each other broker. It
// ignores the brokers that will not start.
func findRejectedBrokers(p *pass) []rejectedBroker {
	brokers := sliceutil.Filter(p.allNodes, func(n *node) bool { return n.IsBroker() && n.outcome == Starts })

	var rejected []rejectedBroker
	for _, client := range brokers {
		result := rejectedBroker{broker: client}
		for _, server := range brokers {
			if server == client {
				continue
			}
			if failure := p.interBrokerFailure(client, server); failure != nil {
				result.rejectedBy = append(result.rejectedBy, server.NodeID)
				result.lastFailure = failure
			}
		}
		if len(result.rejectedBy) > 0 {
			rejected = append(rejected, result)
		}
	}
	return rejected
}

// interBrokerFailure returns why one broker cannot connect to another, or nil. If dynamic
// configs override mismatched credentials, it lists the credentials as not checked.
func (p *pass) interBrokerFailure(client, server *node) *connectionFailure {
	connection := brokerLink(client, server)

	if failure := p.authenticationFailure(connection, p.metadata); failure != nil {
		if !client.hasDynamicCredentials() && !server.hasDynamicCredentials() {
			return failure
		}
		p.skip("the SASL credentials of "+client.Title(),
			"the inter-broker credentials in the configuration files do not match, but a dynamic sasl.jaas.config "+
				"may override them. kraftctl cannot check dynamic credentials, so look for authentication errors "+
				"in the brokers' server logs")
	}
	return handshakeFailure(connection)
}

// interBrokerLoginPlace returns the most specific setting in a broker's file that determines
// its credentials for the inter-broker listener.
func interBrokerLoginPlace(broker *node) finding.Place {
	const key = "sasl.jaas.config"
	listener := broker.InterBrokerListenerName
	mechanism, _ := broker.Text("sasl.mechanism.inter.broker.protocol")
	return broker.Place(
		mechanismPrefix(listener, mechanism)+key,
		listenerPrefix(listener)+key,
		key,
		"inter.broker.listener.name",
	)
}

// hasDynamicCredentials reports whether a dynamic config sets a JAAS entry of the
// inter-broker listener. A connection then uses either that entry or the one in the file,
// depending on when Kafka created the connection.
func (n *node) hasDynamicCredentials() bool {
	prefix := listenerPrefix(n.InterBrokerListenerName)
	for key := range n.effective.Applied {
		if strings.HasPrefix(key, prefix) && strings.HasSuffix(key, ".jaas.config") {
			return true
		}
	}
	return false
}
