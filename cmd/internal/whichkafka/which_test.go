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

func noEnv(string) (string, bool) { return "", false }

// install makes empty files below a new directory, and links written as "name -> target".
func install(t *testing.T, names ...string) string {
	t.Helper()
	dir := t.TempDir()
	for _, name := range names {
		name, target, isLink := strings.Cut(name, " -> ")
		path := filepath.Join(dir, filepath.FromSlash(name))
		err := os.MkdirAll(filepath.Dir(path), 0o755)
		if err == nil && isLink {
			err = os.Symlink(filepath.FromSlash(target), path)
		} else if err == nil {
			err = os.WriteFile(path, nil, 0o644)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// The installations are those that people have; the names of the jars are real.
func TestInstallations(t *testing.T) {
	for _, c := range []struct {
		name, asked string
		want        release.Release
		files       []string
	}{
		{"archive, by link", "kafka/bin/kafka-storage.sh", release.V3_8, []string{
			"kafka/bin/kafka-storage.sh -> ../../kraftctl", "kafka/libs/kafka-clients-3.8.1.jar", "kafka/libs/kafka-clients-3.8.1-test.txt", "kraftctl",
		}},
		{"archive, by configuration", "kafka/config/kraft/server.properties", release.V4_1, []string{
			"kafka/config/kraft/server.properties", "kafka/libs/kafka-clients-4.1.2.jar", "kafka/libs/kafka-server-4.1.2.jar",
		}},
		{"a configuration that is a link", "kafka.properties", release.V4_0, []string{
			"kafka.properties -> opt/kafka/config/server.properties", "opt/kafka/config/server.properties", "opt/kafka/libs/kafka-clients-4.0.0.jar",
		}},
		{"Confluent's packages, by link", "usr/bin/kafka-storage", release.V3_9, []string{
			"usr/bin/kafka-storage", "usr/share/java/kafka/kafka-clients-7.9.1-ccs.jar",
		}},
		{"Confluent's packages, by configuration", "etc/kafka/kraft/server.properties", release.V4_1, []string{
			"etc/kafka/kraft/server.properties", "usr/share/java/kafka/kafka-clients-8.1.0-ccs.jar",
		}},
		{"Confluent's archive", "confluent-7.9.1/etc/kafka/server.properties", release.V3_9, []string{
			"confluent-7.9.1/etc/kafka/server.properties", "confluent-7.9.1/share/java/kafka/kafka-clients-7.9.1-ce.jar",
		}},
		{"Homebrew, by link", "bin/kafka-storage", release.V3_9, []string{
			"bin/kafka-storage -> ../Cellar/kafka/3.9.0/bin/kafka-storage", "Cellar/kafka/3.9.0/bin/kafka-storage",
			"Cellar/kafka/3.9.0/libexec/libs/kafka-clients-3.9.0.jar",
		}},
		{"Homebrew, by configuration", "etc/kafka/server.properties", release.V4_0, []string{
			"etc/kafka/server.properties", "opt/kafka -> ../Cellar/kafka/4.0.0", "Cellar/kafka/4.0.0/libexec/libs/kafka-clients-4.0.0.jar",
		}},
		{"Red Hat", "kafka/config/server.properties", release.V3_9, []string{
			"kafka/config/server.properties", "kafka/libs/kafka-clients-3.9.0.redhat-00001.jar",
		}},
		{"a patch of a vendor", "kafka/bin/kafka-storage.sh", release.V3_7, []string{
			"kafka/bin/kafka-storage.sh", "kafka/libs/kafka-clients-3.7.2.1.jar",
		}},
		{"two jars", "kafka/bin/kafka-storage.sh", release.V4_2, []string{
			"kafka/bin/kafka-storage.sh", "kafka/libs/kafka-clients-4.2.0.jar", "kafka/libs/kafka-clients-3.9.1.jar", "kafka/libs/kafka-clients-2.8.1.jar",
		}},
	} {
		dir := install(t, c.files...)
		got, err := whichkafka.Question{LookupEnv: noEnv, Paths: []string{filepath.Join(dir, filepath.FromSlash(c.asked))}}.Find()
		if err != nil || got.Guess != "" || got.Release != c.want || !strings.Contains(got.From, "kafka-clients-") {
			t.Errorf("%s: %v from %q, %v; want %v", c.name, got.Release, got.From, err, c.want)
		}
	}
}

// Each source is asked before those after it.
func TestOrder(t *testing.T) {
	dir := install(t, "kafka/config/server.properties", "kafka/libs/kafka-clients-3.7.2.jar", "home/libs/kafka-clients-3.6.2.jar")
	images := release.V3_8
	env := map[string]string{whichkafka.Variable: "4.1.1", whichkafka.Home: filepath.Join(dir, "home")}
	q := whichkafka.Question{
		Flag: "4.2", Settings: "3.9", SettingsName: ".kraftctl.yaml", Images: &images,
		LookupEnv: func(key string) (string, bool) { value, ok := env[key]; return value, ok },
		Paths:     []string{filepath.Join(dir, "kafka/config/server.properties")},
		Directory: func() whichkafka.Answer { return whichkafka.Answer{Release: release.V3_5, From: "the log"} },
	}
	for _, step := range []struct {
		want   release.Release
		from   string
		forget func()
	}{
		{release.V4_2, "--kafka-version", func() { q.Flag = "" }},
		{release.V4_1, "KRAFTCTL_KAFKA_VERSION", func() { delete(env, whichkafka.Variable) }},
		{release.V3_9, ".kraftctl.yaml", func() { q.Settings = "" }},
		{release.V3_8, "image tags", func() { q.Images = nil }},
		{release.V3_7, filepath.Join(dir, "kafka/libs/kafka-clients-3.7.2.jar"), func() { q.Paths = nil }},
		{release.V3_6, filepath.Join(dir, "home/libs/kafka-clients-3.6.2.jar"), func() { delete(env, whichkafka.Home) }},
		{release.V3_5, "the log", func() { q.Directory = nil }},
	} {
		if got, err := q.Find(); err != nil || got.Release != step.want || got.From != step.from || got.Guess != "" {
			t.Errorf("got %v from %q, %v; want %v from %q", got.Release, got.From, err, step.want, step.from)
		}
		step.forget()
	}
	if got, err := q.Find(); err != nil || got.Guess == "" || got.From != "" || got.Release != release.Newest() {
		t.Errorf("with nothing to go by: %+v, %v", got, err)
	}
}

// What names a release and is none is an error, never a reason to ask on.
func TestUnknown(t *testing.T) {
	var unknown *release.UnknownError
	if _, err := (whichkafka.Question{LookupEnv: noEnv, Flag: "2.8", Settings: "3.9"}).Find(); !errors.As(err, &unknown) || !strings.HasPrefix(err.Error(), "--kafka-version: ") {
		t.Error(err)
	}
	dir := install(t, "bin/kafka-storage", "libs/kafka-clients-9.0.0.jar")
	env := func(key string) (string, bool) {
		return map[string]string{whichkafka.Home: dir}[key], key == whichkafka.Home
	}
	got, err := whichkafka.Question{LookupEnv: env, Paths: []string{filepath.Join(dir, "bin", "kafka-storage")}}.Find()
	if err != nil || got.Guess == "" || !strings.HasSuffix(got.From, "kafka-clients-9.0.0.jar") {
		t.Error(got, err)
	}
}

// A loop of links ends.
func TestLoop(t *testing.T) {
	dir := install(t, "a/b/c/loop -> loop")
	if got, err := (whichkafka.Question{LookupEnv: noEnv, Paths: []string{filepath.Join(dir, "a/b/c/loop")}}).Find(); err != nil || got.Guess == "" {
		t.Errorf("got %v from %q", got.Release, got.From)
	}
}
