package changes

// This file reports changes to the voters.

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/majority"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/validate/model"
	"github.com/kraftctl/kraftctl/validate/rules"
)

const effectOfNewVoters = "Kafka does not support changing a static quorum. New voters with empty logs can elect " +
	"a leader among themselves, and the cluster then loses its topics."

// quorumTopic returns the help topic about changing the voters of the node's quorum.
func (p nodePair) quorumTopic() string {
	if len(p.before.ValidVoters) > 0 {
		return "static-voters"
	}
	return "controllers"
}

// checkQuorum reports changed static voters, and controllers that disappear.
func (c *comparison) checkQuorum() {
	// The controllers' lists define the quorum. A broker's list only leads it to the controllers.
	deciding := sliceutil.Filter(c.pairs, func(p nodePair) bool { return p.before.Controller })
	if len(deciding) == 0 {
		deciding = c.pairs
	}

	count := len(c.changes)
	for _, p := range deciding {
		c.checkVoters(p)
	}
	if len(c.changes) > count {
		return // the removed controllers are a part of that change
	}

	removed := sliceutil.Filter(c.removed, func(n *model.Node) bool { return n.Controller && !c.hasController(n) })
	if len(removed) == 0 {
		return
	}

	names := sliceutil.Map(removed, func(n *model.Node) string {
		if n.HasID {
			return fmt.Sprint(n.ID)
		}
		return text.AfterLast(n.Source.Path, '#')
	})
	p := deciding[0]
	ch := c.add(rules.UnsafeChange, p.after, model.QuorumKey(p.after), strings.Join(names, ","),
		"the change removes %s [%s]", text.Count(len(removed), "controller"), strings.Join(names, ",")).
		explain("A deleted controller remains a voter. Without a majority of the voters, the quorum has no leader.",
			finding.Advice("Keep each controller until it is no longer a voter.").See(p.quorumTopic()))
	if workload := p.after.Source.Container.Workload; workload.Name == removed[0].Source.Container.Workload.Name {
		ch.placeAt(workload.ReplicasPlace)
	}
}

// hasController reports whether a current controller has the ID of a node of the base.
func (c *comparison) hasController(old *model.Node) bool {
	return old.HasID && slices.ContainsFunc(c.after, func(n *model.Node) bool { return n.Controller && n.ID == old.ID })
}

// checkVoters compares the static voters of one node.
func (c *comparison) checkVoters(p nodePair) {
	oldIDs := p.before.ValidVoterIDs()
	newIDs := p.after.ValidVoterIDs()
	if len(oldIDs) == 0 || p.after.IsUnknown(config.VotersKey) {
		return
	}
	oldValue := strings.Trim(text.IDList(oldIDs), "[]")

	if len(newIDs) == 0 {
		if p.after.Controller && p.after.IsSet(config.BootstrapKey) && p.after.KnownText(config.VotersKey) == "" {
			c.add(rules.UnsafeChange, p.after, config.BootstrapKey, "static",
				"the quorum changes from static (%s) to dynamic", config.VotersKey).
				explain("The setting does not convert the quorum. Unless it has been converted, the controllers "+
					"will have no voters, and no leader can be elected.",
					finding.Advice("Convert the quorum first, which requires Kafka 4.1 or later.").See("controllers"))
		}
		return
	}

	if !slices.Equal(oldIDs, newIDs) {
		if !slices.Equal(c.renumber(oldIDs), newIDs) { // otherwise, the node IDs have been reported
			why := effectOfNewVoters
			if !slices.ContainsFunc(newIDs, func(id int32) bool { return !slices.Contains(oldIDs, id) }) {
				why = "Kafka does not support changing a static quorum. " +
					"The remaining voters may lack committed metadata."
			}
			c.add(rules.UnsafeChange, p.after, config.VotersKey, oldValue,
				"the static voters change from %s to %s", text.IDList(oldIDs), text.IDList(newIDs)).
				explain(why, finding.Advice("Keep the voters, or follow a tested procedure.").See("static-voters"))
		}
		return
	}

	// A minority of the voters can be replaced under their old IDs.
	moved := sliceutil.Filter(p.before.ValidVoters, func(old config.Voter) bool {
		current, _ := p.after.Voter(old.ID)
		return model.IsNamed(old.Host) && model.IsNamed(current.Host) && model.HostsDiffer(old.Host, current.Host)
	})
	if len(oldIDs) > 1 && majority.Needs(len(moved), len(oldIDs)) {
		hosts := sliceutil.Map(moved, func(v config.Voter) string { return v.Host })
		c.add(rules.UnsafeChange, p.after, config.VotersKey, strings.Join(sliceutil.SortedSet(hosts), ","),
			"%d of the %d static voters change their hosts", len(moved), len(oldIDs)).
			explain("Unless the old and new names lead to the same nodes, the quorum will lose its majority "+
				"during a rolling restart. Voters with empty disks can elect a leader that has no topics.",
				finding.Advice("Change the host of one voter at a time.").See("static-voters")).
			risk()
	}
}

// renumber returns the sorted IDs that nodes of the base have on their old disks in the current version.
func (c *comparison) renumber(oldIDs []int32) []int32 {
	ids := slices.Clone(oldIDs)
	for _, p := range c.pairs {
		if i := slices.Index(oldIDs, p.before.ID); i >= 0 && p.isRenumbered() && p.sharesDisk() {
			ids[i] = p.after.ID
		}
	}
	slices.Sort(ids)
	return ids
}

// poolOf returns the name of the node's Strimzi pool.
func poolOf(n *model.Node) string { return n.Source.Container.Workload.Name }

// nodesOfPool returns the nodes that belong to the named Strimzi pool.
func nodesOfPool(nodes []*model.Node, name string) []*model.Node {
	return sliceutil.Filter(nodes, func(n *model.Node) bool { return poolOf(n) == name })
}

// checkNodePools reports the Strimzi pools that add or remove controllers. Strimzi uses a static
// quorum.
func (c *comparison) checkNodePools() {
	removed := sliceutil.Filter(c.removed, func(old *model.Node) bool {
		return old.Controller && len(nodesOfPool(c.after, poolOf(old))) == 0
	})
	for _, old := range sliceutil.Reject(removed, keepsData) { // checkRemoved reports the others
		c.addRemoval(old, poolOf(old), "node pool "+poolOf(old)+" is removed or renamed").
			explain("Strimzi will delete the pool's pods. The cluster will lose the voters on them.",
				finding.Fixf("Keep node pool %s while it has controllers.", poolOf(old)))
	}

	// A renamed pool and a changed role have their own findings.
	for _, pool := range sliceutil.GroupBy(sliceutil.Filter(c.after, model.HasControllerRole), poolOf) {
		workload := pool[0].Source.Container.Workload
		oldPool := nodesOfPool(c.before, workload.Name)
		isRenamed := len(oldPool) == 0 && len(removed) > 0
		hasUnknownSize := slices.ContainsFunc(slices.Concat(oldPool, pool), hasUnknownReplicas)
		if len(oldPool) == len(pool) || isRenamed || hasUnknownSize {
			continue
		}
		c.add(rules.UnsafeChange, pool[0], "replicas", fmt.Sprintf("%s:%d", workload.Name, len(oldPool)),
			"the controllers in node pool %s change from %d to %d", workload.Name, len(oldPool), len(pool)).
			placeAt(workload.ReplicasPlace).
			explain("The controllers of a Strimzi cluster are static voters, which Kafka cannot change. "+
				"The quorum can lose its majority, or elect a leader with an empty log.",
				finding.Advice("Keep the number of controllers.").See("static-voters"))
	}
}
