package collect

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/inspect/preflight"
	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// DetachedLog is the metadata log in a log directory whose configuration is not available.
// The log can be empty.
type DetachedLog struct {
	Directory string `json:"directory"`

	// ClusterID is empty if meta.properties cannot be read. NodeID is then meaningless.
	ClusterID string `json:"clusterId,omitempty"`
	NodeID    int32  `json:"nodeId"`

	// Problems are what every Kafka version will encounter when it loads the directory.
	// VersionProblems depend on [Cluster.Version].
	Problems        []finding.Finding `json:"problems,omitempty"`
	VersionProblems []finding.Finding `json:"versionProblems,omitempty"`
}

// StoredMetadata is the cluster metadata at the end of the log in a directory.
type StoredMetadata struct {
	Directory string    `json:"directory"`
	State     *Metadata `json:"state"`
}

// readDetached adds the directories without a configuration to rest. It returns a cluster
// with the stored metadata for each cluster ID among them.
func (s *Survey) readDetached(rest *Cluster) []*Cluster {
	paths := s.request.Targets.directories
	if len(paths) == 0 {
		return nil
	}
	for _, path := range paths {
		rest.DetachedDirectories = append(rest.DetachedDirectories, ReadDirectory(fsx.OS{}, path, false))
	}

	logs, err := s.request.OpenLogs(paths)
	if err != nil {
		rest.addUnusable(strings.Join(paths, ", "), fileErrorReason(err))
		return nil
	}

	logsByCluster := map[string][]*metalog.Log{}
	for _, log := range logs {
		detached := gather(func() (*DetachedLog, error) { return readDetachedLog(log, s.request.Version.Value) })
		if !detached.Known() {
			rest.addUnusable(log.LogDir().Path, detached.Reason)
			continue
		}
		rest.DetachedLogs = append(rest.DetachedLogs, detached.Value)
		if id := detached.Value.ClusterID; id != "" {
			logsByCluster[id] = append(logsByCluster[id], log)
		}
	}

	// Unless there are several clusters, a log without a cluster ID belongs to the others.
	if len(logsByCluster) < 2 {
		return []*Cluster{s.readStoredCluster(logs)}
	}
	var clusters []*Cluster
	for _, id := range slices.Sorted(maps.Keys(logsByCluster)) {
		clusters = append(clusters, s.readStoredCluster(logsByCluster[id]))
	}
	return clusters
}

// readDetachedLog checks whether the given Kafka version can load a metadata log.
func readDetachedLog(log *metalog.Log, version release.Release) (*DetachedLog, error) {
	report, err := preflight.Check(log, preflight.Options{Release: version})
	if err != nil {
		return nil, err
	}

	detached := &DetachedLog{Directory: log.LogDir().Path, ClusterID: report.ClusterID}
	if properties, err := log.LogDir().Properties(); err == nil {
		detached.NodeID = properties.NodeID
	}
	for _, found := range report.Findings {
		if found.Severity == finding.Info {
			continue
		}
		f := found.WithLocation().WithEvidence(found.Details...)
		f.Place = finding.Place{File: cmp.Or(found.File, report.Directory)}
		if len(found.Log) > 0 {
			f.Why += " Kafka will log: " + strings.Join(found.Log, "; or: ")
		}

		if found.DependsOnVersion() {
			detached.VersionProblems = append(detached.VersionProblems, f)
		} else {
			detached.Problems = append(detached.Problems, f)
		}
	}
	return detached, nil
}

// readStoredCluster compares the logs of one cluster, and loads the most up-to-date one.
func (s *Survey) readStoredCluster(logs []*metalog.Log) *Cluster {
	cluster := s.newCluster()
	logs = slices.DeleteFunc(slices.Clone(logs), func(log *metalog.Log) bool { return !log.LogDir().HasMetadata() })
	if len(logs) == 0 {
		reason := Reason{Cause: NotAvailable, Message: "no metadata log was found"}
		cluster.StoredMetadata = NotKnown[StoredMetadata](reason)
		return cluster
	}

	best := logs[0]
	cluster.StoredMetadata = gather(func() (StoredMetadata, error) {
		if len(logs) > 1 {
			assessment, err := copies.AssessLogs(logs)
			if err != nil {
				return StoredMetadata{}, err
			}
			cluster.LogComparison = Observe(summarizeComparison(assessment))
			best = assessment.Best().Log
		}

		if state, recent, ok := timeline.LoadWithRecent(best); ok {
			cluster.Recent = Observe(recent)
			return StoredMetadata{Directory: best.LogDir().Path, State: &Metadata{state}}, nil
		}
		return loadStoredMetadata(best)
	})
	if stored := cluster.StoredMetadata; stored.Known() && !cluster.Recent.Known() {
		end := stored.Value.State.Provenance
		cluster.Recent = gather(func() (*timeline.Recent, error) { return timeline.ReadRecent(best, end) })
	}
	return cluster
}

// loadStoredMetadata replays a log to its end.
func loadStoredMetadata(log *metalog.Log) (StoredMetadata, error) {
	dir := log.LogDir()

	// Either the metadata log was deleted, or it is in another log directory of the node.
	// The directory alone does not show which, and its bootstrap snapshot has no partitions.
	_, err := log.Stat(dir.FileName(recoveryPointFile))
	if usedByBroker := err == nil; usedByBroker && len(log.Segments)+len(log.Snapshots) == 0 {
		return StoredMetadata{}, fmt.Errorf("directory %q was used by a broker but has no metadata log; "+
			"to check whether the log was deleted, pass the node's configuration with -c", dir.Path)
	}

	state, err := image.Load(log, image.End, nil)
	if err != nil {
		return StoredMetadata{}, err
	}
	return StoredMetadata{Directory: dir.Path, State: &Metadata{state}}, nil
}
