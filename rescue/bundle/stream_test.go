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
		case !errors.As(err, &damage):
			t.Fatalf("reading %s: %v", name, err)
		case damage.Kind == metalog.ZeroTail:
			continue // Trailing zeros are omitted from a bundle.
		case damage.Kind == metalog.BadOffset:
			header.BaseOffset = -1 // The expected offset depends on batches that may be overwritten.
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
		if a.BaseOffset < 0 || a.BaseOffset >= maxOffset || b.BaseOffset < 0 {
			a.BaseOffset = b.BaseOffset
		}
		return a == b
	})
	if !sameBatches || (len(gotCorruption) > 0) != (len(wantCorruption) > 0) {
		t.Fatalf("%s: batches = %v with corruption %v, want %v with corruption %v",
			name, got, gotCorruption, want, wantCorruption)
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

// leaks reports whether all contains 8 consecutive bytes of secret, or its hexadecimal or
// base64 form. It is independent of the scanner under test.
func leaks(all []byte, secret string) bool {
	const piece = 8
	for i := 0; i+piece <= len(secret); i++ {
		if bytes.Contains(all, []byte(secret[i:i+piece])) {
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

func (w *logGenerator) secret() string {
	s := fmt.Sprintf("%s#%04d", rapid.StringMatching(`[A-Z0-9~^]{12,40}`).Draw(w.T, "secret"), len(w.secrets))
	w.secrets = append(w.secrets, s)
	return s
}

// value returns the value of a random metadata record.
func (w *logGenerator) value() []byte {
	switch rapid.IntRange(0, 6).Draw(w.T, "kind") {
	case 0:
		return metadata.AppendFramed(nil, &metadata.UserScramCredentialRecord{
			Name:       "alice",
			Mechanism:  image.ScramSHA256,
			Salt:       []byte(w.secret()),
			StoredKey:  []byte(w.secret()),
			ServerKey:  []byte(w.secret()),
			Iterations: 4096,
		}, 0)
	case 1:
		keys := []string{"ssl.key.password", "sasl.jaas.config", "listener.name.a.ssl.keystore.password"}
		return configRecord(image.BrokerConfig, "1", rapid.SampledFrom(keys).Draw(w.T, "name"), w.secret())
	case 2:
		return configRecord(image.TopicConfig, "t", "retention.ms", "1000")
	case 3: // an unknown record type
		return metadata.AppendFramed(nil, &metadata.Unknown{Key: 126, Version: 1, Raw: []byte(w.secret())}, 1)
	case 4: // an invalid frame
		return append([]byte{0x77}, w.secret()...)
	case 5:
		tags := []metadata.Tag{{Number: 40, Data: []byte(w.secret())}}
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
func (w *logGenerator) batch() []byte {
	b := record.NewBatch(w.offset, int32(w.offset/20), 1_700_000_000_000+w.offset)
	b.Attributes = int16(rapid.IntRange(0, 4).Draw(w.T, "compression"))
	var records []record.Record
	for i := range rapid.IntRange(1, 6).Draw(w.T, "records") {
		rec := record.Record{OffsetDelta: int64(i), TimestampDelta: int64(i % 3), Value: w.value()}
		if rapid.IntRange(0, 9).Draw(w.T, "header") == 0 {
			rec.Headers = []record.Header{{Key: w.secret(), Value: []byte(w.secret())}}
			rec.Key = []byte(w.secret())
		}
		records = append(records, rec)
	}

	if rapid.IntRange(0, 5).Draw(w.T, "control") == 0 {
		b.Attributes |= record.ControlAttributes
		leader := (&metadata.LeaderChangeMessage{LeaderId: 3}).Append(nil, 0)
		const leaderChangeType = 2
		const unknownType = 77
		records = []record.Record{
			{Key: record.ControlKey(leaderChangeType), Value: append(leader, w.secret()...)},
			{OffsetDelta: 1, Key: append(record.ControlKey(unknownType), w.secret()...), Value: []byte(w.secret())},
		}
	}
	w.offset += int64(len(records))
	return record.AppendBatch(nil, b, records)
}

func (w *logGenerator) log() []byte {
	var data []byte
	for range rapid.IntRange(1, 12).Draw(w.T, "batches") {
		data = append(data, w.batch()...)
	}
	return data
}

// checkNoLeaks fails if the segment redacted contains any of the generated secrets.
func (w *logGenerator) checkNoLeaks(redacted []byte) {
	w.Helper()
	all := withDecompressed(w.T, segment, redacted)
	for _, secret := range w.secrets {
		if leaks(all, secret) {
			w.Fatalf("the redacted segment contains the secret %q", secret)
		}
	}
}

// corrupt returns a copy of data with a flipped bit, a zeroed or missing region, a
// truncated end or trailing zeros.
func corrupt(t *rapid.T, data []byte) []byte {
	data = append(bytes.Clone(data), 0)
	at := rapid.IntRange(0, len(data)-1).Draw(t, "at")
	end := min(len(data), at+rapid.IntRange(1, 200).Draw(t, "length"))

	switch rapid.IntRange(0, 4).Draw(t, "damage") {
	case 0:
		data[at] ^= 1 << rapid.IntRange(0, 7).Draw(t, "bit")
	case 1:
		clear(data[at:end])
	case 2:
		return data[:max(1, at)]
	case 3:
		return append(data[:at:at], data[end:]...)
	case 4:
		return append(data, make([]byte, 100)...)
	}
	return data
}

func TestRedactionPreservesValidLog(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w := &logGenerator{T: t}
		data := w.log()
		out, report, secrets := redactFile(t, segment, data)

		checkSameLayout(t, segment, data, out)
		if _, corruption := readLayout(t, segment, out); len(corruption) > 0 {
			t.Fatalf("corruption = %v, want none", corruption)
		}
		w.checkNoLeaks(out)

		if changes := report.Secrets + report.Unknown; (changes > 0) != (len(w.secrets) > 0) {
			t.Fatalf("reported %d changes for %d secrets, want both or neither to be 0", changes, len(w.secrets))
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
		w := &logGenerator{T: t}
		data := w.log()
		for range rapid.IntRange(1, 3).Draw(t, "damages") {
			data = corrupt(t, data)
		}

		out, _, _ := redactFile(t, segment, data)
		w.checkNoLeaks(out)
		checkSameLayout(t, segment, data, out)
	})
}

func TestUnknownDataIsOverwritten(t *testing.T) {
	payload := []byte("of tomorrow")
	tags := []metadata.Tag{{Number: 40, Data: payload}}
	data := record.AppendBatch(nil, record.NewBatch(0, 1, 0), []record.Record{
		{Value: metadata.AppendFramed(nil, &metadata.Unknown{Key: 126, Raw: payload}, 0)},
		{OffsetDelta: 1, Value: metadata.AppendFramed(nil, &metadata.TopicRecord{UnknownTags: tags}, 0)},
	})

	out, report, _ := redactFile(t, segment, data)
	if bytes.Contains(out, []byte("tomorrow")) || len(out) != len(data) {
		t.Errorf("redacted batch = %q, want %d bytes without %q", out, len(data), payload)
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
				if len(secret) >= 8 && bytes.Contains(all, []byte(secret)) {
					t.Errorf("the redacted file contains the secret from %s", origin)
				}
			}
		})
	}

	if fileCount < 50 || secretCount < 20 {
		t.Errorf("the corpus has %d files with %d secrets, want at least 50 and 20", fileCount, secretCount)
	}
}

func FuzzRedact(f *testing.F) {
	batch := func(attributes int16, value []byte) []byte {
		b := record.NewBatch(0, 1, 0)
		b.Attributes = attributes
		return record.AppendBatch(nil, b, []record.Record{{Value: value}})
	}
	credential := &metadata.UserScramCredentialRecord{Name: "u", Salt: []byte("salt-salt"), StoredKey: []byte("key")}
	scram := metadata.AppendFramed(nil, credential, 0)
	f.Add(batch(0, scram))
	f.Add(append(batch(4, scram), batch(2, scram)[:70]...))
	f.Add(batch(record.ControlAttributes, scram))
	f.Add(append(batch(1, []byte("nothing")), make([]byte, 80)...))

	f.Fuzz(func(t *testing.T, data []byte) {
		out, _, _ := redactFile(t, segment, data)
		want, _ := readLayout(t, segment, data)
		got, _ := readLayout(t, segment, out)
		if len(got) != len(want) {
			t.Fatalf("redacting %q left %d valid batches, want %d", data, len(got), len(want))
		}

		again, report, secrets := redactFile(t, segment, out)
		if len(secrets.origins) > 0 || report.Secrets+report.Unknown > 0 || len(again) != len(out) {
			t.Fatalf("redacting %q again reported %+v, want no changes", out, report)
		}
	})
}
