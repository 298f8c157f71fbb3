package corpus

import "bytes"

// Landmarks in the intact directory that is described at [Corruption].
const (
	// The base offsets of segments. The newest snapshot covers all but the active one.
	firstSegment    = 0
	secondSegment   = 938
	thirdSegment    = 1881
	oldSegment      = 3757
	otherOldSegment = 5638
	activeSegment   = 11277

	// The end offsets of snapshots.
	oldSnapshot    = 4324
	newestSnapshot = 11636

	// intactEndOffset is the log end offset.
	intactEndOffset = 11836

	// The number of topics at the end of the log, and in the newest snapshot.
	allTopics      = 27
	snapshotTopics = 26
)

// Relative positions in a file, for editBatchAt.
const (
	beforeMiddle = 0.4
	middle       = 0.5
	// afterNewestSnapshot is the position of a batch in the active segment that the newest
	// snapshot does not cover.
	afterNewestSnapshot = 0.85
)

// The three batches of the newest snapshot, for editBatchFromEnd.
const (
	snapshotFooter  = 0
	snapshotRecords = 1
	snapshotHeader  = 2
)

// Batches of the active segment, for editBatchFromEnd.
const (
	lastBatch   = 0
	recentBatch = 3 // not covered by the newest snapshot
)

const pageSize = 4096

// Edits that flip one bit in a big-endian int32 of the batch header, which the CRC does not
// cover.
var (
	raiseLeaderEpoch = flipBits(leaderEpochField+2, 1) // adds 256
	raiseLength      = flipBits(lengthField+1, 1)      // adds 64 KiB
	setLengthSignBit = flipBits(lengthField, 0x80)
)

// Edits that flip one bit at an arbitrary position in the records, so that the CRC is wrong.
var (
	breakSegmentCRC  = flipBits(firstRecord+9, 1)
	breakSnapshotCRC = flipBits(firstRecord+239, 1)
)

// flipBaseOffsetBit inverts one bit of a batch's base offset, where bit 0 is the least
// significant. The CRC does not cover that field.
func flipBaseOffsetBit(bit int) batchEdit {
	const lastByte = baseOffsetField + 7 // the field is a big-endian int64
	return flipBits(lastByte-bit/8, 1<<(bit%8))
}

// Corruptions lists the corruptions that were tried, and how Kafka reacted to each.
// Starts, EndOffset and Topics were observed on a real controller. An EndOffset below
// intactEndOffset means that the controller started without the end of its log. Sizes and
// batch numbers without a name are arbitrary, but the observations hold only for these values.
var Corruptions = []Corruption{
	{
		Name:   "nothing",
		Starts: true, EndOffset: intactEndOffset, Topics: allTopics,
		corrupt: func(logDir) {},
	},
	{
		Name:   "CRC in an old segment",
		Starts: true, EndOffset: newestSnapshot, Topics: snapshotTopics,
		corrupt: func(d logDir) { d.editBatchAt(segmentName(oldSegment), middle, breakSegmentCRC) },
	},
	{
		Name:   "CRC after the newest snapshot",
		Starts: true, EndOffset: 11771, Topics: allTopics,
		corrupt: func(d logDir) {
			d.editBatchAt(segmentName(activeSegment), afterNewestSnapshot, breakSegmentCRC)
		},
	},
	{
		Name:   "CRC in an old segment without snapshots",
		Starts: true, EndOffset: 4240, Topics: 12,
		corrupt: func(d logDir) {
			d.removeSnapshots()
			d.editBatchAt(segmentName(oldSegment), middle, breakSegmentCRC)
		},
	},
	{
		Name:    "CRC in the newest snapshot",
		Starts:  false,
		corrupt: func(d logDir) { d.editBatchAt(snapshotName(newestSnapshot), beforeMiddle, breakSnapshotCRC) },
	},
	{
		Name:    "newest snapshot cut off",
		Starts:  false,
		corrupt: func(d logDir) { d.truncateBy(snapshotName(newestSnapshot), 200) },
	},
	{
		Name:    "newest snapshot empty",
		Starts:  false,
		corrupt: func(d logDir) { d.write(snapshotName(newestSnapshot), nil) },
	},
	{
		Name:   "magic 3 in an old segment",
		Starts: true, EndOffset: intactEndOffset, Topics: allTopics,
		corrupt: func(d logDir) { d.editBatchAt(segmentName(oldSegment), middle, setBytes(magicField, 3)) },
	},
	{
		Name:   "batch missing in an old segment",
		Starts: true, EndOffset: intactEndOffset, Topics: allTopics,
		corrupt: func(d logDir) { d.editBatchAt(segmentName(oldSegment), middle, deleteBatch) },
	},
	{
		Name:   "batches missing after the newest snapshot",
		Starts: true, EndOffset: intactEndOffset, Topics: allTopics,
		corrupt: func(d logDir) {
			d.editBatchFromEnd(segmentName(activeSegment), 5, deleteBatch)
			d.editBatchFromEnd(segmentName(activeSegment), 4, deleteBatch)
		},
	},
	{
		Name:   "segment missing",
		Starts: true, EndOffset: intactEndOffset, Topics: allTopics,
		corrupt: func(d logDir) { d.removeSegment(otherOldSegment) },
	},
	{
		Name:   "frame version 9 in an old segment",
		Starts: true, EndOffset: intactEndOffset, Topics: allTopics,
		corrupt: func(d logDir) {
			d.editBatchAt(segmentName(oldSegment), middle, setValueByte(frameVersionField, 9))
		},
	},
	{
		Name:   "frame version 9 in the newest snapshot",
		Starts: false,
		corrupt: func(d logDir) {
			d.editBatchAt(snapshotName(newestSnapshot), middle, setValueByte(frameVersionField, 9))
		},
	},
	{
		Name:   "leader epoch back",
		Starts: true, EndOffset: intactEndOffset, Topics: allTopics,
		corrupt: func(d logDir) {
			d.editBatchAt(segmentName(activeSegment), middle, setBytes(leaderEpochField, 0, 0, 0, 0))
		},
	},
	{
		Name:   "zeros at the end",
		Starts: true, EndOffset: intactEndOffset, Topics: allTopics,
		corrupt: func(d logDir) { d.appendZeros(segmentName(activeSegment), pageSize) },
	},
	{
		Name:   "length leads to a later batch",
		Starts: true, EndOffset: newestSnapshot, Topics: snapshotTopics,
		corrupt: func(d logDir) { d.editBatchFromEnd(segmentName(activeSegment), 7, coverNextTwoBatches) },
	},
	{
		Name:   "footer of the newest snapshot missing",
		Starts: true, EndOffset: intactEndOffset, Topics: allTopics,
		corrupt: func(d logDir) { d.editBatchFromEnd(snapshotName(newestSnapshot), snapshotFooter, deleteBatch) },
	},
	{
		Name:    "header of the newest snapshot missing",
		Starts:  false,
		corrupt: func(d logDir) { d.editBatchFromEnd(snapshotName(newestSnapshot), snapshotHeader, deleteBatch) },
	},
	{
		Name:   "CRC in an old snapshot",
		Starts: true, EndOffset: intactEndOffset, Topics: allTopics,
		corrupt: func(d logDir) { d.editBatchAt(snapshotName(oldSnapshot), beforeMiddle, breakSnapshotCRC) },
	},
	{
		Name:   "first segments and all snapshots missing",
		Starts: false,
		corrupt: func(d logDir) {
			d.removeSnapshots()
			d.removeSegment(firstSegment)
			d.removeSegment(secondSegment)
			d.removeSegment(thirdSegment)
		},
	},
	{
		Name:    "leader-epoch-checkpoint garbage",
		Starts:  false,
		corrupt: func(d logDir) { d.write("leader-epoch-checkpoint", []byte("garbage\n")) },
	},
	{
		Name:   "index garbage",
		Starts: true, EndOffset: intactEndOffset, Topics: allTopics,
		corrupt: func(d logDir) { d.write("00000000000000003757.index", bytes.Repeat([]byte{0xff}, 96)) },
	},
	{
		Name:   "batch twice in the active segment",
		Starts: true, EndOffset: intactEndOffset, Topics: allTopics,
		corrupt: func(d logDir) { d.editBatchAt(segmentName(activeSegment), middle, duplicateBatch) },
	},
	{
		Name:   "base offset off by one in an old segment",
		Starts: true, EndOffset: intactEndOffset, Topics: allTopics,
		corrupt: func(d logDir) { d.editBatchAt(segmentName(oldSegment), middle, flipBaseOffsetBit(0)) },
	},
	{
		Name:    "base offset beyond all in an old segment",
		Starts:  false,
		corrupt: func(d logDir) { d.editBatchAt(segmentName(oldSegment), middle, flipBaseOffsetBit(40)) },
	},
	{
		Name:   "base offset off by one after the newest snapshot",
		Starts: true, EndOffset: intactEndOffset, Topics: allTopics,
		corrupt: func(d logDir) {
			d.editBatchFromEnd(segmentName(activeSegment), recentBatch, flipBaseOffsetBit(0))
		},
	},
	{
		Name:   "base offset of the last batch",
		Starts: true, EndOffset: intactEndOffset + 1<<16, Topics: allTopics,
		corrupt: func(d logDir) {
			d.editBatchFromEnd(segmentName(activeSegment), lastBatch, flipBaseOffsetBit(16))
		},
	},
	{
		Name:   "base offset of the last batch beyond all",
		Starts: true, EndOffset: intactEndOffset + 1<<61, Topics: allTopics,
		corrupt: func(d logDir) {
			d.editBatchFromEnd(segmentName(activeSegment), lastBatch, flipBaseOffsetBit(61))
		},
	},
	{
		Name:   "page of another segment in the active one",
		Starts: true, EndOffset: 11700, Topics: allTopics,
		corrupt: func(d logDir) {
			data := d.read(segmentName(activeSegment))
			foreignPage := d.read(segmentName(firstSegment))[2*pageSize : 3*pageSize]
			copy(data[7*pageSize:8*pageSize], foreignPage)
			d.write(segmentName(activeSegment), data)
		},
	},
	{
		Name:   "garbage just before the end of the newest snapshot",
		Starts: true, EndOffset: newestSnapshot, Topics: snapshotTopics,
		corrupt: func(d logDir) {
			data := d.read(segmentName(activeSegment))
			batches := findBatches(data)
			intactPart := data[:batches[8].start]
			garbage := bytes.Repeat([]byte{0xa5}, 100)
			d.write(segmentName(activeSegment), append(intactPart, garbage...))
		},
	},
	{
		Name:   "leader epoch ahead",
		Starts: true, EndOffset: intactEndOffset, Topics: allTopics,
		corrupt: func(d logDir) { d.editBatchAt(segmentName(oldSegment), middle, raiseLeaderEpoch) },
	},
	{
		Name:   "length negative",
		Starts: true, EndOffset: newestSnapshot, Topics: snapshotTopics,
		corrupt: func(d logDir) { d.editBatchAt(segmentName(otherOldSegment), middle, setLengthSignBit) },
	},
	{
		Name:   "length past the end",
		Starts: true, EndOffset: newestSnapshot, Topics: snapshotTopics,
		corrupt: func(d logDir) { d.editBatchAt(segmentName(otherOldSegment), middle, raiseLength) },
	},
	{
		Name:   "magic 3 after the newest snapshot",
		Starts: false,
		corrupt: func(d logDir) {
			d.editBatchFromEnd(segmentName(activeSegment), recentBatch, setBytes(magicField, 3))
		},
	},
	{
		Name:   "magic 0 in an old segment",
		Starts: true, EndOffset: newestSnapshot, Topics: snapshotTopics,
		corrupt: func(d logDir) { d.editBatchAt(segmentName(oldSegment), middle, setBytes(magicField, 0)) },
	},
	{
		Name:   "magic 1 after the newest snapshot",
		Starts: true, EndOffset: 11770, Topics: allTopics,
		corrupt: func(d logDir) {
			d.editBatchFromEnd(segmentName(activeSegment), recentBatch, setBytes(magicField, 1))
		},
	},
	{
		Name:   "last batch cut off",
		Starts: true, EndOffset: intactEndOffset - 1, Topics: allTopics,
		corrupt: func(d logDir) { d.truncateBy(segmentName(activeSegment), 20) },
	},
	{
		Name:   "old segment cut off",
		Starts: true, EndOffset: newestSnapshot, Topics: snapshotTopics,
		corrupt: func(d logDir) { d.truncateBy(segmentName(otherOldSegment), 20) },
	},
	{
		Name:   "frame version 9 after the newest snapshot",
		Starts: false,
		corrupt: func(d logDir) {
			d.editBatchAt(segmentName(activeSegment), afterNewestSnapshot, setValueByte(frameVersionField, 9))
		},
	},
	{
		Name:   "unknown record after the newest snapshot",
		Starts: false,
		corrupt: func(d logDir) {
			d.editBatchAt(segmentName(activeSegment), afterNewestSnapshot, setValueByte(recordTypeField, 99))
		},
	},
	{
		Name:   "batch twice after the newest snapshot",
		Starts: true, EndOffset: intactEndOffset, Topics: allTopics,
		corrupt: func(d logDir) { d.editBatchAt(segmentName(activeSegment), afterNewestSnapshot, duplicateBatch) },
	},
	{
		Name:   "active segment missing",
		Starts: true, EndOffset: newestSnapshot, Topics: snapshotTopics,
		corrupt: func(d logDir) { d.removeSegment(activeSegment) },
	},
	{
		Name:   "active segment empty",
		Starts: true, EndOffset: newestSnapshot, Topics: snapshotTopics,
		corrupt: func(d logDir) { d.write(segmentName(activeSegment), nil) },
	},
	{
		Name:   "first segment missing",
		Starts: true, EndOffset: intactEndOffset, Topics: allTopics,
		corrupt: func(d logDir) { d.removeSegment(firstSegment) },
	},
	{
		Name:   "all segments missing",
		Starts: true, EndOffset: newestSnapshot, Topics: snapshotTopics,
		corrupt: func(d logDir) { d.removeSegments() },
	},
	{
		Name:   "all snapshots missing",
		Starts: true, EndOffset: intactEndOffset, Topics: allTopics,
		corrupt: func(d logDir) { d.removeSnapshots() },
	},
	{
		Name:   "batch missing in an old segment without snapshots",
		Starts: true, EndOffset: intactEndOffset, Topics: allTopics,
		corrupt: func(d logDir) {
			d.removeSnapshots()
			d.editBatchAt(segmentName(oldSegment), middle, deleteBatch)
		},
	},
	{
		Name:    "records of the newest snapshot missing",
		Starts:  false,
		corrupt: func(d logDir) { d.editBatchFromEnd(snapshotName(newestSnapshot), snapshotRecords, deleteBatch) },
	},
	{
		Name:    "zeros at the end of the newest snapshot",
		Starts:  false,
		corrupt: func(d logDir) { d.appendZeros(snapshotName(newestSnapshot), 100) },
	},
	{
		Name:   "newest snapshot missing",
		Starts: true, EndOffset: intactEndOffset, Topics: allTopics,
		corrupt: func(d logDir) { d.remove(snapshotName(newestSnapshot)) },
	},
	{
		Name:   "newest snapshot of a later epoch",
		Starts: true, EndOffset: newestSnapshot, Topics: snapshotTopics,
		corrupt: func(d logDir) {
			d.write("00000000000000011636-0000000002.checkpoint", d.read(snapshotName(newestSnapshot)))
		},
	},
	{
		Name:   "newest snapshot ahead of the log",
		Starts: true, EndOffset: 20000, Topics: snapshotTopics,
		corrupt: func(d logDir) { d.write(snapshotName(20000), d.read(snapshotName(newestSnapshot))) },
	},
	{
		Name:    "quorum-state garbage",
		Starts:  false,
		corrupt: func(d logDir) { d.write("quorum-state", []byte("garbage")) },
	},
	{
		Name:   "quorum-state missing",
		Starts: true, EndOffset: intactEndOffset, Topics: allTopics,
		corrupt: func(d logDir) { d.remove("quorum-state") },
	},
	{
		Name:    "partition.metadata garbage",
		Starts:  false,
		corrupt: func(d logDir) { d.write("partition.metadata", []byte("garbage\n")) },
	},
	{
		Name:   "partition.metadata of another topic",
		Starts: false,
		corrupt: func(d logDir) {
			d.write("partition.metadata", []byte("version: 0\ntopic_id: AAAAAAAAAAAAAAAAAAAAAg"))
		},
	},
	{
		Name:   "leader-epoch-checkpoint empty",
		Starts: true, EndOffset: intactEndOffset, Topics: allTopics,
		corrupt: func(d logDir) { d.write("leader-epoch-checkpoint", nil) },
	},
	{
		Name:   "leader-epoch-checkpoint missing",
		Starts: true, EndOffset: intactEndOffset, Topics: allTopics,
		corrupt: func(d logDir) { d.remove("leader-epoch-checkpoint") },
	},
	{
		Name:   "leader-epoch-checkpoint of a later epoch",
		Starts: true, EndOffset: intactEndOffset, Topics: allTopics,
		// Format version 0 with two entries: epoch 1 from offset 0, and epoch 7 from offset 5000.
		corrupt: func(d logDir) { d.write("leader-epoch-checkpoint", []byte("0\n2\n1 0\n7 5000\n")) },
	},
	{
		Name:   "producer state garbage",
		Starts: true, EndOffset: intactEndOffset, Topics: allTopics,
		corrupt: func(d logDir) { d.write("00000000000000011277.snapshot", []byte("garbage")) },
	},
	{
		// Every file is valid, but the later records change topics that the snapshot lacks.
		Name:    "newest snapshot replaced by an older one",
		Starts:  false,
		corrupt: func(d logDir) { d.write(snapshotName(newestSnapshot), d.read(snapshotName(4324))) },
	},
}
