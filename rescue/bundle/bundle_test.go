package bundle

import (
	"archive/tar"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/klauspost/compress/zstd"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/source"
	"github.com/kraftctl/kraftctl/internal/testkit/corpus"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/record"
	"github.com/kraftctl/kraftctl/rescue/archive"
)

// Paths in the file system of newNodeFS, and in a bundle of it.
const (
	partitionDir   = "n/__cluster_metadata-0/"
	sourceSegment  = partitionDir + segment
	bundledSegment = "node-7/__cluster_metadata-0/" + segment
)

// created is the creation time of the test bundles.
var created = time.Date(2026, 11, 21, 12, 0, 0, 0, time.UTC)

// findLogs returns the metadata logs below the given directories.
func findLogs(t *testing.T, fsys fstest.MapFS, dirs ...string) []*metalog.Log {
	t.Helper()
	var logs []*metalog.Log
	for _, dir := range dirs {
		found, err := metalog.Find(fsys, dir, dir)
		if err != nil {
			t.Fatal(err)
		}
		for _, location := range found {
			logs = append(logs, location.Log)
		}
	}
	return logs
}

func testOptions(logs []*metalog.Log, configs ...Config) Options {
	return Options{Logs: logs, Configs: configs, Tool: "kraftctl test", Created: created}
}

// newBundle returns a bundle that is closed when the test ends.
func newBundle(t *testing.T, opts Options) *Bundle {
	t.Helper()
	b, err := New(opts)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = b.Close() })
	return b
}

// writeAndUnpack writes b, checks that the archive is valid, and returns its files by name.
func writeAndUnpack(t *testing.T, b *Bundle) map[string][]byte {
	t.Helper()
	var out bytes.Buffer
	if _, err := b.Write(&out); err != nil {
		t.Fatal(err)
	}

	a, err := archive.Read(bytes.NewReader(out.Bytes()), "x", source.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if err := a.Close(); err != nil {
		t.Fatal(err)
	}
	return unpack(t, out.Bytes())
}

// unpack extracts a .tar.zst archive without the code under test.
func unpack(t *testing.T, data []byte) map[string][]byte {
	t.Helper()
	z, err := zstd.NewReader(bytes.NewReader(data))
	if err != nil {
		t.Fatal(err)
	}
	defer z.Close()

	files := map[string][]byte{}
	r := tar.NewReader(z)
	for {
		h, err := r.Next()
		if errors.Is(err, io.EOF) {
			return files
		}
		if err != nil {
			t.Fatal(err)
		}
		files[h.Name], err = io.ReadAll(r)
		if err != nil {
			t.Fatal(err)
		}
	}
}

// newNodeFS returns the log directory "n" of node 7, with one compressed batch of values.
func newNodeFS(values ...[]byte) fstest.MapFS {
	// The repetitive last record ensures that the batch is really compressed.
	values = append(values, topicRecord(strings.Repeat("a", 2000)))
	var records []record.Record
	for i, v := range values {
		records = append(records, record.Record{OffsetDelta: int64(i), Value: v})
	}
	b := record.NewBatch(0, 1, created.UnixMilli())
	b.Attributes = int16(record.Gzip)

	const quorum = `{"leaderId":1,"leaderEpoch":1,"votedId":-1,"currentVoters":[{"voterId":1}],"data_version":0}`
	return fstest.MapFS{
		"n/meta.properties": {Data: []byte("version=1\nnode.id=7\ncluster.id=AAAAAAAAQACAAAAAAAAAAQ\n")},
		sourceSegment:       {Data: record.AppendBatch(nil, b, records)},

		partitionDir + "quorum-state":               {Data: []byte(quorum)},
		partitionDir + "unheard.of":                 {Data: []byte("x")},
		partitionDir + "00000000000000000000.index": {},
	}
}

func passwordRecord(value string) []byte {
	return configRecord(image.BrokerConfig, "7", "ssl.key.password", value)
}

func topicRecord(name string) []byte {
	return metadata.AppendFramed(nil, &metadata.TopicRecord{Name: name}, 0)
}

func checkSummaryContains(t *testing.T, b *Bundle, want string) {
	t.Helper()
	if got := b.Summary.Text(); !strings.Contains(got, want) {
		t.Errorf("summary = %q, want it to contain %q", got, want)
	}
}

// Reports are generated from Files.FS, so it must serve the redacted files.
func TestFSMatchesWrittenFiles(t *testing.T) {
	value := configRecord(image.BrokerConfig, "1", "my.plugin.options", `a \ "secret"`)
	log := record.AppendBatch(nil, record.NewBatch(0, 1, 1_000), []record.Record{{Value: value}})
	b := newBundle(t, testOptions(findLogs(t, fstest.MapFS{sourceSegment: {Data: log}}, "n")))
	fsys := b.Files.FS()
	files := writeAndUnpack(t, b)
	delete(files, archive.ManifestName)

	for name, want := range files {
		got, err := fs.ReadFile(fsys, name)
		if err != nil {
			t.Fatalf("ReadFile(%q): %v", name, err)
		}
		if !bytes.Equal(got, want) {
			t.Errorf("ReadFile(%q) = %q, want %q", name, got, want)
		}
		if bytes.Contains(got, []byte(`secret"`)) {
			t.Errorf("ReadFile(%q) = %q, want the secret redacted", name, got)
		}
	}
}

// secretsOf reads the secrets in the logs below dir without the code under test.
func secretsOf(t *testing.T, fsys fstest.MapFS, dir string) []string {
	t.Helper()
	var found []string
	for _, log := range findLogs(t, fsys, dir) {
		for r, err := range log.Records(metalog.Until(metalog.End)) {
			if err != nil {
				t.Fatal(err)
			}
			switch body := r.Record.(type) {
			case *metadata.UserScramCredentialRecord:
				found = append(found, string(body.Salt), string(body.StoredKey), string(body.ServerKey))
			case *metadata.ConfigRecord:
				if strings.Contains(body.Name, "password") {
					found = append(found, strings.Clone(body.Value.String))
				}
			}
		}
	}
	return found
}

func TestBundleOfRealNode(t *testing.T) {
	fsys := corpus.Load(t, "../../testdata/corpus", "combined-1node")
	for _, version := range []string{"3.7.2", "4.2.1", "4.3.1"} {
		t.Run(version, func(t *testing.T) {
			dir := "combined-1node/" + version
			config := Config{Source: dir + "/server.properties", Data: fsys[dir+"/server.properties"].Data}
			files := writeAndUnpack(t, newBundle(t, testOptions(findLogs(t, fsys, dir+"/node1"), config)))

			secrets := append(secretsOf(t, fsys, dir+"/node1"), "admin-secret", "alice-secret", "lab-secret-key")
			for name, data := range files {
				if metalog.ParseName(path.Base(name)).Kind.HasRecords() {
					data = withDecompressed(t, segment, data)
				}
				for _, secret := range secrets {
					if len(secret) >= minLeakLength && leaks(data, secret) {
						t.Errorf("%s contains the secret %q", name, secret)
					}
				}
			}

			gotLines := bytes.Count(files["node-1/config/server.properties"], []byte("\n"))
			if want := bytes.Count(config.Data, []byte("\n")); gotLines != want {
				t.Errorf("server.properties has %d lines, want %d", gotLines, want)
			}
			want := fsys[dir+"/node1/meta.properties"].Data
			if got := files["node-1/meta.properties"]; !bytes.Equal(got, want) {
				t.Errorf("meta.properties = %q, want %q", got, want)
			}
			checkManifest(t, files)
		})
	}
}

// checkManifest checks the manifest of a bundle of node 1, whose log has secrets.
func checkManifest(t *testing.T, files map[string][]byte) {
	t.Helper()
	var manifest archive.Manifest
	if err := json.Unmarshal(files[archive.ManifestName], &manifest); err != nil {
		t.Fatalf("parsing the manifest: %v", err)
	}
	var summary Summary
	if err := json.Unmarshal(manifest.Details, &summary); err != nil {
		t.Fatalf("parsing the summary: %v", err)
	}

	if manifest.Kind != archive.Bundle {
		t.Errorf("Kind = %v, want %v", manifest.Kind, archive.Bundle)
	}
	if len(summary.Nodes) != 1 {
		t.Fatalf("Nodes = %+v, want one node", summary.Nodes)
	}
	if got := *summary.Nodes[0].NodeID; got != 1 {
		t.Errorf("NodeID = %d, want 1", got)
	}
	if !summary.Scan.Done {
		t.Error("Scan.Done = false, want true")
	}
	if got := summary.Scan.HitCount; got != 0 {
		t.Errorf("Scan.HitCount = %d, want 0", got)
	}
	if summary.Scan.Secrets == 0 {
		t.Error("Scan.Secrets = 0, want at least 1")
	}

	total := int64(0)
	for name, data := range files {
		if name != archive.ManifestName {
			total += int64(len(data))
		}
	}
	if summary.Scan.Bytes < total {
		t.Errorf("scanned %d bytes, want at least %d", summary.Scan.Bytes, total)
	}

	isSegment := func(f *FileReport) bool { return strings.HasSuffix(f.File, "-0/"+segment) }
	log, ok := sliceutil.Find(summary.Files, isSegment)
	if !ok {
		t.Fatalf("the summary has no report for %s", segment)
	}
	if log.Secrets == 0 {
		t.Errorf("report for the segment = %+v, want redacted secrets", log)
	}
}

// A password that is also a topic name cannot be removed, so Write requires AcceptHits.
func TestWriteWithLeftoverSecret(t *testing.T) {
	const secret = "orders-2026"
	opts := testOptions(findLogs(t, newNodeFS(passwordRecord(secret), topicRecord(secret)), "n"))
	_, err := newBundle(t, opts).Write(io.Discard)
	var hit *Hit
	if !errors.As(err, &hit) {
		t.Fatalf("Write() = %v, want a *Hit", err)
	}
	if strings.Contains(err.Error(), secret) {
		t.Errorf("Write() = %v, want an error that does not reveal the secret", err)
	}

	opts.AcceptHits = true
	b := newBundle(t, opts)
	writeAndUnpack(t, b)
	if got := b.Summary.Scan.HitCount; got != 1 {
		t.Errorf("HitCount = %d, want 1", got)
	}
	checkSummaryContains(t, b, "allowed by --accept-hits: the text in "+bundledSegment)
}

func TestWriteScansFileNames(t *testing.T) {
	logs := findLogs(t, newNodeFS(passwordRecord("Zq7-4711")), "n")
	b := newBundle(t, testOptions(logs, Config{Source: "/etc/Zq7-4711.properties", Data: []byte("node.id=7\n")}))
	var hit *Hit
	if _, err := b.Write(io.Discard); !errors.As(err, &hit) {
		t.Fatalf("Write() = %v, want a *Hit", err)
	}
	if want := "the name of a file"; hit.File != want {
		t.Errorf("Hit.File = %q, want %q", hit.File, want)
	}
}

func TestWriteIgnoresChangesAfterNew(t *testing.T) {
	fsys := newNodeFS(topicRecord("a"))
	want := writeAndUnpack(t, newBundle(t, testOptions(findLogs(t, fsys, "n"))))[bundledSegment]

	b := newBundle(t, testOptions(findLogs(t, fsys, "n")))
	fsys[sourceSegment] = &fstest.MapFile{Data: []byte("truncated")}
	if got := writeAndUnpack(t, b)[bundledSegment]; !bytes.Equal(got, want) {
		t.Errorf("segment = %q, want %q", got, want)
	}
}

// newTruncatedNodeFS is like newNodeFS, but the segment ends in an incomplete batch with
// the password "Zq7-4711". It also returns the byte position of that batch.
func newTruncatedNodeFS() (fsys fstest.MapFS, position int) {
	fsys = newNodeFS(topicRecord("a"))
	complete := fsys[sourceSegment].Data
	next := record.AppendBatch(nil, record.NewBatch(2, 1, 0), []record.Record{{Value: passwordRecord("Zq7-4711")}})
	fsys[sourceSegment] = &fstest.MapFile{Data: slices.Concat(complete, next[:len(next)-3])}
	return fsys, len(complete)
}

// A node that has a quorum-state file may be running, and may still be writing the batch.
func TestIncompleteLastBatchIsDroppedIfNodeMayBeRunning(t *testing.T) {
	fsys, position := newTruncatedNodeFS()

	b := newBundle(t, testOptions(findLogs(t, fsys, "n")))
	if got := writeAndUnpack(t, b)[bundledSegment]; bytes.Contains(got, []byte(Marker)) {
		t.Errorf("segment = %q, want the last batch dropped", got)
	}
	checkSummaryContains(t, b, fmt.Sprintf("truncated at byte %d, where an incomplete batch began", position))
}

func TestIncompleteLastBatchIsOverwrittenWithoutQuorumState(t *testing.T) {
	fsys, position := newTruncatedNodeFS()
	delete(fsys, partitionDir+"quorum-state")

	b := newBundle(t, testOptions(findLogs(t, fsys, "n")))
	got := writeAndUnpack(t, b)[bundledSegment]
	if !bytes.Contains(got, []byte(Marker)) {
		t.Errorf("segment = %q, want the last batch overwritten with %q", got, Marker)
	}
	if bytes.Contains(got, []byte("4711")) {
		t.Errorf("segment = %q, want no part of the password", got)
	}
	checkSummaryContains(t, b, fmt.Sprintf("corrupt bytes at byte %d (truncated)", position))
}

func TestNodeFolderNames(t *testing.T) {
	fsys := fstest.MapFS{}

	// Two directories have the same node ID.
	for _, dir := range []string{"a", "b"} {
		for name, file := range newNodeFS(topicRecord("a")) {
			fsys[dir+strings.TrimPrefix(name, "n")] = file
		}
	}

	// The others have no node ID. One name is not portable, and "config" is reserved.
	for _, name := range []string{"x y/__cluster_metadata-0/", "config/__cluster_metadata-0/", "formatted/"} {
		fsys[name+"bootstrap.checkpoint"] = &fstest.MapFile{}
		fsys[name+segment] = fsys["a/__cluster_metadata-0/"+segment]
	}
	fsys["formatted/meta.properties"] = &fstest.MapFile{Data: []byte("no properties of a node=\n")}
	fsys["only/bootstrap.checkpoint"] = &fstest.MapFile{}
	fsys["only/meta.properties"] = &fstest.MapFile{Data: []byte("#\n")}

	b := newBundle(t, testOptions(findLogs(t, fsys, "a", "b", "formatted", "config", "x y", "only")))
	got := sliceutil.Map(b.Summary.Nodes, func(n NodeReport) string { return n.Folder })
	if want := "node-7 node-7-2 formatted config-2 x_y only"; strings.Join(got, " ") != want {
		t.Errorf("folders = %v, want [%s]", got, want)
	}

	files := writeAndUnpack(t, b)
	wantFiles := []string{
		"formatted/__cluster_metadata-0/" + segment,
		"formatted/meta.properties",
		"only/bootstrap.checkpoint",
		"only/meta.properties",
		"x_y/__cluster_metadata-0/" + segment,
	}
	for _, name := range wantFiles {
		if _, ok := files[name]; !ok {
			t.Errorf("files = %v, want them to include %s", sliceutil.SortedKeys(files), name)
		}
	}
}

func TestValidateQuorumState(t *testing.T) {
	const v0 = `{"clusterId":"","leaderId":1,"leaderEpoch":5,"votedId":-1,"appliedOffset":0,` +
		`"currentVoters":[{"voterId":1}],"data_version":0}`
	const v1 = `{"leaderId":1,"leaderEpoch":5,"votedId":-1,` +
		`"votedDirectoryId":"AAAAAAAAAAAAAAAAAAAAAA","data_version":1}`
	tests := []struct {
		name      string
		text      string
		wantValid bool
	}{
		{name: "version 0", text: v0, wantValid: true},
		{name: "version 1", text: v1, wantValid: true},
		{name: "truncated", text: v1[:20]},
		{name: "unknown key", text: strings.Replace(v0, "appliedOffset", "appliedhunter2", 1)},
		{name: "unknown key in a voter", text: strings.Replace(v0, `"voterId":1`, `"voterId":1,"pw" : "x"`, 1)},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			err := validateQuorumState([]byte(test.text))
			if isValid := err == nil; isValid != test.wantValid {
				t.Errorf("validateQuorumState(%s) = %v, want valid: %t", test.text, err, test.wantValid)
			}
		})
	}
}

func TestUnknownMetaPropertiesLinesAreOverwritten(t *testing.T) {
	fsys := newNodeFS(topicRecord("a"))
	const before = "#\n#Sat Nov 21 06:19:48 UTC 2026\r\nversion=1\nnode.id=x7\ncluster.id=AAAA\n"
	fsys["n/meta.properties"] = &fstest.MapFile{Data: []byte(before + "hunter22node.id=7\n# hunter22\n")}
	b := newBundle(t, testOptions(findLogs(t, fsys, "n")))

	const want = before + "(redacted)(redact\n(redacted)\n"
	if got := string(writeAndUnpack(t, b)["n/meta.properties"]); got != want {
		t.Errorf("meta.properties = %q, want %q", got, want)
	}

	report, ok := sliceutil.Find(b.Summary.Files, func(f *FileReport) bool { return f.File == "n/meta.properties" })
	if !ok {
		t.Fatal("the summary has no report for n/meta.properties")
	}
	got := report.Overwritten
	if len(got) != 2 {
		t.Fatalf("Overwritten = %+v, want 2 regions", got)
	}
	if want := int64(len(before)); got[0].Position != want {
		t.Errorf("the first region starts at byte %d, want %d", got[0].Position, want)
	}
	if want := len("hunter22node.id=7"); int(got[0].Length) != want {
		t.Errorf("the first region has %d bytes, want %d", got[0].Length, want)
	}
}

func TestOmittedAndUnreadableFiles(t *testing.T) {
	fsys := newNodeFS(topicRecord("a"))
	fsys["n/__cluster_metadata-0/leader-epoch-checkpoint"] = &fstest.MapFile{Data: []byte("0\n1\nnon\\sen\"se")}
	fsys["n/__cluster_metadata-0/00000000000000000009-0000000001.checkpoint.part"] = &fstest.MapFile{}
	b := newBundle(t, testOptions(findLogs(t, fsys, "n")))

	const want = "(redacted)(red"
	if got := string(writeAndUnpack(t, b)["node-7/__cluster_metadata-0/leader-epoch-checkpoint"]); got != want {
		t.Errorf("leader-epoch-checkpoint = %q, want %q", got, want)
	}

	omitted := sliceutil.Map(b.Summary.LeftOut, func(file LeftOut) string { return file.File })
	suffixes := []string{".index", ".checkpoint.part", "unheard.of"}
	if !slices.EqualFunc(omitted, suffixes, strings.HasSuffix) {
		t.Errorf("omitted files = %q, want names that end in %q", omitted, suffixes)
	}
}

func TestNewRejectsFilesThatAreNotConfigs(t *testing.T) {
	textByName := map[string]string{
		"a key":      "-----BEGIN PRIVATE KEY-----\n",
		"a keystore": "\xfe\xed\x00\x02",
		"JAAS": "KafkaServer {\n  org.apache.kafka.common.security.plain.PlainLoginModule required\n" +
			"  user_alice=\"pw\";\n};\n",
		"a malformed escape": "node.id=\\u12\n",
	}
	for name, text := range textByName {
		t.Run(name, func(t *testing.T) {
			_, err := New(testOptions(nil, Config{Source: "x", Data: []byte(text)}))
			if err == nil {
				t.Fatalf("New(%q) succeeded, want an error", text)
			}
			if !strings.HasPrefix(err.Error(), "x: ") {
				t.Errorf("New(%q) = %v, want an error that names the file x", text, err)
			}
		})
	}
}

func TestConfigFileNamesAndSummary(t *testing.T) {
	b := newBundle(t, testOptions(nil,
		Config{Source: "/etc/a/server.properties", Data: []byte("node.id=1\n")},
		Config{Source: `C:\kafka\server.properties`, Data: []byte("broker.id=5\nnode.id=1\n")},
		Config{Source: "c.properties", Data: []byte("process.roles=broker\nssl.key.password=abc\n")},
	))

	names := sliceutil.Map(b.Files, func(f archive.File) string { return f.Name })
	const want = "README.txt node-1/config/server.properties node-1/config/server-2.properties config/c.properties"
	if strings.Join(names, " ") != want {
		t.Errorf("files = %v, want [%s]", names, want)
	}
	checkSummaryContains(t, b, "config/c.properties:\n  secrets redacted in 1 line")
	checkSummaryContains(t, b, "under 6 bytes): ssl.key.password on line 2 of config/c.properties")
}

func TestWriteIsDeterministic(t *testing.T) {
	fsys := corpus.Load(t, "../../testdata/corpus", "quorum-3c2b")
	write := func() []byte {
		b := newBundle(t, testOptions(findLogs(t, fsys, "quorum-3c2b/4.3.1")))
		var out bytes.Buffer
		if _, err := b.Write(&out); err != nil {
			t.Fatal(err)
		}
		return out.Bytes()
	}

	first := write()
	second := write()
	if !bytes.Equal(first, second) {
		t.Errorf("bundles of the same input differ (%d and %d bytes), want identical bytes", len(first), len(second))
	}
}
