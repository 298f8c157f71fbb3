// This file tests the promise that stored data opens whole; see docs/reference/stability.md. The
// samples in testdata/stored are only read, even with -update.

package main

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/access/collect/ondisk"
	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/cmd/internal/command"
	"github.com/kraftctl/kraftctl/internal/archive"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/recovery/backup"
)

var samplesDir = filepath.Join(repoDir, "testdata", "stored")

const keepReading = `Users have files like this one, so change the code and never the sample:
  - Keep every stored key with its name, type and meaning, even if nothing uses it any more.
  - Give a new field of a plan or a manifest the option omitzero, because their hashes cover every field.`

const addSample = `%s has keys that no sample has:
  %s
Add a sample, so that later versions are tested against it:
  1. With your build, %s.
  2. Save it under a new name as testdata/stored/%s. Do not replace a sample.
  3. Add a row to testdata/stored/ORIGIN.md, and run: make docs
If a key is never stored, tag its field json:"-" or add it to unwrittenFields in shape_test.go.
If you have renamed a key, restore its name.`

// TestStoredFiles checks that every sample opens whole, and that the samples have every key that
// kraftctl can write.
func TestStoredFiles(t *testing.T) {
	for _, file := range storedFiles() {
		t.Run(file.name, func(t *testing.T) {
			paths, err := filepath.Glob(filepath.Join(samplesDir, filepath.FromSlash(file.samples)))
			if err != nil {
				t.Fatal(err)
			}

			seen := map[string]bool{}
			for _, path := range paths {
				if err := file.checkSample(path, seen); err != nil {
					t.Fatalf("%s no longer opens whole: %v\n%s", path, err, keepReading)
				}
			}

			var missing []string
			file.shape.forEachKey("", func(path, field string) {
				if !seen[field] {
					missing = append(missing, fmt.Sprintf("%s (%s)", path, field))
					seen[field] = true // other paths can lead to the same field
				}
			})
			if len(missing) > 0 {
				t.Errorf(addSample, file.name, strings.Join(missing, "\n  "), file.create, file.samples)
			}
		})
	}
}

// checkSample returns an error if a part of the sample is lost when it is decoded. It adds the fields
// that the sample has to seen.
func (f *storedFile) checkSample(path string, seen map[string]bool) error {
	data, decoded, err := f.open(path)
	if err != nil {
		return err
	}
	stored, err := toGeneric(json.RawMessage(data))
	if err != nil {
		return err
	}
	if unknown := f.shape.match("", stored, seen); len(unknown) > 0 {
		return fmt.Errorf("kraftctl no longer has the keys %s", slices.Compact(unknown))
	}

	if decoded == nil {
		return nil
	}
	return checkContains(decoded, stored)
}

// toGeneric returns the JSON form of value as maps and lists. Numbers keep all their digits.
func toGeneric(value any) (any, error) {
	data, err := json.Marshal(value)
	if err != nil {
		return nil, err
	}
	decoder := json.NewDecoder(bytes.NewReader(data))
	decoder.UseNumber()

	var generic any
	return generic, decoder.Decode(&generic)
}

// checkContains returns an error unless the JSON form of decoded has everything in want, which is a
// result of [toGeneric]. It may have more keys.
func checkContains(decoded, want any) error {
	got, err := toGeneric(decoded)
	if err != nil {
		return err
	}
	return compareGeneric("", got, want)
}

func compareGeneric(path string, got, want any) error {
	gotList, _ := got.([]any)
	if wantList, isList := want.([]any); isList && len(gotList) == len(wantList) {
		for i := range wantList {
			if err := compareGeneric(fmt.Sprintf("%s[%d]", path, i), gotList[i], wantList[i]); err != nil {
				return err
			}
		}
		return nil
	}

	gotObject, _ := got.(map[string]any)
	if wantObject, isObject := want.(map[string]any); isObject {
		for _, key := range sliceutil.SortedKeys(wantObject) {
			if err := compareGeneric(path+"."+key, gotObject[key], wantObject[key]); err != nil {
				return err
			}
		}
		return nil
	}

	if !reflect.DeepEqual(got, want) {
		return fmt.Errorf("%s was decoded as %v, but %v was stored", path, got, want)
	}
	return nil
}

// TestPackedValuesKeepTheirMeaning compares the replicas and the positions of groups, which backups
// store in binary formats, with what the version that wrote them has decoded.
func TestPackedValuesKeepTheirMeaning(t *testing.T) {
	file, err := os.Open(filepath.Join(samplesDir, "backups", "packed-values.jsonl"))
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()

	decoded := map[string]map[string]any{} // by backup, and then by the name of the value
	lines := bufio.NewScanner(file)
	for lines.Scan() {
		var want struct {
			Backup, Name string
			Value        json.RawMessage
		}
		if err := json.Unmarshal(lines.Bytes(), &want); err != nil {
			t.Fatal(err)
		}
		if decoded[want.Backup] == nil {
			decoded[want.Backup] = readPackedValues(t, want.Backup)
		}

		stored, err := toGeneric(want.Value)
		if err == nil {
			err = checkContains(decoded[want.Backup][want.Name], stored)
		}
		if err != nil {
			t.Errorf("%s: %s: %v\nIf you change a packed format, give it a new version and keep decoding the old one.",
				want.Backup, want.Name, err)
		}
	}
	if lines.Err() != nil || len(decoded) == 0 {
		t.Errorf("no packed value was compared (error: %v)", lines.Err())
	}
}

// readPackedValues returns the values of a sample under names such as "replica DIR/orders-0".
func readPackedValues(t *testing.T, sample string) map[string]any {
	t.Helper()
	values := map[string]any{}
	collect := func(_ *archive.Archive, node *ondisk.Backup) ([]byte, any, error) {
		for _, dir := range backup.InventoryOf(node).Directories {
			for replica := range dir.Contents.Value.Replicas.All() {
				values["replica "+dir.Path+"/"+replica.Name] = replica
			}
			for _, log := range dir.Contents.Value.CoordinatorLogs {
				values["positions "+dir.Path+"/"+log.Name] = slices.Collect(log.Positions)
			}
		}
		return nil, nil, nil
	}
	if _, _, err := withBackup(filepath.Join(samplesDir, "backups", sample), collect); err != nil {
		t.Fatal(err)
	}
	return values
}

// TestSavedKeysAreFlags checks that each key of a saved cluster still has an effect. A command
// silently skips a key for which it has no flag.
func TestSavedKeysAreFlags(t *testing.T) {
	lines := commandSurface(command.Tree())
	for _, key := range source.SavedKeys {
		isFlag := func(line string) bool { return strings.Contains(line, " --"+key+" ") }
		if key != "address" && !slices.ContainsFunc(lines, isFlag) {
			t.Errorf("clusters.properties can have the key %s, but no command has that flag; "+
				"restore the flag, or pass the saved value to its successor", key)
		}
	}
}
