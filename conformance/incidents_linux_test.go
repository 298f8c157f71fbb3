//go:build conformance && linux

package conformance

import (
	"cmp"
	"flag"
	"fmt"
	"path/filepath"
	"slices"
	"testing"

	"golang.org/x/sync/errgroup"

	"github.com/kraftctl/kraftctl/testkit/incident"
)

// The files incidents_*_test.go record incidents on real Kafka: what each producer experienced, and copies
// of the disks. The judges need only those recordings; see package [incident].

var (
	incidentSeeds = flag.String("incidents", "5,6", "the seeds for TestRandomIncidents, such as 7,21-24")
	recordingsDir = flag.String("recordings", "", "keep the incidents in this directory, and reuse those that it has")
)

func TestRandomIncidents(t *testing.T) {
	beginParallel(t)
	recordings := recordIncidents(t, parseNumberRanges(t, *incidentSeeds), cmp.Or(*recordingsDir, t.TempDir()))
	t.Run("timeline", func(t *testing.T) { judgeTimelines(t, recordings) })
	t.Run("doctor", func(t *testing.T) { judgeDiagnoses(t, recordings) })
}

// recordIncidents returns the recordings of seeds in dir. It runs Kafka only for those that dir lacks.
func recordIncidents(t *testing.T, seeds []int, dir string) []*incident.Recording {
	t.Helper()
	dirOf := func(seed int) string { return filepath.Join(dir, fmt.Sprint(seed)) }

	hosts := map[string]*sharedHost{}
	var missing []int
	for _, seed := range seeds {
		if exists(filepath.Join(dirOf(seed), incident.File)) {
			continue
		}
		missing = append(missing, seed)
		if version := planIncident(seed).shape.version; hosts[version] == nil {
			hosts[version] = newSharedHost(t, version, incidentHosts().jvmFlag(t))
		}
	}

	var group errgroup.Group
	group.SetLimit(*parallelClusters)
	for _, seed := range missing {
		group.Go(func() error {
			t.Run(fmt.Sprint("record ", seed), func(t *testing.T) {
				recordIncident(t, hosts[planIncident(seed).shape.version], seed, dirOf(seed))
			})
			return nil
		})
	}
	_ = group.Wait() // the subtests report their own failures

	var recordings []*incident.Recording
	for _, seed := range seeds {
		if recording, err := incident.Load(dirOf(seed)); err != nil {
			t.Errorf("seed %d has no recording: %v", seed, err)
		} else {
			recordings = append(recordings, recording)
		}
	}
	return recordings
}

// minStallsForTargets is the size of a sample in which one unlucky fault no longer decides a percentage.
const minStallsForTargets = 100

// judgeTimelines prints a line for each recording, and the total.
func judgeTimelines(t *testing.T, recordings []*incident.Recording) {
	run := func(args ...string) (string, error) {
		got := runCommand(t, "", kraftctl(t), append([]string{"inspect", "timeline"}, args...)...)
		if got.code != exitOK {
			return "", fmt.Errorf("inspect timeline %q failed with %v", args, got)
		}
		return got.stdout, nil
	}

	var total incident.Score
	for _, r := range recordings {
		score, err := incident.Judge(r, t.TempDir(), run)
		if err != nil {
			t.Errorf("seed %d: %v", r.Seed, err)
		}
		fmt.Printf("INCIDENT %d | %s | %v\n", r.Seed, r.Description, &score)
		for _, stall := range score.Missed {
			fmt.Printf("  not listed: %s\n", stall)
		}
		for _, fault := range slices.Concat(score.Outside, score.Inventions, score.Conflicts) {
			t.Errorf("seed %d: %s", r.Seed, fault)
		}
		total.Add(score)
	}

	fmt.Printf("INCIDENTS | %v\n", &total)
	if total.Stalls >= minStallsForTargets {
		for _, target := range total.MissedTargets() {
			t.Error(target)
		}
	}
}
