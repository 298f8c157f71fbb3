package forecast

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/remote"
)

var tooManyCordons = finding.Register(finding.Rule{
	Slug:     "too-many-cordons",
	Severity: finding.Error,
	What: "So many brokers have cordoned all their log directories that too few remain for the default replication " +
		"factor. The finding is a warning if only an internal topic that does not exist yet is affected.",
	Why: "Creating a topic fails with INVALID_REPLICATION_FACTOR if too few brokers can receive new replicas.",
	Fix: "Remove cordoned.log.dirs from enough brokers, or add more brokers.",
})

func init() {
	registerDiagnosis(check{
		subject: "the cordoned log directories",
		rules:   []*finding.Rule{tooManyCordons},
		cluster: checkCordons,
	})
}

const (
	cordonKey        = "cordoned.log.dirs"
	defaultFactorKey = "default.replication.factor"
)

// checkCordons reports that cordoned log directories leave too few brokers for the
// replication factor of new topics.
func checkCordons(p *pass) {
	metadata, place := p.observedMetadata()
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
	f := tooManyCordons.At(place, "only %d of %s can receive new replicas",
		usable, text.Count(len(metadata.Brokers), "broker"))
	f.Key = cordonKey
	f.Severity = finding.Warning
	f = f.WithEvidence("all log directories are cordoned on " + text.Nodes("broker", cordoned))

	// A factor above the number of brokers fails with or without the cordons.
	required := 1
	isBlocked := func(factor int) bool { return factor > usable && factor <= len(metadata.Brokers) }
	defaultFactor := p.highestSetting(defaultFactorKey)
	if isBlocked(defaultFactor) {
		required = defaultFactor
		f.Severity = finding.Error
		f = f.WithEvidence(fmt.Sprintf("%s is %d", defaultFactorKey, defaultFactor))
	}
	for _, topic := range internalTopics {
		if factor := p.highestSetting(topic.factorKey); isBlocked(factor) && metadata.Topics.ByName(topic.name) == nil {
			required = max(required, factor)
			f = f.WithEvidence(fmt.Sprintf("%s does not exist yet, and %s is %d", topic.name, topic.factorKey, factor))
		}
	}

	if usable >= required {
		if defaultFactor == 0 {
			p.skip("the effect of the cordoned log directories", "the replication factors of the brokers are unknown")
		}
		return
	}
	if usable == 0 {
		f.Message = "no broker can receive new replicas"
		f.Severity = finding.Error
		f.Why = "Creating any topic or partition fails with INVALID_REPLICATION_FACTOR."
	}
	f.Fix = adviceForCordons(cordoned, required-usable, metadata)
	p.report(f)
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

// highestSetting returns the highest value of a numeric key among the running brokers and
// the given configurations. It returns 0 if no value is known.
func (p *pass) highestSetting(key string) int {
	highest := 0
	include := func(configs map[string]remote.BrokerConfig) {
		if number, isNumber := numberOf(configs[key].Value); isNumber {
			highest = max(highest, int(number))
		}
	}

	for _, configs := range p.cluster.RemoteConfigs {
		include(configs.Value)
	}
	for _, n := range p.givenNodes {
		// Controllers apply the default replication factor, but do not create internal topics.
		if running := n.facts.RunningConfig; running.Known() {
			include(running.Value)
		} else if value, ok := n.Int(key); ok && (n.IsBroker() || key == defaultFactorKey) {
			highest = max(highest, int(value))
		}
	}
	return highest
}

// adviceForCordons returns the fix that makes enough cordoned brokers usable.
func adviceForCordons(cordoned []int32, missing int, metadata *image.Image) string {
	var commands []string
	for _, id := range cordoned {
		resource := image.Resource{Type: image.BrokerConfig, Name: strconv.Itoa(int(id))}
		_, isDynamic := metadata.Configs[resource][cordonKey]
		if isDynamic && !metadata.Brokers[id].Fenced && len(commands) < missing {
			command := setValueCommand(brokerConnection(metadata), configEntity(resource), cordonKey, nil)
			commands = append(commands, command)
		}
	}

	brokers := text.Count(missing, "broker")
	if len(commands) < missing {
		return fmt.Sprintf("Remove %s from the configuration of at least %s, or add more brokers.", cordonKey, brokers)
	}
	return fmt.Sprintf("Remove the cordon from at least %s: %s", brokers, strings.Join(commands, " && "))
}
