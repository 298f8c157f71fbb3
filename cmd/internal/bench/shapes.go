//go:build unix

package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/testkit/simulate"
)

// shape is a kind of input, with the jobs that run on it.
type shape struct {
	name string // selects the shape in --shapes
	// description names the input in the results. SIZE stands for its size.
	description string
	// size is the full size of the input, in the unit that description names.
	size int
	// generate writes an input of the given size into an empty directory.
	generate func(dir string, size int) error
	jobs     []job
}

// job is a command to measure.
type job struct {
	// args are the arguments of kraftctl, separated by spaces. DIR stands for the input directory.
	// See also controllerAddress.
	args string
	// label replaces args in the results.
	label string
	// kafkaArgs are the class and the arguments of Kafka's tool for the same work, if there is one.
	kafkaArgs string
	// exitCode is the expected exit code.
	exitCode int
	// mayHaveFindings also accepts exit code 1, for findings that depend on the size of the input.
	mayHaveFindings bool
	// setUp runs once before the job, with the path of the measured build.
	setUp func(build, dir string) error
	// prepare runs before each run, and is not measured.
	prepare func(dir string) error
	// repeat multiplies the number of runs of a job that is too short to measure
	// otherwise. Zero is the same as 1.
	repeat int
}

const (
	kafkaVersion = "4.4.0"
	storageTool  = "kafka.tools.StorageTool "
	dumpTool     = "org.apache.kafka.tools.DumpLogSegments "

	clusterID   = "3Db5QLSqSZieL3rJBUUegA"
	formatArgs  = "format -c DIR/server.properties -t " + clusterID
	ensureArgs  = "ensure -c DIR/server.properties -t " + clusterID
	segmentName = "00000000000000000000.log"
	segment     = "DIR/" + segmentName
	decodeArgs  = dumpTool + "--cluster-metadata-decoder --files " + segment

	// agedCopies are the log directories of the three controllers that writeAgedLog creates.
	agedCopies = "DIR/log100 DIR/log DIR/log102"

	// ensureWithLeaderArgs checks the controller in DIR/log while the simulated controller leads.
	ensureWithLeaderArgs = ensureArgs + " --dry-run --set controller.quorum.voters=100@" + controllerAddress +
		",101@127.0.0.1:19792,102@127.0.0.1:19793"

	agedHours = 324

	oneTopic = "*-000012" // the generated topics are numbered

	shortJobRepeat = 25 // job.repeat of commands that take only milliseconds
)

// Sizes in bytes.
const (
	mib = 1 << 20
	gib = 1 << 30
	tib = 1 << 40
)

// shapes lists everything that is measured.
var shapes = []shape{
	{
		// This is the main shape, because a production log is old and nearly idle. At this age,
		// the only segment holds 156 hours of records.
		name:        "aged",
		description: "Idle cluster after SIZE hours",
		size:        agedHours,
		generate:    writeAgedLog,
		jobs: []job{
			{args: "inspect topics DIR/log", repeat: 5},
			{args: "inspect timeline DIR/log", repeat: 5},
			{args: "inspect timeline DIR/log --broker 1 --verbose", repeat: 5},
			{args: "inspect dump DIR/log"},
			{args: "inspect dump DIR/log -o kafka --topic " + oneTopic},
			{args: "inspect dump DIR/log -o jsonl --jq select(.data.leader==1).offset"},
			{args: "inspect dump DIR/log --grep leader=1"},
			{args: "inspect dump DIR/log --tail 20", repeat: 5},
			{args: "inspect dump " + controllerArgument + " --tail 20"},
			{args: "inspect dump " + controllerArgument + " --from 2330000"}, // the last hours of the full size
			{args: "inspect dump " + controllerArgument + " --from " + hoursAgo},
			{
				label: "`inspect timeline " + controllerArgument + " --from " + minutesAgo + "`",
				args:  "inspect timeline " + controllerArgument + " --from " + minutesAgo + redirectBrokers(),
			},
			{args: "inspect diff " + controllerArgument + " --from " + minutesAgo},
			{args: "inspect topics " + controllerArgument + " --at " + minutesAgo},
			{args: "inspect controllers " + controllerArgument},
			{args: "inspect voters " + controllerArgument},
			{args: "preflight " + controllerArgument + " --kafka-version 4.4"},
			{label: "`ensure --dry-run` on a former leader", args: ensureWithLeaderArgs},
			{
				label:    "`ensure --dry-run` on another history",
				args:     ensureWithLeaderArgs + " --set log.dirs=DIR/other",
				exitCode: 3,
				setUp:    writeOtherHistory,
			},
			{args: "inspect ls DIR/log"},
			{args: "inspect verify DIR/log"},
			{label: "`inspect compare` of 3 copies", args: "inspect compare " + agedCopies, mayHaveFindings: true},
			{args: "info DIR/log"},
			{args: "migration DIR/log"},
			{args: "doctor DIR/log", mayHaveFindings: true, repeat: 5},
			{label: "`doctor` of 3 copies", args: "doctor " + agedCopies, mayHaveFindings: true},
			{label: "`ensure --dry-run`", args: "ensure -c DIR/server.properties -t auto --dry-run", repeat: 5},
			{args: "preflight DIR/log --kafka-version 4.4"},
			{label: "`backup`", args: "backup DIR/log --out DIR/backup.tar.zst", prepare: removeBackup},
		},
	},
	{
		name:        "node",
		description: "One new node",
		generate:    writeNode,
		jobs: []job{
			{args: "random-uuid", kafkaArgs: storageTool + "random-uuid", repeat: shortJobRepeat},
			{
				label:     "`format --dry-run`",
				args:      formatArgs + " --dry-run",
				kafkaArgs: storageTool + formatArgs,
				prepare:   removeNodeData,
				repeat:    shortJobRepeat,
			},
			{
				label:     "`format`",
				args:      formatArgs,
				kafkaArgs: storageTool + formatArgs,
				prepare:   removeNodeData,
				repeat:    shortJobRepeat,
			},
			{
				label:     "`info`",
				args:      "info -c DIR/server.properties",
				kafkaArgs: storageTool + "info -c DIR/server.properties",
				prepare:   writeNodeData,
				repeat:    shortJobRepeat,
			},
			{
				label:    "`ready` (Kafka is not running)",
				args:     "ready -c DIR/server.properties",
				exitCode: 1,
				prepare:  writeNodeData,
				repeat:   shortJobRepeat,
			},
		},
	},
	{
		name:        "log",
		description: "SIZE MiB log",
		size:        64,
		generate:    writeSegment,
		jobs: []job{
			{args: "inspect dump " + segment},
			{args: "inspect dump --grep leader=1 " + segment},
			{args: "inspect dump -o kafka --show-secrets " + segment, kafkaArgs: decodeArgs},
			{args: "inspect dump -o jsonl " + segment, kafkaArgs: decodeArgs},
			{args: "inspect dump --headers-only " + segment, kafkaArgs: dumpTool + "--files " + segment},
			{args: "inspect dump -o kafka --jq select(.data.leader==1).offset " + segment},
			{args: "inspect dump -o kafka --from 900000 --limit 1 " + segment},
			{args: "inspect state " + segment},
			{args: "inspect verify " + segment, repeat: 5},
		},
	},
	{
		name:        "history",
		description: "SIZE MiB log",
		size:        256,
		generate:    writeLog,
		jobs: []job{
			{args: "inspect timeline DIR"},
			{args: "inspect timeline DIR -o jsonl"},
			{args: "inspect timeline DIR -o jsonl --verbose"},
			{args: "inspect timeline DIR --topic " + oneTopic},
			{args: "inspect dump DIR -o kafka --topic " + oneTopic},
		},
	},
	{
		name:        "partitions",
		description: "SIZE partitions",
		size:        1_000_000,
		generate:    writePartitions,
		jobs: []job{
			{args: "info DIR"},
			{args: "status DIR", exitCode: 1}, // some partitions are under-replicated
			{args: "inspect state DIR /topics -o json"},
			{args: "inspect topics DIR"},
			{args: "inspect partitions DIR"},
			{args: "restart-order DIR"},
			// The three logs belong to the same node, which compare reports.
			{label: "`inspect compare` of 3 logs", args: "inspect compare DIR DIR DIR", exitCode: 1},
			{args: "inspect timeline DIR"},
			{label: "`inspect timeline --html`", args: "inspect timeline DIR --html -"},
			{args: "inspect dump DIR -o kafka"},
			{args: "inspect dump DIR -o kafka --topic " + oneTopic},
			{args: "inspect verify DIR"},
			{args: "export all DIR"},
			{args: "doctor DIR", exitCode: 1},
			{args: "preflight DIR --kafka-version 4.4"},
		},
	},
	{
		// Operators run these commands during an outage, which is when they cost most.
		name:        "outage",
		description: "SIZE partitions, two of three racks down",
		size:        1_000_000,
		generate:    writeOutage,
		jobs: []job{
			{args: "status DIR", exitCode: 1},
			{args: "doctor DIR", exitCode: 1},
			{args: "inspect timeline DIR"},
		},
	},
	{
		name:        "topics",
		description: "SIZE topics with configurations, and half as many ACLs",
		size:        200_000,
		generate:    writeTopics,
		jobs: []job{
			{args: "export all DIR"},
			{args: "export all DIR -o json"},
			{args: "export all DIR -o commands"},
		},
	},
	{
		name:        "broker",
		description: "Broker with about SIZE replicas of 50 segments",
		size:        4100,
		generate:    writeBroker,
		jobs: []job{
			{label: "`ensure` after a clean shutdown", args: ensureArgs, repeat: 3},
			// This job changes the input, so it must be the last.
			{label: "`ensure` after a crash", args: ensureArgs, prepare: removeCleanShutdownFiles},
		},
	},
	{
		name:        "wide",
		description: "300 brokers and about SIZE partitions, many of them under-replicated",
		size:        400_000,
		generate:    writeWideCluster,
		jobs: []job{
			// With so many replicas out of sync, restarts affect availability.
			{args: "restart-order DIR", exitCode: 1},
			{args: "doctor DIR", exitCode: 1},
			{args: "inspect diff DIR --from 1516589"}, // the last 100,000 records of the full size
		},
	},
	{
		name:        "strict",
		description: "SIZE partitions that need all replicas in sync",
		size:        100_000,
		generate:    writeStrictCluster,
		jobs: []job{{
			label:    "`restart-order --parallel`",
			args:     "restart-order DIR/log -c DIR/server.properties --parallel",
			exitCode: 1,
		}},
	},
	{
		name:        "backups",
		description: "Backups of 20 brokers with SIZE partitions",
		size:        200_000,
		generate:    writeBackups,
		jobs: []job{
			// All controllers are lost, so the plan may lose metadata.
			{label: "`recover plan`", args: planArgs, exitCode: 1},
			{args: "doctor " + backupFiles, exitCode: 1},
		},
	},
	{
		name:        "recovery",
		description: "Backups of 20 brokers with SIZE partitions",
		size:        1_000_000,
		generate:    writeBackups,
		jobs: []job{
			{label: "`recover plan`", args: planArgs, exitCode: 1},
			{label: "`recover apply`", args: applyArgs, setUp: saveHash, prepare: removeSeed, exitCode: 1},
			{
				label:    "`recover apply` of a saved plan",
				args:     "recover apply DIR/server.properties --out DIR/seed --hash " + hashArgument,
				exitCode: 1,
				setUp:    writeSeed,
				prepare:  uninstallSeed,
			},
		},
	},
	{
		name:        "monorepo",
		description: "Monorepo with SIZE files",
		size:        100_000,
		generate:    simulate.WriteMonorepo,
		jobs:        []job{{args: "validate DIR"}},
	},
}

// describe returns the description of the shape with SIZE replaced by size.
func (s *shape) describe(size int) string {
	return strings.ReplaceAll(s.description, "SIZE", groupDigits(size))
}

// name returns the label of the job, or its arguments without the paths of the input.
func (j *job) name() string {
	if j.label != "" {
		return j.label
	}
	var words []string
	for word := range strings.FieldsSeq(j.args) {
		if !strings.HasPrefix(word, "DIR") {
			words = append(words, word)
		}
	}
	return "`" + strings.Join(words, " ") + "`"
}

// expand splits the arguments of a job into words, and replaces DIR with dir. It also replaces
// backupFiles and hashArgument. If their files are missing, kraftctl will reject the arguments.
func expand(args, dir string) []string {
	var words []string
	for word := range strings.FieldsSeq(args) {
		path := strings.ReplaceAll(word, "DIR", dir)
		switch word {
		case backupFiles:
			files, _ := filepath.Glob(path)
			words = append(words, files...)
		case hashArgument:
			hash, _ := os.ReadFile(filepath.Join(dir, hashFile))
			words = append(words, string(hash))
		default:
			words = append(words, path)
		}
	}
	return words
}

// writeNode writes the configuration of a combined node.
func writeNode(dir string, _ int) error {
	config := `process.roles=broker,controller
node.id=1
controller.quorum.voters=1@127.0.0.1:19793
listeners=PLAINTEXT://127.0.0.1:19792,CONTROLLER://127.0.0.1:19793
controller.listener.names=CONTROLLER
log.dirs=` + filepath.Join(dir, "data") + "\n"
	return os.WriteFile(filepath.Join(dir, "server.properties"), []byte(config), 0o600)
}

// removeNodeData deletes the node's log directory, so that it can be formatted again.
func removeNodeData(dir string) error {
	return os.RemoveAll(filepath.Join(dir, "data"))
}

// writeNodeData marks the node's log directory as formatted.
func writeNodeData(dir string) error {
	if err := os.MkdirAll(filepath.Join(dir, "data"), 0o750); err != nil {
		return err
	}
	properties := "version=1\nnode.id=1\ncluster.id=" + clusterID + "\ndirectory.id=Zm9ybWF0dGVkLWRpc2stMQ\n"
	return os.WriteFile(filepath.Join(dir, "data", "meta.properties"), []byte(properties), 0o600)
}

// writeSegment writes a metadata log that consists of one segment.
func writeSegment(dir string, mebibytes int) error {
	opts := simulate.Options{Size: int64(mebibytes) * mib, SegmentSize: tib, Seed: 1}
	return simulate.Write(filepath.Join(dir, segmentName), opts)
}

// writeLog writes a log directory whose metadata log has no snapshot.
func writeLog(dir string, mebibytes int) error {
	return simulate.Write(dir, simulate.Options{Size: int64(mebibytes) * mib, SegmentSize: gib, Seed: 1})
}

// writeAgedLog writes the log directory and the configuration of a controller that has run for the
// given number of hours, and the log directories of the other two controllers.
func writeAgedLog(dir string, hours int) error {
	logDir := filepath.Join(dir, "log")
	if err := writeAgedController(logDir, hours, 1); err != nil {
		return err
	}

	config := `process.roles=controller
node.id=101
controller.quorum.voters=100@127.0.0.1:19791,101@127.0.0.1:19792,102@127.0.0.1:19793
listeners=CONTROLLER://127.0.0.1:19792
controller.listener.names=CONTROLLER
log.dirs=` + logDir + "\n"
	return errors.Join(
		os.WriteFile(filepath.Join(dir, "server.properties"), []byte(config), 0o600),
		copyLogDir(logDir, 100),
		copyLogDir(logDir, 102),
	)
}

// writeAgedController writes the log directory of controller 101. Each seed yields another history with
// the same cluster ID.
func writeAgedController(logDir string, hours int, seed uint64) error {
	return simulate.WriteAged(logDir,
		simulate.AgedOptions{Partitions: 1000, Hours: hours, Seed: seed, ClusterID: clusterID})
}

// writeOtherHistory writes the disk of an earlier cluster with the same ID to DIR/other.
func writeOtherHistory(_, dir string) error {
	return writeAgedController(filepath.Join(dir, "other"), agedHours, 2)
}

// copyLogDir copies logDir for another node of the same cluster. The path of the copy is logDir
// followed by nodeID.
func copyLogDir(logDir string, nodeID int) error {
	copyDir := logDir + strconv.Itoa(nodeID)
	if err := os.CopyFS(copyDir, os.DirFS(logDir)); err != nil {
		return err
	}

	file := filepath.Join(copyDir, "meta.properties")
	properties, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	// Two nodes must not share a directory ID, and the ID is optional.
	properties = regexp.MustCompile(`directory\.id=.*`).ReplaceAll(properties, nil)
	properties = regexp.MustCompile(`node\.id=.*`).ReplaceAll(properties, fmt.Appendf(nil, "node.id=%d", nodeID))
	return os.WriteFile(file, properties, 0o600)
}

// removeBackup deletes the archive and the reports of the previous backup.
func removeBackup(dir string) error {
	return removeMatches(filepath.Join(dir, "backup.*"))
}

// removeMatches deletes the files and directories that match a glob pattern.
func removeMatches(pattern string) error {
	files, err := filepath.Glob(pattern)
	for _, file := range files {
		err = errors.Join(err, os.RemoveAll(file))
	}
	return err
}

// writeTopics writes a snapshot with many small topics and ACLs, followed by a 16 MiB log.
func writeTopics(dir string, topics int) error {
	tenants := simulate.Tenants{Topics: topics, ACLs: topics / 2}
	return simulate.Write(dir, simulate.Options{Size: 16 * mib, SegmentSize: gib, Seed: 1, Tenants: tenants})
}

// writeBroker writes a stopped broker. Its metadata log has 10 MiB after the last snapshot,
// which is half of the default of metadata.log.max.record.bytes.between.snapshots.
func writeBroker(dir string, replicas int) error {
	// With 60 brokers and a replication factor of 3, a broker hosts 1 in 20 partitions.
	const partitionsPerReplica = 20

	_, err := simulate.WriteBroker(dir, simulate.BrokerOptions{
		Log: simulate.Options{
			Size:        20 * mib, // the last snapshot is in the middle
			SegmentSize: gib,
			Seed:        1,
			Partitions:  partitionsPerReplica * replicas,
		},
		ClusterID: clusterID,
		Segments:  50,
	})
	return err
}

// removeCleanShutdownFiles makes the broker look as if it had crashed.
func removeCleanShutdownFiles(dir string) error {
	return removeMatches(filepath.Join(dir, "*", ".kafka_cleanshutdown"))
}

// writeWideCluster writes a snapshot with 300 brokers and small topics, followed by a log that
// leaves about 30% of the partitions under-replicated.
func writeWideCluster(dir string, partitions int) error {
	const logBytesPerPartition = 42
	topics := partitions / 2
	return simulate.Write(dir, simulate.Options{
		Size:        int64(partitions) * logBytesPerPartition,
		SegmentSize: gib,
		Seed:        1,
		Brokers:     300,
		Tenants:     simulate.Tenants{Topics: topics, ACLs: topics / 2},
	})
}

// writeStrictCluster writes a healthy cluster in which every restart of a broker blocks writes, so
// that a plan must compare all candidates for each step.
func writeStrictCluster(dir string, partitions int) error {
	const config = `process.roles=broker
node.id=1
controller.quorum.voters=100@127.0.0.1:19793
controller.listener.names=CONTROLLER
min.insync.replicas=3
`
	// The log ends before any replica leaves an ISR.
	opts := simulate.Options{Size: 1, SegmentSize: gib, Seed: 1, Partitions: partitions}
	return errors.Join(
		simulate.Write(filepath.Join(dir, "log"), opts),
		os.WriteFile(filepath.Join(dir, "server.properties"), []byte(config), 0o600),
	)
}

// writePartitions writes a snapshot with the given number of partitions, followed by a 64 MiB log.
func writePartitions(dir string, partitions int) error {
	return simulate.Write(dir, simulate.Options{Size: 64 * mib, SegmentSize: gib, Seed: 1, Partitions: partitions})
}

// writeOutage writes a snapshot with the given number of partitions, followed by the crash of two racks.
func writeOutage(dir string, partitions int) error {
	return simulate.Write(dir,
		simulate.Options{Size: 1, SegmentSize: gib, Seed: 1, Partitions: partitions, FailedRacks: 2})
}
