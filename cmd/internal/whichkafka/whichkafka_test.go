package whichkafka_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/cmd/internal/whichkafka"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// lookupIn returns a replacement for os.LookupEnv that reads env.
func lookupIn(env map[string]string) func(string) (string, bool) {
	return func(key string) (string, bool) {
		value, ok := env[key]
		return value, ok
	}
}

// createTree returns a new directory with the given empty files. An entry of the form
// "name -> target" creates a symbolic link.
func createTree(t *testing.T, entries ...string) string {
	t.Helper()
	dir := t.TempDir()
	for _, entry := range entries {
		name, target, isLink := strings.Cut(entry, " -> ")
		path := filepath.Join(dir, filepath.FromSlash(name))
		err := os.MkdirAll(filepath.Dir(path), 0o755)
		if err != nil {
			t.Fatal(err)
		}

		if isLink {
			err = os.Symlink(filepath.FromSlash(target), path)
		} else {
			err = os.WriteFile(path, nil, 0o644)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// mustFind returns the result of sources.Find, and ends the test if that fails.
func mustFind(t *testing.T, sources whichkafka.Sources) whichkafka.Result {
	t.Helper()
	result, err := sources.Find()
	if err != nil {
		t.Fatalf("Find() with %+v failed: %v", sources, err)
	}
	return result
}

// checkDetected checks that a result has the wanted version, and is not a guess.
func checkDetected(t *testing.T, got whichkafka.Result, want release.Release) {
	t.Helper()
	if got.Guess != "" {
		t.Errorf("Find() = %+v, want no guess", got)
	}
	if got.Release != want {
		t.Errorf("Find() = %+v, want version %v", got, want)
	}
}

// findByPath returns the version that is detected from one file below dir.
func findByPath(t *testing.T, dir, name string) whichkafka.Result {
	t.Helper()
	sources := whichkafka.Sources{
		LookupEnv: lookupIn(nil),
		Paths:     []string{filepath.Join(dir, filepath.FromSlash(name))},
	}
	return mustFind(t, sources)
}

// The layouts and the JAR names are those of real distributions.
func TestFindDetectsInstallations(t *testing.T) {
	tests := map[string]struct {
		start string // the entry at which the search starts
		files []string
		want  release.Release
	}{
		"archive, by link": {
			start: "kafka/bin/kafka-storage.sh -> ../../kraftctl",
			files: []string{
				"kafka/libs/kafka-clients-3.8.1.jar", "kafka/libs/kafka-clients-3.8.1-test.txt", "kraftctl",
			},
			want: release.V3_8,
		},
		"archive, by configuration": {
			start: "kafka/config/kraft/server.properties",
			files: []string{"kafka/libs/kafka-clients-4.1.2.jar", "kafka/libs/kafka-server-4.1.2.jar"},
			want:  release.V4_1,
		},
		"linked configuration": {
			start: "kafka.properties -> opt/kafka/config/server.properties",
			files: []string{"opt/kafka/config/server.properties", "opt/kafka/libs/kafka-clients-4.0.0.jar"},
			want:  release.V4_0,
		},
		"Confluent package, by link": {
			start: "usr/bin/kafka-storage",
			files: []string{"usr/share/java/kafka/kafka-clients-7.9.1-ccs.jar"},
			want:  release.V3_9,
		},
		"Confluent package, by configuration": {
			start: "etc/kafka/kraft/server.properties",
			files: []string{"usr/share/java/kafka/kafka-clients-8.1.0-ccs.jar"},
			want:  release.V4_1,
		},
		"Confluent archive": {
			start: "confluent-7.9.1/etc/kafka/server.properties",
			files: []string{"confluent-7.9.1/share/java/kafka/kafka-clients-7.9.1-ce.jar"},
			want:  release.V3_9,
		},
		"Homebrew, by link": {
			start: "bin/kafka-storage -> ../Cellar/kafka/3.9.0/bin/kafka-storage",
			files: []string{
				"Cellar/kafka/3.9.0/bin/kafka-storage",
				"Cellar/kafka/3.9.0/libexec/libs/kafka-clients-3.9.0.jar",
			},
			want: release.V3_9,
		},
		"Homebrew, by configuration": {
			start: "etc/kafka/server.properties",
			files: []string{
				"opt/kafka -> ../Cellar/kafka/4.0.0",
				"Cellar/kafka/4.0.0/libexec/libs/kafka-clients-4.0.0.jar",
			},
			want: release.V4_0,
		},
		"Red Hat": {
			start: "kafka/config/server.properties",
			files: []string{"kafka/libs/kafka-clients-3.9.0.redhat-00001.jar"},
			want:  release.V3_9,
		},
		"vendor patch": {
			start: "kafka/bin/kafka-storage.sh",
			files: []string{"kafka/libs/kafka-clients-3.7.2.1.jar"},
			want:  release.V3_7,
		},
		"several JARs": {
			start: "kafka/bin/kafka-storage.sh",
			files: []string{
				"kafka/libs/kafka-clients-4.2.0.jar",
				"kafka/libs/kafka-clients-3.9.1.jar",
				"kafka/libs/kafka-clients-2.8.1.jar",
			},
			want: release.V4_2,
		},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			dir := createTree(t, append(test.files, test.start)...)
			start, _, _ := strings.Cut(test.start, " -> ")

			got := findByPath(t, dir, start)
			checkDetected(t, got, test.want)
			if !strings.Contains(got.From, "kafka-clients-") {
				t.Errorf("Find().From = %q, want a kafka-clients JAR", got.From)
			}
		})
	}
}

// The test starts with all sources and removes the deciding one in each step.
func TestFindPrecedence(t *testing.T) {
	const configJAR = "kafka/libs/kafka-clients-3.7.2.jar"
	const homeJAR = "home/libs/kafka-clients-3.6.2.jar"
	dir := createTree(t, "kafka/config/server.properties", configJAR, homeJAR)
	env := map[string]string{whichkafka.Variable: "4.1.1", whichkafka.Home: filepath.Join(dir, "home")}
	sources := whichkafka.Sources{
		Flag:         "4.2",
		LookupEnv:    lookupIn(env),
		Settings:     "3.9",
		SettingsName: ".kraftctl.yaml",
		Images:       new(release.V3_8),
		Paths:        []string{filepath.Join(dir, "kafka/config/server.properties")},
		Directory:    func() whichkafka.Result { return whichkafka.Result{Release: release.V3_5, From: "the log"} },
	}

	steps := []struct {
		want   release.Release
		from   string
		remove func()
	}{
		{want: release.V4_2, from: "--kafka-version", remove: func() { sources.Flag = "" }},
		{want: release.V4_1, from: "KRAFTCTL_KAFKA_VERSION", remove: func() { delete(env, whichkafka.Variable) }},
		{want: release.V3_9, from: ".kraftctl.yaml", remove: func() { sources.Settings = "" }},
		{want: release.V3_8, from: "image tags", remove: func() { sources.Images = nil }},
		{want: release.V3_7, from: filepath.Join(dir, configJAR), remove: func() { sources.Paths = nil }},
		{want: release.V3_6, from: filepath.Join(dir, homeJAR), remove: func() { delete(env, whichkafka.Home) }},
		{want: release.V3_5, from: "the log", remove: func() { sources.Directory = nil }},
	}
	for _, step := range steps {
		got := mustFind(t, sources)
		checkDetected(t, got, step.want)
		if got.From != step.from {
			t.Errorf("Find().From = %q, want %q", got.From, step.from)
		}
		step.remove()
	}

	got := mustFind(t, sources)
	if got.Guess == "" {
		t.Errorf("Find() without sources = %+v, want a guess", got)
	}
	if got.From != "" {
		t.Errorf("Find() without sources is from %q, want no source", got.From)
	}
	if got.Release != release.Newest() {
		t.Errorf("Find() without sources has version %v, want %v", got.Release, release.Newest())
	}
}

func TestInvalidFlagDoesNotFallBack(t *testing.T) {
	sources := whichkafka.Sources{LookupEnv: lookupIn(nil), Flag: "2.8", Settings: "3.9"}
	_, err := sources.Find()

	if _, isUnknown := errors.AsType[*release.UnknownError](err); !isUnknown {
		t.Fatalf("Find() with flag 2.8 returned %v, want an UnknownError", err)
	}
	if !strings.HasPrefix(err.Error(), "--kafka-version: ") {
		t.Errorf("Find() with flag 2.8 returned %q, want an error that names the flag", err)
	}
}

func TestUnsupportedJARIsAGuess(t *testing.T) {
	dir := createTree(t, "bin/kafka-storage", "libs/kafka-clients-9.0.0.jar")
	sources := whichkafka.Sources{
		LookupEnv: lookupIn(map[string]string{whichkafka.Home: dir}),
		Paths:     []string{filepath.Join(dir, "bin", "kafka-storage")},
	}

	got := mustFind(t, sources)
	if got.Guess == "" {
		t.Errorf("Find() = %+v, want a guess", got)
	}
	if want := "kafka-clients-9.0.0.jar"; !strings.HasSuffix(got.From, want) {
		t.Errorf("Find().From = %q, want suffix %q", got.From, want)
	}
}

func TestFindTerminatesOnLinkLoop(t *testing.T) {
	dir := createTree(t, "a/b/c/loop -> loop")
	if got := findByPath(t, dir, "a/b/c/loop"); got.Guess == "" {
		t.Errorf("Find() = %+v, want a guess", got)
	}
}
