// Package starts has situations in which Kafka nodes are started, for tests: a healthy cluster, what people, machines and power failures did to its
// files, and what released servers then did. ORIGIN.md in testdata/starts explains the fields.
package starts

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/internal/testkit/corpus"
)

// Situation is a healthy cluster and the changes made to it, with what Kafka did when the nodes were started.
type Situation struct {
	ID, Release, Base string
	Nodes             []string
	// Changes are what happened, in words, and Ops what this did to the files.
	Changes []string
	Ops     []Op
	// Outcome and Message are what Kafka did. Free is set where a warning is as good as silence.
	Outcome, Message, Free string
}

// Bases are healthy clusters by their names, TOPOLOGY-RELEASE, each with its files.
type Bases map[string]fstest.MapFS

// Load reads the healthy clusters and the situations in testdata/starts, which is the directory dir.
func Load(tb testing.TB, dir string) (Bases, []*Situation) {
	tb.Helper()
	bases := Bases{}
	for name, file := range corpus.Load(tb, dir, "bases") {
		base, rest, _ := strings.Cut(name, "/")
		if bases[base] == nil {
			bases[base] = fstest.MapFS{}
		}
		bases[base][rest] = file
	}
	return bases, readSituations(tb, filepath.Join(dir, "cases.jsonl.gz"))
}

// LoadHandMade reads the situations that were chosen by hand. They use the bases of [Load].
func LoadHandMade(tb testing.TB, dir string) []*Situation {
	tb.Helper()
	return readSituations(tb, filepath.Join(dir, "handmade.jsonl.gz"))
}

func readSituations(tb testing.TB, file string) []*Situation {
	tb.Helper()
	data, err := os.ReadFile(file)
	if err != nil {
		tb.Fatal(err)
	}
	unpacked, err := gzip.NewReader(bytes.NewReader(data))
	if err != nil {
		tb.Fatal(err)
	}
	var all []*Situation
	for lines := json.NewDecoder(bufio.NewReader(unpacked)); ; {
		s := &Situation{}
		switch err := lines.Decode(s); {
		case errors.Is(err, io.EOF):
			return all
		case err != nil:
			tb.Fatal(err)
		}
		all = append(all, s)
	}
}

// Files returns the files of the situation before the nodes start: NODE.properties, and NODE/DIRECTORY/… for their disks.
func (s *Situation) Files(bases Bases) fstest.MapFS {
	base, files := bases[s.Base], fstest.MapFS{}
	for name, file := range base {
		if rest, ok := strings.CutPrefix(name, "now/"); ok {
			files[rest] = file
		} else if strings.HasSuffix(name, ".properties") && !strings.Contains(name, "/") {
			files[name] = file
		}
	}
	for _, op := range s.Ops {
		op.apply(files, base)
	}
	return files
}

// Op is a change to a file, as a name, a path and what it needs:
//
//	set NODE KEY VALUE, meta FILE KEY VALUE       a line of a configuration or of a meta.properties; null takes it out
//	write FILE TEXT, mkdir PATH, remove PATH
//	copy PATH SOURCE, move FROM TO                the source is in the base: fresh/… is only formatted, old/… an older state, now/… the last one
//	cut FILE SIZE, zero FILE FROM                 the rest is gone, or NUL bytes
//	pad FILE COUNT, flip FILE AT                  NUL bytes more, or one wrong byte
type Op []any

func (o Op) text(i int) string {
	s, _ := o[i].(string)
	return s
}

func (o Op) apply(files, base fstest.MapFS) {
	name := o.text(1)
	switch o[0] {
	case "set":
		name += ".properties"
		write(files, name, property(files[name].Data, o.text(2), o[3]))
	case "write":
		write(files, name, []byte(o.text(2)))
	case "mkdir":
		files[name] = &fstest.MapFile{Mode: fs.ModeDir | 0o755}
	case "remove":
		remove(files, name)
	case "copy":
		remove(files, name)
		put(files, name, o.text(2), base)
	case "move":
		moved := maps.Clone(files)
		remove(files, o.text(2))
		put(files, o.text(2), name, moved)
		remove(files, name)
	default:
		if f := files[name]; f != nil { // an operation before may have taken it away
			write(files, name, o.damage(bytes.Clone(f.Data)))
		}
	}
}

// damage changes the content of a file.
func (o Op) damage(data []byte) []byte {
	number, _ := o[2].(float64)
	at := min(int(number), len(data))
	switch o[0] {
	case "meta":
		return property(data, o.text(2), o[3])
	case "cut":
		return data[:at]
	case "zero":
		clear(data[at:])
	case "pad":
		return append(data, make([]byte, int(number))...)
	case "flip":
		if at < len(data) {
			data[at] ^= 0xFF
		}
	default:
		panic(fmt.Sprintf("there is no operation %v", o))
	}
	return data
}

func write(files fstest.MapFS, name string, data []byte) {
	files[name] = &fstest.MapFile{Data: data, Mode: 0o644}
}

func remove(files fstest.MapFS, name string) {
	maps.DeleteFunc(files, func(other string, _ *fstest.MapFile) bool { return other == name || strings.HasPrefix(other, name+"/") })
}

// put copies what is at a path of source.
func put(files fstest.MapFS, to, from string, source fstest.MapFS) {
	for name, file := range source {
		if rest, ok := strings.CutPrefix(name, from); ok && (rest == "" || rest[0] == '/') {
			files[to+rest] = file
		}
	}
}

// property sets a line of a properties file; nil takes it out.
func property(data []byte, key string, value any) []byte {
	lines := slices.DeleteFunc(strings.Split(strings.TrimSpace(string(data)), "\n"), func(line string) bool { return strings.HasPrefix(line, key+"=") })
	if value != nil {
		lines = append(lines, fmt.Sprintf("%s=%v", key, value))
	}
	return []byte(strings.Join(lines, "\n") + "\n")
}
