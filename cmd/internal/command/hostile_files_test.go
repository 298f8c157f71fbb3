package command_test

// This file writes the input for TestHostileNamesAreEscaped: configurations and log
// directories whose names and contents try to control the terminal or forge output.

import (
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/record"
)

const (
	// forgedLine is a GitHub Actions annotation that an attacker wants on a line of its own.
	forgedLine = "::error::forged"
	// forgedCell would add a column to a table.
	forgedCell = "\tforged cell"

	// hostileClusterID is the cluster ID of the nodes that writeHostileNode writes.
	hostileClusterID = "GZ8gtnAYQ2yTDILTfrCFrg"
)

// hostile extends name so that it sets a terminal's title, clears the screen, changes the
// color, forges a line and a table cell, and reverses the direction of the text.
func hostile(name string) string {
	const (
		setTitle      = "\x1b]0;owned\x07"
		clearScreen   = "\x1b[2J"
		setColor      = "\u009b31m"
		rightToLeft   = "\u202e"
		lineSeparator = "\u2028"
	)
	return name + setTitle + clearScreen + setColor + "\r\n" + forgedLine + "\n" +
		rightToLeft + lineSeparator + forgedCell
}

// writeHostileConfig writes the configuration of a controller that uses logDir, and returns
// its path.
func writeHostileConfig(t *testing.T, parent, logDir string) string {
	t.Helper()
	const format = `process.roles=controller
node.id=1
controller.listener.names=C
listeners=C://:9093
controller.quorum.voters=1@a:9093,2@b:9093
log.dirs=%s
my.key\nforged=%s
`
	escapedDir := strings.NewReplacer("\n", `\n`, "\r", `\r`, "\t", `\t`).Replace(logDir)
	escapedValue := strings.ReplaceAll(hostile("x"), "\n", `\n`)

	path := filepath.Join(parent, hostile("server")+".properties")
	writeFile(t, path, fmt.Appendf(nil, format, escapedDir, escapedValue))
	return path
}

// writeHostileNode writes a log directory in whose path and metadata every string is
// hostile, and returns its path. The logs of different nodes differ.
func writeHostileNode(t *testing.T, parent string, id int32) string {
	t.Helper()
	const epochCheckpoint = "0\n1\n1 0\n" // version 0, with one entry: epoch 1 starts at offset 0
	const quorumState = `{"clusterId":"","leaderId":%d,"leaderEpoch":1,"votedId":-1,"appliedOffset":0,` +
		`"currentVoters":[{"voterId":1},{"voterId":2}],"data_version":0}`

	dir := filepath.Join(parent, hostile(fmt.Sprint("node", id)))
	partition := filepath.Join(dir, "__cluster_metadata-0")
	if err := os.MkdirAll(partition, 0o750); err != nil {
		t.Skip("the file system does not allow control characters in names:", err)
	}

	writeFile(t, filepath.Join(partition, "00000000000000000000.log"), hostileSegment(id))
	writeFile(t, filepath.Join(partition, "leader-epoch-checkpoint"), []byte(epochCheckpoint))
	writeFile(t, filepath.Join(partition, "quorum-state"), fmt.Appendf(nil, quorumState, id))
	writeFile(t, filepath.Join(dir, "meta.properties"),
		fmt.Appendf(nil, "version=1\nnode.id=%d\ncluster.id=%s\n", id, hostileClusterID))
	return dir
}

// hostileSegment returns a segment in which node id is elected and writes hostileRecords.
func hostileSegment(id int32) []byte {
	const (
		epoch     = 1
		electedAt = 1767225600000 // 2026-01-01, in milliseconds
	)

	election := &metadata.LeaderChangeMessage{LeaderId: id}
	controlBatch := record.NewBatch(0, epoch, electedAt)
	controlBatch.Attributes |= record.ControlAttributes
	segment := record.AppendBatch(nil, controlBatch, []record.Record{{
		Key:   record.ControlKey(election.ControlType()),
		Value: election.Append(nil, metadata.ControlVersion),
	}})

	// Each node writes its records a second after the election, at a slightly different time.
	writtenAt := electedAt + 1000 + int64(id)
	return record.AppendBatch(segment, record.NewBatch(1, epoch, writtenAt), hostileRecords(id))
}

// hostileRecords returns a record with hostile strings for each type of metadata record,
// except the types that would remove or hide the state that the others create.
func hostileRecords(brokerID int32) []record.Record {
	const (
		topicResource   = 2  // Kafka's ConfigResource.Type for a topic
		metadataVersion = 25 // 4.0-IV3
	)

	versionRecord := &metadata.FeatureLevelRecord{Name: "metadata.version", FeatureLevel: metadataVersion}
	records := []record.Record{{Value: metadata.AppendFramed(nil, versionRecord, 0)}}
	for _, typ := range metadata.Types() {
		removesState := strings.HasPrefix(typ.Name, "Remove") || strings.HasPrefix(typ.Name, "Unregister")
		hidesState := strings.HasSuffix(typ.Name, "TransactionRecord")
		if removesState || hidesState {
			continue
		}

		rec := typ.New()
		fillWithHostileStrings(reflect.ValueOf(rec).Elem())
		switch rec := rec.(type) {
		case *metadata.ConfigRecord:
			rec.ResourceType = topicResource
		case *metadata.RegisterBrokerRecord:
			rec.BrokerId = brokerID
		}
		value := metadata.AppendFramed(nil, rec, typ.Highest())
		records = append(records, record.Record{OffsetDelta: int64(len(records)), Value: value})
	}
	return records
}

// fillWithHostileStrings sets every string in v, and gives each list one element.
func fillWithHostileStrings(v reflect.Value) {
	switch v.Kind() {
	case reflect.Struct:
		if v.Type() == reflect.TypeFor[metadata.NullString]() {
			v.Set(reflect.ValueOf(metadata.Str(hostile("null"))))
			return
		}
		for i := range v.NumField() {
			fillWithHostileStrings(v.Field(i))
		}
	case reflect.Slice:
		isBytes := v.Type().Elem().Kind() == reflect.Uint8
		isTaggedFields := v.Type() == reflect.TypeFor[[]metadata.Tag]()
		if !isBytes && !isTaggedFields {
			v.Set(reflect.MakeSlice(v.Type(), 1, 1))
			fillWithHostileStrings(v.Index(0))
		}
	case reflect.String:
		v.SetString(hostile("name"))
	}
}
