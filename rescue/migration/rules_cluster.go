package migration

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
	"github.com/kraftctl/kraftctl/validate"
)

var clusterRules = []rule{
	{releaseCannotMigrateRule.At, notLeft, true, func(f *facts, add adder) {
		if f.origin != FromZooKeeper || release.Migrating.Contains(f.in.Release) {
			return
		}
		add(-1, f.clusterPlace(), fmt.Sprintf("Kafka %s cannot migrate from ZooKeeper; only Kafka 3.4 to 3.9 can",
			f.in.Release),
			"run brokers and controllers on Kafka 3.9 until the migration is finalized; if they already run Kafka "+
				"3.9, pass --kafka-version 3.9")
	}},
	{bornInKRaftRule.At, []Stage{None}, true, func(f *facts, add adder) {
		if f.origin != FromKRaft || f.log == nil {
			return
		}
		where := f.logPlace()
		for _, c := range f.in.Configs {
			if c.Mode == Guiding {
				add(c.ID, c.at(flagKey),
					"the controllers cannot migrate because they first started without the migration enabled",
					"if the controllers are not in use yet, reformat them with the same cluster ID and set "+
						flagKey+"=true before their first start; otherwise remove that setting",
					`Kafka fails with "Should not have ZK migrations enabled on a cluster that was created in KRaft mode"`)
			}
			if c.onZooKeeper() {
				add(c.ID, c.at(rolesKey), fmt.Sprintf(
					"this broker uses ZooKeeper, but the controllers in %s first started without the migration enabled",
					where.File),
					"if these controllers are meant for this broker and are not in use yet, reformat them and start "+
						"them with "+flagKey+"=true")
			}
		}
	}},
	{metadataVersionTooLowRule.At, before, true, func(f *facts, add adder) {
		if level := f.level; level > 0 && level < release.LevelMigration && f.origin == FromZooKeeper {
			add(-1, f.feature.place(), fmt.Sprintf(
				"metadata.version is %s, but the migration requires 3.4-IV0 or later", versionName(level)),
				"reformat the controllers with the latest metadata.version (kraftctl format --kafka-version 3.9)")
		}
	}},
	{validate.ClusterIDDiffers.Finding, notLeft, true, func(f *facts, add adder) {
		for _, d := range f.metas {
			if id := d.Properties.ClusterID; id != "" && id != f.cluster {
				add(nodeOf(d), finding.Place{File: d.Path}, fmt.Sprintf("cluster.id is %s, but %s has %s",
					id, f.metas[0].Path, f.cluster),
					"while the controllers are still empty, reformat them with the brokers' cluster ID "+
						"(kraftctl format -t ID)")
			}
		}
	}},
	// In KRaft brokers and controllers share one set of IDs.
	{nodeIDTakenRule.At, notLeft, true, func(f *facts, add adder) {
		controllers := slices.Clone(f.voters) // those that are not reported yet
		for _, c := range f.configs(func(c *Config) bool { return c.Controller && !c.Broker }) {
			controllers = append(controllers, c.ID)
		}
		const do = "reformat the controllers with node IDs that no broker uses; the brokers must keep their IDs"
		report := func(id int32, where finding.Place) {
			if id >= 0 && slices.Contains(controllers, id) {
				controllers = slices.DeleteFunc(controllers, func(other int32) bool { return other == id })
				add(id, where, fmt.Sprintf("broker %d and a controller have the same ID", id), do)
			}
		}
		for _, c := range f.configs((*Config).onZooKeeper) {
			report(c.ID, c.at(brokerIDKey))
		}
		for _, id := range f.remaining() {
			report(id, f.brokerPlace(id))
		}
		for _, d := range f.in.Directories {
			if d.Properties.Version == 0 {
				report(nodeOf(d), finding.Place{File: d.Path})
			}
		}
	}},
	{zookeeperDiffersRule.At, notLeft, true, func(f *facts, add adder) {
		var first *Config
		for _, c := range f.configured(ZooKeeper, Migrating, Guiding) {
			switch {
			case c.value(connectKey) == "" || unresolved(c.value(connectKey)):
			case first == nil:
				first = c
			case ensemble(c.value(connectKey)) != ensemble(first.value(connectKey)):
				add(c.ID, c.at(connectKey), fmt.Sprintf("zookeeper.connect differs from the value in %s",
					first.at(connectKey)),
					"set zookeeper.connect to the same ensemble and chroot path on all brokers and controllers")
			}
		}
	}},
	{copyUnfinishedRule.At, []Stage{PreMigration}, false, func(f *facts, add adder) {
		if t := f.transfer; t != nil && t.Transaction && t.End == nil {
			add(-1, t.Begin.place(), fmt.Sprintf("the metadata copy from ZooKeeper has not finished (%s so far)",
				text.Count(t.Records, "record")),
				"wait for the copy to finish; if there is no active controller, start the controllers, and the "+
					"copy will restart")
		}
	}},
	// The copy waits for brokers that hold replicas and never registered, or they are gone.
	{replicasOnUnknownBrokerRule.At, during, false, func(f *facts, add adder) {
		unknown := map[int32]int{}
		for _, name := range f.img.Topics.Names() {
			for p := range f.img.Topics.ByName(name).Partitions() {
				for _, id := range p.Replicas {
					if f.img.Brokers[id] == nil {
						unknown[id]++
					}
				}
			}
		}
		for _, id := range slices.Sorted(maps.Keys(unknown)) {
			add(id, f.logPlace(), fmt.Sprintf("the broker has replicas of %s but is not registered",
				text.Count(unknown[id], "partition")),
				"start the broker, or reassign its replicas with kafka-reassign-partitions.sh")
		}
	}},
}

func nodeOf(d metaprops.Directory) int32 {
	if d.Properties.NoNodeID {
		return -1
	}
	return d.Properties.NodeID
}

// ensemble returns a zookeeper.connect in a form that does not depend on the order of its servers.
func ensemble(connect string) string {
	servers, root, _ := strings.Cut(connect, "/")
	all := text.Each(strings.Split(servers, ","), strings.TrimSpace)
	slices.Sort(all)
	return strings.Join(slices.Compact(all), ",") + "/" + root
}

const (
	zookeeperAuthorizer = "kafka.security.authorizer.AclAuthorizer"
	kraftAuthorizer     = "org.apache.kafka.metadata.authorizer.StandardAuthorizer"
)

var brokerRules = []rule{
	{brokerIDGeneratedRule.At, before, true, func(f *facts, add adder) {
		for _, c := range f.configs((*Config).onZooKeeper) {
			if c.ID < 0 && c.verdict.Refusal == nil {
				add(-1, c.at(brokerIDKey),
					"the broker's ID is generated by ZooKeeper, but the migration requires an explicit broker.id",
					"set broker.id to the ID in the broker's meta.properties")
			}
		}
	}},
	// Kafka itself refuses brokers that have the flag.
	{ibpTooLowRule.At, before, true, func(f *facts, add adder) {
		for _, c := range f.configured(ZooKeeper) {
			if v, ok := c.protocol(f.in.Release); ok && v.Level < release.LevelMigration {
				add(c.ID, c.at(ibpKey), fmt.Sprintf(
					"inter.broker.protocol.version is %s, but must be 3.4 or later and match metadata.version", v.Name),
					"before the migration, upgrade all brokers and then increase inter.broker.protocol.version "+
						"on each of them")
			}
		}
	}},
	// A broker on ZooKeeper registers with its own inter.broker.protocol.version as the only metadata.version it supports
	// (kafka.server.KafkaServer).
	{ibpDiffersRule.At, during, true, func(f *facts, add adder) {
		for _, c := range f.configs(func(c *Config) bool { return c.Mode == Migrating || f.stage == PreMigration && c.Mode == ZooKeeper }) {
			if !f.otherProtocol(c) {
				continue
			}
			v, _ := c.protocol(f.in.Release)
			add(c.ID, c.at(ibpKey), fmt.Sprintf(
				"inter.broker.protocol.version %s differs from metadata.version %s",
				v.Name, versionName(f.level)),
				"set inter.broker.protocol.version="+versionName(f.level)+" on all brokers in a separate rolling "+
					"restart, or reformat the controllers with metadata.version "+v.Name,
				"the broker cannot register with the controllers until the versions match")
		}
	}},
	{jbodRule.At, before, true, func(f *facts, add adder) {
		for _, c := range f.configs(func(c *Config) bool { return c.Mode == ZooKeeper && len(c.node().LogDirs) > 1 }) {
			v, ok := c.protocol(f.in.Release)
			switch {
			case f.in.Release < release.V3_7:
				add(c.ID, c.at(dirsKey), fmt.Sprintf(
					"the broker has %d log directories, but Kafka %s can only migrate brokers that have one", len(c.node().LogDirs), f.in.Release),
					"upgrade to Kafka 3.9 before the migration")
			case ok && v.Level < release.LevelDirectories:
				add(c.ID, c.at(ibpKey), fmt.Sprintf(
					"a broker with %d log directories requires inter.broker.protocol.version 3.7-IV2 or later, not %s", len(c.node().LogDirs), v.Name),
					"set inter.broker.protocol.version to 3.7 or later before the migration")
			}
		}
	}},
	{brokerNotPreparedRule.At, []Stage{PreMigration, DualWrite}, true, func(f *facts, add adder) {
		var listeners []string // of the controllers, as the configuration of one has them
		if controllers := f.configs(func(c *Config) bool { return c.Controller }); len(controllers) > 0 {
			listeners = controllers[0].node().List(namesKey)
		}
		for _, c := range f.configured(ZooKeeper) {
			if f.stage == DualWrite {
				if f.img.Brokers[c.ID] == nil && !c.elsewhere(brokerIDKey) {
					add(c.ID, c.at(flagKey),
						"the broker was not migrated and is not registered with the controllers",
						"restart the broker in KRaft mode: "+f.conversion(c))
				}
				continue // the rules on brokers that have to leave ZooKeeper report those that are known
			}
			if c.elsewhere(flagKey) {
				continue
			}
			missing := []string{flagKey + "=true"}
			if !c.has(votersKey) && !c.has(bootstrapKey) {
				missing = append(missing, votersKey)
			}
			if !c.has(namesKey) {
				missing = append(missing, namesKey)
			}
			if len(listeners) > 0 && !c.mapsListener(listeners[0]) || len(listeners) == 0 && !c.has(mapKey) {
				missing = append(missing, "the controllers' listener in "+mapKey)
			}
			add(c.ID, c.at(flagKey), "the broker's configuration is missing settings that the migration requires",
				"add these settings and restart the broker: "+strings.Join(missing, ", "))
		}
	}},
	{validate.ListenerUnmapped.Finding, during, true, func(f *facts, add adder) {
		for _, c := range f.configured(Migrating) {
			for _, name := range c.node().List(namesKey) {
				if !c.mapsListener(name) {
					add(c.ID, c.at(mapKey),
						"listener.security.protocol.map has no entry for controller listener "+name,
						"add "+name+":PLAINTEXT (or the protocol that the controllers use) to listener.security.protocol.map",
						`the broker will fail with "No enum constant org.apache.kafka.common.security.auth.SecurityProtocol.`+
							strings.ToUpper(name)+`"`)
				}
			}
		}
	}},
	{brokerNotRegisteredRule.At, []Stage{PreMigration, DualWrite}, true, func(f *facts, add adder) {
		if f.log == nil {
			return
		}
		seen := map[int32]bool{}
		missing := func(id int32, where finding.Place, do string) {
			if id >= 0 && f.img.Brokers[id] == nil && !seen[id] {
				seen[id] = true
				add(id, where, "the broker has not registered with the controllers", do)
			}
		}
		for _, c := range f.configs(func(c *Config) bool {
			return c.Mode == Migrating || c.Broker && c.Mode == KRaft && f.stage == DualWrite
		}) {
			do := "restart the broker to apply its migration settings; if you already did, look for registration " +
				"errors in its server log"
			if c.verdict.Refusal != nil || f.otherProtocol(c) {
				do = "fix the broker's configuration errors listed in this report, and restart the broker"
			}
			missing(c.ID, c.at(flagKey), do)
		}
		known := f.configs(func(c *Config) bool { return c.Broker })
		for _, d := range f.in.Directories {
			id := nodeOf(d)
			if d.Properties.Version == 0 && !slices.ContainsFunc(known, func(c *Config) bool { return c.ID == id }) {
				missing(id, finding.Place{File: d.Path}, "add "+flagKey+"=true, "+votersKey+" and "+namesKey+" to the broker's "+
					"configuration, and restart the broker")
			}
		}
	}},
	{brokerTooEarlyRule.At, []Stage{PreMigration}, true, func(f *facts, add adder) {
		for _, c := range f.configs(func(c *Config) bool { return c.Broker && !c.Controller && c.Mode == KRaft }) {
			add(c.ID, c.at(rolesKey), "a KRaft broker cannot register until the metadata has been copied",
				"keep the broker in ZooKeeper mode with "+flagKey+"=true until the migration reaches the "+
					"dual-write stage",
				`Kafka fails with "Controller is in pre-migration mode and cannot register KRaft brokers until the `+
					`metadata migration is complete"`)
		}
	}},
	{brokerOnZooKeeperRule.At, []Stage{DualWrite}, true, func(f *facts, add adder) {
		for _, id := range f.remaining() {
			c := f.config(id, false)
			do := "restart the broker in KRaft mode: " + f.conversion(c)
			if c != nil && !c.onZooKeeper() && c.verdict.Refusal == nil {
				do = fmt.Sprintf("restart the broker; %s is already configured for KRaft", c.File)
			}
			add(id, f.brokerPlace(id), "the broker is still running in ZooKeeper mode", do)
		}
	}},
	{brokerLeftBehindRule.At, []Stage{Finalised}, true, func(f *facts, add adder) {
		for _, id := range f.remaining() {
			add(id, f.brokerPlace(id),
				"the broker no longer receives metadata, because the migration was finalized while it used ZooKeeper",
				"restart the broker in KRaft mode: "+f.conversion(f.config(id, false)))
		}
	}},
	{configOnZooKeeperRule.At, after, true, func(f *facts, add adder) {
		for _, c := range f.configs((*Config).onZooKeeper) {
			b := f.img.Brokers[c.ID]
			switch {
			case b != nil && b.MigratingZK: // reported by broker-on-zookeeper or broker-left-behind
			case f.stage == Finalised:
				add(c.ID, c.at(rolesKey),
					"the broker is configured for ZooKeeper, but the migration is finalized, so it cannot register",
					f.conversion(c))
			case b != nil:
				add(c.ID, c.at(rolesKey),
					"the broker is running in KRaft mode, but this file will return it to ZooKeeper mode on restart",
					f.conversion(c))
			}
		}
	}},
	{validate.ZooKeeperAuthorizer.Finding, []Stage{PreMigration, DualWrite, Finalised}, true, func(f *facts, add adder) {
		for _, c := range f.configs(func(c *Config) bool { return !c.onZooKeeper() && c.value(authorizerKey) == zookeeperAuthorizer }) {
			add(c.ID, c.at(authorizerKey),
				"AclAuthorizer reads ACLs from ZooKeeper, but KRaft stores ACLs in the metadata log",
				"set authorizer.class.name="+kraftAuthorizer)
		}
	}},
	{brokerFencedRule.At, after, false, func(f *facts, add adder) {
		for _, n := range f.nodes() {
			if n.Fenced {
				add(n.ID, f.brokerPlace(n.ID), "the broker is fenced because it is down or has not caught up with "+
					"the metadata log",
					"start the broker; if it is already running, look for errors in its server log")
			}
		}
	}},
}

// otherProtocol means that a broker on ZooKeeper cannot register with the protocol version it is configured for.
func (f *facts) otherProtocol(c *Config) bool {
	if b := f.img.Brokers[c.ID]; !c.onZooKeeper() || b != nil && !b.MigratingZK {
		return false
	}
	v, ok := c.protocol(f.in.Release)
	return ok && v.Level >= release.LevelMigration && f.level > 0 && v.Level != f.level
}

// conversion shows how the configuration of a broker on ZooKeeper becomes one for KRaft, line by line where it is known.
func (f *facts) conversion(c *Config) string {
	if c == nil || !c.onZooKeeper() {
		usual := "add process.roles=broker, rename broker.id to node.id, and remove zookeeper.* and inter.broker.protocol.version"
		if len(f.img.ACLs) > 0 {
			usual += "; set authorizer.class.name=" + kraftAuthorizer
		}
		return usual
	}
	steps := []string{"add process.roles=broker"}
	if c.has(brokerIDKey) && !c.has(nodeIDKey) {
		steps = append(steps, fmt.Sprintf("rename broker.id to node.id (%s)", c.at(brokerIDKey)))
	}
	var remove []string
	for _, e := range c.verdict.Node.Props.Deciding() {
		if strings.HasPrefix(e.Key, "zookeeper.") || e.Key == ibpKey || e.Key == controlPlaneKey {
			remove = append(remove, fmt.Sprintf("%s (line %d)", e.Key, e.KeyPos.Line))
		}
	}
	if len(remove) > 0 {
		steps = append(steps, "remove "+strings.Join(remove, ", "))
	}
	for _, key := range []string{votersKey, namesKey} {
		if !c.has(key) && (key != votersKey || !c.has(bootstrapKey)) {
			steps = append(steps, "add "+key)
		}
	}
	if c.value(authorizerKey) == zookeeperAuthorizer {
		steps = append(steps, fmt.Sprintf("set authorizer.class.name=%s (%s)", kraftAuthorizer, c.at(authorizerKey)))
	}
	return strings.Join(steps, "; ")
}
