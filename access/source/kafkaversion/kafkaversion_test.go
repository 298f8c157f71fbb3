package kafkaversion_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/access/source/kafkaversion"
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
func mustFind(t *testing.T, sources kafkaversion.Sources) kafkaversion.Result {
	t.Helper()
	result, err := sources.Find()
	if err != nil {
		t.Fatalf("Find() with %+v failed: %v", sources, err)
	}
	return result
}

// checkDetected checks that a result has the wanted version, and is not a guess.
func checkDetected(t *testing.T, got kafkaversion.Result, want release.Release) {
	t.Helper()
	if got.Guess != "" {
		t.Errorf("Find() = %+v, want no guess", got)
	}
	if got.Release != want {
		t.Errorf("Find() = %+v, want version %v", got, want)
	}
}

// findByPath returns the version that is detected from one file below dir.
func findByPath(t *testing.T, dir, name string) kafkaversion.Result {
	t.Helper()
	sources := kafkaversion.Sources{
		LookupEnv: lookupIn(nil),
		Paths:     []string{filepath.Join(dir, filepath.FromSlash(name))},
	}
	return mustFind(t, sources)
}

// TestFindDetectsInstallations uses the layouts and JAR names of real distributions.
func TestFindDetectsInstallations(t *testing.T) {
	tests := map[string]struct {
		start string   // the entry at which the search starts
		files []string // the other entries, in the notation of createTree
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

// TestFindPrecedence checks that each source decides if all sources before it are missing.
func TestFindPrecedence(t *testing.T) {
	const (
		configFile = "kafka/config/server.properties"
		configJAR  = "kafka/libs/kafka-clients-3.7.2.jar"
		homeJAR    = "home/libs/kafka-clients-3.6.2.jar"
	)
	dir := createTree(t, configFile, configJAR, homeJAR)

	// The sources are in order of precedence, and each one has a different version.
	tests := []struct {
		name     string
		add      func(sources *kafkaversion.Sources, env map[string]string)
		want     release.Release
		wantFrom string
	}{
		{
			name:     "flag",
			add:      func(s *kafkaversion.Sources, _ map[string]string) { s.Flag = "4.2" },
			want:     release.V4_2,
			wantFrom: "--kafka-version",
		},
		{
			name:     "variable",
			add:      func(_ *kafkaversion.Sources, env map[string]string) { env[kafkaversion.Variable] = "4.1.1" },
			want:     release.V4_1,
			wantFrom: "KRAFTCTL_KAFKA_VERSION",
		},
		{
			name:     "settings file",
			add:      func(s *kafkaversion.Sources, _ map[string]string) { s.Settings = "3.9" },
			want:     release.V3_9,
			wantFrom: ".kraftctl.yaml",
		},
		{
			name: "manifests",
			add: func(s *kafkaversion.Sources, _ map[string]string) {
				s.Manifests = kafkaversion.Result{Release: release.V3_8, From: "image tags"}
			},
			want:     release.V3_8,
			wantFrom: "image tags",
		},
		{
			name: "installation of the configuration",
			add: func(s *kafkaversion.Sources, _ map[string]string) {
				s.Paths = []string{filepath.Join(dir, configFile)}
			},
			want:     release.V3_7,
			wantFrom: filepath.Join(dir, configJAR),
		},
		{
			name: "KAFKA_HOME",
			add: func(_ *kafkaversion.Sources, env map[string]string) {
				env[kafkaversion.Home] = filepath.Join(dir, "home")
			},
			want:     release.V3_6,
			wantFrom: filepath.Join(dir, homeJAR),
		},
	}
	for i, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			env := map[string]string{}
			sources := kafkaversion.Sources{LookupEnv: lookupIn(env), SettingsName: ".kraftctl.yaml", IsLocal: true}
			for _, source := range tests[i:] {
				source.add(&sources, env)
			}

			got := mustFind(t, sources)
			checkDetected(t, got, test.want)
			if got.From != test.wantFrom {
				t.Errorf("Find().From = %q, want %q", got.From, test.wantFrom)
			}
		})
	}
}

func TestFindGuessesWithoutSources(t *testing.T) {
	sources := kafkaversion.Sources{LookupEnv: lookupIn(nil), SettingsName: ".kraftctl.yaml"}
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
	sources := kafkaversion.Sources{LookupEnv: lookupIn(nil), Flag: "2.8", Settings: "3.9"}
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
	sources := kafkaversion.Sources{
		LookupEnv: lookupIn(map[string]string{kafkaversion.Home: dir}),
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
