package preflight

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/source"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
)

const (
	read    = "read"
	ignored = "ignored"
	misread = "misread"
	missing = "missing"
)

const quorumName = "quorum-state"

// inner reports whether the files of the log lie in the directory that was given, as in a metadata partition.
func (c *checker) inner() bool {
	return !c.log.LogDir().Nested && len(c.log.Segments)+len(c.log.Snapshots) > 0
}

// ranFiles are what a broker leaves in each of its log directories.
var ranFiles = []string{"recovery-point-offset-checkpoint", "log-start-offset-checkpoint", "replication-offset-checkpoint", "cleaner-offset-checkpoint"}

// data reports whether the directory is one of a broker's further ones: a broker ran on it, and its metadata is elsewhere.
func (c *checker) data() bool {
	return !c.log.LogDir().Nested && !c.inner() &&
		slices.ContainsFunc(c.log.Files, func(n metalog.Name) bool { return slices.Contains(ranFiles, n.Base) })
}

func (c *checker) metaProperties() error {
	shown := source.Join(c.Directory, metaprops.Name)
	bad := metaProperties.at(shown, "")
	data, err := c.log.LogDir().ReadFile(metaprops.Name)
	if errors.Is(err, fs.ErrNotExist) && c.inner() {
		bad.Effect, bad.File = Note, ""
		bad.Message = "meta.properties and bootstrap.checkpoint were not checked; they are outside " + metalog.PartitionDir
		bad.Evidence = []string{"to check these files too, pass the node's whole log directory"}
		c.find(bad)
		return nil
	}
	p, refused := metaprops.Parse(data)
	if err == nil && refused == nil {
		c.ClusterID = p.ClusterID
		if !p.NoNodeID {
			c.NodeID = &p.NodeID
		}
	}
	use, why := read, "rejected as invalid"
	switch version := fmt.Sprintf("version %d", p.Version); {
	case errors.Is(err, fs.ErrNotExist):
		use, why = missing, "the directory is not formatted"
		bad.Message, bad.Log = "the file is missing, so Kafka treats the directory as unformatted", []string{noMeta.of(c.rel)}
		bad.Fix = "If the directory is a copy, copy meta.properties too. Otherwise, run 'kraftctl format' to format it."
	case err != nil:
		return err
	case refused != nil:
		bad.Message, bad.Fix = "cannot parse the file: "+refused.Error(), "Run 'kraftctl info' on the directory to see what is wrong with meta.properties."
	case p.NoNodeID:
		bad.Message, bad.Log = "the file is corrupt; it has no node ID", []string{"Error: node ID not found in " + c.Directory}
		bad.Fix = "Add version=1, cluster.id and node.id to meta.properties. If the file is empty, 'kraftctl ensure' can do this for you. The node's data is not affected."
	case p.Version == 0 && refusesOldMeta.Contains(c.rel):
		use, why = misread, version+" (ZooKeeper mode)"
		bad.Message = fmt.Sprintf("the file has version 0 (ZooKeeper mode), but Kafka %s requires version 1 in KRaft mode", c.rel)
		bad.Log = []string{"Expected version 1, but got version 0"}
		bad.isAboutVersion = true
	case p.DirectoryID != nil && !directoryIDs.Contains(c.rel):
		why = fmt.Sprintf("%s; Kafka %s ignores directory.id and leaves it in place", version, c.rel)
	case p.DirectoryID == nil && directoryIDs.Contains(c.rel):
		why = fmt.Sprintf("%s; Kafka %s adds a directory.id at startup", version, c.rel)
	default:
		why = version
	}
	if c.use(shown, use, why); bad.Message != "" {
		c.find(bad)
	}
	return nil
}

func (c *checker) quorumState() error {
	if !slices.ContainsFunc(c.log.Files, func(n metalog.Name) bool { return n.Kind == metalog.QuorumState }) {
		return nil
	}
	data, err := c.log.ReadFile(quorumName)
	if err != nil {
		return err
	}
	shown, highest := c.log.Path(quorumName), int16(0)
	if c.rel >= release.V3_8 {
		highest = 1
	}
	q, err := metalog.ParseQuorum(data)
	var version struct { // it may be of a newer Kafka than is known here
		Data int16 `json:"data_version"`
	}
	if json.Unmarshal(data, &version) == nil && version.Data > highest {
		c.quorum, c.newerQuorum = &q, err != nil
		c.use(shown, misread, fmt.Sprintf("data_version %d", version.Data))
		bad := quorumState.at(shown, "the file has data_version %d, but Kafka %s supports at most data_version %d", version.Data, c.rel, highest)
		bad.Evidence = []string{"Kafka 3.8 and later writes data_version 1 for a dynamic quorum"}
		bad.Log = []string{fmt.Sprintf(quorumText.of(c.rel), version.Data), noVoters}
		c.find(bad)
		return nil
	}
	if err != nil {
		return nil //nolint:nilerr // that is damage, which verify reports
	}
	c.quorum = &q
	c.use(shown, read, fmt.Sprintf("data_version %d", q.DataVersion))
	// org.apache.kafka.raft.QuorumState.initialize
	configured, known := c.node.VoterIDs(), slices.Sorted(slices.Values(q.Voters))
	if comparesVoters.Contains(c.rel) && len(configured) > 0 && len(known) > 0 && !slices.Equal(configured, known) {
		bad := votersRefused.at(shown, "the file lists voters %s, but controller.quorum.voters has %s", text.IDList(known), text.IDList(configured))
		bad.Evidence = []string{"Kafka 3.7 and earlier requires the two lists to match"}
		bad.Fix = fmt.Sprintf("Change controller.quorum.voters back so that it lists voters %s.", text.IDList(known))
		bad.Log = []string{"is different from the voter set read from the state file"}
		c.find(bad)
	}
	return nil
}

// view returns the log as the release sees it: a copy without the snapshots it passes over.
func (c *checker) view() *metalog.Log {
	v := *c.log
	begin, some := v.SnapshotBefore(math.MaxInt64)
	fromStart := len(v.Segments) > 0 && v.Segments[0].Offset == 0 || len(v.Segments) == 0 && some && begin.Offset == 0
	switch {
	case logFirst.Contains(c.rel) && fromStart:
		v.Snapshots = nil
	case zeroSkipped.Contains(c.rel):
		v.Snapshots = slices.DeleteFunc(slices.Clone(v.Snapshots), isZero)
	}
	return &v
}

func isZero(n metalog.Name) bool { return n.Offset == 0 && n.Epoch == 0 }

func (c *checker) fileUses(v *metalog.Log) {
	begin, some := v.SnapshotBefore(math.MaxInt64)
	for _, n := range c.log.Snapshots {
		use, why := ignored, "a newer snapshot exists"
		switch {
		case some && n == begin:
			use, why = read, "loading starts from this snapshot"
		case isZero(n):
			use, why = c.zeroUse()
		case logFirst.Contains(c.rel) && len(v.Snapshots) == 0:
			why = fmt.Sprintf("Kafka %s replays the log from offset 0 instead", c.rel)
		}
		c.use(c.log.Path(n.Base), use, why)
	}
	for i, n := range c.log.Segments {
		if some && i+1 < len(c.log.Segments) && c.log.Segments[i+1].Offset <= begin.Offset {
			c.use(c.log.Path(n.Base), ignored, "its records are included in the snapshot")
		} else {
			c.use(c.log.Path(n.Base), read, fmt.Sprintf("starting at offset %d", max(n.Offset, begin.Offset)))
		}
	}
}

// zeroUse returns what becomes of a 0-0 snapshot with which loading does not begin.
func (c *checker) zeroUse() (use, why string) {
	switch begins := zeroBegins.Contains(c.rel); {
	case c.zeroRecords == 0:
		return read, "provides the voters; contains no metadata records"
	case begins && c.empty():
		return read, c.beginsLog()
	case begins:
		return read, "only the voters are used; the log already has metadata records"
	case zeroSkipped.Contains(c.rel):
		return read, fmt.Sprintf("only the voters are used; Kafka %s skips metadata records in a bootstrap snapshot", c.rel)
	case logFirst.Contains(c.rel):
		return ignored, fmt.Sprintf("Kafka %s replays the log from offset 0 instead", c.rel)
	}
	return ignored, "a newer snapshot exists"
}

// beginsLog returns what becomes of the records that are there to begin the log.
func (c *checker) beginsLog() string {
	switch {
	case !c.empty():
		return "not applied; the log already has metadata records"
	case c.fetches():
		return "not applied; " + fromLeader
	}
	return "provides the initial metadata records"
}

func (c *checker) use(file, use, why string) {
	c.Files = append(c.Files, FileUse{File: strings.TrimPrefix(file, "./"), Use: use, Why: why})
}

func (c *checker) find(f ...Finding) { c.Findings = append(c.Findings, f...) }

// defaultLevel returns the metadata.version a release gives a cluster it finds no records of.
func defaultLevel(r release.Release) int16 { return r.LatestStableMetadataVersion().Level }

// What releases do when they start on a metadata directory, each with the releases that do it. Starts of 3.3.2, 3.4.1, 3.5.2, 3.6.2, 3.7.2,
// 3.8.1, 3.9.2, 4.0.2, 4.1.2, 4.2.1, 4.3.1 and 4.4.0 showed it.
var (
	logFirst   = release.Until(release.V3_5) // a log that begins at offset 0 is read from there although there are snapshots
	passesOver = release.Until(release.V3_3) // a batch with a record that cannot be decoded is logged as a fault and left out
	// scansFirst: the Raft layer decodes all that will be loaded before anything is applied
	// (org.apache.kafka.raft.internals.KRaftControlRecordStateMachine).
	scansFirst = release.Since(release.V3_8)
	// looksUp: the metadata.version in bootstrap.checkpoint has to be a known one, long after the log has taken it over.
	looksUp = release.Until(release.V3_9)
	// zeroState: the metadata records of a 0-0 snapshot are loaded like those of any snapshot, and never written into the log.
	zeroState = release.Range{Since: release.V3_6, Until: release.V4_2}
	// zeroSkipped: they are skipped; zeroBegins: but an empty log begins with them.
	zeroSkipped, zeroBegins = release.Since(release.V4_3), release.Since(release.V4_4)
	comparesVoters          = release.Until(release.V3_7) // controller.quorum.voters has to name the voters of quorum-state
	dynamic                 = release.Since(release.V3_9) // the voters can be in the log (KIP-853)
	directoryIDs            = release.Since(release.V3_7) // meta.properties has a directory.id (KIP-858)
	refusesOldMeta          = release.Until(release.V3_3) // meta.properties must not be of version 0, that of ZooKeeper mode
	// wantsVersion: there must be a record of metadata.version, and not of a level below 7; before, none means 3.0-IV1.
	wantsVersion = release.Since(release.V4_0)
)

// wording is a message of Kafka's that releases word differently.
type wording []struct {
	until release.Release
	text  string
}

func (w wording) of(r release.Release) string {
	for _, row := range w {
		if r <= row.until {
			return row.text
		}
	}
	return ""
}

// Kafka's messages. The arguments of unknownLevel are the level and the highest known one, that of quorumText is the data_version.
var (
	unknownLevel = wording{
		{release.V3_7, "No MetadataVersion with metadata version %[1]d"},
		{release.V3_9, "No MetadataVersion with feature level %[1]d"},
		{release.Newest(), "No MetadataVersion with feature level %[1]d. Valid feature levels are from 7 to %[2]d."},
	}
	noMeta     = wording{{release.V3_6, "No `meta.properties` found in"}, {release.Newest(), "No readable meta.properties files found."}}
	quorumText = wording{
		{release.V3_6, "QuorumStateData: unable to locate field 'clusterId', which is mandatory in version %d"},
		{release.V3_7, "Unknown data version of %d"},
		{release.Newest(), "data_version (%d) is not within the min (0) and max (1) supported version"},
	}
)

const (
	noVersion = "Unknown metadata version for FeaturesImage: metadataVersion(Optional.empty)"
	noVoters  = "controller.quorum.voters must contain a parseable set of voters"
)
