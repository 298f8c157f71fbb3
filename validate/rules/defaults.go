package rules

import (
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/kafkatool"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate/find"
	"github.com/kraftctl/kraftctl/validate/model"
)

// This file has the rules about the topic defaults that Kafka takes from the active controller.
// Any controller can become active, so each one is compared.

// controllerDefault is a numeric or boolean key whose value on the active controller applies to the cluster.
type controllerDefault string

const (
	deleteTopicsKey = "delete.topic.enable"
	rebalanceKey    = "auto.leader.rebalance.enable"
)

// controllerOnlyKeys are the keys that only the active controller reads. A broker reports its own value
// to clients, but that value has no effect (seen on 3.9.2 and 4.4.0).
var controllerOnlyKeys = []controllerDefault{deleteTopicsKey, rebalanceKey, sessionKey}

func (d controllerDefault) isControllerOnly() bool { return slices.Contains(controllerOnlyKeys, d) }

func (d controllerDefault) isSwitch() bool {
	return d == deleteTopicsKey || d == rebalanceKey || d == uncleanKey
}

// why returns the consequence of different values.
func (d controllerDefault) why(r *model.Rule) string {
	if d.isControllerOnly() {
		return "Only the active controller reads " + string(d) + ", so the value on any other node has no effect."
	}
	return r.Why
}

// valueOn is the [model.Trait] that holds the configured or default value.
func (d controllerDefault) valueOn(n *model.Node) string {
	if value, isKnown := n.Int(string(d)); isKnown {
		return strconv.FormatInt(value, 10)
	}
	if value := strings.ToLower(n.KnownText(string(d))); d.isSwitch() && (value == "true" || value == "false") {
		return value
	}
	return ""
}

func (d controllerDefault) isSetOn(n *model.Node) bool { return n.IsSet(string(d)) }

// isLowerOn reports whether n has a lower value than ref. Both values must be known.
func (d controllerDefault) isLowerOn(n, ref *model.Node) bool {
	value, _ := n.Int(string(d))
	refValue, _ := ref.Int(string(d))
	return value < refValue
}

// defeatsSafeguard reports whether a dedicated controller among controllers, which have the same value,
// overrides a safer value that the broker ref sets.
func (d controllerDefault) defeatsSafeguard(controllers []*model.Node, ref *model.Node) bool {
	if ref.Controller || !d.isSetOn(ref) || !slices.ContainsFunc(controllers, (*model.Node).OnlyController) {
		return false
	}

	switch d {
	case defaultFactorKey, minISRKey:
		return d.isLowerOn(controllers[0], ref)
	case deleteTopicsKey:
		return d.valueOn(ref) == "false"
	}
	return false
}

// deviatingControllers returns the controllers whose value differs from that of ref, grouped by
// their value. ref is the [model.MajorityNode] of brokers. Without such brokers, the controllers only need
// to agree with each other.
func (d controllerDefault) deviatingControllers(
	c *model.Cluster, brokers []*model.Node,
) (groups [][]*model.Node, ref *model.Node) {
	peers := brokers
	if len(peers) == 0 {
		peers = sliceutil.Filter(c.Controllers, d.isSetOn)
	}

	ref = model.MajorityNode(peers, d.valueOn, d.isSetOn)
	if ref == nil {
		return nil, nil
	}
	agrees := func(n *model.Node) bool { return d.valueOn(n) == d.valueOn(ref) }
	return model.GroupByTrait(sliceutil.Reject(c.Controllers, agrees), d.valueOn), ref
}

// reportControllers records one finding for controllers that have the same value, which differs
// from that of ref.
func (d controllerDefault) reportControllers(r *model.Rule, controllers []*model.Node, ref *model.Node) *model.Draft {
	other := "a broker"
	if ref.Controller {
		other = "another controller"
	}

	n := controllers[0]
	f := r.Report(n, string(d), "%s is %s on this controller but %s on %s", d, d.valueOn(n), d.valueOn(ref), other)
	if len(controllers) > 1 {
		paths := sliceutil.Map(controllers[1:], func(n *model.Node) string { return n.Source.Path })
		f.AddEvidence("%s is also %s in %s", d, d.valueOn(n), text.FirstFew(paths, find.MaxListedNodes))
	}
	f.CompareWith(ref, string(d), "%s, for comparison", other)
	f.Because(d.why(r))

	// On the controllers, such a timeout would fence healthy brokers.
	if timeout, _ := ref.Int(sessionKey); d == sessionKey && !ref.Controller {
		if interval, _ := ref.Int(heartbeatKey); isSessionTooShort(timeout, interval) {
			return f.Advise("Remove %s from all brokers.", d)
		}
	}

	// A higher value is probably deliberate, so the advice never lowers one. Nor does it change a
	// switch that the controller sets.
	if d.isLowerOn(n, ref) || d.isControllerOnly() && !d.isSetOn(n) {
		return f.Advise("Set %s=%s on all controllers.", d, d.valueOn(ref))
	}
	return f.Advise("Set %s to the same value on all controllers and brokers.", d)
}

var topicDefaultsDifferRule = &model.Rule{
	Rule:         warning("topic-defaults-differ"),
	CheckCluster: checkTopicDefaultsDiffer,
}

// checkTopicDefaultsDiffer reports a cluster in which the number of partitions or replicas of a new
// topic depends on the node that creates it, or in which one of [controllerOnlyKeys] is set in vain.
func checkTopicDefaultsDiffer(c *model.Cluster, r *model.Rule) {
	checkUncleanControllers(c, r)
	checkRetentionOnControllers(c, r)

	for _, d := range append([]controllerDefault{"num.partitions", defaultFactorKey}, controllerOnlyKeys...) {
		brokers := sliceutil.Filter(c.Brokers, d.isUsedByBroker)
		groups, ref := d.deviatingControllers(c, brokers)
		for _, controllers := range groups {
			f := d.reportControllers(r, controllers, ref)
			if d.defeatsSafeguard(controllers, ref) {
				f.FailAsWritten()
			}
			if !d.isSetOn(ref) {
				f.Because("Before Kafka 4.3, a broker creates topics automatically with its own default value.").
					Advise("Set %s=%s on all brokers, or set %s=false.", d, d.valueOn(controllers[0]), autoCreateKey)
			}
		}

		if len(groups) == 0 {
			d.reportBrokers(r, c, brokers)
		}
	}
}

// checkUncleanControllers reports dedicated controllers that hold the unclean elections which a broker
// disables. A broker that merely keeps the default is not compared, because it is correct to set the key
// only on the controllers. Before Kafka 3.9, a controller ignores the key (KAFKA-12670).
func checkUncleanControllers(c *model.Cluster, r *model.Rule) {
	const d controllerDefault = uncleanKey
	controllers := sliceutil.Filter(c.Controllers, func(n *model.Node) bool {
		return n.OnlyController() && n.Release >= release.V3_9 && d.valueOn(n) == "true"
	})
	broker, found := sliceutil.Find(c.Brokers, func(n *model.Node) bool {
		return isSetByUser(n, uncleanKey) && d.valueOn(n) == "false"
	})
	if !found || len(controllers) == 0 {
		return
	}

	f := d.reportControllers(r, controllers, broker).
		ErrorUnless("dynamic configs disable unclean elections for every topic").
		Because("The active controller elects leaders by its own value, so acknowledged records can be lost.").
		Advise("Set %s=false on all controllers.", d)
	f.NeedsNoCaution = true // disabling unclean elections deletes nothing
}

// checkRetentionOnControllers reports a retention that only dedicated controllers set.
func checkRetentionOnControllers(c *model.Cluster, r *model.Rule) {
	for _, keys := range [][]string{retentionTimeKeys, {retentionBytesKey}} {
		isDecided := func(n *model.Node) bool { return !keepsDefault(n, keys) }
		if len(c.Brokers) == 0 || slices.ContainsFunc(c.Brokers, isDecided) {
			continue
		}

		broker := c.Brokers[0]
		n, found := sliceutil.Find(c.Controllers, func(n *model.Node) bool {
			value := normalizedValue(n, keys)
			return n.OnlyController() && isDecided(n) && value != "" && value != normalizedValue(broker, keys)
		})
		if !found {
			continue
		}

		key := n.FirstSetKey(keys...)
		f := r.Report(n, key, "%s is set on this controller, but the brokers keep the default", key).
			Because("Only brokers apply the retention of topics, so the value on a controller has no effect.").
			Advise("Remove %s from the controllers. On the brokers, the value would delete more records.", key)
		valueOf := func(n *model.Node) string { return normalizedValue(n, keys) }
		if isLongest := retainsMost([]*model.Node{n, broker}, key, valueOf); isLongest(n) {
			f.Advise("Set %s=%s on all brokers.", key, n.KnownText(key))
		}
		f.NeedsNoCaution = true // neither fix shortens the retention
		f.CompareWith(broker, key, "a broker, for comparison")
	}
}

// reportBrokers records a finding for each of brokers that differs from the controllers, which must
// agree with each other.
func (d controllerDefault) reportBrokers(r *model.Rule, c *model.Cluster, brokers []*model.Node) {
	forEachDeviating(brokers, c.Controllers, d.valueOn, nil, func(n, ref *model.Node) {
		r.Report(n, string(d), "%s is %s on this broker but %s on the controllers", d, d.valueOn(n), d.valueOn(ref)).
			Because(d.why(r)).
			Advise("Set %s to the same value on all controllers and brokers.", d).
			CompareWith(ref, string(d), "a controller, for comparison")
	})
}

// isUsedByBroker reports whether the value on broker n counts. A broker passes its own value to the
// controller when it creates a topic automatically. Since Kafka 4.3, it does so only if the key is
// set (seen on 3.9.2, 4.2.2, 4.3.1 and 4.4.0).
func (d controllerDefault) isUsedByBroker(n *model.Node) bool {
	return d.isSetOn(n) || !d.isControllerOnly() && n.Release < release.V4_3 && n.Bool(autoCreateKey)
}

var minISRFromControllerRule = &model.Rule{
	Rule:         warning("min-isr-from-controller"),
	Range:        release.Since(release.V4_1),
	CheckCluster: checkMinISRFromController,
}

// checkMinISRFromController reports controllers whose min.insync.replicas would override another
// value. Kafka copies the active controller's value to the metadata once, when it enables eligible
// leader replicas. That dynamic config can be changed, but not deleted.
func checkMinISRFromController(c *model.Cluster, r *model.Rule) {
	const d controllerDefault = minISRKey
	groups, ref := d.deviatingControllers(c, sliceutil.Filter(c.Brokers, d.isSetOn))
	for _, controllers := range groups {
		value := "VALUE"
		if d.isLowerOn(controllers[0], ref) {
			value = d.valueOn(ref)
		}

		f := d.reportControllers(r, controllers, ref)
		f.Fix = f.Fix.Then(setClusterWideMinISR(value))
		if d.defeatsSafeguard(controllers, ref) {
			f.ErrorUnless("the cluster already has the brokers' value as its cluster-wide value")
		}
	}
}

// setClusterWideMinISR returns the step that changes the value that Kafka has copied to the metadata.
func setClusterWideMinISR(value string) finding.Fix {
	command := kafkatool.AnyBroker.AlterConfigs(kafkatool.DefaultEntity("brokers")).
		With(kafkatool.AddConfig(kafkatool.Setting(minISRKey, value))...)
	return finding.Advice("If the cluster has already run, also set the cluster-wide value, " +
		"because editing the files does not change it.").Run(command)
}
