package corpus

import "bytes"

// Landmarks in the intact directory that is described at [Corruption].
const (
	// The base offsets of the last segment, and of two that the newest snapshot covers.
	activeSegment   = 11277
	oldSegment      = 3757
	otherOldSegment = 5638

	// newestSnapshot is the end offset of the newest snapshot.
	newestSnapshot = 11636

	// afterNewestSnapshot is a fraction of the active segment that lies past that offset.
	afterNewestSnapshot = 0.85
)

const pageSize = 4096

// Corruptions lists the corruptions that were tried, and how Kafka reacted to each.
// Starts, End and Topics were observed on a real controller.
var Corruptions = []Corruption{
	{
		Name:   "nothing",
		Starts: true, EndOffset: 11836, Topics: 27,
		spoil: func(logDir) {},
	},
	{
		Name:   "CRC in an old segment",
		Starts: true, EndOffset: 11636, Topics: 26,
		spoil: func(d logDir) { d.editBatchAt(segmentName(oldSegment), 0.5, flipBits(firstRecord+9, 1)) },
	},
	{
		Name:   "CRC after the newest snapshot",
		Starts: true, EndOffset: 11771, Topics: 27,
		spoil: func(d logDir) {
			d.editBatchAt(segmentName(activeSegment), afterNewestSnapshot, flipBits(firstRecord+9, 1))
		},
	},
	{
		Name:   "CRC in an old segment without snapshots",
		Starts: true, EndOffset: 4240, Topics: 12,
		spoil: func(d logDir) {
			d.removeSnapshots()
			d.editBatchAt(segmentName(oldSegment), 0.5, flipBits(firstRecord+9, 1))
		},
	},
	{
		Name:   "CRC in the newest snapshot",
		Starts: false,
		spoil:  func(d logDir) { d.editBatchAt(snapshotName(newestSnapshot), 0.4, flipBits(firstRecord+239, 1)) },
	},
	{
		Name:   "newest snapshot cut off",
		Starts: false,
		spoil:  func(d logDir) { d.truncateBy(snapshotName(newestSnapshot), 200) },
	},
	{
		Name:   "newest snapshot empty",
		Starts: false,
		spoil:  func(d logDir) { d.write(snapshotName(newestSnapshot), nil) },
	},
	{
		Name:   "magic 3 in an old segment",
		Starts: true, EndOffset: 11836, Topics: 27,
		spoil: func(d logDir) { d.editBatchAt(segmentName(oldSegment), 0.5, setBytes(magicField, 3)) },
	},
	{
		Name:   "batch missing in an old segment",
		Starts: true, EndOffset: 11836, Topics: 27,
		spoil: func(d logDir) { d.editBatchAt(segmentName(oldSegment), 0.5, deleteBatch) },
	},
	{
		Name:   "batches missing after the newest snapshot",
		Starts: true, EndOffset: 11836, Topics: 27,
		spoil: func(d logDir) {
			d.editBatchFromEnd(segmentName(activeSegment), 5, deleteBatch)
			d.editBatchFromEnd(segmentName(activeSegment), 4, deleteBatch)
		},
	},
	{
		Name:   "segment missing",
		Starts: true, EndOffset: 11836, Topics: 27,
		spoil: func(d logDir) { d.removeSegment(otherOldSegment) },
	},
	{
		Name:   "frame version 9 in an old segment",
		Starts: true, EndOffset: 11836, Topics: 27,
		spoil: func(d logDir) { d.editBatchAt(segmentName(oldSegment), 0.5, setValueByte(frameVersionField, 9)) },
	},
	{
		Name:   "frame version 9 in the newest snapshot",
		Starts: false,
		spoil: func(d logDir) {
			d.editBatchAt(snapshotName(newestSnapshot), 0.5, setValueByte(frameVersionField, 9))
		},
	},
	{
		Name:   "leader epoch back",
		Starts: true, EndOffset: 11836, Topics: 27,
		spoil: func(d logDir) {
			d.editBatchAt(segmentName(activeSegment), 0.5, setBytes(leaderEpochField, 0, 0, 0, 0))
		},
	},
	{
		Name:   "zeros at the end",
		Starts: true, EndOffset: 11836, Topics: 27,
		spoil: func(d logDir) { d.appendZeros(segmentName(activeSegment), 4096) },
	},
	{
		Name:   "length leads to a later batch",
		Starts: true, EndOffset: 11636, Topics: 26,
		spoil: func(d logDir) { d.editBatchFromEnd(segmentName(activeSegment), 7, coverNextTwoBatches) },
	},
	{
		Name:   "footer of the newest snapshot missing",
		Starts: true, EndOffset: 11836, Topics: 27,
		spoil: func(d logDir) { d.editBatchFromEnd(snapshotName(newestSnapshot), 0, deleteBatch) },
	},
	{
		Name:   "header of the newest snapshot missing",
		Starts: false,
		spoil:  func(d logDir) { d.editBatchFromEnd(snapshotName(newestSnapshot), 2, deleteBatch) },
	},
	{
		Name:   "CRC in an old snapshot",
		Starts: true, EndOffset: 11836, Topics: 27,
		spoil: func(d logDir) { d.editBatchAt(snapshotName(4324), 0.4, flipBits(firstRecord+239, 1)) },
	},
	{
		Name:   "first segments and all snapshots missing",
		Starts: false,
		spoil: func(d logDir) {
			d.removeSnapshots()
			d.removeSegment(0)
			d.removeSegment(938)
			d.removeSegment(1881)
		},
	},
	{
		Name:   "leader-epoch-checkpoint garbage",
		Starts: false,
		spoil:  func(d logDir) { d.write("leader-epoch-checkpoint", []byte("garbage\n")) },
	},
	{
		Name:   "index garbage",
		Starts: true, EndOffset: 11836, Topics: 27,
		spoil: func(d logDir) { d.write("00000000000000003757.index", bytes.Repeat([]byte{0xff}, 96)) },
	},
	{
		Name:   "batch twice in the active segment",
		Starts: true, EndOffset: 11836, Topics: 27,
		spoil: func(d logDir) { d.editBatchAt(segmentName(activeSegment), 0.5, duplicateBatch) },
	},

	// Further damage to segments.
	{
		Name:   "base offset off by one in an old segment",
		Starts: true, EndOffset: 11836, Topics: 27,
		spoil: func(d logDir) { d.editBatchAt(segmentName(oldSegment), 0.5, flipBits(baseOffsetField+7, 1)) },
	},
	{
		Name:   "base offset beyond all in an old segment",
		Starts: false,
		spoil:  func(d logDir) { d.editBatchAt(segmentName(oldSegment), 0.5, flipBits(baseOffsetField+2, 1)) },
	},
	{
		Name:   "base offset off by one after the newest snapshot",
		Starts: true, EndOffset: 11836, Topics: 27,
		spoil: func(d logDir) {
			d.editBatchFromEnd(segmentName(activeSegment), 3, flipBits(baseOffsetField+7, 1))
		},
	},
	{
		Name:   "base offset of the last batch",
		Starts: true, EndOffset: 77372, Topics: 27,
		spoil: func(d logDir) {
			d.editBatchFromEnd(segmentName(activeSegment), 0, flipBits(baseOffsetField+5, 1))
		},
	},
	{
		Name:   "base offset of the last batch beyond all",
		Starts: true, EndOffset: 2305843009213705788, Topics: 27,
		spoil: func(d logDir) {
			d.editBatchFromEnd(segmentName(activeSegment), 0, flipBits(baseOffsetField, 0x20))
		},
	},
	{
		Name:   "page of another segment in the active one",
		Starts: true, EndOffset: 11700, Topics: 27,
		spoil: func(d logDir) {
			data := d.read(segmentName(activeSegment))
			copy(data[7*pageSize:8*pageSize], d.read(segmentName(0))[2*pageSize:])
			d.write(segmentName(activeSegment), data)
		},
	},
	{
		Name:   "garbage just before the end of the newest snapshot",
		Starts: true, EndOffset: 11636, Topics: 26,
		spoil: func(d logDir) {
			data := d.read(segmentName(activeSegment))
			batches := findBatches(data)
			d.write(segmentName(activeSegment), append(data[:batches[8].start], bytes.Repeat([]byte{0xa5}, 100)...))
		},
	},
	{
		Name:   "leader epoch ahead",
		Starts: true, EndOffset: 11836, Topics: 27,
		spoil: func(d logDir) { d.editBatchAt(segmentName(oldSegment), 0.5, flipBits(leaderEpochField+2, 1)) },
	},
	{
		Name:   "length negative",
		Starts: true, EndOffset: 11636, Topics: 26,
		spoil: func(d logDir) { d.editBatchAt(segmentName(otherOldSegment), 0.5, flipBits(lengthField, 0x80)) },
	},
	{
		Name:   "length past the end",
		Starts: true, EndOffset: 11636, Topics: 26,
		spoil: func(d logDir) { d.editBatchAt(segmentName(otherOldSegment), 0.5, flipBits(lengthField+1, 1)) },
	},
	{
		Name:   "magic 3 after the newest snapshot",
		Starts: false,
		spoil:  func(d logDir) { d.editBatchFromEnd(segmentName(activeSegment), 3, setBytes(magicField, 3)) },
	},
	{
		Name:   "magic 0 in an old segment",
		Starts: true, EndOffset: 11636, Topics: 26,
		spoil: func(d logDir) { d.editBatchAt(segmentName(oldSegment), 0.5, setBytes(magicField, 0)) },
	},
	{
		Name:   "magic 1 after the newest snapshot",
		Starts: true, EndOffset: 11770, Topics: 27,
		spoil: func(d logDir) { d.editBatchFromEnd(segmentName(activeSegment), 3, setBytes(magicField, 1)) },
	},
	{
		Name:   "last batch cut off",
		Starts: true, EndOffset: 11835, Topics: 27,
		spoil: func(d logDir) { d.truncateBy(segmentName(activeSegment), 20) },
	},
	{
		Name:   "old segment cut off",
		Starts: true, EndOffset: 11636, Topics: 26,
		spoil: func(d logDir) { d.truncateBy(segmentName(otherOldSegment), 20) },
	},
	{
		Name:   "frame version 9 after the newest snapshot",
		Starts: false,
		spoil: func(d logDir) {
			d.editBatchAt(segmentName(activeSegment), afterNewestSnapshot, setValueByte(frameVersionField, 9))
		},
	},
	{
		Name:   "unknown record after the newest snapshot",
		Starts: false,
		spoil: func(d logDir) {
			d.editBatchAt(segmentName(activeSegment), afterNewestSnapshot, setValueByte(recordTypeField, 99))
		},
	},
	{
		Name:   "batch twice after the newest snapshot",
		Starts: true, EndOffset: 11836, Topics: 27,
		spoil: func(d logDir) { d.editBatchAt(segmentName(activeSegment), afterNewestSnapshot, duplicateBatch) },
	},
	{
		Name:   "active segment missing",
		Starts: true, EndOffset: 11636, Topics: 26,
		spoil: func(d logDir) { d.removeSegment(activeSegment) },
	},
	{
		Name:   "active segment empty",
		Starts: true, EndOffset: 11636, Topics: 26,
		spoil: func(d logDir) { d.write(segmentName(activeSegment), nil) },
	},
	{
		Name:   "first segment missing",
		Starts: true, EndOffset: 11836, Topics: 27,
		spoil: func(d logDir) { d.removeSegment(0) },
	},
	{
		Name:   "all segments missing",
		Starts: true, EndOffset: 11636, Topics: 26,
		spoil: func(d logDir) { d.removeSegments() },
	},
	{
		Name:   "all snapshots missing",
		Starts: true, EndOffset: 11836, Topics: 27,
		spoil: func(d logDir) { d.removeSnapshots() },
	},
	{
		Name:   "batch missing in an old segment without snapshots",
		Starts: true, EndOffset: 11836, Topics: 27,
		spoil: func(d logDir) {
			d.removeSnapshots()
			d.editBatchAt(segmentName(oldSegment), 0.5, deleteBatch)
		},
	},

	// Further damage to snapshots and state files.
	{
		Name:   "records of the newest snapshot missing",
		Starts: false,
		spoil:  func(d logDir) { d.editBatchFromEnd(snapshotName(newestSnapshot), 1, deleteBatch) },
	},
	{
		Name:   "zeros at the end of the newest snapshot",
		Starts: false,
		spoil:  func(d logDir) { d.appendZeros(snapshotName(newestSnapshot), 100) },
	},
	{
		Name:   "newest snapshot missing",
		Starts: true, EndOffset: 11836, Topics: 27,
		spoil: func(d logDir) { d.remove(snapshotName(newestSnapshot)) },
	},
	{
		Name:   "newest snapshot of a later epoch",
		Starts: true, EndOffset: 11636, Topics: 26,
		spoil: func(d logDir) {
			d.write("00000000000000011636-0000000002.checkpoint", d.read(snapshotName(newestSnapshot)))
		},
	},
	{
		Name:   "newest snapshot ahead of the log",
		Starts: true, EndOffset: 20000, Topics: 26,
		spoil: func(d logDir) { d.write(snapshotName(20000), d.read(snapshotName(newestSnapshot))) },
	},
	{
		Name:   "quorum-state garbage",
		Starts: false,
		spoil:  func(d logDir) { d.write("quorum-state", []byte("garbage")) },
	},
	{
		Name:   "quorum-state missing",
		Starts: true, EndOffset: 11836, Topics: 27,
		spoil: func(d logDir) { d.remove("quorum-state") },
	},
	{
		Name:   "partition.metadata garbage",
		Starts: false,
		spoil:  func(d logDir) { d.write("partition.metadata", []byte("garbage\n")) },
	},
	{
		Name:   "partition.metadata of another topic",
		Starts: false,
		spoil: func(d logDir) {
			d.write("partition.metadata", []byte("version: 0\ntopic_id: AAAAAAAAAAAAAAAAAAAAAg"))
		},
	},
	{
		Name:   "leader-epoch-checkpoint empty",
		Starts: true, EndOffset: 11836, Topics: 27,
		spoil: func(d logDir) { d.write("leader-epoch-checkpoint", nil) },
	},
	{
		Name:   "leader-epoch-checkpoint missing",
		Starts: true, EndOffset: 11836, Topics: 27,
		spoil: func(d logDir) { d.remove("leader-epoch-checkpoint") },
	},
	{
		Name:   "leader-epoch-checkpoint of a later epoch",
		Starts: true, EndOffset: 11836, Topics: 27,
		spoil: func(d logDir) { d.write("leader-epoch-checkpoint", []byte("0\n2\n1 0\n7 5000\n")) },
	},
	{
		Name:   "producer state garbage",
		Starts: true, EndOffset: 11836, Topics: 27,
		spoil: func(d logDir) { d.write("00000000000000011277.snapshot", []byte("garbage")) },
	},
}
