package filekind

import "encoding/binary"

const (
	wordSize   = 8         // the number of bytes in a uint64
	caseOffset = 'a' - 'A' // 0x20, the bit that distinguishes the cases of an ASCII letter
)

// appendLower appends content to buffer with its ASCII letters in lower case. Unlike
// bytes.ToLower, it can reuse a buffer and leaves all other bytes unchanged.
func appendLower(buffer, content []byte) []byte {
	start := len(buffer)
	buffer = append(buffer, content...)
	remaining := buffer[start:]

	// Every byte of a repository passes through here, so a word is converted at a time.
	for len(remaining) >= wordSize {
		word := binary.LittleEndian.Uint64(remaining)
		binary.LittleEndian.PutUint64(remaining, lowerWord(word))
		remaining = remaining[wordSize:]
	}
	for i, b := range remaining {
		if 'A' <= b && b <= 'Z' {
			remaining[i] = b + caseOffset
		}
	}
	return buffer
}

// lowerWord converts the ASCII letters among the 8 bytes of word to lower case.
//
// It compares all bytes at once: adding 0x80-n to a 7-bit value sets the high bit exactly
// if the value is at least n, and never carries into the next byte.
func lowerWord(word uint64) uint64 {
	const (
		eachByte = 0x0101010101010101 // multiplying a byte by this repeats it 8 times
		highBits = 0x80 * eachByte
	)
	sevenBits := word &^ highBits

	// In these masks, the high bit of each byte holds the result for that byte.
	isASCII := ^word & highBits
	isAtLeastA := sevenBits + (0x80-'A')*eachByte
	isAfterZ := sevenBits + (0x80-('Z'+1))*eachByte
	isUpper := isASCII & isAtLeastA &^ isAfterZ

	// The shift moves each high bit (0x80) to the position of caseOffset (0x20).
	return word | (isUpper >> 2)
}
