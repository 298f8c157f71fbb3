package dump

// This file reads transaction markers, the control records that end a transaction in a
// coordinator's topic such as __consumer_offsets.

import "encoding/binary"

// markerNames holds the names of the transaction markers, by Kafka's ControlRecordType.
var markerNames = [...]string{"ABORT", "COMMIT"}

// isMarker reports whether a control record type is that of a transaction marker.
func isMarker(controlType int16) bool {
	return controlType >= 0 && int(controlType) < len(markerNames)
}

// The value of a transaction marker is an int16 version and an int32 coordinator epoch.
const (
	markerEpochPosition = 2
	markerSize          = 6
)

// coordinatorEpoch returns the epoch in a transaction marker, or -1 if value is too short.
func coordinatorEpoch(value []byte) int64 {
	if len(value) < markerSize {
		return -1
	}
	return int64(int32(binary.BigEndian.Uint32(value[markerEpochPosition:])))
}
