package collect

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/collect/online"
	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/inspect/zkmigration"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
	"github.com/kraftctl/kraftctl/validate/filekind"
)

// Migration gathers [facts.KindMigration] for nodes that run the given version. The cluster has no
// [facts.Node], because a broker in ZooKeeper mode has no roles, and may have no ID. connector may be nil if set has
// no addresses.
func Migration(connector online.Connector, set *source.Set, version release.Release) (*facts.Cluster, error) {
	state, err := readMigration(connector, set, version)
	if err != nil {
		return nil, err
	}
	return &facts.Cluster{Version: facts.Observe(version), Partial: true, Migration: facts.Observe(state)}, nil
}

// readMigration reads the state of the migration. Any argument could hold the blocker of the next
// stage, so the state is unknown unless all of them can be used.
func readMigration(connector online.Connector, set *source.Set, version release.Release) (*zkmigration.State, error) {
	input := migrationInput{Release: version, Backup: set.Baseline}
	for _, node := range set.Nodes {
		if err := input.addNode(node); err != nil {
			return nil, err
		}
	}
	if len(set.Unusable) > 0 {
		return nil, set.Unusable[0].Err
	}
	for _, cluster := range set.Clusters {
		if err := input.addBrokers(connector, cluster); err != nil {
			return nil, err
		}
	}

	if len(input.Logs)+len(input.Directories)+len(input.Brokers) == 0 {
		return nil, fault.New(fault.Usage, "also pass the log directory of a controller or broker",
			"cannot determine the migration stage without a log directory")
	}
	if err := cmp.Or(input.checkDuplicateConfigs(), set.BaselineErr); err != nil {
		return nil, err
	}
	return zkmigration.Read(zkmigration.Input(input))
}

// migrationInput accumulates the files of a [source.Set].
type migrationInput zkmigration.Input

func (m *migrationInput) addNode(node *source.Node) error {
	switch {
	case node.Config != nil:
		return m.addConfig(node.Config)
	case len(node.Dirs) > 0:
		return m.addDirs(node.Dirs)
	default:
		return m.addCandidates(node)
	}
}

func (m *migrationInput) addConfig(file *source.ConfigFile) error {
	parsed, err := parseMigrationConfig(file.Text, file.Options(m.Release))
	if err != nil {
		return fault.AsUsage(err, "pass the server.properties of a broker or controller")
	}
	m.Configs = append(m.Configs, parsed)
	return nil
}

// errNotNodeConfig means that a properties file is not the configuration of a Kafka node.
var errNotNodeConfig = errors.New("not a Kafka node configuration file")

// parseMigrationConfig is like [zkmigration.ReadConfig], but wraps errNotNodeConfig if data
// does not configure a node.
func parseMigrationConfig(data []byte, opts config.Options) (*zkmigration.Config, error) {
	parsed, err := zkmigration.ReadConfig(data, opts)
	if err != nil {
		return nil, err
	}

	// A ZooKeeper broker requires only zookeeper.connect, because its ID can be generated.
	if !filekind.IsNodeConfig(data) && parsed.Value(zkmigration.ConnectKey) == "" {
		return nil, fmt.Errorf("%s: %w", opts.File, errNotNodeConfig)
	}
	return parsed, nil
}

func (m *migrationInput) addDirs(dirs []source.Dir) error {
	for _, dir := range dirs {
		logDir := dir.Log.LogDir()
		if logDir.HasMetadata() {
			m.Logs = append(m.Logs, dir.Log)
			continue
		}

		// A directory without a metadata log contributes only its meta.properties.
		properties, err := logDir.Properties()
		if err != nil {
			return fault.AsUsage(err, "")
		}
		m.Directories = append(m.Directories, metaprops.Directory{Path: dir.Path, Properties: properties})
	}
	return nil
}

// addCandidates adds the files of a directory, and skips those that do not configure a Kafka node.
func (m *migrationInput) addCandidates(node *source.Node) error {
	countBefore := len(m.Configs)
	for _, file := range node.Candidates {
		if err := m.addConfig(file); err != nil && !errors.Is(err, errNotNodeConfig) {
			return err
		}
	}
	if len(m.Configs) == countBefore {
		return fault.New(fault.Usage,
			"pass a node's log directory, an archive of it, or a directory of node configuration files",
			"found no metadata log, meta.properties or node configuration file in %s", node.Name)
	}
	return nil
}

// checkDuplicateConfigs returns a usage error if two files configure the same node. A broker
// and a controller that share an ID count as different nodes.
func (m *migrationInput) checkDuplicateConfigs() error {
	for i, current := range m.Configs {
		if current.ID < 0 {
			continue // the file does not set a node ID
		}
		for _, earlier := range m.Configs[:i] {
			if current.ID == earlier.ID && current.Controller == earlier.Controller {
				return fault.AsUsage(
					fmt.Errorf("%s and %s are both configurations of node %d", earlier.File, current.File, current.ID),
					"pass only the file that the node uses now or will use at its next start")
			}
		}
	}
	return nil
}
