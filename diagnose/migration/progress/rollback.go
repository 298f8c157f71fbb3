package progress

import (
	"fmt"

	"github.com/kraftctl/kraftctl/inspect/zkmigration"
	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
)

// The rollback instructions that several stages share.
const (
	removeControllers     = "stop the KRaft controllers, and move their log directories aside"
	deleteControllerZNode = "immediately run 'deleteall /controller' in zookeeper-shell.sh; " +
		"until you do, no broker can become the controller"
	deleteMigrationZNode = "run 'get /migration' in zookeeper-shell.sh, save the output, " +
		"and run 'delete /migration', so that you can retry the migration later"
	removeBrokerSettings = "remove " + zkmigration.MigrationKey + ", " + zkmigration.ListenerNamesKey + " and " +
		config.VotersKey +
		" (or " + zkmigration.BootstrapKey + ") from the brokers, and restart them one at a time"
	removeBrokerLogs = "on each broker, move __cluster_metadata-0 out of the log directories, if it exists, " +
		"so that it is not mistaken for the metadata log of a later migration"

	// A broker reads meta.properties only when it starts, and accepts version 0 in every mode.
	convertMetaProperties = "in the meta.properties of each log directory, replace version=1 with version=0 and " +
		"node.id with broker.id; a disk that was formatted for KRaft cannot start in ZooKeeper mode (KAFKA-20762)"

	// A KRaft controller writes its own epoch to the partitions' znodes, and a ZooKeeper controller
	// refuses to change a partition with a higher epoch than its own (KAFKA-20488). Each KRaft
	// controller records its epoch in /controller before it writes anything else. /migration also has
	// an epoch, but may not exist.
	raiseControllerEpoch = "run 'get /controller' and 'get /controller_epoch' in zookeeper-shell.sh; " +
		"if kraftControllerEpoch is the higher number, run 'set /controller_epoch EPOCH' with that number, " +
		"or the next controller will not elect partition leaders (KAFKA-20488)"

	// The active controller writes to ZooKeeper only after it has committed a change, and the
	// metadata log does not show how far it has got (KRaftMigrationDriver).
	writeBehindNote = "a rollback loses the changes that ZooKeeper has not received yet, so wait until the " +
		"active controller's metric ZkWriteBehindLag is 0 before you stop the controllers"
)

// rollbackStep returns the instructions for returning the cluster to ZooKeeper.
func rollbackStep(s *zkmigration.State) Step {
	brokersUntouched := len(s.Image.Brokers) == 0 && len(s.ConfigsInMode(zkmigration.ZooKeeperMigrating)) == 0

	switch {
	case s.IsNotStarted():
		step := newRollback([]string{"nothing to undo: the migration has not started"})
		step.Risky = nil
		return step

	case s.Stage == zkmigration.Unknown:
		return noStep() // The steps depend on the stage.

	case s.Stage == zkmigration.None:
		return noStep() // Nothing shows that the cluster ever used ZooKeeper.

	case s.Stage == zkmigration.PreMigration && brokersUntouched:
		return newRollback([]string{removeControllers})

	case s.Stage == zkmigration.PreMigration:
		// A controller claims the /controller znode before it copies the metadata, so the
		// full rollback is needed as soon as a broker has been set up for the migration.
		return fullRollback(s, "no metadata was copied to KRaft, and the brokers still use ZooKeeper")

	case s.Stage == zkmigration.DualWrite:
		return fullRollback(s, writeBehindNote)

	default: // Finalised
		return Step{
			To:    targetZooKeeper,
			Steps: []string{},
			Notes: []string{
				"you cannot roll back, because the migration is finalized " +
					"and ZooKeeper does not have the later changes",
			},
		}
	}
}

// fullRollback returns the rollback of a migration in which the brokers take part.
func fullRollback(s *zkmigration.State, stageNote string) Step {
	var actions, notes []string

	formatted, unchecked := s.BrokersFormattedForKRaft()
	if len(formatted) > 0 {
		actions = append(actions, fmt.Sprintf("on %s: %s", text.Nodes("broker", formatted), convertMetaProperties))
	}
	if len(unchecked) > 0 {
		notes = append(notes, fmt.Sprintf("if a disk was formatted during the migration, first run this command "+
			"with the log directories of %s, which may need another step", text.Nodes("broker", unchecked)))
	}

	if brokers := s.KRaftBrokers(); len(brokers) > 0 && s.Stage == zkmigration.DualWrite {
		actions = append(actions, revertBrokers(brokers))
		notes = append(notes, fmt.Sprintf("in step %d, each broker deletes its own __cluster_metadata-0 directory "+
			"when it restarts; this is expected", len(actions)))
	}

	actions = append(actions, removeControllers, raiseControllerEpoch, deleteControllerZNode, deleteMigrationZNode,
		removeBrokerSettings, removeBrokerLogs)
	return newRollback(actions, append(notes, stageNote)...)
}

// revertBrokers returns the action that returns the given brokers from KRaft to ZooKeeper mode.
func revertBrokers(brokers []int32) string {
	return fmt.Sprintf("on %s: remove process.roles, rename node.id to broker.id, "+
		"restore %s, zookeeper.connect, the other zookeeper.* settings and any broker.id.generation.enable; "+
		"if you use ACLs, set authorizer.class.name back to %s; then set %s=true, and restart",
		describeRollingRestart(brokers), zkmigration.IBPKey, zkmigration.ZooKeeperAuthorizer, zkmigration.MigrationKey)
}

// newRollback returns a Step that returns the cluster to ZooKeeper with the given actions.
func newRollback(actions []string, notes ...string) Step {
	return Step{
		To:       targetZooKeeper,
		Possible: true,
		Steps:    actions,
		Notes:    append([]string{}, notes...),
		Risky:    risky.RollBackMigration,
	}
}
