package export_test

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/kraftctl/kraftctl/internal/source"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/record"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/rescue/archive"
	"github.com/kraftctl/kraftctl/rescue/bundle"
	"github.com/kraftctl/kraftctl/rescue/export"
)

// recordsWithSecrets returns the records of a cluster with a sensitive broker configuration,
// a password inside the value of another key, and a SCRAM user.
func recordsWithSecrets() []metadata.Record {
	broker := metadata.NewRegisterBrokerRecord()
	broker.BrokerId = 10
	set := func(name, value string) metadata.Record {
		return &metadata.ConfigRecord{
			ResourceType: image.BrokerConfig,
			ResourceName: "10",
			Name:         name,
			Value:        metadata.Str(value),
		}
	}
	return []metadata.Record{
		&metadata.FeatureLevelRecord{Name: "metadata.version", FeatureLevel: 29},
		broker,
		set("background.threads", "11"),
		set("ssl.keystore.password", "open-sesame-4711"),
		set("my.reporter.url", "https://joe:open-sesame-0815@metrics"),
		&metadata.UserScramCredentialRecord{
			Name:       "alice",
			Mechanism:  image.ScramSHA256,
			Iterations: 4096,
			Salt:       []byte("salt of alice"),
			StoredKey:  []byte("stored key of alice"),
			ServerKey:  []byte("server key of alice"),
		},
	}
}

// imageFromBundle writes records to a log, packs the log into an incident bundle, and
// returns the image that results from the redacted log in the bundle.
func imageFromBundle(t *testing.T, records []metadata.Record) *image.Image {
	t.Helper()
	list := make([]record.Record, len(records))
	for i, r := range records {
		list[i] = record.Record{OffsetDelta: int64(i), Value: metadata.AppendFramed(nil, r, 0)}
	}
	now := time.Date(2026, 11, 21, 12, 0, 0, 0, time.UTC)
	const segment = metalog.PartitionDir + "/00000000000000000000.log"
	fsys := fstest.MapFS{
		"meta.properties": {Data: []byte("version=1\nnode.id=10\ncluster.id=AAAAAAAAQACAAAAAAAAAAg\n")},
		segment:           {Data: record.AppendBatch(nil, record.NewBatch(0, 1, now.UnixMilli()), list)},
	}
	log, err := metalog.OpenLog(fsys, metalog.PartitionDir, metalog.PartitionDir)
	if err != nil {
		t.Fatal(err)
	}

	b, err := bundle.New(bundle.Options{Logs: []*metalog.Log{log}, Tool: "kraftctl test", Created: now})
	if err != nil {
		t.Fatal(err)
	}
	var packed bytes.Buffer
	if _, err := b.Write(&packed); err != nil {
		t.Fatal(err)
	}

	a, err := archive.Read(&packed, "incident.tar.zst", source.Options{TempDir: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = a.Close() })
	log, err = metalog.OpenLog(a.FS, "node-10/"+metalog.PartitionDir, "node-10")
	if err != nil {
		t.Fatal(err)
	}

	builder := image.NewBuilder(image.Options{})
	for r, err := range log.Records(metalog.Until(metalog.End)) {
		if err != nil {
			t.Fatal(err)
		}
		builder.Apply(r)
	}
	return builder.Image()
}

// The marker that replaces a secret in a bundle must never be exported as a value, even
// with ShowSecrets.
func TestRedactedValuesStayHidden(t *testing.T) {
	img := imageFromBundle(t, recordsWithSecrets())
	for _, showSecrets := range []bool{false, true} {
		t.Run(fmt.Sprintf("ShowSecrets=%t", showSecrets), func(t *testing.T) {
			opts := export.Options{Kinds: allKinds, ShowSecrets: showSecrets, Release: release.Newest()}
			yamlOutput := captureOutput(t, func(b *strings.Builder) error { return export.WriteYAML(b, img, opts) })
			jsonOutput := captureOutput(t, func(b *strings.Builder) error { return export.WriteJSON(b, img, opts) })
			checkContents(t, yamlOutput,
				"    background.threads: \"11\"\n",
				"  hiddenConfigs: [my.reporter.url, ssl.keystore.password]\n",
				"    iterations: 4096\n",
			)
			checkContents(t, yamlOutput, "!"+release.Redacted, "!storedKey")
			checkContents(t, jsonOutput, "!"+release.Redacted, "!storedKey")

			script, result := exportScript(t, &state{Image: img}, opts)
			checkContents(t, script, "--entity-name 10 --add-config background.threads=11\n")
			for line := range strings.Lines(script) {
				if !strings.HasPrefix(line, "#") && strings.Contains(line, "redacted") {
					t.Errorf("command %q contains the marker, want it only in comments", line)
				}
			}

			const wantReason = "replaced by (redacted)"
			if loss := result.Losses[0]; !strings.Contains(loss.String(), wantReason) || loss.Count != 2 {
				t.Errorf("first loss = %q, want 2 configurations that were %s", loss, wantReason)
			}
		})
	}
}
