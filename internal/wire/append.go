package wire

import (
	"encoding/binary"
	"math"
)

// AppendInt8 appends v as one byte.
func AppendInt8(dst []byte, v int8) []byte { return append(dst, byte(v)) }

// AppendBool appends one byte: 1 for true and 0 for false.
func AppendBool(dst []byte, v bool) []byte {
	if v {
		return append(dst, 1)
	}
	return append(dst, 0)
}

// AppendInt16 appends v as two big-endian bytes.
func AppendInt16(dst []byte, v int16) []byte { return binary.BigEndian.AppendUint16(dst, uint16(v)) }

// AppendUint16 appends v as two big-endian bytes.
func AppendUint16(dst []byte, v uint16) []byte { return binary.BigEndian.AppendUint16(dst, v) }

// AppendInt32 appends v as four big-endian bytes.
func AppendInt32(dst []byte, v int32) []byte { return binary.BigEndian.AppendUint32(dst, uint32(v)) }

// AppendInt64 appends v as eight big-endian bytes.
func AppendInt64(dst []byte, v int64) []byte { return binary.BigEndian.AppendUint64(dst, uint64(v)) }

// AppendFloat64 appends v as a big-endian IEEE 754 double.
func AppendFloat64(dst []byte, v float64) []byte {
	return binary.BigEndian.AppendUint64(dst, math.Float64bits(v))
}

// AppendUUID appends the 16 bytes of u.
func AppendUUID[T ~[16]byte](dst []byte, u T) []byte { return append(dst, u[:]...) }

// AppendUvarint appends an unsigned variable-length integer.
func AppendUvarint(dst []byte, v uint32) []byte { return binary.AppendUvarint(dst, uint64(v)) }

// nullLength is the length prefix of a null compact value (KIP-482). Any other value has its
// length plus one as its prefix.
const nullLength = 0

// AppendString appends a compact string.
func AppendString(dst []byte, s string) []byte {
	return append(AppendCount(dst, len(s)), s...)
}

// AppendNullString appends a compact string, or null if valid is false.
func AppendNullString(dst []byte, s string, valid bool) []byte {
	if !valid {
		return append(dst, nullLength)
	}
	return AppendString(dst, s)
}

// AppendBytes appends compact bytes; nil is written as empty.
func AppendBytes(dst, b []byte) []byte {
	return append(AppendCount(dst, len(b)), b...)
}

// AppendCount appends the length prefix of a non-null compact value with n elements or bytes.
func AppendCount(dst []byte, n int) []byte { return AppendUvarint(dst, uint32(n)+1) }

// AppendArray appends a compact array, using appendElement for each element. A nil slice is
// written as an empty array.
func AppendArray[T any](dst []byte, s []T, appendElement func([]byte, T) []byte) []byte {
	dst = AppendCount(dst, len(s))
	for _, v := range s {
		dst = appendElement(dst, v)
	}
	return dst
}
