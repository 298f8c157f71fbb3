// This file queries the brokers of a cluster that still uses ZooKeeper, for [facts.KindMigration].

package collect

import (
	"cmp"
	"context"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/access/collect/online"
	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/inspect/zkmigration"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
)

// addBrokers queries the brokers that the first server of cluster lists. It must be called after all
// files were added, because a broker's settings stand in for its file only if that was not passed.
func (m *migrationInput) addBrokers(connector online.Connector, cluster *source.Cluster) error {
	conn, err := connector.Connect(cluster.Options)
	if err != nil {
		return err
	}
	defer conn.Close()

	server := conn.Servers()[0]
	listed, err := conn.ListBrokers(context.Background(), server)
	if err != nil {
		return err
	}

	brokers := sliceutil.Map(listed.Brokers, func(b kmsg.MetadataResponseBroker) *zkmigration.Broker {
		return &zkmigration.Broker{ID: b.NodeID, Address: kafka.Server(b.Host, b.Port)}
	})
	if len(brokers) == 0 {
		return fault.New(fault.Failure, "wait until the broker has received metadata from the controller",
			"%s lists no running brokers", server)
	}
	slices.SortFunc(brokers, func(a, b *zkmigration.Broker) int { return cmp.Compare(a.ID, b.ID) })

	online.ForEachQuery(brokers, func(broker *zkmigration.Broker) {
		if listed.ClusterID != nil {
			broker.ClusterID = *listed.ClusterID
		}
		broker.Err = m.queryBroker(conn, broker)
	})
	if !slices.ContainsFunc(brokers, func(b *zkmigration.Broker) bool { return b.Mode != "" }) {
		return fault.New(fault.Usage, "map each advertised address with --resolve NAME:PORT=ADDRESS:PORT",
			"cannot query any broker at its advertised address: %w", brokers[0].Err)
	}

	for _, broker := range brokers {
		if slices.ContainsFunc(m.Brokers, func(b *zkmigration.Broker) bool { return b.ID == broker.ID }) {
			continue // an earlier address has listed the broker
		}
		m.Brokers = append(m.Brokers, broker)
		if broker.Config != nil {
			m.Configs = append(m.Configs, broker.Config)
		}
	}
	return nil
}

// queryBroker sets the Mode and the Config of a broker.
func (m *migrationInput) queryBroker(conn *kafka.Cluster, broker *zkmigration.Broker) error {
	ctx := context.Background()
	versions, err := conn.Versions(ctx, broker.Address)
	if err != nil {
		return err
	}

	switch {
	case kafka.KindOf(versions) != kafka.ZooKeeperBroker:
		broker.Mode = zkmigration.KRaft
		return nil // the broker has no settings left to change
	case versions.ZkMigrationReady:
		broker.Mode = zkmigration.ZooKeeperMigrating
	default:
		broker.Mode = zkmigration.ZooKeeper
	}

	hasFile := slices.ContainsFunc(m.Configs, func(c *zkmigration.Config) bool { return c.Broker && c.ID == broker.ID })
	if hasFile {
		return nil
	}
	running, err := conn.BrokerConfigs(ctx, broker.Address, []int32{broker.ID})
	if err != nil {
		return err
	}

	// Kafka copies broker.id to node.id. The default protocol version is that of the broker's own
	// Kafka version, which may be older than the one that the checks assume.
	delete(running, zkmigration.NodeIDKey)
	file, secrets := kafka.AsProperties(running, zkmigration.IBPKey)
	options := config.Options{File: kafka.Scheme + broker.Address, Release: m.Release, Unknown: secrets}
	broker.Config, err = parseMigrationConfig(file, options)
	if err != nil {
		return err
	}
	broker.Config.IsReported = true

	// Kafka's protocol promises ZkMigrationReady only for controllers, so the setting also counts.
	if broker.Config.MigrationEnabled {
		broker.Mode = zkmigration.ZooKeeperMigrating
	}
	return nil
}
