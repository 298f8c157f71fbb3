// This file locates Kafka installations and reads their version from the name of the
// kafka-clients JAR. Its functions return the zero Result if they find no installation.

package kafkaversion

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/kraft/release"
)

var (
	// archiveLibDirs are the JAR directories relative to a directory that holds only Kafka:
	// an Apache archive, a Homebrew keg and a Confluent archive.
	archiveLibDirs = []string{"libs", "libexec/libs", "share/java/kafka"}

	// prefixLibDirs are the JAR directories relative to the parent of bin or etc. In addition
	// to archives, they cover packages, which share bin and etc with other programs.
	prefixLibDirs = []string{
		"libs", "libexec/libs", "share/java/kafka", "usr/share/java/kafka", "opt/kafka/libexec/libs",
	}
)

const (
	maxLinks  = 40 // symbolic links to follow, in case they form a loop
	maxLevels = 3  // parent directories to search; config/kraft/server.properties needs three
)

// StartScripts are the names of the script that starts a node, in Apache Kafka and in the
// Confluent and Homebrew packages.
var StartScripts = []string{"kafka-server-start.sh", "kafka-server-start"}

// StartScriptOnPath returns the first start script in searchPath, which is a value of PATH,
// or "" if there is none. Relative entries are skipped.
func StartScriptOnPath(searchPath string) string {
	for _, dir := range filepath.SplitList(searchPath) {
		if !filepath.IsAbs(dir) {
			continue
		}
		for _, name := range StartScripts {
			if script, err := exec.LookPath(filepath.Join(dir, name)); err == nil {
				return script
			}
		}
	}
	return ""
}

// Links returns path, followed by each target in its chain of symbolic links.
func Links(path string) []string {
	paths := []string{path}
	for len(paths) <= maxLinks {
		target, err := os.Readlink(path)
		if err != nil {
			break // path is not a link, or does not exist
		}
		if !filepath.IsAbs(target) {
			target = filepath.Join(filepath.Dir(path), target)
		}
		path = target
		paths = append(paths, path)
	}
	return paths
}

// installationOf returns the version of the installation that contains path or a target of
// its symbolic links.
func installationOf(path string) Result {
	for _, link := range Links(path) {
		if result := searchParents(link); result.isFound() {
			return result
		}
	}
	return Result{}
}

// searchParents looks for an installation in the directories that contain path.
func searchParents(path string) Result {
	dir, err := filepath.Abs(path)
	if err != nil {
		return Result{}
	}
	if info, err := os.Stat(dir); err != nil || !info.IsDir() {
		dir = filepath.Dir(dir)
	}

	for range maxLevels {
		if result := findClientsJAR(dir, archiveLibDirs); result.isFound() {
			return result
		}

		// The parent of bin or etc is an installation prefix, where the search ends.
		parent := filepath.Dir(dir)
		if name := filepath.Base(dir); name == "bin" || name == "etc" {
			return findClientsJAR(parent, prefixLibDirs)
		}
		dir = parent
	}
	return Result{}
}

// findClientsJAR returns the version in the first of libDirs below root that contains a
// kafka-clients JAR.
func findClientsJAR(root string, libDirs []string) Result {
	for _, libDir := range libDirs {
		dir := filepath.Join(root, filepath.FromSlash(libDir))
		if result := newestClientsJAR(dir); result.isFound() {
			return result
		}
	}
	return Result{}
}

// newestClientsJAR returns the newest supported kafka-clients version in dir. If there are
// only unsupported versions, it returns a guess.
func newestClientsJAR(dir string) Result {
	entries, _ := fsx.OS{}.ReadDir(dir) // Most candidate directories do not exist.

	var best Result
	for _, entry := range entries {
		suffix, hasPrefix := strings.CutPrefix(entry.Name(), "kafka-clients-")
		versionText, hasSuffix := strings.CutSuffix(suffix, ".jar")
		if !hasPrefix || !hasSuffix {
			continue
		}

		jar := filepath.Join(dir, entry.Name())
		version, err := release.Parse(versionText)
		if err != nil {
			if !best.isFound() {
				best = guessForUnsupportedJAR(jar)
			}
			continue
		}
		if !best.isSupported() || version > best.Release {
			best = Result{Release: version, Patch: release.PatchOf(versionText), From: jar}
		}
	}
	return best
}

// guessForUnsupportedJAR returns the result for a kafka-clients JAR whose version kraftctl
// does not support.
func guessForUnsupportedJAR(jar string) Result {
	reason := fmt.Sprintf("%s is from an unsupported Kafka version (kraftctl supports %s to %s)",
		jar, release.Oldest(), release.Newest())
	return Result{Release: release.Newest(), From: jar, Guess: reason}
}
