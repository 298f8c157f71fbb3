package dump

import (
	"strconv"

	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// The functions in this file append a label, such as ` size: ` or `,"size":`, followed by
// a value. They replace fmt in the code that runs for each record.

func appendIntField(dst []byte, label string, value int64) []byte {
	return strconv.AppendInt(append(dst, label...), value, 10)
}

func appendBoolField(dst []byte, label string, value bool) []byte {
	return strconv.AppendBool(append(dst, label...), value)
}

// appendRawField appends value without quoting or escaping it.
func appendRawField(dst []byte, label, value string) []byte {
	return append(append(dst, label...), value...)
}

// appendJSONStringField appends value as a JSON string.
func appendJSONStringField(dst []byte, label, value string) []byte {
	return metadata.AppendJSONString(append(dst, label...), value)
}
