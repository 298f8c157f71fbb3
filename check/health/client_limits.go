package health

import (
	"fmt"
	"maps"
	"slices"

	"github.com/kraftctl/kraftctl/check"
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
)

var rejectsClients = finding.Register(finding.Rule{
	Slug:     "broker-rejects-default-clients",
	Severity: finding.Warning,
	What: "A running broker rejects Java clients that use their default settings, because of a limit in the " +
		"broker's configuration file. For example, the broker's group.max.session.timeout.ms is lower than the " +
		"consumer's default session.timeout.ms.",
	Why: "The cluster looks healthy, but clients fail unless they override the default.",
	Fix: "Change the limit in the broker's configuration file and restart the broker, or reconfigure the clients.",
})

var clientLimitsCheck = &check.Check{
	Subject:  "the limits of the running brokers",
	Rules:    []*finding.Rule{rejectsClients},
	Optional: collect.KindStoredMetadata,
	Needs:    collect.KindRemoteConfigs,
	Wants:    collect.KindRunningConfig | collect.KindLiveMetadata | collect.KindLeader,
	Cluster:  checkClientLimits,
}

// clientBound is a static broker configuration that bounds a setting of the clients.
type clientBound struct {
	brokerKey string
	isMinimum bool // whether brokerKey is a lower bound instead of an upper bound

	clientKey     string
	clientDefault int64 // of the Java client since Kafka 3.0

	// effect is a clause that describes what happens to a client outside the bound.
	effect string
}

const invalidSessionTimeout = "consumers that use the classic group protocol fail with INVALID_SESSION_TIMEOUT"

var clientBounds = []clientBound{
	{
		brokerKey:     "group.max.session.timeout.ms",
		clientKey:     "session.timeout.ms",
		clientDefault: 45_000,
		effect:        invalidSessionTimeout,
	},
	{
		brokerKey:     "group.min.session.timeout.ms",
		isMinimum:     true,
		clientKey:     "session.timeout.ms",
		clientDefault: 45_000,
		effect:        invalidSessionTimeout,
	},
	{
		brokerKey:     "transaction.max.timeout.ms",
		clientKey:     "transaction.timeout.ms",
		clientDefault: 60_000,
		effect:        "transactional producers fail with INVALID_TRANSACTION_TIMEOUT",
	},
	{
		brokerKey:     "socket.request.max.bytes",
		clientKey:     "max.request.size",
		clientDefault: 1 << 20,
		effect:        "brokers close the connection when a producer sends a request above the limit",
	},
}

// rejectsDefault reports whether a broker with the given limit rejects the client's
// default.
func (b clientBound) rejectsDefault(limit int64) bool {
	if b.isMinimum {
		return limit > b.clientDefault
	}
	return limit < b.clientDefault
}

// checkClientLimits reports static limits that reject clients with default settings. It
// uses the values that the brokers report, because a change to a configuration file leaves
// no record in the metadata log.
func checkClientLimits(p *check.Pass) {
	configs := runningConfigs(p)
	_, clusterPlace := p.ObservedMetadata()

	for _, bound := range clientBounds {
		brokersByLimit := map[int64][]int32{}
		for _, id := range slices.Sorted(maps.Keys(configs)) {
			running := configs[id].Value[bound.brokerKey]
			number, isNumber := numberOf(running.Value)
			limit := int64(number)
			if isNumber && bound.rejectsDefault(limit) {
				brokersByLimit[limit] = append(brokersByLimit[limit], id)
			}
		}

		for _, limit := range slices.Sorted(maps.Keys(brokersByLimit)) {
			brokers := brokersByLimit[limit]
			place := p.PlaceOfNode(brokers[0], clusterPlace, bound.brokerKey)
			p.Report(bound.rejectionFinding(limit, brokers, place))
		}
	}
	reportLowStaticLimits(p, configs, clusterPlace)
}

// reportLowStaticLimits reports the values in the brokers' files that checkLimits would report
// as dynamic configs. It reports each key once.
func reportLowStaticLimits(p *check.Pass, configs collect.BrokerConfigs, clusterPlace finding.Place) {
	reported := map[string]bool{}
	for _, id := range slices.Sorted(maps.Keys(configs)) {
		for _, key := range slices.Sorted(maps.Keys(configs[id].Value)) {
			running := configs[id].Value[key]
			isFromFile := running.File != nil && !running.Dynamic && sameValue(running.File, running.Value)
			if !isFromFile || reported[key] {
				continue
			}

			f := assessLimit(storedValue{owner: fmt.Sprintf("broker %d", id), key: key, value: *running.File})
			if f == nil {
				continue
			}
			f.Place = p.PlaceOfNode(id, clusterPlace, key)
			f.Key = key
			f.Fix = finding.Fixf("Increase %s in the configuration files of the brokers, and restart them.", key).
				Does(finding.Restart())
			p.Report(*f)
			reported[key] = true
		}
	}
}

// rejectionFinding reports that the brokers with the given limit reject default clients.
func (b clientBound) rejectionFinding(limit int64, brokers []int32, place finding.Place) finding.Finding {
	direction := "at least"
	if b.isMinimum {
		direction = "at most"
	}

	f := rejectsClients.At(place, "%s=%d rejects clients with default settings", b.brokerKey, limit)
	f.Key = b.brokerKey
	f.Why = fmt.Sprintf("The client setting %s defaults to %d, which is outside this limit. As a result, %s.",
		b.clientKey, b.clientDefault, b.effect)
	f.Fix = finding.Fixf("Set %s to %s %d on the affected brokers and restart them.",
		b.brokerKey, direction, b.clientDefault).Does(finding.Restart(brokers...)).
		Casef("Alternatively").Thenf("Set %s=%d in the clients.", b.clientKey, limit)

	return f.WithEvidence("affected brokers: " + text.JoinFirstTen(text.Strings(brokers)))
}
