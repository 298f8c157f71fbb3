package main

// kind is how a primitive type is written in Go. In the expressions %[1]s is the field, %[2]s its JSON name.
type kind struct {
	goType string
	read   string
	append string
	json   string
	set    string // true when the field has another value than its default, %[3]s
	zero   string
	part   string // of a shape, see metadata.part; "" for what no shape has
}

const (
	appendInt = "appendInt(dst, %[1]s)"
	notEqual  = "%[1]s != %[3]s"
	notEmpty  = "len(%[1]s) > 0"
	notNil    = "%[1]s != nil"
)

// kinds has every primitive type; those that may be null end in "?".
var kinds = map[string]kind{
	"bool":     {"bool", "rd.Bool()", "wire.AppendBool(dst, %[1]s)", "appendBool(dst, %[1]s)", notEqual, "false", "1"},
	"int8":     {"int8", "rd.Int8()", "wire.AppendInt8(dst, %[1]s)", appendInt, notEqual, "0", "1"},
	"int16":    {"int16", "rd.Int16()", "wire.AppendInt16(dst, %[1]s)", appendInt, notEqual, "0", "2"},
	"uint16":   {"uint16", "rd.Uint16()", "wire.AppendUint16(dst, %[1]s)", appendInt, notEqual, "0", "2"},
	"int32":    {"int32", "rd.Int32()", "wire.AppendInt32(dst, %[1]s)", appendInt, notEqual, "0", "4"},
	"int64":    {"int64", "rd.Int64()", "wire.AppendInt64(dst, %[1]s)", appendInt, notEqual, "0", "8"},
	"float64":  {"float64", "rd.Float64()", "wire.AppendFloat64(dst, %[1]s)", "appendDouble(dst, %[1]s)", notEqual, "0", "8"},
	"string":   {"string", "rd.CompactString(%[2]q)", "wire.AppendString(dst, %[1]s)", "AppendJSONString(dst, %[1]s)", notEqual, `""`, "text"},
	"string?":  {"NullString", "nullString(rd.CompactNullString(%[2]q))", "wire.AppendNullString(dst, %[1]s.String, %[1]s.Valid)", "appendNullString(dst, %[1]s)", "%[1]s.Valid", "NullString{}", "nullText"},
	"bytes":    {"[]byte", "rd.CompactBytes(%[2]q)", "wire.AppendBytes(dst, %[1]s)", "appendBase64(dst, %[1]s)", notEmpty, "nil", "text"},
	"uuid":     {"UUID", "rd.UUID()", "wire.AppendUUID(dst, %[1]s)", "appendUUID(dst, %[1]s)", notEqual, "UUID{}", "16"},
	"[]int32":  {"[]int32", "rd.Int32s(%[2]q)", "wire.AppendArray(dst, %[1]s, wire.AppendInt32)", "appendArray(dst, %[1]s, appendInt)", notEmpty, "nil", "ints"},
	"[]int32?": {"[]int32", "rd.NullInt32s(%[2]q)", "wire.AppendArray(dst, %[1]s, wire.AppendInt32)", "appendArray(dst, %[1]s, appendInt)", notNil, "nil", "nullInts"},
	"[]uuid":   {"[]UUID", "wire.UUIDs[UUID](rd, %[2]q)", "wire.AppendArray(dst, %[1]s, wire.AppendUUID)", "appendArray(dst, %[1]s, appendUUID)", notEmpty, "nil", "ids"},
	"[]uuid?":  {"[]UUID", "wire.NullUUIDs[UUID](rd, %[2]q)", "wire.AppendArray(dst, %[1]s, wire.AppendUUID)", "appendArray(dst, %[1]s, appendUUID)", notNil, "nil", "nullIDs"},
	"[]string": {"[]string", "rd.Strings(%[2]q)", "wire.AppendArray(dst, %[1]s, wire.AppendString)", "appendArray(dst, %[1]s, AppendJSONString)", notEmpty, "nil", ""},
}
