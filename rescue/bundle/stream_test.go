package bundle

import (
	"bytes"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"pgregory.net/rapid"

	"github.com/kraftctl/kraftctl/internal/testkit/corpus"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/record"
)

// segment is the name of the first segment of a log.
const segment = "00000000000000000000.log"

// minLeakLength is the number of consecutive bytes of a secret that count as a leak.
// Shorter sequences can occur by chance.
const minLeakLength = 8

// Numbers that Kafka does not define.
const (
	unknownAPIKey = 126
	unknownTag    = 40
)

// fataler is the part of *testing.T and *rapid.T that the helpers use.
type fataler interface {
	Helper()
	Fatalf(format string, args ...any)
}

func openFile(t fataler, name string, data []byte) *metalog.File {
	t.Helper()
	f, err := metalog.OpenFile(fstest.MapFS{name: {Data: data}}, name, name)
	if err != nil {
		t.Fatalf("OpenFile(%q): %v", name, err)
	}
	return f
}

// redactFile copies a file through a stream. It returns the result, the report and the
// secrets that were removed.
func redactFile(t fataler, name string, data []byte) ([]byte, *FileReport, *secretSet) {
	t.Helper()
	f := openFile(t, name, data)
	defer f.Close()

	s := &stream{redactor: &redactor{}, report: &FileReport{File: name}}
	var out bytes.Buffer
	if err := s.copy(f, &out); err != nil {
		t.Fatalf("copy(%q): %v", name, err)
	}
	return out.Bytes(), s.report, &s.secrets
}

// readLayout returns what redaction must preserve: the headers of the valid batches without
// length, CRC and compression, and the kinds of corruption between them.
func readLayout(t fataler, name string, data []byte) (headers []record.Batch, corruption []string) {
	t.Helper()
	f := openFile(t, name, data)
	defer f.Close()

	for batch, err := range f.Batches(0) {
		header := batch.Batch
		header.Length = 0
		header.CRC = 0
		header.Attributes &^= compressionBits

		var damage *metalog.Damage
		switch {
		case err == nil:
			// The batch is valid.
		case !errors.As(err, &damage):
			t.Fatalf("reading %s: %v", name, err)
		case damage.Kind == metalog.ZeroTail:
			continue // Trailing zeros are omitted from a bundle.
		case damage.Kind == metalog.BadOffset:
			header.BaseOffset = noOffset // The expected offset depends on batches that may be overwritten.
		default:
			corruption = append(corruption, damage.Kind.String())
		}

		hasBadCRC := damage != nil && damage.Kind == metalog.BadCRC
		if batch.Data != nil && !hasBadCRC {
			headers = append(headers, header)
		}
	}
	return headers, corruption
}

// checkSameLayout fails unless both files have the same valid batches, apart from
// implausible offsets, and either both or neither are corrupt.
func checkSameLayout(t fataler, name string, original, redacted []byte) {
	t.Helper()
	want, wantCorruption := readLayout(t, name, original)
	got, gotCorruption := readLayout(t, name, redacted)
	sameBatches := slices.EqualFunc(want, got, func(a, b record.Batch) bool {
		isImplausible := a.BaseOffset < 0 || a.BaseOffset >= maxOffset || b.BaseOffset < 0
		if isImplausible {
			a.BaseOffset = b.BaseOffset
		}
		return a == b
	})
	if !sameBatches {
		t.Fatalf("%s: batches = %v, want %v", name, got, want)
	}
	isCorrupt := len(gotCorruption) > 0
	wasCorrupt := len(wantCorruption) > 0
	if isCorrupt != wasCorrupt {
		t.Fatalf("%s: corruption = %v, want %v", name, gotCorruption, wantCorruption)
	}
}

// withDecompressed returns data followed by the decompressed records of its batches.
func withDecompressed(t fataler, name string, data []byte) []byte {
	t.Helper()
	f := openFile(t, name, data)
	defer f.Close()

	all := bytes.Clone(data)
	var d record.Decompressor
	for b, err := range f.Batches(0) {
		if b.Data == nil || errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if records, err := d.Records(&b.Batch, b.Data); err == nil {
			all = append(all, records...)
		}
	}
	return all
}

// leaks reports whether all contains minLeakLength consecutive bytes of secret, or its
// hexadecimal or base64 form. It is independent of the scanner under test.
func leaks(all []byte, secret string) bool {
	for i := 0; i+minLeakLength <= len(secret); i++ {
		if bytes.Contains(all, []byte(secret[i:i+minLeakLength])) {
			return true
		}
	}

	raw := []byte(secret)
	encodings := []string{
		hex.EncodeToString(raw),
		strings.ToUpper(hex.EncodeToString(raw)),
		base64.RawStdEncoding.EncodeToString(raw),
		base64.RawURLEncoding.EncodeToString(raw),
	}
	return slices.ContainsFunc(encodings, func(encoded string) bool { return bytes.Contains(all, []byte(encoded)) })
}

// logGenerator generates a random segment and remembers the secrets in it.
type logGenerator struct {
	*rapid.T
	secrets []string
	offset  int64 // of the next batch
}

// oneIn returns true about once in n calls.
func (g *logGenerator) oneIn(n int, label string) bool {
	return rapid.IntRange(0, n-1).Draw(g.T, label) == 0
}

// secret returns a new, unique secret and remembers it.
func (g *logGenerator) secret() string {
	s := fmt.Sprintf("%s#%04d", rapid.StringMatching(`[A-Z0-9~^]{12,40}`).Draw(g.T, "secret"), len(g.secrets))
	g.secrets = append(g.secrets, s)
	return s
}

// value returns the value of a random metadata record.
func (g *logGenerator) value() []byte {
	kinds := []string{
		"credential", "secret config", "plain config", "unknown type", "bad frame", "unknown tag", "no-op",
	}
	switch rapid.SampledFrom(kinds).Draw(g.T, "kind") {
	case "credential":
		return metadata.AppendFramed(nil, &metadata.UserScramCredentialRecord{
			Name:       "alice",
			Mechanism:  image.ScramSHA256,
			Salt:       []byte(g.secret()),
			StoredKey:  []byte(g.secret()),
			ServerKey:  []byte(g.secret()),
			Iterations: 4096,
		}, 0)
	case "secret config":
		keys := []string{"ssl.key.password", "sasl.jaas.config", "listener.name.a.ssl.keystore.password"}
		return configRecord(image.BrokerConfig, "1", rapid.SampledFrom(keys).Draw(g.T, "name"), g.secret())
	case "plain config":
		return configRecord(image.TopicConfig, "t", "retention.ms", "1000")
	case "unknown type":
		return metadata.AppendFramed(nil, &metadata.Unknown{Key: unknownAPIKey, Version: 1, Raw: []byte(g.secret())}, 1)
	case "bad frame":
		const invalidFrameVersion = 0x77
		return append([]byte{invalidFrameVersion}, g.secret()...)
	case "unknown tag":
		tags := []metadata.Tag{{Number: unknownTag, Data: []byte(g.secret())}}
		return metadata.AppendFramed(nil, &metadata.TopicRecord{Name: "t", UnknownTags: tags}, 0)
	default:
		return metadata.AppendFramed(nil, &metadata.NoOpRecord{}, 0)
	}
}

// configRecord returns an encoded ConfigRecord.
func configRecord(resourceType int8, resourceName, key, value string) []byte {
	return metadata.AppendFramed(nil, &metadata.ConfigRecord{
		ResourceType: resourceType,
		ResourceName: resourceName,
		Name:         key,
		Value:        metadata.Str(value),
	}, 0)
}

// batch returns a random batch. Some have secrets in keys, headers or control records.
func (g *logGenerator) batch() []byte {
	const (
		recordsPerEpoch = 20
		startMillis     = 1_700_000_000_000
	)
	b := record.NewBatch(g.offset, int32(g.offset/recordsPerEpoch), startMillis+g.offset)
	b.Attributes = int16(rapid.IntRange(int(record.Uncompressed), int(record.Zstd)).Draw(g.T, "compression"))

	var records []record.Record
	for i := range rapid.IntRange(1, 6).Draw(g.T, "records") {
		rec := record.Record{OffsetDelta: int64(i), TimestampDelta: int64(i % 3), Value: g.value()}
		if g.oneIn(10, "header") {
			rec.Headers = []record.Header{{Key: g.secret(), Value: []byte(g.secret())}}
			rec.Key = []byte(g.secret())
		}
		records = append(records, rec)
	}

	if g.oneIn(6, "control") {
		b.Attributes |= record.ControlAttributes
		leader := (&metadata.LeaderChangeMessage{LeaderId: 3}).Append(nil, 0)
		const leaderChangeType = 2
		const unknownType = 77
		records = []record.Record{
			{Key: record.ControlKey(leaderChangeType), Value: append(leader, g.secret()...)},
			{OffsetDelta: 1, Key: append(record.ControlKey(unknownType), g.secret()...), Value: []byte(g.secret())},
		}
	}
	g.offset += int64(len(records))
	return record.AppendBatch(nil, b, records)
}

// log returns a random segment.
func (g *logGenerator) log() []byte {
	var data []byte
	for range rapid.IntRange(1, 12).Draw(g.T, "batches") {
		data = append(data, g.batch()...)
	}
	return data
}

// checkNoLeaks fails if the redacted segment contains any of the generated secrets.
func (g *logGenerator) checkNoLeaks(redacted []byte) {
	g.Helper()
	all := withDecompressed(g.T, segment, redacted)
	for _, secret := range g.secrets {
		if leaks(all, secret) {
			g.Fatalf("the redacted segment contains the secret %q", secret)
		}
	}
}

// corrupt returns a copy of data with a flipped bit, a zeroed or missing region, a
// truncated end or trailing zeros.
func corrupt(t *rapid.T, data []byte) []byte {
	data = append(bytes.Clone(data), 0) // The extra byte ensures that data is not empty.
	at := rapid.IntRange(0, len(data)-1).Draw(t, "at")
	end := min(len(data), at+rapid.IntRange(1, 200).Draw(t, "length"))

	damages := []string{"flipped bit", "zeroed region", "truncated end", "missing region", "trailing zeros"}
	switch rapid.SampledFrom(damages).Draw(t, "damage") {
	case "flipped bit":
		data[at] ^= 1 << rapid.IntRange(0, 7).Draw(t, "bit")
	case "zeroed region":
		clear(data[at:end])
	case "truncated end":
		return data[:max(1, at)]
	case "missing region":
		return append(data[:at:at], data[end:]...)
	case "trailing zeros":
		return append(data, make([]byte, 100)...)
	}
	return data
}

func TestRedactionPreservesValidLog(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		g := &logGenerator{T: t}
		data := g.log()
		out, report, secrets := redactFile(t, segment, data)

		checkSameLayout(t, segment, data, out)
		if _, corruption := readLayout(t, segment, out); len(corruption) > 0 {
			t.Fatalf("corruption = %v, want none", corruption)
		}
		g.checkNoLeaks(out)

		hasChanges := report.Secrets+report.Unknown > 0
		if want := len(g.secrets) > 0; hasChanges != want {
			t.Fatalf("report for %d secrets = %+v, want changes: %t", len(g.secrets), report, want)
		}
		if position, match := secrets.newScanner().find(withDecompressed(t, segment, out), 0); match != nil {
			t.Fatalf("the scanner found a secret at byte %d, want none", position)
		}
		if again, _, _ := redactFile(t, segment, out); !bytes.Equal(again, out) {
			t.Fatalf("redacting %q again = %q, want no change", out, again)
		}
	})
}

func TestCorruptLogLeaksNoSecrets(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		g := &logGenerator{T: t}
		data := g.log()
		for range rapid.IntRange(1, 3).Draw(t, "damages") {
			data = corrupt(t, data)
		}

		out, _, _ := redactFile(t, segment, data)
		g.checkNoLeaks(out)
		checkSameLayout(t, segment, data, out)
	})
}

func TestUnknownDataIsOverwritten(t *testing.T) {
	payload := []byte("of tomorrow")
	tags := []metadata.Tag{{Number: unknownTag, Data: payload}}
	data := record.AppendBatch(nil, record.NewBatch(0, 1, 0), []record.Record{
		{Value: metadata.AppendFramed(nil, &metadata.Unknown{Key: unknownAPIKey, Raw: payload}, 0)},
		{OffsetDelta: 1, Value: metadata.AppendFramed(nil, &metadata.TopicRecord{UnknownTags: tags}, 0)},
	})

	out, report, _ := redactFile(t, segment, data)
	if bytes.Contains(out, []byte("tomorrow")) {
		t.Errorf("redacted batch = %q, want %q overwritten", out, payload)
	}
	if len(out) != len(data) {
		t.Errorf("the redacted batch has %d bytes, want %d", len(out), len(data))
	}
	if report.Unknown != 2 {
		t.Errorf("Unknown = %d, want 2", report.Unknown)
	}
}

// Files that Kafka wrote must lose their secrets and keep their layout.
func TestRedactionOfCorpus(t *testing.T) {
	secretCount := 0
	fileCount := 0
	for name, file := range corpus.Load(t, "../../testdata/corpus") {
		base := path.Base(name)
		if !metalog.ParseName(base).Kind.HasRecords() || strings.Contains(name, "/oracle/") {
			continue
		}

		out, report, secrets := redactFile(t, base, file.Data)
		secretCount += report.Secrets
		fileCount++
		t.Run(name, func(t *testing.T) {
			checkSameLayout(t, base, file.Data, out)
			all := withDecompressed(t, base, out)
			for secret, origin := range secrets.origins {
				if len(secret) >= minLeakLength && bytes.Contains(all, []byte(secret)) {
					t.Errorf("the redacted file contains the secret from %s", origin)
				}
			}
		})
	}

	// Guard against a test that passes because the corpus was not loaded.
	if fileCount < 50 {
		t.Errorf("the corpus has %d files, want at least 50", fileCount)
	}
	if secretCount < 20 {
		t.Errorf("the corpus has %d secrets, want at least 20", secretCount)
	}
}

// FuzzRedact checks that redaction keeps all valid batches, and that a second redaction
// finds nothing to change.
func FuzzRedact(f *testing.F) {
	batch := func(attributes int16, value []byte) []byte {
		b := record.NewBatch(0, 1, 0)
		b.Attributes = attributes
		return record.AppendBatch(nil, b, []record.Record{{Value: value}})
	}
	credential := &metadata.UserScramCredentialRecord{Name: "u", Salt: []byte("salt-salt"), StoredKey: []byte("key")}
	scram := metadata.AppendFramed(nil, credential, 0)

	truncatedBatch := batch(int16(record.Snappy), scram)[:70] // ends shortly after the header
	trailingZeros := make([]byte, 80)
	f.Add(batch(int16(record.Uncompressed), scram))
	f.Add(append(batch(int16(record.Zstd), scram), truncatedBatch...))
	f.Add(batch(record.ControlAttributes, scram))
	f.Add(append(batch(int16(record.Gzip), []byte("nothing")), trailingZeros...))

	f.Fuzz(func(t *testing.T, data []byte) {
		out, _, _ := redactFile(t, segment, data)
		want, _ := readLayout(t, segment, data)
		got, _ := readLayout(t, segment, out)
		if len(got) != len(want) {
			t.Fatalf("redacting %q left %d valid batches, want %d", data, len(got), len(want))
		}

		again, report, secrets := redactFile(t, segment, out)
		if len(secrets.origins) > 0 {
			t.Errorf("redacting %q again found %d secrets, want none", out, len(secrets.origins))
		}
		if report.Secrets+report.Unknown > 0 {
			t.Errorf("redacting %q again reported %+v, want no changes", out, report)
		}
		if len(again) != len(out) {
			t.Errorf("redacting %q again returned %d bytes, want %d", out, len(again), len(out))
		}
	})
}
