package source

import (
	"errors"
	"path/filepath"
	"slices"

	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/metaprops"
)

// OpenMigration is like [Open] for a cluster that may still use ZooKeeper. Its brokers have no roles,
// and may have no ID, so configurations and directories are not matched: the set has one [Node] for each
// of configs and paths, in that order. backup is the [Set.Baseline], and may be empty. The address of a
// broker in ZooKeeper mode has no metadata log, and becomes a [Cluster] instead.
//
// The set ends at the first unusable argument. Package collect reports it, unless an earlier
// configuration is invalid, which is then often the cause.
func (o *Opener) OpenMigration(configs, paths []string, backup string) *Set {
	set := &Set{}
	for i, name := range slices.Concat(configs, paths) {
		open := o.openMigrationPath
		if i < len(configs) {
			open = o.openMigrationConfig
		}
		node, err := open(name)
		if server, ok := errors.AsType[*kafka.NotKRaftError](err); ok && server.Kind == kafka.ZooKeeperBroker {
			options := kafka.Options{Servers: []string{server.Server}, Role: kafka.Broker}
			set.Clusters = append(set.Clusters, &Cluster{Address: name, Options: options})
			continue
		}
		if err != nil {
			set.Unusable = []Unusable{{Name: name, Problem: Unreadable, Err: err}}
			return set
		}
		set.Nodes = append(set.Nodes, node)
	}

	if backup != "" {
		_, set.Baseline, set.BaselineErr = o.OpenLogs([]string{backup}, OneLogPerNode)
	}
	return set
}

func (o *Opener) openMigrationConfig(name string) (*Node, error) {
	if filepath.Base(name) == metaprops.Name {
		return nil, fault.New(fault.Usage, "pass the log directory that contains meta.properties",
			"file %s is not a configuration file", name)
	}
	file, err := o.ReadConfig(name)
	return &Node{Name: name, Config: file}, err
}

// openMigrationPath opens the log directories in an argument. If there are none, it reads the
// configuration files in the directory instead.
func (o *Opener) openMigrationPath(path string) (*Node, error) {
	const hint = "pass a node's log directory, an archive of it, or its server.properties"
	target, err := o.OpenTarget(path, hint)
	if err != nil {
		return nil, err
	}
	node := &Node{Name: target.Src.DisplayPath}
	if target.File != "" {
		return nil, fault.New(fault.Usage, hint, "path %s is not a directory, archive or configuration file", node.Name)
	}

	for _, log := range target.Logs {
		node.Dirs = append(node.Dirs, newDir(target, log))
	}
	if len(node.Dirs) > 0 {
		return node, nil
	}

	for _, name := range configsIn(path) {
		file, err := o.ReadConfig(name)
		if err != nil {
			return nil, err
		}
		node.Candidates = append(node.Candidates, file)
	}
	return node, nil
}
