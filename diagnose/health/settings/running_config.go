package settings

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/advice"
	"github.com/kraftctl/kraftctl/diagnose/check/infer"
	"github.com/kraftctl/kraftctl/diagnose/start/configuration"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/kafkatool"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// RunningConfigCheck reports the keys in a running broker's file that dynamic configs override.
var RunningConfigCheck = &check.Check{
	Subject:     "the running configuration",
	Needs:       facts.KindRunningConfig | facts.KindConfig,
	BrokersOnly: true,
	EachNode:    checkRunningConfig,
}

// RemoteMinISRCheck is the part of [RunningConfigCheck] that needs no file. Other dynamic configs are
// somebody's choice, but a controller sets this one by itself, to its own value (KIP-966).
var RemoteMinISRCheck = &check.Check{
	Subject: "the settings of the running brokers",
	Rules:   []*finding.Rule{configuration.OverriddenConfiguration},
	Needs:   facts.KindRemoteConfigs,
	Cluster: checkRemoteMinISR,
}

func checkRemoteMinISR(p *check.Pass) {
	// One command corrects all brokers that have the same values from the cluster-wide default.
	type override struct {
		running, inFile int64
		entity          int32 // the broker that has its own dynamic value, or -1
	}
	brokers := map[override][]int32{}
	var overrides []override
	for _, id := range sliceutil.SortedKeys(p.Cluster.RemoteConfigs) {
		reported := p.Cluster.RemoteConfigs[id].Value[facts.MinISR]
		running, hasValue := infer.ParseNumber(reported.Value)
		inFile, _ := infer.ParseNumber(reported.File)
		if !reported.Dynamic || !hasValue || running >= inFile {
			continue
		}
		if n := p.LocalNode(id); n != nil && n.Facts.RunningConfig.Known() {
			continue // checkRunningConfig has the present file
		}

		key := override{running: int64(running), inFile: int64(inFile), entity: -1}
		if sourceOf(reported) == config.FromBroker {
			key.entity = id
		}
		if brokers[key] == nil {
			overrides = append(overrides, key)
		}
		brokers[key] = append(brokers[key], id)
	}

	metadata, place := p.ObservedMetadata()
	if metadata == nil && len(overrides) > 0 {
		_, reason := p.ObservedMetadataCertainty()
		p.SkipUnknown("the settings of the running brokers", reason)
		return
	}
	for _, o := range overrides {
		ids := brokers[o]
		f := configuration.OverriddenConfiguration.At(place,
			"a dynamic config lowers %s from %d to %d on %s", facts.MinISR, o.inFile, o.running,
			text.Nodes("broker", ids))
		f.Key = facts.MinISR
		f.Why = fmt.Sprintf("The value %d in the configuration file has no effect, so a write with acks=all needs "+
			"only %s.", o.inFile, text.Count(o.running, "in-sync replica"))
		f.Fix = restoreMinISRFix(p, ids[0], p.Cluster.RemoteConfigs[ids[0]].Value[facts.MinISR], o.inFile)
		p.Report(f)
	}
}

// sourceOf returns the source with the highest precedence for a key that has a dynamic value.
func sourceOf(running kafka.BrokerConfig) config.Source {
	if running.First == nil {
		return config.FromDefault
	}
	return running.First.Source
}

func checkRunningConfig(p *check.Pass, n *check.Node) {
	overridden := kafka.OverriddenConfigs(n.Node, n.Facts.RunningConfig.Value)
	if len(overridden) == 0 {
		return
	}

	f := configuration.OverriddenConfiguration.At(n.Place(overridden[0].Key),
		"dynamic broker configs override the configuration file of %s", n.Title())
	f.Fix = overriddenConfigFix(p, n, overridden)
	p.Report(f.WithEvidence(text.JoinFirstTen(text.Strings(overridden))))
}

// overriddenConfigFix returns the advice for dynamic configs that override a broker's file.
func overriddenConfigFix(p *check.Pass, n *check.Node, overridden []kafka.Difference) finding.Fix {
	keys := sliceutil.Map(overridden, func(difference kafka.Difference) string { return difference.Key })
	others := sliceutil.Reject(keys, func(key string) bool { return key == facts.MinISR })
	switch {
	case len(others) == len(keys):
		return copyOrDeleteFix(p, n, keys)
	case len(others) == 0:
		return overriddenMinISRFix(p, n)
	default:
		return overriddenMinISRFix(p, n).Casef("For the other keys").Then(copyOrDeleteFix(p, n, others))
	}
}

// overriddenMinISRFix is [restoreMinISRFix] for a broker whose file was passed.
func overriddenMinISRFix(p *check.Pass, n *check.Node) finding.Fix {
	inFile, isValid := n.Int(facts.MinISR)
	if !isValid {
		return finding.Fixf("Correct %s in the configuration file.", facts.MinISR)
	}
	return restoreMinISRFix(p, n.NodeID, n.Facts.RunningConfig.Value[facts.MinISR], inFile)
}

// restoreMinISRFix returns the steps that set the dynamic min.insync.replicas to the value in the file.
// While eligible leader replicas are enabled, Kafka refuses to delete the cluster-wide value (KIP-966).
func restoreMinISRFix(p *check.Pass, broker int32, running kafka.BrokerConfig, inFile int64) finding.Fix {
	var metadata *image.Image
	if live := p.Cluster.LiveMetadata; live.Known() {
		metadata = live.Value.Image
	}

	setting := fmt.Sprintf("%s=%d", facts.MinISR, inFile)
	command := advice.AlterThroughBroker(metadata, broker, sourceOf(running)).With(kafkatool.AddConfig(setting)...)

	// A higher dynamic value was probably set on purpose, and protects more copies of each record.
	if dynamic, _ := infer.ParseNumber(running.Value); dynamic > float64(inFile) {
		return finding.Casef("To keep the higher minimum").
			Thenf("Set %s=%s in the configuration file.", facts.MinISR, *running.Value).
			Casef("To lower the minimum").Thenf("Set the dynamic config to the file's value.").Run(command)
	}
	return finding.Fixf("When all replicas are in sync, set the dynamic %s to the file's value.", facts.MinISR).
		Run(command)
}

// copyOrDeleteFix returns the advice for overridden keys whose dynamic configs can be deleted. It
// includes a command if the metadata shows where those configs are set.
func copyOrDeleteFix(p *check.Pass, n *check.Node, keys []string) finding.Fix {
	const copyOrDelete = "Copy the dynamic values into the configuration file, or delete the dynamic configs."

	if i := slices.IndexFunc(keys, decidesRetention); i >= 0 {
		return finding.Fixf("Copy the dynamic values into the configuration file. The file's value of %s could make "+
			"the broker delete records that it keeps now.", keys[i])
	}

	live := p.Cluster.LiveMetadata
	if !live.Known() {
		return finding.Advice(copyOrDelete)
	}

	appliesToNode := func(entity string) bool { return entity == "" || entity == strconv.Itoa(int(n.NodeID)) }
	return finding.Advice(copyOrDelete).Run(advice.DeleteBrokerConfigsCommand(live.Value.Image, appliesToNode, keys...))
}

// decidesRetention reports whether a change of a topic or broker config can make Kafka delete records.
func decidesRetention(key string) bool {
	return strings.HasSuffix(key, "retention.ms") ||
		strings.HasSuffix(key, "retention.bytes") ||
		strings.HasSuffix(key, "cleanup.policy") ||
		strings.HasSuffix(key, "compaction.lag.ms") ||
		key == "remote.storage.enable" ||
		key == "remote.log.delete.on.disable" ||
		key == facts.Unclean
}
