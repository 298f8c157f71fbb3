package main

// kind has the Go code for a field type. The expressions are format strings, in which
// %[1]s is the field, %[2]s is its JSON name and %[3]s is its default.
type kind struct {
	goType string
	read   string // reads the value from rd
	append string // appends the encoded value to dst
	json   string // appends the value to dst as JSON
	set    string // reports whether the value differs from the default
	zero   string // the zero value
	part   string // the metadata.part of the encoding, or "" if there is none
}

// Expressions that several kinds share.
const (
	appendInt = "appendInt(dst, %[1]s)"
	notEqual  = "%[1]s != %[3]s"
	notEmpty  = "len(%[1]s) > 0"
	notNil    = "%[1]s != nil"
)

// kinds has all primitive types by their names in the schemas. Nullable types end in "?".
var kinds = map[string]kind{
	"bool": {
		goType: "bool",
		read:   "rd.Bool()",
		append: "wire.AppendBool(dst, %[1]s)",
		json:   "appendBool(dst, %[1]s)",
		set:    notEqual,
		zero:   "false",
		part:   "1",
	},
	"int8": {
		goType: "int8",
		read:   "rd.Int8()",
		append: "wire.AppendInt8(dst, %[1]s)",
		json:   appendInt,
		set:    notEqual,
		zero:   "0",
		part:   "1",
	},
	"int16": {
		goType: "int16",
		read:   "rd.Int16()",
		append: "wire.AppendInt16(dst, %[1]s)",
		json:   appendInt,
		set:    notEqual,
		zero:   "0",
		part:   "2",
	},
	"uint16": {
		goType: "uint16",
		read:   "rd.Uint16()",
		append: "wire.AppendUint16(dst, %[1]s)",
		json:   appendInt,
		set:    notEqual,
		zero:   "0",
		part:   "2",
	},
	"int32": {
		goType: "int32",
		read:   "rd.Int32()",
		append: "wire.AppendInt32(dst, %[1]s)",
		json:   appendInt,
		set:    notEqual,
		zero:   "0",
		part:   "4",
	},
	"int64": {
		goType: "int64",
		read:   "rd.Int64()",
		append: "wire.AppendInt64(dst, %[1]s)",
		json:   appendInt,
		set:    notEqual,
		zero:   "0",
		part:   "8",
	},
	"float64": {
		goType: "float64",
		read:   "rd.Float64()",
		append: "wire.AppendFloat64(dst, %[1]s)",
		json:   "appendDouble(dst, %[1]s)",
		set:    notEqual,
		zero:   "0",
		part:   "8",
	},
	"string": {
		goType: "string",
		read:   "rd.CompactString(%[2]q)",
		append: "wire.AppendString(dst, %[1]s)",
		json:   "AppendJSONString(dst, %[1]s)",
		set:    notEqual,
		zero:   `""`,
		part:   "text",
	},
	"string?": {
		goType: "NullString",
		read:   "nullString(rd.CompactNullString(%[2]q))",
		append: "wire.AppendNullString(dst, %[1]s.String, %[1]s.Valid)",
		json:   "appendNullString(dst, %[1]s)",
		set:    "%[1]s.Valid",
		zero:   "NullString{}",
		part:   "nullText",
	},
	"bytes": {
		goType: "[]byte",
		read:   "rd.CompactBytes(%[2]q)",
		append: "wire.AppendBytes(dst, %[1]s)",
		json:   "appendBase64(dst, %[1]s)",
		set:    notEmpty,
		zero:   "nil",
		part:   "text",
	},
	"uuid": {
		goType: "UUID",
		read:   "rd.UUID()",
		append: "wire.AppendUUID(dst, %[1]s)",
		json:   "appendUUID(dst, %[1]s)",
		set:    notEqual,
		zero:   "UUID{}",
		part:   "16",
	},
	"[]int32": {
		goType: "[]int32",
		read:   "rd.Int32s(%[2]q)",
		append: "wire.AppendArray(dst, %[1]s, wire.AppendInt32)",
		json:   "appendArray(dst, %[1]s, appendInt)",
		set:    notEmpty,
		zero:   "nil",
		part:   "ints",
	},
	"[]int32?": {
		goType: "[]int32",
		read:   "rd.NullInt32s(%[2]q)",
		append: "wire.AppendArray(dst, %[1]s, wire.AppendInt32)",
		json:   "appendArray(dst, %[1]s, appendInt)",
		set:    notNil,
		zero:   "nil",
		part:   "nullInts",
	},
	"[]uuid": {
		goType: "[]UUID",
		read:   "wire.UUIDs[UUID](rd, %[2]q)",
		append: "wire.AppendArray(dst, %[1]s, wire.AppendUUID)",
		json:   "appendArray(dst, %[1]s, appendUUID)",
		set:    notEmpty,
		zero:   "nil",
		part:   "ids",
	},
	"[]uuid?": {
		goType: "[]UUID",
		read:   "wire.NullUUIDs[UUID](rd, %[2]q)",
		append: "wire.AppendArray(dst, %[1]s, wire.AppendUUID)",
		json:   "appendArray(dst, %[1]s, appendUUID)",
		set:    notNil,
		zero:   "nil",
		part:   "nullIDs",
	},
	"[]string": {
		goType: "[]string",
		read:   "rd.Strings(%[2]q)",
		append: "wire.AppendArray(dst, %[1]s, wire.AppendString)",
		json:   "appendArray(dst, %[1]s, AppendJSONString)",
		set:    notEmpty,
		zero:   "nil",
		part:   "",
	},
}
