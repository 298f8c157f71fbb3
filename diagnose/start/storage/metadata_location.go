package storage

import (
	"fmt"
	"path/filepath"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/infer"
	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

var metadataLogElsewhere = finding.Register(finding.Rule{
	Slug:     "metadata-log-elsewhere",
	Severity: finding.Error,
	What: "The metadata log is not in the configured directory. This happens when you reorder log.dirs or " +
		"change metadata.log.dir.",
	Why: "The node will fail to start.",
	Fix: "Set metadata.log.dir to the directory that contains __cluster_metadata-0.",
})

// MetadataLocationCheck predicts an exit if a log directory other than metadata.log.dir
// has a metadata log. It follows kafka.server.KafkaRaftServer.initializeLogDirs.
var MetadataLocationCheck = &check.Check{
	Subject:      "the log directories",
	Needs:        facts.KindDirectories,
	FindsHazards: true,
	EachNode:     checkMetadataLocation,
}

func checkMetadataLocation(p *check.Pass, n *check.Node) {
	for _, dir := range n.Facts.Directories {
		if !n.Facts.HasMisplacedLogIn(dir) || dir.Meta.Value.State != facts.Formatted {
			continue
		}
		f := metadataLogElsewhere.At(n.Place("metadata.log.dir", "log.dirs", "log.dir"),
			"the metadata log of %s is in directory %s, but Kafka expects it in %s",
			n.Title(), dir.Path, n.MetadataLogDir)
		f.Fix = finding.Fixf("Set metadata.log.dir=%s in %s.", dir.Path, n.SettingsLocation())
		if n.MetadataDirectory().HasMetadataLog {
			f = f.WithEvidence(n.MetadataLogDir + " also has a metadata log, and one of the two is outdated")
			f.Fix = finding.Casef("If the node last ran with the log in %s", dir.Path).Then(f.Fix).
				Thenf("To use %s again, follow the runbook afterward.", n.MetadataLogDir).
				Casef("If the node last ran with the log in %s", n.MetadataLogDir).
				Then(setUnusedLogAsideFix(p, n, dir)).
				See("two-metadata-logs")
		}

		// A voter is identified by the ID of its metadata log directory, so it could no longer vote
		// once its log is moved to a newly formatted one (seen on 4.3.1).
		if len(infer.PlannedDirectories(n.Facts)) > 0 {
			p.Hazard(check.Hazard{Finding: f, Remedy: check.FixOnly})
		}
		p.Exit(n, f, fmt.Sprintf(
			"Found unexpected metadata location in data directory `%s` (the configured metadata directory is %s).",
			filepath.Join(dir.Path, metalog.PartitionDir), n.MetadataLogDir))
		n.MarkFaulty(facts.KindDirectories | facts.KindMetadataLog)
	}
}

// setUnusedLogAsideFix returns the step that keeps dir as a log directory without its metadata log. A
// replaced disk that returns can have the only records of some partitions.
func setUnusedLogAsideFix(p *check.Pass, n *check.Node, dir *facts.Directory) finding.Fix {
	hasOtherVoter := !n.IsController() || len(n.KnownVoterIDs()) > 1
	hasOtherCopy := hasOtherVoter && p.Cluster.LiveMetadata.Known()
	return finding.Fixf("While %s is stopped, set the other log aside.", n.Title()).
		Run(copies.MoveAsideCommand(dir.Path, infer.MetadataVersion(p))).
		Risky(risky.SetUnusedMetadataLogAside, risky.Observed{risky.OtherVotersHaveMetadata: hasOtherCopy})
}
