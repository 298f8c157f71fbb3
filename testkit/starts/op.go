package starts

import (
	"bytes"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strings"
	"testing/fstest"
)

// Op is a file operation, decoded from a JSON array of its name and arguments:
//
//	set NODE KEY VALUE    set a key in a node's configuration; null removes the key
//	meta FILE KEY VALUE   the same for a meta.properties file
//	write FILE TEXT       create or replace a file
//	mkdir PATH            create an empty directory
//	remove PATH           remove a file or a directory tree
//	copy PATH SOURCE      replace PATH with a tree from the healthy cluster
//	move FROM TO          replace TO with FROM
//	cut FILE SIZE         truncate a file
//	zero FILE POSITION    overwrite the rest of a file with NUL bytes
//	pad FILE COUNT        append NUL bytes
//	flip FILE POSITION    invert one byte
//
// A SOURCE starts with fresh/ for a disk that was only formatted, old/ for an earlier
// state of the disk, or now/ for its latest state.
type Op []any

// Indexes of the elements of an Op.
const (
	opName    = iota
	opPath    // NODE, FILE, PATH or FROM
	opOperand // KEY, TEXT, SOURCE, TO or a number
	opValue   // VALUE
)

// stringAt returns the element at index, or "" if it is not a string.
func (o Op) stringAt(index int) string {
	s, _ := o[index].(string)
	return s
}

// intOperand returns the operand, or 0 if it is not a number.
func (o Op) intOperand() int {
	number, _ := o[opOperand].(float64) // the type of all decoded JSON numbers
	return int(number)
}

// apply performs the operation on files. base holds the files of the healthy cluster.
func (o Op) apply(files, base fstest.MapFS) {
	path := o.stringAt(opPath)
	switch o[opName] {
	case "set":
		config := path + ".properties"
		writeFile(files, config, setProperty(files[config].Data, o.stringAt(opOperand), o[opValue]))
	case "write":
		writeFile(files, path, []byte(o.stringAt(opOperand)))
	case "mkdir":
		files[path] = &fstest.MapFile{Mode: fs.ModeDir | 0o755}
	case "remove":
		removeTree(files, path)
	case "copy":
		removeTree(files, path)
		copyTree(files, path, base, o.stringAt(opOperand))
	case "move":
		target := o.stringAt(opOperand)
		original := maps.Clone(files)
		removeTree(files, target)
		copyTree(files, target, original, path)
		removeTree(files, path)
	default:
		// The other operations edit a file, unless an earlier operation has removed it.
		if file := files[path]; file != nil {
			writeFile(files, path, o.edit(bytes.Clone(file.Data)))
		}
	}
}

// edit performs an operation on the contents of an existing file, and returns the new
// contents. It may modify data. Positions past the end of data have no effect.
func (o Op) edit(data []byte) []byte {
	switch o[opName] {
	case "meta":
		return setProperty(data, o.stringAt(opOperand), o[opValue])
	case "cut":
		size := min(o.intOperand(), len(data))
		return data[:size]
	case "zero":
		position := min(o.intOperand(), len(data))
		clear(data[position:])
		return data
	case "pad":
		return append(data, make([]byte, o.intOperand())...)
	case "flip":
		if position := o.intOperand(); position < len(data) {
			data[position] ^= 0xFF
		}
		return data
	default:
		panic(fmt.Sprintf("unknown operation %v", o))
	}
}

func writeFile(files fstest.MapFS, path string, data []byte) {
	files[path] = &fstest.MapFile{Data: data, Mode: 0o644}
}

// isInTree reports whether path is root or lies below it.
func isInTree(path, root string) bool {
	return path == root || strings.HasPrefix(path, root+"/")
}

func removeTree(files fstest.MapFS, root string) {
	maps.DeleteFunc(files, func(path string, _ *fstest.MapFile) bool { return isInTree(path, root) })
}

// copyTree copies the file or directory srcRoot in src to dstRoot in dst.
func copyTree(dst fstest.MapFS, dstRoot string, src fstest.MapFS, srcRoot string) {
	for path, file := range src {
		if isInTree(path, srcRoot) {
			dst[dstRoot+strings.TrimPrefix(path, srcRoot)] = file
		}
	}
}

// setProperty returns a properties file in which key has value, or is absent if value is nil.
func setProperty(data []byte, key string, value any) []byte {
	lines := strings.Split(strings.TrimSpace(string(data)), "\n")
	lines = slices.DeleteFunc(lines, func(line string) bool { return strings.HasPrefix(line, key+"=") })
	if value != nil {
		lines = append(lines, fmt.Sprintf("%s=%v", key, value))
	}
	return []byte(strings.Join(lines, "\n") + "\n")
}
