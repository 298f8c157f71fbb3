package preflight

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

const featuresTool = "kafka-features.sh --bootstrap-server HOST:PORT "

func (c *checker) steps() {
	if c.Verdict == Loads || !c.empty() && !c.possible() {
		return
	}
	if !c.empty() {
		c.snapshot(c.lower())
	}
	if !c.empty() && slices.ContainsFunc(c.Findings, func(f Finding) bool { return f.phase == atBootstrap && f.Effect == Stops }) {
		file := c.Directory + "/" + metalog.BootstrapName
		c.step(fmt.Sprintf("mv %s %s.old", text.ShellQuote(file), text.ShellQuote(file)), Safe,
			"Rename bootstrap.checkpoint on every node while the node is stopped. The metadata log no longer needs "+
				"the file, but Kafka %s reads it at every start.", c.rel)
	}
	if c.empty() && slices.ContainsFunc(c.Findings, func(f Finding) bool {
		return f.applied() > 0 || f.rule == recordLayout || f.rule == recordType || f.rule == recordsIgnored
	}) {
		c.step(fmt.Sprintf("kraftctl format --portable --release-version %s -c server.properties -t %s", c.rel, text.ShellQuote(cmp.Or(c.ClusterID, "CLUSTER_ID"))), Safe,
			"The node has never run, so delete the files that formatting created and format the node again for Kafka %s. "+
				"Keep your other flags (--standalone, --initial-controllers, --no-initial-controllers, --add-scram).", c.rel)
	}
	for _, f := range c.Findings { // what its rule advises in general is no step
		if f.Fix != f.rule.Fix && f.Effect != Note && !slices.Contains(c.Steps, Step{Risk: Safe, Text: f.Fix}) {
			c.step("", Safe, "%s", f.Fix)
		}
	}
	if slices.ContainsFunc(c.Findings, func(f Finding) bool { return f.Effect == Breaks }) {
		c.step("kraftctl inspect verify "+text.ShellQuote(c.Directory), Safe, "Find out which records are lost and how Kafka will handle each damaged file at startup.")
	}
	c.again(fmt.Sprintf("Run preflight again on the log directory of every node before you start Kafka %s.", c.rel))
}

func (c *checker) step(command, risk, format string, args ...any) {
	c.Steps = append(c.Steps, Step{Command: command, Risk: risk, Text: fmt.Sprintf(format, args...)})
}

func (c *checker) again(why string) {
	c.step(fmt.Sprintf("kraftctl preflight %s --kafka-version %s", text.ShellQuote(c.Directory), c.rel), Safe, "%s", why)
}

// possible reports whether everything can be undone. If not, it adds the steps that are left.
func (c *checker) possible() bool {
	const feature = release.MetadataVersionFeature
	version, versioned := c.loaded.levels[feature]
	can, back := supported(c.rel, feature, c.node.UnstableFeatureVersions), lowestFrom(version)
	if versioned && version < can.Min {
		c.step(featuresTool+fmt.Sprintf("upgrade --feature metadata.version=%d", can.Min), Safe,
			"Upgrade metadata.version while the cluster is still on Kafka 3.3 to 3.9. Kafka %s requires metadata.version %s or "+
				"later, but the cluster is at %s.",
			c.rel, levelText(feature, can.Min), levelText(feature, version))
		c.waitForSnapshot("includes the metadata.version upgrade")
		c.again("Check the log directory again.")
		return false
	}
	if versioned && back > can.Max {
		howFar := "cannot be downgraded"
		if back < version {
			howFar = fmt.Sprintf("cannot be downgraded below %s", levelText(feature, back))
		}
		c.step(featuresTool+fmt.Sprintf("downgrade --feature metadata.version=%d", can.Max), Impossible,
			"metadata.version %s %s, because that level changed the record format. Kafka responds with %q "+
				"With --unsafe, Kafka responds with %q",
			levelText(feature, version), howFar, refusedSafe, refusedUnsafe)
	}
	if slices.ContainsFunc(c.Findings, func(f Finding) bool { return f.rule == dynamicQuorum }) {
		c.step(featuresTool+"downgrade --feature kraft.version=0", Impossible,
			"kraft.version cannot be downgraded. Kafka responds with %q", refusedKRaft)
	}
	if len(c.Steps) == 0 {
		return true
	}
	stay := "Stay on the current Kafka version."
	if i := slices.IndexFunc(release.All(), c.supportsAll); i >= 0 {
		stay = fmt.Sprintf("Stay on Kafka %s or later.", release.All()[i])
	}
	c.step("", Safe, "%s", stay)
	c.step("kraftctl restore BACKUP.tar.zst DIR", Loses, "Alternatively, restore a pre-upgrade backup on all controllers. All metadata changes since the backup will be permanently lost.")
	c.step("kraftctl export topics "+text.ShellQuote(c.Directory)+" --output commands", Loses,
		"Alternatively, create a new cluster on Kafka %s, recreate the topics, configs, ACLs, quotas and users, and copy the data. "+
			"The following command prints the commands that recreate the topics.", c.rel)
	return false
}

func (c *checker) supportsAll(r release.Release) bool {
	for name, level := range c.loaded.levels {
		if !supported(r, name, false).Has(level) {
			return false
		}
	}
	return true
}

func (c *checker) lower() bool {
	var features, texts []string
	risk, accepted := Safe, " Kafka allows this downgrade, and no records are lost."
	for _, f := range c.Features {
		if f.Name == release.KRaftVersionFeature || f.Level <= f.Highest {
			continue
		}
		features = append(features, "--feature "+text.ShellQuote(fmt.Sprintf("%s=%d", f.Name, f.Highest)))
		for _, l := range losses {
			if l.feature == f.Name && f.Highest < l.below && l.below <= f.Level {
				texts = append(texts, " Downgrading "+f.Name+" means that "+l.text+".")
				risk = Loses
			}
		}
		if !slices.ContainsFunc(release.All(), func(r release.Release) bool { return supported(r, f.Name, true).Has(f.Level) }) {
			texts = append(texts, fmt.Sprintf(" %s level %d is newer than this kraftctl build, "+
				"so it is unknown whether it can be downgraded and what would be lost.", f.Name, f.Level))
			risk, accepted = Loses, ""
		}
	}
	if len(features) > 0 {
		c.step(featuresTool+"downgrade "+strings.Join(features, " "), risk,
			"Downgrade the feature levels while all nodes are still on the current Kafka version.%s%s", accepted, strings.Join(texts, ""))
	}
	return len(features) > 0
}

// snapshot reports that records of the log that stand in the way have to be behind a snapshot.
func (c *checker) snapshot(lowered bool) {
	last, ofSnapshot := int64(-1), false
	for _, f := range c.Findings {
		if f.Effect == Stops && f.phase >= atScan && f.rule != noVersionSet && f.rule != topicConfig {
			if f.LastOffset != nil {
				last = max(last, *f.LastOffset)
			}
			ofSnapshot = ofSnapshot || f.LastOffset == nil
		}
	}
	switch {
	case lowered:
		c.waitForSnapshot("includes the feature level downgrade")
	case last >= 0:
		c.waitForSnapshot(fmt.Sprintf("ends after offset %d", last))
	case ofSnapshot:
		c.waitForSnapshot("is newer than the current one")
	}
}

func (c *checker) waitForSnapshot(when string) {
	more := ""
	if logFirst.Contains(c.rel) {
		more = fmt.Sprintf(" Then wait until the older segments are deleted (metadata.max.retention.ms, 7 days by default), "+
			"because Kafka %s replays the log from offset 0 as long as that offset exists.", c.rel)
	}
	c.step("", Safe, "Wait until every node has written a snapshot that %s, because Kafka %s rejects some of the earlier records. "+
		"By default, Kafka writes a snapshot every hour (metadata.log.max.snapshot.interval.ms) "+
		"or every 20 MiB (metadata.log.max.record.bytes.between.snapshots).%s", when, c.rel, more)
}

func (c *checker) raises() {
	from, ok := c.loaded.levels[release.MetadataVersionFeature]
	if c.Verdict == Fails || !ok {
		return
	}
	to := defaultLevel(c.rel)
	if from < to {
		c.Raises = append(c.Raises, Raise{release.MetadataVersionFeature, from, to, lowestFrom(to) <= from, c.blocking(to)})
	}
	for _, f := range c.rel.Features() {
		level, wanted, kraft := c.loaded.levels[f.Name], f.Default(c.rel, to), f.Name == release.KRaftVersionFeature
		if level < wanted && (!kraft || c.rel >= raisesKRaft) {
			c.Raises = append(c.Raises, Raise{Name: f.Name, From: level, To: wanted, Back: !kraft})
		}
	}
}

// supported returns the levels a node of release r accepts (QuorumFeatures.defaultSupportedFeatureMap), which the active controller
// and each standby check when a record sets a level; 0 to 0 for a feature it does not know. unstable adds those of unstable.feature.versions.enable.
func supported(r release.Release, feature string, unstable bool) (can image.Range) {
	if feature == release.MetadataVersionFeature {
		known := r.MetadataVersions()
		can.Min, can.Max = max(known[0].Level, release.LevelKRaft), defaultLevel(r)
		if unstable {
			can.Max = r.LatestMetadataVersion().Level
		}
		return can
	}
	f, _ := r.Feature(feature) // one that is not known has no levels
	for {
		if _, ok := f.Level(r, can.Max+1, unstable); !ok {
			return can
		}
		can.Max++
	}
}

// raisesKRaft is the first release that can raise kraft.version: 3.9.2 and 4.0.2 answer that it was, and leave the quorum static.
const raisesKRaft = release.V4_1

// formatChanges are the levels of metadata.version that changed the form of the records (MetadataVersion.didMetadataChange, read
// from 3.9.2 and 4.4.0). Kafka refuses to lower the level past one of them, and refuses it with --unsafe too.
var formatChanges = []int16{1, 3, 5, 6, 7, 8, 11, 13, 14, 15, 17, 23, 30, 32, 33}

// lowestFrom returns how far a level of metadata.version can be lowered.
func lowestFrom(level int16) int16 {
	lowest := level
	for _, changed := range formatChanges {
		if changed <= level {
			lowest = changed
		}
	}
	return lowest
}

// Kafka's answers to UpdateFeatures, seen on 3.3.2 … 4.4.0.
const (
	refusedSafe   = "Refusing to perform the requested downgrade because it might delete metadata information."
	refusedUnsafe = "Unsafe metadata downgrade is not supported in this version."
	refusedKRaft  = "Invalid update version 0 for feature kraft.version. Can't downgrade the version of this feature."
)

// losses are what is gone when a feature is lowered below a level.
var losses = []struct {
	feature string
	below   int16
	text    string
}{
	{"transaction.version", 2, "producers no longer use transaction protocol version 2 (KIP-890), which fences late writes from an earlier transaction"},
	{"transaction.version", 1, "transaction state is written in the old format"},
	{"group.version", 1, "consumers with group.protocol=consumer (KIP-848) can no longer join and must use the classic protocol"},
	{"eligible.leader.replicas.version", 1, "eligible leader replicas (KIP-966) are no longer tracked, so losing all in-sync replicas requires an unclean election"},
	{"share.version", 2, "dead-letter queues for share groups are disabled"},
	{"share.version", 1, "share groups (KIP-932) are disabled"},
	{"streams.version", 1, "Kafka Streams applications with group.protocol=streams (KIP-1071) can no longer join"},
}

// believe takes back what is said of a level that no release known here has, when the node itself has registered it: it runs a newer Kafka.
func (c *checker) believe() {
	if c.rel != release.Newest() || c.NodeID == nil {
		return
	}
	highest := max(c.loaded.controllers[*c.NodeID], c.loaded.brokers[*c.NodeID])
	for i := range c.Findings {
		f := &c.Findings[i]
		if f.Feature == release.MetadataVersionFeature && f.Level != nil && *f.Level > defaultLevel(c.rel) && *f.Level <= highest {
			f.Effect, f.Log = Note, nil
			f.Message = fmt.Sprintf("metadata.version %s is newer than Kafka %s, the latest version that kraftctl supports",
				levelText(f.Feature, *f.Level), release.Newest())
			f.Evidence = []string{"the node's registration shows that it supports this level"}
		}
	}
}

// blocking returns the controllers that keep metadata.version from being raised to a level although they do not vote any more: Kafka counts every
// registration (seen on 4.3.1: "Controller 2 only supports versions 7-27").
func (c *checker) blocking(level int16) []int32 {
	voters := c.loaded.voters
	if len(voters) == 0 && c.quorum != nil {
		voters = c.quorum.Voters
	}
	return slices.DeleteFunc(slices.Sorted(maps.Keys(c.loaded.controllers)), func(id int32) bool {
		return c.loaded.controllers[id] >= level || len(voters) == 0 || slices.Contains(voters, id)
	})
}
