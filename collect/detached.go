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
	"github.com/kraftctl/kraftctl/internal/sliceutil"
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

// readDetached reads the log directories that the user passed without a configuration, and
// records them in unattributed. It returns a cluster with the stored metadata for each
// cluster ID among them.
func (s *Survey) readDetached(unattributed *Cluster) []*Cluster {
	var logs []*metalog.Log
	for _, node := range s.request.Set.Nodes {
		for _, dir := range node.Dirs {
			logs = append(logs, dir.Log)
			if dir.IsLocal {
				facts := ReadDirectory(fsx.OS{}, dir.Path, withoutReplicas)
				unattributed.DetachedDirectories = append(unattributed.DetachedDirectories, facts)
			}
		}
	}
	if len(logs) == 0 {
		return nil
	}

	logsByCluster := map[string][]*metalog.Log{}
	for _, log := range logs {
		detached := gather(func() (*DetachedLog, error) { return readDetachedLog(log, s.request.Version.Value) })
		if !detached.Known() {
			unattributed.addUnusable(log.LogDir().Path, detached.Reason)
			continue
		}
		unattributed.DetachedLogs = append(unattributed.DetachedLogs, detached.Value)
		if id := detached.Value.ClusterID; id != "" {
			logsByCluster[id] = append(logsByCluster[id], log)
		}
	}

	// If there is at most one cluster ID, the logs without an ID count as part of that cluster.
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
	report, _, err := preflight.Check(log, preflight.Options{Release: version})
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
		problem := describeLoadProblem(found, report.Directory)
		if found.DependsOnVersion() {
			detached.VersionProblems = append(detached.VersionProblems, problem)
		} else {
			detached.Problems = append(detached.Problems, problem)
		}
	}
	return detached, nil
}

// describeLoadProblem converts a finding about the log in dir, and adds what Kafka will log.
func describeLoadProblem(found preflight.Finding, dir string) finding.Finding {
	problem := found.WithLocation().WithEvidence(found.Details...)
	problem.Place = finding.Place{File: cmp.Or(found.File, dir)}
	if len(found.Log) > 0 {
		problem.Why += " Kafka will log: " + strings.Join(found.Log, "; or: ")
	}
	return problem
}

// readStoredCluster compares the logs of one cluster, and loads the most up-to-date one.
func (s *Survey) readStoredCluster(candidates []*metalog.Log) *Cluster {
	cluster := s.newCluster()
	logs := sliceutil.Filter(candidates, func(log *metalog.Log) bool { return log.LogDir().HasMetadata() })
	if len(logs) == 0 {
		reason := Reason{Cause: NotAvailable, Message: "no metadata log was found"}
		cluster.StoredMetadata = NotKnown[StoredMetadata](reason)
		return cluster
	}

	best := gather(func() (*metalog.Log, error) { return cluster.selectBestLog(logs) })
	if !best.Known() {
		cluster.StoredMetadata = NotKnown[StoredMetadata](best.Reason)
		return cluster
	}
	cluster.loadStoredLog(best.Value)
	return cluster
}

// selectBestLog returns the most up-to-date of logs, which must not be empty. If there are
// several logs, it also sets c.LogComparison.
func (c *Cluster) selectBestLog(logs []*metalog.Log) (*metalog.Log, error) {
	if len(logs) == 1 {
		return logs[0], nil
	}
	assessment, err := copies.AssessLogs(logs)
	if err != nil {
		return nil, err
	}
	c.LogComparison = Observe(newLogComparison(assessment))
	return assessment.Best().Log, nil
}

// loadStoredLog sets c.StoredMetadata and c.Recent from a log.
func (c *Cluster) loadStoredLog(log *metalog.Log) {
	// One replay of the log usually yields both facts.
	c.StoredMetadata = gather(func() (StoredMetadata, error) {
		state, recent, ok := timeline.LoadWithRecent(log)
		if !ok {
			return loadStoredMetadata(log)
		}
		c.Recent = Observe(recent)
		return StoredMetadata{Directory: log.LogDir().Path, State: &Metadata{state}}, nil
	})

	if c.StoredMetadata.Known() && !c.Recent.Known() {
		end := c.StoredMetadata.Value.State.Provenance
		c.Recent = gather(func() (*timeline.Recent, error) { return timeline.ReadRecent(log, end) })
	}
}

// loadStoredMetadata replays a log to its end.
func loadStoredMetadata(log *metalog.Log) (StoredMetadata, error) {
	dir := log.LogDir()

	// If a broker's directory has no metadata log, the log was either deleted or is in
	// another directory of the node. The directory alone does not show which, and its
	// bootstrap snapshot has no partitions.
	_, statErr := log.Stat(dir.FileName(recoveryPointFile))
	usedByBroker := statErr == nil
	isEmpty := len(log.Segments) == 0 && len(log.Snapshots) == 0
	if usedByBroker && isEmpty {
		return StoredMetadata{}, fmt.Errorf("directory %q was used by a broker but has no metadata log; "+
			"to check whether the log was deleted, pass the node's configuration with -c", dir.Path)
	}

	state, err := image.Load(log, image.End, nil)
	if err != nil {
		return StoredMetadata{}, err
	}
	return StoredMetadata{Directory: dir.Path, State: &Metadata{state}}, nil
}
