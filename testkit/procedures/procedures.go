// Package procedures lists all risky procedures, for the tests and for the generated page
// docs/rules/risky-procedures.md.
//
// Package [risky] declares the procedures that mark a fix or a rule. This package declares
// those that the binary never refers to: the steps that only a runbook describes, and the
// work of commands that check the facts themselves, such as 'kraftctl recover apply'.
//
// Each procedure has a test in conformance/ that creates the fault on real Kafka, runs the
// commands as they are printed, and counts the records afterward. That test passes the
// procedure's variable to follows. The tests of this package fail if a procedure has no
// such test, or is missing from [All].
package procedures

import (
	"cmp"
	"slices"

	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// All returns every procedure, sorted by name.
func All() []*risky.Procedure {
	all := []*risky.Procedure{
		risky.AbortTransaction,
		risky.AcceptNewVoters,
		risky.AddVoter,
		risky.CancelReassignment,
		risky.CommitHangingTransaction,
		risky.ConvertMetaProperties,
		risky.CopyLeaderEpochs,
		risky.CopyReplica,
		risky.CopyLeaderMetadataLog,
		risky.SetUnusedMetadataLogAside,
		risky.DiscardDivergedLog,
		risky.DowngradeFeatures,
		risky.ElectUncleanLeader,
		risky.FinalizeMigration,
		risky.FormatAgain,
		risky.FormatNewDisk,
		risky.IgnoreLeftoverReplicas,
		risky.MoveCorruptSnapshot,
		risky.MoveForeignDirectory,
		risky.MoveMetadataLogBack,
		risky.RebuildIndexes,
		risky.RecreateMetaProperties,
		risky.ReduceRetention,
		risky.RefetchMetadataLog,
		risky.RefetchReplica,
		risky.ReformatMigrationControllers,
		risky.RemoveVoter,
		risky.RenameBootstrapCheckpoint,
		risky.RenameCorruptCheckpoint,
		risky.RenameCoveredSegments,
		risky.RenameForeignFile,
		risky.RenameMetadataEpochs,
		risky.RenameMetadataTopicID,
		risky.RenameQuorumState,
		risky.ResetGroup,
		risky.RestartPartitionEmpty,
		risky.RestoreDirectoryID,
		risky.RestoreOldVoters,
		risky.RestoreStrimziClusterID,
		risky.RestoreTieringSetting,
		risky.ResumeRetention,
		risky.ResumeCompaction,
		risky.ResumeUncleanElections,
		risky.RollBackMigration,
		risky.MoveDeletedReplicas,
		risky.SetClonedDataAside,
		risky.SetDuplicateReplicaAside,
		risky.StartCompleteVoters,
		risky.StartWithoutOnlyReplica,
		risky.UnregisterBroker,
		risky.WriteTopicID,

		AcceptPlannedLoss,
		ChangeVoterAddresses,
		EndSeedEarlier,
		GiveUpTieredReplica,
		GiveUpUnplannedData,
		InstallSeed,
		MakeQuorumDynamic,
		MoveDeadVoterLog,
		MoveLogDirectory,
		ReturnMetadataLog,
		RebuildLeaderEpochs,
		RebuildWithoutMetadata,
		RecoverStrimzi,
		RecoverWithUnseenBrokers,
		ReplaceBrokerDisk,
		ReplaceRecoveryPlan,
		RestartNode,
		RestoreBackup,
		RollBackRecovery,
	}
	slices.SortFunc(all, func(a, b *risky.Procedure) int { return cmp.Compare(a.Name, b.Name) })
	return all
}

// Lookup finds a procedure by a name that comes from a page. Code that needs a
// particular procedure should refer to its variable instead.
func Lookup(name string) (*risky.Procedure, bool) {
	return sliceutil.Find(All(), func(p *risky.Procedure) bool { return p.Name == name })
}
