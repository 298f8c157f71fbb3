package network

import (
	"strings"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/clusterrules"
	"github.com/kraftctl/kraftctl/diagnose/check/infer/peering"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/connection"
)

// BrokerAuthenticationCheck reports the brokers that cannot authenticate to other brokers
// on the inter-broker listener.
//
// One wrong password breaks the connections in both directions, so the correctly configured
// brokers are rejected too. Only the brokers with the most rejections are reported.
var BrokerAuthenticationCheck = &check.Check{
	Subject:  "authentication between brokers",
	Needs:    facts.KindConfig,
	Metadata: check.CurrentMetadata,
	Cluster:  checkBrokerAuthentication,
}

// rejectedBroker is a broker that cannot connect to some of the other brokers.
type rejectedBroker struct {
	broker      *check.Node
	rejectedBy  []int32                  // the IDs of the brokers that it cannot connect to
	lastFailure *check.ConnectionFailure // why the connection to the last of them fails
}

func checkBrokerAuthentication(p *check.Pass) {
	rejected := findRejectedBrokers(p)

	mostRejections := 0
	for _, r := range rejected {
		mostRejections = max(mostRejections, len(r.rejectedBy))
	}

	for _, r := range rejected {
		if len(r.rejectedBy) == mostRejections {
			headline := r.broker.Title() + " cannot replicate from " + text.Nodes("broker", r.rejectedBy)
			p.Report(r.lastFailure.Finding(clusterrules.BrokerLoginRefused, interBrokerLoginPlace(r.broker), headline))
		}
	}
}

// startingBrokers returns the brokers that are running or will start, and whose settings are known.
func startingBrokers(p *check.Pass) []*check.Node {
	return sliceutil.Filter(check.Configured(p.AllNodes), func(n *check.Node) bool {
		return n.IsBroker() && n.Outcome == check.Starts && takesPart(p, n)
	})
}

// findRejectedBrokers checks the connection from each broker to each other broker. It
// ignores the brokers that will not start.
func findRejectedBrokers(p *check.Pass) []rejectedBroker {
	brokers := startingBrokers(p)

	var rejected []rejectedBroker
	for _, client := range brokers {
		result := rejectedBroker{broker: client}
		for _, server := range brokers {
			if server == client {
				continue
			}
			if failure := interBrokerFailure(p, client, server); failure != nil {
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
func interBrokerFailure(p *check.Pass, client, server *check.Node) *check.ConnectionFailure {
	a := peering.Connect(client, server, connection.ToBroker, p.Metadata)
	a.ListDoubts(p)
	if a.Failure == nil {
		return nil
	}

	switch a.Failure.Step {
	case connection.StepLogin, connection.StepAuthorization:
		return nil // see checkJAAS and checkFollowerAuthorization
	case connection.StepListener:
		if _, isDynamic := server.Effective.Applied[config.ListenersKey]; isDynamic {
			p.Skip("replication from "+server.Title(), "a dynamic config overrides the broker's listeners")
			return nil
		}
	case connection.StepMechanism, connection.StepCredentials:
		if hasDynamicCredentials(client, a.Client.Listener) || hasDynamicCredentials(server, a.Server.Listener) {
			p.Skip("the SASL credentials of "+client.Title(),
				"the inter-broker credentials in the configuration files do not match, but a dynamic sasl.jaas.config "+
					"may override them. kraftctl cannot check dynamic credentials, so look for authentication errors "+
					"in the brokers' server logs")
			return nil
		}
	}
	return a.DescribeFailure()
}

// interBrokerLoginPlace returns the setting in a broker's file that determines its credentials for
// the inter-broker listener.
func interBrokerLoginPlace(broker *check.Node) finding.Place {
	client := connection.NewClient(broker.Node, connection.ToBroker)
	return broker.Place(connection.LoginKey(client.Listener, client.Mechanism.Value), config.InterBrokerKey)
}

// hasDynamicCredentials reports whether a dynamic config sets a JAAS entry of a
// listener. A connection then uses either that entry or the one in the file,
// depending on when Kafka created the connection.
func hasDynamicCredentials(n *check.Node, listener string) bool {
	prefix := config.ListenerPrefix(listener)
	for key := range n.Effective.Applied {
		if strings.HasPrefix(key, prefix) && strings.HasSuffix(key, ".jaas.config") {
			return true
		}
	}
	return false
}
