package investigate

import (
	"errors"
	"net"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/cluster/collect/facts"
	"github.com/kraftctl/kraftctl/cluster/collect/online"
	"github.com/kraftctl/kraftctl/cluster/remote"
	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// BrokerViewHelp is the paragraph in the help of the commands that accept a broker's view.
const BrokerViewHelp = `If you pass a broker and kraftctl cannot read the metadata log from the controllers, the
command uses the broker's metadata. It warns if that metadata may be stale or may lack topics.`

// openBrokerView returns a loader that has no log, but the state according to a broker at address.
// It reports on standard error what that state lacks.
func openBrokerView(
	app *cli.App, address string, failure *remote.BrokerOnlyError, flags *StateFlags,
) (*StateLoader, error) {
	options, err := app.Opener.ClusterOptions(address)
	if err != nil {
		return nil, err
	}
	state, err := online.QueryBroker(app.Opener.Kafka, options, failure, app.Now())
	if err != nil {
		return nil, err
	}
	if flags.showsVoters {
		if err := completeVoters(state); err != nil {
			return nil, err
		}
	}

	gaps := state.Gaps()
	if flags.SkipPartitions { // the other gaps concern only topics
		gaps = (&facts.BrokerView{Stale: state.Stale}).Gaps()
		state.Image.KRaftVersion = state.Image.Features["kraft.version"]
	}

	app.Logf("kraftctl: note: cannot read the metadata log; using the metadata of the broker at %s\n",
		text.Escape(state.Server))
	for _, gap := range gaps {
		app.Logf("kraftctl: warning: not checked: %s: %s\n", gap.What, text.Escape(gap.Reason.String()))
	}
	return &StateLoader{app: app, Path: address, broker: state}, nil
}

// completeVoters adds the directory IDs and the endpoints that the quorum leader has reported to the
// voters in state. It returns an error if the broker has not described the quorum.
func completeVoters(state *online.BrokerState) error {
	if reason := state.Quorum.Reason; !state.Quorum.Known() {
		return &cli.ExitError{
			Code:    cli.ExitUsage,
			Err:     errors.New("cannot list the voters: " + reason.Message),
			Details: reason.Details,
			Hint:    reason.Hint,
		}
	}

	for _, replica := range state.Quorum.Value.Voters {
		voter := &image.Voter{ID: replica.ID}
		voter.Directory, _ = clusterid.Parse(replica.DirectoryID) // a static voter has none
		for _, endpoint := range replica.Endpoints {
			name, server, _ := strings.Cut(endpoint, "://")
			host, portText, _ := net.SplitHostPort(server)
			port, _ := strconv.ParseUint(portText, 10, 16) // package quorum has formatted the endpoint
			parsed := image.Endpoint{Name: name, Host: host, Port: uint16(port), Protocol: -1}
			voter.Endpoints = append(voter.Endpoints, parsed)
		}
		state.Image.Voters[replica.ID] = voter
	}
	return nil
}

// requireProvedState returns an error if a prediction from a broker's state may have missed an impact.
func requireProvedState(state *online.BrokerState) error {
	var reason facts.Reason
	switch doubts := state.Doubts(); {
	case len(doubts) > 0:
		reason = doubts[0].Reason
	case !state.Quorum.Known():
		reason = state.Quorum.Reason
	case state.TopicDefaults == nil && state.TopicConfigsFailure != nil:
		// Any topic can set its own value, so a broker's file is no substitute.
		reason.Message = "min.insync.replicas is unknown: " + state.TopicConfigsFailure.Message
		reason.Hint = "check that you have the DescribeConfigs permission on all topics"
	default:
		return nil
	}
	return &cli.ExitError{
		Code:    cli.ExitUsage,
		Err:     errors.New("cannot rule out an impact on availability"),
		Details: []string{reason.Message},
		Hint:    reason.Hint,
	}
}

// unknownColumns returns the keys of the columns for which a broker has supplied no values.
func unknownColumns(state *online.BrokerState) []string {
	keys := []string{"brokerEpoch", "directoryCount", "metadataVersions", "incarnation", "kraftVersions"}
	if state.ReassignmentsFailure != nil {
		keys = append(keys, "reassigningCount", "adding", "removing")
	}
	if state.ELRFailure != nil {
		keys = append(keys, "elr")
	}
	if state.TopicConfigsFailure != nil {
		keys = append(keys, "configCount")
	}
	return keys
}
