package simulate

import (
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// writtenBrokerID is the node ID of the broker that [WriteBroker] writes.
const writtenBrokerID = 0

// BrokerOptions describe the broker that [WriteBroker] writes.
type BrokerOptions struct {
	// Log describes the broker's metadata log. With Log.Partitions, the broker has four
	// disks and a replica of about one partition in twenty.
	Log Options
	// ClusterID is the cluster ID in meta.properties. If it is empty, a random ID is used.
	ClusterID string
	// Segments is the number of segments in each replica. Each segment has one record.
	Segments int
	// Crashed leaves out the files that mark a clean shutdown.
	Crashed bool
}

// Broker describes the files that [WriteBroker] has written.
type Broker struct {
	ConfigFile string
	ClusterID  string
	LogDirs    []string // the first directory also has the metadata log
	Replicas   []string // the path of each partition directory
}

// WriteBroker writes the log directories and the server.properties file of broker 0 into
// the directory out. The broker is stopped, and has every replica that is assigned to it.
func WriteBroker(out string, opts BrokerOptions) (*Broker, error) {
	root, err := filepath.Abs(out)
	if err != nil {
		return nil, err
	}
	logDir := func(disk int) string { return filepath.Join(root, fmt.Sprintf("disk%d", disk)) }

	c, err := runCluster(logDir(0), opts.Log)
	if err != nil {
		return nil, err
	}

	result := &Broker{
		ConfigFile: filepath.Join(root, "server.properties"),
		ClusterID:  c.randomUUID().String(),
	}
	if opts.ClusterID != "" {
		result.ClusterID = opts.ClusterID
	}

	for disk := range c.brokers[writtenBrokerID].disks {
		replicas, err := c.writeDisk(logDir(disk), disk, result.ClusterID, opts)
		if err != nil {
			return nil, err
		}
		result.LogDirs = append(result.LogDirs, logDir(disk))
		result.Replicas = append(result.Replicas, replicas...)
	}

	settings := fmt.Sprintf(brokerSettings, filepath.ToSlash(strings.Join(result.LogDirs, ",")))
	return result, os.WriteFile(result.ConfigFile, []byte(settings), 0o600)
}

// brokerSettings is the format of server.properties. Its argument is the value of log.dirs.
const brokerSettings = `process.roles=broker
node.id=0
controller.quorum.voters=100@127.0.0.1:19600,101@127.0.0.1:19601,102@127.0.0.1:19602
controller.listener.names=CONTROLLER
listeners=PLAINTEXT://127.0.0.1:19603
log.dirs=%s
`

// writeDisk writes the broker's log directory with the index disk to dir, and returns the
// paths of its replicas.
func (c *cluster) writeDisk(dir string, disk int, clusterID string, opts BrokerOptions) ([]string, error) {
	if err := os.MkdirAll(dir, 0o750); err != nil {
		return nil, err
	}

	b := &c.brokers[writtenBrokerID]
	endOffset := opts.Segments // each segment has one record
	var replicas, checkpointLines []string
	for _, t := range c.topics {
		for number, p := range t.partitions {
			isAssigned := slices.Contains(p.replicas[:], writtenBrokerID)
			replicaDisk := p.disk % len(b.disks)
			if !isAssigned || replicaDisk != disk {
				continue
			}

			replica := filepath.Join(dir, fmt.Sprintf("%s-%d", t.name, number))
			if err := writeReplica(replica, t.id, opts.Segments); err != nil {
				return nil, err
			}
			replicas = append(replicas, replica)
			checkpointLines = append(checkpointLines, fmt.Sprintf("%s %d %d\n", t.name, number, endOffset))
		}
	}

	properties := fmt.Appendf(nil, "version=1\nnode.id=0\ncluster.id=%s\ndirectory.id=%s\n", clusterID, b.disks[disk])
	// An offset checkpoint has a version, an entry count, and one line per partition.
	checkpoint := fmt.Appendf(nil, "0\n%d\n%s", len(checkpointLines), strings.Join(checkpointLines, ""))
	err := writeFiles(dir, map[string][]byte{
		"meta.properties":                  properties,
		"recovery-point-offset-checkpoint": checkpoint,
		"replication-offset-checkpoint":    checkpoint,
	})
	if err != nil {
		return nil, err
	}

	if opts.Crashed {
		return replicas, nil
	}
	return replicas, markCleanShutdown(dir, b.registration.BrokerEpoch)
}

// markCleanShutdown writes the file that Kafka writes last when it shuts down cleanly.
func markCleanShutdown(dir string, brokerEpoch int64) error {
	// The file must be newer than all others, and file timestamps advance in steps of up
	// to 10 ms.
	time.Sleep(20 * time.Millisecond)

	marker := fmt.Appendf(nil, `{"version":0,"brokerEpoch":%d}`, brokerEpoch)
	return os.WriteFile(filepath.Join(dir, ".kafka_cleanshutdown"), marker, 0o600)
}

// writeReplica writes the directory of one partition.
func writeReplica(dir string, topicID clusterid.ID, segments int) error {
	if err := os.Mkdir(dir, 0o750); err != nil {
		return err
	}

	files := map[string][]byte{
		"partition.metadata":      fmt.Appendf(nil, "version: 0\ntopic_id: %s", topicID),
		"leader-epoch-checkpoint": metalog.MarshalEpochs([]metalog.EpochStart{{Epoch: 0, Offset: 0}}),
	}

	// Each time index has one entry: the timestamp of the record, and relative offset 0.
	timeIndex := binary.BigEndian.AppendUint64(nil, startMillis)
	timeIndex = binary.BigEndian.AppendUint32(timeIndex, 0)

	for offset := range int64(segments) {
		batches := metalog.BatchBuilder{Next: offset}
		batches.Values(startMillis, []byte("x"))

		stem := fmt.Sprintf("%020d", offset)
		files[stem+".log"] = batches.Data
		files[stem+".index"] = nil
		files[stem+".timeindex"] = timeIndex
	}
	return writeFiles(dir, files)
}

// writeFiles writes each file into dir, and returns the errors of all failed writes.
func writeFiles(dir string, files map[string][]byte) error {
	var err error
	for name, data := range files {
		err = errors.Join(err, os.WriteFile(filepath.Join(dir, name), data, 0o600))
	}
	return err
}
