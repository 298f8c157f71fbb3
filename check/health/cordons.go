package health

import (
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/kraftctl/kraftctl/check"
	"github.com/kraftctl/kraftctl/check/disks"
	"github.com/kraftctl/kraftctl/collect/facts"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
)

var tooManyCordons = finding.Register(finding.Rule{
	Slug:     "too-many-cordons",
	Severity: finding.Error,
	What: "Too many brokers are cordoned, so a new topic cannot get enough replicas. A broker is cordoned if " +
		"cordoned.log.dirs covers all of its log directories. Kafka places no new replicas on such a broker. The " +
		"finding is an error if topics with default.replication.factor cannot be created. It is a warning if the " +
		"cordons block only an internal topic with a higher replication factor, such as __consumer_offsets.",
	Why: "Creating a topic fails with INVALID_REPLICATION_FACTOR if too few brokers can receive new replicas.",
	Fix: "Remove cordoned.log.dirs from enough brokers, or add more brokers.",
})

var cordonsCheck = &check.Check{
	Subject:  "the cordoned log directories",
	Rules:    []*finding.Rule{tooManyCordons},
	Optional: facts.KindConfig | facts.KindRunningConfig | facts.KindRemoteConfigs,
	Metadata: check.ObservedMetadata,
	Cluster:  checkCordons,
}

const (
	cordonKey        = "cordoned.log.dirs"
	defaultFactorKey = "default.replication.factor"
)

// checkCordons reports that cordoned log directories leave too few brokers for the
// replication factor of new topics.
func checkCordons(p *check.Pass) {
	metadata, place := p.ObservedMetadata()
	if metadata == nil {
		return
	}

	var cordoned []int32
	for _, id := range slices.Sorted(maps.Keys(metadata.Brokers)) {
		if isFullyCordoned(metadata.Brokers[id]) {
			cordoned = append(cordoned, id)
		}
	}
	if len(cordoned) == 0 {
		return
	}

	// Fenced brokers count, because the controller places replicas on them if it must.
	usable := len(metadata.Brokers) - len(cordoned)
	demand := assessDemand(p, metadata, usable)
	if usable >= demand.required {
		isDefaultFactorKnown := highestFactor(p, defaultFactorKey) > 0
		if !isDefaultFactorKnown {
			p.Skip("the effect of the cordoned log directories", "the brokers' default.replication.factor is unknown")
		}
		return
	}

	p.Report(cordonFinding(place, cordoned, demand, metadata))
}

// cordonFinding reports that too few brokers remain besides the cordoned ones. It is only a
// warning if ordinary topics can still be created.
func cordonFinding(place finding.Place, cordoned []int32, demand brokerDemand, metadata *image.Image) finding.Finding {
	usable := len(metadata.Brokers) - len(cordoned)

	var f finding.Finding
	if usable == 0 {
		f = tooManyCordons.At(place, "no broker can receive new replicas")
		f.Why = "Creating any topic or partition fails with INVALID_REPLICATION_FACTOR."
	} else {
		f = tooManyCordons.At(place, "only %d of %s can receive new replicas",
			usable, text.Count(len(metadata.Brokers), "broker"))
		if !demand.blocksDefaultFactor {
			f.Severity = finding.Warning
		}
	}

	f.Key = cordonKey
	f.Fix = adviceForCordons(cordoned, demand.required-usable, metadata)
	f = f.WithEvidence("cordoned.log.dirs blocks new replicas in all log directories of " +
		text.Nodes("broker", cordoned))
	return f.WithEvidence(demand.evidence...)
}

// brokerDemand describes how many brokers new topics need.
type brokerDemand struct {
	required            int      // the highest replication factor that the cordons block, or 1 if there is none
	blocksDefaultFactor bool     // whether default.replication.factor is among the blocked factors
	evidence            []string // one line for each blocked factor
}

// assessDemand compares the replication factors of new topics with the number of brokers
// that can still receive replicas.
func assessDemand(p *check.Pass, metadata *image.Image, usable int) brokerDemand {
	// A factor above the number of brokers fails with or without the cordons.
	isBlocked := func(factor int) bool { return factor > usable && factor <= len(metadata.Brokers) }

	demand := brokerDemand{required: 1}
	if factor := highestFactor(p, defaultFactorKey); isBlocked(factor) {
		demand.required = factor
		demand.blocksDefaultFactor = true
		demand.evidence = append(demand.evidence,
			fmt.Sprintf("a new topic needs %s by default (%s=%d)",
				text.Count(factor, "uncordoned broker"), defaultFactorKey, factor))
	}
	for _, topic := range internalTopics {
		factor := highestFactor(p, topic.factorKey)
		if isBlocked(factor) && metadata.Topics.ByName(topic.name) == nil {
			demand.required = max(demand.required, factor)
			demand.evidence = append(demand.evidence,
				fmt.Sprintf("creating %s needs %s (%s=%d)",
					topic.name, text.Count(factor, "uncordoned broker"), topic.factorKey, factor))
		}
	}
	return demand
}

// isFullyCordoned reports whether all log directories of a broker are cordoned. It is the
// opposite of BrokerRegistration.hasUncordonedDirs in Kafka 4.3.
func isFullyCordoned(broker *image.Broker) bool {
	for _, directory := range broker.Directories {
		if !slices.Contains(broker.Cordoned, directory) {
			return false
		}
	}
	return len(broker.Directories) > 0
}

// highestFactor returns the highest value of a replication factor key among the running
// brokers and the given configurations. It returns 0 if no value is known.
func highestFactor(p *check.Pass, key string) int {
	highest := 0
	for _, configs := range p.Cluster.RemoteConfigs {
		if number, isNumber := numberOf(configs.Value[key].Value); isNumber {
			highest = max(highest, int(number))
		}
	}
	for _, n := range check.Configured(p.GivenNodes) {
		if factor, isKnown := replicationFactor(n, key); isKnown {
			highest = max(highest, factor)
		}
	}
	return highest
}

// replicationFactor returns the node's value of a key that sets a replication factor. It
// prefers the value of the running node to the one in the file.
func replicationFactor(n *check.Node, key string) (factor int, isKnown bool) {
	if running := n.Facts.RunningConfig; running.Known() {
		number, isNumber := numberOf(running.Value[key].Value)
		return int(number), isNumber
	}
	if !n.Facts.Config.Known() {
		return 0, false
	}

	// Controllers apply the default replication factor, but do not create internal topics.
	if !n.IsBroker() && key != defaultFactorKey {
		return 0, false
	}
	value, ok := n.Int(key)
	return int(value), ok
}

// adviceForCordons returns the fix that makes enough cordoned brokers usable. missing is the
// number of further brokers that are needed.
func adviceForCordons(cordoned []int32, missing int, metadata *image.Image) finding.Fix {
	// A command can remove only a dynamic cordon, and only from a broker that is running.
	var commands []finding.Command
	for _, id := range cordoned {
		resource := image.Resource{Type: image.BrokerConfig, Name: strconv.Itoa(int(id))}
		_, isDynamic := metadata.Configs[resource][cordonKey]
		if isDynamic && !metadata.Brokers[id].Fenced && len(commands) < missing {
			command := disks.BrokerConnection(metadata).SetConfig(configEntity(resource), cordonKey, nil)
			commands = append(commands, command)
		}
	}

	brokers := text.Count(missing, "broker")
	if len(commands) < missing {
		return finding.Fixf("Remove %s from the configuration of at least %s, or add more brokers.", cordonKey, brokers)
	}
	return finding.Fixf("Uncordon at least %s by deleting %s.", brokers, cordonKey).Run(finding.Sequence(commands...))
}
