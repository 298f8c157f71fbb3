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
//	copy PATH SOURCE      replace PATH with a tree from the base
//	move FROM TO          replace TO with FROM
//	cut FILE SIZE         truncate a file
//	zero FILE POSITION    overwrite the rest of a file with NUL bytes
//	pad FILE COUNT        append NUL bytes
//	flip FILE POSITION    invert one byte
//
// A SOURCE starts with fresh/ for a disk that was only formatted, old/ for an earlier
// state of the disk, or now/ for its latest state.
type Op []any

// stringArg returns element i, or "" if it is not a string. Element 0 is the name.
func (o Op) stringArg(i int) string {
	s, _ := o[i].(string)
	return s
}

// apply performs the operation on files. base is the source of copies.
func (o Op) apply(files, base fstest.MapFS) {
	path := o.stringArg(1)
	switch o[0] {
	case "set":
		config := path + ".properties"
		writeFile(files, config, setProperty(files[config].Data, o.stringArg(2), o[3]))
	case "write":
		writeFile(files, path, []byte(o.stringArg(2)))
	case "mkdir":
		files[path] = &fstest.MapFile{Mode: fs.ModeDir | 0o755}
	case "remove":
		removeTree(files, path)
	case "copy":
		removeTree(files, path)
		copyTree(files, path, base, o.stringArg(2))
	case "move":
		target := o.stringArg(2)
		original := maps.Clone(files)
		removeTree(files, target)
		copyTree(files, target, original, path)
		removeTree(files, path)
	default:
		// An earlier operation may have removed the file.
		if file := files[path]; file != nil {
			writeFile(files, path, o.edit(bytes.Clone(file.Data)))
		}
	}
}

// edit performs an operation on the contents of an existing file. It may modify data.
func (o Op) edit(data []byte) []byte {
	number, _ := o[2].(float64)
	position := min(int(number), len(data))

	switch o[0] {
	case "meta":
		data = setProperty(data, o.stringArg(2), o[3])
	case "cut":
		data = data[:position]
	case "zero":
		clear(data[position:])
	case "pad":
		data = append(data, make([]byte, int(number))...)
	case "flip":
		if position < len(data) {
			data[position] ^= 0xFF
		}
	default:
		panic(fmt.Sprintf("unknown operation %v", o))
	}
	return data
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
