package record

import "encoding/binary"

// controlKeyVersion is the only version of control record keys (ControlRecordType).
const controlKeyVersion = 0

// The key of a control record is an int16 version followed by an int16 type.
const (
	controlTypePos = 2 // in bytes
	controlKeySize = 4 // in bytes
)

// ControlKey returns the key of a control record of the given type.
func ControlKey(controlType int16) []byte {
	key := binary.BigEndian.AppendUint16(nil, controlKeyVersion)
	return binary.BigEndian.AppendUint16(key, uint16(controlType))
}

// ControlType returns the type from the key of a control record, or [None] if the key is too
// short.
func (r *Record) ControlType() int16 {
	if len(r.Key) < controlKeySize {
		return None
	}
	return int16(binary.BigEndian.Uint16(r.Key[controlTypePos:]))
}
