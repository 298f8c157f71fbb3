package progress

import (
	"github.com/kraftctl/kraftctl/cluster/check/loading"
	"github.com/kraftctl/kraftctl/cluster/check/migration"
	"github.com/kraftctl/kraftctl/inspect/load/survey"
	"github.com/kraftctl/kraftctl/inspect/zkmigration"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/validate/rules"
)

// Readiness describes whether the cluster can be upgraded to Kafka 4.0 or later.
type Readiness struct {
	// Ready is set if there are no obstacles and the migration has no blockers.
	Ready bool `json:"ready"`
	// Reached is set if the metadata.version shows that the cluster already runs Kafka 4.
	Reached bool `json:"reached"`
	// Obstacles must be fixed before the upgrade, in addition to [Report.Blockers].
	Obstacles []finding.Finding `json:"obstacles"`
}

// checkKafka4Readiness checks the metadata log and the configuration files against Kafka
// 4.0. blockerCount is the number of blockers of the migration itself.
func checkKafka4Readiness(s *zkmigration.State, blockerCount int) Readiness {
	readiness := Readiness{Reached: s.HasReachedKafka4(), Obstacles: []finding.Finding{}}
	if !readiness.Reached {
		readiness.Obstacles = append(readiness.Obstacles, findMetadataObstacles(s)...)
		readiness.Obstacles = append(readiness.Obstacles, findConfigObstacles(s.Input.Configs)...)
	}

	readiness.Ready = len(readiness.Obstacles) == 0 && blockerCount == 0
	return readiness
}

// findMetadataObstacles returns the reasons why Kafka 4.0 cannot use the cluster's metadata.
func findMetadataObstacles(s *zkmigration.State) []finding.Finding {
	if s.IsNotStarted() || s.Stage == zkmigration.Unknown {
		f := migration.NotMigrated.At(s.ClusterPlace(),
			"the cluster runs in ZooKeeper mode, which Kafka 4 does not support")
		f.Fix = finding.Advice("Migrate to KRaft on Kafka 3.9 first.")
		return []finding.Finding{f}
	}
	if s.Kafka4Survey == nil {
		return nil
	}

	var obstacles []finding.Finding
	for obstacle, f := range loading.Findings(s.Kafka4Survey) {
		// Notes do not prevent a start, and meta.properties is not part of the metadata log.
		if obstacle.Effect == survey.Note || obstacle.IsAboutMetaProperties() {
			continue
		}

		f.Severity = finding.Error
		obstacles = append(obstacles, f)
	}
	return obstacles
}

// findConfigObstacles returns one finding for each file that Kafka 4.0 would reject.
func findConfigObstacles(configs []*zkmigration.Config) []finding.Finding {
	var obstacles []finding.Finding
	for _, c := range configs {
		refusal := c.Kafka4Verdict.Refusal

		var f finding.Finding
		switch {
		case c.IsZooKeeperBroker():
			f = migration.ConfigOnZooKeeper.At(c.PlaceOf(zkmigration.RolesKey),
				"the broker is configured for ZooKeeper, which Kafka 4 does not support")
			f.Fix = finding.Advice("Migrate the broker to KRaft on Kafka 3.9.")
		case refusal != nil:
			f = rules.KafkaRejects.Finding(finding.Place{File: c.File, Line: refusal.Pos.Line},
				"%s", refusal.Headline).WithEvidence("Kafka 4.0 rejects the configuration: " + refusal.Message)
			f.Fix = finding.Advice(refusal.Hint)
		default:
			continue
		}
		if c.HasID() {
			f.NodeID = new(c.ID)
		}
		obstacles = append(obstacles, f)
	}
	return obstacles
}
