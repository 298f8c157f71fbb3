package collection

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/source"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/record"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/rescue/archive"
)

const (
	firstSegment = "00000000000000000000.log"
	topicRecord  = "a topic record"
)

// testDisk is the real file system, except that it serves every segment of a topic from
// memory and counts what is read from those segments.
type testDisk struct {
	fsx.OS
	segment   []byte
	bytesRead atomic.Int64

	mu     sync.Mutex     // guards opened, because replicas are read concurrently
	opened map[string]int // by the name of the segment

	listingErr error  // for __cluster_metadata-0
	isLocked   []bool // the results of the next calls of LockNode
}

type countingFile struct {
	fs.File
	count *atomic.Int64
}

func (f countingFile) ReadAt(into []byte, position int64) (int, error) {
	n, err := f.File.(io.ReaderAt).ReadAt(into, position)
	f.count.Add(int64(n))
	return n, err
}

func (f countingFile) Read(into []byte) (int, error) {
	n, err := f.File.Read(into)
	f.count.Add(int64(n))
	return n, err
}

func (d *testDisk) Open(name string) (io.ReadCloser, error) {
	if !strings.Contains(name, "orders-") || !strings.HasSuffix(name, ".log") {
		return d.OS.Open(name)
	}
	d.mu.Lock()
	d.opened[filepath.Base(name)]++
	d.mu.Unlock()
	file, err := fstest.MapFS{"segment": {Data: d.segment}}.Open("segment")
	return countingFile{File: file, count: &d.bytesRead}, err
}

func (d *testDisk) ReadDir(name string) ([]fs.DirEntry, error) {
	if d.listingErr != nil && strings.HasSuffix(name, "__cluster_metadata-0") {
		return nil, d.listingErr
	}
	return d.OS.ReadDir(name)
}

func (d *testDisk) LockNode(string) (io.Closer, error) {
	if len(d.isLocked) > 0 {
		isLocked := d.isLocked[0]
		d.isLocked = d.isLocked[1:]
		if isLocked {
			return nil, &fsx.HeldError{}
		}
	}
	return io.NopCloser(nil), nil
}

// newBroker creates a log directory. Each replica has an old segment, and an active segment
// with the given number of batches of 1 KiB, which starts at offset 1000.
func newBroker(t *testing.T, replicas, batches int) (*testDisk, string) {
	t.Helper()
	disk := &testDisk{opened: map[string]int{}}
	value := fmt.Appendf(nil, "%-950s", topicRecord)
	for i := range batches {
		header := record.NewBatch(int64(1000+i), 7, 0)
		disk.segment = record.AppendBatch(disk.segment, header, []record.Record{{Value: value}})
	}

	files := map[string]string{
		"meta.properties":                                 "version=1\nnode.id=4\ncluster.id=XcZZOzUqS4yHOjhMQB6JLQ\n",
		"__cluster_metadata-0/" + firstSegment:            "corrupt",
		"__cluster_metadata-0/00000000000000000000.index": "",
		"__cluster_metadata-0/notes.txt":                  "",
		".kafka_cleanshutdown":                            "",
	}
	for i := range replicas {
		files[fmt.Sprintf("orders-%d/%s", i, firstSegment)] = ""
		files[fmt.Sprintf("orders-%d/00000000000000001000.log", i)] = ""
	}

	dir := filepath.ToSlash(t.TempDir())
	for name, content := range files {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return disk, dir
}

// roundTrip writes an archive and reads it again.
func roundTrip(t *testing.T, request Request) (*Collection, *archive.Archive) {
	t.Helper()
	request.Version = collect.Observe(release.Newest())
	var written bytes.Buffer
	if _, err := Write(&written, request); err != nil {
		t.Fatal(err)
	}

	opened, err := archive.Read(&written, "test", source.Options{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = opened.Close() })

	collection, err := Read(opened.FS, &opened.Manifest, "test")
	if err != nil {
		t.Fatal(err)
	}
	return collection, opened
}

func fileNames(opened *archive.Archive) string {
	var names []string
	for _, entry := range opened.Manifest.Files {
		names = append(names, filepath.Base(entry.Name))
	}
	return strings.Join(names, " ")
}

func readFacts(t *testing.T, opened *archive.Archive) string {
	t.Helper()
	facts, err := fs.ReadFile(opened.FS, factsName)
	if err != nil {
		t.Fatal(err)
	}
	return string(facts)
}

func TestValidatesLogsAfterUncleanShutdown(t *testing.T) {
	tests := []struct {
		isRunning bool
		wantEnd   int64
	}{
		{isRunning: false, wantEnd: 1001},
		{isRunning: true, wantEnd: 1003},
	}
	for _, test := range tests {
		disk, dir := newBroker(t, 1, 3)
		disk.segment[len(disk.segment)/2]++ // in the second batch
		disk.isLocked = []bool{test.isRunning, test.isRunning}
		if err := os.Remove(filepath.Join(dir, ".kafka_cleanshutdown")); err != nil {
			t.Fatal(err)
		}

		collection, _ := roundTrip(t, Request{Disk: disk, Directories: []string{dir}})
		got := collection.Inventory().Directories[0].Contents.Value.Replicas[0]
		if got.EndOffset != test.wantEnd {
			t.Errorf("running %t: got %+v, want end offset %d", test.isRunning, got, test.wantEnd)
		}
	}
}

func TestReadsOnlyTheEndOfEachLog(t *testing.T) {
	const (
		replicas = 4000
		batches  = 32 << 10
	)
	disk, dir := newBroker(t, replicas, batches)
	collection, opened := roundTrip(t, Request{Disk: disk, Directories: []string{dir}})

	found := collection.Inventory().Directories[0].Contents.Value.Replicas
	if len(found) != replicas {
		t.Fatalf("got %d replicas, want %d", len(found), replicas)
	}
	for _, replica := range found {
		if replica.EndOffset != 1000+batches || replica.LastBatchEpoch != 7 {
			t.Fatalf("got %+v, want end offset %d in epoch 7", replica, 1000+batches)
		}
	}

	perReplica := int(disk.bytesRead.Load()) / replicas
	t.Logf("read %d of %d bytes of each active segment", perReplica, len(disk.segment))
	if limit := len(disk.segment) / 50; perReplica > limit || disk.opened[firstSegment] > 0 {
		t.Errorf("read %d bytes per replica and opened %v; want at most %d bytes, and only of active segments",
			perReplica, disk.opened, limit)
	}

	want := "meta.properties 00000000000000000000.index " + firstSegment + " " + factsName
	if got := fileNames(opened); got != want || strings.Contains(readFacts(t, opened), topicRecord) {
		t.Errorf("got the files %q, want %q and no topic record", got, want)
	}
}

func TestRunningNode(t *testing.T) {
	disk, dir := newBroker(t, 1, 1)
	request := Request{Disk: disk, Directories: []string{dir}}

	// A node that stops meanwhile may have appended records after they were read.
	disk.isLocked = []bool{true, false}
	collection, opened := roundTrip(t, request)
	if !collection.Node.Running || strings.Contains(fileNames(opened), ".index") {
		t.Errorf("got running=%t and %q, want a running node without indexes",
			collection.Node.Running, fileNames(opened))
	}

	disk.isLocked = []bool{false, true}
	if _, err := Write(io.Discard, request); err == nil || !strings.Contains(err.Error(), "was started") {
		t.Errorf("got the error %v, want one about the node being started", err)
	}
}

func TestUnreadableMetadataLog(t *testing.T) {
	disk, dir := newBroker(t, 1, 1)
	request := Request{Disk: disk, Directories: []string{dir}}

	disk.listingErr = syscall.EIO
	collection, _ := roundTrip(t, request)
	if collection.HasMetadataLog() || collection.LogError == "" || len(collection.Inventory().Directories) != 1 {
		t.Errorf("got %+v after an I/O error, want the error and the inventory", collection)
	}

	disk.listingErr = fs.ErrPermission
	if _, err := Write(io.Discard, request); err == nil {
		t.Error("got an archive without permission to read the metadata log, want an error")
	}
}

// configure returns a request for broker 4 with the given additional settings.
func configure(disk fsx.FS, text string) Request {
	const common = "process.roles=broker\nnode.id=4\ncontroller.listener.names=C\ncontroller.quorum.voters=1@a:9093\n"
	env := map[string]string{"MS": "1234", "PW": "hunter2"}
	options := config.Options{
		File:    "server.properties",
		Release: release.Newest(),
		Disk:    disk,
		Env:     func(name string) (string, bool) { return env[name], true },
	}
	return Request{Disk: disk, Config: collect.ParseConfig([]byte(common+text), options)}
}

func TestConfigurationSecretsAreOmitted(t *testing.T) {
	disk, dir := newBroker(t, 1, 1)
	collection, opened := roundTrip(t, configure(disk, `# the old password was hunter2
ssl.key.password=hunter2
ssl.keystore.password=${env:PW}
ssl.keystore.location=/${env:PW}
log.plugin.token=hunter2
sasl.jaas.config=Module required
  password="hunter2";
sasl.oauthbearer.token.endpoint.url=https://user:hunter2@example.com
config.providers=env
config.providers.env.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider
log.retention.ms=${env:MS}
log.dirs=`+dir))

	if facts := readFacts(t, opened); strings.Contains(facts, "hunter2") {
		t.Errorf("the facts contain a password: %s", facts)
	}
	settings := collection.Node.Settings()
	retention, _ := settings.Text("log.retention.ms")
	if line := settings.Place("log.dirs").Line; retention != "1234" || line != 16 {
		t.Errorf("got log.retention.ms=%s and log.dirs on line %d, want 1234 and line 16", retention, line)
	}
}

func TestInventoryIsCompleteOnlyWithAllConfiguredDirectories(t *testing.T) {
	disk, dir := newBroker(t, 1, 1)
	tests := map[string]struct {
		request  Request
		complete bool
	}{
		"configuration":    {request: configure(disk, "log.dirs="+dir), complete: true},
		"unmounted disk":   {request: configure(disk, "log.dirs="+dir+","+dir+"-missing")},
		"no configuration": {request: Request{Disk: disk, Directories: []string{dir}}},
	}

	for name, test := range tests {
		collection, _ := roundTrip(t, test.request)
		if got := collection.Inventory(); got.IsComplete != test.complete || len(got.Directories) != 1 {
			t.Errorf("%s: got %+v, want 1 directory and IsComplete=%t", name, got, test.complete)
		}
	}
}

func TestHostileFacts(t *testing.T) {
	disk, dir := newBroker(t, 2, 1)
	_, opened := roundTrip(t, configure(disk, "log.dirs="+dir))
	valid := readFacts(t, opened)
	replace := func(old, replacement string) string { return strings.Replace(valid, old, replacement, 1) }

	tests := map[string]string{
		"no node":            `{"nodes":[]}`,
		"null":               `null`,
		"truncated":          valid[:len(valid)/2],
		"too large":          valid + strings.Repeat(" ", maxFactsSize),
		"unknown key":        replace(`"partial"`, `"future"`),
		"unlisted directory": replace(`"path":"`, `"path":"/other`),
		"null replica":       replace(`"replicas":[`, `"replicas":[null,`),
		"unnamed replica":    replace(`"orders-0"`, `""`),
		"duplicate replica":  replace(`"orders-1"`, `"orders-0"`),
		"negative partition": replace(`"partition":0`, `"partition":-1`),
		"path as topic":      replace(`"orders-0","topic":"orders"`, `"../a-0","topic":"../a"`),
		"unordered epochs":   replace(`"partition":0`, `"partition":0,"epochs":[{"epoch":2},{"epoch":1}]`),
	}

	for name, facts := range tests {
		files := fstest.MapFS{factsName: {Data: []byte(facts)}}
		if _, err := Read(files, &archive.Manifest{Details: json.RawMessage("{}")}, "test"); err == nil {
			t.Errorf("%s: the facts were accepted, want an error", name)
		}
	}
}
