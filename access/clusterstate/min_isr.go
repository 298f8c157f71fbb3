package clusterstate

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/collect/online"
	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/inspect/topicconfig"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// A WriteCheck finds the partitions of a state that reject writes with acks=all.
type WriteCheck struct {
	state         *image.Image
	quorum        *quorum.Status // nil unless a broker has described the quorum
	configs       topicconfig.Resolver
	assumesMinISR bool // an answer so far rests on Kafka's default
}

// IsUnderMinISR reports whether p has a leader, but too few in-sync replicas for writes with acks=all.
func (w *WriteCheck) IsUnderMinISR(topic string, p *image.Partition) bool {
	if p.Offline() || !w.configs.IsShortOfReplicas(topic, p) {
		return false
	}
	required, isAssumed := w.configs.MinISR(topic, p)
	w.assumesMinISR = w.assumesMinISR || isAssumed

	canServe := func(id int32) bool {
		return facts.IsServing(w.state, id, p) && (w.quorum == nil || !w.quorum.IsLagging(id))
	}
	remaining := *p
	remaining.ISR = sliceutil.Filter(p.ISR, canServe)

	// A leader that is elected from outside the ISR becomes its only member.
	return remaining.Elect(canServe) != image.NoLeader && max(len(remaining.ISR), 1) < required
}

// NewWriteCheck returns the check of the partitions in img, which [Load] has returned with l. It
// looks for min.insync.replicas outside the metadata only if a partition needs that value.
func (l *Loader) NewWriteCheck(img *image.Image) (*WriteCheck, error) {
	writes := &WriteCheck{state: img}
	var static topicconfig.StaticConfigs
	_, configs := source.SplitNodeConfigs([]string{l.Path})

	var err error
	switch {
	case !needsStaticMinISR(img):
	case l.Broker != nil:
		writes.quorum = l.Broker.Quorum.Value
		l.AddBrokerView(&static)
	case l.Target.IsLeaderLog() && l.point == "":
		// If no broker answers, the check assumes Kafka's default.
		if status, err := DescribeQuorum(l.env.Opener, l.Path); err == nil {
			values, _ := QueryBrokerValues(l.env.Opener, l.Path, img, status)
			static.UseBrokerValues(values)
		}
	case len(configs) > 0:
		err = l.configureFromFile(&static, l.Path)
	}
	writes.configs = topicconfig.NewResolver(img, static)
	return writes, err
}

// needsStaticMinISR reports whether the state of any partition depends on a broker's server.properties.
func needsStaticMinISR(img *image.Image) bool {
	if !facts.LacksMinISR(img) {
		return false
	}
	if len(img.UncappedBrokers()) > 0 {
		return true // even a complete ISR can be too small
	}
	writes := WriteCheck{state: img, configs: topicconfig.NewResolver(img, topicconfig.StaticConfigs{})}
	for topic, p := range img.Topics.Unsettled() {
		writes.IsUnderMinISR(topic.Name, &p)
		if writes.assumesMinISR {
			return true
		}
	}
	return false
}

// NoteAssumedMinISR reports a note if writes may have missed a partition that rejects writes.
func (l *Loader) NoteAssumedMinISR(writes *WriteCheck) {
	if !writes.assumesMinISR {
		return
	}
	note := "assumed Kafka's default min.insync.replicas=1 for the topics whose value is unknown"
	if l.Broker == nil && !l.Target.IsLeaderLog() {
		note += "; on a broker's host, pass its server.properties instead of the log directory"
	}
	l.env.Report("note: %s", note)
}

// ReadStaticConfigs returns the static settings of the brokers in img from brokerConfig, which is a
// file, the address of a running broker, or empty.
func (l *Loader) ReadStaticConfigs(
	img *image.Image, brokerConfig string,
) (static topicconfig.StaticConfigs, err error) {
	if brokerConfig == "" {
		return static, nil
	}
	if !source.IsCluster(brokerConfig) {
		err = l.configureFromFile(&static, brokerConfig)
		return static, err
	}

	conn, err := l.env.Opener.ConnectToBroker(brokerConfig)
	if err != nil {
		return static, err
	}
	defer conn.Close() //nolint:errcheck // the connection was only used for queries

	// The ID of the broker at this address is not known, so all brokers are candidates.
	brokers := slices.Collect(maps.Keys(img.Brokers))
	settings, err := conn.BrokerConfigs(context.Background(), conn.Servers()[0], brokers, facts.MinISR, facts.Unclean)
	if err != nil {
		return static, err
	}
	for key, setting := range settings {
		if setting.Value != nil {
			static.AddDefaults(map[string]string{key: *setting.Value})
		}
	}
	return static, nil
}

// QueryBrokerValues asks the brokers of the cluster at address for the settings that determine
// the impact of a restart. The result is an argument for [topicconfig.StaticConfigs.UseBrokerValues].
func QueryBrokerValues(
	opener *source.Opener, address string, state *image.Image, status *quorum.Status,
) (map[int32]map[string]string, error) {
	running, err := opener.OpenCluster(address)
	if err != nil {
		return nil, err
	}
	query := online.BrokerQuery{State: state, Controllers: running.Options, Status: status}
	if running.Workload != nil {
		// If the brokers belong to another workload, their own addresses are the only way.
		if forwarded := opener.Kubernetes.ForwardToBrokers(running.Workload); len(forwarded) > 0 {
			query.Forwarded = forwarded
		}
	}
	return online.QueryBrokerValues(opener.Kafka, query, facts.MinISR, facts.Unclean)
}

// DescribeQuorum returns the status of the quorum at address.
func DescribeQuorum(opener *source.Opener, address string) (*quorum.Status, error) {
	conn, err := opener.ConnectTo(address)
	if err != nil {
		return nil, err
	}
	defer conn.Close() //nolint:errcheck // the connection was only used for queries
	return quorum.Describe(context.Background(), conn, conn.Servers()...)
}

// configureFromFile sets the defaults in static to the settings in a server.properties file.
func (l *Loader) configureFromFile(static *topicconfig.StaticConfigs, name string) error {
	node, err := readSettings(l.env.Opener, name)
	if err == nil {
		configure(static, node)
	}
	return err
}

// configure sets the defaults in static to the settings of node.
func configure(static *topicconfig.StaticConfigs, node *config.Node) {
	static.Configure(node)

	// A broker's file that does not set the key confirms Kafka's default.
	if node.IsBroker() {
		static.ConfirmDefaultMinISR()
	}
}

// readSettings returns the settings in a server.properties file.
func readSettings(opener *source.Opener, name string) (*config.Node, error) {
	file, err := opener.ReadConfig(name)
	if err != nil {
		return nil, err
	}

	// Even if Kafka rejects the file, the few settings that matter here may be correct. Only
	// a file that cannot be parsed at all is an error.
	verdict := file.Check(release.Newest())
	if problem := verdict.Refusal; problem != nil && problem.Code == config.BadEscape {
		return nil, fault.AsUsage(fmt.Errorf("%s: %w", name, problem), problem.Hint)
	}
	return verdict.Node, nil
}

// ConfigureTimeline sets the options that are not in the metadata log. It reads them from the configuration
// files among paths, and from configFile unless that is empty. For a running cluster, the brokers are queried
// when a value is needed. targets has the opened form of each path.
func ConfigureTimeline(
	opener *source.Opener, opts *timeline.Options, paths []string, targets []source.Target, configFile string,
) error {
	_, files := source.SplitNodeConfigs(paths)
	if configFile != "" {
		files = append(files, configFile)
	}

	values := map[int32]map[string]string{}
	hasControllerTimeout := false
	for _, name := range files {
		node, err := readSettings(opener, name)
		if err != nil {
			return err
		}
		if node.IsBroker() {
			var static topicconfig.StaticConfigs
			configure(&static, node)
			values[node.NodeID] = static.Defaults

			// Each leader applies its own value, so only the highest gives a bound for all.
			if millis, isValid := node.Int("replica.lag.time.max.ms"); isValid {
				opts.Timeouts.Lag = max(opts.Timeouts.Lag, time.Duration(millis)*time.Millisecond)
			}
		}

		// Only the controllers apply this setting, but the files of a cluster often share it.
		const timeoutKey = "broker.session.timeout.ms"
		_, isSet := node.ExplicitValue(timeoutKey)
		isEvidence := isSet || node.IsController()
		if millis, isValid := node.Int(timeoutKey); isValid && isEvidence && !hasControllerTimeout {
			opts.Timeouts.Session = time.Duration(millis) * time.Millisecond
			hasControllerTimeout = node.IsController()
		}
	}

	for i, target := range targets {
		if len(values) == 0 && source.IsCluster(paths[i]) {
			opts.QueryBrokers = func() map[int32]map[string]string {
				return queryStaticValues(opener, paths[i], target)
			}
			break
		}
	}
	opts.Static.UseBrokerValues(values)
	opts.SearchesOlderFiles = !slices.ContainsFunc(paths, source.IsCluster)
	return nil
}

// queryStaticValues returns the settings of the running brokers, unless the metadata has [facts.MinISR]. If
// that fails, the value remains unknown, and the timeline reports any problem of the log itself.
func queryStaticValues(opener *source.Opener, address string, target source.Target) map[int32]map[string]string {
	if !target.IsLeaderLog() {
		return nil
	}

	// Only the latest state has the present addresses. The open log need not be located again.
	states := image.States{Log: target.Logs[0]}
	states.Skip = metadata.IsValidPartitionRecord
	img, err := states.Before(image.End)
	if err != nil || !facts.LacksMinISR(img) {
		return nil
	}

	// The query needs only the cluster ID from the quorum, and the leader has usually sent that with its log.
	props, err := target.Logs[0].LogDir().Properties()
	status := &quorum.Status{ClusterID: props.ClusterID}
	if err != nil || status.ClusterID == "" {
		if status, err = DescribeQuorum(opener, address); err != nil {
			return nil
		}
	}
	values, _ := QueryBrokerValues(opener, address, img, status)
	return values
}
