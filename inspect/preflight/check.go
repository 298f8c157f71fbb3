// Package preflight checks whether a Kafka release can load a node's metadata directory: before an upgrade, a downgrade, or
// before a directory is moved to another node.
//
// What a release loads depends on the release; all of it was seen in starts of the released servers:
//
//	3.3 … 3.5   a log that begins at offset 0 is read from there, whatever snapshots there are; else the newest snapshot first
//	3.6 …       the newest snapshot, then the log from its end on; what lies before it is never looked at
//	3.6 … 4.2   a 0-0 snapshot counts like any other
//	4.3, 4.4    of a 0-0 snapshot only the voters count; 4.4 begins an empty log with its records, 4.3 does not
//	3.8 …       the Raft layer decodes everything that will be loaded before anything is applied
//	3.3 … 4.3   bootstrap.checkpoint is decoded at every start, long after the log has taken its records over
//	3.3 … 3.9   and its metadata.version has to be one the release knows
//
// So a directory fails with records nobody needs any more: the first record of a feature level that was lowered since, or a
// bootstrap.checkpoint of a newer release. A [Report] names them, in the order in which the node finds them.
package preflight

import (
	"cmp"
	"errors"
	"fmt"
	"iter"
	"maps"
	"math"
	"slices"

	"github.com/kraftctl/kraftctl/inspect/verify"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// Options say what to ask.
type Options struct {
	Release  release.Release // the release that would load the directory
	Config   *config.Verdict // what it makes of the node's configuration; nil when that is not known
	Verified *verify.Report  // what verify found out about the files; when it is nil, verify is asked

	// LogFilesOnly omits the findings about meta.properties, topic configs and a configuration
	// that Kafka rejects, for callers that check those themselves.
	LogFilesOnly bool
}

type checker struct {
	*Report
	rel  release.Release
	node *config.Node // empty when the configuration is not known, or refused
	log  *metalog.Log
	// zero is the 0-0 snapshot, with an empty name when there is none, and zeroRecords counts its metadata records.
	zero        metalog.Name
	zeroRecords int64
	// quorum is quorum-state; newerQuorum means that it is of a data_version that the release does not know.
	quorum      *metalog.Quorum
	newerQuorum bool
	loaded      *scan // what the release loads of the snapshot and the log

	builder *image.Builder // also gets the records that are loaded; nil except in [CheckAndLoad]
}

// Check finds out whether a release can load the log directory that a metadata log lies in. The error is one of reading.
func Check(log *metalog.Log, opts Options) (*Report, error) {
	return newChecker(log, opts).check(opts)
}

func newChecker(log *metalog.Log, opts Options) *checker {
	c := &checker{log: log, rel: opts.Release, node: &config.Node{}, Report: &Report{
		Version: 1, Directory: log.LogDir().Path, Release: opts.Release.String(), Observed: opts.Release.Observed(),
		Features: []Feature{}, Findings: []Finding{}, Files: []FileUse{}, Steps: []Step{}, Raises: []Raise{},
	}}
	if i := slices.IndexFunc(log.Snapshots, isZero); i >= 0 {
		c.zero = log.Snapshots[i]
	}
	return c
}

func (c *checker) check(opts Options) (*Report, error) {
	c.configuration(opts.Config)
	c.loaded = c.newScan()
	for _, step := range []func() error{c.metaProperties, c.records, func() error { return c.damage(opts.Verified) }} {
		if err := step(); err != nil {
			return nil, err
		}
	}
	if opts.LogFilesOnly {
		c.Findings = slices.DeleteFunc(c.Findings, func(f Finding) bool {
			return f.rule == configRefused || f.rule == metaProperties && !f.isAboutVersion
		})
	} else if err := c.checkTopics(); err != nil {
		return nil, err
	}
	c.snapshotConfigs = c.loaded.snapshotConfigs
	c.features()
	c.believe()
	for i := range c.Findings {
		f := &c.Findings[i]
		f.Severity = severities[f.Effect]
		if f.Effect == Hides && f.Why == loadingStops {
			f.Why = "The node will start but will ignore these records."
		}
	}
	slices.SortStableFunc(c.Findings, func(a, b Finding) int {
		return cmp.Or(cmp.Compare(a.phase, b.phase), cmp.Compare(a.place, b.place), a.applied()-b.applied())
	})
	_, c.Verdict = c.decisive()
	c.steps()
	c.raises()
	return c.Report, nil
}

func (c *checker) configuration(v *config.Verdict) {
	switch {
	case v == nil:
	case v.Refusal == nil:
		c.node = v.Node
	default:
		f := configRefused.at(v.Node.File, "Kafka %s rejects the configuration: %v", c.rel, v.Refusal)
		f.Fix = fmt.Sprintf("Fix the errors reported by: kraftctl validate %s --kafka-version %s", text.ShellQuote(f.File), c.rel)
		f.Log = []string{v.Refusal.Message}
		c.find(f)
	}
}

func (c *checker) records() error {
	if c.data() {
		c.Reads.Bootstrap = elsewhere
		if c.log.Bootstrap.Kind == metalog.Bootstrap {
			c.use(c.Directory+"/"+metalog.BootstrapName, ignored, "Kafka reads this file only from the metadata log directory")
		}
		return nil
	}
	if err := c.quorumState(); err != nil {
		return err
	}
	if err := c.file(c.zero, func(r *metalog.Record) {
		if r.Record != nil {
			c.zeroRecords++
		}
	}); err != nil {
		return err
	}
	v, s := c.view(), c.loaded
	for r, err := range v.Records(c.spanToScan()) {
		switch {
		case err == nil:
			s.record(r)
			if c.builder != nil {
				c.builder.Apply(r)
			}
		case errors.As(err, new(*metalog.Damage)):
			s.damaged = true
		default:
			return err
		}
	}
	if !slices.ContainsFunc(v.Snapshots, isZero) {
		if err := c.file(c.zero, controls(s.record)); err != nil {
			return err
		}
	}
	c.Reads.Records, c.Reads.EndOffset = s.records, s.end
	if n, ok := v.SnapshotBefore(math.MaxInt64); ok {
		c.Reads.Snapshot, c.Reads.FirstOffset, c.Reads.EndOffset = n.Base, n.Offset, max(s.end, n.Offset)
	} else if len(v.Segments) > 0 {
		c.Reads.FirstOffset = v.Segments[0].Offset
	}
	c.find(s.findings...)
	if err := c.bootstrap(); err != nil {
		return err
	}
	c.fileUses(v)
	return c.hidden(v)
}

// controls passes control records on: the voters of a 0-0 snapshot count for every release that knows voters.
func controls(do func(*metalog.Record)) func(*metalog.Record) {
	return func(r *metalog.Record) {
		if r.Control != nil {
			do(r)
		}
	}
}

// wholeLog is what a node reads when it starts.
var wholeLog = metalog.Span{From: metalog.End, To: metalog.End, AsKafka: true}

// each calls do with every record that can be read; damage is reported elsewhere.
func each(records iter.Seq2[*metalog.Record, error], do func(*metalog.Record)) error {
	for r, err := range records {
		if err == nil {
			do(r)
		} else if !errors.As(err, new(*metalog.Damage)) {
			return err
		}
	}
	return nil
}

// file calls do with every record of one file; there may be none.
func (c *checker) file(n metalog.Name, do func(*metalog.Record)) error {
	if n.Base == "" {
		return nil
	}
	f, err := c.log.Open(n)
	if err != nil {
		return err
	}
	return errors.Join(each(f.Records(0), do), f.Close())
}

func (c *checker) damage(report *verify.Report) error {
	if report == nil {
		report = verify.Log(c.log)
	}
	if report.Valid {
		return nil
	}
	if !c.data() {
		if _, err := verify.Forecast(c.view(), report.Files); err != nil {
			return err
		}
	}
	for _, f := range report.Files {
		// What a release does about records that it does not know is reported for each.
		problems := slices.DeleteFunc(slices.Clone(f.Problems), func(p *verify.Problem) bool { return p.Kind == "unknown-record" })
		if f.Verdict != verify.Damaged || f.Kind == metalog.MetaProperties || len(problems) == 0 || f.Kind == metalog.QuorumState && c.newerQuorum {
			continue
		}
		p := slices.MaxFunc(problems, func(a, b *verify.Problem) int { return cmp.Compare(a.Effect, b.Effect) })
		found := damage.at(f.Path, "%s", p.Message)
		found.Count, found.Type = f.Count, string(p.Kind)
		// The voters of a 0-0 snapshot count, whatever becomes of its records.
		if p.Effect == verify.Harmless && (c.zero.Base == "" || f.Path != c.log.Path(c.zero.Base)) {
			found.Effect = Note
		}
		if then, ok := without[f.Kind]; ok {
			found.Fix = then + ": " + text.Aside(f.Path)
		}
		if p.Kind == verify.MissingSegment {
			found.Fix = "If the active controller has the complete metadata log, start this node to fetch the missing records. " +
				"Otherwise, keep the node stopped until you have restored the missing segment files, or restored a " +
				"backup with 'kraftctl restore'."
		}
		if p.Lost != "" {
			found.Details = append(found.Details, "lost from the metadata log: "+p.Lost)
		}
		found.Details = append(found.Details, "at startup, Kafka "+p.Kafka)
		if p.FirstOffset >= 0 {
			found.Offset = new(int64(p.FirstOffset))
		}
		c.find(found)
	}
	return nil
}

// without says what becomes of a node without a small file of its metadata log (seen on 4.3.1).
var without = map[metalog.Kind]string{
	metalog.QuorumState:     "Start the other controllers first, because quorum-state holds this node's last vote. Then rename the corrupt file",
	metalog.EpochCheckpoint: "Rename the corrupt file so that Kafka rebuilds it from the metadata log",
}

func (c *checker) features() {
	for _, name := range slices.Sorted(maps.Keys(c.loaded.levels)) {
		can := supported(c.rel, name, c.node.UnstableFeatureVersions)
		f := Feature{Name: name, Level: c.loaded.levels[name], Lowest: can.Min, Highest: can.Max}
		if name == release.MetadataVersionFeature {
			f.VersionName = release.MetadataVersionName(f.Level)
		}
		c.Features = append(c.Features, f)
	}
}

// What [Reads.Bootstrap] can be besides the name of a file.
const (
	byDefault = "default"
	elsewhere = "elsewhere"
	byLeader  = "leader"
)

// fromLeader says of a node where the first records come from that it does not write itself.
const fromLeader = "the node fetches its initial records from the active controller"

// fetches reports whether the node is known to have the first records of the log from others: it is no controller, or one that was
// formatted with --no-initial-controllers and knows no voters, so that it never begins a log.
func (c *checker) fetches() bool {
	return c.node.IsBroker() && !c.node.IsController() || c.joins()
}

func (c *checker) joins() bool {
	_, inLog := c.loaded.levels[release.KRaftVersionFeature]
	bootstrapped := len(c.node.Voters) == 0 && len(c.node.BootstrapServers) > 0
	return (inLog || bootstrapped) && len(c.loaded.voters) == 0 && (c.quorum == nil || len(c.quorum.Voters) == 0)
}

// empty reports whether the release would find no metadata record, and so begin the log itself.
func (c *checker) empty() bool { return c.Reads.Records == 0 }

// A rule is a kind of finding, with what it usually means, for which nodes, and when they come to it.
type rule struct {
	*finding.Rule
	effect Effect
	role   Role
	phase  phase
}

func newRule(effect Effect, role Role, when phase, slug, what, why, fix string) *rule {
	return &rule{finding.Register(finding.Rule{Slug: slug, Severity: severities[effect], What: what, Why: why, Fix: fix}), effect, role, when}
}

func (r *rule) at(file, format string, args ...any) Finding {
	return Finding{Finding: r.At(finding.Place{File: file}, format, args...), Effect: r.effect, Role: r.role, rule: r, phase: r.phase}
}

const (
	loadingStops  = "The node will exit while loading the metadata log, or will never become ready."
	startingStops = "The node will exit during startup."
)

// VotersChanged is about the voters of static quorums.
var VotersChanged = finding.Register(finding.Rule{
	Slug: "voters-changed", Severity: finding.Warning,
	What: "In a static quorum, controller.quorum.voters differs from the voters recorded on disk. Kafka 3.7 " +
		"and earlier fails to start; later versions do not check.",
	Why: "New voters with empty disks can elect a leader among themselves, and the cluster then loses all of " +
		"its metadata.",
	Fix: "To add voters safely, keep the existing voters running with their old configuration. " +
		"Start the new voters, wait until " +
		"'kraftctl quorum status' shows no lag, then restart the existing voters with the new configuration.",
})

// These rules are also used by package migration.
var (
	ConfigRefused  = configRefused.Rule
	MetaProperties = metaProperties.Rule
)

// The rules of findings. Only some have advice that always holds.
var (
	configRefused = newRule(Stops, AnyRole, atDirectory, "configuration-refused",
		"The Kafka version that you plan to run rejects the node's configuration file.",
		startingStops,
		"Run 'kraftctl validate' on the configuration file and fix the errors that it reports.")
	votersRefused  = &rule{VotersChanged, Stops, AnyRole, atQuorum}
	metaProperties = newRule(Stops, AnyRole, atDirectory, "meta-properties",
		"A log directory has no meta.properties, or has one that the Kafka version that you plan to run cannot use.",
		startingStops,
		"If you copied the directory, copy its meta.properties too. Otherwise, format the directory with 'kraftctl format'.")
	quorumState = newRule(Stops, AnyRole, atQuorum, "quorum-state",
		"The quorum-state file has a data_version that the Kafka version that you plan to run does not support.",
		startingStops,
		"Use a Kafka version that supports the file. data_version 1 requires Kafka 3.8 or later.")
	damage = newRule(Breaks, AnyRole, atEnd, "damage",
		"A file in the metadata log directory is corrupt, truncated or missing.",
		"Metadata records may be lost, or the node may fail to start.",
		"Run 'kraftctl inspect verify' to see which records are lost and how Kafka will handle the file.")

	recordType = newRule(Stops, AnyRole, atReplay, "record-type",
		"The metadata log contains a record type that the Kafka version that you plan to run does not support.",
		loadingStops,
		"Use a later Kafka version, or wait until Kafka writes a snapshot without the unsupported records.")
	recordVersion = newRule(Stops, AnyRole, atReplay, "record-version",
		"The metadata log contains a record version that the Kafka version that you plan to run does not support.",
		loadingStops,
		"Use a later Kafka version, or wait until Kafka writes a snapshot without the unsupported records.")
	recordLayout = newRule(Stops, AnyRole, atReplay, "record-layout",
		"The metadata log contains SCRAM credentials in a format that Kafka 3.4 and earlier cannot read.",
		loadingStops,
		"Use Kafka 3.5 or later.")
	featureLevel = newRule(Stops, ControllerRole, atReplay, "feature-level",
		"The metadata log sets a feature level that the Kafka version that you plan to run does not support.",
		loadingStops,
		"Downgrade the feature level while the current Kafka version is still running, then wait for a snapshot.")
	bootstrapLevel = newRule(Stops, ControllerRole, atReplay, "bootstrap-level",
		"A new node was formatted with a feature level that the Kafka version that you plan to run does not support.",
		"The controller will exit when it tries to bootstrap the cluster.",
		"Format the node again for the Kafka version that you plan to run, with 'kraftctl format --portable'.")
	bootstrapDamaged = newRule(Stops, AnyRole, atBootstrap, "bootstrap-damaged",
		"bootstrap.checkpoint has no metadata.version record. This can happen after a power failure.",
		startingStops,
		"If the metadata log contains records, rename bootstrap.checkpoint. Otherwise, format the node again.")
	kraftVersionRecord = newRule(Note, ControllerRole, atReplay, "kraft-version-record",
		"The metadata log shows an attempt to upgrade kraft.version of a static quorum on Kafka 3.9 or 4.0.",
		"Kafka 3.9 and 4.0 record the upgrade but do not apply it, so the quorum is still static.",
		"Run 'kraftctl quorum make-dynamic' to convert the quorum to a dynamic quorum.")
	noVersionSet = newRule(Stops, AnyRole, atReplay, "no-metadata-version",
		"The Kafka version that you plan to run would not find a metadata.version record in the metadata log.",
		"Kafka 4.0 and later fails to start. Earlier versions assume 3.0-IV1.",
		"Upgrade metadata.version while the cluster runs Kafka 3.3 to 3.9, then wait for a snapshot.")
	dynamicQuorum = newRule(Stops, AnyRole, atReplay, "dynamic-quorum",
		"The cluster uses a dynamic quorum, but the Kafka version that you plan to run supports only static quorums.",
		startingStops,
		"Use Kafka 3.9 or later. kraft.version cannot be downgraded.")

	recordsIgnored = newRule(Hides, ControllerRole, atReplay, "records-ignored",
		"Some metadata records exist only in the bootstrap snapshot (00000000000000000000-0000000000.checkpoint), "+
			"and the Kafka version that you plan to run ignores them.",
		"The node will start without these metadata records.",
		"Run 'kraftctl preflight' on the log directory and follow the steps that it prints.")
	recordsNotInLog = newRule(Hides, ControllerRole, atReplay, "records-not-in-log",
		"The initial metadata records exist only in the bootstrap snapshot (00000000000000000000-0000000000.checkpoint), "+
			"and the Kafka version that you plan to run never writes them to the metadata log.",
		"Other nodes will not receive the records, and broker-only nodes will never start.",
		"If the cluster has more than one node, format the nodes with 'kraftctl format --portable'.")
	zkMigration = newRule(Hides, ControllerRole, atReplay, "migration-unfinished",
		"A ZooKeeper migration is still in progress, but the Kafka version that you plan to run does not support migration.",
		"The cluster will lose the brokers that are still in ZooKeeper mode, and the migration cannot be rolled back.",
		"Finish the migration on Kafka 3.9 first. Run 'kraftctl migrate' to see the remaining steps.")
	zkBroker = newRule(Note, ControllerRole, atReplay, "zookeeper-broker",
		"The metadata log shows that a broker registered in ZooKeeper mode during a migration to KRaft. "+
			"'kraftctl preflight' reports this when you check the log against Kafka 4.0 or later.",
		"The old record is harmless. However, a broker that still runs in ZooKeeper mode cannot register with "+
			"controllers on Kafka 4.0 or later.",
		"If the broker already runs in KRaft mode, no action is needed. Otherwise, restart the broker in KRaft "+
			"mode before you upgrade the controllers.")
)
