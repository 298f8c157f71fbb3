package record

// Each byte of a varint holds 7 bits of the value, starting with the least significant.
const (
	payloadBits     = 7
	payloadMask     = 0x7f
	continuationBit = 0x80 // set in every byte except the last
)

// The varints of a record use zigzag encoding, which stores 0, -1, 1, -2, ... as 0, 1, 2,
// 3, ... The lowest bit is the sign, and a non-negative value is stored shifted left by one.
const (
	zigzagSignBit = 1
	zigzagNull    = 1 // the length -1
)

// readSimple is a fast path of [Iterator.read] for the records that make up nearly all of a
// metadata log. They have these fields:
//
//	length           varint of 1 to 3 bytes
//	attributes       1 byte
//	timestamp delta  varint of 1 byte
//	offset delta     varint of 1 to 3 bytes
//	key length       1 byte, null
//	value length     varint of 1 to 3 bytes
//	value
//	header count     1 byte, zero
//
// For any other record, including an invalid one, it consumes nothing and returns false.
//
// Without this function, inspect verify and info take 15 to 20% more CPU time in
// 'make bench-large'.
func (it *Iterator) readSimple() bool {
	const (
		maxPrefixSize = 9 // the largest total size of the fields between the length and the value
		minLength     = 7 // the length of a record with a one-byte value
	)

	// The checks of maxPrefixSize keep all reads of the fields before the value within bounds. They
	// accept a batch that has only a NoOpRecord.
	data := it.rd.Peek()
	if len(data) < maxPrefixSize {
		return false
	}

	zigzagLength, start := shortVarint(data)
	length := zigzagLength >> 1
	if isNegative(zigzagLength) || length < minLength {
		return false
	}
	end := start + length
	if end > len(data) || start+maxPrefixSize > len(data) {
		return false
	}

	timestampPos := start + 1 // after the attributes
	zigzagTimestamp := data[timestampPos]
	headerCountPos := end - 1
	if zigzagTimestamp >= continuationBit || data[headerCountPos] != 0 {
		return false
	}

	offsetPos := timestampPos + 1
	zigzagOffset, offsetSize := shortVarint(data[offsetPos:])
	keyLengthPos := offsetPos + offsetSize
	if zigzagOffset == varintTooLong || data[keyLengthPos] != zigzagNull {
		return false
	}

	// The value must end exactly at the header count.
	valueLengthPos := keyLengthPos + 1
	zigzagValueLength, valueLengthSize := shortVarint(data[valueLengthPos:])
	valueStart := valueLengthPos + valueLengthSize
	valueEnd := valueStart + (zigzagValueLength >> 1)
	if isNegative(zigzagValueLength) || valueEnd != headerCountPos {
		return false
	}

	rec := &it.rec
	rec.Attributes = int8(data[start])
	rec.TimestampDelta = decodeZigzag(int(zigzagTimestamp))
	rec.OffsetDelta = decodeZigzag(zigzagOffset)
	rec.Key = nil
	rec.Value = data[valueStart:valueEnd:valueEnd]
	rec.Headers = rec.Headers[:0]
	it.rd.Skip(end)
	return true
}

// varintTooLong is the value that shortVarint returns for a varint of more than three bytes.
// Its sign bit is set, so isNegative rejects it as a length.
const varintTooLong = -1

// shortVarint returns the unsigned varint at the start of b and its size in bytes. It reads
// up to three bytes, which the offset deltas in snapshot batches need. The loop is unrolled
// for speed.
func shortVarint(b []byte) (value, size int) {
	if b[0] < continuationBit {
		return int(b[0]), 1
	}
	if b[1] < continuationBit {
		return int(b[0]&payloadMask) | int(b[1])<<payloadBits, 2
	}
	if b[2] < continuationBit {
		return int(b[0]&payloadMask) | int(b[1]&payloadMask)<<payloadBits | int(b[2])<<(2*payloadBits), 3
	}
	return varintTooLong, 3
}

// isNegative reports whether a zigzag-encoded value stands for a negative number.
func isNegative(zigzag int) bool { return zigzag&zigzagSignBit != 0 }

// decodeZigzag returns the number that a zigzag-encoded value stands for.
func decodeZigzag(zigzag int) int64 { return int64(zigzag>>1) ^ -int64(zigzag&zigzagSignBit) }
