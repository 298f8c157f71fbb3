// This file plans the return of the stray replicas of a cluster's only node.
//
// If that node starts without its metadata log, it bootstraps a new cluster and marks every replica as
// stray. The plan reads those replicas as if they had their original names, so it adds their topics like
// any others that the metadata lacks. It keeps the new metadata log, and with it the newer topics.

package recovery

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/collect/ondisk"
	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/datadir"
	"github.com/kraftctl/kraftctl/recovery/reconcile"
)

// partitionDirectory is the directory of an active or a stray replica.
type partitionDirectory struct {
	datadir.PartitionDirectory
	logDir  string
	topicID clusterid.ID
	bytes   int64 // only for a stray replica
}

func (d partitionDirectory) path() string { return path.Join(d.logDir, d.Name) }

// includeStrays returns opts with the stray replicas to restore among the active replicas. It changes
// nothing unless the cluster has a single node. usable are the metadata logs that a node could start from.
func includeStrays(usable []*copies.Copy, opts Options) (Options, error) {
	if len(opts.Inventories) != 1 || !opts.HasOnlyLocalDisks {
		return opts, nil
	}
	inventory := opts.Inventories[0]
	node := opts.Configs[inventory.BrokerID]

	// A single bootstrap address may belong to another node. The logs then decide, in findLostStrays.
	logsListVoters := slices.ContainsFunc(usable, func(log *copies.Copy) bool { return len(log.Voters) > 0 })
	mayBeAlone := node.IsOnlyController() || HasOneForeignAddress(&node) && logsListVoters
	if !mayBeAlone || !slices.Equal(opts.Dead, []int32{inventory.BrokerID}) {
		return opts, nil
	}

	strays, err := findLostStrays(inventory, usable)
	if err != nil || len(strays) == 0 {
		return opts, err
	}
	if inventory.Running {
		return opts, conflictError("stop the node and any service that restarts it, then run this command again",
			"cannot restore the stray replicas of node %d while it is running", inventory.BrokerID)
	}
	active, err := listActiveReplicas(inventory)
	if err != nil {
		return opts, err
	}
	if err := checkNamesAreFree(strays, active); err != nil {
		return opts, err
	}

	opts.strays = sliceutil.Map(strays, func(stray partitionDirectory) string { return stray.Name })
	slices.Sort(opts.strays)
	inventory.Directories, err = readAsRestored(node.Disk, inventory.Directories, opts.strays)
	opts.Inventories = []reconcile.Inventory{inventory}
	return opts, err
}

// findLostStrays returns the stray replicas of the topics that the logs have never had, as far as they
// show. It returns none if the logs belong to a cluster with other nodes.
func findLostStrays(inventory reconcile.Inventory, logs []*copies.Copy) ([]partitionDirectory, error) {
	var strays []partitionDirectory
	isLost := map[clusterid.ID]bool{}
	for _, dir := range inventory.Directories {
		if !dir.Contents.Known() {
			return nil, nil // checkInventories reports the directory
		}
		for _, replica := range dir.Contents.Value.Inactive {
			if replica.TopicID == clusterid.Zero {
				continue // only a stray replica has an ID here, and none can be added without one
			}
			name, _ := datadir.ParsePartitionDirectory(replica.Directory)
			strays = append(strays, partitionDirectory{name, dir.Path, replica.TopicID, replica.Bytes})
			isLost[replica.TopicID] = true
		}
	}
	if len(strays) == 0 {
		return nil, nil
	}

	isOtherNode := func(id int32) bool { return id != inventory.BrokerID }
	for _, log := range logs {
		valid, end, err := readSourceLog(log)
		if err != nil {
			return nil, err
		}
		nodes := slices.Concat([]int32{log.NodeID}, log.Voters, sliceutil.SortedKeys(end.state.Brokers))
		if slices.ContainsFunc(nodes, isOtherNode) {
			return nil, nil
		}

		deleted, err := ondisk.FindDeletedTopics(valid, isLost)
		if err != nil {
			return nil, err
		}
		maps.DeleteFunc(isLost, func(id clusterid.ID, _ bool) bool {
			return end.state.Topics.ByID(id) != nil || slices.Contains(deleted, id)
		})
	}
	return sliceutil.Filter(strays, func(stray partitionDirectory) bool { return isLost[stray.topicID] }), nil
}

func listActiveReplicas(inventory reconcile.Inventory) ([]partitionDirectory, error) {
	var active []partitionDirectory
	for _, dir := range inventory.Directories {
		loaded, err := dir.Load()
		if err != nil {
			return nil, err
		}
		for replica := range loaded.Contents.Value.Replicas.All() {
			name, _ := datadir.ParsePartitionDirectory(replica.Name)
			active = append(active, partitionDirectory{name, dir.Path, replica.TopicID, 0})
		}
	}
	return active, nil
}

// checkNamesAreFree refuses to choose between two topics with the same name, or between two directories
// of a partition. The error has a command that keeps only the largest stray replicas.
func checkNamesAreFree(strays, active []partitionDirectory) error {
	topicBytes := map[clusterid.ID]int64{}
	for _, stray := range strays {
		topicBytes[stray.topicID] += stray.bytes
	}
	largestFirst := slices.SortedStableFunc(slices.Values(strays), func(a, b partitionDirectory) int {
		return cmp.Or(cmp.Compare(topicBytes[b.topicID], topicBytes[a.topicID]), cmp.Compare(b.bytes, a.bytes))
	})

	byTopic := map[string]partitionDirectory{}
	byPartition := map[string]partitionDirectory{}
	examples := map[string]string{} // by topic name
	var blocking []partitionDirectory
	for _, dir := range slices.Concat(largestFirst, active) {
		kept, isTaken := byPartition[dir.Partition]
		if ofTopic, exists := byTopic[dir.Topic]; exists && !isTaken {
			kept = ofTopic
			isTaken = ofTopic.topicID != dir.topicID
		}

		switch {
		case isTaken:
			blocking = append(blocking, dir)
			examples[dir.Topic] = cmp.Or(examples[dir.Topic], kept.path()+" and "+dir.path())
		case !dir.IsActive():
			byTopic[dir.Topic] = dir
			byPartition[dir.Partition] = dir
		}
	}
	if len(blocking) == 0 {
		return nil
	}
	return takenNamesError(blocking, examples)
}

// takenNamesError names two directories of each topic in examples, and explains how to move the blocking
// directories aside.
func takenNamesError(blocking []partitionDirectory, examples map[string]string) error {
	const maxExamples = 10

	topics := sliceutil.SortedKeys(examples)
	err := fault.New(fault.Conflict,
		"to keep the other topics instead, move the stray directories with those names out of the log directory",
		"cannot restore the stray replicas of %s, because another topic has the same name", copies.FormatTopics(topics))
	for _, topic := range topics[:min(len(topics), maxExamples)] {
		err.Details = append(err.Details, topic+": "+examples[topic])
	}

	// The ID keeps the command from reusing the directory of an earlier recovery.
	aside := fmt.Sprintf("replaced-topics-%x", blocking[0].topicID[:4])
	move := finding.NewCommand("mv").With(sliceutil.Map(blocking, partitionDirectory.path)...).With(aside)
	err.Details = append(err.Details,
		"To restore the stray replicas, move the other directories aside, and create the plan again.",
		"Kafka will no longer serve the topic records or consumer group offsets in the moved directories:",
		"  mkdir "+aside+" && "+move.String())
	return err
}

// readAsRestored reads the log directories again, as they will be once the named strays are restored.
func readAsRestored(nodeDisk fsx.FS, dirs []*facts.Directory, strays []string) ([]*facts.Directory, error) {
	var restored []*facts.Directory
	for _, dir := range dirs {
		disk, err := newRestoredDisk(nodeDisk, dir.Path, strays)
		if err != nil {
			return nil, err
		}
		if err := disk.checkLogStartOffsets(); err != nil {
			return nil, err
		}

		read := ondisk.ReadDirectory(disk, dir.Path)
		ondisk.ExamineStopped(read, disk)
		ondisk.ReadSegmentCatalogs(read, disk)
		read.Meta = dir.Meta // the plan may have assumed it
		read.WillBeFormatted = dir.WillBeFormatted
		restored = append(restored, read)
	}
	return restored, nil
}

// checkLogStartOffsets refuses a log start offset for a stray replica. Kafka stores it by name, so it
// may be that of a newer topic, and would make Kafka delete the restored records below it.
func (d restoredDisk) checkLogStartOffsets() error {
	file := fsx.Join(d.logDir, "log-start-offset-checkpoint")
	data, _ := d.ReadFile(file) // Kafka cannot apply a file that it cannot read
	for line := range strings.Lines(string(data)) {
		fields := strings.Fields(line) // TOPIC PARTITION OFFSET
		if len(fields) != 3 || fields[2] == "0" {
			continue
		}
		if partition := fields[0] + "-" + fields[1]; d.strays[partition] != "" {
			move := finding.NewCommand("mv", file, file+".old")
			return conflictError("records that were deleted with kafka-delete-records.sh may reappear without "+
				"that file. Create the plan again after you run: "+move.String(),
				"%s would make Kafka delete the restored records of %s below offset %s", file, partition, fields[2])
		}
	}
	return nil
}

// strayWarnings describes what happens to the stray replicas that a plan restores.
func strayWarnings(plan *Plan) Sentences {
	var warnings Sentences
	if len(plan.Strays) > 0 {
		warnings.Addf("The recovery renames %s back.", text.Count(len(plan.Strays), "stray replica"))
	}
	return warnings
}
