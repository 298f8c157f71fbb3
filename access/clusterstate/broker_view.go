package clusterstate

import (
	"errors"
	"net"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/collect/online"
	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/inspect/topicconfig"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// openBrokerView returns a loader that has no log, but the state according to a broker at address.
// It reports what that state lacks.
func openBrokerView(env Env, address string, failure *kafka.BrokerOnlyError, request Request) (*Loader, error) {
	options, err := env.Opener.ClusterOptions(address)
	if err != nil {
		return nil, err
	}
	state, err := online.QueryBroker(env.Opener.Kafka, options, failure, env.Now())
	if err != nil {
		return nil, err
	}
	if request.ShowsVoters {
		if err := completeVoters(state); err != nil {
			return nil, err
		}
	}

	gaps := state.Gaps()
	if request.SkipPartitions { // the other gaps concern only topics
		gaps = (&facts.BrokerView{Stale: state.Stale}).Gaps()
		state.Image.KRaftVersion = state.Image.Features[release.KRaftVersionFeature]
	}

	env.Report("note: cannot read the metadata log; using the metadata of the broker at %s",
		text.Escape(state.Server))
	for _, gap := range gaps {
		env.Report("warning: not checked: %s: %s", gap.What, text.Escape(gap.Reason.String()))
	}
	return &Loader{env: env, Path: address, Broker: state}, nil
}

// completeVoters adds the directory IDs and the endpoints that the quorum leader has reported to the
// voters in state. It returns an error if the broker has not described the quorum.
func completeVoters(state *online.BrokerState) error {
	if reason := state.Quorum.Reason; !state.Quorum.Known() {
		return &fault.Error{
			Code:    fault.Usage,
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

// AddBrokerView adds to static what the brokers report. l.Broker must not be nil.
func (l *Loader) AddBrokerView(static *topicconfig.StaticConfigs) {
	// Without the topics' own values, the report must keep stating that it assumes a value.
	if l.Broker.TopicDefaults == nil {
		return
	}

	// The reported values include the dynamic configs, so they take precedence over a file. If the
	// other brokers do not answer, the values of the first broker apply to all.
	static.AddDefaults(l.Broker.TopicDefaults)
	values, _ := QueryBrokerValues(l.env.Opener, l.Path, l.Broker.Image, &quorum.Status{ClusterID: l.Broker.ClusterID})
	static.UseBrokerValues(values)
}
