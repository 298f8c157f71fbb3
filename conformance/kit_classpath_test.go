//go:build conformance

package conformance

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
)

// A kafkaRelease is a released version of Apache Kafka whose jars Maven has fetched.
type kafkaRelease struct {
	version   string // for example "3.9.2"
	classpath string // value for "java -cp"
	archive   string // path of a class data sharing archive, or empty
}

// mavenMutex serializes the runs of Maven, which interfere with each other when they write
// to the same local repository. It also guards the creation of class archives.
var mavenMutex sync.Mutex

// fetchKafka returns a Kafka release, and downloads its jars if they are not cached.
func fetchKafka(t *testing.T, version string) *kafkaRelease {
	t.Helper()
	mavenMutex.Lock()
	defer mavenMutex.Unlock()

	classpath, err := cachedClasspath(version)
	if err != nil {
		t.Fatalf("Kafka %s: %v", version, err)
	}
	k := &kafkaRelease{version: version, classpath: classpath}
	if slices.Contains(archivedVersions, version) {
		k.archive = classArchive(t, k)
	}
	return k
}

// newestVersion is the newest Kafka release that kraftctl supports. A test spells out a version only
// if it depends on that particular one.
const newestVersion = "4.4.0"

// archivedVersions are started often enough to repay the cost of a class archive.
var archivedVersions = []string{"3.9.2", "4.3.1", newestVersion}

// classArchive returns a class data sharing archive for a Kafka version, and creates it on the
// first call. The archive saves a third of the processor time of a server's startup.
func classArchive(t *testing.T, k *kafkaRelease) string {
	t.Helper()
	archive := filepath.Join(scratchDir, k.version+".jsa")
	if exists(archive) {
		return archive
	}

	n := newNode(t, k, 1, combinedRoles)
	n.jvmFlags = []string{"-XX:ArchiveClassesAtExit=" + archive}
	staticQuorum(t, n)
	n.format(t)

	// The JVM writes the archive when it exits after a typical run.
	n.start(t)
	n.waitUntilReady(t)
	mustRoundTripRecord(t, n.address())
	n.proc.stop(waitTimeout)
	return archive
}

// major returns the major version, for example "3" for 3.9.2.
func (k *kafkaRelease) major() string {
	major, _, _ := strings.Cut(k.version, ".")
	return major
}

// atLeast reports whether the release is the given minor version, such as "3.9", or newer.
func (k *kafkaRelease) atLeast(version string) bool {
	var major, minor, wantMajor, wantMinor int

	// Both versions are literals in the tests, so they are known to be well-formed.
	_, _ = fmt.Sscanf(k.version, "%d.%d", &major, &minor)
	_, _ = fmt.Sscanf(version, "%d.%d", &wantMajor, &wantMinor)

	if major != wantMajor {
		return major > wantMajor
	}
	return minor >= wantMinor
}

// cachedClasspath returns the class path of a Kafka version. It runs Maven unless the
// class path is cached and all of its jars still exist.
func cachedClasspath(version string) (string, error) {
	dir, err := cacheDir()
	if err != nil {
		return "", err
	}
	pom, err := os.ReadFile(filepath.Join("pom", "pom.xml"))
	if err != nil {
		return "", err
	}

	// The name contains a hash of the POM, so that editing the POM invalidates the cache.
	file := filepath.Join(dir, fmt.Sprintf("%s-%.6x.classpath", version, sha256.Sum256(pom)))
	if cached, err := os.ReadFile(file); err == nil && jarsExist(string(cached)) {
		return string(cached), nil
	}

	if err := resolveClasspath(version, file); err != nil {
		return "", err
	}
	resolved, err := os.ReadFile(file)
	return string(bytes.TrimSpace(resolved)), err
}

// cacheDir returns the directory for cached class paths, and creates it if necessary.
func cacheDir() (string, error) {
	dir := os.Getenv("KRAFTCTL_CONFORMANCE_CACHE")
	if dir == "" {
		home, err := os.UserCacheDir()
		if err != nil {
			return "", err
		}
		dir = filepath.Join(home, "kraftctl-conformance")
	}
	return dir, os.MkdirAll(dir, 0o755)
}

// resolveClasspath runs Maven to download a Kafka version and write its class path to
// file.
func resolveClasspath(version, file string) error {
	profiles := []string{"tools"}
	if !strings.HasPrefix(version, "3.") {
		// Only Kafka 3.x brings its own logging backend.
		profiles = append(profiles, "simplelogger")
	}

	maven := exec.Command("mvn", "-q", "-B", "-f", filepath.Join("pom", "pom.xml"), "-Dkafka.version="+version,
		"-P"+strings.Join(profiles, ","), "dependency:build-classpath", "-Dmdep.outputFile="+file)
	if out, err := maven.CombinedOutput(); err != nil {
		return fmt.Errorf("mvn could not resolve the class path: %w\n%s", err, out)
	}
	return nil
}

// jarsExist reports whether classpath is not empty and all of its entries exist.
func jarsExist(classpath string) bool {
	for _, jar := range filepath.SplitList(strings.TrimSpace(classpath)) {
		if _, err := os.Stat(jar); err != nil {
			return false
		}
	}
	return classpath != ""
}
