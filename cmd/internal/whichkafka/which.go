// Package whichkafka answers, for every command, which Kafka release it is to act as. It asks in this order and takes the first answer:
//
//  1. the flag --kafka-version
//  2. the environment variable KRAFTCTL_KAFKA_VERSION
//  3. kafka-version in .kraftctl.yaml
//  4. the tags of the images that the configurations are for
//  5. the kafka-clients jar of the installation that the program or the configuration belongs to
//  6. the kafka-clients jar in $KAFKA_HOME
//  7. the kafka-clients jar of the installation whose kafka-server-start is on the PATH
//  8. the metadata.version of the log directory itself
//
// An answer always says where it came from. Where there is none, it is a guess, and the caller decides: what writes must not guess.
package whichkafka

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// Names of the sources that a person sets.
const (
	Flag     = "--kafka-version"
	Variable = "KRAFTCTL_KAFKA_VERSION"
	Home     = "KAFKA_HOME"
)

// A Question holds the places that may name the Kafka release of a command. Empty ones are skipped.
type Question struct {
	Flag      string
	LookupEnv func(key string) (string, bool)
	// Settings is the kafka-version of the settings file SettingsName.
	Settings, SettingsName string
	Images                 *release.Release // the release that the image tags agree on
	// Paths are the program, when it stands in for one of Kafka's, and the configurations.
	Paths     []string
	Directory func() Answer // reads the release off the log directory; without From, it has none
}

// Answer is a release and where it was read.
type Answer struct {
	Release release.Release
	Patch   release.Patch // the zero value if the source has no patch number
	From    string        // a flag, a variable, a file, or "image tags"; it fits after "from"
	// Guess is the reason why the release is unknown. Release is then the newest, and From the jar of a release that kraftctl does not know, or empty.
	Guess string
}

// Find answers the question. The error is a *release.UnknownError for a text that is no release.
func (q Question) Find() (Answer, error) {
	env := func(key string) string {
		value, _ := q.LookupEnv(key)
		return value
	}
	for _, named := range []struct{ text, from string }{
		{q.Flag, Flag}, {env(Variable), Variable}, {q.Settings, q.SettingsName},
	} {
		if named.text == "" {
			continue
		}
		r, err := release.Parse(named.text)
		if err != nil {
			return Answer{}, fmt.Errorf("%s: %w", named.from, err)
		}
		return Answer{Release: r, Patch: release.PatchOf(named.text), From: named.from}, nil
	}
	if q.Images != nil {
		return Answer{Release: *q.Images, From: "image tags"}, nil
	}
	for _, path := range q.Paths {
		if answer := installationOf(path); answer.From != "" {
			return answer, nil
		}
	}
	var answer Answer
	if home := env(Home); home != "" {
		answer = jarIn(home, places[:archivePlaces])
	}
	if answer.From == "" {
		if script := StartScriptOnPath(env("PATH")); script != "" {
			answer = installationOf(script)
		}
	}
	if answer.From == "" && q.Directory != nil {
		answer = q.Directory()
	}
	if answer.From == "" {
		answer = Answer{Release: release.Newest(), Guess: "cannot detect the Kafka version"}
	}
	return answer, nil
}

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

// installationOf returns the version of the installation that contains path or a target of
// its symbolic links.
func installationOf(path string) Answer {
	for _, link := range Links(path) {
		if answer := around(link); answer.From != "" {
			return answer
		}
	}
	return Answer{}
}

// places are where installations keep their jars, seen from the directory they are installed in: archives of Apache and of Confluent, the
// one Homebrew keeps, and packages, whose bin and etc they share with other programs.
var places = []string{"libs", "libexec/libs", "share/java/kafka", "usr/share/java/kafka", "opt/kafka/libexec/libs"}

// archivePlaces is how many of the places lie in a directory of Kafka's own.
const archivePlaces = 3

const (
	maxLinks  = 40 // bounds how many links are followed from a path to the file
	maxLevels = 3  // how many directories are looked at on the way up: config/kraft/server.properties has three
)

// Links returns a path, what it links to, and so on.
func Links(path string) []string {
	paths := []string{path}
	for len(paths) <= maxLinks {
		target, err := os.Readlink(path)
		if err != nil {
			break
		}
		if !filepath.IsAbs(target) {
			target = filepath.Join(filepath.Dir(path), target)
		}
		path = target
		paths = append(paths, path)
	}
	return paths
}

// around looks above a path for the directory that its Kafka is installed in.
func around(path string) Answer {
	absolute, err := filepath.Abs(path)
	if err != nil {
		return Answer{}
	}
	dir := absolute
	if info, err := os.Stat(absolute); err != nil || !info.IsDir() {
		dir = filepath.Dir(absolute)
	}
	for range maxLevels {
		if found := jarIn(dir, places[:archivePlaces]); found.From != "" {
			return found
		}
		parent := filepath.Dir(dir)
		if name := filepath.Base(dir); name == "bin" || name == "etc" {
			return jarIn(parent, places)
		}
		dir = parent
	}
	return Answer{}
}

// jarIn answers with the newest kafka-clients jar of an installation. One of a release we do not know counts when there is no other.
func jarIn(home string, places []string) (found Answer) {
	for _, place := range places {
		libs := filepath.Join(home, filepath.FromSlash(place))
		entries, _ := fsx.OS{}.ReadDir(libs) // most places are not there
		for _, entry := range entries {
			version, named := strings.CutPrefix(entry.Name(), "kafka-clients-")
			version, isJar := strings.CutSuffix(version, ".jar")
			if !named || !isJar {
				continue
			}
			jar := filepath.Join(libs, entry.Name())
			switch r, err := release.Parse(version); {
			case err == nil && (found.From == "" || found.Guess != "" || r > found.Release):
				found = Answer{Release: r, Patch: release.PatchOf(version), From: jar}
			case found.From == "":
				guess := fmt.Sprintf("%s is from an unsupported Kafka version (kraftctl supports %s to %s)",
					jar, release.Oldest(), release.Newest())
				found = Answer{Release: release.Newest(), From: jar, Guess: guess}
			}
		}
		if found.From != "" {
			break
		}
	}
	return found
}
