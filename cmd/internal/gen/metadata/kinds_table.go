package main

// kind holds the Go code that the generator emits for one field type.
type kind struct {
	goType string
	zero   string // the zero value of goType

	// These expressions are format strings, in which %[1]s is the field, %[2]s is its JSON
	// name and %[3]s is its default. rd and dst are variables of the generated code.
	read   string // reads the value from rd
	append string // appends the encoded value to dst
	json   string // appends the value to dst as JSON
	isSet  string // reports whether the value differs from the default

	// part is a value of the type metadata.part, which describes an encoding so that it can
	// be validated without decoding: a fixed size in bytes, or the name of a constant such
	// as "text". It is empty if that type cannot describe the encoding.
	part string
}

// Expressions that several kinds share.
const (
	appendInt = "appendInt(dst, %[1]s)"
	notEqual  = "%[1]s != %[3]s"
	notEmpty  = "len(%[1]s) > 0"
	notNil    = "%[1]s != nil"
)

// kinds maps the name of each primitive type in the schemas to its code. The names of
// nullable types end in "?".
var kinds = map[string]kind{
	"bool": {
		goType: "bool",
		read:   "rd.Bool()",
		append: "wire.AppendBool(dst, %[1]s)",
		json:   "appendBool(dst, %[1]s)",
		isSet:  notEqual,
		zero:   "false",
		part:   "1",
	},
	"int8": {
		goType: "int8",
		read:   "rd.Int8()",
		append: "wire.AppendInt8(dst, %[1]s)",
		json:   appendInt,
		isSet:  notEqual,
		zero:   "0",
		part:   "1",
	},
	"int16": {
		goType: "int16",
		read:   "rd.Int16()",
		append: "wire.AppendInt16(dst, %[1]s)",
		json:   appendInt,
		isSet:  notEqual,
		zero:   "0",
		part:   "2",
	},
	"uint16": {
		goType: "uint16",
		read:   "rd.Uint16()",
		append: "wire.AppendUint16(dst, %[1]s)",
		json:   appendInt,
		isSet:  notEqual,
		zero:   "0",
		part:   "2",
	},
	"int32": {
		goType: "int32",
		read:   "rd.Int32()",
		append: "wire.AppendInt32(dst, %[1]s)",
		json:   appendInt,
		isSet:  notEqual,
		zero:   "0",
		part:   "4",
	},
	"int64": {
		goType: "int64",
		read:   "rd.Int64()",
		append: "wire.AppendInt64(dst, %[1]s)",
		json:   appendInt,
		isSet:  notEqual,
		zero:   "0",
		part:   "8",
	},
	"float64": {
		goType: "float64",
		read:   "rd.Float64()",
		append: "wire.AppendFloat64(dst, %[1]s)",
		json:   "appendDouble(dst, %[1]s)",
		isSet:  notEqual,
		zero:   "0",
		part:   "8",
	},
	"string": {
		goType: "string",
		read:   "rd.CompactString(%[2]q)",
		append: "wire.AppendString(dst, %[1]s)",
		json:   "AppendJSONString(dst, %[1]s)",
		isSet:  notEqual,
		zero:   `""`,
		part:   "text",
	},
	"string?": {
		goType: "NullString",
		read:   "nullString(rd.CompactNullString(%[2]q))",
		append: "wire.AppendNullString(dst, %[1]s.String, %[1]s.Valid)",
		json:   "appendNullString(dst, %[1]s)",
		isSet:  "%[1]s.Valid",
		zero:   "NullString{}",
		part:   "nullText",
	},
	"bytes": {
		goType: "[]byte",
		read:   "rd.CompactBytes(%[2]q)",
		append: "wire.AppendBytes(dst, %[1]s)",
		json:   "appendBase64(dst, %[1]s)",
		isSet:  notEmpty,
		zero:   "nil",
		part:   "text",
	},
	"uuid": {
		goType: "UUID",
		read:   "rd.UUID()",
		append: "wire.AppendUUID(dst, %[1]s)",
		json:   "appendUUID(dst, %[1]s)",
		isSet:  notEqual,
		zero:   "UUID{}",
		part:   "16",
	},
	"[]int32": {
		goType: "[]int32",
		read:   "rd.Int32s(%[2]q)",
		append: "wire.AppendArray(dst, %[1]s, wire.AppendInt32)",
		json:   "appendArray(dst, %[1]s, appendInt)",
		isSet:  notEmpty,
		zero:   "nil",
		part:   "ints",
	},
	"[]int32?": {
		goType: "[]int32",
		read:   "rd.NullInt32s(%[2]q)",
		append: "wire.AppendArray(dst, %[1]s, wire.AppendInt32)",
		json:   "appendArray(dst, %[1]s, appendInt)",
		isSet:  notNil,
		zero:   "nil",
		part:   "nullInts",
	},
	"[]uuid": {
		goType: "[]UUID",
		read:   "wire.UUIDs[UUID](rd, %[2]q)",
		append: "wire.AppendArray(dst, %[1]s, wire.AppendUUID)",
		json:   "appendArray(dst, %[1]s, appendUUID)",
		isSet:  notEmpty,
		zero:   "nil",
		part:   "ids",
	},
	"[]uuid?": {
		goType: "[]UUID",
		read:   "wire.NullUUIDs[UUID](rd, %[2]q)",
		append: "wire.AppendArray(dst, %[1]s, wire.AppendUUID)",
		json:   "appendArray(dst, %[1]s, appendUUID)",
		isSet:  notNil,
		zero:   "nil",
		part:   "nullIDs",
	},
	"[]string": {
		goType: "[]string",
		read:   "rd.Strings(%[2]q)",
		append: "wire.AppendArray(dst, %[1]s, wire.AppendString)",
		json:   "appendArray(dst, %[1]s, AppendJSONString)",
		isSet:  notEmpty,
		zero:   "nil",
		part:   "",
	},
}
