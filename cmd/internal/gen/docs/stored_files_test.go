// This file lists the files that users store, and opens their samples as the commands do.

package main

import (
	"compress/gzip"
	"encoding/json"
	"io"
	"io/fs"
	"os"
	"reflect"
	"strings"

	"github.com/magiconair/properties"
	"go.yaml.in/yaml/v3"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/collect/ondisk"
	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/ensure"
	"github.com/kraftctl/kraftctl/internal/archive"
	"github.com/kraftctl/kraftctl/internal/inputfs"
	"github.com/kraftctl/kraftctl/recovery"
	"github.com/kraftctl/kraftctl/recovery/backup"
	"github.com/kraftctl/kraftctl/validate"
)

// A storedFile is a kind of file, or an entry of a backup, that every later version must open whole.
type storedFile struct {
	name    string // the first two words of its lines in surface.txt
	samples string // a pattern in testdata/stored
	shape   *shape

	// create is how to write a sample. It completes the sentence "With your build, ...".
	create string

	// open returns the content of a sample in JSON, and the value that kraftctl has decoded from it. That
	// value is nil if the decoder rejects unknown keys, and the value is not written back.
	open func(path string) (stored []byte, decoded any, err error)
}

// storedFiles returns every kind of stored file that has keys.
func storedFiles() []storedFile {
	const (
		backups      = "backups/*.tar.zst"
		createBackup = "run 'kraftctl backup' on small real disks that produce the key (see ORIGIN.md)"
	)
	jsonShape := func(value any) *shape { return shapeOf(reflect.TypeOf(value), "json") }
	manifest := jsonShape(archive.Manifest{}).add("details", "archive.Manifest.Details", jsonShape(backup.Details{}))
	clusters := &shape{}
	for _, key := range source.SavedKeys {
		clusters.add(key, "source.SavedKeys "+key, &shape{})
	}

	return []storedFile{
		{name: "backup manifest", samples: backups, shape: manifest, create: createBackup, open: openManifest},
		{
			name: "backup facts", samples: backups, shape: jsonShape(ondisk.FactsEntry{}),
			create: createBackup, open: openFacts,
		},
		{
			name: "backup replicas", samples: backups, shape: jsonShape(facts.Replica{}),
			create: createBackup, open: openReplicas,
		},
		{
			name: "stored plan", samples: "plans/*.json.gz", shape: jsonShape(recovery.Plan{}),
			create: "run 'kraftctl recover plan ... --output json | gzip -n' for a plan that has the key",
			open:   openPlan,
		},
		{
			name: "stored marker", samples: "markers/*.json", shape: jsonShape(ensure.RecoveryMarker{}),
			create: "run 'kraftctl recover apply' on a broker, and copy its " + ensure.RecoveryMarkerName,
			open:   openMarker,
		},
		{
			name: "stored baseline", samples: "baselines/*.json", shape: jsonShape(validate.Baseline{}),
			create: "run 'kraftctl validate --write-baseline' on files that produce the key",
			open:   openBaseline,
		},
		{
			name: "stored settings", samples: "settings/*.yaml",
			shape:  shapeOf(reflect.TypeFor[validate.Settings](), "yaml"),
			create: "check that 'kraftctl validate --settings FILE' accepts a file with the key",
			open:   openSettings,
		},
		{
			name: "stored clusters", samples: "clusters/*.properties", shape: clusters,
			create: "check that kraftctl accepts a clusters.properties with the key",
			open:   openClusters,
		},
	}
}

// withBackup verifies a backup and decodes its facts, and passes both to read.
func withBackup(
	path string, read func(*archive.Archive, *ondisk.Backup) ([]byte, any, error),
) (stored []byte, decoded any, err error) {
	src, err := inputfs.Open(path, inputfs.Options{})
	if err != nil {
		return nil, nil, err
	}
	opened, err := archive.FromSource(src)
	if err != nil {
		return nil, nil, err
	}
	defer opened.Close()

	if !opened.Manifest.HasFacts() {
		return read(opened, nil)
	}
	node, err := ondisk.ReadBackup(opened.FS, &opened.Manifest, path)
	if err != nil {
		return nil, nil, err
	}
	return read(opened, node)
}

func openManifest(path string) (stored []byte, decoded any, err error) {
	return withBackup(path, func(opened *archive.Archive, _ *ondisk.Backup) ([]byte, any, error) {
		manifest := opened.Manifest
		details, err := backup.ParseDetails(&manifest)
		if err != nil {
			return nil, nil, err
		}
		if manifest.Details, err = json.Marshal(details); err != nil {
			return nil, nil, err
		}
		stored, err := fs.ReadFile(opened.FS, archive.ManifestName)
		return stored, manifest, err
	})
}

// emptyJSON is the content of an entry that a backup does not have.
var emptyJSON = []byte("null")

func openFacts(path string) (stored []byte, decoded any, err error) {
	return withBackup(path, func(opened *archive.Archive, node *ondisk.Backup) ([]byte, any, error) {
		if node == nil {
			return emptyJSON, nil, nil
		}
		stored, err := fs.ReadFile(opened.FS, archive.FactsName)
		if err != nil {
			return nil, nil, err
		}
		cluster := &facts.Cluster{}
		return stored, cluster, json.Unmarshal(stored, cluster)
	})
}

// openReplicas returns the replicas in JSON, although they are stored in a binary format.
// TestPackedValuesKeepTheirMeaning checks the decoding.
func openReplicas(path string) (stored []byte, decoded any, err error) {
	return withBackup(path, func(_ *archive.Archive, node *ondisk.Backup) ([]byte, any, error) {
		if node == nil {
			return emptyJSON, nil, nil
		}
		var lists []facts.ReplicaList
		for _, dir := range backup.InventoryOf(node).Directories {
			lists = append(lists, dir.Contents.Value.Replicas)
		}
		stored, err := json.Marshal(lists)
		return stored, nil, err
	})
}

func openPlan(path string) (stored []byte, decoded any, err error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, nil, err
	}
	defer file.Close()

	content, err := gzip.NewReader(file)
	if err != nil {
		return nil, nil, err
	}
	if stored, err = io.ReadAll(content); err != nil {
		return nil, nil, err
	}
	plan, err := recovery.ParsePlan(stored)
	return stored, plan, err
}

func openMarker(path string) (stored []byte, decoded any, err error) {
	if stored, err = os.ReadFile(path); err != nil {
		return nil, nil, err
	}
	marker := &ensure.RecoveryMarker{}
	return stored, marker, json.Unmarshal(stored, marker)
}

func openBaseline(path string) (stored []byte, decoded any, err error) {
	if stored, err = os.ReadFile(path); err != nil {
		return nil, nil, err
	}
	baseline, err := validate.ParseBaseline(stored)
	return stored, baseline, err
}

func openSettings(path string) (stored []byte, decoded any, err error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, nil, err
	}
	if _, err := validate.ParseSettings(text); err != nil {
		return nil, nil, err
	}

	var content any
	if err := yaml.Unmarshal(text, &content); err != nil {
		return nil, nil, err
	}
	stored, err = json.Marshal(content)
	return stored, nil, err
}

// openClusters returns the keys of all clusters without their names. The script stored-settings
// passes the clusters to a command.
func openClusters(path string) (stored []byte, decoded any, err error) {
	loader := properties.Loader{Encoding: properties.UTF8, DisableExpansion: true}
	parsed, err := loader.LoadFile(path)
	if err != nil {
		return nil, nil, err
	}

	settings := map[string]string{}
	for fullKey, value := range parsed.Map() {
		_, key, _ := strings.Cut(fullKey, ".")
		settings[key] = value
	}
	stored, err = json.Marshal(settings)
	return stored, nil, err
}
