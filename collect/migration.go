package collect

import "github.com/kraftctl/kraftctl/inspect/zkmigration"

// ReadMigration returns a cluster with only the facts about its migration from ZooKeeper. It has
// no [Node], because a broker in ZooKeeper mode has no roles, and may have no ID.
func ReadMigration(input zkmigration.Input) (*Cluster, error) {
	state, err := zkmigration.Read(input)
	if err != nil {
		return nil, err
	}
	return &Cluster{Version: Observe(input.Release), Migration: Observe(state)}, nil
}
