package stage_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/internal/testkit/crash"
)

const snapshotName = "__cluster_metadata-0/00000000000000000000-0000000000.checkpoint"

// formatting is work on dir as a plan of format has it; the metadata directory gets a quorum snapshot too. tag distinguishes the
// contents of two plans.
func formatting(dir, tag string, metadata bool) stage.Work {
	file := func(name string, mode os.FileMode) stage.File {
		made := stage.Bytes(name, mode, []byte(tag+" content of "+name))
		made.Replace = true
		return made
	}
	files := []stage.File{file("bootstrap.checkpoint", 0o666)}
	if metadata {
		files = append(files, file(snapshotName, 0o400))
	}
	return stage.Work{Dir: dir, Temp: ".tmp", Files: append(files, file("meta.properties", 0o666))}
}

// restoring is work on dir as restore and recover have it, with reports beside the directory.
func restoring(dir string) stage.Work {
	return stage.Work{
		Dir: dir, Alone: true, Reports: stage.Reports(dir, "what was done", map[string]string{"did": "<this>"}),
		Files: []stage.File{
			stage.Bytes("__cluster_metadata-0/00000000000000000000.log", 0o666, []byte("batches")),
			stage.Bytes("__cluster_metadata-0/quorum-state", 0o666, nil),
			stage.Bytes("bootstrap.checkpoint", 0o400, []byte("records")),
			stage.Bytes("meta.properties", 0o666, []byte("node.id=1")),
		},
	}
}

// shape is a disk before the work, and the work to do on it.
type shape struct {
	name string
	// files stand on the disk; a name that ends in a slash is a directory.
	files map[string]string
	work  []stage.Work
}

var shapes = []shape{
	{"one that exists", map[string]string{"/d1/": ""}, []stage.Work{formatting("/d1", "a", true)}},
	{"one that is missing, and its parents", nil, []stage.Work{formatting("/var/lib/d1", "a", true)}},
	{
		"one with what earlier runs left",
		map[string]string{
			"/d1/bootstrap.checkpoint": "old bootstrap", "/d1/bootstrap.checkpoint.tmp": "stale", "/d1/meta.properties.tmp": "stale",
			"/d1/" + snapshotName: "old snapshot", "/d1/__cluster_metadata-0/00000000000000000000.log": "log", "/d1/topic-0/": "",
		},
		[]stage.Work{formatting("/d1", "a", true)},
	},
	{
		"two, one of them missing",
		map[string]string{"/d1/bootstrap.checkpoint": "old bootstrap"},
		[]stage.Work{formatting("/p/d2", "a", false), formatting("/d1", "a", true)},
	},
	{
		"two below one missing parent", nil,
		[]stage.Work{formatting("/p/d1", "a", true), formatting("/p/d2", "a", false)},
	},
	{"alone in a missing directory, and its parent", nil, []stage.Work{restoring("/var/data")}},
	{"alone on a mount point", map[string]string{"/data/lost+found/": ""}, []stage.Work{restoring("/data")}},
}

// disk makes the shape, settled.
func (s shape) disk(t *testing.T) *crash.Disk {
	t.Helper()
	disk := crash.New()
	for _, name := range slices.Sorted(maps.Keys(s.files)) {
		dir := path.Dir(name)
		if strings.HasSuffix(name, "/") {
			dir = strings.TrimSuffix(name, "/")
		}
		if _, err := fsx.MkdirAll(disk, dir, 0o777); err != nil {
			t.Fatal(err)
		}
		if !strings.HasSuffix(name, "/") {
			put(t, disk, name, s.files[name])
		}
	}
	disk.Settle()
	return disk
}

func put(t *testing.T, disk fsx.FS, name, text string) {
	t.Helper()
	file, err := disk.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o666)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := io.WriteString(file, text); err != nil {
		t.Fatal(err)
	}
	if err := file.Close(); err != nil {
		t.Fatal(err)
	}
}

// tree lists what is below name: files with their content, directories with a slash.
func tree(t *testing.T, disk fsx.FS, name string) map[string]string {
	t.Helper()
	found := map[string]string{}
	entries, err := disk.ReadDir(name)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		t.Fatal(err)
	}
	for _, entry := range entries {
		child := path.Join(name, entry.Name())
		if entry.IsDir() {
			found[child+"/"] = ""
			maps.Copy(found, tree(t, disk, child))
			continue
		}
		data, err := disk.ReadFile(child)
		if err != nil {
			t.Fatal(err)
		}
		found[child] = string(data)
	}
	return found
}

func contentOf(t *testing.T, file stage.File) string {
	t.Helper()
	in, err := file.Open()
	if err != nil {
		t.Fatal(err)
	}
	data, err := io.ReadAll(in)
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}

// stateOf says what a directory is to a node that starts: "unformatted", "whole", or what is wrong with it.
func stateOf(t *testing.T, disk fsx.FS, work stage.Work) string {
	t.Helper()
	got := tree(t, disk, "/")
	if _, there := got[work.Dir+"/meta.properties"]; !there {
		return "unformatted"
	}
	for _, file := range work.Files {
		if text, there := got[work.Dir+"/"+file.Path]; !there || text != contentOf(t, file) {
			return fmt.Sprintf("torn: %s holds %q, there %v", file.Path, text, there)
		}
	}
	for _, report := range work.Reports {
		if got[report.Path] != contentOf(t, report) {
			return "without its report " + report.Path
		}
	}
	return "whole"
}

// wanted is what the work leaves on the disk of the shape.
func wanted(t *testing.T, s shape) map[string]string {
	t.Helper()
	want := tree(t, s.disk(t), "/")
	maps.DeleteFunc(want, ours)
	add := func(name, text string) {
		want[name] = text
		for dir := path.Dir(name); dir != "/"; dir = path.Dir(dir) {
			want[dir+"/"] = ""
		}
	}
	for _, work := range s.work {
		for _, file := range work.Files {
			add(work.Dir+"/"+file.Path, contentOf(t, file))
		}
		for _, report := range work.Reports {
			add(report.Path, contentOf(t, report))
		}
	}
	return want
}

// ours reports whether a name is one that is there only while a run is at work.
func ours(name, _ string) bool {
	return strings.Contains(name, ".kraftctl-") || strings.HasSuffix(name, ".tmp")
}

func TestMakeLeavesWhatWasPlannedAndNothingElse(t *testing.T) {
	for _, shape := range shapes {
		t.Run(shape.name, func(t *testing.T) {
			disk := shape.disk(t)
			if err := stage.Make(t.Context(), disk, shape.work...); err != nil {
				t.Fatal(err)
			}
			if got, want := tree(t, disk, "/"), wanted(t, shape); !maps.Equal(got, want) {
				t.Errorf("the disk holds\n%v\nwant\n%v", got, want)
			}
			if err := stage.Make(t.Context(), disk, shape.work...); err == nil {
				t.Error("a second run did the work again")
			}
		})
	}
}

// statesPerMoment bounds how many outcomes of a power cut at one moment are looked at; above it they are sampled.
const statesPerMoment = 128

func TestAPowerCutLeavesEachDirectoryUnformattedOrWhole(t *testing.T) {
	for _, shape := range shapes {
		t.Run(shape.name, func(t *testing.T) {
			t.Parallel()
			disk := shape.disk(t)
			moment, cuts := 0, 0
			disk.After = func(done crash.Operation) {
				moment++
				for state := range disk.States(statesPerMoment, uint64(moment)) {
					cuts++
					finish(t, state, shape, moment%5 == 0, fmt.Sprintf("power cut after operation %d, %s %s", moment, done.Name, done.Path))
				}
			}
			if err := stage.Make(t.Context(), disk, shape.work...); err != nil {
				t.Fatal(err)
			}
			want := wanted(t, shape)
			for state := range disk.States(statesPerMoment, 0) {
				got := tree(t, state, "/")
				maps.DeleteFunc(got, func(name, _ string) bool { return strings.HasSuffix(name, ".kraftctl-replaced") })
				if !maps.Equal(got, want) {
					t.Errorf("power cut after success: the disk holds %v", got)
				}
			}
			t.Logf("%d operations, %d outcomes", moment, cuts)
		})
	}
}

// finish checks what a power cut left, and runs the work again as a person does, or ensure; with power cuts of its own when cuts is set.
func finish(t *testing.T, disk *crash.Disk, shape shape, cuts bool, when string) {
	t.Helper()
	var rest []stage.Work
	for _, work := range shape.work {
		switch verdict := stateOf(t, disk, work); verdict {
		case "unformatted":
			rest = append(rest, work)
		case "whole":
		default:
			t.Fatalf("%s: %s is %s", when, work.Dir, verdict)
		}
	}
	if cuts {
		disk.After = func(done crash.Operation) {
			requireNothingTorn(t, disk, shape, fmt.Sprintf("%s, and again after %s %s", when, done.Name, done.Path))
		}
	}
	if err := stage.Make(t.Context(), disk, rest...); err != nil {
		t.Fatalf("%s: running again: %v", when, err)
	}
	disk.After = nil
	got := tree(t, disk, "/")
	maps.DeleteFunc(got, func(name, text string) bool {
		return ours(name, text) && !slices.ContainsFunc(rest, func(work stage.Work) bool { return strings.HasPrefix(name, work.Dir+"/") })
	})
	if want := wanted(t, shape); !maps.Equal(got, want) {
		t.Fatalf("%s: running again leaves\n%v\nwant\n%v", when, got, want)
	}
}

func requireNothingTorn(t *testing.T, disk *crash.Disk, shape shape, when string) {
	t.Helper()
	for state := range disk.States(8, 1) {
		for _, work := range shape.work {
			if verdict := stateOf(t, state, work); verdict != "whole" && verdict != "unformatted" {
				t.Fatalf("%s: %s is %s", when, work.Dir, verdict)
			}
		}
	}
}

var errnos = []syscall.Errno{syscall.ENOSPC, syscall.EIO, syscall.EACCES, syscall.EROFS}

func TestAFaultLeavesWhatWasThere(t *testing.T) {
	for _, shape := range shapes {
		for _, errno := range errnos {
			t.Run(shape.name+", "+errno.Error(), func(t *testing.T) {
				before := tree(t, shape.disk(t), "/")
				for at := 1; ; at++ {
					disk := shape.disk(t)
					fault := &crash.Fault{Errno: errno, At: at}
					disk.Fault = fault
					err := stage.Make(t.Context(), disk, shape.work...)
					disk.Fault = nil
					failed, hit := fault.Failed()
					if !hit {
						return
					}
					when := fmt.Sprintf("%s %s fails", failed.Name, failed.Path)
					if err != nil && (!strings.Contains(err.Error(), failed.Path) || !errors.Is(err, errno)) {
						t.Errorf("%s: the error does not say so: %v", when, err)
					}
					compare(t, disk, shape, before, err, when)
				}
			})
		}
	}
}

// compare checks that every directory is whole, or as it was, and that the error says which.
func compare(t *testing.T, disk fsx.FS, shape shape, before map[string]string, err error, when string) {
	t.Helper()
	var done, undone []string
	if m := regexp.MustCompile(`; completed: ([^;]*); not completed: ([^;]*)`).FindStringSubmatch(fmt.Sprint(err)); m != nil {
		done, undone = strings.Split(m[1], ", "), strings.Split(m[2], ", ")
	}
	after := tree(t, disk, "/")
	for _, work := range shape.work {
		switch verdict := stateOf(t, disk, work); {
		case verdict == "whole":
			if err != nil && !slices.Contains(done, work.Dir) {
				t.Errorf("%s: %s is finished, and the error does not list it: %v", when, work.Dir, err)
			}
		case verdict != "unformatted" || err == nil:
			t.Errorf("%s: %s is %s, error %v", when, work.Dir, verdict, err)
		default:
			if len(done) > 0 && !slices.Contains(undone, work.Dir) {
				t.Errorf("%s: %s is unfinished, and the error does not list it: %v", when, work.Dir, err)
			}
			within := func(all map[string]string) map[string]string {
				found := maps.Clone(all)
				maps.DeleteFunc(found, func(name, text string) bool { return !strings.HasPrefix(name, work.Dir+"/") || ours(name, text) })
				return found
			}
			if was, is := within(before), within(after); !maps.Equal(was, is) {
				t.Errorf("%s: %s holds %v; before it held %v", when, work.Dir, is, was)
			}
		}
	}
}

// A disk goes bad, and then the power fails too, at any moment until the run has given up. Once the disk is well again, the same command finishes.
func TestABadDiskAndAPowerCutTearNothing(t *testing.T) {
	kinds := map[string]crash.Fault{
		"one operation fails": {},
		"all fail from then":  {Stuck: true},
		"all of a kind fail":  {Stuck: true, Alike: true},
	}
	for _, shape := range shapes {
		for kind, what := range kinds {
			t.Run(shape.name+", "+kind, func(t *testing.T) {
				t.Parallel()
				for at := 1; ; at++ {
					disk := shape.disk(t)
					fault := what
					fault.Errno, fault.At = syscall.EIO, at
					disk.Fault = &fault
					disk.After = func(done crash.Operation) {
						if _, hit := fault.Failed(); hit {
							requireNothingTorn(t, disk, shape, fmt.Sprintf("fault %d, power cut after %s %s", at, done.Name, done.Path))
						}
					}
					_ = stage.Make(t.Context(), disk, shape.work...)
					disk.After, disk.Fault = nil, nil
					if _, hit := fault.Failed(); !hit {
						return
					}
					when := fmt.Sprintf("fault %d, power cut at the end", at)
					for state := range disk.States(4, uint64(at)) {
						finish(t, state, shape, false, when)
					}
				}
			})
		}
	}
}

func TestAnInterruptStopsBetweenOperations(t *testing.T) {
	for _, shape := range shapes {
		t.Run(shape.name, func(t *testing.T) {
			before := tree(t, shape.disk(t), "/")
			for at := 1; ; at++ {
				disk := shape.disk(t)
				ctx, cancel := context.WithCancel(t.Context())
				count := 0
				disk.After = func(crash.Operation) {
					if count++; count == at {
						cancel()
					}
				}
				err := stage.Make(ctx, disk, shape.work...)
				cancel()
				if count < at {
					return
				}
				disk.After = nil
				if err != nil && !errors.Is(err, context.Canceled) {
					t.Errorf("interrupted at operation %d: %v", at, err)
				}
				compare(t, disk, shape, before, err, fmt.Sprintf("interrupted at operation %d", at))
			}
		})
	}
}
