package validate_test

import (
	"fmt"
	"maps"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/finding"
)

// checkChange fails unless the changes from base to head have the severities in want.
func checkChange(t *testing.T, name string, base, head memoryFS, want ...finding.Severity) {
	t.Helper()
	changes := findChanges(t, base, head)
	var got []finding.Severity
	for _, f := range changes {
		got = append(got, f.Severity)
	}
	if fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("%s: got the changes %v, want the severities %v", name, changes, want)
	}
}

func TestRepairIsOnlyAWarning(t *testing.T) {
	props := propertiesCluster()
	editOne := func(files memoryFS, old, replacement string) memoryFS {
		edited := maps.Clone(files)
		edited["b12.properties"] = strings.Replace(files["b12.properties"], old, replacement, 1)
		return edited
	}
	duplicateID := props.edit("id=12", "id=11")
	comment := editOne(props, "=/data", "=/data # disk")

	checkChange(t, "duplicate ID", duplicateID, props, finding.Warning)
	checkChange(t, "duplicate ID, on the other node", duplicateID,
		editOne(props.edit("id=11", "id=13"), "id=12", "id=11"), finding.Warning)
	checkChange(t, "brokers among the voters", props.edit("3@c3:9093", "3@c3:9093,11@b11:9093"), props, finding.Warning)

	// The error must be about the same setting of the same node, and must have failed the base's run.
	checkChange(t, "other setting", comment, editOne(comment, "id=12", "id=13"), finding.Error)
	checkChange(t, "other node", duplicateID, duplicateID.edit("id=3\n", "id=4\n", "3@", "4@"), finding.Error)
	ignored := duplicateID.edit("log.dirs", "# kraftctl:ignore duplicate-node-id\nlog.dirs")
	checkChange(t, "ignored error", ignored, props, finding.Error)
}

// A node can run with the wrong directory, so its correction moves the node away from its data.
func TestCorrectedStorageIsAnError(t *testing.T) {
	const accept = "To accept this change, add this comment to the file: "
	withDirs := func(value string) memoryFS {
		return memoryFS{"server.properties": strings.Replace(singleNode, "/var/lib/kafka/data", value, 1)}
	}
	withVariable := func(value string) memoryFS {
		return composeCluster.edit("DIRS: /var/lib/kafka/data", "DIRS: '/var/lib/kafka/data/"+value+"'")
	}
	inContainer := composeCluster.edit("DIRS: /var/lib/kafka/data", "DIRS: /tmp/kafka-logs")
	onePod := claimCluster.edit("replicas: 3", "replicas: 1")
	for name, versions := range map[string][2]memoryFS{
		"comment":           {withDirs("/data # disk"), withDirs("/data")},
		"quotes":            {withDirs(`"/data"`), withDirs("/data")},
		"separator":         {withDirs("/data;/disk"), withDirs("/data,/disk")},
		"metadata":          {withDirs("/a\nmetadata.log.dir=/b # SSD"), withDirs("/a\nmetadata.log.dir=/b")},
		"misspelled key":    {withDirs("/a\nmetadata.log.dirs=/b"), withDirs("/a\nmetadata.log.dir=/b")},
		"variable":          {withVariable("a # b"), withVariable("a")},
		"beside the volume": {composeCluster.edit("store:/var/lib/kafka/data", "store:/var/lib/kafka"), composeCluster},
		"default directory": {withDirs("/data").edit("log.dirs", "log.dris"), withDirs("/data")},
		"unused volume":     {inContainer, composeCluster},
		"mount moves":       {inContainer, inContainer.edit("store:/var/lib/kafka/data", "store:/tmp/kafka-logs")},
		"unused claim":      {onePod.edit("/var/lib/kafka/data/kraft", "/tmp/kraft"), onePod},
	} {
		base, head := versions[0], versions[1]
		changes := findChanges(t, base, head)
		if len(changes) != 1 || changes[0].Severity != finding.Error {
			t.Errorf("%s: got the changes %v, want one error", name, changes)
			continue
		}

		steps := changes[0].Fix.Steps()
		accepted := memoryFS{}
		for file, text := range head {
			accepted[file] = strings.TrimPrefix(steps[len(steps)-1].Text, accept) + "\n" + text
		}
		checkChange(t, name+", accepted", base, accepted)
	}

	checkChange(t, "comment on another setting", withDirs("/data\nclient.id=a # b"), withDirs("/data\nclient.id=a"))
	checkChange(t, "comment that stays", withDirs("/data # disk"), withDirs("/data # disk\nclient.id=a"))
	checkChange(t, "volume that stays unused", inContainer, inContainer.edit("4.1.0", "4.2.0"))
	checkChange(t, "no volume before", inContainer.edit("[store:/var/lib/kafka/data]", "[]"), composeCluster)
	checkChange(t, "tmpfs before", inContainer.edit("    volumes", "    tmpfs: [/tmp]\n    volumes"), composeCluster)

	// The joined line may be a secret, so the old directory is not shown.
	report := reviewChange(t, withDirs("/data\\\nnum.partitions=3"), withDirs("/data\nnum.partitions=3"))
	report.FailOnUnchecked = true
	if !report.FailsAsIncomplete() {
		t.Errorf("after a backslash was removed: got %+v, want a change that was not checked", report.Report)
	}
}

func TestChangeOfTheUser(t *testing.T) {
	apache := composeCluster.edit("@localhost", "@kafka")
	bitnami := apache.edit("apache/kafka:4.1.0", "bitnamilegacy/kafka:4.0.0",
		"/var/lib/kafka/data", "/bitnami/kafka/data", "KAFKA_", "KAFKA_CFG_", "CLUSTER_ID", "KAFKA_CLUSTER_ID")
	const image = "    image:"
	const owner = "  owner: {image: busybox, volumes: ['store:/data']}\nvolumes:\n"

	checkChange(t, "other image", bitnami, apache, finding.Error)
	checkChange(t, "root before", apache.edit(image, "    user: root\n"+image), apache, finding.Error)
	checkChange(t, "root afterward", bitnami, apache.edit(image, "    user: '0:0'\n"+image))
	checkChange(t, "same user", bitnami.edit(image, "    user: '1000'\n"+image), apache)
	checkChange(t, "service that can change the owner", bitnami, apache.edit("\nvolumes:\n", "\n"+owner))
	checkChange(t, "unknown image", apache.edit("apache/", "example/"), apache)

	withContext := func(fields string) memoryFS {
		return claimCluster.edit("      containers:", "      securityContext: {"+fields+"}\n      containers:")
	}
	checkChange(t, "runAsUser", claimCluster, withContext("runAsUser: 2000"), finding.Error)
	checkChange(t, "fsGroup", claimCluster, withContext("runAsUser: 2000, fsGroup: 2000"))
}

// Any peer can be the one that a restarted node cannot reach, however many come before it.
func TestRestartIsComparedWithEveryKindOfPeer(t *testing.T) {
	base := propertiesCluster()
	for id := 13; id <= 19; id++ {
		base[fmt.Sprintf("b%d.properties", id)] = strings.ReplaceAll(base["b12.properties"], "12", fmt.Sprint(id))
	}
	base["b19.properties"] = strings.Replace(base["b19.properties"], ",OTHER://b19:9094", "", 1)

	head := maps.Clone(base)
	head["b19.properties"] = strings.ReplaceAll(base["b12.properties"], "12", "19")
	head["b11.properties"] = strings.Replace(base["b11.properties"], "name=INTERNAL", "name=OTHER", 1)
	checkChange(t, "listener that the last broker lacks", base, head, finding.Warning)
}
