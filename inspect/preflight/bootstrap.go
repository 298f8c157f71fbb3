package preflight

import (
	"errors"
	"fmt"
	"maps"

	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

const shownChanges = 12

// bootstrap checks the file that begins an empty log, and that the release decodes at its start. Most releases look at bootstrap.checkpoint
// whether the log is empty or not.
func (c *checker) bootstrap() error {
	file, begins := c.log.Bootstrap, c.empty() && !c.fetches()
	if zeroBegins.Contains(c.rel) && c.zeroRecords > 0 {
		file = c.zero
	}
	found := file.Base != ""
	switch {
	case begins && found:
		c.Reads.Bootstrap = file.Base
	case begins:
		c.Reads.Bootstrap = byDefault
		c.loaded.levels[release.MetadataVersionFeature] = defaultLevel(c.rel)
	case c.empty():
		c.Reads.Bootstrap = byLeader
	}
	switch name := c.Directory + "/" + metalog.BootstrapName; {
	case c.log.Bootstrap.Base == "":
	case file == c.log.Bootstrap:
		c.use(name, read, c.beginsLog())
	default:
		c.use(name, ignored, "the bootstrap snapshot contains the initial metadata records")
	}
	b := c.newScan()
	b.bootstrap, b.first = true, begins
	if err := c.file(file, b.record); err != nil {
		return err
	}
	if begins {
		maps.Copy(c.loaded.levels, b.levels)
	}
	c.find(b.findings...)
	if _, ok := b.levels[release.MetadataVersionFeature]; !ok && found && file == c.log.Bootstrap && len(b.findings) == 0 {
		c.unusableBootstrap()
	}
	return nil
}

// unusableBootstrap means that bootstrap.checkpoint does not set metadata.version, as after a power failure: every release wants that of a file
// that is there (org.apache.kafka.metadata.bootstrap.BootstrapMetadata.fromRecords).
func (c *checker) unusableBootstrap() {
	name := c.Directory + "/" + metalog.BootstrapName
	f := bootstrapDamaged.at(name, "the file is corrupt; it has no metadata.version record")
	f.Log = []string{"No FeatureLevelRecord for metadata.version was found in the bootstrap metadata from the binary bootstrap metadata file: " + name}
	f.Fix = "The node has never run, so delete the files that formatting created and format the node again."
	if !c.empty() || c.fetches() {
		f.Fix = "Rename bootstrap.checkpoint, which the metadata log no longer needs: " + text.Aside(name)
	}
	c.find(f)
}

// waitForOwnSnapshot is what to do about records that only the release that ran the node last has loaded.
const waitForOwnSnapshot = "Run the node on its previous Kafka version until it writes a snapshot, which will contain all metadata records."

// hidden finds what the release passes over although no other file has it: the metadata records of a 0-0 snapshot.
func (c *checker) hidden(v *metalog.Log) error {
	_, hasVersion := c.loaded.levels[release.MetadataVersionFeature]
	lacking := !c.empty() && !hasVersion && !c.loaded.damaged // damage may have taken the record
	if lacking {
		c.withoutVersion()
	}
	switch {
	case c.zeroRecords == 0, len(c.log.Snapshots) > 1, len(v.Snapshots) > 0 && c.joins():
		return nil
	case len(v.Snapshots) > 0:
		return c.neverLogged()
	case c.empty() && (zeroBegins.Contains(c.rel) || c.fetches()):
		return nil
	}
	changes, err := c.lost(v)
	if err != nil || len(changes) == 0 {
		return err
	}
	f := recordsIgnored.at(c.log.Path(c.zero.Base), "Kafka %s ignores the metadata records in this bootstrap snapshot, and no other file has them", c.rel)
	f.Count, f.Details, f.place = c.zeroRecords, details(changes), inSnapshot
	switch {
	case c.Reads.Bootstrap == metalog.BootstrapName:
		f.Evidence = []string{"Kafka will initialize the metadata log from " + metalog.BootstrapName + " instead"}
	case c.empty():
		f.Evidence = []string{fmt.Sprintf("Kafka will initialize the metadata log with its default metadata.version %s and no other features",
			levelText(release.MetadataVersionFeature, defaultLevel(c.rel)))}
	case !lacking:
		f.Fix = waitForOwnSnapshot
	}
	c.find(f)
	return nil
}

func (c *checker) withoutVersion() {
	f := noVersionSet.at(c.Directory, "Kafka %s will not find a metadata.version record", c.rel)
	f.place = c.Reads.EndOffset
	if wantsVersion.Contains(c.rel) {
		f.Log = []string{noVersion}
		f.Fix = "The metadata log was created before Kafka 3.3, at metadata.version 1 (3.0-IV1). While the cluster runs Kafka 3.3 to 3.9, " +
			"run '" + featuresTool + "upgrade --feature metadata.version=7', then wait for a snapshot."
	} else {
		f.Effect, f.Message = Note, f.Message+" and will assume level 1 (3.0-IV1)"
	}
	if c.zeroRecords > 0 && !zeroState.Contains(c.rel) {
		f.Evidence = []string{"the bootstrap snapshot sets metadata.version, but only Kafka 3.6 to 4.2 loads it from there"}
		f.Fix = waitForOwnSnapshot
	}
	c.find(f)
}

// neverLogged warns of records that a release loads from the 0-0 snapshot and never writes into the log.
func (c *checker) neverLogged() error {
	without := *c.log
	without.Snapshots = nil
	own := c.newScan()
	err := each(without.Records(wholeLog), own.record)
	if _, ok := own.levels[release.MetadataVersionFeature]; ok || err != nil {
		return err
	}
	f := recordsNotInLog.at(c.log.Path(c.zero.Base), "Kafka %s loads the records in this bootstrap snapshot but never writes them to the metadata log", c.rel)
	f.Evidence = []string{
		"if the cluster has other nodes, they will not receive the records, and broker-only nodes will never start",
		"Kafka 4.3 and later cannot load the metadata log until a newer snapshot exists",
	}
	f.Count, f.place = c.zeroRecords, inSnapshot
	f.Fix = "If the cluster has more than one node, format with 'kraftctl format --portable'."
	several := len(c.loaded.voters) > 1 || len(c.node.Voters) > 1 || c.quorum != nil && len(c.quorum.Voters) > 1
	if !several && c.node.IsBroker() == c.node.IsController() {
		f.Effect = Note // the node may be the only one of its cluster
	}
	c.find(f)
	return nil
}

func (c *checker) lost(v *metalog.Log) ([]image.Change, error) {
	whole, seen := image.NewBuilder(image.Options{}), image.NewBuilder(image.Options{})
	err := errors.Join(each(c.log.Records(wholeLog), whole.Apply), each(v.Records(wholeLog), seen.Apply), c.file(c.zero, controls(seen.Apply)))
	if c.Reads.Bootstrap == metalog.BootstrapName {
		err = errors.Join(err, c.file(c.log.Bootstrap, seen.Apply))
	}
	if c.Reads.Bootstrap == byDefault {
		seen.Image().Features[release.MetadataVersionFeature] = defaultLevel(c.rel)
	}
	return image.Diff(seen.Image(), whole.Image()), err
}

// details names what differs; values of secrets are not among it.
func details(changes []image.Change) []string {
	var lines []string
	for _, change := range changes[:min(len(changes), shownChanges)] {
		line := change.Path
		if len(change.Fields) == 1 && !change.Fields[0].Secret && change.Fields[0].New != nil {
			line += fmt.Sprintf(" = %v", change.Fields[0].New)
		}
		lines = append(lines, line)
	}
	if more := len(changes) - shownChanges; more > 0 {
		lines = append(lines, fmt.Sprintf("... and %d more", more))
	}
	return lines
}
