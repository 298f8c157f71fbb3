package doctor

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/forecast"
	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/inspect/preflight"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/validate"
)

func (e *examination) configurations() *validate.Report {
	if len(e.sources.Sources) == 0 {
		return &validate.Report{}
	}
	settings, err := cli.LoadSettings("")
	if err != nil {
		e.skip("configurations", err)
		return &validate.Report{}
	}
	e.checked("configurations")
	r := validate.Check(e.sources.Sources, validate.Options{
		Release: e.release, Reading: e.readAs, Partial: e.sources.Partial, Settings: settings,
		Metas: slices.Concat(e.sources.Metas, validate.OnDisk(fsx.OS{}, e.sources, e.release, e.readAs)),
	})
	for _, file := range r.Files {
		if file.Error != "" {
			e.skip(file.Path, errors.New(file.Error))
		}
	}
	return r
}

// mistakes reports what validate has found. What a node runs with does not keep it from running, and what it advertises never does.
func (e *examination) mistakes(r *validate.Report) {
	for _, f := range r.Findings {
		if n := e.owner(f.File); n != nil && (n.ready || strings.HasPrefix(f.Rule, "advertised-")) {
			f.Severity = min(f.Severity, finding.Warning)
		}
		if f.Severity > finding.Info {
			e.add(f)
		}
	}
}

// directories checks that the log directories can be written, and of those without a configuration whether the release can load them.
func (e *examination) directories() {
	for _, n := range e.nodes {
		e.checked("log directories")
		for _, dir := range n.Directories() {
			e.add(forecast.DiskProblems(collect.ReadDirectory(n.Disk, dir, false))...)
		}
	}
	if len(e.dirs) == 0 {
		return
	}
	for _, dir := range e.dirs {
		e.add(forecast.DiskProblems(collect.ReadDirectory(fsx.OS{}, dir, false))...)
	}
	_, logs, err := cli.Logs(cli.OpenNodeDirs(e.app, e.dirs))
	if err != nil {
		e.skip(strings.Join(e.dirs, ", "), err)
		return
	}
	e.checked("log directories")
	clusters := map[string][]*metalog.Log{}
	for _, log := range logs {
		if id := e.preflight(log); id != "" {
			clusters[id] = append(clusters[id], log)
		}
	}
	if len(clusters) < 2 {
		e.copies(logs)
		return
	}
	e.differentClusters(clusters)
	for _, id := range slices.Sorted(maps.Keys(clusters)) {
		e.copies(clusters[id])
	}
}

// preflight checks whether the release can load a directory, and says to which cluster it belongs.
func (e *examination) preflight(log *metalog.Log) (cluster string) {
	r, err := preflight.Check(log, preflight.Options{Release: e.release})
	if err != nil {
		e.skip(log.LogDir().Path, err)
		return ""
	}
	for _, f := range r.Findings {
		if f.Severity == finding.Info {
			continue
		}
		one := f.WithLocation().WithEvidence(f.Details...)
		one.Place = finding.Place{File: cmp.Or(f.File, r.Directory)}
		if len(f.Log) > 0 {
			one.Why += " Kafka will log: " + strings.Join(f.Log, "; or: ")
		}
		e.add(one)
	}
	return r.ClusterID
}

// differentClusters reports a node whose directory belongs to another cluster than those of the others. Where there are several nodes of each
// cluster, a machine has several clusters.
func (e *examination) differentClusters(clusters map[string][]*metalog.Log) {
	var parts []string
	var alone string
	for id, logs := range clusters {
		var dirs []string
		nodes := map[int32]bool{}
		for _, log := range logs {
			p, _ := log.LogDir().Properties() // its cluster ID could be read
			dirs, nodes[p.NodeID] = append(dirs, log.LogDir().Path), true
		}
		slices.Sort(dirs)
		parts = append(parts, fmt.Sprintf("cluster ID %s: %s", id, text.And(dirs)))
		if len(nodes) == 1 && (alone == "" || dirs[0] < alone) {
			alone = dirs[0]
		}
	}
	if alone == "" {
		return
	}
	slices.Sort(parts)
	f := forecast.OtherCluster.At(finding.Place{File: alone}, "the log directories have different cluster IDs").WithEvidence(parts...)
	f.Fix = "If these directories should belong to one cluster, find the disk that belongs to another cluster, " +
		"and mount the correct disk in its place. Do not format the disk."
	e.add(f)
}

func (e *examination) copies(logs []*metalog.Log) {
	logs = slices.DeleteFunc(slices.Clone(logs), func(log *metalog.Log) bool { return !log.LogDir().HasMetadata() })
	if len(logs) == 0 {
		e.skip("partitions", errors.New("no metadata log was found"))
		return
	}
	best := logs[0]
	if len(logs) > 1 {
		answer, err := copies.AssessLogs(logs)
		if err != nil {
			e.skip("partitions", err)
			return
		}
		best = answer.Best().Log
		if f := forecast.UnsafeElection(collect.SummarizeComparison(answer)); f != nil {
			e.add(*f)
		}
	}

	// Either the metadata log was deleted, or it is in another log directory of the node.
	// The directory alone does not show which, and its bootstrap snapshot has no partitions.
	_, err := best.Stat(best.LogDir().FileName("recovery-point-offset-checkpoint"))
	if usedByBroker := err == nil; usedByBroker && len(best.Segments)+len(best.Snapshots) == 0 {
		e.skip("partitions", fmt.Errorf("directory %q was used by a broker but has no metadata log; "+
			"to check whether the log was deleted, pass the node's configuration with -c", best.LogDir().Path))
		return
	}

	state, err := image.Load(best, image.End, nil)
	if err != nil {
		e.skip("partitions", err)
		return
	}
	e.checked("partitions")
	(&cluster{examination: e}).brokers(state, best.LogDir().Path, false)
}
