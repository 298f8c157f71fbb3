package backup

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/collect/ondisk"
	"github.com/kraftctl/kraftctl/internal/archive"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/inputfs"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/record"
	"github.com/kraftctl/kraftctl/kraft/release"
)

const (
	firstSegment = "00000000000000000000.log"
	topicRecord  = "a topic record" // the text in every record of a topic

	// The active segment of every replica starts at activeOffset, and its batches are in
	// leaderEpoch.
	activeOffset = 1000
	leaderEpoch  = 7
)

// nodeState tells whether Kafka is running, and therefore holds the lock of its directory.
type nodeState int

const (
	stopped nodeState = iota
	running
)

// testDisk is the real file system, except that it serves every segment of a topic from
// memory and counts what is read from those segments.
type testDisk struct {
	fsx.OS
	segment   []byte // the content of every topic segment
	bytesRead atomic.Int64

	mu     sync.Mutex     // guards opened, because replicas are read concurrently
	opened map[string]int // how often each segment name was opened

	listingErr error // if set, listing __cluster_metadata-0 fails with this error

	// nodeStates holds the state of the node at each of the next calls of LockNode. A backup
	// makes one call before it reads a directory and one after. The default is stopped.
	nodeStates []nodeState
}

// countingFile adds the number of bytes that are read from a file to count.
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

// Open returns d.segment for every segment of the topic "orders".
func (d *testDisk) Open(name string) (io.ReadCloser, error) {
	isTopicSegment := strings.Contains(name, "orders-") && strings.HasSuffix(name, ".log")
	if !isTopicSegment {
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

// CheckNodeLock consumes the next of d.nodeStates, and fails if the node is running.
func (d *testDisk) CheckNodeLock(string) error {
	state := stopped
	if len(d.nodeStates) > 0 {
		state = d.nodeStates[0]
		d.nodeStates = d.nodeStates[1:]
	}
	if state == running {
		return &fsx.HeldError{}
	}
	return nil
}

// brokerSize is the amount of topic data on a test broker.
type brokerSize struct {
	replicas int // of the topic "orders"
	batches  int // in the active segment of each replica; each has one record of about 1 KiB
}

var minimalBroker = brokerSize{replicas: 1, batches: 1}

// newBroker creates the log directory of broker 4 after a clean shutdown, and returns its
// disk and path. Each replica has an old segment, and an active one at activeOffset.
func newBroker(t testing.TB, size brokerSize) (*testDisk, string) {
	t.Helper()
	disk := &testDisk{opened: map[string]int{}}
	value := fmt.Appendf(nil, "%-950s", topicRecord) // padded so that a batch has about 1 KiB
	for i := range size.batches {
		header := record.NewBatch(int64(activeOffset+i), leaderEpoch, 0)
		disk.segment = record.AppendBatch(disk.segment, header, []record.Record{{Value: value}})
	}

	files := map[string]string{
		"meta.properties":                                 "version=1\nnode.id=4\ncluster.id=XcZZOzUqS4yHOjhMQB6JLQ\n",
		"__cluster_metadata-0/" + firstSegment:            "corrupt",
		"__cluster_metadata-0/00000000000000000000.index": "",
		"__cluster_metadata-0/notes.txt":                  "",
		".kafka_cleanshutdown":                            "",
	}
	for i := range size.replicas {
		files[fmt.Sprintf("orders-%d/%s", i, firstSegment)] = ""
		files[fmt.Sprintf("orders-%d/%020d.log", i, activeOffset)] = ""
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

// write writes a backup of the requested node to w.
func write(w io.Writer, request Request) error {
	request.Version = facts.Observe(release.Newest())
	src, err := ReadNode(request)
	if err != nil {
		return err
	}
	_, err = Stream(w, src, Options{}, "test", request.Time)
	return err
}

// roundTrip writes an archive and reads it again.
func roundTrip(t testing.TB, request Request) (*ondisk.Backup, *archive.Archive) {
	t.Helper()
	var written bytes.Buffer
	if err := write(&written, request); err != nil {
		t.Fatal(err)
	}

	opened, err := archive.Read(&written, "test", inputfs.Options{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = opened.Close() })

	backup, err := ondisk.ReadBackup(opened.FS, &opened.Manifest, "test")
	if err != nil {
		t.Fatal(err)
	}
	return backup, opened
}

// fileNames returns the base names of the files in an archive, separated by spaces.
func fileNames(opened *archive.Archive) string {
	var names []string
	for _, entry := range opened.Manifest.Files {
		names = append(names, filepath.Base(entry.Name))
	}
	return strings.Join(names, " ")
}

// replicasOf returns the replicas in the only log directory of a backup.
func replicasOf(t *testing.T, backup *ondisk.Backup) []facts.Replica {
	t.Helper()
	dirs := InventoryOf(backup).Directories
	if len(dirs) != 1 {
		t.Fatalf("the inventory has %d directories, want 1", len(dirs))
	}
	return slices.Collect(dirs[0].Contents.Value.Replicas.All())
}

// readEntry returns the text of a file in the archive.
func readEntry(t testing.TB, opened *archive.Archive, name string) string {
	t.Helper()
	data, err := fs.ReadFile(opened.FS, name)
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}

// readFacts returns the text of both entries that describe the node.
func readFacts(t *testing.T, opened *archive.Archive) string {
	t.Helper()
	return readEntry(t, opened, archive.FactsName) + readEntry(t, opened, facts.ReplicasName)
}

func TestValidatesLogsAfterUncleanShutdown(t *testing.T) {
	tests := []struct {
		name    string
		state   nodeState
		wantEnd int64
	}{
		{name: "stopped node ends at the corrupt batch", state: stopped, wantEnd: activeOffset + 1},
		{name: "running node is not validated", state: running, wantEnd: activeOffset + 3},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			disk, dir := newBroker(t, brokerSize{replicas: 1, batches: 3})
			disk.segment[len(disk.segment)/2]++ // Corrupt the second batch.
			disk.nodeStates = []nodeState{test.state, test.state}
			if err := os.Remove(filepath.Join(dir, ".kafka_cleanshutdown")); err != nil {
				t.Fatal(err)
			}

			backup, _ := roundTrip(t, Request{Disk: disk, Directories: []string{dir}})
			got := replicasOf(t, backup)[0]
			if got.EndOffset != test.wantEnd {
				t.Errorf("end offset = %d, want %d", got.EndOffset, test.wantEnd)
			}
		})
	}
}

func TestReadsOnlyTheEndOfEachLog(t *testing.T) {
	const (
		replicas = 4000
		batches  = 32 << 10
	)
	disk, dir := newBroker(t, brokerSize{replicas: replicas, batches: batches})
	backup, opened := roundTrip(t, Request{Disk: disk, Directories: []string{dir}})

	found := replicasOf(t, backup)
	if len(found) != replicas {
		t.Fatalf("got %d replicas, want %d", len(found), replicas)
	}
	for _, replica := range found {
		if replica.EndOffset != activeOffset+batches {
			t.Fatalf("%s: end offset = %d, want %d", replica.Name, replica.EndOffset, activeOffset+batches)
		}
		if replica.LastBatchEpoch != leaderEpoch {
			t.Fatalf("%s: last epoch = %d, want %d", replica.Name, replica.LastBatchEpoch, leaderEpoch)
		}
	}

	perReplica := int(disk.bytesRead.Load()) / replicas
	t.Logf("read %d of %d bytes of each active segment", perReplica, len(disk.segment))
	limit := len(disk.segment) / 50 // 2 % of the segment
	if perReplica > limit {
		t.Errorf("read %d bytes per replica, want at most %d", perReplica, limit)
	}
	if count := disk.opened[firstSegment]; count > 0 {
		t.Errorf("opened %d old segments, want none", count)
	}

	want := "meta.properties 00000000000000000000.index " + firstSegment + " kraftctl-facts.json kraftctl-replicas.bin"
	if got := fileNames(opened); got != want {
		t.Errorf("files = %q, want %q", got, want)
	}
	if strings.Contains(readFacts(t, opened), topicRecord) {
		t.Errorf("the facts contain %q, want no topic records", topicRecord)
	}
}

// A node that stops during Write may have appended records after its logs were read, so it
// must be treated as running.
func TestWriteWhileNodeStops(t *testing.T) {
	disk, dir := newBroker(t, minimalBroker)
	disk.nodeStates = []nodeState{running, stopped}

	backup, opened := roundTrip(t, Request{Disk: disk, Directories: []string{dir}})
	if !backup.Node.Running {
		t.Error("Running = false for a node that stopped during Write, want true")
	}
	if names := fileNames(opened); strings.Contains(names, ".index") {
		t.Errorf("files = %q, want no indexes", names)
	}
}

func TestWriteFailsIfNodeStarts(t *testing.T) {
	disk, dir := newBroker(t, minimalBroker)
	disk.nodeStates = []nodeState{stopped, running}

	const want = "was started"
	err := write(io.Discard, Request{Disk: disk, Directories: []string{dir}})
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("Write() = %v, want an error that contains %q", err, want)
	}
}

func TestWriteOmitsMetadataLogOnFailedDisk(t *testing.T) {
	disk, dir := newBroker(t, minimalBroker)
	disk.listingErr = syscall.EIO

	backup, _ := roundTrip(t, Request{Disk: disk, Directories: []string{dir}})
	if backup.HasMetadataLog() {
		t.Error("HasMetadataLog() = true after an I/O error, want false")
	}
	if backup.LogError == "" {
		t.Error("LogError is empty, want the I/O error")
	}
	if got := len(InventoryOf(backup).Directories); got != 1 {
		t.Errorf("the inventory has %d directories, want 1", got)
	}
}

func TestWriteFailsWithoutPermissionForMetadataLog(t *testing.T) {
	disk, dir := newBroker(t, minimalBroker)
	disk.listingErr = fs.ErrPermission

	if err := write(io.Discard, Request{Disk: disk, Directories: []string{dir}}); err == nil {
		t.Error("Write() succeeded without permission to read the metadata log, want an error")
	}
}

// configuredRequest returns a request for broker 4 with the given additional settings.
// They may refer to the environment variables MS (1234) and PW (hunter2).
func configuredRequest(disk fsx.FS, settings string) Request {
	const common = "process.roles=broker\nnode.id=4\ncontroller.listener.names=C\ncontroller.quorum.voters=1@a:9093\n"
	env := map[string]string{"MS": "1234", "PW": "hunter2"}
	options := config.Options{
		File:    "server.properties",
		Release: release.Newest(),
		Disk:    disk,
		Env:     func(name string) (string, bool) { return env[name], true },
	}
	return Request{Disk: disk, Config: facts.ParseConfig([]byte(common+settings), options)}
}

func TestConfigurationSecretsAreOmitted(t *testing.T) {
	disk, dir := newBroker(t, minimalBroker)
	properties := `# the old password was hunter2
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
log.dirs=` + dir
	backup, opened := roundTrip(t, configuredRequest(disk, properties))

	if facts := readFacts(t, opened); strings.Contains(facts, "hunter2") {
		t.Errorf("the facts contain a password: %s", facts)
	}
	settings := backup.Node.Settings()
	if retention, _ := settings.Text("log.retention.ms"); retention != "1234" {
		t.Errorf("log.retention.ms = %q, want 1234 from the environment", retention)
	}

	// Omitting secrets must not shift the line numbers.
	const wantLine = 16 // 4 lines from configuredRequest, and 12 from properties
	if line := settings.Pos("log.dirs").Line; line != wantLine {
		t.Errorf("log.dirs is on line %d, want %d", line, wantLine)
	}
}

func TestInventoryReportsUnusableDirectories(t *testing.T) {
	disk, dir := newBroker(t, minimalBroker)
	tests := map[string]struct {
		request      Request
		wantUnusable int
	}{
		"configuration":    {request: configuredRequest(disk, "log.dirs="+dir)},
		"unmounted disk":   {request: configuredRequest(disk, "log.dirs="+dir+","+dir+"-missing"), wantUnusable: 1},
		"no configuration": {request: Request{Disk: disk, Directories: []string{dir}}},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			backup, _ := roundTrip(t, test.request)
			got := InventoryOf(backup)
			if len(got.Unusable) != test.wantUnusable {
				t.Errorf("Unusable = %v, want %d errors", got.Unusable, test.wantUnusable)
			}
			if len(got.Directories) != 1 {
				t.Errorf("number of directories = %d, want 1", len(got.Directories))
			}
		})
	}
}

// A retention setting that cannot be resolved on the node must not turn into Kafka's default.
func TestUnresolvedRetentionStaysUnresolved(t *testing.T) {
	disk, dir := newBroker(t, minimalBroker)
	properties := `config.providers=vault
config.providers.vault.class=com.example.VaultProvider
log.retention.ms=${vault:hunter2:ms}
log.retention.bytes=${vault:hunter2:bytes}
log.cleanup.policy=${vault:hunter2:policy}
log.retention.hours=5
log.dirs=` + dir
	backup, opened := roundTrip(t, configuredRequest(disk, properties))

	settings := backup.Node.Settings()
	for _, key := range []string{"log.retention.ms", "log.retention.bytes", "log.cleanup.policy"} {
		if !settings.Unresolved(key) {
			t.Errorf("Unresolved(%q) = false, want true", key)
		}
	}
	if hours, _ := settings.Int("log.retention.hours"); hours != 5 || settings.NodeID != 4 || !settings.IsBroker() {
		t.Errorf("log.retention.hours = %d, node.id = %d, roles = %v; want 5, 4 and broker", hours, settings.NodeID,
			settings.Roles)
	}
	if facts := readFacts(t, opened); strings.Contains(facts, "hunter2") {
		t.Errorf("the facts contain the original reference: %s", facts)
	}
}

func TestSecretsInsideStorageSettingsAreHidden(t *testing.T) {
	disk, dir := newBroker(t, minimalBroker)
	for _, setting := range []string{
		"ssl.key.password=${KEY_PASSWORD:-hunter2}",
		"log.message.timestamp.type=${vault:https://user:hunter2@vault/kafka:type}",
		"log.message.timestamp.type=CreateTime \\\nssl.key.password=hunter2",
	} {
		_, opened := roundTrip(t, configuredRequest(disk, setting+"\nlog.dirs="+dir))
		if facts := readFacts(t, opened); strings.Contains(facts, "hunter2") {
			t.Errorf("with %q, the facts contain the password: %s", setting, facts)
		}
	}
}

// decodeFacts decodes an archive that has the given entries.
func decodeFacts(collected, replicas string) (*ondisk.Backup, error) {
	return decodeEntries(archive.Manifest{Kind: archive.Backup}, fstest.MapFS{
		archive.FactsName:  {Data: []byte(collected)},
		facts.ReplicasName: {Data: []byte(replicas)},
	})
}

func decodeEntries(manifest archive.Manifest, files fstest.MapFS) (*ondisk.Backup, error) {
	manifest.Details = json.RawMessage("{}")
	return ondisk.ReadBackup(files, &manifest, "test")
}

// validFacts returns both entries of a broker with two replicas.
func validFacts(t testing.TB) (collected, replicas string) {
	t.Helper()
	disk, dir := newBroker(t, brokerSize{replicas: 2, batches: 1})
	_, opened := roundTrip(t, configuredRequest(disk, "log.dirs="+dir))
	return readEntry(t, opened, archive.FactsName), readEntry(t, opened, facts.ReplicasName)
}

func TestReadRejectsHostileFacts(t *testing.T) {
	facts, replicas := validFacts(t)
	if _, err := decodeFacts(facts, replicas); err != nil {
		t.Fatal(err)
	}

	factsByDefect := map[string]string{
		"no node":            `{"nodes":[]}`,
		"null":               `null`,
		"truncated":          facts[:len(facts)/2],
		"too large":          facts + strings.Repeat(" ", 64<<20),
		"unknown key":        strings.Replace(facts, `"partial"`, `"future"`, 1),
		"unlisted directory": strings.Replace(facts, `"path":"`, `"path":"/other`, 1),
	}
	for name, hostile := range factsByDefect {
		if _, err := decodeFacts(hostile, replicas); err == nil {
			t.Errorf("facts with the defect %q were accepted, want an error", name)
		}
	}
}

// decodeEarlierFacts is like decodeFacts for an [archive.Collection], whose facts include the replicas.
func decodeEarlierFacts(facts string) (*ondisk.Backup, error) {
	return decodeEntries(archive.Manifest{Kind: archive.Collection}, fstest.MapFS{
		archive.FactsName: {Data: []byte(facts)},
	})
}

// validEarlierFacts returns the entries of [validFacts] as the single entry of an [archive.Collection].
func validEarlierFacts(t testing.TB) string {
	t.Helper()
	backup, err := decodeFacts(validFacts(t))
	if err != nil {
		t.Fatal(err)
	}
	facts, err := json.Marshal(&facts.Cluster{Nodes: []*facts.Node{backup.Node}})
	if err != nil {
		t.Fatal(err)
	}
	return string(facts)
}

func TestReadRejectsHostileJSONReplicas(t *testing.T) {
	facts := validEarlierFacts(t)
	if _, err := decodeEarlierFacts(facts); err != nil {
		t.Fatal(err)
	}

	replace := func(old, replacement string) string { return strings.Replace(facts, old, replacement, 1) }
	beforeContents, _, _ := strings.Cut(facts, `"contents":`)
	replicasByDefect := map[string]string{
		"null contents":      beforeContents + `"contents":null}]}]}`,
		"null replica":       replace(`"replicas":[`, `"replicas":[null,`),
		"unnamed replica":    replace(`"orders-0"`, `""`),
		"duplicate replica":  replace(`"orders-1"`, `"orders-0"`),
		"negative partition": replace(`"partition":0`, `"partition":-1`),
		"path as topic":      replace(`"orders-0","topic":"orders"`, `"../a-0","topic":"../a"`),
		"unordered epochs":   replace(`"partition":0`, `"partition":0,"epochs":[{"epoch":2},{"epoch":1}]`),
		"no tiering facts": replace(`"orders-0","topic":"orders"`,
			`"__remote_log_metadata-0","topic":"__remote_log_metadata"`),
	}
	for name, hostile := range replicasByDefect {
		if _, err := decodeEarlierFacts(hostile); err == nil {
			t.Errorf("replicas with the defect %q were accepted, want an error", name)
		}
	}
}

// FuzzReadBackup checks that facts which are accepted can be used and written again.
func FuzzReadBackup(f *testing.F) {
	facts, replicas := validFacts(f)
	f.Add(facts, replicas)
	f.Add(validEarlierFacts(f), "")
	f.Fuzz(func(t *testing.T, facts, replicas string) {
		backup, err := decodeFacts(facts, replicas)
		if err != nil {
			backup, err = decodeEarlierFacts(facts)
		}
		if err != nil {
			return
		}

		details := newDetails(nil)
		details.addFacts(backup)
		details.Lines()
		if _, err := backup.Files(); err != nil {
			t.Errorf("cannot encode accepted facts: %v", err)
		}
	})
}
