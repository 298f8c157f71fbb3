package preflight_test

import (
	"strings"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/inspect/preflight"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// Parts of steps. A step is written "risk command: text" here, without the command where there is none, and cut off at "…".
const (
	lookAgain  = "safe kraftctl preflight . --kafka-version %s: Run preflight again on the log directory of every node before you start Kafka %s."
	wayDown    = ": Downgrade the feature levels while all nodes are still on the current Kafka version."
	waitFor    = "safe Wait until every node has written a snapshot that "
	waitLower  = waitFor + "includes the feature level downgrade, because Kafka %s rejects some of the earlier records. By default, …"
	features   = "kafka-features.sh --bootstrap-server HOST:PORT "
	fromBackup = "loses kraftctl restore BACKUP.tar.zst DIR: Alternatively, restore a pre-upgrade backup on all controllers. All metadata changes since the backup will be permanently lost."
	newCluster = "loses kraftctl export topics . --output commands: Alternatively, create a new cluster on Kafka %s, recreate the topics, configs, ACLs, quotas and users, and copy the data. " +
		"The following command prints the commands that recreate the topics."
	refused = ", because that level changed the record format. Kafka responds with \"Refusing to perform the requested downgrade because it might delete metadata information.\" " +
		"With --unsafe, Kafka responds with \"Unsafe metadata downgrade is not supported in this version.\""
	keptDynamic = "impossible " + features + "downgrade --feature kraft.version=0: kraft.version cannot be downgraded. Kafka responds with \"Invalid update version 0 for feature kraft.version. " +
		"Can't downgrade the version of this feature.\""
	formatAnew = "safe kraftctl format --portable --release-version %s -c server.properties -t XcZZOzUqS4yHOjhMQB6JLQ: The node has never run, so " +
		"delete the files that formatting created and format the node again for Kafka %s. …"
)

var stepCases = []struct {
	name, release string
	fsys          fstest.MapFS
	steps         []string
}{
	{"all is well", "4.1", newDirectory(nil, batch(1, mv(27))), nil},
	{"a level that Kafka lowers", "4.1", newDirectory(nil, batch(1, mv(29))), []string{
		"safe " + features + "downgrade --feature metadata.version=27" + wayDown + " Kafka allows this downgrade, and no records are lost.", waitLower, lookAgain,
	}},
	{"a level that can be lowered, and not as far", "3.9", newDirectory(nil, batch(1, mv(29))), []string{
		"impossible " + features + "downgrade --feature metadata.version=21: metadata.version 29 (4.2-IV1) cannot be downgraded below 23 (4.0-IV1)" + refused,
		"safe Stay on Kafka 4.2 or later.", fromBackup, newCluster,
	}},
	{"a level that cannot be lowered", "4.2", newDirectory(nil, batch(1, mv(30))), []string{
		"impossible " + features + "downgrade --feature metadata.version=29: metadata.version 30 (4.3-IV0) cannot be downgraded" + refused,
		"safe Stay on Kafka 4.3 or later.", fromBackup, newCluster,
	}},
	{"a level of a release that is not known", "4.4", newDirectory(nil, batch(1, mv(99))), []string{
		"loses " + features + "downgrade --feature metadata.version=33" + wayDown +
			" metadata.version level 99 is newer than this kraftctl build, so it is unknown whether it can be downgraded and what would be lost.", waitLower, lookAgain,
	}},
	{"the same on a release that is too far back", "4.2", newDirectory(nil, batch(1, mv(99))), []string{
		"impossible " + features + "downgrade --feature metadata.version=29: metadata.version 99 cannot be downgraded below 33 (4.4-IV2)" + refused,
		"safe Stay on the current Kafka version.", fromBackup, newCluster,
	}},
	{"an unstable level", "4.4", newDirectory(nil, batch(1, mv(34))), []string{
		"safe " + features + "downgrade --feature metadata.version=33" + wayDown + " Kafka allows this downgrade, and no records are lost.", waitLower, lookAgain,
	}},
	{"other features", "3.9", newDirectory(nil, batch(1, mv(21), level("transaction.version", 2), level("group.version", 1))), []string{
		"loses " + features + "downgrade --feature group.version=0 --feature transaction.version=0" + wayDown + " Kafka allows this downgrade, and no records are lost." +
			" Downgrading group.version means that consumers with group.protocol=consumer (KIP-848) can no longer join and must use the classic protocol." +
			" Downgrading transaction.version means that producers no longer use transaction protocol version 2 (KIP-890), which fences late writes from an earlier transaction." +
			" Downgrading transaction.version means that transaction state is written in the old format.", waitLower, lookAgain,
	}},
	{"one level of a feature less", "4.3", newDirectory(nil, batch(1, mv(30), level("share.version", 2))), []string{
		"loses " + features + "downgrade --feature share.version=1" + wayDown + " Kafka allows this downgrade, and no records are lost. Downgrading share.version means that dead-letter queues for share groups are disabled.",
		waitLower, lookAgain,
	}},
	{"a feature that no release has", "4.4", newDirectory(nil, batch(1, mv(33), level("foo.version", 2))), []string{
		"loses " + features + "downgrade --feature foo.version=0" + wayDown + " foo.version level 2 is newer than this kraftctl build, …", waitLower, lookAgain,
	}},
	{"levels lowered already", "4.0", newDirectory(nil, batch(1, mv(29)), batch(2, mv(25)), batch(3, noOp())), []string{waitFor + "ends after offset 1, …", lookAgain}},
	{"several records, of which the last counts", "4.0", newDirectory(nil, batch(1, mv(7)), batch(2, unknownRecord), batch(3, mv(29)), batch(4, mv(25)), batch(5, unknownRecord)), []string{
		waitFor + "ends after offset 5, …", lookAgain,
	}},
	{"a snapshot", "4.0", newDirectory(map[string]string{snapshot(3): snapshotOf(mv(7), unknownRecord)}), []string{
		waitFor + "is newer than the current one, …", lookAgain,
	}},
	{"a release that reads the log from its beginning", "3.5", newDirectory(nil, batch(1, mv(7)), batch(2, unknownRecord)), []string{
		waitFor + "ends after offset 2, because Kafka 3.5 rejects some of the earlier records. By default, Kafka writes a snapshot every hour (metadata.log.max.snapshot.interval.ms) " +
			"or every 20 MiB (metadata.log.max.record.bytes.between.snapshots). Then wait until the older segments are deleted (metadata.max.retention.ms, 7 days by default), " +
			"because Kafka 3.5 replays the log from offset 0 as long as that offset exists.", lookAgain,
	}},
	{"one that does not", "3.6", newDirectory(nil, batch(1, mv(7)), batch(2, unknownRecord)), []string{
		waitFor + "ends after offset 2, because Kafka 3.6 rejects some of the earlier records. By default, Kafka writes a snapshot every hour (metadata.log.max.snapshot.interval.ms) " +
			"or every 20 MiB (metadata.log.max.record.bytes.between.snapshots).", lookAgain,
	}},
	{"a level that is no longer known", "4.0", newDirectory(nil, batch(1, mv(3))), []string{
		"safe " + features + "upgrade --feature metadata.version=7: Upgrade metadata.version while the cluster is still on Kafka 3.3 to 3.9. Kafka 4.0 requires metadata.version 7 (3.3-IV3) or later, but the cluster is at 3 (3.2-IV0).",
		waitFor + "includes the metadata.version upgrade, …", "safe kraftctl preflight . --kafka-version 4.0: Check the log directory again.",
	}},
	{"voters in the log", "3.8", newDirectory(map[string]string{zeroSnapshot: bootstrapSnapshotOf(1)}, batch(1, mv(19))), []string{
		keptDynamic, "safe Stay on Kafka 3.9 or later.", fromBackup, newCluster,
	}},
	{"voters in the log, and a level of 4.2", "3.8", newDirectory(map[string]string{zeroSnapshot: bootstrapSnapshotOf(1)}, batch(1, mv(29))), []string{
		"impossible " + features + "downgrade --feature metadata.version=20: metadata.version 29 (4.2-IV1) cannot be downgraded below 23 (4.0-IV1)" + refused,
		keptDynamic, "safe Stay on Kafka 4.2 or later.", fromBackup, newCluster,
	}},
	{"voters in the log, and another feature of 4.4", "3.8", newDirectory(map[string]string{zeroSnapshot: bootstrapSnapshotOf(1)}, batch(1, mv(19), level("share.version", 2))), []string{
		keptDynamic, "safe Stay on Kafka 4.4 or later.", fromBackup, newCluster,
	}},
	{"bootstrap.checkpoint", "3.7", newDirectory(map[string]string{"bootstrap.checkpoint": snapshotOf(mv(21))}, batch(1, mv(19))), []string{
		"safe mv ./bootstrap.checkpoint ./bootstrap.checkpoint.old: Rename bootstrap.checkpoint on every node while the node is stopped. The metadata log no longer needs the file, " +
			"but Kafka 3.7 reads it at every start.", lookAgain,
	}},
	{"formatted by a newer release", "3.7", newDirectory(map[string]string{"bootstrap.checkpoint": snapshotOf(mv(21))}), []string{formatAnew, lookAgain}},
	{"formatted by 4.4", "4.3", newDirectory(map[string]string{zeroSnapshot: snapshotOf(mv(29), level("group.version", 1))}), []string{formatAnew, lookAgain}},
	{"formatted with a newer record", "4.3", newDirectory(map[string]string{"bootstrap.checkpoint": snapshotOf(mv(7), unknownRecord)}), []string{formatAnew, lookAgain}},
	{"formatted with a record of another layout", "3.4", newDirectory(map[string]string{"bootstrap.checkpoint": snapshotOf(mv(7), user("alice"))}), []string{formatAnew, lookAgain}},
	{"one level of a feature, which is its first", "4.0", newDirectory(nil, batch(1, mv(25), level("share.version", 1))), []string{
		"loses " + features + "downgrade --feature share.version=0" + wayDown + " Kafka allows this downgrade, and no records are lost. Downgrading share.version means that share groups (KIP-932) are disabled.", waitLower, lookAgain,
	}},
	{"run on 4.2 after it was formatted by 4.4", "4.3", newDirectory(map[string]string{zeroSnapshot: snapshotOf(mv(29))}, batch(1, noOp())), []string{
		"safe Run the node on its previous Kafka version until it writes a snapshot, which will contain all metadata records.", lookAgain,
	}},
	{"formatted for several nodes", "4.1", newDirectory(map[string]string{zeroSnapshot: bootstrapSnapshotOf(3, mv(21))}), []string{
		"safe If the cluster has more than one node, format with 'kraftctl format --portable'.", lookAgain,
	}},
	{"a migration that runs", "4.0", newDirectory(nil, batch(1, mv(8), migration(1))), []string{
		"safe Finish the ZooKeeper migration on Kafka 3.9 first. Run 'kraftctl migrate DIR' to see the remaining steps.", lookAgain,
	}},
	{"no meta.properties", "4.0", newDirectory(map[string]string{"meta.properties": ""}, batch(1, mv(7))), []string{
		"safe If the directory is a copy, copy meta.properties too. Otherwise, run 'kraftctl format' to format it.", lookAgain,
	}},
	{"a level from before 3.3", "4.0", newDirectory(nil, batch(1, noOp())), []string{
		"safe The metadata log was created before Kafka 3.3, at metadata.version 1 (3.0-IV1). While the cluster runs Kafka 3.3 to 3.9, run '" +
			features + "upgrade --feature metadata.version=7', then wait for a snapshot.", lookAgain,
	}},
	{"damage", "4.0", newDirectory(nil, batch(1, mv(7)), torn(batch(2, noOp())), batch(3, noOp())), []string{
		"safe kraftctl inspect verify .: Find out which records are lost and how Kafka will handle each damaged file at startup.", lookAgain,
	}},
}

// torn is a batch whose CRC does not fit.
func torn(b []byte) []byte {
	b[len(b)-1] ^= 1
	return b
}

// What is advised: each step, in order, and nothing else.
func TestSteps(t *testing.T) {
	for _, c := range stepCases {
		t.Run(c.name, func(t *testing.T) {
			r := check(t, c.fsys, ".", c.release)
			if len(r.Steps) != len(c.steps) {
				t.Fatalf("%d steps, want %q:\n%s", len(r.Steps), c.steps, r.Text())
			}
			for i, s := range r.Steps {
				want, open := strings.CutSuffix(strings.ReplaceAll(c.steps[i], "%s", c.release), "…")
				got := s.Risk + " " + s.Text
				if s.Command != "" {
					got = s.Risk + " " + s.Command + ": " + s.Text
				}
				if got != want && !(open && strings.HasPrefix(got, want)) {
					t.Errorf("step %d is\n%s\nwant\n%s", i+1, got, want)
				}
			}
		})
	}
}

// The copy of a formatted directory without its meta.properties: the cluster ID is left to be filled in.
func TestFormatAnewWithoutClusterID(t *testing.T) {
	r := check(t, newDirectory(map[string]string{"meta.properties": "", "bootstrap.checkpoint": snapshotOf(mv(21))}), ".", "3.7")
	if want := "kraftctl format --portable --release-version 3.7 -c server.properties -t CLUSTER_ID"; r.Steps[0].Command != want {
		t.Errorf("%q, want %q", r.Steps[0].Command, want)
	}
}

// Two findings with one remedy give one step, and a note gives none.
func TestStepsAreNamedOnce(t *testing.T) {
	r := check(t, newDirectory(map[string]string{zeroSnapshot: bootstrapSnapshotOf(1)}, control(1, metadata.NewVotersRecord())), ".", "3.7")
	if len(r.Findings) != 2 || len(r.Steps) != 2 || r.Steps[0].Text != r.Findings[1].Fix {
		t.Errorf("unexpected report:\n%s", r.Text())
	}
	r = check(t, newDirectory(map[string]string{zeroSnapshot: bootstrapSnapshotOf(1, mv(21))}), ".", "4.1", func(o *preflight.Options) {
		o.Config = &config.Verdict{Node: &config.Node{File: "server.properties"}, Refusal: &config.Problem{Message: "it names another directory"}}
	})
	if len(r.Findings) != 2 || r.Verdict != preflight.Fails || r.Raises == nil || len(r.Raises) > 0 || len(r.Steps) != 2 || r.Steps[0].Text != r.Findings[0].Fix {
		t.Errorf("unexpected report:\n%s", r.Text())
	}
}
