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
			"on every node, while it is stopped: the log has these records by now, but %s still reads the file at every start", c.rel)
	}
	if c.empty() && slices.ContainsFunc(c.Findings, func(f Finding) bool {
		return f.applied() > 0 || f.rule == recordLayout || f.rule == recordType || f.rule == recordsIgnored
	}) {
		c.step(fmt.Sprintf("kraftctl format --portable --release-version %s -c server.properties -t %s", c.rel, text.ShellQuote(cmp.Or(c.ClusterID, "CLUSTER_ID"))), Safe,
			"the node has never run: remove the files that formatting wrote, and format it again in a way that %s can read; "+
				"keep the other flags (--standalone, --initial-controllers, --no-initial-controllers, --add-scram)", c.rel)
	}
	for _, f := range c.Findings { // what its rule advises in general is no step
		if f.Fix != f.rule.Fix && f.Effect != Note && !slices.Contains(c.Steps, Step{Risk: Safe, Text: f.Fix}) {
			c.step("", Safe, "%s", f.Fix)
		}
	}
	if slices.ContainsFunc(c.Findings, func(f Finding) bool { return f.Effect == Breaks }) {
		c.step("kraftctl inspect verify "+text.ShellQuote(c.Directory), Safe, "shows what is lost in each damaged file, and what Kafka does about it when it starts")
	}
	c.again("check the directory of every node again before you start the new release")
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
			"while 3.3 … 3.9 still runs: %s needs at least %s, and the cluster is at %s", c.rel, levelText(feature, can.Min), levelText(feature, version))
		c.waitForSnapshot("ends after the upgrade of the level")
		c.again("check again")
		return false
	}
	if versioned && back > can.Max {
		howFar := "cannot be lowered at all"
		if back < version {
			howFar = fmt.Sprintf("can be lowered to %s and no further", levelText(feature, back))
		}
		c.step(featuresTool+fmt.Sprintf("downgrade --feature metadata.version=%d", can.Max), Impossible,
			"metadata.version %s %s, because the format of the records changed there. Kafka answers: %s With --unsafe: %s",
			levelText(feature, version), howFar, refusedSafe, refusedUnsafe)
	}
	if slices.ContainsFunc(c.Findings, func(f Finding) bool { return f.rule == dynamicQuorum }) {
		c.step(featuresTool+"downgrade --feature kraft.version=0", Impossible, "Kafka answers: "+refusedKRaft)
	}
	if len(c.Steps) == 0 {
		return true
	}
	stay := "stay on the present release"
	if i := slices.IndexFunc(release.All(), c.supportsAll); i >= 0 {
		stay = fmt.Sprintf("stay on %s or later", release.All()[i])
	}
	c.step("", Safe, "%s", stay)
	c.step("kraftctl restore BACKUP.tar.zst DIR", Loses, "restore a backup from before the upgrade on all controllers: all later changes are lost")
	c.step("kraftctl export topics "+text.ShellQuote(c.Directory)+" --output commands", Loses,
		"or create a new cluster with %s, recreate topics, configs, ACLs, quotas and users there, and copy the data", c.rel)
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
	risk, accepted := Safe, "; Kafka accepts it, no record is lost"
	for _, f := range c.Features {
		if f.Name == release.KRaftVersionFeature || f.Level <= f.Highest {
			continue
		}
		features = append(features, "--feature "+text.ShellQuote(fmt.Sprintf("%s=%d", f.Name, f.Highest)))
		for _, l := range losses {
			if l.feature == f.Name && f.Highest < l.below && l.below <= f.Level {
				texts = append(texts, "; "+f.Name+": "+l.text)
				risk = Loses
			}
		}
		if !slices.ContainsFunc(release.All(), func(r release.Release) bool { return supported(r, f.Name, true).Has(f.Level) }) {
			texts = append(texts, fmt.Sprintf("; %s: level %d belongs to a release that this kraftctl does not know, so whether it can be lowered, and what is lost, is not known either", f.Name, f.Level))
			risk, accepted = Loses, ""
		}
	}
	if len(features) > 0 {
		c.step(featuresTool+"downgrade "+strings.Join(features, " "), risk,
			"while the present release still runs on all nodes (the older one cannot do it)%s%s", accepted, strings.Join(texts, ""))
	}
	return len(features) > 0
}

// snapshot reports that records of the log that stand in the way have to be behind a snapshot.
func (c *checker) snapshot(lowered bool) {
	last, ofSnapshot := int64(-1), false
	for _, f := range c.Findings {
		if f.Effect == Stops && f.phase >= atScan && f.rule != noVersionSet {
			if f.LastOffset != nil {
				last = max(last, *f.LastOffset)
			}
			ofSnapshot = ofSnapshot || f.LastOffset == nil
		}
	}
	switch {
	case lowered:
		c.waitForSnapshot("ends after the downgrade of the levels")
	case last >= 0:
		c.waitForSnapshot(fmt.Sprintf("ends after offset %d", last))
	case ofSnapshot:
		c.waitForSnapshot("is newer than the one that is read")
	}
}

func (c *checker) waitForSnapshot(when string) {
	more := ""
	if logFirst.Contains(c.rel) {
		more = fmt.Sprintf("; then wait until the segments before it are deleted (metadata.max.retention.ms, 7 days), because %s reads a log from offset 0 as long as it begins there", c.rel)
	}
	c.step("", Safe, "wait until every node has written a snapshot that %s, because the log before it still has records that %s refuses. "+
		"Kafka writes one every hour (metadata.log.max.snapshot.interval.ms) or 20 MiB (metadata.log.max.record.bytes.between.snapshots)%s", when, c.rel, more)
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
	{"transaction.version", 2, "producers no longer use transactions of the second version (KIP-890), which fence stray writes of an earlier transaction"},
	{"transaction.version", 1, "transaction state is written in the old format"},
	{"group.version", 1, "consumers with group.protocol=consumer (KIP-848) can no longer join; their groups have to use the classic protocol"},
	{"eligible.leader.replicas.version", 1, "eligible leader replicas (KIP-966) are no longer kept: after the loss of all in-sync replicas only an unclean election is left"},
	{"share.version", 2, "dead-letter queues of share groups end"},
	{"share.version", 1, "share groups (KIP-932) end"},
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
			f.Message = fmt.Sprintf("metadata.version %s is newer than Kafka %s, the newest that this kraftctl knows; the node has registered that it supports it",
				levelText(f.Feature, *f.Level), release.Newest())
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
